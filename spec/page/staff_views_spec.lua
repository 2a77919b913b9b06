--- Tests the remaining box office tasks, and the accessibility of every view, in a real browser.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local uv = require "luv"
local play = require "spec.page.support.play"
local theatre = require "spec.page.support.theatre"

local POLICY = [[
local rules = require "usher.rules"
return policy { name = "playhouse", hold_ttl = "10m", price = rules.price_zones { default = { 3000, child = 1500 } } }
]]

local SCENES = {
    { "counter", "blocks", "block and unblock seats, and report a selected seat that was sold elsewhere" },
    { "door", "scans", "accept input from a handheld scanner and explain rejected tickets" },
    { "door", "finds", "find an order by name, email address, customer, seat, ID and QR code" },
    { "payments", "collects", "collect a balance and record a refund" },
    { "payments", "restores", "restore a removed event with its bookings" },
    { "payments", "disputes", "show disputed payments and those in test mode" },
    { "papers", "names", "keep names as plain text on the page, on tickets and in CSV files" },
    { "papers", "list", "print the door list" },
    { "plans", "json", "preview a JSON plan and create an event from an existing chart" },
    { "rules", "ready", "add common rules to the policy" },
    { "cluster", "leads", "transfer leadership" },
    { "looks", "everywhere", "pass axe-core in light and dark mode" },
}

describe("the box office views", function()
    local c
    setup(function()
        c = theatre.open { policy = POLICY }
        c:must(1, "add-chart", "hall", "A 1-10\nB 1-10\nC 1-10\nD 1-10")
    end)
    teardown(function() c:close() end)

    for _, scene in ipairs(SCENES) do
        it(scene[3], function() play(c, "staff/" .. scene[1], scene[2], { seconds = 300 }) end)
    end

    it("require a password or an API key if the profile has users", function()
        local locked = theatre.open { n = 1, policy = POLICY, profile = [[secret = "only a test", users = {
            mara = { password = "open sesame", access = "admin" },
            eve = { password = "no staff", access = "client" } }]] }
        finally(function() locked:close() end)
        play(locked, "staff/cluster", "logs_in", { seconds = 300 })
    end)

    it("rehearse and deploy a three-line policy on a fresh demo", function()
        local dir, port, web = cluster.directory(), cluster.free_port(3), cluster.free_port(3)
        cluster.write(dir .. "/config.lua", ([[return { default = {
            nodes = { "localhost:%d", "localhost:%d", "localhost:%d" }, data = %q,
            web = { listen = "localhost:%d", files = "src/page" } } }]]):format(port, port + 1, port + 2, dir, web))
        -- The demo exits when its standard input closes, so a FIFO keeps that open.
        os.execute(("mkfifo %s/keyboard"):format(dir))
        local keyboard = assert(uv.fs_open(dir .. "/keyboard", "r+", 0))
        local demo = process.start({ cluster.usher, "demo", "--file", dir .. "/config.lua" },
            { out = dir .. "/demo.log", stdin = dir .. "/keyboard" })
        finally(function()
            uv.fs_close(keyboard)
            demo:terminate()
            demo:wait(20)
        end)
        -- The nodes serve pages while the demo still installs plugins and adds events. The greeting comes after that.
        process.wait_for("the demo's greeting", 120, function()
            return demo:output():find("The shop is at", 1, true), demo:output()
        end)
        local nodes = { n = 3, web = web, dir = dir, nodes = {}, logs = function() return demo:output() end }
        play(nodes, "staff/rules", "demo", { seconds = 300 })
    end)
end)
