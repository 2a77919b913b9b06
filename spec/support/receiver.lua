--- An HTTP server on localhost that receives a node's outgoing requests. It runs in the spec's own process, so it works
--- only while the spec waits in process.poll, process.run or a similar function.
local uv = require "luv"

local M = {}

local TEXTS = { [200] = "OK", [204] = "No Content", [302] = "Found", [410] = "Gone", [503] = "Service Unavailable" }

local function close(handle)
    if not handle:is_closing() then handle:close() end
end

--- Parses the request at the start of `bytes`. Returns it and the remaining bytes, or nil if it is incomplete.
local function read_request(bytes)
    local _, stop = bytes:find("\r\n\r\n", 1, true)
    if not stop then return nil end
    local request = { headers = {}, at = uv.hrtime() / 1e9 }
    request.method, request.path = bytes:match "^(%S+) (%S+)"
    for name, value in bytes:sub(1, stop):gmatch "\r\n([^:\r\n]+): ?([^\r\n]*)" do
        request.headers[name:lower()] = value
    end
    local length = tonumber(request.headers["content-length"] or 0)
    if #bytes < stop + length then return nil end
    request.body = bytes:sub(stop + 1, stop + length)
    return request, bytes:sub(stop + length + 1)
end

--- Starts a server. `answer(request)` returns the status, headers and body of the response, or nil to send none. The
--- returned server records every request in `requests`, and its `answer` field may be replaced.
---@param answer fun(request: table): integer?, table?, string?
function M.start(answer)
    -- This socket is bound but never listens. It reserves the port while the server is down, so connections are
    -- refused.
    local place, server, links = uv.new_tcp(), nil, {}
    assert(place:bind("127.0.0.1", 0))
    local self = { requests = {}, answer = answer, port = place:getsockname().port }
    self.url = ("http://localhost:%d"):format(self.port)

    local function on_connection()
        local link, rest = uv.new_tcp(), ""
        server:accept(link)
        links[#links + 1] = link
        link:read_start(function(_, bytes)
            if not bytes then return close(link) end
            rest = rest .. bytes
            local request
            while true do
                request, bytes = read_request(rest)
                if not request then break end
                rest = bytes
                self.requests[#self.requests + 1] = request
                local status, headers, body = self.answer(request)
                if status then
                    local head = { ("HTTP/1.1 %d %s"):format(status, TEXTS[status] or "Something") }
                    for name, value in pairs(headers or {}) do head[#head + 1] = name .. ": " .. value end
                    if status ~= 204 then head[#head + 1] = "Content-Length: " .. #(body or "") end
                    link:write(table.concat(head, "\r\n") .. "\r\n\r\n" .. (body or ""))
                end
            end
        end)
    end

    --- Starts listening, initially or after leave().
    function self.come()
        server = uv.new_tcp()
        assert(server:bind("127.0.0.1", self.port))
        assert(server:listen(64, on_connection))
    end

    --- Stops listening and closes all connections, to simulate an outage.
    function self.leave()
        close(server)
        for _, link in ipairs(links) do close(link) end
        links = {}
        uv.run "nowait" -- Let the event loop finish closing the handles. Otherwise luv crashes at exit.
    end

    function self.close()
        close(place)
        self.leave()
    end
    self.come()
    return self
end

return M
