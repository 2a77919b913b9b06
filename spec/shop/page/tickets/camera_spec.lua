-- Labels: slow
-- Long form: USHER_CAMERA_TICKETS=50
--- Tests the door's camera, parties, re-entry and guest lists in a real browser.
local play = require "spec.shop.page.support.play"
local plugin_cluster = require "spec.support.plugin_cluster"

describe("the door of a festival", function()
    local c, key, root
    setup(function()
        c = plugin_cluster.new { n = 1, start = false, web = 'shop = { name = "Fern Festival" }',
            profile = 'users = { root = { password = "r", access = "admin" } }' }
        c:start(1)
        root = plugin_cluster.log_in(c, "root", "r")
        key = root("key", "create", "setup", "--access", "admin").key
        root("add-chart", "hall", [[{"rows":[{"row":"A","seats":50},{"row":"B","seats":50}],
            "areas":[{"name":"Field","capacity":200,"category":"field"}]}]])
        c.web = c.port
    end)
    after_each(function() root("set-reentry", "off") end)
    teardown(function() c:close() end)

    for _, scene in ipairs {
        { "online", "admits Usher's tickets and imported ones with the camera" },
        { "offline", "does so without a network, also after a reload" },
        { "handling", "counts a code in view once, rests while hidden, and explains a camera that fails" },
        { "party", "admits part of a party from a guest list, and a guest again, with and without a network" },
        { "weekend", "lets a guest of several dates back in by name, and shows the extras" },
        { "foyer", "serves all showings that are admitting now, and warns about an event on another day" },
    } do
        it(scene[2], function() play(c, "door/camera", scene[1], { env = { USHER_KEY = key }, seconds = 600 }) end)
    end
end)
