--- Runs clusters of real node processes on free loopback ports, with their data on a real disk.
local process = require "spec.support.process"
local resp = require "spec.support.resp"
local socket = require "socket"
local uv = require "luv"
local json = require "cjson"

local M = { usher = os.getenv("USHER") or "./usher", is_sanitized = (os.getenv("USHER_ASAN") or "") ~= "" }

local Cluster = {}
Cluster.__index = Cluster

local serial = 0

--- Creates an empty directory under build/tmp, which is on the same disk as the build, and returns its path.
function M.directory()
    serial = serial + 1
    local path = ("build/tmp/spec-%d-%d"):format(uv.os_getpid(), serial)
    os.execute(("rm -rf '%s' && mkdir -p '%s'"):format(path, path))
    return path
end

-- Specs run in parallel. Each process claims a block of ports by listening on the block's first port until it exits.
-- All blocks are below the system's range of ephemeral ports.
local FIRST, BLOCK, BLOCKS = 10000, 100, 140
local held, next_port, block_end = {}, 0, 0

local function take_block()
    for i = 0, BLOCKS - 1 do
        local port = FIRST + math.tointeger(uv.os_getpid() + i) % BLOCKS * BLOCK
        local guard = uv.new_tcp() -- Child processes do not inherit this socket.
        held[#held + 1] = guard
        if guard:bind("127.0.0.1", port) and guard:listen(1, function() end) then
            guard:unref()
            next_port, block_end = port + 1, port + BLOCK
            return
        end
    end
    error("every block of ports is taken", 0)
end

--- Returns whether a program listens on the port at any address of this machine. It binds, but does not listen.
local function is_taken(port)
    for address, open in pairs { ["0.0.0.0"] = socket.tcp4, ["::"] = socket.tcp6 } do
        local probe = open() -- The machine may lack IPv6.
        if probe then
            probe:setoption("reuseaddr", true)
            local _, why = probe:bind(address, port)
            probe:close()
            if why == "address already in use" then return true end
        end
    end
    return false
end

local tried = {} -- The ports that free_port() has considered, in order.

--- Returns an unused port that no other spec will get. With `count`, returns the first of that many consecutive ports.
---@param count integer?
---@return integer
function M.free_port(count)
    local free = 0
    while true do
        if next_port == block_end then
            take_block()
            free = 0
        end
        free = is_taken(next_port) and 0 or free + 1
        tried[#tried + 1] = next_port
        next_port = next_port + 1
        if free == (count or 1) then return next_port - free end
    end
end

local IN_USE, ATTEMPTS = "port (%d+) of %S+ is in use", 5

--- Calls `run` and returns its results, as pcall() does. If another program took one of the ports that `run` got from
--- free_port() before a node could listen there, it kills the processes that `run` has started, and calls it again.
---@param run fun(): ...
---@return boolean ok, any ...
function M.with_free_ports(run)
    local results
    for attempt = 1, ATTEMPTS do
        local first = #tried + 1
        local is_done = process.try(function()
            results = table.pack(pcall(run))
            local taken = not results[1] and attempt < ATTEMPTS and tonumber(tostring(results[2]):match(IN_USE))
            for i = first, #tried do assert(tried[i] ~= taken) end
        end)
        if is_done then break end
    end
    return table.unpack(results, 1, results.n)
end

--- Calls `build` as with_free_ports() does, and returns its results. If it fails, its processes are killed.
---@param build fun(): ...
---@return any ...
function M.set_up(build)
    local results = table.pack(process.try(function()
        local inner = table.pack(M.with_free_ports(build))
        if not inner[1] then error(inner[2], 0) end
        return table.unpack(inner, 2, inner.n)
    end))
    if not results[1] then error(results[2], 0) end
    return table.unpack(results, 2, results.n)
end

local write = require("spec.support.files").write
M.write = write

---@alias NodeEnv fun(i: integer): table<string, string>

--- Waits until each node has opened its ports or exited. Raises an error if it has found one of them taken.
local function await_ports(c)
    for i, node in ipairs(c.nodes) do
        process.wait_for("node " .. i .. " starts", 60, function()
            return not c:running(i) or node.process:output():find " serves on ", c:logs()
        end)
        if not c:running(i) and node.process:output():find(IN_USE) then error(c:logs(), 0) end
    end
end

--- Waits until every node has applied the first entries. One of them raises a new cluster to the newest feature level,
--- which plugins and newer commands need, and it may still be under way when the cluster is ready.
local function await_first_entries(c)
    local last
    process.wait_for("the first entries are applied", 30, function()
        local highest, applied = 0, math.huge
        for i = 1, c.n do
            local status = c:json(i, "status") or {} -- The profile may require a login for it.
            highest = math.max(highest, status.last or 0)
            applied = math.min(applied, status.commit or applied, status.applied or applied)
        end
        last = math.min(last or highest, highest)
        return applied >= last, c:logs()
    end)
end

--- Returns the profile with the highest limit for the event loop's lag. At the default, a node on a slow machine is
--- full, and rejects guests.
local function tolerating_lag(profile)
    if profile:find "%f[%w_]lag_ms = " then return profile end
    if not profile:find "%f[%w_]capacity = {" then profile = profile:gsub("%f[%w_]web = {", "%0 capacity = {},") end
    return (profile:gsub("%f[%w_]capacity = {", "%0 lag_ms = 60000,"))
end

--- Lets the guests have all seats, unless the profile limits them, because all of a spec's guests share one address.
local function without_share(profile)
    return profile:find "%f[%w_]guests = " and profile or (profile:gsub("%f[%w_]web = {", "%0 guests = { share = 1 },"))
end

local function create(options)
    local self = setmetatable({ dir = M.directory(), nodes = {}, n = options.n or 3, env = options.env,
        files = options.files }, Cluster)
    local list = {}
    for i = 1, self.n do
        local port = options.ports and options.ports[i] or M.free_port()
        self.nodes[i] = { port = port, address = "localhost:" .. port, id = i - 1, program = options.program }
        list[i] = ("%q"):format(self.nodes[i].address)
    end
    self.config = self.dir .. "/config.lua"
    local profile = options.profile or ""
    if not options.program then profile = without_share(tolerating_lag(profile)) end -- The oldest releases lack both.
    write(self.config, ("return { default = { nodes = { %s }, data = %q, %s } }\n"):format(
        table.concat(list, ", "), self.dir, profile))
    if options.start ~= false then
        for i = 1, self.n do self:start(i) end
        await_ports(self)
        self:ready()
        await_first_entries(self)
    end
    return self
end

--- Creates a cluster of `n` nodes (3 by default) and waits until it is ready, unless `start` is false. `profile` is Lua
--- text to add to the profile's table, `files` limits each node's file descriptors, `env(i)` returns extra environment
--- variables for node i, and `program` is the binary to run instead of this build's. `ports` replaces the free ports.
---@param options { n?: integer, profile?: string, start?: boolean, files?: integer, env?: NodeEnv, program?: string,
---    ports?: integer[] }?
function M.new(options)
    return M.set_up(function() return create(options or {}) end)
end

--- Starts node i (1-based) as its own process, with any extra command-line arguments.
function Cluster:start(i, ...)
    local node = self.nodes[i]
    node.log = ("%s/node-%d.log"):format(self.dir, i - 1)
    local program = node.program or M.usher
    local config = self.config
    if self.cwd then program, config = uv.fs_realpath(program), uv.fs_realpath(config) end
    local argv = { program, "node", "--id", tostring(i - 1), "--file", config, "--no-console", ... }
    if self.files then
        argv = { "sh", "-c", ('ulimit -n %d; exec "$0" "$@"'):format(self.files), table.unpack(argv) }
    end
    node.process = process.start(argv, { out = node.log, env = self.env and self.env(i), cwd = self.cwd })
    return node
end

--- Returns the last lines of every node's log, for use in failure messages.
function Cluster:logs()
    local parts = {}
    for i, node in ipairs(self.nodes) do
        local lines = {}
        for line in (node.process and node.process:output() or ""):gmatch("[^\n]+") do lines[#lines + 1] = line end
        parts[#parts + 1] = ("--- node %d (%s)"):format(i - 1, node.address)
        for k = math.max(1, #lines - 25), #lines do parts[#parts + 1] = lines[k] end
    end
    return table.concat(parts, "\n")
end

--- Returns a function that asserts that no follower has lost its leader since this call. A leader whose disk stalls
--- hands over on purpose, which a busy machine can cause at any time, so each such handover allows one term.
function Cluster:watch_elections()
    local function unplanned_terms()
        local count = self:must(self:leader(), "status").term
        for _, node in ipairs(self.nodes) do
            count = count - select(2, node.process:output():gsub("disk has not finished a write", ""))
        end
        return count
    end
    local before = unplanned_terms()
    return function() assert(unplanned_terms() <= before, "there was an election\n" .. self:logs()) end
end

--- Connects to node i. Returns a RESP client, or nil and an error message.
function Cluster:connect(i, seconds)
    return resp.connect(self.nodes[i].port, seconds)
end

local function call(c, i, seconds, ...)
    local client, why = c:connect(i, seconds)
    if not client then return nil, why end
    local reply, err = client:call(...)
    client:close()
    return reply, err
end

--- Sends one command to node i on a new connection. Returns the reply, or nil and an error message.
function Cluster:call(i, ...)
    -- A rehearsal can take ten seconds, and so can a purge that is tried again.
    local is_slow = ... == "plugin" or ... == "policy" or ... == "purge"
    return call(self, i, is_slow and 90 or nil, ...)
end

function Cluster:json(i, ...)
    local reply, why = self:call(i, ...)
    if not reply then return nil, why end
    return json.decode(reply)
end

--- Like json(), but raises an error that includes the nodes' logs if the command fails.
function Cluster:must(i, ...)
    local reply, why = call(self, i, 120, ...)
    if reply == nil then
        error(table.concat({ ... }, " ") .. ": " .. tostring(why) .. "\n" .. self:logs(), 2)
    end
    return json.decode(reply)
end

--- Returns the tasks of node i whose name contains `part`. A spec must name the task that it waits for, because the
--- node starts tasks of its own at any time.
function Cluster:tasks(i, part)
    local found = {}
    for _, task in ipairs(self:must(i, "ps")) do
        if task.name:find(part, 1, true) then found[#found + 1] = task end
    end
    return found
end

function Cluster:running(i)
    local node = self.nodes[i]
    return node.process ~= nil and node.process:ended() == nil
end

--- Waits until a linearizable read and a local read succeed on every running node that is not paused. A follower
--- forwards the first kind to the leader, but rejects the second kind until it has caught up after its start.
function Cluster:ready(seconds)
    local ok, err = pcall(process.wait_for, "the cluster is ready", seconds or 30, function()
        for i in ipairs(self.nodes) do
            if self:running(i) and not self.nodes[i].paused then
                local reply, why = self:call(i, "events", "--linearizable")
                if reply then reply, why = self:call(i, "events") end
                if not reply then return nil, why end
            end
        end
        return true
    end)
    if not ok then error(err .. "\n" .. self:logs(), 2) end
end

--- Waits until a node reports that it is the leader and ready, and returns its number.
function Cluster:leader(seconds)
    return process.wait_for("there is a leader", seconds or 30, function()
        for i in ipairs(self.nodes) do
            if self:running(i) and not self.nodes[i].paused then
                local status = self:json(i, "status")
                if status and status.role == "leader" and status.ready then return i end
            end
        end
    end)
end

--- Waits until every running node has applied all acknowledged writes, so that local reads include them. ready() does
--- not ensure this, because the leader responds to a linearizable read.
function Cluster:catch_up()
    local commit = self:must(self:leader(30), "status").commit
    for i, node in ipairs(self.nodes) do
        if self:running(i) and not node.paused then
            process.wait_for("node " .. i .. " catches up", 30, function()
                local status, why = self:json(i, "status")
                return status and math.min(status.commit, status.applied) >= commit, why
            end)
        end
    end
end

--- Makes node i the leader, and waits until every running node follows it. The role is checked after the reads,
--- because a leader that has lost its majority still reports itself as the leader for a moment.
function Cluster:lead(i)
    process.wait_for("node " .. i .. " leads", 60, function()
        self:call(i, "transfer-leader", self.nodes[i].address)
        self:ready()
        local status = self:json(i, "status")
        return status and status.role == "leader"
    end)
end

--- Returns the number of a node that is not the leader.
function Cluster:follower()
    local leader = self:leader()
    return leader % self.n + 1
end

function Cluster:kill(i)
    local node = self.nodes[i]
    node.process:kill()
    node.process:wait(10)
end

--- Sends SIGTERM to node i, waits for it to exit, and returns its exit status.
function Cluster:stop(i)
    local node = self.nodes[i]
    node.process:terminate()
    return node.process:wait(20)
end

function Cluster:pause(i)
    self.nodes[i].paused = true
    self.nodes[i].process:pause()
end

function Cluster:resume(i)
    self.nodes[i].paused = nil
    self.nodes[i].process:resume()
end

--- Stops all nodes and removes their data. If a node hangs or has logged a sanitizer error or a failed assertion,
--- raises an error and keeps the data.
function Cluster:close()
    for i, node in ipairs(self.nodes) do
        if node.paused then self:resume(i) end
        if self:running(i) then node.process:terminate() end
    end
    local dirty
    for i, node in ipairs(self.nodes) do
        if node.process and not node.process:ended() then
            local ok, err = pcall(node.process.wait, node.process, 20)
            if not ok then dirty = err end
        end
        local text = node.process and node.process:output() or ""
        if text:find("ERROR: AddressSanitizer", 1, true) or text:find("runtime error:", 1, true) or
            text:find("assertion failed", 1, true) or text:find("LeakSanitizer", 1, true) then
            dirty = ("node %d: a sanitizer or an assertion reported an error"):format(i - 1)
        end
    end
    if dirty then error(dirty .. "\n" .. self:logs(), 2) end
    os.execute("rm -rf '" .. self.dir .. "'")
end

--- Returns the nodes' addresses as a comma-separated list for --at.
function Cluster:addresses()
    local list = {}
    for i, node in ipairs(self.nodes) do list[i] = node.address end
    return table.concat(list, ",")
end

--- Returns the arguments of `usher` with --yes, if they are a command that may ask.
---@param words string[]
---@return string[]
function M.agreed(words)
    local facts = require("base.console_declarations").command((tostring(words[1]):gsub("^usher:", "")))
    local verb = facts.confirm and facts.confirm.verb
    if not (facts.confirm or facts.dialogue) or verb and words[2] ~= verb then return words end
    for _, word in ipairs(words) do
        if word == "--yes" or word == "--help" then return words end
    end
    table.insert(words, verb and 3 or 2, "--yes")
    return words
end

--- Runs `usher` with these arguments as a client of this cluster, and agrees to a command's question.
---@return integer status, string stdout, string stderr
function Cluster:run(...)
    -- A deployment runs specs and rehearses at a low priority, which takes long on a busy machine.
    return process.run({ M.usher, table.unpack(M.agreed { ... }) },
        { env = { USHER_ADDR = self:addresses() }, seconds = 120 })
end

return M
