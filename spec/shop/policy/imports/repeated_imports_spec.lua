-- Labels: slow
-- Importing a newer export over an older one, and taking an import back.
local setup = require "spec.shop.policy.imports.imports_setup"

local ANN, BOB = setup.ANN, setup.BOB
local import, bookings, undo, order_of = setup.import, setup.bookings, setup.undo, setup.order_of
local reported, says = setup.reported, setup.says

local house
before_each(function() house = setup.open_house() end)

describe("an import that is repeated", function()
    before_each(function() bookings(ANN .. BOB) end)

    it("refuses a barcode as void once the old system has cancelled it, until it is valid again", function()
        local cancelled = ANN:gsub("paid", "refunded") .. BOB
        bookings(cancelled)
        house:refuses("scan 41 --event 1", { code = "DENIED" })
        house:refuses("ticket 41", { code = "DENIED" })
        bookings(ANN:gsub("1001,1,", "1001,2,") .. BOB)
        house:grants "ticket 41"
        bookings(ANN .. BOB, { elsewhere = "keep" })
        house:grants "scan 41 --event 1"
    end)

    it("refuses a barcode as void that is cancelled in the first export, until the import is taken back", function()
        local file = ANN:gsub("paid", "refunded", 1) .. BOB:gsub("1,A3", "2,A3"):gsub("paid", "cancelled")
            .. "7,1,A7,5,0042,Di,di@example.org,cancelled\n"
        undo "bookings"
        bookings(file, nil, true)
        house:refuses("scan 41 --event 1", { code = "NOTFOUND" })
        assert.same({ 1 }, bookings(file)["New entries"])
        house:refuses("scan 41 --event 1", { code = "DENIED" })
        house:refuses("scan bob-7 --event 2", { code = "DENIED" })
        house:grants "ticket 42"
        assert.equal(1, undo "bookings".removed)
        house:refuses("scan bob-7 --event 2", { code = "NOTFOUND" })
        bookings(file)
        bookings(ANN)
        house:grants "scan 41 --event 1"
    end)

    it("takes names that differ only in their spaces for one buyer", function()
        local rows = "8,1,B1,5,b1,Di Fox,,paid\n8,1,B2,5,b2,Di\u{a0} Fox,,paid\n"
        assert.same({ 1 }, bookings(rows)["New entries"])
    end)

    it("changes only the differences, and lets orders trade seats", function()
        local ann = order_of "41"
        assert.same({ 2 }, bookings(BOB .. ANN).Unchanged)
        local report = bookings(ANN .. BOB:gsub("paid", "refunded")
            .. "1003,1,A3,25.00,cy,Cy,cy@example.org,paid\n")
        assert.same({ { 1 }, { 1 }, { 1 }, { 3, 6750 }, ann },
            { report["New entries"], report.Removed, report.Unchanged, report["Tickets imported so far"],
                order_of "41" })
        house:refuses("scan bob-7 --event 1", { code = "DENIED" })
        local traded = ANN:gsub("A1", "A3") .. "1003,1,A1,25.00,cy,Cy,cy@example.org,paid\n"
        assert.same({ 2 }, bookings(traded, nil, true).Changed)
        assert.same({ 2 }, bookings(traded).Changed)
        assert.same({ "A3", "A1" }, { house:grants "ticket 41".seat, house:grants "ticket cy".seat })
        assert.same({ 6750, 0 }, { reported("sales", "ticket_prices"), reported("owed", "owed") })
    end)

    local function from(source, rows, set) return bookings(rows, set, false, { source = source }) end
    local CY = "1002,1,B1,25.00,cy-1,Cy,cy@example.org,paid\n"

    for _, source in ipairs { "agency", false } do
        it("tells another seller's order from one with its number, from the source " .. tostring(source), function()
            assert.is_nil(from(source or nil, (CY:gsub("paid", "cancelled"))).Removed)
            assert.same({ 1 }, from(source or nil, CY)["New entries"])
            assert.same({ 1 }, from(source or nil, (CY:gsub("B1", "B2"))).Changed)
            assert.same({ 1 }, bookings(ANN .. BOB:gsub("A3", "A4")).Changed)
            assert.same({ "A4", "B2" }, { house:grants "ticket bob-7".seat, house:grants "ticket cy-1".seat })
        end)
    end

    it("gives entries to the source that repeats them, and lets no other source end them", function()
        assert.same({ 2 }, from("web", ANN .. BOB).Unchanged)
        assert.same({ 1 }, from("agency", (CY:gsub("B1", "A3"))).Rejected)
        assert.is_nil(from("agency", "1002,1,B1,25.00,,,,paid\n", { missing = "remove" }).Removed)
        assert.same({ 1 }, from("web", ANN, { missing = "remove" }).Removed)
        assert.same({ "free", "booked" }, { house:status("A3", "1"), house:status("B1", "1") })
        import("gift-cards", "Code,Balance\n7,5", nil, false, { source = "web" })
        says(import("gift-cards", "Code,Balance\n7,9", nil, false, { source = "bar" }), "the source “web”")
    end)

    it("moves a ticket to its new date, also with a new barcode, unless it was used", function()
        local moved = ANN .. BOB:gsub("1,A3", "2,A3")
        says(bookings(moved, nil, true), "Bob, 1 A3). The file has: Bob, 2 A3")
        assert.same({ 1 }, bookings(moved)["Moved to another date"])
        house:refuses("scan bob-7 --event 1", { code = "DENIED" })
        local later = BOB:gsub("1,A3", "3,A3"):gsub("bob%-7", "bob-8") .. CY:gsub("1002,1", "7,2")
        house:grants "scan bob-7 --event 2"
        assert.same({ 1 }, bookings(later)["Kept as they are in Usher"])
        assert.equal("free", house:status("A3", "3"))
        house:grants "scan bob-7 --event 2 --undo"
        bookings(later)
        assert.same({ "free", "booked" }, { house:status("A3", "2"), house:status("A3", "3") })
    end)

    it("asks about a barcode that is valid at an event which the file lacks", function()
        local moved = BOB:gsub("1,A3", "2,A3")
        assert.is_false(bookings(moved).written)
        bookings(moved, { elsewhere = "remove" })
        says(bookings(BOB), "imported for event 2")
        bookings(BOB, { elsewhere = "keep" })
        assert.same({ "booked", "booked" }, { house:status("A3", "1"), house:status("A3", "2") })
    end)

    it("keeps an order whose new seats are taken", function()
        house:grants "book 1 cy A8"
        assert.same({ 1 }, bookings(ANN .. BOB:gsub("A3", "A8")).Rejected)
        assert.equal("A3", house:grants "scan bob-7 --event 1".ticket.seat)
    end)

    it("removes what the file lacks only on request, and only at the file's events", function()
        bookings "2001,2,A1,30.00,di,Di,di@example.org,paid\n"
        local preview = bookings(ANN:gsub("A2", "A5"), nil, true)
        assert.matches("2: Changed: order %w+ %(1001, Ann, 1 A1, A2%)", preview.text)
        assert.matches("not in this file: order %w+ %(1002, Bob, 1 A3%)", preview.text)
        says(bookings(ANN), "Entries of earlier imports that this file lacks: 1")
        assert.same({ 1 }, bookings(ANN, { missing = "remove" }).Removed)
        assert.same({ "free", "booked" }, { house:status("A3", "1"), house:status("A1", "2") })
    end)

    for name, change in pairs {
        scanned = "scan bob-7 --event 1", admitted = "admit ORDER", reissued = "reissue ORDER",
        given = "give ORDER cy", cancelled = "cancel ORDER", erased = "forget CUSTOMER",
        ["charged back"] = "refund ORDER 100 --method card --reference re_128", annotated = "add-note ORDER hello",
    } do
        it("neither overwrites nor takes back an order that was " .. name, function()
            local id = order_of "bob-7"
            house:grants((change:gsub("ORDER", id):gsub("CUSTOMER", house:grants("order " .. id).customer)))
            local function shown()
                local order = house:grants("order " .. id)
                order.index = nil
                return order
            end
            local before = shown()
            assert.same({ 1 }, bookings(ANN .. BOB:gsub("A3", "A4"))["Kept as they are in Usher"])
            local undone = undo "bookings"
            assert.same({ 1, 1, before }, { undone.removed, undone.kept, shown() })
        end)
    end

    it("leaves nothing behind when it is taken back, and can then be made again", function()
        local id = order_of "41"
        house:grants "scan 41 --event 1"
        house:grants "scan 41 --event 1 --undo"
        assert.same({ 0, 2 }, { undo("bookings", "2").removed, undo("bookings", "1").removed })
        house:refuses("order " .. id, { code = "NOTFOUND" })
        house:refuses("ticket 41", { code = "NOTFOUND" })
        assert.same({ 0, 0 }, { house:count("booked", "1"), reported("sales", "ticket_prices") })
        assert.same({ 2 }, bookings(ANN .. BOB)["New entries"])
    end)
end)

it("lets a plugin take back only the orders that it has imported", function()
    house:install { ["plugin.lua"] = [[return plugin { name = "thief", needs = { tx = { "import" } },
        commands = require("usher.imports").commands { name = "loot", title = "Loot", unit = "Orders",
            fields = { { "order" } }, add = function(tx, id) return tx:order(id) end,
            entries = function(rows) return { { id = "1", line = 2, value = rows[1].order } } end } }]] }
    says(import("loot", "Order\n" .. house:grants "book 1 cy A1".order), "must return its imported order")
    assert.equal(0, undo "loot".removed)
end)
