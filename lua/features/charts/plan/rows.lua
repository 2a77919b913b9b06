--- Groups the seats from a spreadsheet or CSV file into rows. It rejects duplicates, puts each row into physical order,
--- and warns about seats and rows that do not look like the others.
local physical_order = require "features.charts.plan.physical_order"
local report = require "base.cells.report"

local M = {}

local USUAL_ROW_SEATS_MAX = 500

local EXAMPLES_MAX = 11

---@class PlanRows
---@field rows LabelRow[]
---@field areas { name: string, category: string, capacity: integer }[]
---@field seats integer how many seats were added
---@field notes PlanReport
---@field duplicate_hint fun(line: PlanLine, other: PlanLine): string
---@field sections table<string, table<string, LabelRow>> The rows of each section by name.
---@field labels table<string, PlanLine> The line of each label.
---@field shapes table<string, table> A count and examples for each form of seat number, such as "plain" or "letter".
---@field shape_by_number table<string, table> The entry of `shapes` for each seat number.
local Rows = {}
Rows.__index = Rows

--- Returns the form of a seat number, such as "plain" or "letter". A number whose form is rare in its plan is probably
--- a mistake, such as 1O for 10, or a spreadsheet's serial number for a date.
local function shape_of(number)
    if number:find "^4%d%d%d%d$" then return "serial" end -- "45292"
    if number:find "^%d+$" then return "plain" end -- "12"
    if number:find "^%a$" then return "letter" end -- "C"
    if number:find "^%d+%-?%a+$" then return "suffix" end -- "12A"
    if number:find "^%a+%-?%d+$" then return "prefix" end -- "A12"
    return "unusual" -- "L-2.1"
end

--- Returns an empty collection of rows and areas. As seats are added, the collection counts each form of seat number,
--- such as "12" or "12A", so that `finish` can warn about rare forms.
---@param notes PlanReport
---@return PlanRows
function M.new(notes)
    local shapes = {} -- A counter for each form ("shape") of seat number.
    -- A cache that maps a seat number to the counter for its form. A missing counter is created on first use.
    local by_number = setmetatable({}, { __index = function(cache, number)
        local name = shape_of(number)
        shapes[name] = shapes[name] or { count = 0 }
        cache[number] = shapes[name]
        return shapes[name]
    end })
    return setmetatable({ rows = {}, areas = {}, seats = 0, notes = notes, sections = {}, labels = {}, shapes = shapes,
        shape_by_number = by_number }, Rows)
end

