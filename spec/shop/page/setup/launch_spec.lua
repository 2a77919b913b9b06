-- Labels: slow
--- From `usher init` to a paid ticket and its mail, with one command, a browser and no restart.
require "spec.shop.page.support.needs_browser"
local cluster = require "spec.support.cluster"
local machines = require "spec.support.machines"
local pebble = require "spec.support.pebble"
local process = require "spec.support.process"
local uv = require "luv"

local KEY = "sk_live_0123456789"

it("a new venue sells its first ticket", function()
    local function port() return tostring(cluster.free_port()) end
    local http_port, relay_port, api_port, control_port = cluster.free_port(), port(), port(), port()
    local ca, m = pebble.start(http_port, 86400), machines.new(1, port())
    local relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", relay_port },
        { out = m.root .. "/relay.log" })
    local stripe = process.start({ "node", "spec/shop/support/payments/serve.mjs", "stripe",
        api_port, control_port, KEY },
        { out = m.root .. "/stripe.log" })
    finally(function()
        relay:kill()
        stripe:kill()
        ca:close()
        machines.close()
    end)
    local out = m:init("tickets.usher.test", "--dir=.", "--acme", ca.directory, "--acme-ca", uv.fs_realpath(ca.ca),
        "--http-port=" .. http_port)
    local site, link = out:match "(https://%S+)(/staff#%S+)"
    assert(site, out)
    relay:await_ready()
    stripe:await_ready()
    local status, printed, err = process.run({ "node", "spec/shop/page/support/browser.js",
        "spec/shop/page/scenes/staff/launch.js",
        "launch", site }, { seconds = 300, env = { NODE_PATH = "build/page/node_modules", LINK = link, KEY = KEY,
        RELAY = "smtp://127.0.0.1:" .. relay_port, API = "http://127.0.0.1:" .. api_port,
        CONTROL = "http://127.0.0.1:" .. control_port } })
    assert.equal(0, status, printed .. err)
    io.write("# ", printed)
    process.wait_for("the ticket's mail", 60, function() return relay:output():find(site .. "/orders/", 1, true) end)
end)
