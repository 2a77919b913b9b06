--- Implements the verbs of `usher plugin` that need this machine's files. The cluster's command `plugin` gets all
--- others (node/commands/plugin.lua).
---
--- An installation loads the plugin locally and runs its specs. A dry run then lets the cluster check the files and the
--- settings, the cluster rehearses the plugin, and the user confirms the permissions. `install-plugin` fails if the
--- installed revision has changed since the dry run. If a step fails, nothing is installed.
local archive = require "features.sharing.archive"
local cluster = require "console.connection.cluster"
local command = require "console.command"
local diff = require "base.diff"
local explore = require "console.projects.explore"
local files = require "console.files"
local gate = require "console.gate"
local host = require "base.host"
local mistakes = require "checker.mistakes"
local migration_text = require "features.plugins.migration_text"
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"
local project = require "console.projects.project"
local rehearsal_text = require "console.output.rehearsal_text"
local rehearsal_verdict = require "node.rehearsal.verdict"
local safe_text = require "base.safe_text"
local setting_text = require "features.plugins.setting_text"
local sources = require "features.sharing.source"
local specs = require "console.projects.specs"
local subcommands = require "console.subcommands"

local INSTALL = "usher:install-plugin"

-- ---- Finding and reading a plugin ------------------------------------------------------------

local function ships(name) return host.source(("plugins/%s/plugin"):format(name)) ~= nil end

--- Tells whether a word refers to a shipped plugin. With the prefix "usher:", it does even if there is no such plugin.
local function is_shipped(word) return word:find "^usher:" or ships(word) end

local function copy_shipped(word, folder)
    local name = word:gsub("^usher:", "")
    if not ships(name) then program.fail("NOTFOUND", ("no plugin named '%.64s' is shipped with Usher"):format(name)) end
    files.copy_built_in("plugins/" .. name, folder)
end

--- Returns the files of any kind of PLUGIN as a folder, for a `<close>` variable.
local function open_folder(word)
    local source = sources.open(word, "plugin")
    if is_shipped(word) then
        source.path, source.remover = files.temporary_folder "usher-plugin-"
        program.amending(function() local _ <close> = source end, copy_shipped, word, source.path)
    end
    return source
end

--- Returns the first argument of `install-plugin`: a folder's files as JSON, or the name of a shipped plugin.
local function read_source(source)
    local word = source.path
    if is_shipped(word) and native.file_kind(word) then
        program.fail("BADARG", word .. " is both a folder here and a plugin that is shipped with Usher",
            ("write ./%s for the folder, or usher:%s for the shipped plugin"):format(word, word))
    end
    return is_shipped(word) and word or source:json()
end

--- Loads a plugin as a node would, and returns its name, its version and the permissions that it asks for.
local function load_locally(source, bundle)
    local draft <close> = native.draft()
    draft:add_node_commands()
    draft:allow_plugins()
    return host.json.decode(program.amending(function(problem)
        if problem.code == "BADARG" and problem.hint == "" then problem.hint = "in " .. source.name end
    end, draft.run, draft, { INSTALL, bundle, "--check" }))
end

--- The exit status is 1 for an invalid plugin, and 2 if there is none to check.
local function check(source) return program.amending(program.as_failure, load_locally, source, read_source(source)) end

local function print_list(out, heading, list)
    for i, line in ipairs(list or {}) do
        -- A plugin must not send escape sequences to the terminal.
        out:write(i == 1 and heading or "", "  - ", safe_text.line(line), "\n")
    end
end

--- `response.before` is the installed revision, or 0 for a new plugin.
local function print_permissions(out, response, state)
    out:write(("%s %s %s\n"):format(response.name, archive.printable(response.version or ""), state))
    print_list(out, "It asks to:\n", response.permissions)
    if (response.before or 0) > 0 then print_list(out, "Of these, the upgrade adds:\n", response.adds) end
    print_list(out, "Warnings:\n", response.warnings)
end

--- Adds the likely mistakes in the plugin's code to the warnings of `response`.
local function add_mistakes(response, source)
    if is_shipped(source.path) then return end
    response.warnings = program.join(response.warnings or {}, mistakes("plugin", native.files(source:bundle())))
end

local function run_specs(folder, options, to_stderr)
    if specs.exist(folder) then return specs.run_in_child(program.join({ folder }, options), to_stderr) end
    program.note "the plugin loads, but it has no specs"
    return program.DONE
end

-- ---- The verbs that need no cluster ----------------------------------------------------------

