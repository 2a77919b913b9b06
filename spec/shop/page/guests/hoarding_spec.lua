-- Labels: slow
--- Tests the defenses against hoarding in a real browser: the plugin `confirm-email`, and the share of an address.
local cluster = require "spec.support.cluster"
local play = require "spec.shop.page.support.play"
local process = require "spec.support.process"
local theatre = require "spec.shop.page.support.theatre"

local POLICY = [[return policy { rulesets = { queued = { waiting_room = { opens = "-1d", rate = 10 } } } }]]

describe("a shop that limits hoarding", function()
    local c, relay
    setup(function()
        local port = cluster.free_port()
        c = theatre.open { n = 1, policy = POLICY, web = "guests = { share = 0.1, seats = 3 }",
            profile = ('mail = { from = "a@b.example", relay = "smtp://127.0.0.1:%d", tls = "none" }'):format(port) }
        relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(port) },
            { out = c.dir .. "/relay.out", err = c.dir .. "/relay.err" })
        relay:await_ready()
        theatre.show(c, "1", "Hamlet", "2086-01-08T19:30:00Z", '[{"row":"A","seats":12}]')
        theatre.install(c, "confirm-email")
        c:must(1, "add-event", "2", "1", "--rules", "queued", "--attributes", '{"start":"2090-01-01T19:30:00Z"}')
    end)
    teardown(function()
        relay:kill()
        c:close()
    end)

    it("sells to a guest who has entered the mailed code, up to the share of the address", function()
        play(c, "buyer/hoarding", "confirm", { env = { MAILS = c.dir .. "/relay.out" } })
    end)
    it("lets a guest join the waiting room after entering the mailed code", function()
        play(c, "buyer/hoarding", "join", { env = { MAILS = c.dir .. "/relay.out" } })
    end)
end)
