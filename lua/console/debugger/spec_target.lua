--- Prepares a request of a failing spec, or the scripts of a spec, for debugging.
---
--- The specs run twice. A child process finds the first test that fails, and lists its requests. Then this process runs
--- the specs again, and starts the debugger when they reach the chosen request.
local core = require "usher.house"
local libraries = require "features.sharing.libraries"
local native = require "console.native"
local session = require "console.debugger.session"
local text = require "console.debugger.text"

local json = core.json

local M = {}

local LISTED_MAX = 10

local store_methods = getmetatable(core.store())
local run_command = store_methods.run

--- Runs one of a spec's commands while tracing its lines, which also suppresses the output of `print`. Returns whether
--- any line of the policy ran, and the command's results as from `table.pack`.
local function run_traced(store, vm, ...)
    local trace <close> = native.trace(vm, false) -- With `false`, Usher's own Lua code is not traced.
    local results = table.pack(run_command(store, vm, ...))
    local has_no_steps = trace:finish():find '^{"steps":%[%]' -- The trace's JSON starts with an empty list.
    return not has_no_steps, results
end

--- Runs the specs without their usual output. `subscribe` is called with the busted module before the first test.
local function run_specs(options, subscribe)
    -- Register a busted output handler that prints nothing. busted calls its `subscribe` method before the tests.
    package.preload["usher.debugger.output"] = function()
        require "busted.languages.en" -- busted relies on the output handler to load its error messages.
        local function on_start() subscribe(require "busted") end
        local function new_handler() return { subscribe = on_start } end
        return new_handler
    end
    local filter = options.filter and "--filter=" .. options.filter
    rawset(_G, "arg", { "--output=usher.debugger.output", filter })
    local runner = assert(load(core.source "usher/test/runner", "@usher/test/runner.lua"))
    runner(options.path, options.is_folder and "folder" or "file")
end

