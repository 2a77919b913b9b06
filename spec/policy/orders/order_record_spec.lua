--- The optional fields of orders: contact details, answers and per-ticket data.
local test = require "usher.test"

local GUEST = "guest-" .. ("0"):rep(32)
local CONTACT = '{"name":"Ann","email":"ann@example.org","consent":true,"table":4}'

local POLICY = [[
    local function on_order(name, run)
        return command { name = name, args = { { "order", "order" } }, options = { with = { "json" } },
            run = function(tx, req) return run(tx, req.order, req.with and json.decode(req.with)) end }
    end
    return policy {
        price = function(_, _, place) return place.data and place.data.pay or 1500 end,
        charges = { { text = "Fee", per = "ticket", price = 100, refundable = false } },
        late_confirm = true,
        commands = {
            on_order("contact", function(tx, order, with) return tx:set_contact(order, with) end),
            on_order("answer", function(tx, order, with) return tx:set_answers(order, with.order, with.tickets) end),
            on_order("names", function(_, order)
                local names = {}
                for _, place in ipairs(order.seats) do names[place.label] = place.answers and place.answers.name end
                return { names = names }
            end),
            on_order("reseat-b", function(tx, order) return tx:move(order, { "B1", "B2" }) end),
            on_order("rebook", function(tx, order)
                local seats = tx:best { event = tx:event "2", count = 2, types = { "", "child" }, order = order,
                    leaves = order.seats }
                return tx:move(order, seats)
            end),
        },
    }]]

local function house()
    return test.house { policy = POLICY, rows = { "A stalls: ........", "B circle: ........" }, areas = { FLOOR = 20 },
        events = { ["1"] = { currency = "EUR" }, ["2"] = { currency = "EUR" } } }
end

local function paying(seat, price) return ('{"seat":"%s","data":{"pay":%d}}'):format(seat, price) end

--- Gives the tickets of an order these names, in the order of its seats.
local function name_tickets(h, order, ...)
    local list = {}
    for i, name in ipairs { ... } do list[i] = ('{"name":"%s"}'):format(name) end
    return h:grants { "answer", order, "--with", ('{"tickets":[%s]}'):format(table.concat(list, ",")) }
end

local function ticket_names(order)
    local names = {}
    for i, answers in ipairs(order.ticket_answers or {}) do names[i] = answers.name or "-" end
    return table.concat(names, " ")
end

describe("the data of a place", function()
    it("keeps its price after a move, for the seat that moves and the seat that stays", function()
        local h = house()
        h:grants({ "book", "1", "ann", paying("A1", 500), paying("A2", 700) }, { price = 1400 })
        h:grants("move $ann A1 A5", { price = 1400 })
        h:grants("reseat-b $ann", { price = 1400 })
    end)

    it("reaches the rules intact, whenever the garbage collector runs", function()
        local h = test.house { rows = { "A: " .. ("."):rep(101) }, policy = [[return policy {
            rules = { rule { name = "data", on = "reseat", check = function(_, ask)
                for _, place in ipairs(ask.gains) do assert(place.data.pay == 7) end
                return true
            end } },
            commands = { command { name = "try", args = { { "order", "order" } }, run = function(tx, req)
                local seats = {}
                -- The list and the texts are too large for the sandbox's pools, so freed memory is soon reused.
                local data = { pay = 7, pad = ("x"):rep(600) }
                for i = 2, 101 do seats[i - 1] = { seat = "A" .. i, data = data } end
                for _ = 1, 10 do
                    local granted, denial = tx:judge { verb = "reseat", event = tx:event "1", customer = "ann",
                        order = req.order, seats = seats }
                    if not granted then deny(denial) end
                end
            end } },
        }]] }
        h:grants "book 1 ann A1"
        for _ = 1, 50 do h:grants "try $ann" end
    end)

    it("stays with its ticket when the seats of a move overlap", function()
        local h = house()
        h:grants { "book", "1", "ann", "A1", paying("A2", 700) }
        h:grants("move $ann A1 A2 A2 A3", { price = 2400 })
        h:grants("cancel $ann A2", { price = 800 })
    end)

    it("goes to the part of a split that has the seat, and through a swap", function()
        local h = house()
        h:grants { "book", "1", "ann", paying("A1", 500), paying("A2", 700) }
        h:grants "book 1 bob A8"
        local part = h:grants("split $ann A2").orders[2].order
        h:grants("move " .. part .. " A2 B2", { price = 800 })
        local swapped = h:grants("swap $ann A1 $bob A8").orders
        assert.same({ 600, 1600 }, { swapped[1].price, swapped[2].price })
        h:grants("move $ann A8 B8", { price = 600 })
    end)

    it("is replaced by data that the move gives", function()
        local h = house()
        h:grants { "book", "1", "ann", paying("A1", 500) }
        h:grants({ "move", "$ann", "A1", paying("A2", 900) }, { price = 1000 })
        h:grants("move $ann A2 A3", { price = 1000 })
    end)
end)

