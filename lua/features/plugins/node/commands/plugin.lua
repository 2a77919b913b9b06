--- The command `plugin VERB`, which manages plugins through the transactions of
--- lua/features/plugins/commands/plugins.lua. A plugin's files arrive here as one JSON object. The command line client
--- builds that object from the plugin's folder.
local node = ...
local rehearsal = node.require "node.rehearsal.start"
local updater = node.require "features.plugins.node.updater"
local verdict = node.require "node.rehearsal.verdict"

-- Calls a built-in command. The prefix "usher:" selects it even if the policy has a command with the same name.
local function call(name, arguments) return usher["usher:" .. name](arguments) end

-- The reference generator loads this file without a node.
if node.every then node.every(updater.TICK_MS, function() updater.tick(node) end) end

local verbs = {}

--- Implements `plugin list`, which returns the installed plugins as a table.
function verbs.list()
    local list, message, code, hint = call("plugins", {})
    if not list then return nil, message, code, hint end
    return list, { columns = { "name", "version", "enabled", "revision", "author", "time", "summary" } }
end

--- Implements `plugin show`, which returns a plugin's details, or one of its files with --only.
function verbs.show(req)
    local details, message, code, hint = call("plugins", { req.words[1], only = req.only })
    if not details then return nil, message, code, hint end
    return details.text or details
end

function verbs.check(req) return call("install-plugin", { req.words[1], check = true }) end

--- Implements `plugin install` by running the transaction `install-plugin`. The first argument, `req.words[1]`, is a
--- plugin's name or its files as a JSON object.
function verbs.install(req, ctx)
    local function install()
        return call("install-plugin", { req.words[1], set = req.set, yes = req.yes, expect = req.expect,
            author = req.author, request = req.request })
    end
    if req.force or not req.yes then return install() end
    return rehearsal.guarding("plugin", function(options)
        options.words, options.set = req.words, req.set
        return verbs.rehearse(options, ctx)
    end, install)
end

