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
local host = require "base.host"
local mistakes = require "console.check.mistakes"
local migration_text = require "features.plugins.migration_text"
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"
local project = require "console.projects.project"
local rehearsal_text = require "console.output.rehearsal_text"
local rehearsal_verdict = require "node.rehearsal.verdict"
local setting_text = require "features.plugins.setting_text"
local sources = require "features.sharing.source"
local specs = require "console.projects.specs"

local HELP = [[
usage: usher plugin new FOLDER [--from NAME]   start from a template or a shipped plugin
       usher plugin types FOLDER               write the current types for editors
       usher plugin check PLUGIN               load it locally and show what it asks for
       usher plugin test PLUGIN [BUSTED-OPTION...]   run its *_spec.lua files
       usher plugin explore PLUGIN [--with PLUGIN]... [--cluster] [--seasons N]    search for loopholes
       usher plugin pack PLUGIN [FILE]         write it as a .tar.gz archive
       usher plugin diff PLUGIN                compare it with the installed revision
       usher plugin rehearse PLUGIN [--set SETTING=VALUE]... [--last N | --since TIME]
       usher plugin install PLUGIN [--set SETTING=VALUE]... [--yes] [--expect N]
                                   [--author WHO] [--dry-run] [--no-test] [--force]
       usher plugin update [--yes] [--dry-run]   update all outdated shipped plugins
       usher plugin list | show NAME [--only FILE]
       usher plugin set NAME SETTING=VALUE... [--unset SETTING] [--quota MIB]
       usher plugin enable NAME | disable NAME
       usher plugin rollback NAME [REVISION] [--yes] [--force]
       usher plugin remove NAME [--purge]
PLUGIN is a folder with plugin.lua, an archive, a Git URL as URL#REVISION[:FOLDER],
or the name of a plugin that is shipped with Usher.
]]

local INSTALL = "usher:install-plugin"
local CLIENT_FLAGS = { ["--yes"] = true, ["--dry-run"] = true, ["--no-test"] = true, ["--force"] = true }
local VALUE_OPTIONS = { ["--author"] = true, ["--set"] = true, ["--expect"] = true }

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
        out:write(i == 1 and heading or "", "  - ", (line:gsub("%c", "?")), "\n")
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
    local folder, shipped = project.folder(o)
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
    local verb, word = o.args[1], o.args[2]
    if verb == "new" then return create(o) end
    if verb == "types" then return project.run("plugin", o) end
    local source <close> = sources.open(word, "plugin")
    local response = check(source)
    local folder <close> = verb ~= "check" and is_shipped(word) and open_folder(word) or nil
    if verb == "test" then return run_specs((folder or source).path, program.from(o.args, 3)) end
    if verb == "explore" then
        return explore.run(o, "plugin", program.join({ (folder or source).path }, program.from(o.args, 3)))
    end
    if verb == "pack" then
        local path = require("features.sharing.pack").write((folder or source).path, response, o.args[3])
        return program.say(("Wrote %s.\nThe plugin has the hash %s."):format(path, response.sha256))
    end
    source:describe {}
    add_mistakes(response, source)
    print_permissions(io.stdout, response, "is valid")
end

-- ---- Installing ------------------------------------------------------------------------------

local function confirm_installation(question)
    if not program.can_ask(io.stderr) then
        program.fail("DENIED", "nothing was installed, because it was not confirmed",
            "add --yes to grant what the plugin asks for")
    end
    if not program.confirm(io.stderr, question) then program.fail("DENIED", "nothing was installed") end
end

