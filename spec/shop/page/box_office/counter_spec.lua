-- Labels: slow first
--- Tests the counter, the door's payments and the customer pages in a real browser.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local play = require "spec.shop.page.support.play"
local process = require "spec.support.process"
local theatre = require "spec.shop.page.support.theatre"

local POLICY = [[
local rules = require "usher.rules"
return policy {
    name = "playhouse",
    price = rules.price_zones { stalls = { 4200, child = 2100 }, balcony = { 2500, child = 1200 } },
    charges = { { text = "Booking fee", per = "ticket", price = 150 } },
    codes = { SPRING = { kind = "voucher", percent = 10 } },
    rules = { rule { name = "camera", message = "SEAT is kept for the camera", hint = "offer row B instead",
        seat = function(_, _, seat) return seat.label ~= "Stalls-C1" end } },
    rulesets = { dinner = { questions = {
        { "meal", { "fish", "tofu" }, per = "ticket", label = "Meal", required = true } } } },
}
]]

local SCENES = {
    { "sells", "sells by card and as a comp, with questions and a code, and corrects a name" },
    { "reserves", "reserves on the phone, and the door collects the payment" },
    { "exchanges", "exchanges tickets to another date, and collects or refunds the difference" },
    { "refunds", "refunds in cash what a removed gift card has paid" },
    { "binds", "records only the amounts that it has shown" },
    { "uncancel", "takes back a cancellation, or says why it cannot" },
    { "more", "makes the rarer changes, each with its amounts and a reason" },
    { "overrides", "shows a rule's hint on a phone, and lets only a manager override it" },
    { "keeps", "keeps and sells house seats, closes online sales, and adds a name to the waiting list" },
    { "finds", "finds customers however they are spelled, and erases them" },
    { "pages", "loads long lists of events and orders page by page" },
}

local function add_hall(c)
    local rows = {}
    for _, section in ipairs { "Stalls", "Balcony" } do
        for name in (section == "Stalls" and "ABCDEF" or "AB"):gmatch "." do
            rows[#rows + 1] = { row = name, seats = 16, section = section, category = section:lower() }
        end
    end
    c:must(1, "add-chart", "hall", json.encode(rows))
end

describe("the counter", function()
    local c, relay
    setup(function()
        local port = cluster.free_port()
        c = theatre.open { n = 1, policy = POLICY, profile = ([[
            mail = { from = "tickets@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }]]):format(port) }
        relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(port) },
            { out = c.dir .. "/relay.out", err = c.dir .. "/relay.err" })
        add_hall(c)
    end)
    teardown(function()
        relay:terminate()
        relay:wait(10)
        c:close()
    end)

    for _, scene in ipairs(SCENES) do
        it(scene[2], function() play(c, "staff/desk", scene[1], { seconds = 300 }) end)
    end

    it("asks for no money that a gift card or a provider takes care of", function()
        theatre.install(c, "test-pay")
        play(c, "staff/desk", "settles", { seconds = 300 })
    end)

    it("mails the tickets of a hold that is paid, and resends them", function()
        theatre.install(c, "mail")
        play(c, "staff/desk", "resends", { seconds = 300 })
        process.wait_for("the tickets are mailed twice", 60, function()
            return select(2, relay:output():gsub('"recipients": ?%["rita@example.org"', "")) == 2, relay:output()
        end)
    end)

    it("offers to correct a tax only on a bill that has a wrong one", function()
        local own = theatre.open { n = 1, policy = require "spec.support.wrong_taxes" }
        finally(function() own:close() end)
        add_hall(own)
        play(own, "staff/desk", "taxes", { seconds = 300 })
    end)

    it("offers the options of wrappers when staff cancel, and shows what they cost", function()
        local own = theatre.open { n = 1, policy = POLICY }
        finally(function() own:close() end)
        add_hall(own)
        play(own, "staff/desk", "wraps", { seconds = 300 })
    end)

    it("shows the fee of the policy's terms when staff cancel, and lets a manager override their deadline", function()
        local own = theatre.open { n = 1, policy = POLICY }
        finally(function() own:close() end)
        add_hall(own)
        play(own, "staff/desk", "terms", { seconds = 300 })
    end)

    it("erases a person with more orders than it lists, and nobody else", function()
        play(c, "staff/desk", "erasesRegular", { seconds = 300 })
    end)
end)
