-- Labels: slow
-- Long form: USHER_PLANS=150
-- Random seating plans, written in every supported form.
local json = require("usher.house.core").json
local plan_text = require "spec.support.plan_text"
local workbook = require "spec.support.workbook"

local DAMAGED_PLANS = tonumber(os.getenv "USHER_PLANS" or 40)

local function any(...) return (select(math.random(select("#", ...)), ...)) end

--- A plan has rows with distinct names, so that labels are the same in every form. Each section and category has
--- two rows or more: a typo in a name that occurs only once cannot be detected.
local function random_plan()
    local rows = {}
    for _, section in ipairs { "Stalls", any("Balcony", "Galerie", "Parkett"), any(nil, "Terrace") } do
        local category = any("gold", "silver", "bronze")
        for _ = 1, math.random(2, 4) do
            local first, count = any(1, 1, 101), math.random(6, 11)
            rows[#rows + 1] = { section = section, name = string.char(65 + #rows), category = category, first = first,
                last = first + count - 1, aisle = any(nil, first + math.random(2, count - 4)) }
        end
    end
    return rows
end

local function expected(rows, form)
    local parsed = { rows = {} }
    for i, row in ipairs(rows) do
        parsed.rows[i] = { name = row.name, section = row.section, seats = row.last - row.first + 1,
            first = form.from_one and 1 or row.first, category = form.no_category and "default" or row.category,
            aisles = { not form.no_aisle and row.aisle and row.aisle - row.first + 1 or nil } }
    end
    return plan_text.describe(parsed)
end

local function ranges(row, prefix, through, between)
    local function range(from, to) return prefix .. from .. through .. prefix .. to end
    return row.aisle and range(row.first, row.aisle) .. between .. range(row.aisle + 1, row.last)
        or range(row.first, row.last)
end

