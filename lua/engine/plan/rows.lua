--- Collects the seats of a table into rows. It rejects duplicates, puts each row into physical order, and notes
--- the seats and rows that do not look like the others.
local physical_order = require "engine.plan.physical_order"
local report = require "engine.plan.report"

local M = {}

local EXAMPLES_MAX = 11

---@class PlanRows
---@field rows LabelRow[]
---@field areas { name: string, category: string, capacity: integer }[]
---@field seats integer how many seats were added
---@field notes PlanReport
---@field duplicate_hint fun(line: PlanLine, other: PlanLine): string
---@field sections table<string, table<string, LabelRow>> The rows of each section by name.
---@field labels table<string, PlanLine> The line of each label.
---@field shapes table<string, table> A count and examples for each class of seat number, such as "plain" or "letter".
---@field shape_by_number table<string, table> The entry of `shapes` for each seat number.
local Rows = {}
Rows.__index = Rows

--- Returns the class of a seat number, such as "plain" or "letter". A number whose class is rare in its plan is
--- probably a mistake, such as 1O for 10, or a spreadsheet's serial number for a date.
local function shape_of(number)
    -- Examples of each class: plain "12", serial "45292", letter "C", suffix "12A", prefix "A12", unusual "L-2.1".
    if number:find "^%d+$" then return number:find "^4%d%d%d%d$" and "serial" or "plain" end
    return number:find "^%a$" and "letter" or number:find "^%d+%-?%a+$" and "suffix"
        or number:find "^%a+%-?%d+$" and "prefix" or "unusual"
end

--- Returns an empty collection of rows and areas. It also counts the seat numbers of each class (see shape_of), so that
--- `finish` can warn about rare ones.
---@param notes PlanReport
---@return PlanRows
function M.new(notes)
    local shapes = {}
    local by_number = setmetatable({}, { __index = function(known, number)
        local name = shape_of(number)
        shapes[name] = shapes[name] or { count = 0 }
        known[number] = shapes[name]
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

--- Appends a seat to a row.
---@param row LabelRow
---@param seat LabelSeat
---@param line PlanLine
---@param column integer|nil
function Rows:add(row, seat, line, column)
    local seats, label, number = row.seats, seat.label, seat.number
    local seen, key = label and self.labels or row.lines, label or number
    if seen[key] then
        report.reject(line, column, self.duplicate_hint(line, seen[key]), "%s %s%s appears twice, first at %s",
            label and "the label" or "seat", report.quote(key),
            not label and row.name ~= "" and " of row " .. report.quote(row.name) or "", report.where(seen[key]))
    elseif seats[1] and (seats[1].label == nil) ~= (label == nil) then
        report.reject(line, column, "give a label to every seat of the row, or to none",
            "only some seats of row %s have a label", report.quote(row.name))
    end
    if number ~= "" and not label then
        local shape = self.shape_by_number[number]
        shape.count = shape.count + 1
        if shape.count <= EXAMPLES_MAX then shape[shape.count] = { line, column, number } end
    end
    if number ~= "" or label then seen[key] = line end
    seats[#seats + 1], self.seats = seat, self.seats + 1
end

--- Detects the order that a spreadsheet produces when it sorts numbers as text: 1, 10, 2.
local function is_sorted_as_text(seats)
    local jumps = false
    for i = 2, #seats do
        local a, b = seats[i - 1].number, seats[i].number
        if a > b then return false end
        jumps = jumps or #a > #b
    end
    return jumps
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
        if (a .. b .. c):find "^%a%a%a$" and (a < b) ~= (b < c) then
            return notes:note(row.where, nil, "the seats of row %s are not in alphabetical order; their order was kept",
                report.quote(row.name))
        end
    end
end

--- Puts a row's seats into physical order. If every seat has coordinates, these decide the order. Otherwise the order
--- of the seat numbers is checked, and corrected if the numbers were sorted as text (1, 10, 2).
local function arrange(row, notes)
    local placed, numbered = true, true
    for _, seat in ipairs(row.seats) do
        placed = placed and seat.x ~= nil and seat.y ~= nil
        numbered = numbered and seat.number:find "^%d+$" ~= nil
    end
    if placed then
        if numbered then table.sort(row.seats, by_number) end -- So that the row starts at its low-numbered end.
        physical_order.arrange(row.seats)
    elseif numbered and not row.drawn then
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

--- Sorts the seats of each row into physical order, and adds warnings about single-seat rows and unusual seat numbers.
--- Call it once, after the last seat has been added.
function Rows:finish()
    for _, row in ipairs(self.rows) do
        if row.lines then
            arrange(row, self.notes)
            local only = #row.seats == 1 and not row.counted and row.seats[1]
            if only and (self.seats >= 3 * #self.rows or not only.label and only.number ~= "1") then
                self.notes:note(row.where, nil, "row %s has only one seat, %s; for several, write a range such as 1-12",
                    report.quote(row.name), report.quote(only.label or only.number))
            end
        end
    end
    for _, name in ipairs { "plain", "serial", "letter", "suffix", "prefix", "unusual" } do
        local shape = self.shapes[name] or { count = 0 }
        local plain = self.shapes.plain
        if name == "unusual" or name ~= "plain" and plain and shape.count <= plain.count
            or 3 * shape.count < self.seats and (name ~= "plain" or self.shapes.letter) then
            for _, example in ipairs(shape) do
                self.notes:note(example[1], example[2],
                    "%s is an unusual seat number for this plan and was kept as it is",
                    report.quote(example[3]))
            end
        end
    end
end

return M
