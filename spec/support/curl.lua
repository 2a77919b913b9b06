--- Sends HTTP requests with curl, as a user would.
local process = require "spec.support.process"
local json = require "cjson"

local Client = {}
Client.__index = Client

local M = {}

--- Returns a client for nodes that listen on consecutive ports, starting at `port`.
function M.new(port) return setmetatable({ port = port }, Client) end

function Client:address(i, path) return ("http://localhost:%d%s"):format(self.port + i - 1, path) end

--- Sends a request to node i, passing any extra arguments to curl. Returns the status, the body (decoded if it is
--- JSON), and the headers keyed by lowercase name.
function Client:get(i, path, ...)
    local status, out, err = process.run { "curl", "-sS", "-i", "-m", "20", self:address(i, path), ... }
    if status ~= 0 then error("curl " .. path .. ": " .. err, 2) end
    local head, body = out:match("^(.-)\r\n\r\n(.*)$")
    local headers = {}
    for name, value in head:gmatch("\r\n([^:]+): ([^\r]*)") do headers[name:lower()] = value end
    local is_json = (headers["content-type"] or ""):find("json", 1, true)
    return tonumber(head:match("^HTTP/1.1 (%d+)")), is_json and json.decode(body) or body, headers
end

function Client:post(i, path, arguments, ...)
    return self:get(i, path, "--json", json.encode(arguments), ...)
end

return M
