--- Runs many clients in one process, each as a coroutine with connections of its own to loopback ports.
---
--- A connection's methods suspend the calling task. If the connection breaks or its timeout passes, they raise an error
--- that attempt() catches.
local uv = require "luv"

local M = {}

local BROKEN = {}

local function resume(task, ...)
    local ok, why = coroutine.resume(task, ...)
    if ok then return end
    io.stderr:write(debug.traceback(task, tostring(why)), "\n")
    os.exit(1)
end

--- Starts a task, which runs during uv.run(). An error in it ends the process.
function M.start(run, ...) resume(coroutine.create(run), ...) end

--- Returns the monotonic time in whole microseconds. It is the same in all processes of a machine.
---@return integer
function M.now_us() return math.floor(uv.hrtime() / 1000) end

---@param ms integer
function M.sleep(ms)
    local task, timer = coroutine.running(), uv.new_timer()
    timer:start(ms, 0, function() resume(task) end)
    coroutine.yield()
    timer:close()
end

--- Calls `run`, and returns true and its results, or false if a connection has failed.
---@return boolean ok, any ...
function M.attempt(run, ...)
    local results = table.pack(pcall(run, ...))
    if not results[1] and results[2] ~= BROKEN then error(results[2], 0) end
    return table.unpack(results, 1, results.n)
end

local Connection = {}
Connection.__index = Connection

function Connection:close()
    if self.is_closed then return end
    self.is_closed = true
    self.tcp:close()
    self.timer:close()
end
Connection.__close = Connection.close

local function wake(self, ok)
    local task = self.waiting
    self.waiting = nil
    if task then resume(task, ok) end
end

local function wait(self)
    if not self.has_ended then
        self.waiting = coroutine.running()
        self.timer:start(self.timeout_ms, 0, function() wake(self, false) end)
        local ok = coroutine.yield()
        self.timer:stop()
        if ok then return end
    end
    self:close()
    error(BROKEN)
end

--- Connects to a port. The connection fails whenever it has waited `timeout_ms` for the next bytes.
---@param port integer
---@param timeout_ms integer
function M.connect(port, timeout_ms)
    local self = setmetatable({ tcp = uv.new_tcp(), timer = uv.new_timer(), timeout_ms = timeout_ms, buffer = "" },
        Connection)
    self.tcp:connect("127.0.0.1", port, function(err) wake(self, not err) end)
    wait(self)
    self.tcp:nodelay(true)
    self.tcp:read_start(function(_, bytes)
        self.buffer, self.has_ended = self.buffer .. (bytes or ""), not bytes
        wake(self, bytes ~= nil)
    end)
    return self
end

-- Without a handler, a write to a killed server would end the process.
local broken_pipes
function Connection:write(bytes)
    if not broken_pipes then
        broken_pipes = uv.new_signal()
        broken_pipes:start("sigpipe", function() end)
        broken_pipes:unref()
    end
    self.tcp:write(bytes)
end

---@return string
function Connection:bytes(count)
    while #self.buffer < count do wait(self) end
    local bytes = self.buffer:sub(1, count)
    self.buffer = self.buffer:sub(count + 1)
    return bytes
end

--- Returns the next line without its ending.
---@return string
function Connection:line()
    while not self.buffer:find("\n", 1, true) do wait(self) end
    return (self:bytes((self.buffer:find("\n", 1, true))):gsub("\r?\n$", ""))
end

--- Reads a RESP2 reply. Returns a string or a list, or nil and the text of an error reply.
---@return any reply, string? error
function Connection:reply()
    local kind, rest = self:line():match "^(.)(.*)$"
    if kind == "-" then return nil, rest end
    if kind == "$" then return self:bytes(tonumber(rest) + 2):sub(1, -3) end
    if kind ~= "*" then return rest end
    local list = {}
    for i = 1, assert(tonumber(rest)) do list[i] = self:reply() end
    return list
end

--- Sends a command over RESP, and returns the first reply. No word may contain a space.
---@param words string[]
---@return any reply, string? error
function Connection:call(words)
    self:write(table.concat(words, " ") .. "\r\n")
    return self:reply()
end

--- Sends an HTTP request, which is a POST if it has a JSON `body`. Returns the status and the length of the response's
--- body, which the caller reads.
---@param path string
---@param header string? One further line.
---@param body string?
---@return integer status, integer? length
function Connection:request(path, header, body)
    local lines = { ("%s %s HTTP/1.1"):format(body and "POST" or "GET", path), "Host: localhost", header }
    if body then lines[#lines + 1] = "Content-Type: application/json\r\nContent-Length: " .. #body end
    self:write(table.concat(lines, "\r\n") .. "\r\n\r\n" .. (body or ""))
    local status, length = tonumber(self:line():match "^HTTP/1.1 (%d+)"), nil
    repeat
        local line = self:line():lower()
        length = length or tonumber(line:match "^content%-length: (%d+)")
    until line == ""
    return status --[[@as integer]], length --[[@as integer?]]
end

return M
