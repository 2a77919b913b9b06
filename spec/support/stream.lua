--- Reads server-sent events over a plain socket, following the WHATWG HTML specification.
local socket = require "socket"
local json = require "cjson"
local process = require "spec.support.process"

local Stream = {}
Stream.__index = Stream

local M = {}

--- Opens a stream at 127.0.0.1:port, sending `last` as Last-Event-ID. Returns nil and the reason unless the status is
--- 200.
---@param last string?
---@param method string? GET by default
function M.open(port, path, last, method)
    local tcp = assert(socket.tcp())
    tcp:settimeout(5)
    local ok, why = tcp:connect("127.0.0.1", port)
    if not ok then
        tcp:close()
        return nil, why
    end
    tcp:setoption("tcp-nodelay", true)
    tcp:send(("%s %s HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n%s\r\n"):format(method or "GET", path,
        last and "Last-Event-ID: " .. last .. "\r\n" or ""))
    local self = setmetatable({ tcp = tcp, buffer = "", headers = {}, comments = 0, last = last }, Stream)
    local status = self:line(10)
    local line = status and self:line(10)
    while line and line ~= "" do
        local name, value = line:match("^([^:]+): (.*)$")
        self.headers[name:lower()] = value
        line = self:line(10)
    end
    if not line or not status:find("^HTTP/1.1 200 ") then
        tcp:close()
        return nil, status or "closed"
    end
    return self
end

--- Returns the next line without its line ending, or nil and "timeout" or "closed".
function Stream:line(seconds)
    local deadline = process.now() + seconds
    while true do
        local line, rest = self.buffer:match("^([^\n]*)\n(.*)$")
        if line then
            self.buffer = rest
            return (line:gsub("\r$", ""))
        end
        self.tcp:settimeout(math.max(0, deadline - process.now()))
        local first, why = self.tcp:receive(1)
        if not first then return nil, why end
        self.tcp:settimeout(0)
        local whole, _, part = self.tcp:receive(1 << 16)
        self.buffer = self.buffer .. first .. (whole or part or "")
    end
end

--- Returns the next event's decoded data and its ID, or nil and "timeout" or "closed". An incomplete event is kept for
--- the next call.
---@return table? data, string id
function Stream:receive(seconds)
    local deadline = process.now() + seconds
    while true do
        local line, why = self:line(math.max(0, deadline - process.now()))
        if not line then return nil, why end
        local name, value = line:match("^([^:]*):? ?(.*)$")
        if line == "" then
            local data = self.data
            self.last, self.data = self.id or self.last, nil
            if data then return json.decode(data), self.last end
        elseif name == "" then
            self.comments = self.comments + 1
        elseif name == "data" then
            self.data = self.data and self.data .. "\n" .. value or value
        elseif name == "id" or name == "retry" then
            self[name] = value
        end
    end
end

function Stream:close() self.tcp:close() end

return M
