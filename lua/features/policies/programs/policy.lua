--- Implements the verbs of `usher policy` that need this machine's files. The cluster's command `policy` gets all
--- others (node/commands/policy.lua).
---
--- A deployment compiles the policy, runs its specs, rehearses it on recent requests, and then sends `deploy-policy`
--- with the version that it expects to replace. Of two concurrent deployments, the second therefore fails with
--- CONFLICT. If a step fails, nothing is deployed.
local cluster = require "console.connection.cluster"
local command = require "console.command"
local did_you_mean = require "base.did_you_mean"
local diff = require "base.diff"
local explore = require "console.projects.explore"
local feature_files = require "base.feature_files"
local host = require "base.host"
local mistakes = require "console.check.mistakes"
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"
local project = require "console.projects.project"
local rehearsal_text = require "console.output.rehearsal_text"
local sources = require "features.sharing.source"
local specs = require "console.projects.specs"

local HELP = [[
usage: usher policy new FOLDER [--from NAME] | types FOLDER | check PATH   create it, update its types, or compile it
       usher policy test PATH [--customers N] [--seed N] [BUSTED-OPTION...]
       usher policy explore PATH [--with PLUGIN]... [--setup FILE] [--depth N] [--walks N] [--seed N] [--cluster]
       usher policy list | show [VERSION] [--only FILE] | diff PATH|VERSION [VERSION]
       usher policy deploy PATH [--expect N] [--author WHO] [--no-test] [--yes] [--force]
       usher policy rollback [VERSION] [--expect N] [--author WHO] [--no-test] [--yes]
       usher policy rehearse|profile PATH|VERSION [--last N | --since TIME]
       usher policy requests [TEXT...] [--rejected] [--since TIME] [--until TIME] [--last N]
       usher policy debug REQUEST | ORDER | COMMAND... | PATH | --dap
PATH is a .lua file, a folder with policy.lua, an archive, or GIT-URL#REVISION[:FOLDER].
]]

local SYNOPSES = { deploy = "deploy PATH [--expect N] [--author WHO] [--no-test] [--yes] [--force]",
    rollback = "rollback [VERSION] [--expect N] [--author WHO] [--no-test] [--yes]" }
local CHANGE_OPTIONS = { ["--expect"] = "value", ["--author"] = "value", ["--request"] = "value",
    ["--dry-run"] = "flag", ["--no-test"] = "flag", ["--yes"] = "flag", ["--force"] = "flag" }
-- The client handles these, and does not send them.
local DEPLOY_OPTIONS = { ["--no-test"] = true, ["--yes"] = true, ["--force"] = true }
local SENDS_FILES = { diff = true, rehearse = true, profile = true }
local DEBUGGER_VERBS = { debug = true, requests = true }
local VERSION_MAX = 0xffffffff

-- ---- The policy's files ----------------------------------------------------------------------

--- Lua accepts any bytes, but the files are sent to the cluster as JSON, which requires UTF-8.
local function check_text(name, text)
    local _, invalid_at = utf8.len(text)
    if invalid_at then
        local _, newlines = text:sub(1, invalid_at - 1):gsub("\n", "")
        program.fail("BADARG", ("%s:%d: the file is not valid UTF-8; save it as UTF-8"):format(name, newlines + 1))
    elseif text:find "^\u{FEFF}" then
        program.fail("BADARG", name .. ":1: the file starts with a byte order mark; save it as UTF-8 without one")
    end
end

