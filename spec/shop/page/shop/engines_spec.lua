-- Labels: slow tools
--- Buys tickets, and scans them without a network, in the engines of the browsers other than Chromium.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local play = require "spec.shop.page.support.play"
local plugin_cluster = require "spec.support.plugin_cluster"
local realistic = require "spec.support.realistic"
local theatre = require "spec.shop.page.support.theatre"

local CHART, TITLE = '[{"row":"A","seats":12}]', realistic.title()

for _, engine in ipairs { "firefox", "webkit" } do
    local function run(c, scene, env)
        env.USHER_ENGINE, env.BROWSER_HOME, env.DRIVER_PORT = engine, c.dir .. "/browser", cluster.free_port()
        play(c, "engines/scenes", scene, { seconds = 300, env = env })
    end

    it("the shop sells tickets in " .. engine .. ", also inside another site", function()
        local site = "http://127.0.0.1:" .. cluster.free_port() -- For a browser, this is another site than localhost.
        local c = theatre.open { n = 1, policy = "return policy { price = function() return 2500 end }", own_url = true,
            web = ("embed = { %q }"):format(site),
            profile = 'plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }' }
        finally(function() c:close() end)
        theatre.install(c, "test-pay")
        theatre.show(c, "1", TITLE, "2086-01-08T19:30:00Z", CHART)
        run(c, "purchase", { SITE = site, TITLE = TITLE, BUYER = realistic.name(), EMAIL = realistic.email(),
            USHER_KEY = c:must(1, "key", "create", "spec", "--access", "operator").key })
    end)

    it("the door scans without a network in " .. engine, function()
        local c = plugin_cluster.new { n = 1, start = false, web = "shop = true",
            profile = 'users = { root = { password = "r", access = "admin" } }' }
        finally(function() c:close() end)
        c:start(1)
        c.web = c.port
        local root = plugin_cluster.log_in(c, "root", "r")
        root("add-event", "1", CHART, "--attributes", json.encode { title = TITLE, start = "2086-01-08T19:30:00Z" })
        run(c, "door", { USHER_KEY = root("key", "create", "gate", "--access", "operator").key })
    end)
end
