--- The client's output formats and line editing help. These are pure Lua and need no cluster.
package.path = "lua/?.lua;" .. package.path
local render = require "console.output.render"
local live = require "console.output.live_output"
local width = require "console.output.text_width"
local assist = require "console.prompt.line_help"
local tab_key = require "console.prompt.tab_key"

local function context(extra)
    local c = { format = "table", width = 80, height = 24, colour = false, piped = false }
    for key, value in pairs(extra or {}) do c[key] = value end
    return c
end

local function seat_response(own)
    return { event = "1", index = 5, counts = { free = 4, held = 1, booked = 1, blocked = 0 }, taken = { A2 = "held" },
        own = own, rows = {
            { row = "A", section = "stalls", seats = {
                { seat = "A1", status = "free", category = "gold" }, { seat = "A2", status = "held", category = "gold",
                    aisle_after = true }, { seat = "A3", status = "free", category = "silver" } } },
            { row = "Balkon", section = "upstairs", seats = {
                { seat = "B1", status = "booked", category = "silver" },
                { seat = "B2", status = "free", category = "silver", accessible = true },
                { seat = "B3", status = "free", category = "silver" } } },
        } }
end

--- Removes the CSV columns of orders that follow the released ones. Later versions may append any number of them.
local function released_columns(text)
    return (text:gsub("[^\n]+", function(line) return (line .. ","):match(("[^,]*,"):rep(12)):sub(1, -2) end))
end

local function draw(value, extra, columns) return render.render("", value, columns or {}, context(extra)) end

describe("Lua output", function()
    it("can be loaded again, whatever the keys are", function()
        local value = { window = { ["end"] = "22:00", ["goto"] = 1, from = "18:00" }, ["two words"] = { "a\nb", 1.5 },
            [""] = true, _x1 = false, ["1x"] = "ä\0" }
        assert.same(value, assert(load("return " .. draw(value, { format = "lua" })))())
    end)
end)

describe("the seats of an order", function()
    local function seats(...)
        local text = draw { order = "5Y31", seats = { ... } }
        return text:match("seats +(.-)\n") or text:match("seats +(.-)$")
    end

    it("are shown as command arguments", function()
        assert.equal("A1 A2=child FLOOR*3", seats({ event = "1", seat = "A1" },
            { event = "1", seat = "A2", type = "child" }, { event = "1", seat = "FLOOR", count = 3 }))
    end)

    it("include the event if the order spans several", function()
        assert.equal("1:D1 2:A1=child", seats({ event = "1", seat = "D1" },
            { event = "2", seat = "A1", type = "child" }))
    end)
end)

