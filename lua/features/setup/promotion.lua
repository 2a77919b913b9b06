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
    return call("promote-step", "promote", o.force and "--force" or option)
end

--- Returns the nodes that respond, among those that were named and the members that are connected to them.
local function responding_nodes(o)
    local addresses, is_listed = {}, {}
    for i, address in ipairs(o.addresses) do
        local members, problem = program.try(caller(o, address), "nodes")
        if problem and (problem.code ~= "UNREACHABLE" or not addresses[1] and i == #o.addresses) then error(problem) end
        if problem then
            program.note(("%s was not promoted: %s. Once it runs, use `usher promote --force --at %s`.")
                :format(address, problem.message, address))
        end
        local own = members and caller(o, address)("status").address
        for _, member in ipairs(members or {}) do
            if not is_listed[member.address] and (member.address == own or member.reachable) then
                addresses[#addresses + 1] = member.address == own and address or member.address
                is_listed[member.address] = true
            end
        end
    end
    return addresses
end

local function promote_nodes(o)
    local addresses, prepared, result = responding_nodes(o), {}, {}
    if not addresses[2] then return promote(o, caller(o, addresses[1] or o.addresses[1])) end
    local force = o.force and "--force" or nil
    for _, address in ipairs(addresses) do
        prepared[#prepared + 1] = caller(o, address)("promote-step", "prepare", force).changed and address or nil
    end
    for _, address in ipairs(prepared) do result = caller(o, address)("promote-step", "commit", force) end
    return result
end

--- A staging copy keeps its own host name, which buyers do not know.
---@param profile Profile
local function note_name(profile)
    local url = (host.json.decode(profile.json).web or {}).url
    if not url then return end
    program.say(("Its address is still %s, also in the links of mails. To take over the original's name, point its DNS "
        .. "record here, put the name into `web.url` and any `acme.domains` in %s, and restart the node before you "
        .. "resume the jobs."):format(url, profile.file))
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
    local profile = not o.at and program.try(native.load_profile, o.file, o.profile)
    local trial = profile and host.json.decode(profile.json).trial and profile or nil
    cluster.resolve(o)
    local result = trial and promote_trial(o, caller(o, o.addresses[1]), trial) or promote_nodes(o)
    if not result.changed then return program.say "This cluster is live already." end
    program.say(result.copy and "This cluster is live now, with all that was changed in the copy. Check its mails and "
        .. "refunds with `usher jobs`, and then run `usher jobs resume`."
        or "This cluster is live now, and any clone of it closes its events. `usher doctor` says what is left to do.")
    if trial then note_name(trial) end
end