local function create(o)
    local folder, shipped = o.args[1], o.from
    local name, loader = folder:match "([^/]*)/*$", require "features.plugins.loader"
    if not shipped and not loader.is_name(name) then
        program.fail("BADARG", ("the name of the folder %s is not a valid name for a plugin"):format(folder),
            ("use up to %d lowercase letters, digits, '-' and '_', starting with a letter; 'policy' and 'usher' are "
                .. "reserved"):format(loader.NAME_BYTES_MAX))
    end
    project.create("plugin", folder, function()
        if shipped then return copy_shipped(shipped, folder) end
        files.copy_built_in("templates/plugin", folder, function(text) return (text:gsub("my%-plugin", name)) end)
    end, ships(folder) and "./" .. folder or nil)
end

local function run_locally(o)
    local verb, word = o.words[1], o.args[1]
    local source <close> = sources.open(word, "plugin")
    local response = check(source)
    local folder <close> = verb ~= "check" and is_shipped(word) and open_folder(word) or nil
    if verb == "test" then return run_specs((folder or source).path, specs.options(o)) end
    if verb == "explore" then return explore.run(o, "plugin", (folder or source).path) end
    if verb == "pack" then
        local path = require("features.sharing.pack").write((folder or source).path, response, o.args[2])
        return program.say(("Wrote %s.\nThe plugin has the hash %s."):format(path, response.sha256))
    end
    source:describe {}
    add_mistakes(response, source)
    print_permissions(io.stdout, response, "is valid")
end

-- ---- Installing ------------------------------------------------------------------------------

local function confirm_installation(connection, question)
    if not gate.has_person() then
        program.fail("DENIED", "nothing was installed, because it was not confirmed",
            "add --yes to grant what the plugin asks for")
    end
    if not gate.confirm(connection, question) then program.fail("DENIED", "nothing was installed") end
end

--- Returns the response of the installation, or that of its dry run if the user gave --dry-run.
local function send_installation(connection, source, bundle, o)
    local words = program.join({ INSTALL, bundle }, source:options(), o.sent,
        o.author and {} or { "--author", native.user_name() })
    local json = connection:call(program.join(words, { "--dry-run" }))
    local response, is_dry_run = host.json.decode(json), o.dry_run
    local installed = response.before or 0
    if response.already == nil then -- Otherwise nothing would change, so there is nothing to confirm.
        add_mistakes(response, source)
        print_permissions(gate.screen(), response,
            installed > 0 and "replaces the installed revision" or "is a new plugin")
        source:describe(installed > 0 and host.json.decode(connection:call { "usher:plugins", response.name }) or {},
            response.changes)
        migration_text.print(response.migration)
        if rehearsal_text.is_wanted(o) then
            local candidate = { bundle }
            for i, setting in ipairs(o.set or {}) do candidate[i + 1] = "--set=" .. setting end
            rehearsal_text.run(connection, "plugin", candidate, o.force)
        end
        if not is_dry_run and not o.yes then confirm_installation(connection, "Install it?") end
    end
    if is_dry_run then return json end
    return connection:call(program.join(words, program.has_option(o.sent, "--yes") and {} or { "--yes" },
        o.expect and {} or { "--expect", tostring(installed) }))
end

local function install(o)
    local connection <close> = cluster.connect(o)
    local word, printer = o.args[1], printers.new(o.format)
    local source <close> = sources.open(word, "plugin")
    local bundle = read_source(source)
    -- A shipped plugin is not checked here, because the leader installs its own copy.
    if not is_shipped(word) then
        load_locally(source, bundle)
        local is_tested = not o.no_test and source:may_run_specs()
        if is_tested and run_specs(word, {}, true) ~= program.DONE then
            program.fail("DENIED", ("the specs of %s failed, so nothing was installed"):format(word),
                "fix the plugin or its specs, or use --no-test to install without running them")
        end
    end
    local json = send_installation(connection, source, bundle, o)
    if printer.format ~= "table" then return printer:print(json) end
    local response = host.json.decode(json)
    response.permissions, response.grants, response.adds = nil, nil, nil -- The reader has just seen them.
    printer:print(host.json.encode(response), '["name","version","revision","enabled"]')
end

-- ---- Before an installation ------------------------------------------------------------------

--- The exit status is 1 if the migration fails, or if the plugin raises a new error in a request.
local function rehearse(o)
    local connection <close> = cluster.connect(o)
    local word, args, printer = o.args[1], o.given, printers.new(o.format)
    local source <close> = sources.open(word, "plugin")
    local json = connection:stream(program.join({ "usher:plugin", "rehearse", read_source(source) }, args),
        printer:hooks())
    printer:print(json)
    local report = host.json.decode(json)
    migration_text.print(report.migration.preview)
    local message, hint = rehearsal_verdict.failure(report)
    if message then program.fail("DENIED", message, hint) end
