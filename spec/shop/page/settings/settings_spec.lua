-- Labels: slow
--- Tests the Settings view in a real browser.
local cluster = require "spec.support.cluster"
local play = require "spec.shop.page.support.play"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"

it("a new venue works through its checklist without a restart", function()
    local dir, web, relay_port, store_port = cluster.directory(), cluster.free_port(), cluster.free_port(),
        cluster.free_port()
    local relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) },
        { out = dir .. "/relay.out" })
    local store = process.start({ "/usr/bin/python3", "spec/support/s3_store.py", tostring(store_port), dir .. "/s3" },
        { out = dir .. "/store.out" })
    local provider = receiver.start(function() return 200, {}, '{"data":[]}' end)
    local c = cluster.new { n = 1, profile = ([[master_key = ("m"):rep(32), archive = %q,
        web = { listen = "localhost:%d" }]]):format(dir .. "/archive", web) }
    finally(function()
        relay:kill()
        store:kill()
        provider:close()
        c:close()
    end)
    relay:await_ready()
    store:await_ready()
    process.wait_for("the feature level", 30, function() return c:must(1, "status").feature_level >= 4 end)
    c.web = web
    play(c, "staff/settings", "fill_in", { seconds = 300, env = { RELAY = "smtp://127.0.0.1:" .. relay_port,
        STORE = ("http://127.0.0.1:%d/backups"):format(store_port), API = provider.url } })
end)

it("a provider's declaration gives it its fields in the settings", function()
    local web = cluster.free_port()
    local c = cluster.new { n = 1,
        profile = ('master_key = ("m"):rep(32), web = { listen = "localhost:%d" }'):format(web) }
    finally(function() c:close() end)
    process.wait_for("the feature level", 30, function() return c:must(1, "status").feature_level >= 5 end)
    c.web = web
    play(c, "staff/settings", "own_provider", { seconds = 300, env = { API = "http://127.0.0.1:" .. web } })
end)

it("text stays readable with any colours", function()
    local status, out, err = process.run({ "node", "spec/shop/page/support/check_contrast.mjs" }, { seconds = 300 })
    assert.same({ 0, "", "" }, { status, out:sub(1, 1000), err })
end)
