--- The set-up that logins_spec.lua shares with the shop's spec of that name.
local assert = require "luassert"
local cluster = require "spec.support.cluster"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local json = require "cjson"

local PASSWORD, OTHER_PASSWORD = "curtain up at eight", "no late admission"
local USERS = 'root = { password = "root-password", access = "admin" }, app = { password = "a", access = "client" }, '
    .. 'desk = { password = "desk-password", access = "operator" }'
local secrets, addresses = { PASSWORD, OTHER_PASSWORD, "root-password", "desk-password" }, 0

local c, root, relay

--- Returns a browser with an address of its own, because failures are counted by address.
local function browser()
    addresses = addresses + 1
    local b = { address = "X-Forwarded-For: 192.0.2." .. addresses }
    function b.post(i, path, body, ...)
        local words = { "-H", b.address, "-H", "Cookie: usher_login=" .. (b.token or ""), ... }
        if b.proof and not ... then words = { "-H", "Authorization: Page " .. b.proof, table.unpack(words) } end
        return c.web:post(i, path, body or {}, table.unpack(words))
    end
    function b.step(name, body, ...)
        local status, response, headers = b.post(1, "/v1/login/" .. name, body, ...)
        if headers["usher-proof"] then
            b.token, b.proof = headers["set-cookie"]:match "^usher_login=(%x+)", headers["usher-proof"]
            secrets[#secrets + 1] = b.token
            assert.falsy(json.encode(response):find(b.token, 1, true))
        end
        return status, response, headers
    end
    function b.name(i) return select(2, b.post(i or 1, "/v1/whoami")).name end
    return b
end

local function invite(name, ...)
    local token = root("invite", name, ...).link:match "^/staff#invite=(.*)"
    secrets[#secrets + 1] = token
    return token
end

local function join(name, ...)
    local b = browser()
    local status, response = b.step("accept",
        { token = invite(name, ...), email = name .. "@venue.example", password = PASSWORD })
    assert.equal(200, status, json.encode(response))
    return b
end

local function ends_everywhere(b)
    for i = 1, c.n do
        process.wait_for("the login has ended", 20, function() return b.post(i, "/v1/whoami") == 401 end)
    end
end

local function open()
    local port = cluster.free_port(1)
    c = plugin_cluster.new { start = false, web = 'proxies = { "127.0.0.1", "::1" }', profile = ([[users = { %s },
        master_key = %q, mail = { from = "box@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }]])
        :format(USERS, ("k"):rep(32), port) }
    relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(port) },
        { out = c.dir .. "/relay.out", err = c.dir .. "/relay.err" })
    for i = 1, c.n do c:start(i) end
    root = plugin_cluster.log_in(c, "root", "root-password")
    process.wait_for("the feature level", 30, function() return root("status").feature_level >= 5 end)
    relay:await_ready()
    return c, root, relay
end

local function close()
    relay:kill()
    relay:wait(10)
    c:close()
end

return {
    PASSWORD = PASSWORD, OTHER_PASSWORD = OTHER_PASSWORD, secrets = secrets, browser = browser, invite = invite,
    join = join, ends_everywhere = ends_everywhere, open = open, close = close,
}
