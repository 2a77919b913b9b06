--- Runs one Redis or Valkey without replicas, which syncs before each response. Like Usher, it books seats with the Lua
--- functions in redis_functions.lua.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local resp = require "spec.support.resp"

local M = {}

--- Returns "Redis", and also "Valkey" if the PATH has its server.
---@return string[]
function M.names()
    return { "Redis", process.run { "sh", "-c", "command -v valkey-server" } == 0 and "Valkey" or nil }
end

--- Starts a server, with its files on the same disk as the clusters.
---@param name string One of `names()`.
---@return { port: integer, pid: integer } redis Closing this value stops the server.
function M.start(name)
    local dir, port = cluster.directory(), cluster.free_port()
    local server = process.start({ name:lower() .. "-server", "--bind", "127.0.0.1", "--port", tostring(port),
        "--dir", dir, "--appendonly", "yes", "--appendfsync", "always", "--save", "" }, { out = dir .. "/log" })
    local client = process.wait_for(name .. " listens", 20, function()
        return (resp.connect(port)), server:output()
    end)
    local functions <close> = assert(io.open("tests/bench/redis_functions.lua"))
    assert(client:call("FUNCTION", "LOAD", functions:read("a")))
    client:close()
    return setmetatable({ port = port, pid = server.pid }, { __close = function()
        server:terminate()
        server:wait(30)
        os.execute("rm -rf '" .. dir .. "'")
    end })
end

return M
