-- Tests the commands behind doors that work offline. spec/shop/page/tickets/offline_door_spec.lua tests the devices.
local crypto = require "usher.crypto"
local json = require "cjson"
local test = require "usher.test"

local HALL = [[{"rows":[{"section":"Stalls","row":"A","seats":6},{"section":"Circle","row":"B","seats":6}],
    "areas":[{"name":"PIT","capacity":2000}]}]]

describe("doors that work offline", function()
    local house, order, codes
    local function secret(door) return door:rep(16) end
    local function hash(code) return crypto.hex(crypto.sha256((code:gsub("-", "")))):sub(1, 20) end
    local function sync(door, ...) return { "sync-door", "e", door, secret(door), ... } end
    local function scan(code, door) return { "scan", code, "--door", door, "--device", secret(door) } end
    local function upload(door, code) return house:grants(sync(door, "upload", hash(code) .. "@1000")) end
    local function conflicts() return house:grants "door-conflicts e" end
    local function codes_of(id)
        local list = {}
        for i, ticket in ipairs(house:grants { "tickets", id }.tickets) do list[i] = ticket.code end
        return list
    end
    local function start(...)
        for _, door in ipairs { ... } do
            house:grants(sync(door, "join"), { active = true })
            house:grants(sync(door, "list"))
        end
    end

    before_each(function()
        house = test.house { policy = "return policy {}", rows = { "A: .." } }
        house:grants { "add-event", "e", HALL }
        order = house:grants("book e annabel A1 A2").order
        codes = codes_of(order)
    end)

    it("list hashes, and no code, order ID or customer", function()
        start "north"
        local page = house:grants(sync("north", "list"))
        assert.same({ { hash = hash(codes[1]), seat = "A1" }, { hash = hash(codes[2]), seat = "A2" } },
            page.orders[1].tickets)
        for _, text in ipairs { order, "annabel" } do assert.is_nil(json.encode(page):find(text, 1, true)) end
    end)

    describe("with the setting for re-entry", function()
        local function offline(door, code, at)
            house:grants(sync(door, "upload", ("%s@%d"):format(hash(code), at)))
        end

        it("admit a used ticket again after the wait, and count its holder once", function()
            house:grants("reentry", { allowed = false })
            house:grants("set-reentry on --minutes 10", { allowed = true, minutes = 10 })
            house:grants { "admit", order }
            house:advance "9m"
            house:refuses({ "scan", codes[1] }, { reason = "already_admitted" })
            house:advance "1m"
            house:grants({ "scan", codes[1] }, { reentry = true, admitted = 2 })
            house:refuses({ "scan", codes[1] }, { reason = "already_admitted" })
            house:grants("set-reentry off", { allowed = false })
            house:refuses({ "scan", codes[2] }, { reason = "already_admitted" })
            for _, words in ipairs { "off --minutes 1", "on --minutes -1", "on --minutes 1441" } do
                house:refuses("set-reentry " .. words, { code = "BADARG" })
            end
        end)

        it("report only the entries that came too soon, in whichever order they arrive", function()
            house:grants "set-reentry on --minutes 10"
            start("north", "south")
            local begin = house:grants(sync("north", "list"), { reentry_ms = 600000 }).now
            house:advance "1h"
            for _ = 1, 2 do
                offline("south", codes[1], begin + 600000)
                offline("north", codes[1], begin)
            end
            assert.same({}, conflicts())
            assert.equal("south", house:grants { "admissions", "e" }[1].seats[1].door)
            offline("north", codes[1], begin + 900000)
            assert.equal("double", conflicts()[1].kind)
        end)
    end)

    it("count no part of a party themselves if the policy's `admit` lacks --tap", function()
        start "north"
        for option, takes_counts in pairs { door = false, tap = true } do
            house:deploy(([[return policy { commands = { command { name = "admit",
                args = { { "order", "order" } }, options = { { %q, "string" } }, run = function() end } } }]])
                :format(option))
            assert.equal(takes_counts or nil, house:grants(sync("north", "list")).takes_counts)
        end
    end)

    it("admit and undo a part of a party, once however often the device sends that", function()
        local party = house:grants "book e choir PIT*4".order
        local own = codes_of(party)
        start("north", "south")
        local now = house:grants(sync("north", "list"), { takes_counts = true }).now
        house:advance "1m"
        local function send(door, ...)
            local list = {}
            for i, step in ipairs { ... } do
                now = now + 1
                list[i] = ("%s@%d%s"):format(hash(own[step[1]]), now, step[2])
            end
            for _ = 1, 2 do house:grants(sync(door, "upload", table.unpack(list))) end
            return house:grants { "admissions", "e", "--order", party }[1].admitted
        end
        assert.equal(2, send("north", { 1, "*" }, { 2, "*" }, { 3, "*" }, { 3, "-" }))
        assert.is_true(house:grants(sync("north", "list")).orders[2].tickets[1].by_name)
        assert.equal(2, send("south", { 2, "-" }))
        assert.equal(3, send("south", { 1, "" }, { 1, "-" }, { 1, "" }))
        assert.same({}, conflicts())
        assert.equal(4, send("south", { 3, "*" }, { 4, "*" }))
        assert.equal(1, #conflicts())
    end)

    it("count a change once that a device has sent online and then made offline, whichever arrives first", function()
        local party = house:grants "book e choir PIT*6".order
        local own = codes_of(party)
        house:refuses({ "admit", party, "--tap", "1", "--device", secret "north" }, { code = "BADARG" })
        start "north"
        local now = house:grants(sync("north", "list")).now
        house:advance "1m"
        local function online(tap, ...)
            return house:grants { "admit", party, "PIT*2", "--door", "north", "--device", secret "north",
                "--tap", tostring(now + tap), ... }.admitted
        end
        local function offline(tap, mark, first, second)
            local function entry(position, i) return ("%s@%d%s"):format(hash(own[position]), now + tap + i, mark) end
            house:grants(sync("north", "upload", entry(first, 0), entry(second, 1)))
            return house:grants { "admissions", "e", "--order", party }[1].admitted
        end
        assert.same({ 2, 2 }, { online(10), (offline(10, "*", 1, 2)) })
        assert.same({ 4, 4 }, { offline(20, "*", 3, 4), (online(20)) })
        assert.same({ 2, 2 }, { offline(30, "-", 4, 3), (online(30, "--undo")) })
        assert.same({}, conflicts())
    end)

    it("show each ticket's gate, which stays once it is listed", function()
        assert.is_nil(house:grants { "ticket", codes[1] }.gate)
        house:grants "set-gates e north=Stalls south"
        house:grants({ "ticket", codes_of(house:grants "book e bob B6".order)[1] }, { gate = "south" })
        start "north"
        house:grants { "move", order, "A1", "B1" }
        house:grants { "move", order, "A2", "B2" }
        assert.equal("north", house:grants { "tickets", order }.tickets[2].gate)
    end)

    it("return with a restored event, but do not pass to a new one with its ID", function()
        house:grants "set-gates e north"
        start "north"
        house:grants { "reissue", order }
        upload("north", codes[1])
        house:play "remove-event e --cancel-orders\nrestore-event e"
        house:grants("doors e", { strict = true, conflicts = 1 })
        house:grants "remove-event e --cancel-orders"
        house:grants { "add-event", "e", HALL }
        assert.same({ {}, {} }, { house:grants("doors e", { strict = false, conflicts = 0 }).doors, conflicts() })
    end)

    it("list an order again after each change that matters at the door", function()
        order = house:grants("book e bob A3 --set-price 900 --unpaid").order
        start "north"
        local function after(command)
            house:advance "1m"
            local since = ("%d"):format(house:grants(sync("north", "list")).now)
            house:grants(command)
            local orders = house:grants(sync("north", "list", "--since", since)).orders
            assert.equal(1, #orders, command[1])
            return orders[1]
        end
        assert.equal(500, after { "pay", order, "400", "--method", "cash" }.balance)
        assert.equal("south", after { "scan", codes_of(order)[1], "--door", "south" }.tickets[1].door)
        assert.is_nil(after { "admit", order, "--undo" }.tickets[1].at)
        assert.truthy(after { "admit", order }.tickets[1].at)
        assert.equal(after { "reissue", order }.tickets[1].hash, hash(codes_of(order)[1]))
        assert.same({}, after { "cancel", order }.tickets)
    end)

    it("report a double entry once, however often the scans are sent", function()
        start("north", "south")
        for _, door in ipairs { "north", "north", "south", "south", "north" } do upload(door, codes[1]) end
        assert.same({ { kind = "double", order = order, seat = "A1", at = 1000, door = "south", other_at = 1000,
            other_door = "north" } }, conflicts())
        house:grants("doors e", { conflicts = 1 })
        house:grants("event-totals e", { admitted = 1 })
    end)

    it("see no conflict in a scan whose response the device has missed, but in a check-in by name", function()
        start "north"
        house:grants(scan(codes[1], "north"))
        assert.equal(0, upload("north", codes[1]).conflicts)
        house:grants { "admit", order, "A2", "--door", "north" }
        assert.equal(1, upload("north", codes[2]).conflicts)
    end)

    for _, change in ipairs { "cancel ORDER", "cancel ORDER A1", "give ORDER bob", "move ORDER e:A1 1:A1" } do
        it("report a ticket that was admitted after " .. change, function()
            start "north"
            house:grants((change:gsub("ORDER", order)))
            upload("north", codes[1])
            assert.same({ { kind = "void", order = order, seat = "A1", at = 1000, door = "north" } }, conflicts())
        end)
    end

    it("take the scans of the largest order in several calls", function()
        local scans = codes_of(house:grants("book e school PIT*1000").order)
        for i, code in ipairs(scans) do scans[i] = hash(code) .. "@1000" end
        start "north"
        local accepted = house:grants(sync("north", "upload", table.unpack(scans))).accepted
        assert.truthy(accepted > 0 and accepted < 1000)
        house:grants("event-totals e", { admitted = accepted })
    end)

    it("continue a list of changes over several pages", function()
        local orders, listed = {}, {}
        for i = 1, 3 do orders[i] = house:grants("book e school PIT*500 --set-price 900 --unpaid").order end
        house:advance "1m"
        local since, page = ("%d"):format(house:grants(sync("north", "join")).now), { after = "1:" }
        house:grants { "give", orders[1], "bob" }
        house:grants { "reissue", orders[2] }
        house:grants { "pay", orders[3], "400", "--method", "cash" }
        while page.after do
            page = house:grants(sync("north", "list", "--since", since, "--after", page.after))
            assert.truthy(#page.orders <= 1)
            for _, entry in ipairs(page.orders) do listed[entry.key] = true end
        end
        assert.same({ [hash(orders[1])] = true, [hash(orders[2])] = true, [hash(orders[3])] = true }, listed)
    end)

    it("reject bad input", function()
        for _, command in ipairs { sync("north", "upload", "abc@1"), sync("north", "upload", hash "x" .. "@-1"),
            sync("north", "list", hash "x" .. "@1"), sync("a\nb", "join"), "sync-door e north short join",
            "set-gates e a a", "set-gates e =Stalls", "set-gates e a=Attic", "release-door e north" } do
            house:refuses(command, { code = "BADARG" })
        end
    end)

    it("are forgotten 30 days after their last use", function()
        start "north"
        house:advance "20d"
        upload("north", "no such code")
        house:advance "20d"
        assert.equal(1, #conflicts())
        house:advance "11d"
        assert.same({ {}, {} }, { conflicts(), house:grants("doors e").doors })
    end)

    describe("in strict mode", function()
        local WRONG_GATE = { code = "CONFLICT", reason = "wrong_gate" }
        before_each(function()
            house:grants({ "set-gates", "e", "north = Stalls, PIT", "south" }, { strict = true })
            start("north", "south")
        end)

        it("admit a ticket only on its gate's device", function()
            assert.equal("north", house:grants(sync("south", "list")).orders[1].tickets[1].gate)
            house:refuses(scan(codes[1], "south"), WRONG_GATE)
            house:refuses({ "scan", codes[1], "--door", "north" }, WRONG_GATE)
            house:refuses({ "admit", order }, WRONG_GATE)
            assert.truthy(house:grants { "admit", order, "--device", secret "north" }.listed.tickets[2].at)
        end)

        it("keep a ticket at its gate through a split and a move", function()
            house:grants { "split", order, "A2" }
            house:grants { "move", house:grants { "ticket", codes[2] }.order, "A2", "B2" }
            assert.equal("north", house:grants(sync("south", "list")).orders[2].tickets[1].gate)
            house:refuses(scan(codes[2], "south"), WRONG_GATE)
            assert.equal(0, upload("north", codes[2]).conflicts)
            house:grants("event-totals e", { admitted = 1 })
        end)

        it("do not admit the reissued code of a ticket that was used offline", function()
            local new = house:grants { "reissue", order }.tickets
            house:refuses(scan(new[1].code, "south"), WRONG_GATE)
            upload("north", codes[1])
            house:refuses(scan(new[1].code, "north"), { reason = "already_admitted" })
            house:grants(scan(new[2].code, "north"))
        end)

        it("admit a ticket at any online door until its gate has listed it", function()
            local late = codes_of(house:grants("book e bob A3 A4 A5").order)
            house:grants(sync("south", "list"))
            assert.is_true(house:grants(scan(late[1], "north")).listed.tickets[2].pending)
            house:grants(scan(late[2], "south"))
            assert.equal("south", house:grants(sync("north", "list")).orders[2].tickets[2].door)
            house:refuses(scan(late[3], "south"), WRONG_GATE)
        end)

        it("change a gate or its device only after the device has left", function()
            house:refuses({ "sync-door", "e", "north", secret "spare", "join" }, { reason = "door_in_use" })
            house:grants({ "sync-door", "e", "north", secret "spare", "leave" }, { active = false })
            house:refuses(sync("west", "join"), { reason = "unknown_gate" })
            house:grants(sync("south", "leave"))
            house:refuses("set-gates e", { reason = "door_in_use" })
            house:grants(sync("north", "leave"))
            house:grants("set-gates e north south=Stalls", { overridden = false })
            start("north", "south")
            house:refuses(scan(codes[1], "north"), WRONG_GATE)
        end)

        it("let a manager release a lost device, whose scans still count if it is found", function()
            local release = "release-door e north --reason dropped"
            house:as { access = "operator", staff_role = "cashier" }:refuses(release, { code = "NOPERM" })
            house:as { access = "operator", staff_role = "manager" }:grants(release, { overridden = true })
            assert.same({ door = "north", reason = "dropped" }, house:grants("audit --kind override")[1].details)
            house:grants(scan(codes[1], "south"))
            local response = upload("north", codes[1])
            assert.same({ false, 1 }, { response.active, response.conflicts })
            assert.is_nil(house:grants(sync("north", "list")).orders)
        end)
    end)
end)