end

local function compare(o)
    local word, connection <close> = o.args[1], cluster.connect(o)
    local source <close> = open_folder(word)
    local bundle = read_source(is_shipped(word) and { path = word } or source)
    local planned = host.json.decode(connection:call { INSTALL, bundle, "--check" })
    local new, old, changed = native.files(source:bundle()), {}, {}
    for _, change in ipairs(planned.changes or diff.changed_files({}, new)) do
        local kind, path = change:match "^(%a+) (.*)$"
        local json, problem = program.try(connection.call, connection,
            { "usher:plugins", planned.name, "--only", path })
        if problem and problem.code ~= "NOTFOUND" then error(problem) end
        if kind ~= "added" and not json or not utf8.len(new[path] or "") then
            program.say(("%s, which is not text"):format(change))
        else
            old[path], changed[path] = json and host.json.decode(json).text, new[path]
        end
    end
    local label = planned.before > 0 and "revision " .. planned.before or "nothing"
    local kept = planned.before > 0
        and setting_text(host.json.decode(connection:call { "usher:plugins", planned.name }).settings, host.json)
    program.say(planned.already and (kept and "the files are those of " or "no difference from ") .. label
        or archive.printable(diff.of_files(old, changed, label, source.name)))
    if kept then program.say(archive.printable(kept)) end
end

-- ---- The command line ------------------------------------------------------------------------

local PLUGIN = { "plugin", "file", help = "a folder with `plugin.lua`, the name of a shipped plugin, or an [archive or "
    .. "Git URL](../program/plugins.md#share-a-plugin-or-a-policy)" }
local shipped_names = require("base.feature_files").shipped_plugins
local SHIPPED = shipped_names and (" The shipped plugins are %s."):format(table.concat(shipped_names, ", ")) or ""
local NAME = { "name", "string", help = "an installed plugin" }
local SET = { "set", "string", many = true, meta = "SETTING=VALUE", help = "a setting" }
local EXPECT = { "expect", "int", help = "fail unless revision N is active, where 0 means not installed" }
local AUTHOR = { "author", "string", meta = "WHO", help = "the name to record if the profile has no users" }
local FORCE = { "force", "bool", for_client = true, help = "go on even if the rehearsal finds an error" }
local YES = { "yes", "bool", for_client = true, help = "do not ask" }
local DRY_RUN = { "dry-run", "bool", for_client = true, help = "change nothing" }
local REQUEST = { "request", "string" }

local WITH_CLUSTER = { [install] = true, [rehearse] = true, [compare] = true }

--- Tells whether the client runs a line. A plugin as JSON is for the node, and so is an unknown name in `check`, or a
--- shipped one with options. A word with a slash counts as a folder even if there is none.
local function is_local(words, form)
    local word = form.run and (form.args or {})[1] == PLUGIN and subcommands.first_argument(form, words)
    if not word or words[1] == "pack" or words[1] == "diff" then return form.run ~= nil end
    if word:find "^%s*{" or words[1] == "check" and words[3] and is_shipped(word) then return false end
    return WITH_CLUSTER[form.run] or native.file_kind(word) or word:find "/" or sources.is_url(word) or is_shipped(word)
end