--- Returns the row with this name, and creates it if necessary.
---@param section string
---@param name string
---@param line PlanLine
---@return LabelRow
function Rows:row(section, name, line)
    local by_name = self.sections[section]
    if not by_name then
        by_name = {}
        self.sections[section] = by_name
    end
    local row = by_name[name]
    if not row then
        row = { name = name, section = section, seats = {}, where = line, lines = {} }
        by_name[name], self.rows[#self.rows + 1] = row, row
    end
    return row
end

--- Appends a seat to a row. Rejects a duplicate seat, and a row in which only some seats have a label.
---@param row LabelRow
---@param seat LabelSeat
---@param line PlanLine
---@param column integer|nil
function Rows:add(row, seat, line, column)
    local seats, label, number = row.seats, seat.label, seat.number
    -- A seat's label, such as "A-12", must be unique in the whole plan. Without a label, the seat's number must be
    -- unique in its row.
    local seen = label and self.labels or row.lines -- Maps each label or number to the line where it appeared.
    local key = label or number
    if seen[key] then
        local what = (label and "the label " or "seat ") .. report.quote(key)
        if not label and row.name ~= "" then what = what .. " of row " .. report.quote(row.name) end
        report.reject(line, column, self.duplicate_hint(line, seen[key]), "%s appears twice, first at %s", what,
            report.where(seen[key]))
    elseif seats[1] and (seats[1].label == nil) ~= (label == nil) then
        report.reject(line, column, "give a label to every seat of the row, or to none",
            "only some seats of row %s have a label", report.quote(row.name))
    end
    -- Count how often each format of seat number occurs. Keep a few examples, for the warning about rare formats.
    if number ~= "" and not label then
        local shape = self.shape_by_number[number] -- The list of examples for this format, with a `count` field.
        shape.count = shape.count + 1
        if shape.count <= EXAMPLES_MAX then shape[shape.count] = { line = line, column = column, number = number } end
    end
    if number ~= "" or label then seen[key] = line end
    seats[#seats + 1], self.seats = seat, self.seats + 1
end

--- Returns whether the seat numbers were sorted as text and so are out of numeric order, as in 1, 10, 2.
local function is_sorted_as_text(seats)
    local out_of_numeric_order = false
    for i = 2, #seats do
        local a, b = seats[i - 1].number, seats[i].number
        if a > b then return false end -- This compares strings, not numbers.
        out_of_numeric_order = out_of_numeric_order or #a > #b -- A longer number precedes a shorter one, as in 10, 2.
    end
    return out_of_numeric_order
end

local function by_number(a, b) return tonumber(a.number) < tonumber(b.number) end

--- Marks an aisle wherever neighboring seat numbers differ by more than two, as between 12 and 23. A difference of two
--- is not an aisle, because plans skip 13 or use only odd numbers on one side.
local function mark_gaps(row, notes)
    local seats = row.seats
    for i = 2, #seats do
        local a, b = seats[i - 1], seats[i]
        local step = tonumber(b.number) - tonumber(a.number)
        if (step > 2 or step < -2) and not a.aisle_after then
            a.aisle_after = true
            notes:note(row.lines[b.number] or row.where, nil, "row %s jumps from seat %s to %s, which was read as an "
                .. "aisle; an 'aisle' column overrides this", report.quote(row.name), a.number, b.number)
        end
    end
end

--- Adds a warning if a row's seats have letters that are in neither ascending nor descending order.
local function check_letter_order(row, notes)
    local seats = row.seats
    for i = 3, #seats do
        local a, b, c = seats[i - 2].number, seats[i - 1].number, seats[i].number
        -- Look for three consecutive one-letter seats that go up and then down, or the reverse, such as A, C, B.
        if (a .. b .. c):find "^%a%a%a$" and (a < b) ~= (b < c) then
            return notes:note(row.where, nil, "the seats of row %s are not in alphabetical order; their order was kept",
                report.quote(row.name))
        end
    end
end

--- Puts a row's seats into physical order. If every seat has coordinates, the coordinates decide the order. Otherwise
--- the seats keep their order from the file, unless their numbers were sorted as text (1, 10, 2).
---
--- In a row without coordinates, large gaps in the numbers become aisles, unless the file has an aisle column.
--- `row.drawn` means that a spreadsheet shows the row as in the venue. Such a row is not checked for order or gaps.
local function arrange(row, notes)
    local all_have_coordinates, all_numeric = true, true
    for _, seat in ipairs(row.seats) do
        all_have_coordinates = all_have_coordinates and seat.x ~= nil and seat.y ~= nil
        all_numeric = all_numeric and seat.number:find "^%d+$" ~= nil
    end
    if all_have_coordinates then
        -- Sort by number first, so that the arranged row starts at the end with the lowest number.
        if all_numeric then table.sort(row.seats, by_number) end
        physical_order.arrange(row.seats)
    elseif all_numeric and not row.drawn then
        if is_sorted_as_text(row.seats) then
            table.sort(row.seats, by_number)
            notes:note(row.where, nil, "row %s was sorted as text (1, 10, 2) and is now sorted by number",
                report.quote(row.name))
        end
        if not row.explicit_aisles then mark_gaps(row, notes) end
    elseif not row.drawn then
        check_letter_order(row, notes)
    end
end

--- Warns about a row that has only one seat. The plan's author might have written "12" to mean the seats 1-12. The
--- warning is given if the other rows are longer, or if the seat has no label and its number is not 1.
function Rows:note_single_seat(row)
    if #row.seats ~= 1 or row.counted then return end -- A row given as a range or a count needs no warning.
    local seat = row.seats[1]
    local rows_are_long = self.seats >= 3 * #self.rows -- The average row has at least three seats.
    local like_count = not seat.label and seat.number ~= "1"
    if rows_are_long or like_count then
        self.notes:note(row.where, nil, "row %s has only one seat, %s; for several, write a range such as 1-12",
            report.quote(row.name), report.quote(seat.label or seat.number))
    end
end

--- Warns once for each section whose rows' numbers or letters go up and then down, or the reverse. It leaves out rows
--- that a drawing or coordinates have placed.
local function check_row_order(rows, notes)
    local last, is_noted = {}, {}
    for _, row in ipairs(rows) do
        local rank = row.name:find "^%d+$" and tonumber(row.name) or row.name:find "^%u$" and row.name:byte()
        local key = row.section .. (row.name:find "^%d" and "\0number" or "\0letter")
        local before = last[key]
        if rank and row.lines and not row.drawn and not (row.seats[1] and row.seats[1].y) and not is_noted[key] then
            last[key] = { name = row.name, rank = rank, rises = before and rank > before.rank }
            if before and before.rises ~= nil and before.rises ~= last[key].rises then
                is_noted[key] = true
                notes:note(row.where, nil, "row %s follows row %s; the order of the rows was kept, and the first "
                    .. "counts as the front", report.quote(row.name), report.quote(before.name))
            end
        end
    end
end

--- Returns whether a form of seat number is so rare in this plan that it is probably a mistake. `form` is a result of
--- shape_of(), such as "plain" (12) or "suffix" (12A).
function Rows:is_suspect(form)
    if form == "unusual" then return true end
    local count, plain = self.shapes[form].count, self.shapes.plain
    local under_a_third = 3 * count < self.seats
    -- Treat plain numbers such as "12" as a mistake if they are rare and the plan also has seats such as "C".
    if form == "plain" then return under_a_third and self.shapes.letter ~= nil end
    -- A form such as "12A" is probably a mistake if fewer than a third of the seats have it, or if it is no more common
    -- than plain numbers.
    return under_a_third or (plain ~= nil and count <= plain.count)
end

--- Sorts the seats of each row into physical order, and adds warnings about single-seat rows and unusual seat numbers.
--- Call it once, after the last seat has been added.
function Rows:finish()
    for _, row in ipairs(self.rows) do
        -- Only rows from a spreadsheet or CSV file have `lines`. A row typed as "A 1-24" is kept as it was written.
        if row.lines then
            arrange(row, self.notes)
            self:note_single_seat(row)
            if #row.seats > USUAL_ROW_SEATS_MAX then
                self.notes:note(row.where, nil, "row %s has %d seats; if these are several rows, name the column that "
                    .. "tells them apart with --columns", report.quote(row.name), #row.seats)
            end
        end
    end
    check_row_order(self.rows, self.notes)
    -- Warn about each rare form of seat number. For example, "12" has the form "plain", and "12A" has the form
    -- "suffix". `self.shapes` maps each form to examples from this plan.
    for _, form in ipairs { "plain", "serial", "letter", "suffix", "prefix", "unusual" } do
        local examples = self.shapes[form]
        if examples and self:is_suspect(form) then
            for _, example in ipairs(examples) do
                self.notes:note(example.line, example.column,
                    "%s is an unusual seat number for this plan and was kept as it is", report.quote(example.number))
            end
        end
    end
end

return M
