-- Labels: slow
--- What a node must do when a reverse proxy or a shared cache is in front of it. curl plays the proxy.
local shared = require "spec.functional.http.http_proxy_setup"

local USERS = shared.USERS

describe("behind a proxy", function()
    local c, web

    local function open(...) c, web = shared.open(...) end
    after_each(function() c:close() end)

    local function access(...) return select(2, web:post(1, "/v1/whoami", {}, ...)).access end

    describe("a visitor without credentials", function()
        for _, keys in ipairs { 'proxies = { "10.0.0.7" }', 'names = { "tickets.example" }',
            'url = "https://tickets.example"' } do
            it("is not admin when the profile has " .. keys, function()
                open(keys)
                assert.equal("public", access())
                assert.equal(401, (web:post(1, "/v1/close-event", { event = "1" })))
                assert.equal(401, (web:get(1, "/metrics")))
                local key = c:must(1, "key", "create", "shop", "--access", "client").key
                assert.equal("client", access("-H", "Authorization: Bearer " .. key))
            end)
        end

        it("is refused when any header shows a proxy that the profile does not expect", function()
            open()
            assert.equal("admin", access())
            for _, line in ipairs { "X-Forwarded-Proto: https", "X-Forwarded-Host: localhost", "x-forwarded-port: 443",
                "X-FORWARDED-ANYTHING: 1", "X-Forwarded-Prefix;", "X-Real-IP: 127.0.0.1", "Forwarded: proto=https",
                "CF-Connecting-IP: 10.0.0.1", "True-Client-IP: 10.0.0.1" } do
                assert.equal(421, (web:post(1, "/v1/whoami", {}, "-H", line)), line)
            end
            -- The browser is at another address than the one in Host, so something has rewritten Host.
            assert.equal("public", access("-H", "Sec-Fetch-Site: same-origin", "-H", "Origin: https://tickets.example"))
        end)
    end)

    describe("the client's address", function()
        --- Returns the address that the node logs for a failed login with these headers.
        local function seen(...)
            local words = { "-u", "root:guess", "-4" }
            for _, line in ipairs { ... } do table.move({ "-H", line }, 1, 2, #words + 1, words) end
            assert.equal(401, (web:post(1, "/v1/whoami", {}, table.unpack(words))))
            return c.nodes[1].process:output():match(".*failed login from (%S+): ")
        end

        it("is the last hop outside the trusted ranges", function()
            open('proxies = { "127.0.0.0/31", "10.8.0.0/13", "fd00:8::/29", "::ffff:192.168.0.0/112", "::/8" }', USERS)
            for hop, trusted in pairs { ["10.8.0.0"] = true, ["10.15.255.255"] = true, ["10.16.0.0"] = false,
                ["10.7.255.255"] = false, ["::ffff:10.9.0.1"] = true, ["10.9.0.1:4711"] = true, ["192.168.3.4"] = true,
                ["192.169.0.0"] = false, ["fd00:f::1"] = true, ["[fd00:8::1]:80"] = true, ["fd00:10::1"] = false } do
                assert.equal(trusted and "203.0.113.9" or hop, seen("X-Forwarded-For: 1.1.1.1, 203.0.113.9, " .. hop))
            end
            assert.equal("203.0.113.8", seen("X-Forwarded-For: 203.0.113.8", "X-Forwarded-For: 10.8.0.1"))
            assert.equal("10.8.0.1", seen "X-Forwarded-For: 203.0.113.8, unknown, 10.8.0.1")
            assert.equal("2001:db8::7", seen 'Forwarded: for=1.1.1.1, For="[2001:db8::7]:1";proto=https, for=10.8.0.1')
            assert.equal("203.0.113.7", seen "X-Real-IP: 203.0.113.7")
            assert.equal("203.0.113.6",
                seen("Forwarded: for=1.1.1.1", "X-Real-IP: 1.1.1.1", "X-Forwarded-For: 203.0.113.6"))
        end)
    end)

    describe("wrong passwords", function()
        local function login(user, address)
            local status, _, headers = web:post(1, "/v1/whoami", {}, "-u", user, "-H", "X-Forwarded-For: " .. address)
            return status, headers
        end

        it("are logged and throttled by the client's address", function()
            open('proxies = { "127.0.0.1", "::1" }', USERS)
            local key = select(2, web:post(1, "/v1/key", { action = "create", name = "shop", access = "client" },
                "-u", "root:secret")).key
            for i = 1, 10 do assert.equal(401, (login("user" .. i .. ":guess" .. i, "203.0.113.9"))) end
            local status, headers = login("root:guess", "203.0.113.9")
            assert.equal(429, status)
            assert.truthy(tonumber(headers["retry-after"]) >= 1)
            assert.equal(429, (login("root:secret", "203.0.113.9")), "the response would confirm a guess")
            assert.equal(200, (login("root:secret", "203.0.113.10")))
            assert.equal("client", access("-H", "Authorization: Bearer " .. key, "-H", "X-Forwarded-For: 203.0.113.9"))
            local log = c.nodes[1].process:output()
            assert.matches("failed login from 203.0.113.9", log, 1, true)
            assert.not_matches("guess", log)
        end)

        it("cannot escape through a forged header, and do not lock out other users at the same address", function()
            open(nil, USERS)
            assert.equal(200, (login("door:open", "203.0.113.1")))
            for i = 1, 10 do assert.equal(401, (login("root2:guess", "198.51.100." .. i))) end
            assert.equal(429, (login("root2:guess", "198.51.100.11")))
            assert.equal(200, (login("door:open", "203.0.113.1")))
            for _ = 1, 10 do assert.equal(401, (login("door:guess", "203.0.113.1"))) end
            assert.equal(429, (login("door:guess", "203.0.113.1")))
        end)
    end)
end)
