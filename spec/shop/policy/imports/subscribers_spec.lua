-- Labels: slow
-- Importing subscribers.
local setup = require "spec.shop.policy.imports.imports_setup"

local import, undo, order_of, reported = setup.import, setup.undo, setup.order_of, setup.reported
local offline_door, says = setup.offline_door, setup.says

local house
before_each(function() house = setup.open_house() end)

describe("an import of subscribers", function()
    local FILE = "Series,Number,Name,Email,Row,Seat,Price,Barcode,Subscriber since\n"
        .. "Spring,1,Ann,ann@example.org,A,1,60.01,card-1,2009-05-01\nSpring,1,Ann,,A,2,60.00,card-2,2009-05-01\n"
        .. "spring,2,Bob,bob@example.org,B,1,60.00,card-3,2021-05-01\n"
    before_each(function()
        house:install "lua/plugins/subscriptions"
        house:grants "set-series s26 Spring 70 1 2"
        house:grants "set-series a26 Autumn 70 3 4"
        assert.same({ 6, 18001 }, import("subscribers", FILE)["Tickets imported so far"])
    end)

    it("books their seats on all dates, where the old card admits once each", function()
        for date = 1, 2 do
            assert.equal("A2", house:grants("scan card-2 --event " .. date).ticket.seat)
            house:refuses("scan card-2 --event " .. date, { code = "CONFLICT" })
        end
        house:refuses("scan card-2 --event 3", { code = "NOTFOUND" })
        assert.same({ 1, 1 }, { undo "subscribers".removed, #house:records("subscriptions", "subscription") })
        assert.same({ 0, 0 }, { reported("takings", "received"), #house:jobs() })
    end)

    it("puts their cards on the list of an offline door, and refuses a cancelled one as void", function()
        local file = FILE:gsub("\n", ",active\n"):gsub("since,active", "since,Status")
        import("subscribers", file .. "Spring,3,Cy,,B,2,60.00,card-4,,cancelled\n")
        for date = 1, 2 do house:refuses("scan card-4 --event " .. date, { code = "DENIED" }) end
        local verdict = offline_door()
        assert.same({ "valid", "valid", "void" }, { verdict "CARD-1", verdict "CARD-3", verdict "CARD-4" })
    end)

    it("changes, misses and removes them in a newer export", function()
        house:install "lua/plugins/members"
        local moved = FILE:gsub("B,1,60.00", "B,2,50.00")
        assert.matches("4: Changed: order %w+ %(2, Bob, 1 B1, B1%)", import("subscribers", moved, nil, true).text)
        assert.same({ 6, 17001 }, import("subscribers", moved)["Tickets imported so far"])
        assert.equal("B2", house:grants "ticket card-3 --event 2".seat)
        local without = FILE:gsub("spring,2.*", "")
        says(import("subscribers", without, nil, true), "not in this file: order ")
        assert.same({ 1 }, import("subscribers", without, { missing = "remove" }).Removed)
        assert.same({ "free", 1 }, { house:status("B2", "2"), #house:records("subscriptions", "subscription") })
        assert.equal(1, undo "subscribers".removed)
        assert.same({ {}, {} }, { house:records("subscriptions", "subscription"), house:records("members", "use") })
    end)

    it("stops if two people share a number, or if the file has another series than is set", function()
        says(import("subscribers", (FILE:gsub("spring,2", "spring,1"))), "4: Line 2 has “1” too")
        says(import("subscribers", (FILE:gsub("spring", "Spring")), { series = "a26" }), "another series")
    end)

    it("names their series in the mails about a cancellation and a refund", function()
        house:install "lua/plugins/mail"
        local order = order_of "card-3"
        for _, line in ipairs { "cancel %s", "refund %s --method transfer" } do
            house:grants(line:format(order))
            house:advance "10m"
        end
        assert.equal(2, #house:sent_mail())
        for _, mail in ipairs(house:sent_mail()) do assert.matches("Spring", mail.subject) end
    end)

    it("takes standing places and ticket types, which a renewal keeps", function()
        for _, line in ipairs { "s26 Spring %s 1 2", "a26 Autumn %s 3 4" } do
            house:grants("set-series " .. line:format "'default=70; default/child=20'")
        end
        import("subscribers", "Series,Number,Name,Section,Ticket type,Quantity,Total,Barcode\n"
            .. "Spring,7,Di,Pit,Child,2,40.00,kids\nSpring,7,Di,Pit,Adult,1,70.00,di\n")
        assert.same({ seat = "PIT", type = "child" }, house:grants "scan kids --event 2".ticket)
        house:grants "open-renewal a26 s26 2026-05-31"
        house:run_jobs()
        assert.equal(11000, house:grants("subscription " .. order_of "di").next.price)
    end)

    it("records whose standing ticket is whose", function()
        import("subscribers", "Series,Number,Name,Section,Price,Barcode\n"
            .. "Spring,7,Di,Pit,70,di\nSpring,7,Di,Pit,70,ed\n")
        local order = order_of "di"
        local function code_of(line)
            return house:grants("tickets " .. order).tickets[house:grants(line).position].code
        end
        house:refuses({ "cancel", order, "di" }, { message = "several tickets of the order have this barcode" })
        house:grants { "cancel", order, code_of "ticket di --event 1" }
        house:grants { "cancel-subscriber", order, code_of "ticket di --event 2" }
        for date = 1, 2 do house:grants("scan ed --event " .. date) end
    end)

    it("gives them the right to renew, with their seniority", function()
        house:grants "open-renewal a26 s26 2026-05-31"
        house:run_jobs()
        local claims = house:records("subscriptions", "claim")
        table.sort(claims, function(a, b) return a.since < b.since end)
        assert.same({ "A1 A2", "2009", "B1" },
            { claims[1].seats, os.date("!%Y", claims[1].since // 1000), claims[2].seats })
        assert.equal("blocked", house:status("A1", "3"))
        assert.equal(2, undo "subscribers".kept)
    end)
end)
