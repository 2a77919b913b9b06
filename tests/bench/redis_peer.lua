--- Runs one Redis without replicas, which syncs before each response. Like Usher, it books seats with a Lua function.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local resp = require "spec.support.resp"

local RULE = [[#!lua name=seats
redis.register_function("book", function(keys, args)
    if redis.call("HSETNX", keys[1], args[2], args[1]) == 0 then return redis.error_reply("TAKEN") end
    return 1
end)]]

local M = {}

--- Starts Redis, with its files on the same disk as the clusters.
---@return { port: integer } redis Closing this value stops the server.
function M.start()
    local dir, port = cluster.directory(), cluster.free_port()
    local server = process.start({ "redis-server", "--bind", "127.0.0.1", "--port", tostring(port), "--dir", dir,
        "--appendonly", "yes", "--appendfsync", "always", "--save", "" }, { out = dir .. "/log" })
    local client = process.wait_for("Redis listens", 20, function() return (resp.connect(port)), server:output() end)
    assert(client:call("FUNCTION", "LOAD", RULE))
    client:close()
    return setmetatable({ port = port }, { __close = function()
        server:terminate()
        server:wait(30)
        os.execute("rm -rf '" .. dir .. "'")
    end })
end

return M