it("tx:best returns seats with the ticket types that it was given", function()
    local h = house()
    h:grants "book 1 ann A1 A2=child"
    local seats = h:grants("rebook $ann").seats
    assert.same({ "2", false, "child" }, { seats[1].event, seats[1].type or false, seats[2].type })
end)

describe("answers", function()
    it("stay with their tickets through a move, a partial cancellation and a split", function()
        local h = house()
        h:grants "book 1 ann A1 A2 A3 FLOOR*3"
        name_tickets(h, "$ann", "a", "b", "c", "d", "e", "f")
        h:grants "move $ann A3 B1 A1 B3"
        assert.same({ B3 = "a", A2 = "b", B1 = "c" }, h:grants("names $ann").names)
        h:grants "cancel $ann A2"
        local parts = h:grants("split $ann B1 FLOOR*1").orders
        assert.same({ "e f a", "c d" }, { ticket_names(parts[1]), ticket_names(parts[2]) })
    end)

    it("survive a late confirmation", function()
        local h = house()
        h:grants "hold 1 ann A1 A2 --ttl 1m"
        h:grants { "answer", "$ann", "--with", '{"order":{"diet":"vegan"},"tickets":[{},{"name":"b"}]}' }
        h:pass "61s"
        local order = h:grants "confirm $ann"
        assert.same({ { diet = "vegan" }, "- b" }, { order.answers, ticket_names(order) })
    end)

    it("are rejected as a whole if there are more than tickets", function()
        local h = house()
        h:grants "book 1 ann A1"
        h:refuses({ "answer", "$ann", "--with", '{"order":{"a":1},"tickets":[{"a":1},{"a":2}]}' }, { code = "BADARG" })
        assert.is_nil(h:grants("order $ann").answers)
    end)
end)

describe("personal details", function()
    local function guest_order(h)
        local id = h:grants { "book", "1", GUEST, paying("A1", 500), "--metadata", CONTACT }.order
        h:grants { "answer", id, "--with", '{"order":{"diet":"vegan"},"tickets":[{"name":"Ann"}]}' }
        return id
    end

    it("of a guest are copied from the metadata, also when it changes", function()
        local h = house()
        local id = guest_order(h)
        assert.same({ name = "Ann", email = "ann@example.org" }, h:grants("order " .. id).contact)
        assert.same({ name = "Bo" }, h:grants { "set-order", id, "--metadata", '{"name":"Bo"}' }.contact)
        assert.is_nil(h:grants { "book", "1", "bob", "A2", "--metadata", CONTACT }.contact)
    end)

    it("do not go to the person who is given the order", function()
        local h = house()
        local order = h:grants("give " .. guest_order(h) .. " bob")
        assert.same({ { table = 4 } }, { order.metadata, order.contact, order.answers, order.ticket_answers })
        h:grants("move " .. order.order .. " A1 A2", { price = 600 })
    end)

    it("are erased by forget", function()
        local h = house()
        local id = guest_order(h)
        h:grants("forget " .. GUEST)
        local order = h:grants("order " .. id)
        assert.same({}, { order.contact, order.answers, order.ticket_answers })
        h:grants("move " .. id .. " A1 A2=child", { price = 1600 }) -- It is priced again, without its data.
    end)

    it("are checked", function()
        local h = house()
        h:grants "book 1 ann A1"
        h:refuses({ "contact", "$ann", "--with", ('{"name":"%s"}'):format(("x"):rep(255)) }, { code = "BADARG" })
        assert.same({ phone = "1" }, h:grants { "contact", "$ann", "--with", '{"phone":"1"}' }.contact)
        assert.is_nil(h:grants("contact $ann").contact)
    end)
end)

it("the orders of a removed event keep their event, seats, lines and currency", function()
    local h = house()
    local booked = h:grants "book 1 ann A1=child B2 FLOOR*2"
    h:grants "hold 1 bob A2 2:A1 2:FLOOR*2"
    local released = h:grants "release $bob"
    h:grants "remove-event 1 --cancel-orders"
    h:grants "remove-event 2"
    for _, before in ipairs { booked, released } do
        local order = h:grants("order " .. before.order)
        assert.same({ before.seats, before.lines, "EUR" }, { order.seats, order.lines, order.currency })
    end
end)
