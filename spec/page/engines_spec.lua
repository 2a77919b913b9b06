--- Buys tickets, and scans them without a network, in the engines of the browsers other than Chromium.
local cluster = require "spec.support.cluster"
local play = require "spec.page.support.play"
local theatre = require "spec.page.support.theatre"

describe("the pages", function()
    local c, key, site
    setup(function()
        site = "http://127.0.0.1:" .. cluster.free_port() -- For a browser, this is another site than localhost.
        c = theatre.open { n = 1, policy = "return policy { price = function() return 2500 end }", own_url = true,
            web = ("embed = { %q }"):format(site),
            profile = 'plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }' }
        theatre.install(c, "test-pay")
        key = c:must(1, "key", "create", "door", "--access", "operator").key
    end)
    teardown(function() c:close() end)

    for _, engine in ipairs { "firefox", "webkit" } do
        local function run(scene, event)
            theatre.show(c, event, "Hamlet", "2030-01-08T19:30:00Z", '[{"row":"A","seats":12}]')
            play(c, "engines/scenes", scene, { seconds = 300, env = { USHER_ENGINE = engine, SITE = site,
                USHER_KEY = key, BROWSER_HOME = c.dir .. "/" .. event, DRIVER_PORT = tostring(cluster.free_port()),
                BUYER = "Ann" } })
        end
        it("sell a ticket in " .. engine .. ", also inside another site", function() run("purchase", engine) end)
        it("scan without a network in " .. engine, function() run("door", engine .. "-door") end)
    end
end)
