--- Runs `usher policy debug`, `usher policy requests` and `usher script debug` (docs/program/test-policy.md).
local adapter = require "console.debugger.adapter"
local cluster_target = require "console.debugger.cluster_target"
local native = require "console.native"
local program = require "console.program"
local request_list = require "console.debugger.request_list"
local session = require "console.debugger.session"
local spec_target = require "console.debugger.spec_target"
local terminal = require "console.debugger.terminal"
local text = require "console.debugger.text"
local window = require "console.debugger.window"
local words = require "usher.house.words"

local exit = os.exit -- Saved here, because the spec runner disables os.exit.

local function is_request_id(word) return word:find "^%d+%.r?%d+$" or word:find "^%d+$" and #word ~= 13 end

--- Returns true if an argument is the path of a folder or a .lua file. Other files do not count, because an unrelated
--- file may have the same name as a command.
local function is_spec_path(word)
    local path = native.absolute_path(word)
    if not path then return false end
    if native.absolute_path(path .. "/.") then return true end -- Only a folder has the entry ".".
    return path:find "%.lua$" ~= nil
end

--- Reports an error, and returns the exit status for it: 2 for wrong usage, and 1 for any other error.
local function report(problem)
    io.stderr:write(text.printable(text.error(problem)), "\n")
    return problem.code == "BADARG" and 2 or 1
end

local function open_script(options, debug_target)
    local path = options[1]
    local is_folder = native.file_kind(path) == "folder"
    if is_folder or path:find "_spec%.lua$" then
        if options[2] or options.on or options.input then
            text.fail("BADARG", "a spec takes no arguments, --on or --input", "select a test with --filter")
        end
        if not native.file_kind(path) then text.fail("NOTFOUND", "there is no spec file " .. path) end
        return spec_target.run_scripts({ path = path, is_folder = is_folder, filter = options.filter }, debug_target)
    end
    if options.filter then text.fail("BADARG", "--filter needs the path of a folder or of a spec") end
    local on, is_closed = require("base.command_line").split(options.on or "", true)
    if not is_closed then text.fail("BADARG", "a quote or bracket is not closed in --on") end
    debug_target(require("console.debugger.script_target").on_cluster({ table.unpack(options) }, on[1] and on,
        options.input and native.read_text(options.input, true)))
end

--- Starts a debugging session for the request that the options select. The request can come from a failing test of a
--- policy, from the cluster's records, or from a command that the user gives. This function calls `debug_session` with
--- the session and then exits the process, so that no further tests run. It never returns, but it may raise an error.
local function open(options, debug_session)
    local function debug_target(target)
        local ok, problem = pcall(function() debug_session(session.new(target, options.builtins)) end)
        exit(ok and 0 or report(problem))
    end
    if options.is_script then return open_script(options, debug_target) end
    -- Without --command, a single argument (`word`) is a request ID, an order ID, or the path of a test file or folder.
    -- In all other cases, the arguments are a command to debug.
    local word = not options[2] and not options.command and options[1]
    local is_spec = word and is_spec_path(word)
    if not is_spec and (options.filter or options.number) then
        text.fail("BADARG", "--filter and --number need the path of a policy's folder or of a spec")
    elseif options.as and word then
        text.fail("BADARG", "--as applies only to a command", "add --command if the command has no arguments")
    end
    if word and is_spec then
        spec_target.run({ path = word, is_folder = native.absolute_path(word .. "/.") ~= nil, filter = options.filter,
            number = options.number }, debug_target)
    elseif not word then
        debug_target(cluster_target.command({ table.unpack(options) }, options.as))
    elseif word:find "/" or word:find "%.lua$" then
        text.fail("NOTFOUND", "there is no policy folder or spec file " .. word)
    else
        debug_target(is_request_id(word) and cluster_target.request(word) or cluster_target.order(word))
    end
end

--- If the only positional argument is a whole command line, such as "book 1 ann A1", splits it into words in place.
--- Returns `options`.
local function split_command(options)
    if not options[2] and options[1]:find "%s" and not is_spec_path(options[1]) then
        local ok, list_or_error = pcall(words.split, options[1])
        if not ok then text.fail("BADARG", tostring(list_or_error)) end
        if not list_or_error[1] then text.fail("BADARG", "the command is empty") end
        table.move(list_or_error, 1, #list_or_error, 1, options)
    end
    return options
end

--- Handles an editor's `launch` message: prepares the request that `arguments.target` names, and calls `debug_session`
--- with the session.
local function launch(verb, arguments, debug_session)
    if type(arguments.cwd) == "string" then -- An editor may start the adapter anywhere.
        local _, why = native.change_folder(arguments.cwd)
        if why then text.fail("NOTFOUND", ("cannot use the `cwd` %s: %s"):format(arguments.cwd, why)) end
    end
    local script = arguments.script or verb == "script" and arguments.target
    if type(script) == "string" then
        local options = { script, is_script = true, on = arguments.on, input = arguments.input,
            filter = arguments.filter, builtins = arguments.builtins }
        if type(arguments.args or {}) ~= "table" then text.fail("BADARG", "`args` must be a list of strings") end
        for i, word in ipairs(arguments.args or {}) do options[i + 1] = tostring(word) end
        return open(options, debug_session)
    elseif type(arguments.target) ~= "string" then
        text.fail("BADARG", "the launch configuration needs a `target` string or a `script`",
            "give a request, an order, a command line or the path of a spec")
    end
    open(split_command { arguments.target, as = arguments.as, filter = arguments.filter, number = arguments.number,
        builtins = arguments.builtins, command = arguments.command }, debug_session)
end

local function run(verb, options)
    if verb == "requests" then return request_list(options) end
    if options.dap then
        adapter(function(...) launch(verb, ...) end)
        return 0
    end
    options.is_script = verb == "script"
    open(options.is_script and options or split_command(options), terminal) -- This exits the process at the end.
end

---@param o Invocation
---@param verb "debug"|"requests"|"script"
return function(o, verb)
    if o.dap and (o.args[1] or #o.given > 1) then program.usage_error(o, "--dap takes no other arguments") end
    if verb ~= "requests" and not (o.dap or o.args[1]) then program.usage_error(o, "say what to debug") end
    window.invocation = o
    local ok, result = pcall(run, verb, setmetatable(program.from(o.args, 1), { __index = o }))
    return ok and result or report(result)
end
