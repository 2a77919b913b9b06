-- Labels: slow whole
--- Compares orders that random changes have produced with a direct purchase of the same tickets.
local test = require "usher.test"

local function open(policy)
    return test.house { policy = policy, rows = { "A: ............", "B box: ......" },
        areas = { { name = "F", capacity = 40 } }, events = { a = {}, b = {}, gala = { rules = "gala" } } }
end

local function word_of(place, kind)
    return ("%s:%s%s%s"):format(place.event, place.seat, place.seat == "F" and "*" .. (place.count or 1) or "",
        kind and "=" .. kind or "")
end

--- Returns a function that picks from a list, in the same sequence on every run.
local function picker(seed)
    return function(list)
        seed = (seed * 1103515245 + 12345) % 2147483648
        return list[seed // 65536 % #list + 1]
    end
end

local function live(house, ids)
    local orders = {}
    for _, id in ipairs(ids) do
        local order = house:run("order " .. id)
        if order.status == "booked" or order.status == "held" then orders[#orders + 1] = order end
    end
    return orders
end

local function words_of(orders)
    local words = {}
    for _, order in ipairs(orders) do
        for _, place in ipairs(order.seats) do words[#words + 1] = word_of(place, place.type) end
    end
    return table.concat(words, " ")
end

describe("a ticket whose type changes", function()
    local POLICY = [[return policy { types = { "child", "student" },
        price = %s, rulesets = { gala = { types = { "student" } } }, rules = {
            rule { name = "box", seat = function(_, _, seat, place)
                return seat.category ~= "box" or place.type ~= "student"
            end },
            rule { name = "floor", check = function(_, ask)
                for _, place in ipairs(ask.gains) do
                    if place.area and place.type == "child" then return nil, "no children on the floor" end
                end
                return true
            end } } }]]

    for name, price in pairs { ["a function"] = "function(_, _, place) return place.type and 1000 or 5000 end",
        price_zones = "require 'usher.rules'.price_zones { default = 5000 }" } do
        it("is allowed exactly if it can be bought, with prices from " .. name, function()
            local house, shop, pick = open(POLICY:format(price)), open(POLICY:format(price)), picker(1)
            local rejected = {}
            for _ = 1, 80 do
                local at, label, verb = pick { "a", "gala" }, pick { "A1", "B1", "F" }, pick { "hold", "book" }
                local from = { event = at, seat = label, count = label == "F" and pick { 1, 2 } or 1 }
                local order = house:run(("%s a ann a:A9 %s %s"):format(verb,
                    word_of(from, pick { false, "student", "child" }), pick { "", "a:F*1=student" }))
                if order then
                    from.event = pick { at, at, "gala" }
                    local to = word_of(from, pick { "child", "student", "vip" })
                    from.event = at
                    local is_sold, denial = shop:run(("hold a ann %s --dry-run"):format(to))
                    local line = verb == "hold" and ("set-seats %s a:A9 %s"):format(order.order, to)
                        or ("move %s %s %s"):format(order.order, word_of(from), to)
                    assert.equal(is_sold ~= nil, house:run(line) ~= nil, line)
                    if denial then rejected[denial.rule] = true end
                    house:grants((verb == "hold" and "release " or "cancel ") .. order.order)
                end
            end
            assert.same({ box = true, floor = true, types = true }, rejected)
            house:refuses("hold gala ann A1=child", { reason = "unknown_ticket_type" })
        end)
    end

    it("does not count as isolating a seat that was already alone", function()
        local house = open [[return policy { rulesets = { gala = {} }, rules = {
            require "usher.rules".no_orphans() } }]]
        house:play "o = hold a ann A1..A3\nrelease $o A2"
        house:grants "move $o A1 A1=child"
    end)

    it("keeps a seat that is no longer sold, unless the new type or data is the obstacle", function()
        local house = open [[return policy { rulesets = { gala = {} }, rules = {
            rule { name = "closed", seat = function(tx) return not tx:get "closed" end },
            rule { name = "reduced", seat = function(tx, _, _, place)
                return not (tx:get "closed" and (place.type or place.data))
            end } }, commands = {
            command { name = "shut", run = function(tx) tx:set("closed", true) return {} end },
            command { name = "tag", args = { { "order", "order" } }, run = function(tx, req)
                return tx:move(req.order, { { seat = req.order.seats[1].seat, data = { free = true } } })
            end } } }]]
        house:play "o = hold a ann A1=child\nshut"
        house:refuses("set-seats $o A2", { rule = "closed" })
        house:refuses("set-seats $o A1=student", { rule = "reduced" })
        house:grants "set-seats $o A1=child"
        house:grants "set-seats $o A1"
        house:refuses("tag $o", { rule = "reduced" })
    end)
end)

describe("the gains and leaves of a request", function()
    local POLICY = [[local seen = {}
    local function note(kind, ask)
        local one = { kind = kind, verb = ask.verb, customer = ask.customer, event = ask.event.id, change = {} }
        for sign, places in pairs { [1] = ask.gains, [-1] = ask.leaves } do
            for _, place in ipairs(places) do
                local key = place.event.id .. ":" .. place.label
                one.change[key] = (one.change[key] or 0) + sign * place.count
            end
        end
        seen[#seen + 1] = one
        return true
    end
    return policy { rulesets = { gala = {} }, hold_ttl = "10m", hold_max = "1h",
        price = function(_, ask) return ask.command == "move" and note("price", ask) and 900 or 1000 end,
        rules = { rule { name = "notes", on = { "take", "reseat", "confirm", "extend", "split", "give" },
            check = function(_, ask) return note("rule", ask) end } },
        commands = { command { name = "seen", run = function()
            local all = seen
            seen = {}
            return { all = all }
        end } } }]]

    --- Returns the customer's number of tickets for each place at an event.
    local function holdings(orders, customer, event)
        local counts = {}
        for _, order in ipairs(orders) do
            for _, place in ipairs(order.customer == customer and order.seats or {}) do
                local key = place.event .. ":" .. place.seat
                if place.event == event then counts[key] = (counts[key] or 0) + (place.count or 1) end
            end
        end
        return counts
    end

    it("turn what the customer had at the event into what they have", function()
        local house, pick, ids, done = open(POLICY), picker(3), {}, {}
        local function free() return pick { "a:", "b:" } .. pick { "A1", "A2", "A3", "A4", "A5", "A6", "F*1" } end
        for step = 1, 300 do
            local before, name = live(house, ids), "c" .. step
            local line = ("%s a %s %s %s"):format(pick { "hold", "book" }, name, free(), pick { "", free() })
            if before[2] then
                local order, other = pick(before), pick(before)
                local id, own = order.order, word_of(pick(order.seats))
                line = before[5] and (order.status == "held" and "release " or "cancel ") .. id or pick { line, line,
                    ("move %s %s %s"):format(id, own, free()), ("move %s %s %s=child"):format(id, own, free()),
                    ("move %s %s %s=child"):format(id, own, own), ("set-seats %s %s %s"):format(id, own, free()),
                    ("add-seats %s %s"):format(id, free()), ("split %s %s"):format(id, own),
                    ("give %s %s"):format(id, name), "confirm " .. id, ("extend %s --ttl 20m"):format(id),
                    order.customer == other.customer and line
                        or ("swap %s %s %s %s"):format(id, own, other.order, word_of(pick(other.seats))) }
            end
            local result, seen = house:run(line), house:grants "seen".all
            ids = {}
            for i, order in ipairs(house:orders()) do ids[i] = order.order end
            local after = live(house, ids)
            for _, ask in ipairs(result and seen or {}) do
                local counts = holdings(before, ask.customer, ask.event)
                for key, change in pairs(ask.change) do
                    assert.equal(ask.event, key:match "%a+", ("%s: the %s sees %s"):format(line, ask.kind, key))
                    counts[key] = (counts[key] or 0) + change ~= 0 and (counts[key] or 0) + change or nil
                end
                if ask.kind == "rule" then assert.same(holdings(after, ask.customer, ask.event), counts, line) end
                done[line:match "%S+"] = true
            end
            ids = {}
            for i, order in ipairs(after) do ids[i] = order.order end
        end
        for command in ("hold book move set-seats add-seats split give confirm extend swap"):gmatch "%S+" do
            assert.is_true(done[command], command)
        end
    end)

    it("let a limit count a ticket that comes from another event", function()
        local house = open [[return policy { rulesets = { gala = {} }, rules = { function(tx, ask)
            return select(2, tx:count(ask.event, ask.customer)) + #ask.gains - #ask.leaves <= 4
        end } }]]
        house:play "o = book a ann A1..A4\nadd-seats $o b:A1"
        house:refuses("move $o b:A1 a:A5", { code = "DENIED" })
        house:grants "move $o a:A1 a:A5"
    end)
end)

describe("the parts of a booking that a client has split", function()
    local POLICIES = {
        ["a group price"] = [[price = function(_, ask, place)
            return (ask.size >= 4 and 900 or 1200) + (place.category == "box" and 500 or 0)
        end]],
        ["a price that depends on the types"] = [[price = function(_, ask, place)
            local adults = 0
            for _, one in ipairs(ask.seats) do adults = adults + (one.type and 0 or one.count) end
            return place.type and adults >= 3 and 100 or 1000
        end]],
        ["a percentage for groups"] = [[price = function() return 1000 end, charges = function(_, ask)
            return { { text = "Fee", per = "ticket", price = 100 },
                ask.size >= 4 and { text = "Group", percent = -10 } or nil }
        end]],
        ["a discount for each pair at a date"] = [[price = function() return 1000 end, charges = function(_, ask)
            return { ask.size >= 2 and { text = "Pairs", per = "event", price = -600 * (ask.size // 2) } or nil }
        end]],
        ["a fee for small orders"] = [[price = function() return 1000 end, charges = function(_, ask)
            return { ask.size < 4 and { text = "Small order", per = "event", price = 300 } or nil }
        end]],
    }

    local function random_change(pick, orders, stranger)
        local order, other = pick(orders), pick(orders)
        local place = pick(order.seats)
        local from = word_of(place)
        local to = ("%s:%s%d"):format(pick { "a", "a", "b" }, pick { "A", "B" }, pick { 1, 2, 3, 4, 5, 6 })
        return pick {
            ("split %s %s"):format(order.order, from), ("split %s %s"):format(order.order, from),
            ("move %s %s %s --method card"):format(order.order, from, to),
            ("move %s %s %s --method card"):format(order.order, from, to),
            ("move %s %s %s=child --method card"):format(order.order, from, from),
            ("swap %s %s %s %s"):format(order.order, from, other.order, word_of(pick(other.seats))),
            ("swap %s %s %s %s"):format(order.order, from, stranger.order, word_of(pick(stranger.seats))),
            ("cancel %s %s"):format(order.order, from),
        }
    end

    for name, prices in pairs(POLICIES) do
        it("cost together what their tickets cost in one purchase, with " .. name, function()
            local policy = ([[return policy { rulesets = { gala = {} }, %s }]]):format(prices)
            local house, shop, pick, done = open(policy), open(policy), picker(2), {}
            local client = house:as { access = "client" }
            for _ = 1, 15 do
                local ids = { client:grants(("book a ann A1..A%d --method card"):format(pick { 4, 5, 6 })).order }
                local stranger, story = client:grants("book b bob A7 B6 a:A8").order, {}
                for _ = 1, 12 do
                    local orders = live(house, ids)
                    if not orders[1] then break end
                    local line = random_change(pick, orders, house:run("order " .. stranger))
                    local result = client:run(line)
                    if result then
                        local verb, price, due = line:match "%a+", 0, 0
                        done[verb], story[#story + 1] = true, line
                        if verb == "split" then ids[#ids + 1] = result.orders[2].order end
                        local before = 0
                        for _, order in ipairs(orders) do before = before + order.balance end
                        orders = live(house, ids)
                        for _, order in ipairs(orders) do price, due = price + order.price, due + order.balance end
                        local direct = orders[1] and shop:grants("hold a ann --dry-run " .. words_of(orders)).price
                        assert.equal(direct or 0, price, words_of(orders) .. " after\n" .. table.concat(story, "\n"))
                        assert.is_true(verb ~= "move" or due <= before, table.concat(story, "\n"))
                    end
                end
                ids[#ids + 1] = stranger
                for _, order in ipairs(live(house, ids)) do house:grants("cancel " .. order.order) end
            end
            assert.same({ split = true, move = true, swap = true, cancel = true }, done)
        end)
    end

    for _, payment in ipairs { " --method card", "" } do
        it("charge the part that moves for the discount that the others lose" .. payment, function()
            local house = open(([[return policy { rulesets = { gala = {} }, %s }]])
                :format(POLICIES["a group price"]))
            local client = house:as { access = "client" }
            local order = client:grants("book a ann A1..A4" .. payment).order
            local part = client:grants(("split %s A1"):format(order)).orders[2].order
            client:grants(("move %s A2 b:A2 A3 b:A3 A4 b:A4%s"):format(order, payment), { price = 3600, balance = 0 })
            house:grants("order " .. part, { price = 1200, paid = 1200, balance = 0 })
        end)
    end
end)
