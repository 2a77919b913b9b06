-- Labels: slow sanitized
--- Outgoing requests, from scripts and from webhooks, against a server that drops connections or sends bad responses.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local shops = require "spec.support.shop"
local uv = require "luv"

local OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"

local function close(handle)
    if not handle:is_closing() then handle:close() end
end

--- Starts a TCP server that calls `server.respond(socket, request)` as soon as a request's head has arrived.
local function start_server()
    local listener, sockets = uv.new_tcp(), {}
    assert(listener:bind("127.0.0.1", 0))
    local server = { requests = {}, port = listener:getsockname().port }
    server.url = "http://127.0.0.1:" .. server.port
    assert(listener:listen(64, function()
        local socket, input, body_left = uv.new_tcp(), "", 0
        listener:accept(socket)
        sockets[#sockets + 1] = socket
        socket:read_start(function(_, bytes)
            if not bytes then return close(socket) end
            input, body_left = input .. bytes:sub(body_left + 1), math.max(0, body_left - #bytes)
            local head, rest = input:match "^(.-\r\n)\r\n(.*)$"
            if not head then return end
            local request = { length = tonumber(head:match "\nContent%-Length: (%d+)"), head = head }
            request.method, request.path = head:match "^(%S+) (%S+)"
            input, body_left = "", (request.length or 0) - #rest
            server.requests[#server.requests + 1] = request
            server.respond(socket, request)
        end)
    end))
    function server.stop_listening() close(listener) end
    function server.close()
        close(listener)
        for _, socket in ipairs(sockets) do close(socket) end
        uv.run "nowait"
    end
    return server
end

describe("http{} with a faulty server", function()
    local server, c
    before_each(function()
        server = start_server()
        c = cluster.new { n = 1, profile = ("outgoing = { %q }"):format(server.url) }
    end)
    after_each(function()
        c:close()
        server.close()
    end)

    --- Sends a request from a script. Returns "STATUS BODY_BYTES" or the error code.
    local function send(method, path, body)
        cluster.write(c.dir .. "/send.lua", ([[
            local response, message, code = http{ url = %q, method = %q, body = %s, timeout = 10 }
            print(response and response.status .. " " .. #response.body or code)
            return message]]):format(
            server.url .. path, method, body or "nil"))
        local status, out, err = c:run("run", "--yes", c.dir .. "/send.lua")
        assert.equal(0, status, err)
        return out:match "^([^\n]*)\n(.*)$"
    end

    --- Stops the node meanwhile, so that it sees the response and the reset in the same poll.
    local function respond_and_reset(socket, response)
        local node = c.nodes[1].process
        node:signal("sigstop")
        socket:write(response, function() socket:close_reset(function() node:signal("sigcont") end) end)
    end

    it("repeats only idempotent requests when a reused connection dies", function()
        for method, expected in pairs { POST = "UNKNOWN", PATCH = "UNKNOWN", CHARGE = "UNKNOWN", GET = "200 2",
            PUT = "200 2", DELETE = "200 2" } do
            for _, body in ipairs { "nil", "'amount=5'" } do
                local received = 0
                server.respond = function(socket, request)
                    if request.path == "/charge" then received = received + 1 end
                    if received == 1 then return close(socket) end
                    socket:write(OK)
                end
                assert.equal("200 2", send("GET", "/open"))
                assert.equal(expected, send(method, "/charge", body), method)
                assert.equal(expected == "UNKNOWN" and 1 or 2, received, method)
            end
        end
    end)

    it("returns UNKNOWN if the server exits after it has received the request", function()
        server.respond = function(socket, request)
            if request.method == "GET" then return socket:write(OK) end
            server.stop_listening()
            close(socket)
        end
        assert.equal("200 2", send("GET", "/open"))
        assert.equal("UNKNOWN", send("POST", "/charge", "'amount=5'"))
    end)

    it("sends a POST on a new connection if the idle one was reset", function()
        local idle
        server.respond = function(socket)
            idle = socket
            socket:write(OK)
        end
        assert.equal("200 2", send("GET", "/open"))
        idle:close_reset()
        assert.equal("200 2", send("POST", "/charge", "'amount=5'"))
        assert.equal(2, #server.requests)
    end)

    it("returns NOTREADY if the connection is refused", function()
        server.stop_listening()
        assert.equal("NOTREADY", send("POST", "/charge", "'amount=5'"))
    end)

    it("reads a complete response that is followed by a reset", function()
        for response, expected in pairs {
            [OK] = "200 2",
            ["HTTP/1.1 204 No Content\r\n\r\n"] = "204 0",
            ["HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n"] = "200 2",
            ["HTTP/1.1 200 OK\r\nContent-Length: 40000\r\n\r\n" .. ("x"):rep(40000)] = "200 40000",
            ["HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok"] = "UNKNOWN",
        } do
            server.respond = function(socket) respond_and_reset(socket, response) end
            local result, message = send("POST", "/", "'x'")
            assert.equal(expected, result, response:sub(1, 60) .. message)
        end
    end)

    it("reads a response that arrives, with a reset, while the body is still being sent", function()
        for _, status in ipairs { 413, 200 } do
            server.respond = function(socket)
                socket:read_stop()
                local timer = uv.new_timer() -- lets the node fill the socket's buffers first
                timer:start(300, 0, function()
                    timer:close()
                    respond_and_reset(socket, ("HTTP/1.1 %d X\r\nContent-Length: 2\r\n\r\nno"):format(status))
                end)
            end
            assert.equal(status .. " 2", send("POST", "/", "('x'):rep(15 << 20)"))
        end
    end)

    it("sends Content-Length: 0 for methods that normally have a body", function()
        server.respond = function(socket) socket:write(OK) end
        for method, length in pairs { POST = 0, PUT = 0, PATCH = 0, GET = false, DELETE = false } do
            assert.equal("200 2", send(method, "/"))
            local request = server.requests[#server.requests]
            assert.same({ method, length }, { request.method, request.length or false })
            assert.is_nil(request.head:find "Content%-Type")
        end
    end)
end)

describe("webhooks with a faulty server", function()
    local server, c
    before_each(function()
        server = start_server()
        c = cluster.new { n = 1, profile = ("webhooks = { shop = { url = %q, secret = %q } }"):format(server.url,
            shops.SECRET) }
    end)
    after_each(function()
        c:close()
        server.close()
    end)

    local function respond_with(response)
        server.respond = function(socket) socket:write(response, function() close(socket) end) end
    end

    local function wait_row(what, matches)
        return process.wait_for(what, 30, function()
            local row = shops.row(c, 1)
            return matches(row) and row, require("cjson").encode(row)
        end)
    end

    local function add_event(id) c:must(1, "add-event", id, '[{"row":"A","seats":1}]') end

    it("accepts a 2xx status whatever follows it", function()
        for i, rest in ipairs {
            "Content-Length: 5000000\r\n\r\n" .. ("x"):rep(5000000),
            "Content-Length: 100\r\n\r\ncut",
            "Transfer-Encoding: chunked\r\n\r\nnot a chunk\r\n",
            ("X-Padding: " .. ("x"):rep(1000) .. "\r\n"):rep(80) .. "\r\n",
        } do
            respond_with(("HTTP/1.1 %d OK\r\n"):format(199 + i) .. rest)
            local before = #server.requests
            add_event("e" .. i)
            wait_row("message " .. i .. " is delivered", function(row)
                return row.last == tostring(199 + i) and row.waiting == 0
            end)
            assert.equal(before + 1, #server.requests)
            local status, _, err = c:run("webhooks", "--test", "shop")
            assert.equal(0, status, err)
        end
    end)

    it("does not accept an interim status, and stops at a 410 with a truncated body", function()
        respond_with "HTTP/1.1 102 Processing\r\n\r\n"
        add_event "1"
        local row = wait_row("an attempt fails", function(row) return row.last end)
        assert.equal(1, row.waiting)
        assert.is_nil(row.last:find(server.url, 1, true))
        respond_with "HTTP/1.1 410 Gone\r\nContent-Length: 100\r\n\r\ncut"
        wait_row("the webhook stops", function(one) return one.state == "ended" end)
    end)

    it("honours Retry-After in every form", function()
        local now = os.time()
        local function date(format, seconds) return os.date("!" .. format, now + seconds) end
        local IMF = "%a, %d %b %Y %H:%M:%S GMT"
        for i, case in ipairs {
            { "Retry-After: " .. date(IMF, 300), 300 },
            { "Retry-After: " .. date("%A, %d-%b-%y %H:%M:%S GMT", 400), 400 },
            { "retry-after:" .. date("%a %b %e %H:%M:%S %Y", 500), 500 },
            { "Date: " .. date(IMF, -7200) .. "\r\nRetry-After: " .. date(IMF, -7000), 200 }, -- a wrong clock
            { "X-Retry-After: 1\r\nRetry-After: 300", 300 },
            { "Retry-After: 99999999999999999999999", 600 },
            { "Retry-After: " .. date(IMF, 86400), 600 },
        } do
            respond_with(("HTTP/1.1 %d Busy\r\n%s\r\nContent-Length: 9\r\n\r\n%s"):format(500 + i, case[1],
                i % 2 == 0 and "cut" or "123456789"))
            if i == 1 then add_event "1" else c:must(1, "webhooks", "--retry", "shop") end
            local row = wait_row(case[1], function(row) return row.last == tostring(500 + i) and row.next end)
            assert.near(case[2], (row.next - row.last_at) / 1000, 45 + os.time() - now, case[1])
        end
    end)

    it("reports since when a message has waited, also after a restart", function()
        local began = os.time()
        respond_with "HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n"
        add_event "1"
        local since = wait_row("a message waits", function(row) return row.since end).since
        process.assert_since(began, since / 1000)
        c:stop(1)
        c:start(1)
        c:ready()
        respond_with "HTTP/1.1 502 Busy\r\nContent-Length: 0\r\n\r\n"
        assert.equal(since, wait_row("it is sent again", function(row) return row.last == "502" end).since)
    end)
end)
