--- The steps of `usher promote`. A staging copy's profile keeps it from the store, so the node can look for the
--- original only once `trial` is out of the profile. It is marked as a copy first, so an interruption leaves it one.
local cluster = require "console.connection.cluster"
local connections = require "console.connection.connection"
local host = require "base.host"
local native = require "console.native"
local printers = require "console.output.printer"
local profile_text = require "features.setup.profile_text"
local program = require "console.program"
local replace_file = require "features.setup.replace_file"

local RESTORE = "restore the newest state instead, with `usher init NAME --restore URL`"

local function caller(o, address)
    return function(name, ...)
        local connection <close> = connections.open { addresses = { address }, user = o.user, password = o.password }
        local printer = printers.new()
        local json = connection:stream({ "usher:" .. name, ... }, printer:hooks())
        printer:frame("out", "") -- Erases the progress line.
        return host.json.decode(json)
    end
end

local function promote(o, call, option)
    return call("promote-step", "promote", o.force and "--force" or option).changed
end

---@param profile Profile
local function promote_trial(o, call, profile)
    local text, keys = native.read_text(profile.file), host.json.decode(profile.json)
    if profile_text.lacks_contacts(text) then
        program.fail("CONFLICT", "this copy lacks the contact details, so it cannot be promoted", RESTORE)
    elseif not profile_text.has_machine(text) or keys.backup_key and not keys.master_key then
        program.fail("CONFLICT", "this trial was not made by `usher init --copy`, so it cannot be promoted", RESTORE)
    elseif profile.nodes[2] then -- The other nodes' profiles would keep `trial`.
        program.fail("CONFLICT", "this staging copy has several nodes, so it cannot be promoted",
            "refresh it, which leaves one node, and add the others after the promotion")
    end
    local is_writable, why = native.can_write_in(profile.file:match "^(.*/)" or ".")
    if not is_writable then program.fail("NOPERM", ("cannot replace %s: %s"):format(profile.file, why), "use sudo") end
    call("promote-step", "begin")
    replace_file(profile.file, profile_text.promoted(text))
    return program.amending(function()
        replace_file(profile.file, text)
        if program.try(call, "reload") then program.try(call, "promote-step", "undo") end
    end, function()
        call "reload"
        return promote(o, call, "--staging")
    end)
end

---@param o Invocation
return function(o)
    local profile, has_changed = not o.at and program.try(native.load_profile, o.file, o.profile), false
    cluster.resolve(o)
    if profile and host.json.decode(profile.json).trial then
        has_changed = promote_trial(o, caller(o, o.addresses[1]), profile)
    else
        local answers = 0
        for i, address in ipairs(o.addresses) do
            local changed, problem = program.try(promote, o, caller(o, address))
            if problem and (problem.code ~= "UNREACHABLE" or answers == 0 and i == #o.addresses) then error(problem) end
            if problem then program.note(("%s was not promoted: %s"):format(address, problem.message)) end
            has_changed, answers = has_changed or changed, answers + (problem and 0 or 1)
        end
    end
    program.say(not has_changed and "This cluster is live already." or "This cluster is live now, with all that was "
        .. "changed in the copy. Check its mails and refunds with `usher jobs`, and then run `usher jobs resume`.")
end
