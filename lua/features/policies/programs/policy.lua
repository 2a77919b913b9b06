--- Implements the verbs of `usher policy` that need this machine's files. The cluster's command `policy` gets all
--- others (node/commands/policy.lua).
---
--- A deployment compiles the policy, runs its specs, rehearses it on recent requests, and then sends `deploy-policy`
--- with the version that it expects to replace. Of two concurrent deployments, the second therefore fails with
--- CONFLICT. If a step fails, nothing is deployed.
local cluster = require "console.connection.cluster"
local command = require "console.command"
local compare = require "console.projects.compare"
local comparison = require "features.policies.comparison"
local diff = require "base.diff"
local explore = require "console.projects.explore"
local feature_files = require "base.feature_files"
local forms = require "console.forms"
local gate = require "console.gate"
local host = require "base.host"
local mistakes = require "checker.mistakes"
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"
local project = require "console.projects.project"
local rehearsal_text = require "console.output.rehearsal_text"
local request_words = require "base.request_words"
local sources = require "features.sharing.source"
local specs = require "console.projects.specs"
local subcommands = require "console.subcommands"
local syntax = require "console.syntax"

local VERSION_MAX = 0xffffffff

-- ---- The policy's files ----------------------------------------------------------------------

--- Users type lua/policy/NAME for every example, although a checkout keeps some in the root of another part.
local function in_checkout(path)
    local top, example = ("/" .. path):match "^/(.-%f[^/]lua/)(policy/.+)$"
    for _, root in ipairs(top and feature_files.roots() or {}) do
        if native.file_kind(top .. root .. example) then return top .. root .. example end
    end
    return path
end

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

