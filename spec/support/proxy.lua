--- A TCP proxy that drops selected responses. It runs in the spec's own process, so it works only while the spec waits
--- in process.poll or a similar function.
local uv = require "luv"

local M = {}

local function close(handle)
    if not handle:is_closing() then handle:close() end
end

--- Starts a proxy to localhost:port. Whenever the node responds, it calls `lose` with the bytes that the client sent
--- last. If that returns true, it drops the response and closes both connections.
---@param port integer
---@param lose fun(request: string): boolean?
function M.start(port, lose)
    local server = uv.new_tcp()
    assert(server:bind("127.0.0.1", 0))
    local self = { port = server:getsockname().port, lost = 0 }
    assert(server:listen(16, function()
        local client, node, request = uv.new_tcp(), uv.new_tcp(), ""
        server:accept(client)
        local function cut()
            close(client)
            close(node)
        end
        node:connect("127.0.0.1", port, function(err)
            if err then return cut() end
            client:read_start(function(_, bytes)
                if not bytes then return cut() end
                request = bytes
                node:write(bytes)
            end)
            node:read_start(function(_, bytes)
                if not bytes then return cut() end
                if lose(request) then
                    self.lost = self.lost + 1
                    return cut()
                end
                client:write(bytes)
            end)
        end)
    end))
    function self.close() close(server) end
    return self
end

return M
