-- Labels: slow
-- Long form: USHER_DOOR_TICKETS=1500
--- Tests the door without a network, in a real browser and with a crowd at simulated devices.
--- USHER_DOOR_TICKETS=15000 gives the full size, and USHER_DOOR_SEED other outages.
local play = require "spec.shop.page.support.play"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"

describe("the door", function()
    local c, key, root
    setup(function()
        c = plugin_cluster.new { n = 1, start = false, web = 'shop = { name = "The Playhouse" }',
            profile = 'users = { root = { password = "r", access = "admin" } }' }
        c:start(1)
        root = plugin_cluster.log_in(c, "root", "r")
        key = root("key", "create", "setup", "--access", "admin").key
        root("add-chart", "hall", [[{"rows":[{"section":"Stalls","row":"A","seats":20},
            {"section":"Circle","row":"B","seats":20}],"areas":[{"name":"PIT","capacity":20000}]}]])
        process.wait_for("the plugin is installed", 20, function()
            return pcall(root, "install-plugin", "subscriptions", "--yes")
        end)
        c.web = c.port
    end)
    after_each(function() root("set-reentry", "off") end)
    teardown(function() c:close() end)

    for _, scene in ipairs {
        { "phone", "touch", "takes one scan after another on a touch screen" },
        { "phone", "recovers", "recovers when the network returns" },
        { "phone", "offline", "scans offline on a phone, also after a reload, and catches up" },
        { "phone", "closedDatabase", "opens its database again after the phone has closed it" },
        { "phone", "lostFiles", "is not ready without its worker or a stored file, and gets them again" },
        { "phone", "card", "admits each ticket of a subscriber's card once" },
        { "phone", "imported", "admits each old barcode once, and refuses a cancelled one as void" },
        { "crowd", "strict", "admits nobody of a crowd twice in strict mode" },
        { "crowd", "open", "reports every double entry of a crowd without strict mode" },
    } do
        it(scene[3], function()
            local output = play(c, "door/" .. scene[1], scene[2], { env = { USHER_KEY = key }, seconds = 1200 })
            if os.getenv "USHER_DOOR_TICKETS" then print(output) end
        end)
    end
end)