--- A dry run first reports what would prevent the installation, and gives the plugin's name.
function verbs.rehearse(req, ctx)
    local planned, message, code, hint = call("install-plugin", { req.words[1], set = req.set, dry_run = true })
    if not planned then return nil, message, code, hint end
    local words = { planned.name, "usher:install-plugin", req.words[1], "--yes" }
    for _, assignment in ipairs(req.set) do words[#words + 1] = "--set=" .. assignment end
    local report
    report, message, code, hint = rehearsal.run(node, ctx, req,
        { plugin = words, is_active = planned.already and planned.enabled })
    if not report then return nil, message, code, hint end
    report.migration.preview = planned.migration
    report.plugin, report.active = planned.name, node.policy().version
    return report, { columns = { "plugin", "migration", table.unpack(rehearsal.COLUMNS) } }
end

--- Runs the transaction `change-plugin`. `req` gives the plugin's name and the subcommand, such as "set". `extra` has
--- additional options.
local function change(req, extra)
    local arguments = { req.words[1], req.verb, expect = req.expect, request = req.request }
    for key, value in pairs(extra or {}) do arguments[key] = value end
    return call("change-plugin", arguments)
end

--- Returns the message and the hint if a sample purchase would fail with these settings.
local function refusal_of_settings(req, ctx, assignments)
    local name = req.words[1]
    local planned = call("change-plugin", { name, "set", set = assignments, unset = req.unset, dry_run = true })
    if not planned or planned.already or not planned.enabled then return nil end
    local words = { name, "usher:change-plugin", name, "set" }
    for _, assignment in ipairs(assignments) do words[#words + 1] = "--set=" .. assignment end
    for _, setting in ipairs(req.unset) do words[#words + 1] = "--unset=" .. setting end
    return rehearsal.refusal_of_change(node, ctx, words)
end

--- Implements `plugin set`, which changes a plugin's settings. Each SETTING=VALUE may be given as an argument or with
--- --set.
function verbs.set(req, ctx)
    -- Append the arguments after the plugin's name to the values of --set.
    local assignments = table.move(req.words, 2, #req.words, #req.set + 1, req.set)
    if not assignments[1] and not req.unset[1] and not req.quota then
        return nil, "usage: plugin set NAME SETTING=VALUE... [--unset SETTING] [--quota MIB]", "BADARG"
    end
    if not req.force and (assignments[1] or req.unset[1]) then
        local refusal, advice = refusal_of_settings(req, ctx, assignments)
        if refusal then return nil, refusal, "DENIED", advice end
    end
    local response, message, code, hint = change(req, { set = assignments, unset = req.unset, quota = req.quota })
    if not response then return nil, message, code, hint end
    if response.already or not response.enabled or not (assignments[1] or req.unset[1]) then return response end
    local function warn(text)
        response.warnings = json.list { verdict.printable(text), table.unpack(response.warnings or {}) }
    end
    for _, row in ipairs(call("plugin-checks", { linearizable = true }) or {}) do
        if row.check == response.name .. "/settings" and row.status ~= "ok" then warn(row.text) end
    end
    return response
end

function verbs.enable(req) return change(req) end

function verbs.disable(req) return change(req) end

local function is_all_unchanged(name)
    local after
    repeat
        local page = call("plugin-changes", { name, after = after })
        if not page then return false end
        for _, one in ipairs(page.changes) do
            if not one.left then return false end
        end
        after = page.after
    until not after
    return true
end

--- One transaction cannot examine much data, and then asks for a confirmation that may be needless.
local function restore_revision(req)
    local function roll_back(yes) return change(req, { [3] = req.words[2], set = req.set, yes = yes or nil }) end
    local response, message, code, hint = roll_back(req.yes)
    if code == "DENIED" and is_all_unchanged(req.words[1]) then return roll_back(true) end
    if not response then return nil, message, code, hint end
    return response
end

function verbs.rollback(req, ctx)
    return rehearsal.warning("plugin", req, function(options, planned)
        if not planned.enabled then return nil end
        local words = { planned.name, "usher:change-plugin", planned.name, "rollback", tostring(planned.revision),
            "--yes" }
        for _, assignment in ipairs(req.set) do words[#words + 1] = "--set=" .. assignment end
        return (rehearsal.run(node, ctx, options, { plugin = words }))
    end, function(is_dry_run)
        if not is_dry_run then return restore_revision(req) end
        return call("change-plugin", { req.words[1], "rollback", req.words[2], set = req.set, expect = req.expect,
            yes = true, dry_run = true })
    end)
end

--- Implements `plugin remove`. With --purge, it repeats the transaction until all of the plugin's data is deleted.
function verbs.remove(req)
    local response, message, code, hint = change(req, { purge = req.purge })
    while response and req.purge and response.data_left do
        local before, warnings = response.purged or 0, response.warnings
        response, message, code, hint = call("change-plugin", { req.words[1], "remove", purge = true })
        if response then response.purged, response.warnings = before + (response.purged or 0), warnings end
    end
    if not response then return nil, message, code, hint end
    return response
end

--- For each verb: its usage text, the minimum and maximum number of arguments, and the options that it accepts.
local FORMS = {
    list = { "", 0, 0 },
    show = { "NAME [--only FILE]", 1, 1, only = true },
    check = { "BUNDLE|NAME", 1, 1 },
    install = { "BUNDLE|NAME [--set SETTING=VALUE]... [--yes] [--force] [--expect N] [--author WHO]", 1, 1,
        set = true, force = true, expect = true, author = true },
    rehearse = { "BUNDLE|NAME [--set SETTING=VALUE]... [--last N | --since TIME]", 1, 1,
        set = true, last = true, since = true, quick = true },
    set = { "NAME SETTING=VALUE... [--unset SETTING]... [--quota MIB] [--force]", 1, math.huge,
        set = true, force = true, unset = true, quota = true, expect = true },
    enable = { "NAME", 1, 1, expect = true },
    disable = { "NAME", 1, 1, expect = true },
    rollback = { "NAME [REVISION] [--set SETTING=VALUE]... [--yes] [--force]", 1, 2,
        set = true, expect = true, force = true, check = true },
    remove = { "NAME [--purge]", 1, 1, purge = true, expect = true },
}

local OPTIONS = {
    { "set", "string", means = "plugin_assignment", many = true, meta = "SETTING=VALUE",
        help = "for install, rehearse and rollback: a setting" },
    { "unset", "string", means = "plugin_setting", many = true, meta = "SETTING",
        help = "for set: return a setting to its default" },
    { "quota", "int", meta = "MIB", help = "for set: how much data the plugin may store" },
    { "yes", "bool", help = "for install and rollback: do it without confirmation" },
    { "force", "bool", help = "for install, set and rollback: do it whatever a rehearsal would find" },
    { "check", "bool", help = "for rollback: change nothing, and return the warnings of its rehearsal" },
    { "purge", "bool", help = "for remove: also delete the plugin's data" },
    { "expect", "int", meta = "N", help = "fail unless revision N is active; 0 means not installed" },
    { "author", "string", means = "text", meta = "WHO",
        help = "the name to record as the author if the profile has no users" },
    { "only", "string", means = "text", meta = "FILE", help = "for show: print only this file" },
    { "last", "int", meta = "N", help = "for rehearse: replay the last N requests (1000)" },
    { "since", "string", selects = true, means = "time", meta = "TIME",
        help = "for rehearse: replay the requests since this time, such as 15m" },
    { "quick", "bool", help = "for rehearse: measure no latency first, and try sample purchases" },
}

--- Checks that the arguments and options fit the `plugin` subcommand, and then runs it.
local function run(ctx, req)
    req.words = req.words or {}
    req.set = req.set or {}
    req.unset = req.unset or {}
    local form = FORMS[req.verb]
    local usage, words_min, words_max = form[1], form[2], form[3]
    local fits = #req.words >= words_min and #req.words <= words_max
    for _, option in ipairs(OPTIONS) do
        local name = option[1]
        local value = req[name]
        local is_empty_list = type(value) == "table" and not value[1]
        -- `form[name]` is true if the subcommand accepts this option. Every command line may have --yes.
        if value and not is_empty_list and not form[name] and name ~= "yes" then fits = false end
    end
    if not fits then
        -- If `usage` is empty, gsub removes the trailing space.
        local message = ("usage: plugin %s %s"):format(req.verb, usage):gsub(" $", "")
        return nil, message, "BADARG"
    end
    return verbs[req.verb](req, ctx)
end

return command {
    name = "plugin", kind = "node", group = "policy", access = "admin",
    since = "0.3.0", response = "PluginListEntry[]|PluginDetails|PluginChange|PluginRehearsal|string",
    summary = "Install, configure, roll back and remove plugins",
    example = "plugin list",
    description = [[Manages the cluster's plugins. `check` loads a plugin and shows the permissions that it requests,
        and `install` installs or upgrades it. `list` and `show` describe the installed plugins. `set` changes
        settings, unless a sample purchase fails with them.
        `disable` turns a plugin off and `enable` turns it on again. `rollback` activates an earlier revision, and
        `remove` uninstalls a plugin. `rehearse` replays recent requests with a plugin and migrates a copy of its data,
        and installs nothing. The command `plugin-set` changes no settings: it writes one of a plugin's stored values.

        On the command line and in the console, a bundle is the path of a folder. Over HTTP or RESP and from scripts, a
        bundle is a JSON object that maps each file's path to its contents. A plugin that is shipped with Usher is
        installed by name. `usher plugin --help` lists the further verbs and options of the command line.]],
    args = {
        { "verb", { "list", "show", "check", "install", "set", "enable", "disable", "rollback", "remove", "rehearse" },
            meta = "VERB", help = "what to do" },
        { "words", "string", selects = true, means = "plugin_word", many = true, optional = true, meta = "NAME|BUNDLE",
            help = "a plugin's name or a bundle, followed by settings for `set` or a revision for `rollback`" },
    },
    options = OPTIONS,
    errors = {
        BADARG = "The arguments do not fit the verb, the plugin does not load, or a setting is missing or invalid.",
        DENIED = "`install` needs `--yes`, and so does a `rollback` that cannot restore all data. "
            .. "`install` and `set` also fail if their rehearsal finds an error.",
        NOTFOUND = "The plugin, the revision or the file does not exist.",
        CONFLICT = "The active revision is not the expected one, or an upgrade is not final yet.",
    },
    run = run,
}
