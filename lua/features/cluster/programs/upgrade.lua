--- Implements `usher upgrade check`, which examines a cluster of an earlier release with this one. It works on a copy
--- of the state, so the cluster need not know the check.
local check = require "engine.upgrade_check"
local cluster = require "console.connection.cluster"
local files = require "console.files"
local host = require "base.host"
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"
local script_check = require "console.scripts.check"
local script_file = require "console.scripts.file"
local update_shipped = require "features.plugins.update"

local ADMIN = { name = "", access = "admin" }

local function load_state(o, path)
    local store, facts = native.load_state(path)
    if store then return store, facts end
    local keys <close> = native.load_profile(o.file, o.profile).handle
    store, facts = native.load_state(path, keys)
    return store or program.fail("BADARG", "the backup is encrypted",
        "use --file and --config to choose a profile that has its key"), facts
end

local function download_state(o)
    local connection <close> = cluster.connect(o)
    local folder, _ <close> = files.temporary_folder "usher-upgrade-"
    connection:backup(folder .. "/backup", "--temporary")
    return load_state(o, folder .. "/backup")
end

--- Tries the update of the shipped plugins, as the leader will, and returns the rows with its outcome.
local function with_updates(rows, store, vm, facts)
    store:raise_level(facts.supported_level)
    local updates = assert(update_shipped(function(words)
        local is_done, response, message = store:run(vm, words, facts.time_ms, ADMIN)
        return is_done and host.json.decode(response), message
    end))
    local out, is_replaced = {}, {}
    for _, update in ipairs(updates) do
        local name = "plugin " .. update.name
        -- A rolling upgrade sells with the stored copies until it is final.
        is_replaced[name] = not facts.is_rolling
        out[#out + 1] = update.problem and check.row("finding", name, "its update would fail: " .. update.problem)
            or check.row("notice", name, "the cluster will update it")
    end
    for _, row in ipairs(rows) do out[#out + 1] = not is_replaced[row.code] and row or nil end
    return out
end

local function of_stored_code(o)
    host.open_to_specs()
    local house = require "usher.house"
    local store, facts
    if o.from then store, facts = load_state(o, o.from) else store, facts = download_state(o) end
    house.mute(true)
    local vm = house.vm()
    return with_updates(host.json.decode(store:findings(vm)), store, vm, facts)
end

local function of_node_scripts(paths)
    local rows, scripts = {}, {}
    for _, path in ipairs(paths) do
        local script, problem = program.try(script_file.read, { path })
        local syntax = script and select(2, load(script.text:gsub("^#[^\n]*", ""), "@" .. path, "t"))
        if problem or syntax then
            rows[#rows + 1] = check.row("finding", "node script", syntax or problem.message)
        else
            local found = check.of_script(path, script.text, native.files(script.modules))
            table.move(found, 1, #found, #rows + 1, rows)
            scripts[#scripts + 1] = script
        end
    end
    for _, mistake in ipairs((script_check.findings(scripts, "node"))) do
        rows[#rows + 1] = mistake.is_error and check.row("finding", "node script", mistake.text) or nil
    end
    return rows
end

local function of_profile(o)
    local profile, problem = program.try(native.load_profile, o.file, o.profile)
    if problem and problem.code == "NOTFOUND" and not (o.file or o.profile) then
        return { check.row("notice", "profile", "none was found, so none was checked; name it with --file") }
    end
    local function finding(failure)
        local has_hint = failure.hint and failure.hint ~= ""
        return check.row("finding", "profile", has_hint and failure.message .. "; " .. failure.hint or failure.message)
    end
    if problem then return { finding(problem) } end
    local _ <close> = profile.handle
    local keys = host.json.decode(profile.json)
    local rows = check.of_profile(keys)
    problem = select(2, program.try(require "console.machine.profile_check", profile))
    return program.join(rows, problem and { finding(problem) } or of_node_scripts(keys.scripts or {}))
end

local function print_lines(rows)
    for _, kind in ipairs { "finding", "notice" } do
        for _, row in ipairs(rows) do
            local line = ("%s: %s: %s"):format(kind, check.place_of(row), row.text)
            if row.kind == kind then program.say((line:gsub("%c", "?"))) end
        end
    end
end

local function run(o)
    local printer, rows = printers.new(o.format), of_profile(o)
    -- A profile with a finding may not even tell where the cluster is.
    local stored, problem = program.try(of_stored_code, o)
    rows = program.join(rows, stored or {})
    if printer.format == "table" then print_lines(rows) else printer:print(host.json.encode(host.json.list(rows))) end
    if problem then error(problem) end
    local count = #check.findings(rows)
    program.note(count == 0 and "no finding: the cluster can be upgraded to " .. native.version
        or program.counted(count, "finding") .. ": make these changes before you upgrade")
    return count == 0 and program.DONE or program.FAILED
end

---@type Program
return {
    position = 155, summary = "Check a cluster before it is upgraded",
    takes = function(_, form) return form.run end,
    yields = require("console.command").is_users,
    verbs = {
        { name = "check", run = run, reads = true, since = "0.10.0", summary = "Name the lines to change",
            description = "Examines the stored policy, the plugins, and the profile with its node scripts, and "
                .. "[names each line to change](../operate/upgrade.md#check-before-you-upgrade) before an upgrade to "
                .. "this version. It changes nothing. The exit status is 1 if there is a finding.",
            example = "usher upgrade check",
            options = { { "from", "file", meta = "BACKUP|DIR",
                help = "read this backup, or the data directory of a stopped node, instead of the cluster" } } },
    },
}