--- Runs the specs in a child process, and returns the first failure, or nil if all pass. A failure has the `test` name,
--- the `message`, and the `requests` that the test sent. Each request has its `command` line, its `number` in the whole
--- run, and `ran_policy`, which is true if it ran policy code.
local function find_failure(options)
    local reply = native.in_child(function(send)
        local requests, count = json.list(), 0
        -- Wrap the method that runs commands, to record the requests of the current test.
        function store_methods.run(store, vm, words, ...)
            local ran_policy, results = run_traced(store, vm, words, ...)
            count = count + 1
            requests[#requests + 1] = { command = text.command(words), number = count, ran_policy = ran_policy }
            return table.unpack(results, 1, results.n)
        end
        -- `send` exits the child process, so only the first failure is reported.
        local function on_failure(element, _, message)
            message = type(message) == "table" and message.message or message
            send(json.encode { test = element.name or options.path, message = tostring(message),
                requests = requests })
        end
        run_specs(options, function(busted)
            busted.subscribe({ "failure" }, on_failure)
            busted.subscribe({ "error" }, on_failure)
            busted.subscribe({ "test", "end" }, function()
                requests = json.list()
                return nil, true -- `true` tells the test framework to call the remaining subscribers too.
            end)
        end)
        send "null"
    end)
    if not reply then text.fail("BADARG", "the specs cannot be run", "run them with `usher policy test`") end
    return json.decode(reply)
end

--- Returns the index of the request to debug by default. That is the last request that ran policy code, or the very
--- last request if there is no such request. A dry run that repeats the preceding request does not count as running
--- policy code, because the test helpers send it only to explain a failure.
local function default_position(requests)
    for position = #requests, 1, -1 do
        local request, before = requests[position], requests[position - 1]
        local is_repetition = before and request.command == before.command .. " --dry-run"
        if request.ran_policy and not is_repetition then return position end
    end
    return #requests
end

--- Returns lines of text that describe a failed test and list its requests. An arrow marks request number `chosen`.
local function describe(failure, chosen)
    local lines = { "Failing test: " .. failure.test, failure.message, "Its requests (choose one with --number N):" }
    -- List up to LISTED_MAX requests around the chosen one.
    local last = math.min(#failure.requests, math.max(chosen + LISTED_MAX // 2, LISTED_MAX))
    for position = math.max(1, last - LISTED_MAX + 1), last do
        lines[#lines + 1] = ("%s %3d  %s"):format(position == chosen and "=>" or "  ", position,
            failure.requests[position].command)
    end
    return lines
end

--- Finds the first failing test, and passes one of that test's requests to `debug_target`. `options.number` selects the
--- request. Raises an error if there is no such request. `debug_target` is called while the test is running, and must
--- exit the process. Otherwise the remaining specs would run.
---@param options { path: string, is_folder: boolean, filter?: string, number?: integer }
---@param debug_target fun(target: DebugTarget)
function M.run(options, debug_target)
    libraries.open_to_specs(options.path)
    local failure = find_failure(options)
    if not failure then text.fail("NOTFOUND", "no test fails, so there is nothing to debug") end
    -- `chosen` is the request's position in the failing test. `wanted.number` is its position in the whole test run.
    local chosen = options.number or default_position(failure.requests)
    local wanted = failure.requests[chosen]
    if not failure.requests[1] then
        text.fail("NOTFOUND", ("'%s' fails before it sends a request: %s"):format(failure.test, failure.message))
    elseif not wanted then
        text.fail("BADARG", ("the failing test has only %d requests"):format(#failure.requests))
    end
    -- Run the specs again with two methods wrapped. The wrapper of `load` remembers which policy files each Lua VM has
    -- loaded. The wrapper of `run` counts the commands, and starts the debugger at the wanted one.
    local bundles, vm_methods, count = {}, getmetatable(core.vm()), 0
    local load_policy = vm_methods.load
    function vm_methods.load(vm, bundle, ...)
        bundles[vm] = bundle
        return load_policy(vm, bundle, ...)
    end
    function store_methods.run(store, vm, words, now, user)
        count = count + 1
        if count == wanted.number and text.command(words) == wanted.command then
            debug_target { description = describe(failure, chosen), owner = vm, folder = native.absolute_path ".",
                sources = session.sources(bundles[vm], store:plugins(true)), -- `true` includes the plugins' files.
                run = function() return session.outcome(run_command(store, vm, words, now, user)) end }
        end
        local _, results = run_traced(store, vm, words, now, user)
        return table.unpack(results, 1, results.n)
    end
    run_specs(options, function(busted)
        -- `debug_target` exits the process. So if busted's "exit" event fires, this second run of the specs never sent
        -- the request that was chosen for debugging.
        busted.subscribe({ "exit" }, function()
            text.fail("CONFLICT", "the failure cannot be reproduced, because the specs differ from run to run")
        end)
    end)
end

-- ---- Scripts ----

--- Runs the specs, and calls `around` for each test in place of running it. `around` gets the test's name, and a
--- function that runs the test with its `before_each` and returns its failure, if any.
local function around_tests(options, around)
    local execute, failure = require "busted.execute", nil
    ---@diagnostic disable-next-line: duplicate-set-field
    package.loaded["busted.execute"] = function(busted)
        local safe = busted.safe
        function busted.safe(descriptor, run, element)
            if descriptor ~= "it" or run == element.run then return safe(descriptor, run, element) end
            return safe(descriptor, function()
                around(element.name, function()
                    failure = nil
                    run()
                    return failure
                end)
            end, element)
        end
        return execute(busted)
    end
    local function on_failure(element, _, message)
        failure = failure or tostring(type(message) == "table" and message.message or message)
        if element.descriptor ~= "it" and options.on_broken then options.on_broken(failure) end
        return nil, true
    end
    run_specs(options, function(busted)
        busted.subscribe({ "failure" }, on_failure)
        busted.subscribe({ "error" }, on_failure)
    end)
end

--- Returns the `number` of the first test that fails, or else of the first that runs a script.
local function choose_test(options)
    local script_side = require "usher.house.script_side"
    return json.decode(native.in_child(function(send)
        local count, first, is_in_test = 0, nil, false
        function options.on_broken(failure) return is_in_test or send(json.encode { broken = failure }) end
        around_tests(options, function(_, run)
            count, script_side.sources, is_in_test = count + 1, {}, true
            if run() then send(json.encode { number = count, fails = true }) end
            first, is_in_test = first or next(script_side.sources) and count, false
        end)
        send(json.encode { number = first })
    end) or text.fail("BADARG", "the specs cannot be run", "run them with `usher script test`"))
end

--- Like `run`, but the target is all that one test runs outside transactions: scripts, hooks, jobs and routes.
---@param options { path: string, is_folder: boolean, filter?: string }
---@param debug_target fun(target: DebugTarget)
function M.run_scripts(options, debug_target)
    libraries.open_to_specs(options.path)
    local chosen, count = choose_test(options), 0
    if chosen.broken then text.fail("BADARG", "the specs fail outside a test: " .. chosen.broken) end
    if not chosen.number then text.fail("NOTFOUND", "no test runs a script, so there is nothing to debug") end
    around_tests(options, function(name, run)
        count = count + 1
        if count < chosen.number then return run() end
        debug_target { subject = "test", sources = {}, folder = native.absolute_path ".",
            description = { (chosen.fails and "Failing test: " or "Test (choose another with --filter): ") .. name },
            run = function() return { failure = run(), response = "passed" } end }
    end)
    text.fail("CONFLICT", "the test cannot be found again, because the specs differ from run to run")
end

return M
