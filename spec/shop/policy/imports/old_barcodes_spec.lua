-- Labels: slow
-- The barcodes of imported tickets, at the door and after changes.
local setup = require "spec.shop.policy.imports.imports_setup"

local GUEST, ANN, BOB = setup.GUEST, setup.ANN, setup.BOB
local import, bookings, undo, order_of = setup.import, setup.bookings, setup.undo, setup.order_of
local reported, hash, sync, offline_door = setup.reported, setup.hash, setup.sync, setup.offline_door
local says = setup.says

local house
before_each(function() house = setup.open_house() end)

describe("an import gives an old barcode that", function()
    before_each(function() says(bookings(ANN .. BOB), "Barcodes that are easy to guess: 3") end)

    it("follows its ticket into another hall", function()
        house:grants "add-chart studio 'K 1-8'"
        house:grants "change-hall 1 studio"
        assert.equal("valid", offline_door() "42")
        assert.equal("K2", house:grants "scan 0042 --event 1".ticket.seat)
    end)

    it("admits once, at its own event, and tells a guest nothing", function()
        house:refuses("scan 0041", { code = "BADARG" })
        house:refuses("scan 0041 --event 2", { code = "NOTFOUND" })
        house:as { guest = GUEST }:refuses("ticket 0041", { code = "NOPERM" })
        house:as { guest = GUEST, access = "operator" }:refuses("ticket 0041", { code = "NOTFOUND" })
        house:as { access = "client" }:refuses("scan 0041 --event 1", { code = "NOPERM" })
        assert.equal("A1", house:as { staff_role = "door" }:grants "scan 41 --event 1".ticket.seat)
        house:refuses("scan 0041 --event 1", { code = "CONFLICT" })
        local own = house:grants("tickets " .. order_of "0041").tickets
        house:refuses("scan --event=1 " .. own[1].code, { code = "CONFLICT" })
        house:grants("scan --event=1 " .. own[2].code)
        house:refuses("scan 0042 --event 1", { code = "CONFLICT" })
        house:grants "scan 0042 --event 1 --undo"
        house:grants "scan 0042 --event 1"
        house:grants "scan BOB-7 --event 1"
    end)

    it("follows a split and a move, and is voided by give, reissue, a cancellation and another date", function()
        local part = house:grants(("split %s A2"):format(order_of "42")).orders[2].order
        house:grants(("move %s A2 B2"):format(part))
        assert.equal("B2", house:grants "ticket 42".seat)
        house:grants(("give %s cy"):format(part))
        house:grants("reissue " .. order_of "41")
        house:grants(("move %s A3 2:A3"):format(order_of "bob-7"))
        for _, line in ipairs { "41 --event 1", "42 --event 1", "bob-7 --event 1", "bob-7 --event 2" } do
            house:refuses("scan " .. line, { code = "DENIED" })
        end
        assert.same({ 2 }, bookings(ANN .. BOB).Unchanged)
        house:refuses("scan 41 --event 1", { code = "DENIED" })
    end)

    for _, move in ipairs { "move %s %s:A3 %s:A3", "move-free %s %s:A3 %s:A3 --reason test" } do
        it("stays void when `" .. move:match "%S+" .. "` takes its ticket to another date and back", function()
            local id = order_of "bob-7"
            house:grants(move:format(id, 1, 2))
            house:grants(move:format(id, 2, 1))
            house:refuses("scan bob-7 --event 1", { code = "DENIED" })
            assert.equal("void", offline_door() "BOB-7")
            house:grants "scan 41 --event 1"
        end)
    end

    it("stays void after two swaps, and leaves the other tickets that share it", function()
        bookings "5,1,B1,1,pair,Di,di@example.org,paid\n5,1,B2,1,pair,Di,di@example.org,paid\n"
        local id, other = order_of "pair", house:grants "book 2 cy B1".order
        house:grants(("swap %s 1:B1 %s 2:B1 --override test"):format(id, other))
        house:grants(("swap %s 2:B1 %s 1:B1 --override test"):format(id, other))
        house:grants "scan pair --event 1"
        house:refuses("scan pair --event 1", { code = "CONFLICT" })
    end)

    for _, line in ipairs { "remove-event 1 --cancel-orders", "cancel-orders 1" } do
        it("is voided by a later export although `" .. line .. "` was undone twice", function()
            house:grants(("move %s A1 B1 --override test"):format(order_of "41"))
            for _ = 1, 2 do
                house:grants(line)
                house:advance "1m"
                house:grants "restore-event 1"
            end
            assert.same({ 2 }, bookings(ANN .. BOB).Unchanged)
            says(bookings(((ANN .. BOB):gsub("paid", "cancelled"))), order_of "41") -- It was changed in Usher.
            house:refuses("scan bob-7 --event 1", { code = "DENIED" })
            house:grants "scan 41 --event 1"
        end)
    end

    it("is named although it was cancelled here before its event was removed and restored", function()
        local id = order_of "bob-7"
        house:grants("cancel " .. id)
        house:grants "remove-event 1 --cancel-orders"
        house:grants "restore-event 1"
        says(bookings(ANN .. BOB:gsub("paid", "cancelled")), id)
    end)

    it("ends with a cancelled event, and returns with it", function()
        house:grants "cancel-orders 1"
        assert.is_nil(house:run "scan 41 --event 1")
        says(bookings("5,1,A8,1,x,Di,di@example.org,paid\n"), "event 1 has been called off")
        house:grants "restore-event 1"
        house:grants "scan 41 --event 1"
        assert.equal(0, reported("tax", "revenue"))
    end)

    it("can be imported again after its event was removed and added again", function()
        house:grants "remove-event 1 --cancel-orders --now"
        house:grants [[add-event 1 '[{"row":"A","seats":8}]' --currency EUR]]
        assert.same({ 2 }, bookings(ANN .. BOB)["New entries"])
        house:grants "scan 41 --event 1"
    end)

    it("admits a number that the file has with spaces", function()
        bookings "5,1,A8,1,4 001 882 731,Di,di@example.org,paid\n"
        house:grants "scan 4001882731 --event 1"
        house:refuses({ "scan", "4 001 882 731", "--event", "1" }, { code = "CONFLICT" })
    end)

    it("is one of several in a cell, whatever separates them", function()
        local file = 'Order,Event,Seats,Total,Barcode\n9,2,A1 A2,10,"%s"\n'
        for _, mark in ipairs { "|", " | ", "/", " + ", "; ", " ", "\n" } do
            import("bookings", file:format("7311" .. mark .. "5482"))
            assert.equal("A2", house:grants "ticket 5482".seat)
            undo("bookings", "2")
        end
        says(import("bookings", file:format "71|72|73"), "has 3 barcodes")
        import("bookings", file:format "27/5482")
        for _ = 1, 2 do house:grants "scan 27/5482 --event 2" end
    end)

    it("admits as many people as it has tickets", function()
        import("bookings", "Event,Section,Quantity,Price,Barcode,Checked in\n1,Pit,2,10,g,no\n1,Pit,1,5,h,yes\n")
        for _ = 1, 2 do house:grants "scan g --event 1" end
        for _, code in ipairs { "g", "h" } do
            house:refuses(("scan %s --event 1"):format(code), { code = "CONFLICT" })
        end
    end)

    it("is on the list of an offline door, whose orders no import replaces", function()
        sync "join"
        local ticket = sync "list".orders[1].tickets[1]
        assert.equal(hash "old:41", ticket.old)
        says(bookings(ANN .. BOB:gsub("A3", "A4")), "the door 'north' may have admitted it offline")
        sync("upload", ticket.hash .. "@" .. house.now)
        house:refuses("scan 41 --event 1", { code = "CONFLICT" })
        house:grants("reissue " .. order_of "41")
        assert.is_nil(sync "list".orders[1].tickets[1].old)
    end)

    it("is void on the list of an offline door, whoever has cancelled it", function()
        local cancelled = {}
        for i = 1, 600 do cancelled[i] = ("c%d,1,A8,5,gone-%d,,,cancelled\n"):format(i, i) end
        bookings(ANN .. BOB .. table.concat(cancelled))
        house:grants(("cancel %s A2"):format(order_of "41"))
        house:grants("reissue " .. order_of "bob-7")
        local verdict = offline_door()
        assert.same({ "valid", "void", "void" }, { verdict "41", verdict "42", verdict "BOB-7" })
        for i = 1, 600 do assert.equal("void", verdict("GONE-" .. i)) end
        assert.is_nil(verdict "43")
    end)
end)
