-- Labels: slow
--- The token of a member's login link is in the mail, and in none of the node's files.
local cluster = require "spec.support.cluster"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"

it("stores no login token, whether the login is rejected or succeeds", function()
    local port = cluster.free_port(1)
    local c = plugin_cluster.new { n = 1, start = false, web = 'shop = true, url = "http://localhost"',
        profile = ([[users = { root = { password = "r", access = "admin" } },
            mail = { from = "box@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }]]):format(port) }
    local relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(port) },
        { out = c.dir .. "/relay.out", err = c.dir .. "/relay.err" })
    finally(function()
        relay:kill()
        relay:wait(10)
        c:close()
    end)
    c:start(1)
    local root = plugin_cluster.log_in(c, "root", "r")
    process.wait_for("the feature level", 30, function() return root("status").feature_level >= 5 end)
    relay:await_ready()
    root("plugin", "install", "usher:members", "--yes")
    process.wait_for("the route", 20, function()
        return c.web:post(1, "/x/members/login", { email = "ann@example.org" }) == 202
    end)
    local token = process.wait_for("the mail", 20, function()
        return relay:output():match "account#(%x+)", c:logs()
    end)

    local function log_in(email, ...)
        return (c.web:post(1, "/shop/member-login", { token = token, email = email }, ...))
    end
    assert.equal(422, log_in "typo@example.org")
    assert.equal(422, log_in("slip@example.org", "-H", "Idempotency-Key: 1"))
    assert.equal(200, log_in "ann@example.org")
    local function files_with(text)
        return (select(2, process.run { "grep", "-rlF", "--exclude=relay.out", "-e", text, c.dir }))
    end
    process.wait_for("the rejections are written", 20, function()
        return files_with "typo@example.org" ~= "" and files_with "slip@example.org" ~= ""
    end)
    assert.equal("", files_with(token))
    assert.equal(0, root("plugin", "rehearse", "usher:members").refused_now.count)
end)
