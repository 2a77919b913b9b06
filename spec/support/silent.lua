--- A fake node that responds to PING but never to any other command.
local uv = require "luv"

local M = {}

--- Starts the fake node, which calls `on_command` with the bytes of each command and its connection. It works only
--- while the spec waits in process.run or a similar function.
---@param on_command fun(bytes: string, link: userdata)
function M.listen(on_command)
    local peer, links = assert(uv.new_tcp()), {}
    assert(peer:bind("127.0.0.1", 0))
    peer:listen(8, function()
        local link = uv.new_tcp()
        links[#links + 1] = link
        peer:accept(link)
        link:read_start(function(_, bytes)
            if bytes and bytes:find("PING", 1, true) then
                link:write("+PONG\r\n")
            elseif bytes then
                on_command(bytes, link)
            end
        end)
    end)
    local self = { address = ("127.0.0.1:%d"):format(peer:getsockname().port) }
    function self.close()
        if peer:is_closing() then return end
        peer:close()
        for _, link in ipairs(links) do link:close() end
    end
    return self
end

return M
