-- Tests the built-in commands, including that a policy can copy and replace them.
local test = require "usher.test"

local read = require("spec.support.files").read

local AREAS = [[{"rows":[{"row":"A","seats":4}],"areas":[
    {"name":"FLOOR","category":"standing","capacity":4}, {"name":"LAWN","category":"lawn","capacity":10},
    {"name":"PIT","category":"standing","capacity":4}, {"name":"YARD","category":"standing","capacity":4},
    {"name":"TENT","category":"tent","capacity":12}]}]]

describe("the rejection for a full area", function()
    -- Asserts that the command is rejected with the alternative `words`, and that this alternative is then accepted.
    local function proposes(h, command, words, wanted)
        local refusal = wanted or { code = "TAKEN" }
        refusal.hint = "possible: " .. words
        h:refuses(command, refusal)
        local before = command:match "^%a+ %S+ %S+ "
        h:grants(before .. words)
    end

    it("suggests the nearest area with space, preferring the same category", function()
        local h = test.house { charts = { house = AREAS }, events = { ["1"] = {} } }
        h:grants "book 1 ann FLOOR*4"
        proposes(h, "hold 1 bob FLOOR*2", "PIT*2")
        proposes(h, "book 1 cid FLOOR*3", "YARD*3")
        proposes(h, "book 1 dan FLOOR*2=child FLOOR*1", "LAWN*2=child LAWN*1")
        proposes(h, "book 1 eve A1 FLOOR*1", "A1 PIT*1")
        proposes(h, "book 1 fay LAWN*8", "TENT*8") -- No other area has the same category.
        local refusal = h:refuses("book 1 gil LAWN*9", { code = "TAKEN" })
        assert.is_nil(refusal.alternative)
    end)

    it("prefers an area with the same price, and skips those that rules or prices reject", function()
        local h = test.house { charts = { house = AREAS }, events = { ["1"] = {} }, policy = [[
            return policy { price = function(_, _, place)
                if place.label == "LAWN" and place.type then deny "no such ticket" end
                return place.label == "PIT" and 900 or 500
            end, rules = { rule { name = "adults", check = function(_, ask)
                for _, place in ipairs(ask.seats) do
                    if place.label == "TENT" then return nil, { seat = place, message = "SEAT is for children" } end
                end
                return true
            end } } }]] }
        h:grants "book 1 ann FLOOR*4"
        proposes(h, "book 1 bob FLOOR*3", "YARD*3")
        proposes(h, "book 1 cid FLOOR*3", "PIT*3")
        proposes(h, "book 1 dan FLOOR*2", "LAWN*2")
        assert.is_nil(h:refuses("book 1 eve FLOOR*2=child", { code = "TAKEN" }).alternative)
        proposes(h, "book 1 fay TENT*2", "LAWN*2", { rule = "adults" })
    end)

    it("suggests an area after an overbooking limit, for a move, and for several events", function()
        local h = test.house { charts = { house = AREAS }, events = { ["1"] = {}, ["2"] = {} },
            policy = [[local rules = require "usher.rules"
            return policy { rules = { rules.overbook { FLOOR = 150 } } }]] }
        h:grants "book 1 ann FLOOR*5"
        proposes(h, "book 1 bob FLOOR*3", "PIT*3", { rule = "overbook", seat = "FLOOR" })
        h:play "o = book 1 cid YARD*2"
        h:refuses("move $o YARD*2 FLOOR*2", { rule = "overbook", hint = "possible: LAWN*2" })
        h:grants "move $o YARD*2 LAWN*2"
        h:refuses("book 2 dan FLOOR*2 1:FLOOR*2", { rule = "overbook", hint = "possible: 2:FLOOR*2 1:YARD*2" })
        h:grants "book 2 dan 2:FLOOR*2 1:YARD*2"
    end)

    it("searches only nearby areas in a chart with thousands of them", function()
        local list = {}
        for i = 1, 5000 do
            local capacity = i == 2600 and 4 or i == 4900 and 9 or 1
            list[i] = ('{"name":"T%d","category":"c","capacity":%d}'):format(i, capacity)
        end
        local h = test.house { charts = { house = '{"areas":[' .. table.concat(list, ",") .. "]}" },
            events = { ["1"] = {} }, policy = [[return policy { commands = { command { name = "cost",
                kind = "transaction", group = "orders", summary = "x", access = "client",
                args = { { "event", "event" }, { "area", "string" } },
                run = function(tx, req)
                    local before = tx:used()
                    local found = tx:near(req.event:area(req.area), 3)
                    return { found = #found, first = found[1] and found[1].name, cost = tx:used() - before }
                end } } }]] }
        h:grants("cost 1 T2500", { found = 1, first = "T2600", cost = 0 })
        h:grants("cost 1 T1", { found = 0, cost = 0 })
        proposes(h, "book 1 ann T2500*3", "T2600*3")
    end)
end)

describe("the default policy", function()
    it("behaves the same when its file is deployed as a policy", function()
        local copy = test.house { policy = read "lua/policy/default/policy.lua", rows = { "A: ...." } }
        local order = copy:grants("hold 1 ann A1 A2", { status = "held", price = 0 })
        assert.equal(copy.now + 600000, order.expires_at)
    end)

    it("lets a policy replace a single command", function()
        local h = test.house { rows = { "A: ...." }, policy = [[
            return policy { name = "loud", commands = { command {
                name = "book", group = "orders", kind = "transaction", access = "client",
                summary = "Book for a friend", example = "book 1 ann A1",
                args = { { "event", "event" }, { "customer", "customer" }, { "seats", "seat", many = true } },
                run = function(tx, req)
                    return tx:book { customer = "friend-of-" .. req.customer, seats = req.seats }
                end } } }]] }
        h:grants("book 1 ann A1", { customer = "friend-of-ann" })
        h:grants("hold 1 ann A2", { customer = "ann" }) -- Other commands are unchanged.
    end)

    it("lets a policy use copies of all command files as modules", function()
        local dir = os.tmpname()
        os.remove(dir)
        assert(os.execute(("mkdir '%s'"):format(dir)))
        local tree = require "base.source_tree"
        for _, name in ipairs(tree.names "^features/[^/]+/commands/") do
            assert(os.execute(("cp '%s' '%s'"):format(tree.files[name].path, dir)))
        end
        finally(function() os.execute(("rm -r '%s'"):format(dir)) end)
        local function write(name, text)
            local file = assert(io.open(dir .. "/" .. name, "w"))
            file:write(text)
            file:close()
        end
        local book, n = read("lua/features/orders/commands/book.lua"):gsub("the count must be at least 1",
            "how many are you?")
        assert.equal(1, n)
        write("book.lua", book)
        write("policy.lua", [[return policy { commands = { require "book", require "release", require "move",
            require "orders", require "wait", require "events", require "block", require "kv", require "charts" } }]])
        local h = test.house { policy = dir, rows = { "A: ...." } }
        h:refuses("best 1 ann 0", { message = "how many are you?" })
        h:play "o = hold 1 ann A1 A2"
        h:grants "cancel $o A1"
        assert.equal(1, h:count "held")
    end)

    it("accepts a plan encoded as a JSON string, as HTTP clients send it", function()
        local h = test.house { charts = { house = AREAS }, events = { ["1"] = {} } }
        for name, text in pairs { short = '[{"row":"B","seats":2}]', lines = "B 1-2" } do
            local word = require("cjson").encode(text):gsub("'", "")
            assert.equal(2, h:grants(("add-chart %s '%s'"):format(name, word)).seats)
        end
    end)

    it("previews every seat of a plan in a dry run without adding the chart", function()
        local h = test.house { rows = { "A: ...." } }
        local answer = h:grants("add-chart new '[{\"row\":\"B\",\"seats\":2,\"section\":\"loge\"}]' --full --dry-run")
        assert.equal("loge", answer.plan.sections[1].name)
        assert.equal("B2", answer.plan.sections[1].rows[1].seats[2].label)
        assert.equal(1, #h:run "charts")
    end)

    it("swaps and splits orders at a sold-out event", function()
        local h = test.house { rows = { "A: ....", "B: .." } }
        h:play "o = book 1 ann A1 A2 B1\np = book 1 bob A3 A4 B2"
        h:grants "swap $o B1 $p A3" -- Each party is then in one row.
        assert.equal(h:order("o").order, h:seat("A3").order)
        local parts = h:grants "split $o A1"
        assert.equal(2, #parts.orders)
        assert.equal(0, h:count "free")
        h:grants "swap $o A2 $p A4"
        assert.equal(0, h:count "free")
    end)

    it("swaps standing places like seats, in full areas and with their types and prices", function()
        local h = test.house { rows = { "A: .." }, areas = { FLOOR = 3, PIT = 2 }, policy = [[
            local PRICES = { FLOOR = 1000, PIT = 2000 }
            return policy { charges = { { text = "Fee", percent = 10 } }, price = function(_, _, place)
                return (place.area and PRICES[place.area.name] or 3000) // (place.type == "child" and 2 or 1)
            end }]] }
        local function has(name, tickets, price)
            local order, words = h:grants("order $" .. name, { price = price }), {}
            for _, place in ipairs(order.seats) do
                for _ = 1, place.count or 1 do table.insert(words, place.seat .. (place.type and "=child" or "")) end
            end
            table.sort(words)
            assert.equal(tickets, table.concat(words, " "))
        end
        h:play "o = book 1 ann A1 FLOOR*1\np = book 1 bob FLOOR*1=child FLOOR*1\nq = book 1 cat PIT*2"
        h:refuses("swap $o A1 $p FLOOR*2", { code = "BADARG" })
        h:refuses("swap $p FLOOR*1 $o FLOOR*1=child", { code = "NOTFOUND" })
        h:grants "swap $o A1 $p FLOOR*1=child"
        has("o", "FLOOR FLOOR", 2200)
        has("p", "A1=child FLOOR", 2750)
        h:grants "swap $q PIT*1 $p A1"
        has("p", "FLOOR PIT=child", 2200)
        has("q", "A1 PIT", 5500)
        h:grants "swap $q A1 $p PIT*1"
        h:grants "swap $o FLOOR*2 $q PIT*2"
        has("o", "PIT PIT", 4400)
        has("q", "FLOOR FLOOR", 2200)
        h:refuses("book 1 dan FLOOR*1", { code = "TAKEN" })
        h:refuses("book 1 dan PIT*1", { code = "TAKEN" })
    end)

    it("shifts a party by one seat, and moves seats into an area one by one", function()
        local h = test.house { rows = { "A: ........" }, areas = { FLOOR = 10 } }
        h:play "o = book 1 ann A4 A5\np = book 1 bob A1 A2"
        h:grants "move $o A4 A5 A5 A6"
        assert.equal("free", h:seat("A4").status)
        assert.equal("booked", h:seat("A6").status)
        h:grants "move $p A1 FLOOR*1 A2 FLOOR*1"
        h:refuses("move $o A5 A7 A5 A8", { code = "BADARG", message = "seat A5 is given twice" })
        h:refuses("move $o A5 A7 A6 A7", { code = "BADARG", message = "seat A7 is given twice" })
    end)

    it("accepts an area once per ticket type", function()
        local h = test.house { areas = { FLOOR = 4 }, policy = [[
            return policy { name = "types", price = require("usher.rules").price_zones {
                default = { 100, child = 40 } } }]] }
        local order = h:grants("hold 1 ann FLOOR*2 FLOOR*1=child", { price = 240 })
        assert.same({ 2, 1 }, { order.seats[1].count, order.seats[2].count or 1 })
        assert.equal("child", order.seats[2].type)
        assert.same({ 200, 40 }, { order.lines[1].total, order.lines[2].total })
        h:refuses("book 1 bob FLOOR*1 FLOOR*1=child", { code = "TAKEN", message = "1 places left" })
        h:refuses("book 1 bob FLOOR*1 FLOOR*1", { code = "BADARG", message = "FLOOR is given twice" })
        h:grants "confirm $ann"
        h:grants "cancel $ann"
        h:grants "book 1 bob FLOOR*3=child FLOOR*1"
    end)

    it("keeps the ticket types when it moves places of several types", function()
        local h = test.house { rows = { "A: ..." }, areas = { FLOOR = 4, BALCONY = 4 } }
        h:play "o = book 1 ann FLOOR*1 FLOOR*1=child A1=senior"
        h:grants "move $o FLOOR*2 BALCONY*2 A1 A2"
        local words = {}
        for i, place in ipairs(h:order("o").seats) do
            words[i] = ("%s*%d %s"):format(place.seat, place.count or 1, place.type or "")
        end
        assert.same({ "BALCONY*1 ", "BALCONY*1 child", "A2*1 senior" }, words)
    end)

    it("returns `already` only if the seats and ticket types are identical", function()
        local h = test.house { rows = { "A: ...." }, areas = { FLOOR = 4 }, policy = [[
            return policy { name = "types", price = require("usher.rules").price_zones {
                default = { 1000, child = 500 } } }]] }
        h:grants("hold 1 ann A1 A2=child", { price = 1500 })
        h:refuses("hold 1 ann A1=child A2=child", { code = "TAKEN", message = "A1" })
        h:refuses("hold 1 ann A1 A2", { code = "TAKEN", message = "A1" })
        h:grants("hold 1 ann A2=child A1", { already = true, price = 1500 }) -- The order of seats does not matter.
        h:refuses("hold 1 ann A1 A2=child FLOOR*1", { code = "TAKEN", message = "A1" })
    end)

    it("warns if a repeated hold or booking has other metadata", function()
        for _, command in ipairs { "hold", "book" } do
            local h = test.house { rows = { "A: ...." } }
            local function send(metadata) return h:grants { command, "1", "ann", "A1", "--metadata", metadata } end
            send '{"name":"Anne","age":30}'
            assert.is_nil(send '{ "age": 30, "name": "Anne" }'.warnings)
            local again = send '{"name":"Ann","age":30}'
            assert.same({ true, "Anne" }, { again.already, again.metadata.name })
            assert.matches("set%-order", again.warnings[1])
        end
    end)

    it("never makes a price negative after the policy has amended it", function()
        local h = test.house { rows = { "A: ......" }, policy = [[
            return policy { name = "gifts", price = require("usher.rules").price_zones { default = 6500 },
                commands = { command { name = "charge", kind = "transaction", group = "orders",
                    args = { { "order", "order" }, { "amount", "int" } },
                    run = function(tx, req) return tx:amend(req.order, { price = req.amount }) end } } }]] }
        h:play "x = book 1 ann A1 A2 A3 A4"
        h:grants("charge $x 0", { price = 0 })
        h:grants("cancel $x A1", { price = 0 })
        local one = h:grants("split $x A2").orders
        assert.same({ 0, 0 }, { one[1].price, one[2].price })
        h:grants("charge $x 10000", { price = 10000 })
        one = h:grants("split $x A3").orders
        assert.same({ 3500, 6500 }, { one[1].price, one[2].price })
        h:refuses("charge $x -100", { code = "BADARG", message = "price must be 0 or more" })
    end)

    it("rejects moving an order into a closed event", function()
        local h = test.house { rows = { "A: ......" }, areas = { FLOOR = 5 }, events = { "1", "2" }, policy = [[
            return policy { name = "desk", commands = { command { name = "seat", kind = "transaction",
                group = "orders", args = { { "order", "order" }, { "seats", "seat", many = true } },
                run = function(tx, req) return tx:move(req.order, req.seats, { rules = false }) end } } }]] }
        local closed = { code = "DENIED", message = "event 1 is closed" }
        h:play "x = book 1 ann A1 A2 FLOOR*2\ny = book 1 bob A5\nz = book 2 cid A1"
        h:grants "close-event 1"
        h:refuses("book 1 dan A6", closed)
        h:grants "move $x A1 A3" -- A move within the event is allowed.
        h:grants "move $x A3 A1"
        h:refuses("move $z A1 1:A3", closed)
        h:grants "swap $x A1 $y A5" -- A swap takes no free seats.
        h:grants "move $x A5 2:A3" -- So is a move out of the event.
        h:grants "move $x FLOOR*1 FLOOR*1=child"
        h:grants "seat $x 1:A2 1:A3" -- `rules = false` also bypasses this check.
        h:grants "open-event 1"
        h:grants "move $x A3 A6"
    end)

    it("rejects a late confirmation at a closed event", function()
        local h = test.house { rows = { "A: ......" }, events = { "1", "2" },
            policy = 'return policy { name = "late", hold_ttl = "2s", late_confirm = true }' }
        h:play "x = hold 1 ann A1\ny = hold 1 bob A2 2:A2\nz = hold 1 cid A3 --ttl 60"
        h:pass "3s"
        h:grants "close-event 1"
        h:refuses("confirm $x", { code = "DENIED", message = "event 1 is closed" })
        h:refuses("confirm $y", { code = "DENIED", message = "event 1 is closed" })
        h:grants("confirm $z", { status = "booked" }) -- A live hold can still be confirmed.
        h:grants "open-event 1"
        h:grants("confirm $x", { status = "booked" })
    end)

    it("confirms an expired multi-event hold only if all its events allow it", function()
        local h = test.house { rows = { "A: ......" }, events = { "1", ["2"] = { rules = "strict" } },
            policy = [[
            local full = rule { name = "full", check = function(tx)
                return not tx:get "full", { message = "no more legs" } end }
            return policy { name = "legs", hold_ttl = "2s", late_confirm = true,
                rulesets = { strict = { late_confirm = false }, guarded = { rules = { full } } } }]] }
        h:play "x = hold 1 ann A1 2:A1\ny = hold 2 bob A2 1:A2\nz = hold 1 cid A3"
        h:pass "3s"
        h:refuses("confirm $x", { code = "EXPIRED", message = "event 2 does not allow late", hint = "again" })
        h:refuses("confirm $y", { code = "EXPIRED", message = "event 2 does not allow late confirmation" })
        assert.equal("free", h:status "A1")
        h:grants("confirm $z", { status = "booked" })
        h:grants "set-event 2 --rules guarded"
        h:grants "set full true"
        h:refuses("confirm $x", { rule = "full" })
        h:refuses("confirm $y", { rule = "full" })
        h:grants "set full"
        h:grants("confirm $x", { status = "booked" })
        h:grants("confirm $y", { status = "booked" })
    end)

    it("uses the shortest hold limits of all events in an order", function()
        local h = test.house { rows = { "A: ......" }, events = { "1", ["2"] = { rules = "m" } },
            policy = [[return policy { name = "long", hold_ttl = "10m",
                rulesets = { m = { hold_ttl = "1m", hold_max = "2m" } } }]] }
        local minute = 60000
        assert.equal(h.now + minute, h:grants("hold 1 ann A1 2:A1").expires_at)
        assert.equal(h.now + minute, h:grants("hold 2 bob 1:A2 A2").expires_at)
        assert.equal(h.now + 10 * minute, h:grants("hold 1 dan 1:A3").expires_at)
        assert.equal(h.now + minute, h:grants("best 1,2 cid 1").expires_at)
        h:refuses("hold 1 eve A6 2:A6 --ttl 3m", { code = "LIMIT", message = "at most 120 seconds" })
        h:pass "30s"
        assert.equal(h.now + minute, h:grants("extend $ann").expires_at)
    end)

    it("does not suggest a seat that the price function or a metadata rule would reject", function()
        local h = test.house { rows = { "A cheap: ..." }, policy = [[
            local zones = require("usher.rules").price_zones { cheap = { 1000, child = 500 } }
            return policy { name = "p", price = function(tx, ask, place)
                if place.label == "A3" and ask.customer == "gil" then deny "not for you" end
                return zones(tx, ask, place)
            end } ]] }
        h:grants "book 1 ann A2"
        assert.is_nil((h:refuses("book 1 fay A2=student", { code = "TAKEN" }).alternative))
        h:refuses("book 1 fay A2=child", { code = "TAKEN", alternative = { "A3=child" } })
        h:refuses("book 1 gil A2", { code = "TAKEN", alternative = { "A1" } })
        local noted = test.house { rows = { "A: ..." }, policy = [[
            return policy { name = "p", rules = { function(_, ask) return not ask.metadata, "no notes" end } } ]] }
        noted:grants "book 1 ann A2"
        local refusal = noted:refuses([[book 1 fay A2 --metadata '{"a":1}']], { code = "TAKEN" })
        assert.is_nil(refusal.alternative)
        noted:refuses("book 1 fay A2", { code = "TAKEN", alternative = { "A3" } })
    end)

    it("suggests seats anywhere in the venue if none nearby are allowed", function()
        local h = test.house { rows = { "A one: ............", "B two: .w.." }, policy = [[
            return policy { name = "p", rules = { rule { name = "eve", check = function(_, ask)
                return ask.customer ~= "eve" or ask.seats[1].label == "A12" or ask.seats[1].label == "B3"
                    or nil, { message = "SEAT is not for eve", seat = ask.seats[1].seat }
            end } } }]] }
        h:refuses("book 1 eve A1", { rule = "eve", alternative = { "A12" } }) -- 8 free seats are closer.
        h:grants "book 1 ann A1"
        h:refuses("book 1 eve A1", { code = "TAKEN", alternative = { "A12" } }) -- 6 free seats are closer.
        h:grants "book 1 ann A12"
        h:refuses("book 1 eve A1=child", { code = "TAKEN", alternative = { "B3=child" } }) -- In another category.
        h:grants "book 1 ann B3"
        assert.is_nil(h:refuses("book 1 eve A1", { code = "TAKEN" }).alternative)
        h:play "o = book 1 dan B1"
        h:grants "book 1 fay A2..A11"
        assert.equal("B4", h:refuses("book 1 dan A1", { code = "TAKEN" }).alternative[1])
        h:grants "book 1 fay B4"
        assert.is_nil(h:refuses("book 1 gil A1", { code = "TAKEN" }).alternative) -- B2 is an accessible seat.
    end)

    it("searches a large venue for alternatives with little of its budget", function()
        local rows = {}
        for i = 1, 60 do rows[i] = ("R%dx: %s"):format(i, ("."):rep(50)) end
        for _, rule in ipairs { "seat = function() return false end",
            "check = function(_, ask) return nil, { message = 'SEAT', seat = ask.seats[1].seat } end" } do
            local h = test.house { rows = rows, policy = ([[
                return policy { name = "p", rules = { rule { name = "no", %s } }, commands = { command {
                    name = "used", kind = "transaction", group = "orders", args = { { "event", "event" } },
                    run = function(tx, req)
                        pcall(tx.book, tx, { customer = "ann", seats = { "R30x9" }, event = req.event })
                        return { used = tx:used() }
                    end } } }]]):format(rule) }
            assert.truthy(h:grants("used 1").used <= 2)
        end
    end)

    it("suggests the same seats at every event of the request", function()
        local h = test.house { rows = { "A: ......" }, events = { "1", "2" }, policy = [[
            return policy { name = "p", rules = { require("usher.rules").no_orphans() } }]] }
        h:grants "book 1 ann A4"
        h:refuses("hold 1 bob A4 2:A4", { code = "TAKEN", alternative = { "A1", "2:A1" } })
        h:refuses("hold 1 bob 2:A4=child A4", { code = "TAKEN", alternative = { "2:A1=child", "A1" } })
        assert.is_nil(h:refuses("hold 1 bob A4 2:A3", { code = "TAKEN" }).alternative)
        h:refuses("hold 1 bob A2 2:A2", { rule = "no_orphans", alternative = { "1:A1", "2:A1" } })
        local other = test.house { rows = { "A: ...x" }, events = { "1", "2" } }
        other:refuses("hold 2 bob 1:A4", { code = "TAKEN", alternative = { "1:A3" } })
    end)

    it("mentions single seats only if they are the reason why best found nothing", function()
        local h = test.house { rows = { "A: ..." },
            policy = 'return policy { name = "p", best = { orphans = false } }' }
        local none = "there are no 2 free seats next to each other"
        h:refuses("best 1 ann 2", { code = "TAKEN", message = none .. " that leave no single seat" })
        h:grants "book 1 bob A2"
        local refusal = h:refuses("best 1 ann 2", { code = "TAKEN", message = none })
        assert.is_nil(refusal.message:find "single")
        local any = test.house { rows = { "A: .x.." } }
        any:grants "book 1 bob A3"
        refusal = any:refuses("best 1 ann 2", { code = "TAKEN", message = none })
        assert.is_nil(refusal.message:find "single")
    end)
end)
