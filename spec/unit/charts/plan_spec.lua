local plan = require "features.charts.seating_plan"

--- Returns the labels of a row as "A1 A2|A3", where the bar is an aisle.
local function row_text(row)
    local out = {}
    for i, seat in ipairs(row.seats) do
        out[i] = seat.label .. (i < #row.seats and (seat.aisle_after and "|" or " ") or "")
    end
    return table.concat(out)
end

local function rejection(source)
    local ok, e = pcall(plan.read, source)
    assert.is_false(ok)
    assert.is_table(e, tostring(e))
    return e
end

describe("seating plans in the short form", function()
    it("keeps a counted row as a count", function()
        local p = plan.read { { row = "A", seats = 10 }, { row = "B", seats = 3, first = 11, aisles = { 1 } } }
        assert.same({
            { name = "A", section = "main", seats = 10, first = 1, aisles = {}, category = "default" },
            { name = "B", section = "main", seats = 3, first = 11, aisles = { 1 }, category = "default" },
        }, p.rows)
        assert.same({}, p.areas)
    end)

    it("reads a row's letter of another alphabet after a semicolon", function()
        require "usher.house.core" -- It folds such letters.
        for _, letter in ipairs { "Ñ", "Ö", "Ł", "Č", "Б", "ΙΑ" } do
            assert.equal(letter, plan.read(("N 1-3; %s 1-3; O 1-3"):format(letter)).rows[2].name)
        end
    end)

    it("reads rows in an object, with areas", function()
        local p = plan.read { rows = { { row = "A", seats = 2 } },
            areas = { { name = "FLOOR", capacity = 50, category = "standing" } } }
        assert.equal(1, #p.rows)
        assert.same({ { name = "FLOOR", capacity = 50, category = "standing" } }, p.areas)
    end)

    it("lists the seats of a row if some have flags", function()
        local p = plan.read { { row = "A", seats = 3, accessible = { 1 }, companion = { 2 }, aisles = { 2 } } }
        assert.equal("A1 A2|A3", row_text(p.rows[1]))
        assert.is_true(p.rows[1].seats[1].accessible)
        assert.is_true(p.rows[1].seats[2].companion)
        assert.is_nil(p.rows[1].seats[3].accessible)
    end)

    it("accepts a number as a row's name", function()
        assert.equal("7", plan.read({ { row = 7, seats = 1 } }).rows[1].name)
    end)

    it("accepts 10.0 and \"10\" as integers, and names with spaces", function()
        for _, ten in ipairs { 10, 10.0, "10", " 10" } do
            assert.equal(10, plan.read({ { row = "A", seats = ten, first = "1", aisles = { 4.0 } } }).rows[1].seats)
        end
        assert.equal("Row_A-", plan.read({ { row = "Row A-", seats = 2 } }).rows[1].prefix)
        local p = plan.read { { row = "A", seats = { "A 1", "A2" } } }
        assert.equal("A_1 A2", row_text(p.rows[1]))
        assert.same({ "row A, seat 1: the label 'A 1' was changed to 'A_1'" }, p.notes)
    end)

    it("keeps aisles that are listed out of order", function()
        assert.same({ 2, 4 }, plan.read({ { row = "A", seats = 6, aisles = { 4, 2, 2 } } }).rows[1].aisles)
    end)

    it("groups the rows by section", function()
        local p = plan.read { { row = "A", seats = 1, section = "x" }, { row = "B", seats = 1, section = "y" },
            { row = "C", seats = 1, section = "x" } }
        local names = {}
        for i, row in ipairs(p.rows) do names[i] = row.section .. row.name end
        assert.same({ "xA", "xC", "yB" }, names)
    end)

    it("explains each error", function()
        local wrong = {
            ["no seats and no areas"] = {},
            ["row 1: name is missing"] = { { seats = 4 } },
            ["row A: seats is missing"] = { { row = "A" } },
            ["row A has no seats"] = { { row = "A", seats = 0 } },
            ["row A: seats is a number, not a table"] = { { row = "A", seats = 1.5 } },
            ["row A: seats is a string, not a table"] = { { row = "A", seats = "ten" } },
            ["row 1: unknown member 'seat'"] = { { row = "A", seat = 4 } },
            ["row A: aisles: there is no seat number 9"] = { { row = "A", seats = 4, aisles = { 9 } } },
            ["row A: first is negative"] = { { row = "A", seats = 4, first = -1 } },
            ["row 1 is a string"] = { "A" },
            ["the plan: unknown member 'row'"] = { row = "A" },
            ["area 1: capacity is missing"] = { areas = { { name = "F" } } },
            ["area 1: the capacity must be"] = { areas = { { name = "F", capacity = 0 } } },
            ["the plan is only a number"] = 5,
        }
        for text, source in pairs(wrong) do
            local e = rejection(source)
            assert.equal("BADARG", e.code)
            assert.truthy(e.message:find(text, 1, true), e.message)
        end
    end)

    it("rejects a plan that is too large before it creates the seats", function()
        assert.equal("TOOBIG", rejection({ { row = "A", seats = 1000000 }, { row = "B", seats = 1 } }).code)
        assert.equal("TOOBIG", rejection({ { row = "A", seats = math.maxinteger } }).code)
    end)
end)

describe("seating plans in the full form", function()
    local function full()
        return {
            categories = { "gold", "standing" }, tables = { "T1" },
            sections = { { name = "stalls", rows = { { name = "A", category = "gold", seats = {
                "A1", { label = "A2", alias = "x-7", x = 1.5, y = 2, accessible = true, aisle_after = true },
                { label = "A3", table = "T1", restricted = true },
            } } } } },
            areas = { { name = "FLOOR", capacity = 5, category = "standing" } },
        }
    end

    it("keeps every attribute of a seat", function()
        local p = plan.read(full())
        assert.equal("A1 A2|A3", row_text(p.rows[1]))
        assert.equal("stalls", p.rows[1].section)
        assert.same({ label = "A2", alias = "x-7", x = 1.5, y = 2, accessible = true, aisle_after = true,
            category = "gold" }, p.rows[1].seats[2])
        assert.same({ label = "A3", table = "T1", restricted = true, category = "gold" }, p.rows[1].seats[3])
    end)

    it("rejects categories and tables that the plan does not list", function()
        local p = full()
        p.sections[1].rows[1].category = "gild"
        assert.truthy(rejection(p).message:find("category 'gild' is not in", 1, true))
        p = full()
        p.sections[1].rows[1].seats[3].table = "T2"
        assert.truthy(rejection(p).message:find("table 'T2' is not in", 1, true))
    end)

    it("rejects unknown and misplaced members", function()
        local p = full()
        p.sections[1].rows[1].seats[2].colour = "red"
        assert.truthy(rejection(p).message:find("row A, seat 2: unknown member 'colour'", 1, true))
        p = full()
        p.sections[1].rows[1].aisles = { 1 }
        assert.truthy(rejection(p).message:find("set it on each seat", 1, true))
        p = full()
        p.sections[1].rows[1].seats[2].accessible = "yes"
        assert.truthy(rejection(p).message:find("accessible is a string, not a boolean", 1, true))
        p = full()
        p.sections[1].name = nil
        assert.truthy(rejection(p).message:find("section 1: name is missing", 1, true))
    end)
end)

describe("pretix plans", function()
    local function seat(number, x, y, more)
        local s = { seat_number = number, position = { x = x, y = y or 0 }, category = "Cat",
            seat_guid = "g" .. number }
        for key, value in pairs(more or {}) do s[key] = value end
        return s
    end

    local function zone(name, rows) return { name = name, position = { x = 5, y = 5 }, rows = rows } end

    it("labels a seat by row and number and keeps its guid as alias", function()
        local p = plan.read { zones = { zone("Parkett", { { row_number = "A", position = { x = 1, y = 1 },
            seats = { seat("1", 0), seat("2", 10), seat("3", 20) } } }) } }
        assert.equal("A1 A2 A3", row_text(p.rows[1]))
        assert.equal("Parkett", p.rows[1].section)
        assert.same({ label = "A2", alias = "g2", category = "Cat", x = 16, y = 6 }, p.rows[1].seats[2])
    end)

    it("treats a gap of over 1.5 times the median as an aisle", function()
        local p = plan.read { zones = { zone("Z", { { row_number = "A",
            seats = { seat("1", 0), seat("2", 10), seat("3", 24), seat("4", 40), seat("5", 50) } } }) } }
        assert.equal("A1 A2 A3|A4 A5", row_text(p.rows[1]))
    end)

    it("puts seats into physical order whatever the direction of the row", function()
        local p = plan.read { zones = { zone("Z", {
            { row_number = "A", seats = { seat("1", 0), seat("3", 20), seat("2", 10), seat("4", 30) } },
            { row_number = "B", seats = { seat("1", 0, 0), seat("3", 0, -20), seat("2", 0, -10) } },
            { row_number = "C", seats = { seat("1", 30), seat("2", 20), seat("3", 10) } },
        }) } }
        assert.equal("A1 A2 A3 A4", row_text(p.rows[1]))
        assert.equal("B1 B2 B3", row_text(p.rows[2]))
        assert.equal("C1 C2 C3", row_text(p.rows[3]))
    end)

    it("writes all labels in one form, with the zone and a dash where necessary", function()
        local p = plan.read { zones = {
            zone("Left side", { { row_number = "A", seats = { seat("1", 0) } } }),
            zone("Right", { { row_number = "A", seats = { seat("1", 0) } },
                { row_number = "1", seats = { seat("11", 0) } }, { row_number = "11", seats = { seat("1", 0) } } }),
        } }
        local labels = {}
        for i, row in ipairs(p.rows) do labels[i] = row.seats[1].label end
        assert.same({ "Left_side-A-1", "Right-A-1", "Right-1-11", "Right-11-1" }, labels)
    end)

    it("drops GUIDs that are not valid IDs", function()
        local p = plan.read { zones = { zone("Z", { { row_number = "A", seats = {
            seat("1", 0, 0, { seat_guid = "a b" }), seat("2", 10, 0, { seat_guid = "-x" }),
            seat("3", 20, 0, { seat_guid = "\xff" }), seat("4", 30, 0, { seat_guid = ("x"):rep(129) }),
            seat("5", 40, 0, { seat_guid = "ok" }) } } }) } }
        local aliases = {}
        for i, s in ipairs(p.rows[1].seats) do aliases[i] = s.alias or "none" end
        assert.same({ "none", "none", "none", "none", "ok" }, aliases)
    end)

    it("skips rows without seats and rejects an empty plan", function()
        local p = plan.read { zones = { zone("Z", { { row_number = "A", seats = {} },
            { row_number = "B", seats = { seat("1", 0) } } }) } }
        assert.equal(1, #p.rows)
        assert.equal("BADARG", rejection({ zones = {} }).code)
        assert.equal("BADARG", rejection({ zones = { zone("Z", { { row_number = "A" } }) } }).code)
        assert.equal("BADARG", rejection({ zones = { 5 } }).code)
    end)
end)

describe("labels of a plan", function()
    --- Returns the labels of each row as one string.
    local function labels_of(p)
        local out = {}
        for i, row in ipairs(p.rows) do
            local list = {}
            if type(row.seats) == "table" then
                for k, seat in ipairs(row.seats) do list[k] = seat.label end
            else
                for k = 1, row.seats do list[k] = (row.prefix or row.name) .. row.first + k - 1 end
            end
            out[i] = table.concat(list, " ")
        end
        return out
    end

    local function pretix(zones)
        local source, guid = { zones = {} }, 0
        for z, rows in ipairs(zones) do
            local zone = { name = rows.name, position = { x = 0, y = 200 * z }, rows = {} }
            for r, row in ipairs(rows) do
                zone.rows[r] = { row_number = row[1], seats = {},
                    position = { x = row.x or 0, y = row.x and 0 or 30 * r } }
                for k = 2, #row do
                    guid = guid + 1
                    zone.rows[r].seats[k - 1] = { seat_guid = row.guid or "g" .. guid, seat_number = row[k],
                        position = { x = 25 * k, y = 0 }, category = "" }
                end
            end
            source.zones[z] = zone
        end
        return source
    end

    it("keeps row and number apart where they could be misread", function()
        assert.same({ "1-1 1-2", "11-1 11-2" },
            labels_of(plan.read { { row = 1, seats = 2 }, { row = 11, seats = 2 } }))
        assert.same({ "C2-765 C2-766" }, labels_of(plan.read { { row = "C2", seats = 2, first = 765 } }))
        assert.same({ "A-1", "B14-70" }, labels_of(plan.read { { row = "A", seats = 1 },
            { row = "B14", seats = 1, first = 70 } }))
        assert.same({ "A-S1 A-S2" }, labels_of(plan.read(pretix { { name = "Hall", { "A", "S1", "S2" } } })))
    end)

    it("adds the section to all labels if any needs it", function()
        assert.same({ "stalls-A1 stalls-A2", "stalls-B1", "balcony-A1" }, labels_of(plan.read {
            { row = "A", seats = 2, section = "stalls" }, { row = "A", seats = 1, section = "balcony" },
            { row = "B", seats = 1, section = "stalls" } }))
    end)

    it("numbers a section's blocks if their rows have the same names", function()
        local p = plan.read(pretix { { name = "Ground floor", { "A", "1", "2" }, { "A", "1", "2", x = 300 } } })
        assert.same({ "1-A1 1-A2", "2-A1 2-A2" }, labels_of(p))
        p = plan.read(pretix { { name = "Ground floor", { "A", "1" }, { "A", "1", x = 300 } },
            { name = "Box", { "A", "1" } } })
        assert.same({ "Ground_floor-1-A1", "Ground_floor-2-A1", "Box-1-A1" }, labels_of(p))
    end)

    it("avoids collisions between counted rows and the plan's own labels", function()
        assert.same({ "main-A1 main-A2", "A2" }, labels_of(plan.read { { row = "A", seats = 2 },
            { row = "x", seats = { "A2" } } }))
        assert.same({ "A1 A2", "A3 A4", "A_B1" }, labels_of(plan.read { { row = "A", seats = 2 },
            { row = "A", seats = 2, first = 3 }, { row = "A B", seats = 1 } }))
    end)

    it("lets a row continue beyond an aisle with the same name", function()
        assert.same({ "A1 A2", "A3 A4" }, labels_of(plan.read(pretix { { name = "Hall", { "A", "1", "2" },
            { "A", "3", "4", x = 300 } } })))
    end)

    it("numbers rows and seats that have no name or number at all, and reports it", function()
        local p = plan.read(pretix { { name = "Pit", { "", "", "" }, { "", "", "" } } })
        assert.same({ "1-1 1-2", "2-1 2-2" }, labels_of(p))
        assert.matches("^zone 'Pit', row 1: the row has no name", p.notes[1])
        assert.matches("^zone 'Pit', row 2: no seat of row '2' has a number", p.notes[4])
        assert.matches("1 of 2 seats without", rejection(pretix { { name = "Pit", { "A", "7", "" } } }).message)
    end)

    it("drops an ID that several seats have, and reports it", function()
        local p = plan.read(pretix { { name = "Hall", { "A", "1", "2", guid = "u-1" }, { "B", "1" } } })
        assert.is_nil(p.rows[1].seats[1].alias)
        assert.equal("g3", p.rows[2].seats[1].alias)
        assert.matches("the ID 'u%-1' of seat 'A1' was left out", p.notes[1])
    end)

    it("shortens section names that are too long for a label", function()
        local long = ("Parkett links hinten "):rep(5)
        for _, row in ipairs(labels_of(plan.read(pretix { { name = long .. "1", { "A", "1" } },
            { name = long .. "2", { "A", "1" } } }))) do
            assert.is_true(#row <= 64, row)
        end
    end)

    it("gives every seat of a random plan a unique label", function()
        math.randomseed(7)
        local names, numbers = { "", "1", "11", "A", "A1", "B 2", "Ä", "A-1" }, { "1", "2", "11", "12", "1a", "S1" }
        for round = 1, 300 do
            local zones = {}
            for z = 1, math.random(3) do
                zones[z] = { name = ({ "Hall", "Hall", "Box 1", "" })[math.random(4)] }
                for r = 1, math.random(4) do
                    local row = { names[math.random(#names)], x = math.random(2) == 1 and 300 * r or nil }
                    local start, unnumbered = math.random(#numbers), math.random(5) == 1
                    for k = 1, math.random(5) do
                        row[k + 1] = unnumbered and "" or numbers[(start + k) % #numbers + 1]
                    end
                    zones[z][r] = row
                end
            end
            local seen, n = {}, 0
            for _, row in ipairs(plan.read(pretix(zones)).rows) do
                for _, seat in ipairs(row.seats) do
                    assert.is_nil(seen[seat.label], "round " .. round .. ": " .. seat.label .. " twice")
                    assert.is_nil(seat.label:find("[%s:%*=/,]"), seat.label)
                    seen[seat.label], n = true, n + 1
                end
            end
            assert.is_true(n > 0)
        end
    end)
end)

describe("neighbours in a plan", function()
    local physical_order = require "features.charts.plan.physical_order"

    --- Returns the seats' original positions in their new order, as "1 2|3", where the bar is an aisle.
    local function arrange(points)
        local seats = {}
        for i, p in ipairs(points) do seats[i] = { n = i, x = p[1], y = p[2] } end
        physical_order.arrange(seats)
        local out = {}
        for i, seat in ipairs(seats) do
            out[#out + 1] = seat.n .. (i < #seats and (seat.aisle_after and "|" or " ") or "")
        end
        return table.concat(out), seats
    end

    it("sit around a round table", function()
        assert.equal("1 2 3 4 5 6 7 8", (arrange { { 50, 0 }, { 35, 35 }, { 0, 50 }, { -35, 35 }, { -50, 0 },
            { -35, -35 }, { 0, -50 }, { 35, -35 } }))
    end)

    it("sit on one side of the benches", function()
        assert.equal("1 3 5 7|8 6 4 2", (arrange { { 0, 0 }, { 60, 0 }, { 0, 25 }, { 60, 25 }, { 0, 50 }, { 60, 50 },
            { 0, 75 }, { 60, 75 } }))
    end)

    it("follow a horseshoe balcony, and a row with an aisle that is bent", function()
        local points, listed = {}, {}
        for i = 0, 30 do points[i + 1] = { 200 * math.cos(math.pi * i / 30), 200 * math.sin(math.pi * i / 30) } end
        for i = 1, 31 do listed[i] = tostring(i) end
        assert.equal(table.concat(listed, " "), (arrange(points)))
        assert.equal("1 2 3|4 5 6", (arrange { { 0, 0 }, { 10, 2 }, { 20, 8 }, { 45, 8 }, { 55, 2 }, { 65, 0 } }))
    end)

    it("have an aisle at every wide gap, however a row is drawn", function()
        math.randomseed(11)
        for _ = 1, 200 do
            local points = {}
            for i = 1, math.random(2, 40) do points[i] = { math.random(0, 300), math.random(0, 60) } end
            local _, seats = arrange(points)
            assert.equal(#points, #seats)
            local seen, widest, all = {}, 0, {}
            for i, seat in ipairs(seats) do
                assert.is_nil(seen[seat.n])
                seen[seat.n] = true
                local after = seats[i + 1]
                if after then
                    all[i] = math.sqrt((seat.x - after.x) ^ 2 + (seat.y - after.y) ^ 2)
                    if not seat.aisle_after then widest = math.max(widest, all[i]) end
                end
            end
            table.sort(all)
            assert.is_true(widest <= 1.5 * all[(#all + 1) // 2] + 1e-9)
        end
    end)
end)

describe("plans as text", function()
    --- Describes each row by its section, name and labels.
    local function read(text)
        local p, out = plan.read(text), {}
        for i, row in ipairs(p.rows) do
            local labels = type(row.seats) == "table" and row_text(row)
                or ("%s%d..%d"):format(row.prefix or row.name, row.first, row.first + row.seats - 1)
            out[i] = ("%s %s: %s"):format(row.section, row.name, labels)
        end
        return out, p
    end

    it("may be tables with any column order, case, separator, title and empty lines", function()
        local same = {
            "section,row,seat,category\nStalls,A,1,gold\nStalls,A,2,gold\nStalls,B,1,silver\n",
            "Seat;ROW;Price category;Section\r\n1;A;gold;Stalls\r\n2;A;gold;Stalls\r\n;;;\r\n1;B;silver;Stalls\r\n",
            "Town hall\t\t\t\n\t\t\t\nSection\tRow\tSeat No.\tCategory\nStalls\tA\t1\tgold\nStalls\tA\t2.0\tgold\n"
                .. "Stalls\tB\t1\tsilver",
            '"section","row","seat","category"\n"Stalls","A","1-2","gold"\n"Stalls","B","1","silver"\n',
            "sep=;\nsection;row;seat;category\nStalls;A;1\u{2013}2;gold\nStalls;B;1;silver\nTotal;;3;\n",
        }
        for _, text in ipairs(same) do
            local rows, p = read(text)
            assert.same({ "Stalls A: A1 A2", "Stalls B: B1" }, rows, text)
            assert.equal("gold", p.rows[1].seats[2].category)
            assert.equal("silver", p.rows[2].seats[1].category)
        end
    end)

    it("may have database column names, but a plain name wins", function()
        for _, header in ipairs { "seat_section,seat_row,seat_number", "SectionID,RowLabel,SeatNr",
            "zone name,row letter,col", "Block #,Row #,Seat #" } do
            assert.same({ "Left A: A1 A2", "Left B: B1" }, (read(header .. "\nLeft,A,1\nLeft,A,2\nLeft,B,1\n")), header)
        end
        local list = {}
        for i = 1, 2 do list[i] = { row_id = 7, row = "A", col = i + 4, seat = i } end
        for _, source in ipairs { "col,row_id,row,seat\n5,7,A,1\n6,7,A,2\n", list } do
            local rows, p = read(source)
            assert.same({ "main A: A1 A2" }, rows)
            assert.matches("ignored the columns 'col', 'row_id'", p.notes[1])
        end
    end)

    it("keep sections whose names begin like a total", function()
        assert.same({ "Summer_stage A: A1", "Total_Arena B: B1", "Summit C: C1" },
            (read("section,row,seat\nSummer stage,A,1\nTotal Arena,B,1\nSummit,C,1\nSumme:,,3\nGrand total,,3\n")))
    end)

    it("have an aisle where numbers are left out, but not for a missing 13 or odd and even sides", function()
        local rows, p = read("row,seat\nA,11\nA,12\nA,14\nA,23\nA,24\nB,3\nB,1\nB,2\nB,4\n")
        assert.same({ "main A: A11 A12 A14|A23 A24", "main B: B3 B1 B2 B4" }, rows)
        assert.matches("line 5: row 'A' jumps from seat 14 to 23", p.notes[1])
        assert.same({ "main A: A1 A101" }, (read("row,seat,aisle\nA,1,no\nA,101,no\n")))
    end)

    it("show an example if the JSON is something else", function()
        for _, source in ipairs { { sold = { "A1" } }, { { floor = 1, place = 2 } } } do
            assert.matches('"row"', rejection(source).hint)
        end
    end)

    it("are exported so that no name is a formula, and are read back unchanged", function()
        local seats = { { label = "A1", category = "=1+1" }, { label = "A9", category = "'@home" } }
        local text = require("features.charts.plan.write").csv(plan.read { { row = "A", seats = seats } })
        assert.is_nil(text:find ",[=@]")
        local again = plan.read(text).rows[1]
        assert.same({ "A1 A9", "=1+1", "'@home" },
            { row_text(again), again.seats[1].category, again.seats[2].category })
    end)

    it("may have decimal commas, flags and IDs", function()
        local rows, p = read("row;seat;x;y;wheelchair;guid\nA;3;3,5;0;no;c\nA;1;1,5;0;Yes;a\nA;2;2,5;0;;b\n")
        assert.same({ "main A: A1 A2 A3" }, rows)
        assert.same({ label = "A1", alias = "a", x = 1.5, y = 0, accessible = true, category = "default" },
            p.rows[1].seats[1])
    end)

    it("may give counts in a column `seats`, and may be sorted as text", function()
        assert.same({ "main A: A1 A2 A3", "main B: B1 B2" }, (read("Row,Seats\nA,3\nB,2\n")))
        local rows, p = read("row,seat\nA,1\nA,10\nA,2\nA,3\n")
        assert.same({ "main A: A1 A2 A3|A10" }, rows)
        assert.truthy(p.notes[1]:find("sorted as text", 1, true))
    end)

    it("may be typed lists of ranges", function()
        assert.same({ "main A: A1..24", "main B: B1 B2|B4 B5" }, (read("A 1-24\nB 1-2, 4-5\n")))
        assert.same({ "Stalls B: B1..12", "Balcony C: C3 C2 C1" }, (read("Stalls Row B: 1-12\r\nBalcony C: 3-1\r\n")))
        assert.same({ "Stalls 1: Stalls-1-1..3", "Upper_circle 1: Upper_circle-1-1..2" },
            (read("Stalls:\n1 1-3\n\nUpper circle\n1 1-2\n")))
        assert.same({ "line 3: 'Balcony' has no seats and was ignored" }, plan.read("Stalls\nA 1-8\nBalcony").notes)
    end)

    it("may be a list of seats in JSON, each with its row", function()
        local list = {}
        for i = 1, 6 do list[i] = { seat_id = i, row = (i + 2) // 3, number = i, price = 9.5 } end
        assert.same({ "main 1: 1-1 1-2 1-3", "main 2: 2-4 2-5 2-6" }, (read(list)))
        assert.equal("2", plan.read(list).rows[1].seats[2].alias)
        local mistyped = rejection({ { row = "A", seat = 10 }, { row = "B", seat = 12 } })
        assert.truthy(mistyped.message:find("unknown member 'seat'"), mistyped.message)
    end)

    it("report the position of an error", function()
        local wrong = {
            ["row,seat\nA,12-Jan\n"] = "line 2, column 2: the seat '12-Jan' is a date",
            ["row,seat\nA,1\nA,2\n,3\nB,1\n"] = "line 4, column 1: the row is missing",
            ["row,seat,x\nA,1,left\n"] = "line 2, column 3: x is 'left'",
            ["row,seat,accessible\nA,1,maybe\n"] = "line 2, column 3: accessible is 'maybe'",
            ["row,seat\nA,\"1\n"] = "line 2, column 2: a quote is not closed",
            ["A 1-24\nB 7\n"] = "line 2: 'B 7' does not say which seats",
            ["hello"] = "line 1: 'hello' does not start a seating plan",
            [" \n"] = "the plan is empty",
            [";\t"] = "the plan is empty",
        }
        for text, message in pairs(wrong) do
            local e = rejection(text)
            assert.equal("BADARG", e.code)
            assert.truthy(e.message:find(message, 1, true), e.message)
        end
        assert.equal("TOOBIG", rejection("A 1-2000000").code)
    end)
end)

describe("seats.io reports", function()
    local function seat(label, row, number, more)
        local object = { label = label, objectType = "seat", categoryLabel = "Balcony",
            labels = { own = { label = number, type = "seat" }, parent = { label = row, type = "row" } } }
        for key, value in pairs(more or {}) do object[key] = value end
        return object
    end

    it("may be grouped by label or be a list, and keep their labels and neighbours", function()
        local list = { seat("A-1", "A", "1", { rightNeighbour = "A-2" }),
            seat("A-10", "A", "10", { isAccessible = true }), seat("A-2", "A", "2", { leftNeighbour = "A-1" }),
            { label = "Lawn", objectType = "generalAdmission", capacity = 100, categoryLabel = "Standing" } }
        local by_label, single = {}, {}
        for _, object in ipairs(list) do by_label[object.label], single[object.label] = { object }, object end
        for _, source in ipairs { list, by_label, single } do
            local p = plan.read(source)
            assert.equal("A-1 A-2|A-10", row_text(p.rows[1]))
            assert.same({ label = "A-10", category = "Balcony", accessible = true }, p.rows[1].seats[3])
            assert.same({ { name = "Lawn", capacity = 100, category = "Standing" } }, p.areas)
        end
    end)

    it("warn about the aisles, the order and the section that were assumed", function()
        local notes = table.concat(plan.read { seat("A-1", "A", "1", { rightNeighbour = "A-2" }),
            seat("A-2", "A", "2", { leftNeighbour = "A-1" }), seat("A-3", "A", "3"),
            seat("B-1", "B", "1"), seat("B-2", "B", "2") }.notes, "\n")
        assert.matches("'A%-2'.*an aisle was assumed", notes)
        assert.matches("1 of 2 rows name no neighbours", notes)
        assert.matches("2 of 2 rows have no section", notes)
    end)

    it("do not add a table as an area if its seats are listed", function()
        local one = seat("T1-1", "T1", "1")
        one.labels.parent.type = "table"
        local p = plan.read { one, { label = "T1", objectType = "table", capacity = 1, labels = { own = "T1" } } }
        assert.equal("T1", p.rows[1].seats[1].table)
        assert.same({}, p.areas)
    end)
end)

describe("a list of seats without a header", function()
    it("is rejected with a hint to --columns, which reads it", function()
        for _, text in ipairs { '"North Row 1 Seat 1","Full"\n"North Row 1 Seat 2","Full"',
            "North Row 1 Seat 1;Full\nNorth Row 1 Seat 2;Full" } do
            assert.matches("%-%-columns", select(2, pcall(plan.read, text)).hint)
            assert.equal(2, #plan.read(text, { columns = "seat=1,category=2" }).rows[1].seats)
        end
    end)
end)

describe("plans with extreme contents", function()
    -- The seats are not on a line, so their order needs the search for neighbours.
    local function corner(far)
        local points, lines, seats = { { 0, 0 }, { far, 0 }, { far, far }, { -far, far }, { 0, -far } }, {}, {}
        for i, point in ipairs(points) do
            lines[i] = ("A,%d,%s,%s"):format(i, point[1], point[2])
            seats[i] = { seat_number = i, position = { x = point[1], y = point[2] } }
        end
        return { "row,seat,x,y\n" .. table.concat(lines, "\n"),
            { zones = { { name = "Hall", rows = { { row_number = "A", seats = seats } } } } } }
    end

    it("orders seats in the same way at any scale", function()
        for i, source in ipairs(corner(3000000000000)) do
            assert.equal(row_text(plan.read(corner(300)[i]).rows[1]), row_text(plan.read(source).rows[1]))
        end
    end)

    it("rejects coordinates that are too large to compute with", function()
        for _, source in ipairs(corner(1e308)) do assert.equal("BADARG", rejection(source).code) end
        assert.equal("BADARG", rejection(corner(math.maxinteger)[2]).code)
    end)

    it("skips a line that has only invisible characters", function()
        for _, blank in ipairs { "\u{200e}", "\u{a0},\u{a0}", '=""' } do
            local rows = plan.read("Row,1,2\nA,x,x\n" .. blank .. "\nB,x,x").rows
            assert.same({ "A1 A2", "B1 B2" }, { row_text(rows[1]), row_text(rows[2]) })
        end
    end)

    it("rejects a header whose seat numbers are all left of the rows' names", function()
        assert.equal("BADARG", rejection("1,2,Row\nx,x,A\nx,x,B").code)
    end)
end)

it("a label whose numbers are each followed by their word has a row", function()
    local p = plan.read "label\n1列1番\n1列2番\n2列1番\n"
    assert.same({ "1列1番 1列2番", "2列1番" }, { row_text(p.rows[1]), row_text(p.rows[2]) })
end)
