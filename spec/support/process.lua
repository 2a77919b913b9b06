--- Starts and monitors real processes with libuv. Every wait polls with a deadline.
local uv = require "luv"

local M = {}

--- Returns the monotonic time in seconds.
function M.now() return uv.hrtime() / 1e9 end

local STRETCH_MAX = 4
local CORES = uv.available_parallelism and uv.available_parallelism() or #uv.cpu_info()

--- Returns a deadline for an idle machine, stretched by the number of tasks that now compete for each core.
---@param seconds number
---@return integer seconds
function M.patience(seconds) return math.ceil(seconds * math.max(1, math.min(uv.loadavg() / CORES, STRETCH_MAX))) end

--- Runs one event loop iteration, then sleeps for `ms` milliseconds.
local function run_loop_and_sleep(ms)
    uv.run("nowait")
    uv.sleep(ms)
end

--- Calls `check` until it returns a true value, and returns that value. After `seconds`, returns nil and the second
--- result of the last call.
---@param seconds number
---@param check fun(): any, any
function M.poll(seconds, check)
    local deadline = M.now() + seconds
    while true do
        local began = M.now()
        local result, why = check()
        if result then return result end
        if M.now() > deadline then return nil, why end
        -- A check that starts a process would otherwise take a whole core from the nodes that it waits for.
        local resume = M.now() + math.min(M.now() - began, 0.3)
        repeat run_loop_and_sleep(10) until M.now() >= resume
    end
end

--- Like poll(), but waits longer on a busy machine, and raises an error on timeout. `what` describes the awaited
--- condition in that error.
function M.wait_for(what, seconds, check)
    seconds = M.patience(seconds)
    local result, why = M.poll(seconds, check)
    if not result then
        error(("%s: not within %s s%s"):format(what, seconds, why and " (" .. tostring(why) .. ")" or ""), 2)
    end
    return result
end

--- Checks that a Unix time lies between `began`, which is from os.time(), and now.
function M.assert_since(began, seconds)
    local now = uv.gettimeofday()
    assert(began <= seconds and seconds <= now + 1, ("%s is not between %d and %d"):format(seconds, began, now))
end

local Process = {}
Process.__index = Process

-- The processes that have not ended, each with its number in the order of their starts. Lua runs the finalizer when it
-- exits, so a spec that fails before it can stop them leaves none behind.
local started = 0
local running = setmetatable({}, { __gc = function(processes)
    for process in pairs(processes) do uv.kill(process.pid, "sigkill") end
end })

local function environment(extra)
    local env, inherited = {}, uv.os_environ()
    -- A client keeps the command lines of its runs, which do not belong in the developer's home.
    if not (extra and extra.HOME) then inherited.XDG_STATE_HOME = uv.cwd() .. "/build/tmp/state" end
    for name, value in pairs(inherited) do
        if not (extra and extra[name]) then env[#env + 1] = name .. "=" .. value end
    end
    for name, value in pairs(extra or {}) do env[#env + 1] = name .. "=" .. value end
    return env
end

--- Starts argv[1] with the remaining arguments. Appends its stdout and stderr to the files `out` and `err`; `err`
--- defaults to `out`. `stdin` is a path, or a descriptor that this closes.
---@param argv string[]
---@param options { out: string?, err: string?, env: table<string, string>?, stdin: string|integer?, cwd: string? }?
function M.start(argv, options)
    options = options or {}
    local self = setmetatable({ argv = argv, out = options.out, err = options.err }, Process)
    local files = {
        type(options.stdin) == "number" and options.stdin or assert(uv.fs_open(options.stdin or "/dev/null", "r", 0)),
        assert(uv.fs_open(options.out or "/dev/null", "a", 420)),
        assert(uv.fs_open(options.err or options.out or "/dev/null", "a", 420)),
    }
    local handle, pid
    handle, pid = uv.spawn(argv[1], {
        args = { table.unpack(argv, 2) }, stdio = files, cwd = options.cwd, env = environment(options.env),
    }, function(status, signal)
        self.status = signal ~= 0 and 128 + signal or status
        running[self] = nil
        handle:close()
    end)
    for _, fd in ipairs(files) do uv.fs_close(fd) end
    if not handle then error(("cannot start %s: %s"):format(argv[1], pid), 2) end
    self.handle, self.pid = handle, pid
    started = started + 1
    running[self] = started
    return self
end

--- Like pcall(), but if `run` fails, kills the processes that it has started.
---@param run fun(): ...
---@return boolean ok, any ...
function M.try(run)
    local before = started
    local results = table.pack(pcall(run))
    if not results[1] then
        for process, number in pairs(running) do
            if number > before then
                process:kill()
                process:wait(10)
            end
        end
    end
    return table.unpack(results, 1, results.n)
end

function Process:signal(name) if not self:ended() then uv.process_kill(self.handle, name) end end

function Process:kill() self:signal("sigkill") end
function Process:pause() self:signal("sigstop") end
function Process:resume() self:signal("sigcont") end
function Process:terminate() self:signal("sigterm") end

--- Returns the exit status (128 + the signal number if it was killed), or nil while the process is running.
function Process:ended()
    uv.run("nowait")
    return self.status
end

--- Waits for the process to exit and returns its status. After `seconds` of silence, or more on a busy machine, kills
--- it and raises an error.
---@param is_done? fun(): any Ends the wait earlier if it returns a true value.
function Process:wait(seconds, is_done)
    local function printed() return (self.out and uv.fs_stat(self.out) or {}).size end
    local status
    seconds = M.patience(seconds)
    for _ = 1, 4 do -- A program that is still printing gets more time.
        local before = printed()
        status = M.poll(seconds, function() return self:ended() or is_done and is_done() end)
        if status or printed() == before then break end
    end
    if not status then
        self:kill()
        M.poll(5, function() return self:ended() end)
        error(table.concat(self.argv, " ") .. ": did not end within " .. seconds .. " s", 2)
    end
    return status
end

local function read(path)
    local file = path and io.open(path)
    if not file then return "" end
    local text = file:read("a")
    file:close()
    return text
end

function Process:output() return read(self.out) end

--- Waits until a fake server has printed the line "ready". Its end may arrive in a write of its own.
function Process:await_ready()
    M.wait_for(table.concat(self.argv, " "), 60, function()
        return self:output():find "ready\n", self:output() .. read(self.err)
    end)
end

--- Runs a program and waits for it to exit.
---@param argv string[]
---@param options { env: table<string, string>?, stdin: string?, input: string?, cwd: string?, seconds: number? }?
---@return integer status, string stdout, string stderr
function M.run(argv, options)
    options = options or {}
    local base, stdin = os.tmpname(), options.stdin
    if options.input then
        stdin = base .. ".in"
        local file = assert(io.open(stdin, "w"))
        file:write(options.input)
        file:close()
    end
    local process = M.start(argv, {
        out = base .. ".out", err = base .. ".err", env = options.env, stdin = stdin, cwd = options.cwd,
    })
    local ok, status = pcall(process.wait, process, options.seconds or 30)
    local out, err = read(base .. ".out"), read(base .. ".err")
    for _, ending in ipairs { "", ".in", ".out", ".err" } do os.remove(base .. ending) end
    if not ok then error(status .. "\n" .. out .. err, 2) end
    return status, out, err
end

return M