describe("a seat map", function()
    it("marks categories, aisles, accessible seats and the customer's seats, and has a legend", function()
        local map = draw(seat_response { "B1" })
        assert.truthy(map:find("A       1 h   2", 1, true), map) -- an aisle after A2
        assert.truthy(map:find("Balkon  @ w 2", 1, true), map)
        assert.truthy(map:find("1 free, gold  2 free, silver", 1, true), map)
        assert.truthy(map:find("@ own", 1, true), map)
        assert.truthy(map:find("w free, accessible", 1, true), map)
    end)

    it("marks a companion's seat", function()
        local response = seat_response {}
        response.rows[2].seats[3].companion = true
        local map = draw(response)
        assert.truthy(map:find("Balkon  X w c", 1, true) and map:find("c free, companion", 1, true), map)
    end)

    it("fits any width from 20 columns and has the same text with and without colour", function()
        for columns = 20, 90 do
            local plain = draw(seat_response(), { width = columns })
            local coloured = draw(seat_response(), { width = columns, colour = true })
            assert.equal(plain, (coloured:gsub("\27%[[%d;]*m", "")))
            for line in plain:gmatch("[^\n]+") do assert.is_true(width.of(line) <= columns, line) end
        end
        assert.truthy(draw(seat_response(), { colour = true }):find("\27%[33mh\27%[0m"))
    end)

    it("shows one line for each general admission area", function()
        local value = { event = "1", index = 5, counts = { free = 0, held = 0, booked = 0, blocked = 0 }, taken = {},
            areas = { { area = "FLOOR", category = "standing", capacity = 20, held = 0, booked = 20, free = 0 } } }
        assert.equal("event 1\nFLOOR: 0 of 20 free, held 0, booked 20", draw(value))
        value.rows = {}
        assert.equal("event 1\nFLOOR: 0 of 20 free, held 0, booked 20", draw(value))
        value.rows, value.counts.free = nil, 3
        assert.equal("event 1   free 3   held 0   booked 0   blocked 0\nFLOOR: 0 of 20 free, held 0, booked 20\n" ..
            "every seat is free; `seats 1 --full` draws the map", draw(value))
    end)

    local function hall(rows, seats, aisle)
        local list = {}
        for r, name in ipairs(rows) do
            list[r] = { row = name, section = "main", seats = {} }
            for i = 1, seats do
                list[r].seats[i] = { seat = name .. i, status = "free", aisle_after = i == aisle or nil }
            end
        end
        return { event = "1", index = 1, counts = { free = #rows * seats }, taken = {}, rows = list }
    end

    it("numbers the seats where the rows of a section agree", function()
        local map = draw(hall({ "A", "B" }, 12, 6))
        assert.truthy(map:find("\nmain\n   1       5           10\nA  . . . . . .   . . . . . .\nB", 1, true), map)
        local odd = hall({ "A", "B" }, 6)
        odd.rows[2].seats[1].seat = "B9"
        assert.truthy(draw(odd):find("\nmain\nA", 1, true), draw(odd))
    end)

    it("removes the spacing between seats before it wraps a row", function()
        local map = draw(hall({ "A" }, 60, 20), { width = 80 })
        assert.truthy(map:find("\n  1   5    10   15   20    25   30", 1, true), map)
        assert.truthy(map:find("\nA " .. ("."):rep(20) .. " " .. ("."):rep(40) .. "\n", 1, true), map)
        local narrow = draw(hall({ "A" }, 60), { width = 40 })
        assert.truthy(narrow:find("\nmain\nA " .. ("."):rep(38) .. "\n  " .. ("."):rep(22) .. "\n", 1, true), narrow)
    end)
end)

describe("tables", function()
    it("put the identifying column first", function()
        local text = draw { { chart = "hall", seats = 10, rows = 1, areas = 0, categories = { "default" } } }
        assert.equal("chart  seats  areas  categories  rows\nhall   10     0      default     1", text)
    end)

    it("show the area counts in a list of events", function()
        local counts = { free = 0, held = 0, booked = 0, blocked = 0 }
        local text = draw({ { event = "1", counts = counts, area_counts = { free = 3, held = 2, booked = 20 } },
            { event = "2", counts = counts } }, { piped = true })
        assert.equal("event  area_counts              free  held  booked  blocked\n" ..
            "1      free=3 held=2 booked=20  0     0     0       0\n" ..
            "2                               0     0     0       0", text)
    end)

    it("merge area counts into seat counts on a terminal", function()
        local rows = {
            { event = "1", status = "open", counts = { free = 10, held = 0, booked = 0, blocked = 0 } },
            { event = "arena", status = "open", counts = { free = 19, held = 0, booked = 1, blocked = 0 },
                attributes = { title = "The Long Night of Rock", room = "the big one, by the river" },
                area_counts = { free = 12377, held = 3, booked = 920 } },
        }
        assert.equal("event  status  attributes                              free      held  booked  blocked\n" ..
            "1      open                                            10        0     0       0\n" ..
            "arena  open    room=the big one, by the river          19+12377  0+3   1+920   0\n" ..
            "               title=The Long Night of Rock\n" ..
            "+ general admission places; `event EVENT` shows each area", draw(rows, { width = 86 }))
        assert.is_nil(draw({ rows[1] }, { width = 100 }):find("+", 1, true))
    end)

    it("show each area of an event", function()
        local text = draw({ event = "arena", areas = {
            { area = "FLOOR", category = "standing", capacity = 500, free = 480, held = 0, booked = 20 },
            { area = "NORTH", category = "terrace", capacity = 900, free = 0, held = 3, booked = 897 } } })
        assert.equal("event  arena\nareas:\n  area   category  capacity  free  held  booked\n"
            .. "  FLOOR  standing  500       480   0     20\n  NORTH  terrace   900       0     3     897", text)
    end)

    it("omit columns that are empty in every row, unlike CSV", function()
        local rows = { { version = 2, name = "b", author = "" }, { version = 1, name = "a", author = "" } }
        local columns = { "version", "name", "restored", "author" }
        assert.equal("version  name\n2        b\n1        a", draw(rows, { piped = true }, columns))
        assert.equal("version,name,restored,author\n2,b,,\n1,a,,", draw(rows, { format = "csv" }, columns))
        rows[2].restored = 0
        assert.equal("version  name  restored\n2        b\n1        a     0", draw(rows, nil, columns))
    end)

    it("show the event of each order, as CSV does", function()
        local orders = { { order = "7H2K", seats = { { event = "1", seat = "A1" }, { event = "1", seat = "A2" } } },
            { order = "8J3L", seats = { { event = "1", seat = "A3" }, { event = "2", seat = "FLOOR", count = 2 } } } }
        assert.equal("order  event  seats\n7H2K   1      A1 A2\n8J3L          1:A3 2:FLOOR*2",
            draw(orders, { piped = true }))
        assert.equal("order,event,status,customer,seats,expires_at,price,currency,lines,metadata,booked_at,refunds\n"
            .. "7H2K,1,,,A1 A2,,,,,,,\n8J3L,,,,1:A3 2:FLOOR*2,,,,,,,",
            released_columns(draw(orders, { format = "csv", piped = true })))
        assert.equal("order  event  seats\n7H2K   1      A1\nmore: orders --after 7H2K", draw({ { order = "7H2K",
            seats = { { event = "1", seat = "A1" } } }, { more = true, next = "orders --after 7H2K" } },
            { piped = true }))
    end)

    it("align wide and combining characters", function()
        local text = draw { { name = "zoé", n = 1 }, { name = "日本", n = 2 }, { name = "e\u{301}a", n = 3 } }
        local columns = {}
        for line in text:gmatch("[^\n]+") do columns[#columns + 1] = width.of(line:match("^(.-)%S$")) end
        assert.same({ 6, 6, 6, 6 }, columns)
    end)

    it("give a column to each spacing vowel sign of Hindi, as wcwidth() does", function()
        assert.same({ 4, 4 }, { width.of "सीता", width.of "हिंदी" })
    end)

    it("list taken seats in the order of their numbers", function()
        assert.matches("\nC11 .*\nD4 .*\nD10 ", (draw { event = "1", counts = { free = 1 },
            taken = { D10 = "held", D4 = "held", C11 = "held" } }))
    end)

    it("hide no field of an own command's object that only resembles a seat or counts", function()
        assert.matches("free=3 vip=2 +allergy=nuts seat=A1",
            (draw { { counted = { free = 3, vip = 2 }, guests = { { seat = "A1", allergy = "nuts" } } } }))
    end)

    it("keep an amount and its currency on one line", function()
        assert.equal("  refund  of\n          12.00 EUR", width.wrap_lines("  refund  of 12.00 EUR", 20))
    end)

    it("show nested lists, except seats, below the other fields", function()
        local text = draw({ order = "7H2K", seats = { { seat = "A1" }, { seat = "FLOOR", count = 2 } }, price = 900,
            rules = { { rule = "one", ok = true }, { rule = "two", ok = false } } }, { piped = true })
        assert.equal("order  7H2K\nseats  A1 FLOOR*2\nprice  900\n"
            .. "rules:\n  rule  ok\n  one   true\n  two   false", text)
    end)

    it("show the dry run flag and the rule results for a pair of orders", function()
        local answer = { orders = { { order = "7H2K", status = "held" }, { order = "8J3L", status = "held" } },
            index = 7, dry_run = true, rules = { { rule = "one", ok = true } } }
        assert.equal("order  status\n7H2K   held\n8J3L   held\ndry_run  true\nrules:\n  rule  ok\n  one   true",
            draw(answer, { piped = true }))
        answer.dry_run, answer.rules = nil, nil
        assert.equal("order  status\n7H2K   held\n8J3L   held", draw(answer, { piped = true }))
    end)

    it("end a truncated list with the command that continues it", function()
        local rows = { { event = "1" }, { more = true, next = "events --after 1" } }
        assert.equal("event\n1\nmore: events --after 1", draw(rows, { piped = true }))
        assert.equal("event\n1\nmore: events --after 1", draw(rows, { piped = true }, { "event" }))
    end)

    it("have fixed columns in CSV, and no row for the `more` marker", function()
        local columns = "order,event,status,customer,seats,expires_at,price,currency,lines,metadata,booked_at,refunds"
        local order = { order = "7H2K", status = "held", seats = { { event = "1", seat = "A1" } }, expires_at = 1.5e12 }
        local of_orders = { format = "csv", piped = true, command = "orders" }
        assert.equal(columns, released_columns(draw({}, of_orders)))
        assert.equal(columns .. "\n7H2K,1,held,,A1,2017-07-14T02:40:00Z,,,,,,",
            released_columns(draw({ order }, of_orders)))
        assert.equal("colour\nred", draw({ { colour = "red" } }, of_orders)) -- a user's command of the same name
        assert.equal("", draw({}, { format = "csv", command = "keys" })) -- a list of strings has no header
        local text, note = draw({ { event = "1" }, { more = true, next = "events --after 1" } }, { format = "csv" },
            { "event" })
        assert.equal("event\n1", text)
        assert.equal("more: events --after 1", note)
    end)

    it("have a CSV row for each price and charge, and explain an empty price list", function()
        local none = { event = "1", prices = {}, charges = {} }
        local head = "event,category,type,charge,price,currency,percent,per,included,refundable,price_decimal"
        assert.equal(head, draw(none, { format = "csv" }))
        assert.matches("no prices", draw(none))
        assert.equal(head .. "\n1,stalls,child,,900,EUR,,,,,9.00\n1,,,Fee,50,EUR,,order,,false,0.50", draw({
            event = "1", currency = "EUR", prices = { { category = "stalls", type = "child", price = 900 } },
            charges = { { text = "Fee", per = "order", price = 50, refundable = false } } }, { format = "csv" }))
    end)

    it("show the time of a refund as a date", function()
        assert.equal("at\n2017-07-14T02:40:00Z", draw({ { at = 1.5e12 } }, { piped = true }))
    end)

    it("show times in a form that commands parse to the same instant", function()
        local calendar = require "base.calendar"
        for _, time in ipairs { 1767225600, 1782864000 } do -- winter and summer, in the local time zone
            local text = draw({ { expires_at = time * 1000 } }):match "\n(.*)$"
            local seconds, known = calendar.parse(text)
            assert.same({ time, true }, { seconds, known }, text)
            assert.falsy(text:find " ")
        end
    end)

    it("omit the price columns if all orders are free", function()
        local rows = { { order = "7H2K", price = 0, lines = { { total = 0 } } } }
        assert.equal("order\n7H2K", draw(rows))
        rows[2] = { order = "8J3L", price = 900 }
        assert.truthy(draw(rows):find "price")
    end)

    it("become blocks on a narrow terminal, but not when piped", function()
        local rows = { { order = "7H2K", customer = ("x"):rep(30) }, { order = "8J3L", customer = "bob" } }
        assert.truthy(draw(rows, { width = 30 }):find("order     7H2K\ncustomer  xxx", 1, true))
        assert.truthy(draw(rows, { width = 30, piped = true }):find("^order  customer\n"))
    end)

    it("wrap the widest column to fit", function()
        local rows = { { index = 7, what = "add-event 1 theater --attributes and more words" },
            { index = 8, what = "x" } }
        local text = draw(rows, { width = 40 })
        assert.equal("index  what\n7      add-event 1 theater --attributes\n       and more words\n8      x", text)
        local piped = draw(rows, { width = 40, piped = true })
        assert.truthy(piped:find("\n7      add-event 1 theater --attributes and more words\n", 1, true), piped)
    end)

    it("wrap two columns if necessary, without losing words", function()
        local rows = { { check = "fsync", text = "slowest: localhost:7201, 26 ms for a write with its sync",
            advice = "every booking waits for a majority's disks: give them faster ones" },
            { check = "quorum", text = "3 voters" } }
        for columns = 20, 120 do
            local text = draw(rows, { width = columns })
            for line in text:gmatch("[^\n]+") do assert.is_true(width.of(line) <= columns, line) end
            local blank = text:gsub("%s+", " ")
            assert.truthy(blank:find("slowest:", 1, true) and blank:find("faster", 1, true), text)
        end
        local _, blocks = draw(rows, { width = 80 }):gsub("\n\n", "")
        assert.equal(0, blocks)
    end)

    it("keep long values within the width, down to 20 columns", function()
        local order = { order = "FKYZ7RF4FSEB0", status = "held", customer = "ann", price = 0,
            expires_at = 1795477303120, seats = { { event = "1", seat = "D1" }, { event = "1", seat = "D2" } } }
        for columns = 20, 60 do
            local text = draw(order, { width = columns })
            for line in text:gmatch("[^\n]+") do assert.is_true(width.of(line) <= columns, line) end
            assert.equal(3, select(2, text:gsub("FKYZ7RF4FSEB0", "")), text) -- an ID is never split
        end
    end)

    it("wrap text such as help between words, under the second column", function()
        local help = "status           State of the node\n" ..
            "transfer-leader  Hands leadership to another voter, the most advanced one"
        local text = draw(help, { width = 50 })
        assert.equal("status           State of the node\ntransfer-leader  Hands leadership to another\n" ..
            (" "):rep(17) .. "voter, the most advanced one", text)
        assert.equal(help, draw(help, { width = 50, piped = true }))
    end)

    it("show a nil result", function()
        assert.equal("nil", render.render("null", nil, {}, context()))
        assert.equal("null", render.render("null", nil, {}, context { format = "json" }))
    end)

    it("show local times on a terminal and UTC when piped, and replace control characters", function()
        local value = { expires_at = 1795477303120, note = "a\27[31mb" }
        assert.truthy(draw(value, { piped = true }):find("2026-11-23T23:41:43Z", 1, true))
        assert.truthy(draw(value):find("%d%d%d%d%-%d%d%-%d%dT%d%d:%d%d:%d%d[Z+-]"))
        assert.is_nil(draw(value):find("\27", 1, true))
    end)
end)

describe("CSV", function()
    local function csv(value, columns)
        return render.render("", value, columns or {}, context { format = "csv", piped = true })
    end

    it("has a column for each count, and JSON for nested values", function()
        assert.equal('event,attributes,free,held,booked,blocked\n1,"{""n"":1,""title"":""A, B\\n""}",3,1,0,0',
            csv { { event = "1", attributes = { title = "A, B\n", n = 1 },
                counts = { free = 3, held = 1, booked = 0, blocked = 0 } } })
    end)

    it("has a row for each status of an area, including free", function()
        local value = { event = "1", index = 5, counts = { free = 0 }, taken = {}, areas = {
            { area = "FLOOR", category = "c", capacity = 9, held = 2, booked = 3 }, { area = "LAWN", capacity = 5 } } }
        assert.equal("event,index,seat,status,count\n1,5,FLOOR,free,4\n1,5,FLOOR,held,2\n1,5,FLOOR,booked,3\n" ..
            "1,5,LAWN,free,5", csv(value))
    end)

    it("repeats the dry run fields in the row of each order", function()
        assert.equal('order,dry_run,rules\n7H2K,true,"[{""ok"":true}]"\n8J3L,true,"[{""ok"":true}]"',
            csv { orders = { { order = "7H2K" }, { order = "8J3L" } }, index = 7, dry_run = true,
                rules = { { ok = true } } })
        assert.equal("order\n7H2K", csv { orders = { { order = "7H2K" } }, index = 7 })
    end)

    it("ends with the settlement in a dry run", function()
        local value = { id = 1, tax = 2, settlement = { hand_back = 500, covered = {} } }
        assert.equal("id,tax\n1,2", csv(value))
        value.dry_run = true
        assert.equal('id,dry_run,tax,settlement\n1,true,2,"{""covered"":[],""hand_back"":500}"', csv(value))
    end)

    it("has a row for each seat of an event", function()
        assert.equal("event,index,seat,status,count\n1,5,A2,held,1", csv { event = "1", index = 5,
            counts = { free = 1 }, taken = { A2 = "held" } })
        local whole = csv(seat_response())
        assert.truthy(whole:find("^event,index,section,row,seat,status,count,category\n" ..
            "1,5,stalls,A,A1,free,1,gold\n"), whole)
        assert.equal(7, select(2, (whole .. "\n"):gsub("\n", "")))
        assert.equal("event,index,seat,status,count", csv { event = "1", index = 5, counts = { free = 1 }, taken = {} })
    end)
end)

describe("a response", function()
    it("suggests the next command only on a terminal", function()
        local order = { order = "7H2K", status = "held", seats = { { event = "1", seat = "A1" } } }
        assert.truthy(draw(order):find("\nnext    confirm 7H2K, or release 7H2K$"), draw(order))
        assert.is_nil(draw(order, { piped = true }):find("next", 1, true))
        assert.truthy(draw({ event = "1", removed = true }):find("next     events", 1, true))
    end)
end)

describe("streaming output", function()
    local change = { event = "1", index = 6, changes = { { seat = "A1", status = "booked" },
        { seat = "A3", status = "free" } } }

    it("redraws a map in place on a terminal and updates the counts", function()
        live.reset()
        local first = live.frame(render, "live", "", seat_response(), {}, context())
        assert.is_nil(first:find("\27", 1, true))
        local second = live.frame(render, "change", "", change, {}, context())
        local _, lines = first:gsub("\n", "")
        assert.equal(("\27[%dA\r\27[J"):format(lines), second:match("^\27%[%d+A\r\27%[J"))
        assert.truthy(second:find("booked 2", 1, true), second)
        assert.truthy(second:find("A       X h", 1, true), second)
    end)

    it("never draws more lines than the screen has", function()
        live.reset()
        local text = live.frame(render, "live", "", seat_response(), {}, context { height = 4 })
        assert.equal(3, select(2, text:gsub("\n", "")))
    end)

    it("prints each change as a line, as JSON or as CSV rows when piped", function()
        live.reset()
        assert.truthy(live.frame(render, "change", "", change, {}, context { piped = true }):find(
            "Z  event 1  index 6  A1 booked, A3 free\n$"))
        assert.equal("{}\n", live.frame(render, "change", "{}", change, {}, context { format = "json" }))
        live.reset()
        assert.equal("event,index,seat,status,count\n1,6,A1,booked,1\n1,6,A3,free,1\n",
            live.frame(render, "change", "", change, {}, context { format = "csv" }))
        assert.equal("1,6,A1,booked,1\n1,6,A3,free,1\n",
            live.frame(render, "change", "", change, {}, context { format = "csv" }))
    end)
end)

describe("line editing help", function()
    local hold = { name = "hold", aliases = {}, kind = "transaction",
        usage = "hold EVENT CUSTOMER SEAT... [--ttl DURATION] [--code CODE]...", args = {
            { name = "event", type = "event", required = true },
            { name = "customer", type = "customer", required = true },
            { name = "seats", type = "seat", required = true, many = true, help = "such as A1" },
            { name = "ttl", type = "duration", option = true }, { name = "code", type = "string", option = true,
                many = true } } }
    local forget = { name = "forget", aliases = {}, usage = "forget CUSTOMER",
        args = { { name = "customer", type = "customer", required = true } } }
    local paint = { name = "paint", aliases = {}, usage = "paint COLOUR [COATS]", args = {
        { name = "colour", type = "one_of", required = true, choices = { "red", "blue" } },
        { name = "coats", type = "int", required = false, default = "2" } } }
    local store = { name = "store", args = { { name = "key" }, { name = "value", secret = true } } }
    setup(function() assist.define { hold, forget, paint, store } end)

    it("hints at what may follow", function()
        assert.equal("EVENT CUSTOMER SEAT... [--ttl DURATION] [--code CODE]...", assist.hint "hold ")
        assert.equal("CUSTOMER SEAT... [--ttl DURATION] [--code CODE]...", assist.hint "hold 1 ")
        assert.equal("[SEAT...] [--code CODE]...", assist.hint "hold 1 ann A1 --ttl 5m ")
        assert.equal("DURATION", assist.hint "hold 1 ann A1 --ttl ")
        assert.equal("", assist.hint "hold = 7")
        assert.equal("", assist.hint "print(")
    end)

    it("prompts for missing arguments and offers defaults, except in Lua", function()
        assert.equal("event", assist.ask "hold")
        assert.truthy(assist.ask("hold 1 ann"):find("^seats, one or more: such as A1"))
        assert.is_nil(assist.ask "hold 1 ann A1")
        assert.is_nil(assist.ask "hold.x")
        assert.equal("colour: red, blue", assist.ask "paint")
        local question, default = assist.ask("paint red", "started")
        assert.equal("coats: int [2]", question)
        assert.equal("2", default)
        assert.is_nil(assist.ask "paint red")
        assert.equal('forget "two words"', assist.add("forget", "two words"))
    end)

    it("quotes a value so that it is parsed as it was typed", function()
        for _, answer in ipairs { "O'Brien", 'two words', 'a "b" c', "back\\slash", "=1", "plain", "(x)" } do
            local words = assist.words(assist.add("forget", answer))
            assert.same({ "forget", answer }, words)
            assert.truthy(assist.command_of(assist.add("forget", answer)), answer)
        end
        assert.same({ "forget", "a\\b" }, assist.words("forget 'a\\b'")) -- as the node reads it
    end)

    it("takes the client's --yes out of a line, and adds the options of answers", function()
        for typed, expected in pairs {
            ["forget ann --yes"] = "forget ann", ["forget --yes ann > f"] = "forget ann > f",
            ["> f forget ann --yes"] = "> f forget ann", ["forget -- --yes"] = "forget -- --yes",
            ["x = y --yes"] = "x = y --yes",
        } do
            assert.equal(expected, assist.amended(typed, {}))
        end
        assert.equal("forget --a=1 ann", assist.amended("forget ann", { "--a=1" }))
    end)

    it("removes either kind of quotes from the cursor of a truncated list", function()
        assert.equal("it's", select(2, assist.list_rest { next = "keys '' --after 'it's'" }))
        assert.equal('A "B"', select(2, assist.list_rest { next = [[codes --after "A \"B\""]] }))
    end)

    it("judges Lua for the history file by its literal values", function()
        for _, line in ipairs { "function f(o) return { phone = o.metadata.phone, name = o.name } end", "print(secret)",
            "function why(id) local ok, message, code = usher.order('x') return code end",
            "function put(v) return usher.store(v) end", "rule { name = 'pairs', check = f }" } do
            assert.same({ "file", line }, { assist.keep(line) })
        end
        for _, line in ipairs { "token = 'abc'", "api_token = 'abc'", "c = { ['phone'] = 4930123 }",
            "x = '{\"email\": \"a\"}'", "usher.call('store', 'k', v)", "f() -- ann@example.org", "token = 'abc' )" } do
            assert.equal("session", assist.keep(line), line)
        end
    end)

    it("keeps no secrets in the history file", function()
        for _, line in ipairs { "hold 1 ann A1 --code X", "usher.hold { codes = { 'X' } }",
            "usher.scan { '7K2MQ-9XW4B-0HD3T-R8FZC' }", "set lost 7K2MQ-9XW4B-0HD3T-R8FZC" } do
            assert.equal("session", assist.keep(line), line)
        end
        for _, line in ipairs { " private", "config password hunter2", "secret = 'x1'", "auth ops pw", "AUTH ops pw",
            "HELLO 3 AUTH ops pw", "usher.call('AUTH', 'ops', 'pw')" } do
            assert.is_nil(assist.keep(line), line)
        end
        assert.equal("session", assist.keep "usher.sell { 1, 'A1', name = 'Ann' }")
        assert.equal("session", assist.keep "usher.store { 'key', 1234 }")
        for line, stored in pairs {
            ["hold 1 ann  A1"] = "hold 1 ann  A1",
            ["hold 1 ann@example.org A1 --name 'Ann Lee' --ttl 5m"] = "hold 1 *** A1 --name *** --ttl 5m",
            ["> out.txt store key 1234"] = "> out.txt store key ***",
            ["hold 1 ann A1 --cod SESAME --dry-run"] = "hold 1 ann A1 --cod *** --dry-run",
            ["help refund some money"] = "help refund some money",
            ["forget --email=ann@example.org"] = "forget --email=***",
        } do
            assert.same({ "file", stored }, { assist.keep(line) })
        end
    end)

    it("inserts the common prefix of the candidates, or lists them", function()
        local answer = { from = 5, items = { { text = "gala-1" }, { text = "gala-2" } } }
        assert.equal("la-", (tab_key.tab(answer, "seatsga", "80")))
        local insert, show = tab_key.tab(answer, "seatsgala-", "80")
        assert.equal("", insert)
        assert.equal("gala-1  gala-2", show)
        assert.equal("la-1 ", (tab_key.tab({ from = 5, items = { { text = "gala-1" } } }, "seatsga", "80")))
        assert.equal("Ö", (tab_key.tab({ from = 0, items = { { text = "Ö1" }, { text = "Ö2" } } }, "", "80")))
    end)
end)

it("shows an order's payments in a table only if they differ from the usual", function()
    local order = { order = "7H2K", status = "booked", price = 900, paid = 900, balance = 0 }
    for _, value in ipairs { order, { order } } do
        order.paid, order.balance = 900, 0
        assert.falsy(draw(value):find "balance")
        order.paid, order.balance = 400, 500
        assert.truthy(draw(value):find "balance")
    end
end)

describe("a plugin's permissions", function()
    it("each have a line", function()
        assert.equal("permissions  send mail\n             cancel orders",
            render.render("", { permissions = { "send mail", "cancel orders" } }, {}, context()))
    end)
end)

describe("a list that grows row by row", function()
    local function row(options, command)
        return live.frame(render, "row", "", { command = command, money = "75.00" }, { "command", "money" },
            context(options))
    end
    local LONG = "move" .. (" A10"):rep(100)
    before_each(live.reset)

    it("does not widen the later rows for one long cell", function()
        row({ piped = true }, LONG)
        assert.is_true(#row({ piped = true }, "move A1") < 80)
    end)

    it("hides nothing on a narrow terminal", function()
        local text = row({}, LONG)
        assert.equal("command money " .. LONG .. " 75.00 ", (text:gsub("%s+", " ")))
        for line in text:gmatch "[^\n]+" do assert.is_true(#line <= 80) end
    end)
end)

it("a settlement asks for money only while some is due", function()
    for due, text in pairs { [0] = "40.00 EUR is recorded as paid", [4000] = "collect 40.00 EUR" } do
        assert.equal("settlement  " .. text, (render.render("", { settlement = { collect = 4000, hand_back = 0,
            covered = {}, automatic = {}, due = due, currency = "EUR" } }, {}, context())))
    end
end)

it("keeps the two sides of a change together in a cell", function()
    assert.matches("version=(from=7 to=8)", draw { { details = { version = { from = 7, to = 8 } } } }, 1, true)
end)