--- Loads a policy as a node would. Returns the draft that runs it, and the text of each file by name.
local function compile(bundle)
    local files, names = native.files(bundle), {}
    for name in pairs(files) do names[#names + 1] = name end
    table.sort(names)
    for _, name in ipairs(names) do check_text(name, files[name]) end
    local draft = native.draft()
    draft:load_policy(bundle)
    return draft, files
end

--- Returns the files of a policy as JSON and as a table, if it compiles.
local function compiled_json(source)
    local _ <close>, files = program.amending(function(problem)
        problem.hint = ("in %s; nothing was sent"):format(source.name)
    end, compile, source:bundle())
    return host.json.encode(files), files
end

--- The exit status is 1 for an invalid policy, and 2 if there is none at `path`.
local function check(path)
    local source <close> = sources.open(path, "policy")
    local bundle = source:bundle()
    path = source.name
    source:describe {}
    local function in_path(problem) problem.hint, problem.status = "in " .. path, program.FAILED end
    local _ <close>, files = program.amending(in_path, compile, bundle)
    local count, bytes = 0, 0
    for _, text in pairs(files) do count, bytes = count + 1, bytes + #text end
    io.stdout:write(("%s is valid: %s, %d bytes\n"):format(path, program.counted(count, "file"), bytes))
    for _, warning in ipairs(mistakes("policy", files)) do io.stdout:write((warning:gsub("%c", "?")), "\n") end
end

--- A folder or a policy.lua is tested by all specs in the folder. Any other file NAME.lua is tested only by
--- NAME_spec.lua, because the other specs in its folder may belong to other policies.
local function require_passing_specs(path)
    local kind = native.file_kind(path)
    if not kind then return end -- A built-in policy, which Usher's own tests cover.
    local is_whole_folder = kind == "folder" or path:match "[^/]*$" == "policy.lua"
    local spec = is_whole_folder and path or path:gsub("%.lua$", "") .. "_spec.lua"
    if not (is_whole_folder and specs.exist or native.file_kind)(spec) then
        program.note(path .. " has no specs, so it is deployed untested")
    elseif specs.run_in_child({ spec }, true) ~= program.DONE then
        program.fail("DENIED", ("the specs of %s failed, so nothing was deployed"):format(path),
            "fix the policy or its specs, or use --no-test to deploy without running them")
    end
end

-- ---- Deploying and rolling back --------------------------------------------------------------

local function is_version(word)
    local number = program.integer(word)
    return number and number >= 0 and number <= VERSION_MAX
end

--- Validates the arguments of `deploy PATH` or `rollback`, so that a mistake is reported before any work is done.
local function check_arguments(o, verb, args)
    local function fail(...) program.fail("BADARG", string.format(...), "usage: policy " .. SYNOPSES[verb]) end
    local at, has_version = 1, false
    while args[at] do
        local name, value = program.split_option(args[at])
        if not name:find "^%-%-" then
            if verb == "deploy" then fail("policy deploy takes one path, but also got %s", name) end
            if has_version then fail "policy rollback takes at most one version" end
            if not is_version(name) then fail("policy rollback takes a version number, not %s", name) end
            has_version = true
        elseif not CHANGE_OPTIONS[name] then
            local nearest = did_you_mean.nearest(name, CHANGE_OPTIONS)
            fail("policy %s has no option %s%s", verb, name, nearest and ("; did you mean %s?"):format(nearest) or "")
        elseif CHANGE_OPTIONS[name] == "value" then
            if not value then
                program.check_value(o, name, args[at + 1], CHANGE_OPTIONS)
                at, value = at + 1, args[at + 1] or ""
            end
            if name == "--expect" and not is_version(value) then
                fail("policy %s: --expect takes a version number", verb)
            end
            if value == "" then fail("policy %s: %s needs a value", verb, name) end
        end
        at = at + 1
    end
end

--- Prints the warnings that a deployment would return, and tells whether there are any.
local function show_warnings(connection, files)
    local response = program.try(connection.call, connection, { "usher:deploy-policy", files, "--dry-run" })
    local warnings = response and host.json.decode(response).warnings or {}
    for _, warning in ipairs(warnings) do program.note("warning: " .. warning:gsub("%c", "?")) end
    return #warnings > 0
end

--- Replays recent requests against the new policy, and asks the user if it may stop sales or has a mistake.
local function rehearse(connection, files, args)
    local rejected, sample_fails = rehearsal_text.run(connection, "policy", { files }, args)
    if program.has_option(args, "--yes") or not program.can_ask(io.stderr) then return end
    local has_warnings = not program.has_option(args, "--dry-run") and show_warnings(connection, files)
    local doubt = sample_fails and "A sample purchase fails with this policy."
        or rejected > 0 and "This policy would reject requests that succeeded before."
        or has_warnings and "This policy may have a mistake."
    if doubt and not program.confirm(io.stderr, doubt .. " Continue? [y/N] ") then
        program.fail("DENIED", "nothing was deployed")
    end
end

--- Sends `deploy-policy` or `rollback-policy`, and returns the response. These commands are safe to retry with a
--- request ID, which the node's `policy deploy` is not.
local function send_change(verb, connection, words)
    return program.amending(function(problem)
        -- The node's message names only the command that it has received.
        if problem.code == "NOPERM" then
            problem.message = ("`policy %s` is not permitted: %s"):format(verb, problem.message)
        end
    end, function()
        if not program.has_option(words, "--expect") then
            local newest = host.json.decode(connection:call { "policies" })[1]
            words = program.join(words, { "--expect", tostring(newest and newest.version or 0) })
        end
        if not program.has_option(words, "--author") then
            words = program.join(words, { "--author", native.user_name() })
        end
        return connection:call(program.join({ verb .. "-policy" }, words))
    end)
end

--- Shows what a policy from an archive or from Git changes, and asks for confirmation. Returns the options that record
--- its origin, and that make the deployment fail if the comparison is out of date.
local function review(connection, source, files, args)
    local newest = host.json.decode(connection:call { "policies" })[1] or { version = 0 }
    local old = newest.version > 0 and host.json.decode(connection:call { "policies", tostring(newest.version) }).files
    local changes = diff.changed_files(old or {}, host.json.decode(files))
    source:describe(newest, changes)
    if changes[1] and not program.has_option(args, "--yes") and not program.has_option(args, "--dry-run") then
        program.note "A policy needs no permissions: it can read and change all orders, prices and data."
        if not program.can_ask(io.stderr) then
            program.fail("DENIED", "nothing was deployed, because it was not confirmed",
                "`usher policy diff` shows the changes; add --yes to deploy them")
        end
        if not program.confirm(io.stderr, "Deploy it? [y/N] ") then program.fail("DENIED", "nothing was deployed") end
    end
    return program.join(source:options(),
        program.has_option(args, "--expect") and {} or { "--expect", tostring(newest.version) })
end

local function deploy(o, path, args)
    if path:find "^%-" then program.fail_with_usage(HELP) end
    check_arguments(o, "deploy", args)
    local source <close> = sources.open(path, "policy")
    local files, texts = compiled_json(source)
    for _, warning in ipairs(mistakes("policy", texts)) do program.note("warning: " .. warning:gsub("%c", "?")) end
    local is_tested = not program.has_option(args, "--no-test")
    if is_tested and source:may_run_specs() then require_passing_specs(path) end
    local printer = printers.new(o.format)
    local connection <close> = cluster.connect(o)
    if is_tested then rehearse(connection, files, args) end
    printer:print(send_change("deploy", connection, program.join({ files }, program.without(args, DEPLOY_OPTIONS),
        source.origin and review(connection, source, files, args) or {})))
    if files:find "always" and not program.has_option(args, "--dry-run") then
        require "features.policies.broken_bookings"(function(words) return connection:call(words) end)
    end
end

--- Two admins may react to the same fault, and the second would go back one version too far. Returns the options
--- that make the rollback fail if a colleague is faster.
local function confirm_further_rollback(connection, args)
    if args[1] or not program.can_ask(io.stderr) then return {} end
    local newest = host.json.decode(program.try(connection.call, connection, { "policies" }) or "[]")[1]
    if not newest then return {} end
    local question = newest.restored and ("%s already rolled back to version %d at %s. Go further back? [y/N] "):format(
        newest.author ~= "" and newest.author:gsub("%c", "?") or "Someone", newest.restored,
        os.date("!%Y-%m-%dT%H:%M:%SZ", newest.time // 1000))
    if question and not program.confirm(io.stderr, question) then program.fail("DENIED", "nothing was rolled back") end
    return { "--expect", tostring(newest.version) }
end

local function roll_back(o, args)
    check_arguments(o, "rollback", args)
    local printer = printers.new(o.format)
    local connection <close> = cluster.connect(o)
    local expected = confirm_further_rollback(connection, args)
    rehearsal_text.before_rollback(connection, "policy", args)
    printer:print(send_change("rollback", connection, program.join(program.without(args, DEPLOY_OPTIONS), expected)))
end

-- ---- The command line ------------------------------------------------------------------------

--- Tells whether an argument is a path, and not a version, a policy as JSON or an option.
local function is_path(word) return word and not program.integer(word) and not word:find "^[{-]" end

local function test(args)
    local source <close> = sources.open(args[1] or "", "policy")
    if not source.origin then return specs.run(args) end
    return specs.run_in_child(program.join({ source.path }, program.from(args, 2)))
end

--- Users type lua/policy/NAME for every example, although a checkout keeps some in the root of another part.
local function in_checkout(path)
    local top, example = ("/" .. path):match "^/(.-%f[^/]lua/)(policy/.+)$"
    for _, root in ipairs(top and feature_files.roots() or {}) do
        if native.file_kind(top .. root .. example) then return top .. root .. example end
    end
    return path
end

local function run(o)
    o.args[2] = o.args[2] and in_checkout(o.args[2])
    local verb, path, rest = o.args[1], o.args[2], program.from(o.args, 3)
    if project.VERBS[verb] then return project.run("policy", o) end
    if verb == "test" then return test(program.from(o.args, 2)) end
    if verb == "explore" then return explore.run(o, "policy", program.from(o.args, 2)) end
    if not verb or verb == "check" and #o.args ~= 2 then program.fail_with_usage(HELP) end
    if verb == "check" then return check(path) end
    cluster.resolve(o)
    if DEBUGGER_VERBS[verb] then
        host.open_to_specs()
        return require "console.debugger.main"(o)
    end
    if verb == "deploy" and path and not path:find "^{" then return deploy(o, path, rest) end
    if verb == "rollback" then return roll_back(o, program.from(o.args, 2)) end
    if SENDS_FILES[verb] and is_path(path) then
        local source <close> = sources.open(path, "policy")
        o.args[2] = compiled_json(source)
    end
    return command.run(o)
end

local function in_console(args)
    local verb, path = args[1], args[2]
    local reads_path = SENDS_FILES[verb] or verb == "deploy" or verb == "test" or verb == "check"
        or verb == "explore"
    return DEBUGGER_VERBS[verb] or project.VERBS[verb] and path
        or reads_path and is_path(path) and not path:find "^[\"']"
end

---@type Program
return {
    position = 80,
    own_help = { test = true, explore = true, debug = true },
    usage = "usher policy new|test|explore|check|deploy|rehearse PATH, list, rollback, debug (usher policy --help)\n",
    help = HELP,
    takes = function(o) return not o.qualified or project.VERBS[o.args[1]] end,
    in_console = in_console,
    run = run,
}