local function per_row(header, cells_of)
    return function(rows)
        local lines = { header }
        for i, row in ipairs(rows) do lines[#lines + 1] = cells_of(row, rows[i - 1] or {}) end
        return lines
    end
end

local function per_seat(header, cells_of)
    return function(rows)
        local lines = { header }
        for _, row in ipairs(rows) do
            for n = row.first,
                row.last do lines[#lines + 1] = cells_of(row, tostring(n), n == row.aisle and "yes" or "no") end
        end
        return lines
    end
end

local function drawn(header, cell_of)
    return per_row(header, function(row)
        local cells = { row.section, row.name }
        for n = row.first, row.last do
            cells[#cells + 1] = cell_of(row, n)
            cells[#cells + 1] = n == row.aisle and "" or nil
        end
        return cells
    end)
end

local FORMS = {
    { "one seat per line", per_seat({ "section", "row", "seat", "category", "aisle" },
        function(row, n, aisle) return { row.section, row.name, n, row.category, aisle } end) },
    { "labels without a row", no_aisle = true, per_seat({ "Asiento", "Secci\u{f3}n", "Categor\u{ed}a" },
        function(row, n) return { row.name .. n, row.section, row.category } end) },
    { "ranges", per_row({ "Bereich", "Reihe", "Pl\u{e4}tze", "Kategorie" },
        function(row) return { row.section, row.name, ranges(row, "", any("-", " to ", ".."), ", "),
            row.category } end) },
    { "ranges of labels and merged sections", merged = true,
        per_row({ "Section", "Row", "Seats", "Category" }, function(row, above)
        return { row.section ~= above.section and row.section or "", row.name, ranges(row, row.name, "-", "; "),
            row.category }
    end) },
    { "first and last seat", no_aisle = true, per_row({ "Section", "Row", "First seat", "Last seat", "Category" },
        function(row) return { row.section, row.name, tostring(row.first), tostring(row.last), row.category } end) },
    { "counts", no_aisle = true, from_one = true, per_row({ "Section", "Row", "Number of seats", "Category" },
        function(row) return { row.section, row.name, tostring(row.last - row.first + 1), row.category } end) },
    { "a grid of numbers", no_category = true,
        drawn({ "Section", "Row", "Seats" }, function(_, n) return tostring(n) end) },
    { "a grid of labels", no_category = true,
        drawn({ "Section", "Row", "Seats" }, function(row, n) return row.name .. n end) },
    { "a grid without a header", no_category = true, drawn(nil, function(_, n) return tostring(n) end) },
    { "a grid of marks", no_category = true, from_one = true, marks = true, drawn(nil, function() return "x" end) },
    { "typed lines", typed = true, per_row(nil, function(row)
        local seats = ranges(row, "", any("-", " - ", " to "), " " .. row.category .. " | ")
        return { row.section, row.name, seats, row.category }
    end) },
}

local function csv(lines, separator)
    local out = {}
    for i, line in ipairs(lines) do
        local cells = {}
        for k, cell in ipairs(line) do cells[k] = separator ~= " " and cell:find "[,;]" and '"' .. cell .. '"'
            or cell end
        out[i] = table.concat(cells, separator)
    end
    return table.concat(out, any("\n", "\r\n")) .. "\n"
end

local FILES = {
    csv = function(lines, form) return csv(lines, form.typed and " " or any(",", ";", "\t")) end,
    xlsx = function(lines) return workbook.url(workbook.xlsx(lines)) end,
    ods = function(lines) return workbook.url(workbook.ods(lines)) end,
}

--- Damages one cell of the plan. A change to another valid value, such as 12 to 13, cannot be detected, and neither
--- can an emptied merged cell, or a seat that is removed from the end of a row or from a grid of marks.
local function damage(lines, form)
    local line = lines[math.random(2, #lines)]
    local column = math.random(#line)
    local cell, is_last = line[column], column == #line
    local is_word = cell:find "^%a%a%a%a" ~= nil
    local typo = is_word and cell:sub(1, 2) .. "q" .. cell:sub(4) or cell .. "?"
    if is_word and form.merged and column == 1 then typo = "???" end -- A merged name is written only once.
    local removable = not form.typed and not form.marks and not (form.no_category and (column == 3 or is_last))
        and cell ~= "yes" and not (form.merged and column == 1)
    line[column] = any("???", "#REF!", "12-Jan", "2026-01-12", typo, typo, removable and "" or typo,
        cell:find "%d" and cell:gsub("%d", "l", 1) .. "O" or typo, cell:find "%d" and "see note" or typo)
    return ("%q became %q"):format(cell, line[column])
end

describe("a random plan", function()
    for _, form in ipairs(FORMS) do
        local name, write = form[1], form[2]

        it("is read back from " .. name, function()
            for seed = 1, 30 do
                math.randomseed(seed)
                local rows = random_plan()
                for kind, file in pairs(seed <= 8 and FILES or { csv = FILES.csv }) do
                    math.randomseed(seed)
                    local seats, report = plan_text.read(file(write(rows), form))
                    assert.equal(expected(rows, form), seats, ("seed %d, %s: %s"):format(seed, kind, report))
                end
            end
        end)

        it("with a damaged cell is read the same or reported: " .. name, function()
            for seed = 1, DAMAGED_PLANS do
                math.randomseed(seed)
                local lines = write(random_plan())
                local seats, notes = plan_text.read(FILES.csv(lines, form))
                local change = damage(lines, form)
                local text = FILES.csv(lines, form)
                local damaged, report = plan_text.read(text)
                local is_new = false
                for note in report:gmatch "[^\n]+" do
                    is_new = is_new or not notes:find(note, 1, true) and note:find "line %d+" ~= nil
                end
                assert.is_true(damaged == seats or is_new, ("seed %d: %s\n%s%s"):format(seed, change, text, report))
            end
        end)
    end

    it("is read back from JSON", function()
        for seed = 1, 30 do
            math.randomseed(seed)
            local rows, short, list, zones = random_plan(), {}, {}, {}
            for i, row in ipairs(rows) do
                short[i] = { row = row.name, section = row.section, category = row.category, first = row.first,
                    seats = row.last - row.first + 1, aisles = row.aisle and { row.aisle - row.first + 1 } }
                local seats = {}
                for n = row.first, row.last do
                    list[#list + 1] = { section = row.section, row = row.name, number = n, category = row.category,
                        aisle = n == row.aisle }
                    seats[#seats + 1] = { seat_number = tostring(n), category = row.category,
                        position = { x = n + (n > (row.aisle or n) and 1 or 0), y = i } }
                end
                zones[i] = { name = row.section, rows = { { row_number = row.name, seats = seats } } }
            end
            for _, source in ipairs { short, list, { zones = zones } } do
                assert.equal(expected(rows, {}), (plan_text.read(json.encode(source))))
            end
        end
    end)
end)

describe("a random typed line", function()
    local REMARKS = { { "wheelchair", "accessible" }, { "(wheelchair)", "accessible" }, { "companion", "companion" },
        { "restricted view", "restricted" }, { "gold" }, { "silver" } }

    --- Returns a row in which single seats and ranges take turns at random, and each seat with its remark.
    local function random_row()
        local name, number, parts, seats = any("W", "AA", "7"), any(1, 1, 101), {}, {}
        local prefix, count = name ~= "7" and any("", "", name) or "", math.random(2, 5)
        for i = 1, count do
            local last, remark = number + any(0, 0, 1, 5), REMARKS[math.random(#REMARKS)]
            if i == count and math.random(2) == 1 then remark = {} end
            parts[i] = ("%s%d%s %s"):format(prefix, number, last > number and "-" .. prefix .. last or "",
                remark[1] or "")
            for n = number, last do seats[#seats + 1] = n .. " " .. (remark[2] or remark[1] or "default") end
            number = last + 1
        end
        local section = any("main", "Stalls", "Upper Circle")
        local start = prefix ~= "" and "" or any(name .. " ", name .. ": ", "Row " .. name .. ": ")
        return (section ~= "main" and section .. " " or "") .. start .. table.concat(parts, any(", ", "; ")),
            { section = section:gsub(" ", "_"), name = name, seats = seats }
    end

    it("is read back with each seat's category or flag", function()
        for seed = 1, 1000 do
            math.randomseed(seed)
            local text, written = random_row()
            local is_read, plan = pcall(require("features.charts.seating_plan").parse, text)
            assert.is_true(is_read, ("%s: %s"):format(text, plan.message))
            local row, seats = plan.rows[1], {}
            for i, seat in ipairs(row.seats) do
                seats[i] = seat.label:match "%d+$" .. " " .. (seat.accessible and "accessible"
                    or seat.companion and "companion" or seat.restricted and "restricted" or seat.category)
            end
            assert.same({ written, 1 }, { { section = row.section, name = row.name, seats = seats }, #plan.rows }, text)
        end
    end)
end)

describe("the cost of reading", function()
    --- Returns the thousands of Lua instructions that a plan with this many rows takes.
    local function cost(form, file, count)
        local rows, thousands = {}, 0
        for i = 1, count do
            rows[i] = { section = "Block " .. i // 10, name = string.char(65 + i % 10), category = "gold", first = 1,
                last = 12 }
        end
        local text = file(form[2](rows), form)
        debug.sethook(function() thousands = thousands + 1 end, "", 1000)
        local seats, report = plan_text.read(text)
        debug.sethook()
        assert.is_string(seats, report)
        return thousands
    end

    for _, form in ipairs(FORMS) do
        it("is linear for " .. form[1], function()
            for kind, file in pairs(FILES) do
                local small, large = cost(form, file, 60), cost(form, file, 600)
                assert.is_true(large < 12 * small, ("%s: %d, then %d"):format(kind, small, large))
            end
        end)
    end
end)
