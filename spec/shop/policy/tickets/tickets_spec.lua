-- Labels: slow
--- Ticket codes and the door: `tickets`, `ticket`, `scan` and `reissue`.
local test = require "usher.test"

local function house(options)
    options = options or {}
    options.rows, options.areas, options.events = { "A: ........" }, { FLOOR = 20 }, { "1", "2" }
    return test.house(options)
end

--- Returns the order's codes as a list, and also by seat.
local function codes(h, order)
    local out = {}
    for i, ticket in ipairs(h:grants("tickets " .. order).tickets) do
        out[i], out[ticket.seat] = ticket.code, ticket.code
    end
    return out
end

local VOID = { code = "DENIED", message = "void" }

describe("ticket codes", function()
    it("differ for each seat and standing place, and appear nowhere in the order", function()
        local h = house()
        local order = h:grants "book 1 ann A1 A2=child FLOOR*2"
        local tickets, seen = h:grants("tickets " .. order.order).tickets, {}
        assert.equal(4, #tickets)
        assert.same({ "A2", "child" }, { tickets[2].seat, tickets[2].type })
        assert.is_true(tickets[4].standing)
        local shown = require("cjson").encode(h:grants("order " .. order.order))
        for _, ticket in ipairs(tickets) do
            assert.matches("^%w%w%w%w%w%-%w%w%w%w%w%-%w%w%w%w%w%-%w%w%w%w%w$", ticket.code)
            assert.is_nil(seen[ticket.code])
            assert.is_nil(shown:find(ticket.code, 1, true))
            seen[ticket.code] = true
        end
    end)

    it("exist only for a booked order", function()
        local h = house()
        h:play "o = hold 1 ann A1"
        assert.same({}, codes(h, "$o"))
        h:refuses("reissue $o", { code = "CONFLICT" })
        h:grants "confirm $o"
        local code = codes(h, "$o").A1
        h:grants "cancel $o"
        assert.same({}, codes(h, "$o"))
        h:refuses("scan " .. code, { code = "CONFLICT", message = "cancelled" })
    end)

    it("are shown only to staff and to a client that names the customer", function()
        local h = house()
        local id = h:grants("book 1 ann A1").order
        local code = codes(h, id).A1
        h.user = { name = "shop", access = "client" }
        for _, command in ipairs { "tickets ", "reissue " } do
            h:refuses(command .. id, { code = "NOPERM" })
            h:refuses(command .. id .. " --customer bob", { code = "NOPERM" })
        end
        assert.equal(code, h:grants("tickets " .. id .. " --customer ann").tickets[1].code)
        h:refuses("scan " .. code, { code = "NOPERM" })
        h.user = { name = "viewer", access = "public" }
        h:refuses("tickets " .. id .. " --customer ann", { code = "NOPERM" })
    end)

    it("show their holder only the seat, and not the order", function()
        local h = house()
        local code = codes(h, h:grants("book 1 ann A1").order).A1
        local found = h:as { guest = "bob", access = "operator" }:grants("ticket " .. code, { seat = "A1" })
        assert.is_nil(found.order)
    end)

    it("stay valid through a partial cancellation, and the cancelled seat's code is void", function()
        local h = house()
        h:play "o = book 1 ann A1 A2 A3"
        local before = codes(h, "$o")
        h:grants "cancel $o A1"
        assert.same({ before.A2, before.A3 }, { table.unpack(codes(h, "$o")) })
        h:grants "book 1 bob A1"
        h:refuses("scan " .. before.A1, VOID)
        assert.equal("A3", h:grants("scan " .. before.A3).ticket.seat)
    end)

    it("stay valid through splits, even after the original order is gone", function()
        local h = house { policy = [[return policy { commands = { command { name = "drop",
            args = { { "order", "order" } }, run = function(tx, req) tx:order_drop(req.order) end } } }]] }
        local id = h:grants("book 1 ann A1 A2 FLOOR*2").order
        local before = codes(h, id)
        local part = h:grants("split " .. id .. " A2 FLOOR*2").orders[2].order
        local last = h:grants("split " .. part .. " FLOOR*1").orders[2].order
        h:grants("cancel " .. id)
        h:grants("drop " .. id)
        assert.equal(part, h:grants("scan " .. before.A2).order)
        assert.equal(last, h:grants("scan " .. before[3]).order)
        assert.equal(part, h:grants("scan " .. before[4]).order)
        h:refuses("scan " .. before.A1, VOID)
    end)

    it("follow their holders through a move and a swap", function()
        local h = house()
        h:play "a = book 1 ann A1 A2\nb = book 1 bob A5"
        local ann, bob = codes(h, "$a"), codes(h, "$b")
        h:grants "move $a A1 A3"
        h:grants "swap $a A2 $b A5"
        assert.same({ "A3", "A5", "A2" }, { h:grants("ticket " .. ann.A1).seat, h:grants("ticket " .. ann.A2).seat,
            h:grants("ticket " .. bob.A5).seat })
    end)

    it("are not revived when a cancelled seat is added to the order again", function()
        local h = house { policy = [[return policy { commands = { command { name = "reseat",
            args = { { "order", "order" }, { "seats", "seat", many = true } },
            run = function(tx, req) return tx:move(req.order, req.seats) end } } }]] }
        h:play "o = book 1 ann A1 A2"
        local before = codes(h, "$o")
        h:grants "cancel $o A2"
        h:grants "reseat $o A1 A2"
        h:refuses("scan " .. before.A2, VOID)
        h:grants("scan " .. codes(h, "$o").A2)
        h:grants("scan " .. before.A1)
    end)

    it("are replaced by give, which also removes the seller's name", function()
        local h = house()
        local id = h:grants { "book", "1", "sam", "A1", "A2", "--metadata",
            '{"name":"Sam Seller","email":"sam@example.org","channel":"web"}' }.order
        local before = codes(h, id)
        local part = h:grants("split " .. id .. " A2").orders[2].order
        assert.same({ channel = "web" }, h:grants("give " .. part .. " bob").metadata)
        h:refuses("scan " .. before.A2, VOID)
        h:grants("scan " .. codes(h, part).A2, { customer = "bob" })
        h:grants("scan " .. before.A1, { customer = "sam" })
        h:grants("give " .. part .. " sam")
        h:refuses("scan " .. before.A2, VOID)
    end)

    it("are replaced by reissue, which does not make a used ticket valid again", function()
        local h = house()
        h:play "o = book 1 ann FLOOR*2"
        local before = codes(h, "$o")
        h:grants("scan " .. before[1])
        local after = h:grants "reissue $o".tickets
        assert.same({ true, false }, { after[1].admitted, after[2].admitted })
        h:refuses("scan " .. before[2], VOID)
        h:refuses("scan " .. after[1].code, { code = "CONFLICT" })
        h:grants("scan " .. after[2].code)
    end)

    it("are unchanged by a change that fails", function()
        local h = house()
        h:play "o = book 1 ann A1 A2\nb = book 1 bob A3"
        local before = codes(h, "$o")
        h:refuses("move $o A1 A3", { code = "TAKEN" })
        h:grants "give $o cid --dry-run"
        assert.same(before, codes(h, "$o"))
    end)

    it("give each sold place exactly one valid code through random changes", function()
        for seed = 1, 8 do
            local h, issued = house(), {}
            math.randomseed(seed)
            local function seat() return math.random(3) == 1 and "FLOOR*1" or "A" .. math.random(8) end
            for _ = 1, 60 do
                local orders = h:run "orders --status booked"
                local function any() return #orders > 0 and orders[math.random(#orders)].order or "none" end
                local lines = { "book 1 ann " .. seat() .. " " .. seat() .. " FLOOR*2=child", "cancel " .. any(),
                    "cancel " .. any() .. " " .. seat(), "split " .. any() .. " " .. seat(), "reissue " .. any(),
                    "split " .. any() .. " FLOOR*1=child", "give " .. any() .. " c" .. math.random(3),
                    "move " .. any() .. " " .. seat() .. " " .. seat(),
                    "swap " .. any() .. " " .. seat() .. " " .. any() .. " " .. seat() }
                h:run(lines[math.random(#lines)])
                local valid = {}
                for _, order in ipairs(h:run "orders --status booked") do
                    local tickets, places = h:run("tickets " .. order.order).tickets, 0
                    for _, place in ipairs(order.seats) do places = places + (place.count or 1) end
                    assert.equal(places, #tickets)
                    for _, ticket in ipairs(tickets) do
                        assert.is_nil(valid[ticket.code])
                        assert.not_equal("void", issued[ticket.code])
                        valid[ticket.code], issued[ticket.code] = order.order .. ticket.seat, "valid"
                    end
                end
                for code in pairs(issued) do
                    local found = h:run("ticket " .. code)
                    assert.equal(valid[code], found and found.status == "booked" and found.order .. found.seat or nil)
                    issued[code] = valid[code] and "valid" or "void"
                end
            end
        end
    end)
end)

describe("scan", function()
    it("admits without --event only from an hour before the start until the end", function()
        local h = house()
        h:play "o = book 1 ann A1 A2"
        local list, start = codes(h, "$o"), os.date("!%Y-%m-%dT%H:%M:%SZ", h.now // 1000 + 7200)
        h:grants { "set-event", "1", "--merge", ('{"start":"%s","duration":60}'):format(start) }
        h:refuses("scan " .. list.A1, { code = "DENIED", message = "starts at" })
        h:advance "61m"
        h:grants("scan " .. list.A1, { admitted = 1 })
        h:advance "2h"
        h:refuses("scan " .. list.A2, { code = "DENIED", message = "is over" })
        h:grants("scan --undo " .. list.A1, { admitted = 0 })
        h:grants("scan --event 1 " .. list.A2, { admitted = 1 })
    end)

    it("admits one ticket once, however its code is typed", function()
        local h = house()
        h:play "o = book 1 ann A1 A2"
        local code = codes(h, "$o").A2
        local response = h:grants { "scan", " " .. code:lower():gsub("-", "") .. " ", "--door", "north" }
        assert.same({ 1, 2, "A2" }, { response.admitted, response.places, response.ticket.seat })
        h:refuses("scan " .. code, { code = "CONFLICT", seat = "A2", message = "door north" })
        h:refuses("admit $o A2", { code = "CONFLICT" })
        assert.equal(1, h:grants "admissions 1"[1].admitted)
        h:grants("scan " .. code .. " --undo", { admitted = 0 })
        h:grants("scan " .. code)
        h:grants("admit $o --undo", { admitted = 0 })
        h:grants("scan " .. code)
    end)

    it("tells the standing places of an order apart, and counts them together with admit", function()
        local h = house()
        h:play "o = book 1 ann FLOOR*3"
        local list = codes(h, "$o")
        h:grants("scan " .. list[2])
        h:refuses("scan " .. list[2], { code = "CONFLICT" })
        h:grants("admit $o FLOOR*1", { admitted = 2 })
        h:grants("scan " .. list[1], { admitted = 3 })
        h:refuses("scan " .. list[3], { code = "CONFLICT" })
    end)

    it("keeps a used ticket used through a split, a move and a partial cancellation", function()
        local h = house()
        h:play "o = book 1 ann FLOOR*3 A1"
        local list = codes(h, "$o")
        h:grants("scan " .. list[1])
        h:grants("scan " .. list.A1)
        h:grants "cancel $o FLOOR*1"
        h:grants "move $o A1 A4"
        h:grants "split $o A4"
        h:refuses("scan " .. list[1], { code = "CONFLICT" })
        h:refuses("scan " .. list.A1, { code = "CONFLICT", seat = "A4" })
        h:grants("admit " .. h:grants("ticket " .. list[1]).order .. " FLOOR*1", { admitted = 2, places = 2 })
    end)

    it("and admit report an open balance", function()
        local h = house { policy = "return policy { price = function() return 700 end }" }
        h:play "o = book 1 ann A1 A2 A3 --unpaid"
        h:grants("scan " .. codes(h, "$o").A1, { balance = 2100 })
        h:grants("admit $o A2", { balance = 2100 })
        h:grants "pay $o --method cash"
        assert.is_nil(h:grants "admit $o A3".balance)
    end)

    it("rejects an unknown code, another event's ticket and an order's ID", function()
        local h = house()
        local id = h:grants("book 1 ann A1").order
        h:refuses("scan AAAAA-AAAAA-AAAAA-AAAAA", { code = "NOTFOUND" })
        h:refuses({ "scan", " " }, { code = "NOTFOUND" })
        h:refuses("scan " .. codes(h, id).A1 .. " --event 2", { code = "NOTFOUND" })
        h:refuses("scan " .. id, { code = "DENIED" })
        h:grants("admit " .. id)
    end)
end)

describe("a seat's name", function()
    it("calls a table alike whether or not another section has its number", function()
        local function name(table_name)
            local seat = { section = "Main_floor", row = "1", number = "2", table = table_name }
            return require("usher.tickets").name(seat, "en", function(_, v) return v.table .. ", seat " .. v.number end)
        end
        assert.equal("Main floor, Table 1, seat 2", name "Main floor 1")
        assert.equal("Main floor, Table 4, seat 2", name "4")
        assert.equal("Main floor, Window, seat 2", name "Window")
    end)
end)