--- Returns the --set options among the user's arguments.
local function settings_of(args)
    local words = {}
    for i, word in ipairs(args) do
        if word == "--set" or word:find "^%-%-set=" or args[i - 1] == "--set" then words[#words + 1] = word end
    end
    return words
end

--- Returns the response of the installation, or that of its dry run if the user gave --dry-run.
local function send_installation(connection, source, bundle, args)
    local words = program.join({ INSTALL, bundle }, source:options(), program.without(args, CLIENT_FLAGS),
        program.has_option(args, "--author") and {} or { "--author", native.user_name() })
    local json = connection:call(program.join(words, { "--dry-run" }))
    local response, is_dry_run = host.json.decode(json), program.has_option(args, "--dry-run")
    local installed = response.before or 0
    if response.already == nil then -- Otherwise nothing would change, so there is nothing to confirm.
        add_mistakes(response, source)
        print_permissions(io.stderr, response, installed > 0 and "replaces the installed revision" or "is a new plugin")
        source:describe(installed > 0 and host.json.decode(connection:call { "usher:plugins", response.name }) or {},
            response.changes)
        migration_text.print(response.migration)
        if not program.has_option(args, "--no-test") then
            rehearsal_text.run(connection, "plugin", program.join({ bundle }, settings_of(args)), args)
        end
        if not is_dry_run and not program.has_option(args, "--yes") then confirm_installation "Install it? [y/N] " end
    end
    if is_dry_run then return json end
    return connection:call(program.join(words, { "--yes" },
        program.has_option(args, "--expect") and {} or { "--expect", tostring(installed) }))
end

local function install(o, connection, word, args)
    local printer = printers.new(o.format)
    local source <close> = sources.open(word, "plugin")
    local bundle = read_source(source)
    -- A shipped plugin is not checked here, because the leader installs its own copy.
    if not is_shipped(word) then
        load_locally(source, bundle)
        local is_tested = not program.has_option(args, "--no-test") and source:may_run_specs()
        if is_tested and run_specs(word, {}, true) ~= program.DONE then
            program.fail("DENIED", ("the specs of %s failed, so nothing was installed"):format(word),
                "fix the plugin or its specs, or use --no-test to install without running them")
        end
    end
    local json, problem = program.try(send_installation, connection, source, bundle, args)
    if problem and problem.unknown_command then
        program.fail("CONFLICT", "this node's version of Usher has no plugins", "upgrade every node first")
    end
    if not json then error(problem) end
    if printer.format ~= "table" then return printer:print(json) end
    local response = host.json.decode(json)
    response.permissions, response.grants, response.adds = nil, nil, nil -- The reader has just seen them.
    printer:print(host.json.encode(response), '["name","version","revision","enabled"]')
end

--- Shows what each outdated plugin asks for, and asks once for all of them.
local function update(o, connection)
    local args, outdated = program.from(o.args, 2), host.json.decode(connection:call { "usher:outdated-plugins" })
    for _, plugin in ipairs(outdated) do
        local planned = host.json.decode(connection:call { INSTALL, "usher:" .. plugin.name, "--check" })
        io.stderr:write(("%s %s replaces version %s\n"):format(planned.name, planned.version, plugin.version))
        print_list(io.stderr, "It now also asks to:\n", planned.adds)
        -- The dry run fails if the plugin needs the update of another one.
        local tried = program.try(connection.call, connection, { INSTALL, "usher:" .. plugin.name, "--dry-run" })
        migration_text.print(tried and host.json.decode(tried).migration)
    end
    if program.has_option(args, "--dry-run") then return end
    if outdated[1] and not program.has_option(args, "--yes") then
        confirm_installation "Update them? [y/N] "
        args[#args + 1] = "--yes"
    end
    local printer = printers.new(o.format)
    printer:print(connection:stream(program.join({ "usher:plugin", "update" }, args,
        program.has_option(args, "--author") and {} or { "--author", native.user_name() }), printer:hooks()))
    if not outdated[1] then program.note "no shipped plugin is outdated" end
end

-- ---- Before an installation ------------------------------------------------------------------

--- The exit status is 1 if the migration fails, or if the plugin raises a new error in a request.
local function rehearse(o, connection, word, args)
    local printer = printers.new(o.format)
    local source <close> = sources.open(word, "plugin")
    local json = connection:stream(program.join({ "usher:plugin", "rehearse", read_source(source) }, args),
        printer:hooks())
    printer:print(json)
    local report = host.json.decode(json)
    migration_text.print(report.migration.preview)
    local message, hint = rehearsal_verdict.failure(report)
    if message then program.fail("DENIED", message, hint) end
end

local function compare(o, connection, word, args)
    if args[1] then program.usage_error(o, "expected one plugin after diff") end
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

local WITH_CLUSTER = { install = install, rehearse = rehearse, diff = compare }

--- Tells whether the arguments test, check or pack a plugin of this machine. A word with a slash counts as a folder
--- even if there is none.
local function checks_locally(args)
    local verb, word = args[1], args[2]
    if verb == "pack" then return #args == 2 or #args == 3 end
    return word and (verb == "test" or verb == "explore" or verb == "check" and #args == 2) and not word:find "^%s*{"
        and (native.file_kind(word) or word:find "/" or sources.is_url(word) or is_shipped(word))
end

--- Tells whether the arguments send a plugin that the client has to read, and not JSON.
local function sends_files(args) return WITH_CLUSTER[args[1]] and args[2] and not args[2]:find "^[{-]" end

local function run(o)
    local verb = o.args[1]
    if verb == "explore" and program.is_help(o.args[2]) then return explore.run(o, "plugin", { o.args[2] }) end
    for _ = 3, verb == "install" and #o.args or 0 do -- These flags may also come before the plugin.
        if CLIENT_FLAGS[o.args[2]] then table.insert(o.args, table.remove(o.args, 2)) end
    end
    if project.VERBS[verb] or checks_locally(o.args) then
        return command.unless_defined(o, run_locally, project.VERBS[verb] or verb == "pack")
    end
    if verb == "pack" or verb == "diff" and not sends_files(o.args) then
        return command.unless_defined(o, function() program.fail_with_usage(HELP) end, true)
    end
    if verb == "rollback" then return migration_text.roll_back(o) end
    if not sends_files(o.args) and verb ~= "update" then return command.run(o) end
    local connection <close> = cluster.connect(o)
    if cluster.defines(connection, "plugin") then return command.run(o) end
    for i, word in ipairs(o.args) do
        if VALUE_OPTIONS[word] then
            program.check_value(o, word, o.args[i + 1], CLIENT_FLAGS)
            program.check_value(o, word, o.args[i + 1], VALUE_OPTIONS)
        end
    end
    if verb == "update" then return update(o, connection) end
    return WITH_CLUSTER[verb](o, connection, o.args[2], program.from(o.args, 3))
end

---@type Program
return {
    position = 90,
    own_help = { explore = true },
    usage = "usher plugin new|check|test|pack|rehearse|install FOLDER, list, set, rollback   (usher plugin --help)\n",
    help = HELP,
    takes = function(o) return not o.qualified or project.VERBS[o.args[1]] or checks_locally(o.args) end,
    in_console = function(args)
        return project.VERBS[args[1]] and args[2] or checks_locally(args) or args[1] == "update"
            or sends_files(args) and not args[2]:find "^[\"']"
    end,
    run = run,
}