local function yields(o, form)
    if WITH_CLUSTER[form.run] then
        local connection <close> = program.try(cluster.connect, o)
        return connection and cluster.defines(connection, "plugin")
    end
    local is_plain = (o.words[2] or ""):find "^[^-]" and (o.words[1] ~= "check" or #o.words == 2)
    local is_offline = form.run == run_locally and o.words[1] ~= "pack" and is_plain and not cluster.is_named(o)
    return not (form.is_raw or is_offline) and command.is_users(o)
end

---@type Program
return {
    position = 90, summary = "Create, test, install or configure a plugin",
    takes = function(o, form)
        return is_local(o.words, form) and not (o.qualified and (WITH_CLUSTER[form.run] or form.is_raw))
    end,
    yields = yields,
    in_console = function(args, form)
        local is_quoted = WITH_CLUSTER[form.run] and (args[2] or ""):find "^[\"']"
        return is_local(args, form) and not (form.is_raw or is_quoted)
    end,
    verbs = {
        { name = "new", run = create, reads = true, since = "0.3.0", summary = "Start a plugin",
            description = "Creates a folder with a small working plugin, its tests, and type definitions for code "
                .. "editors. It needs no cluster.",
            example = "usher plugin new thanks",
            args = { { "folder", "file", help = "the folder to create. Its name becomes the plugin's name" } },
            options = { { "from", "string", meta = "NAME",
                help = "copy this shipped plugin instead. The copy keeps the name NAME" } } },
        project.types("plugin", "thanks"),
        { name = "check", run = run_locally, reads = true, since = "0.3.0", summary = "Show what a plugin asks for",
            description = "Loads a plugin on your machine and shows the permissions that it requests, or reports an "
                .. "error with its file and line. It needs no cluster.",
            example = "usher plugin check blocklist",
            args = { PLUGIN } },
        specs.verb { run = run_locally, since = "0.3.0", summary = "Run a plugin's specs",
            description = "Loads a plugin and runs its `*_spec.lua` files, without a cluster. `plugin install` does "
                .. "the same first for a folder, unless you pass `--no-test`.",
            example = "usher plugin test sales-report",
            args = { PLUGIN } },
        { name = "explore", run = run_locally, reads = true, since = "0.5.0",
            summary = "Search a plugin for loopholes",
            args = { PLUGIN },
            options = program.join(explore.OPTIONS, { { "seasons", "int", min = 0,
                help = "play N whole seasons instead, with staff, jobs and other plugins, and check their laws" } }) },
        { name = "pack", run = run_locally, reads = true, since = "0.4.0", summary = "Write a plugin as an archive",
            description = "Checks a plugin and writes it as an archive. It needs no cluster.",
            example = "usher plugin pack thanks",
            args = {
                PLUGIN,
                { "file", "file", optional = true,
                    help = "the archive to create. The default is `NAME-VERSION.tar.gz`" },
            } },
        { name = "diff", run = compare, reads = true, since = "0.4.0",
            summary = "Compare a plugin with the installed one",
            description = "Shows the lines in which a plugin differs from its installed revision.",
            example = "usher plugin diff thanks",
            args = { PLUGIN } },
        { name = "rehearse", run = rehearse, reads = true, summary = "Replay recent requests with a plugin",
            args = { PLUGIN }, has_lax_flags = true,
            options = {
                SET, REQUEST, { "quick", "bool" },
                { "last", "int", help = "replay the last N requests. Defaults to 1000" },
                { "since", "string", meta = "TIME", help = "replay the requests since this time, such as `15m`" },
            } },
        { name = "install", run = install, since = "0.3.0", summary = "Test, rehearse and install a plugin",
            description = "Runs a plugin's specs, rehearses it, shows the permissions that it requests, asks, and "
                .. "installs or upgrades it. The command [`install-plugin`](#install-plugin) is for programs: it takes "
                .. "a plugin's text, and has no specs or rehearsal." .. SHIPPED,
            args = { PLUGIN }, has_lax_flags = true,
            options = {
                SET, YES, DRY_RUN, FORCE, EXPECT, AUTHOR,
                { "no-test", "bool", for_client = true,
                    help = "skip the specs, and with `--force` also the rehearsal" },
                REQUEST, { "check", "bool" }, { "origin", "string" }, { "commit", "string" },
            } },
        { name = "list", summary = "List the installed plugins" },
        { name = "show", summary = "Describe an installed plugin",
            args = { NAME },
            options = { { "only", "string", meta = "FILE", help = "print only this file" } } },
        { name = "set", summary = "Change a plugin's settings",
            description = "The command [`plugin-set`](#plugin-set) does something else: it writes one of the plugin's "
                .. "stored values.",
            args = {
                NAME,
                { "setting", "string", optional = true, many = true, meta = "SETTING=VALUE", help = "a setting" },
            },
            options = {
                { "unset", "string", many = true, meta = "SETTING", help = "return a setting to its default" },
                { "quota", "int", meta = "MIB", help = "how much data the plugin may store" },
                FORCE, EXPECT,
            } },
        { name = "enable", args = { NAME }, options = { EXPECT }, summary = "Turn a plugin on again" },
        { name = "disable", args = { NAME }, options = { EXPECT }, summary = "Turn a plugin off" },
        { name = "rollback", run = migration_text.roll_back, is_raw = true, summary = "Activate an earlier revision",
            args = { NAME, { "revision", "int", optional = true, help = "the revision to go back to" } },
            options = { SET, YES, FORCE, EXPECT } },
        { name = "remove", summary = "Uninstall a plugin",
            args = { NAME },
            options = { { "purge", "bool", help = "also delete the plugin's data" }, YES, EXPECT } },
    },
}