--- The exit status is 1 for an invalid policy, and 2 if there is none at that path.
local function check(o)
    local source <close> = sources.open(in_checkout(o.args[1]), "policy")
    local bundle, path = source:bundle(), source.name
    source:describe {}
    local function in_path(problem) problem.hint, problem.status = "in " .. path, program.FAILED end
    local _ <close>, files = program.amending(in_path, compile, bundle)
    local count, bytes = 0, 0
    for _, text in pairs(files) do count, bytes = count + 1, bytes + #text end
    local warnings = mistakes("policy", files)
    io.stdout:write(("%s is valid: %s, %d bytes%s\n"):format(path, program.counted(count, "file"), bytes,
        #warnings > 0 and ", " .. program.counted(#warnings, "warning") or ""))
    for _, warning in ipairs(warnings) do io.stdout:write((warning:gsub("%c", "?")), "\n") end
end

--- A folder or a policy.lua is tested by all specs in the folder. Any other file NAME.lua is tested only by
--- NAME_spec.lua, because the other specs in its folder may belong to other policies.
---@param ran? table<string, true> Receives the lines of the policy that they run.
local function require_passing_specs(path, ran)
    local kind = native.file_kind(path)
    if not kind then return end -- A built-in policy, which Usher's own tests cover.
    local is_whole_folder = kind == "folder" or path:match "[^/]*$" == "policy.lua"
    local spec = is_whole_folder and path or path:gsub("%.lua$", "") .. "_spec.lua"
    if not (is_whole_folder and specs.exist or native.file_kind)(spec) then
        program.note(path .. " has no specs, so it is deployed untested")
    elseif specs.run_in_child({ spec }, true, ran) ~= program.DONE then
        program.fail("DENIED", ("the specs of %s failed, so nothing was deployed"):format(path),
            "fix the policy or its specs, or use --no-test to deploy without running them")
    end
end

-- ---- Deploying and rolling back --------------------------------------------------------------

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
local function review(connection, source, files, o)
    local newest = host.json.decode(connection:call { "policies" })[1] or { version = 0 }
    local old = newest.version > 0 and host.json.decode(connection:call { "policies", tostring(newest.version) }).files
    local changes = diff.changed_files(old or {}, host.json.decode(files))
    source:describe(newest, changes)
    if changes[1] and not o.yes and not o.dry_run then
        program.note "A policy needs no permissions: it can read and change all orders, prices and data."
        if not gate.has_person() then
            program.fail("DENIED", "nothing was deployed, because it was not confirmed",
                "`usher policy diff` shows the changes; add --yes to deploy them")
        end
        if not gate.confirm(connection, "Deploy it?") then program.fail("DENIED", "nothing was deployed") end
    end
    return program.join(source:options(), o.expect and {} or { "--expect", tostring(newest.version) })
end

local function deploy(o)
    cluster.resolve(o)
    local path = in_checkout(o.args[1])
    local source <close> = sources.open(path, "policy")
    local files, texts = compiled_json(source)
    for _, warning in ipairs(mistakes("policy", texts)) do program.note("warning: " .. warning:gsub("%c", "?")) end
    local ran = compare.is_wanted(o) and {} or nil
    if not o.no_test and source:may_run_specs() then require_passing_specs(path, ran) end
    local printer = printers.new(o.format)
    local connection <close> = cluster.connect(o)
    local rehearsal = rehearsal_text.is_wanted(o) and rehearsal_text.run(connection, "policy", { files }, o.force)
    if rehearsal and rehearsal.refused_now.count > 0 and gate.has_person() then
        program.note "The policy decides only new requests. Existing orders do not change."
    end
    if ran then
        compare.inform(o, function()
            local request = comparison.in_cluster(connection, nil, texts)
            request.specs, request.ran = compare.read_specs(source.path), compare.with_rehearsal(ran, rehearsal or nil)
            return request
        end)
    end
    printer:print(send_change("deploy", connection, program.join({ files }, o.sent,
        source.origin and review(connection, source, files, o) or {})))
    if gate.has_person() and not o.dry_run then program.note "The policy is active now." end
    if files:find "always" and not o.dry_run then
        require "features.policies.broken_bookings"(function(words) return connection:call(words) end)
    end
end

--- Two admins may react to the same fault, and the second would go back one version too far. Returns the options
--- that make the rollback fail if a colleague is faster.
local function confirm_further_rollback(connection)
    local newest = host.json.decode(program.try(connection.call, connection, { "policies" }) or "[]")[1]
    if not newest then return {} end
    local question = newest.restored and ("%s already rolled back to version %d at %s. Go further back?"):format(
        newest.author ~= "" and newest.author:gsub("%c", "?") or "Someone", newest.restored,
        os.date("!%Y-%m-%dT%H:%M:%SZ", newest.time // 1000))
    if question and not gate.confirm(connection, question) then program.fail("DENIED", "nothing was rolled back") end
    return { "--expect", tostring(newest.version) }
end

--- Prints what a rehearsal has against a rollback.
local function advise_on_rollback(connection, args)
    if program.has_option(args, "--no-test") or program.has_option(args, "--force") then return end
    local others = program.without(args, { ["--yes"] = true, ["--dry-run"] = true })
    local planned = host.json.decode(program.try(connection.call, connection,
        program.join({ "usher:policy", "rollback", "--check" }, others)) or "{}")
    for _, warning in ipairs(planned.warnings or {}) do program.note("warning: " .. warning) end
end

--- Asks before all rules and prices are lost.
local function confirm_default_policy(connection)
    local planned = program.try(connection.call, connection, { "rollback-policy", "--dry-run" })
    if host.json.decode(planned or "{}").restored == 0
        and not gate.confirm(connection, "Restore the default policy, which has none of your rules and prices?") then
        program.fail("DENIED", "nothing was rolled back")
    end
end

local function roll_back(o)
    local printer = printers.new(o.format)
    local connection <close> = cluster.connect(o)
    local asks = not (o.args[1] or o.yes or o.dry_run)
    local expected = asks and not o.expect and confirm_further_rollback(connection) or {}
    advise_on_rollback(connection, program.join(o.args, o.given))
    if asks then confirm_default_policy(connection) end
    printer:print(send_change("rollback", connection, program.join(o.args, o.sent, expected)))
end

-- ---- The command line ------------------------------------------------------------------------

--- Tells whether an argument is a path, and not a version, a policy as JSON or an option.
local function is_path(word) return word and not program.integer(word) and not word:find "^[{-]" end

local function test(o)
    o.args[1] = in_checkout(o.args[1])
    local source <close> = sources.open(o.args[1], "policy")
    if not source.origin then return specs.run(o) end
    return specs.run_in_child(program.join({ source.path }, specs.options(o)))
end

local function run_debugger(o)
    o.args[1] = o.args[1] and in_checkout(o.args[1])
    cluster.resolve(o)
    host.open_to_specs()
    return require "console.debugger.main"(o, o.words[1])
end

--- Sends the line to the cluster, with a policy's files in place of its path.
local function send_files(o)
    cluster.resolve(o)
    local path, at = subcommands.first_argument(o.form, o.words)
    if at and is_path(path) then
        local source <close> = sources.open(in_checkout(path), "policy")
        o.words[at] = compiled_json(source)
    end
    return command.run(o)
end

local MOVES = { "moves", "int", min = 1, help = "compare this many requests, however long that takes" }
local COMPARISON = { ["--compare"] = request_words.FLAG, ["--moves"] = request_words.WITH_VALUE }

local function read_files(path)
    local source <close> = sources.open(in_checkout(path), "policy")
    return select(2, compiled_json(source)), compare.read_specs(source.path)
end

--- Prints the changed lines of two policies on this machine, and returns their comparison.
local function diff_locally(o, old_path, new_path)
    local old, new, specs_by_name = read_files(old_path), read_files(new_path)
    local text = diff.of_files(old, new, old_path, new_path)
    printers.new(o.format):print(host.json.encode(text ~= "" and text
        or ("no difference between %s and %s"):format(old_path, new_path)))
    return { old = { files = old }, new = { files = new }, specs = specs_by_name }
end

--- The node prints the changed lines, unless both policies are on this machine. The comparison follows them.
local function diff_policies(o)
    local words, found = request_words.without(o.words, COMPARISON)
    local own = {}
    for _, item in ipairs(found.items) do
        if item.option then table.move(o.words, item.from, item.position, #own + 1, own) end
    end
    local asked = syntax.parse({ name = o.form.name, summary = "", options = o.form.options }, own)
    local first, second = table.unpack(forms.match(o.form, program.from(words, 2)).given)
    local is_text = (o.format or "table") == "table"
    local function print_report(request)
        io.stdout:flush()
        request.moves = asked.moves
        local out = is_text and io.stdout or io.stderr
        out:write("\n", compare.report(request, out))
    end
    if is_path(first) and is_path(second) then
        syntax.parse({ name = o.form.name, summary = "", args = { { "old", "file" }, { "new", "file" } } },
            program.from(words, 2))
        return print_report(diff_locally(o, first, second))
    end
    o.words = words
    if not own[1] and not (is_text and native.is_terminal(io.stdout)) then return send_files(o) end
    local new, specs_by_name = program.integer(second), nil ---@type any
    if is_path(first) then
        new, specs_by_name = read_files(first)
        o.words[select(2, subcommands.first_argument(o.form, o.words))] = host.json.encode(new)
    end
    local status = command.run(o)
    if status ~= program.DONE or not (is_path(first) or program.integer(first)) then return status end
    local connection <close> = cluster.connect(o)
    local request = comparison.in_cluster(connection, program.integer(first), new)
    request.specs = specs_by_name
    return print_report(request)
end

local PATH = { "path", "file", help = "a Lua file, a folder with `policy.lua` and its modules, or an [archive or Git "
    .. "URL](../program/plugins.md#share-a-plugin-or-a-policy)" }
local PATH_OR_VERSION = { "path", "file", meta = "PATH|VERSION", help = "a policy as for `check`, or a stored version" }
local VERSION = { "version", "int", optional = true, min = 0, max = VERSION_MAX, expects = "a version number",
    help = "a version that `policy list` shows" }
local REPLAY = {
    { "last", "int", help = "replay the last N requests. Defaults to 1000" },
    { "since", "string", meta = "TIME", help = "replay the requests since this time, such as `15m`" },
}
local CHANGE = {
    { "expect", "int", min = 0, max = VERSION_MAX, expects = "a version number",
        help = "fail unless version N is the newest" },
    { "author", "string", min = 1, meta = "WHO", help = "the name to record if the profile has no users" },
    { "no-test", "bool", for_client = true,
        help = "skip the specs and the comparison, and with `--force` also the rehearsal" },
    { "yes", "bool", for_client = true, help = "do not ask" },
    { "force", "bool", for_client = true, help = "go on even if the rehearsal finds an error" },
    { "dry-run", "bool", help = "change nothing" },
    { "request", "string", min = 1, meta = "ID", help = "an ID that makes retries safe" },
}

---@type Program
return {
    position = 80, summary = "Create, test, deploy or debug a policy",
    takes = function(o, form)
        if o.qualified then return o.words[1] == "new" or o.words[1] == "types" end
        if form.run == deploy then return not (subcommands.first_argument(form, o.words) or ""):find "^{" end
        return form.run or not o.words[1]
    end,
    in_console = function(args, form)
        if not form.run or form.run == roll_back then return false end
        if form.run == diff_policies and #request_words.without(args, COMPARISON) < #args then return true end
        local path, is_policy = subcommands.first_argument(form, args), form.args and form.args[1][1] == "path"
        return not is_policy or path and is_path(path) and not path:find "^[\"']"
    end,
    verbs = {
        { name = "new", run = project.new "policy", reads = true, since = "0.3.0", summary = "Start a policy",
            description = "Creates a folder with a small working policy, its tests and the [types for "
                .. "editors](editors.md#set-up-your-editor). It needs no cluster.",
            example = "usher policy new autumn",
            args = { { "folder", "file", help = "the folder to create" } },
            options = { { "from", "string", meta = "NAME",
                help = "copy this [example](../program/write-policy.md#example-policies) instead" } } },
        project.types("policy", "autumn"),
        { name = "check", run = check, reads = true, since = "0.1.0", summary = "Compile a policy",
            description = "Loads a policy on your machine and reports any error with its file and line. It needs no "
                .. "cluster.",
            example = "usher policy check mine",
            args = { PATH } },
        specs.verb { run = test, since = "0.1.0", summary = "Run a policy's specs",
            description = "Runs a policy's `*_spec.lua` files, or a single one, with busted. It needs no cluster.",
            example = "usher policy test mine",
            args = { PATH } },
        { name = "explore", reads = true, since = "0.5.0", summary = "Search a policy for loopholes",
            description = "[Searches for loopholes](../program/test-policy.md#search-for-loopholes), and exits with 1 "
                .. "if it finds one. It needs a cluster only to search its plugins and prices.",
            example = "usher policy explore mine --depth 1 --walks 10",
            args = { PATH }, options = explore.OPTIONS,
            run = function(o) return explore.run(o, "policy", in_checkout(o.args[1])) end },
        { name = "deploy", run = deploy, since = "0.1.0", summary = "Test, rehearse and activate a policy",
            description = "Runs a policy's specs, rehearses it on recent requests, and activates it. At a terminal, "
                .. "it first shows what the policy does differently. The command "
                .. "[`deploy-policy`](#deploy-policy) is for programs: it takes a policy's text, and activates it "
                .. "without specs or a rehearsal.",
            args = { PATH }, options = program.join(CHANGE, { compare.OPTION }) },
        { name = "rollback", run = roll_back, since = "0.1.0", summary = "Activate an earlier version",
            description = "Rehearses an earlier version, by default the one before the active version, and activates "
                .. "it. The command [`rollback-policy`](#rollback-policy) is for programs, and has no rehearsal.",
            args = { VERSION }, options = CHANGE },
        { name = "list", summary = "List the stored versions" },
        { name = "show", summary = "Print a version's files",
            args = { VERSION },
            options = { { "only", "string", meta = "FILE", help = "print only this file" } } },
        { name = "diff", run = diff_policies, is_raw = true, reads = true, summary = "Compare two policies",
            description = "Prints the lines in which a policy differs from the active one, or two versions or two "
                .. "paths from each other. At a terminal, it also [compares their "
                .. "behaviour](../program/change-policy.md#compare-two-policies). Two paths need no cluster.",
            args = { PATH_OR_VERSION, { "other", "file", optional = true, meta = "PATH|VERSION",
                help = "the newer policy, of the same kind" } },
            options = { compare.OPTION, MOVES } },
        { name = "rehearse", run = send_files, is_raw = true, reads = true,
            summary = "Replay recent requests against a policy",
            args = { PATH_OR_VERSION }, options = REPLAY },
        { name = "profile", run = send_files, is_raw = true, reads = true,
            summary = "Find a policy's most expensive lines",
            args = { PATH_OR_VERSION }, options = REPLAY },
        { name = "requests", run = run_debugger, reads = true, has_lax_flags = true, since = "0.3.0",
            summary = "List recent requests",
            description = "Lists recent requests, so that you can [debug](../program/debug-policy.md#debug-a-request) "
                .. "one of them.",
            example = "usher policy requests --rejected --since 2d",
            args = { { "text", "string", optional = true, many = true,
                help = "list only requests that contain this text, or have it as their request ID" } },
            options = {
                { "rejected", "bool", help = "list only rejected requests" },
                { "since", "string", min = 1, meta = "TIME",
                    help = "the start of the period, as an age such as `15m` or a time in UTC" },
                { "until", "string", min = 1, meta = "TIME", help = "the end of the period, in the same form" },
                { "last", "int", min = 1, help = "the most requests to list. Defaults to 50" },
                { "replay", "bool", help = "also replay each request, and show whether it is reproduced" },
            } },
        { name = "debug", run = run_debugger, reads = true, passes_on = true, options_before = 2,
            keeps_dashes = true, has_lax_flags = true, since = "0.3.0",
            summary = "Step through a request",
            description = "Replays a request on a copy of the state, in a "
                .. "[debugger](../program/debug-policy.md#debug-a-request) that reads its commands from "
                .. "standard input.",
            example = "usher policy debug book 1 ann C1 </dev/null",
            args = {
                { "target", "file", optional = true, meta = "REQUEST|ORDER|PATH|COMMAND",
                    help = "a request as `policy requests` lists it, a request ID, an order whose request is replayed, "
                    .. "a policy with a failing spec, or a command to run against the current state" },
                { "arg", "string", optional = true, many = true, help = "an argument of that command" },
            },
            options = {
                { "as", "string", min = 1, meta = "USER", help = "run the command as this user" },
                { "command", "bool", help = "take a single word for a command, and not for an order or a path" },
                { "filter", "string", min = 1, meta = "PATTERN", help = "with a folder or a spec, the test to debug" },
                { "number", "int", min = 1, help = "which request of that test to debug" },
                { "builtins", "bool", help = "also step through Usher's own Lua code" },
                { "dap", "bool", help = "serve the Debug Adapter Protocol for an editor instead" },
            } },
    },
}
