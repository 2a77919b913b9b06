-- Labels: slow
--- Follows a buyer in a real browser from the programme to a paid ticket, through the mail, and to the door.
local cjson = require "cjson"
local cluster = require "spec.support.cluster"
local play = require "spec.shop.page.support.play"
local process = require "spec.support.process"
local realistic = require "spec.support.realistic"
local theatre = require "spec.shop.page.support.theatre"

describe("a shop with payments, mail and self-service", function()
    local c, relay
    local title, buyer = realistic.title(), realistic.name()

    --- Waits for the n-th message to an address, and returns it as the relay parsed it.
    local function wait_for_mail(address, n)
        return process.wait_for("mail to " .. address, 60, function()
            local found = {}
            for line in relay:output():gmatch "({[^\n]+)\n" do
                local mail = cjson.decode(line)
                if mail.recipients[1] == address then found[#found + 1] = mail end
            end
            return found[n or 1], c:logs()
        end)
    end

    local function part_of(mail, type)
        for _, part in ipairs(mail.parts) do
            if part.type == type then return part.content end
        end
    end

    local function private_link(mail) return assert(part_of(mail, "text/plain"):match "http%S+/orders/%S+") end

    setup(function()
        local port = cluster.free_port()
        c = theatre.open { n = 1, policy = "return policy { price = function() return 2500 end }", own_url = true,
            profile = ([[plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } },
                mail = { from = "tickets@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }]])
                :format(port) }
        relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(port) },
            { out = c.dir .. "/relay.out", err = c.dir .. "/relay.err" })
        relay:await_ready()
        theatre.show(c, "1", title, "2086-01-08T19:30:00Z", '[{"row":"A","seats":12}]')
        theatre.show(c, "2", title, "2086-01-09T19:30:00Z", '[{"row":"A","seats":12}]')
        theatre.show(c, "3", "Recital", "2086-01-10T19:30:00Z", '[{"row":"A","seats":2}]')
        theatre.show(c, "4", "Solo", "2086-01-11T19:30:00Z", '[{"row":"A","seats":1}]')
        theatre.install(c, "self-service", "--set", "change_fee=300")
        theatre.install(c, "mail")
        theatre.install(c, "test-pay")
    end)
    teardown(function()
        relay:kill()
        relay:wait(10)
        c:close()
    end)

    it("mails a paid ticket whose QR code admits once, and mails it again on request", function()
        play(c, "buyer/mailed", "purchase", { env = { TITLE = title, BUYER = buyer } })
        local text = part_of(wait_for_mail "ann@example.com", "text/plain")
        for _, part in ipairs { title, buyer, c.shop_url } do assert.matches(part, text, 1, true) end
        local png = part_of(wait_for_mail "ann@example.com", "image/png")
        wait_for_mail("ann@example.com", 2)
        cluster.write(c.dir .. "/qr.png", (png:gsub("..", function(hex) return string.char(tonumber(hex, 16)) end)))
        local _, decoded = process.run { "zbarimg", "-q", "--raw", "--nodbus", c.dir .. "/qr.png" }
        local code = assert(decoded:match "/t/(%S+)", decoded)
        local event = c:must(1, "ticket", code).event
        assert.equal("A1", c:must(1, "scan", code, "--event", event).ticket.seat)
        assert.matches("CONFLICT", select(2, pcall(c.must, c, 1, "scan", code, "--event", event)))
    end)

    it("mails a waiting list offer, which the buyer pays on another device", function()
        local sold = c:must(1, "book", "3", "zoe", "A1..A2").order
        play(c, "buyer/mailed", "wait")
        c:must(1, "cancel", sold)
        play(c, "buyer/mailed", "accept", { env = { LINK = private_link(wait_for_mail "bob@example.com") } })
    end)

    it("lets a buyer change the date, pay the fee, and cancel", function() play(c, "buyer/mailed", "selfService") end)

    it("tells a seller that the tickets are on offer", function() play(c, "buyer/mailed", "resale") end)
end)

it("a buyer is asked again if the new seat is taken, and is told of a cancelled date and its refund", function()
    local c = theatre.open { n = 1, mail = true, policy = "return policy { price = function() return 2500 end }" }
    finally(function() c:close() end)
    theatre.show(c, "1", "Storm", "2086-01-08T19:30:00Z", "A 1-9")
    theatre.show(c, "2", "Storm", "2086-01-09T19:30:00Z", "A 1-9")
    theatre.install(c, "self-service")
    theatre.install(c, "test-pay")
    play(c, "buyer/mailed", "calledOff", { seconds = 240 })
end)
