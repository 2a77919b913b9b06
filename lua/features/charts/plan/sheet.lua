--- Reads a seating plan that is written as a spreadsheet table. Each line of the table gives one seat, a range of
--- seats, a first and a last seat, or a number of seats. In a grid, a line shows a row with one cell for each seat.
---
---     section,row,seat,category,x,y,accessible
---     Stalls,A,1-24,gold,,,
---
--- The lines come from CSV, from a workbook or from a JSON list of seats.
local grid = require "features.charts.plan.grid"
local report = require "base.cells.report"
local seat_numbers = require "features.charts.plan.seat_numbers"
local table_lines = require "features.charts.plan.table_lines"
local words = require "base.cells.words"

local M = {}

local quote, reject, memo = report.quote, report.reject, words.memo

local LONG_ROW = 500 -- A row with more seats than this is probably a mistake, and causes a warning.
local AREA_CAPACITY_MAX <const> = 0x7fffffff
local HINT_COLUMNS_MAX <const> = 50 -- The most columns that are examined to explain a duplicate seat.
local YES = words.set "1 1.0 true t yes y x ja j wahr oui vrai si verdadero"
local NO = words.set "0 0.0 false f no n - nein falsch non faux falso null"
--- Cell texts that stand for a missing value.
local NO_VALUE = words.set "- -- ? ?? ??? n/a null nan"
local NOT_A_SEAT = words.set "aisle gap space empty blank none noseat blocked unavailable pillar"
local FLAGS = { "accessible", "companion", "restricted" }
local SEAT_HINT = "write a number, a range such as 1-12 or 1-11 odd, or a list such as 1-6, 8-12; any other name of a "
    .. "seat goes into a column 'label'"

--- The state of reading one table.
---@class SheetReader
---@field layout PlanLayout
---@field at table<string, integer> The column number for each role, such as "row" or "seat".
---@field rows PlanRows
---@field notes PlanReport
---@field section_columns integer[]
---@field default_section string
---@field counts? boolean true if the seat column holds the number of seats in each row
---@field is_drawn? boolean Whether the current line is a grid line with several seats in physical order.
---@field label_form? "lettered"|"dashed" set if every seat is a label such as 1A, or such as 1-12
---@field row_column? integer
---@field has_rows? boolean Whether the table names its rows.
---@field has_seat_column boolean
---@field has_attributes? integer A column with a property of seats, if there is one.
---@field filled table<integer, boolean> Whether any line has a value in the column.
---@field checked table<string, true> The names that have been validated.
---@field positions table<string, integer> The number of unnamed rows in each section.
---@field categories table<string, string> The category for each cell's text.
---@field cleaned table<string, string> The cleaned form of each cell's text.
---@field row_names table<string, string> The row's name for each cell's text.
---@field row_ranges table<string, string[]|false> The rows that a range such as A-F stands for.
---@field parsed table<string, SeatRun[]|false> The seats that each cell's text stands for.
---@field read_grid? function Reads a line of a grid.
local Reader = {}
Reader.__index = Reader

local whole_number = seat_numbers.plain_number

-- ---- Names and attributes ----

--- Returns the name of the seating section for a line of the spreadsheet. The name joins the heading above the line, if
--- any, and the line's cells in the section columns. If all of these are empty, the result is the default section.
function Reader:section(line)
    local name = line.heading
    for _, column in ipairs(self.section_columns) do
        local text = line[column] or ""
        if text ~= "" then
            if not self.checked[text] then table_lines.check_name(line, column, "section") end
            self.checked[text] = true
            name = name and name .. " " .. text or text
        elseif self.filled[column] then -- Other lines have a value in this column.
            self.notes:note(line, column, "the section is empty, unlike in other lines")
        end
    end
    return name and self.cleaned[name] or self.default_section -- self.cleaned[name] caches words.clean(name).
end

--- Returns the name of the seat row in one line of a spreadsheet. Returns "FIRST-LAST" if the line covers a range of
--- rows. Raises an error if the row column has an invalid name.
function Reader:row_text(line)
    local at = self.at -- Maps each kind of column, such as `first_row`, to its column number.
    if at.first_row then
        local first, last = line[at.first_row] or "", line[at.last_row] or ""
        return first == last and first or first .. "-" .. last
    end
    local text = line[self.row_column] or ""
    if not self.checked[text] then table_lines.check_name(line, self.row_column, "row") end
    self.checked[text] = true
    return self.row_names[text] -- This table computes whole_number(text) on first use and caches the result.
end

--- Returns the seat category of a table line, or "default" if it has none. An invalid category rejects the plan, and a
--- suspicious one adds a warning. `self.categories` caches the result for each cell text.
function Reader:category(line)
    local column = self.at.category
    local text = line[column] or ""
    if self.categories[text] then return self.categories[text] end
    if text == "" or NO_VALUE[text:lower()] then
        if self.filled[column] then
            self.notes:note(line, column, "the category is missing, so it is 'default'")
        end
        return "default"
    end
    table_lines.check_cell(line, column, "category")
    if #text > 128 then reject(line, column, "write at most 128 bytes", "the category %s is too long", quote(text)) end
    -- An unquoted list of seats, such as 1-6,8-12, spills into the next CSV cell. That has probably happened if the
    -- category looks like a range and the line has more cells than the header.
    if text:find "^%d+%-%d+$" and #line > #self.layout.names and self.layout.header > 0 then
        reject(line, column, 'put a list of seats in quotes, as in "1-6, 8-12"',
            "the line has more cells than the header")
    end
    if not self.at.accessible and words.key(text):find "^wheelchair" then
        self.notes:note(line, column, "the category %s does not make a seat accessible; add a column 'accessible'",
            quote(text))
    end
    if NOT_A_SEAT[words.key(text)] then
        self.notes:note(line, column, "seats of the category %s are for sale; delete the lines that are not seats",
            quote(text))
    end
    self.categories[text] = text:gsub("%c+", " ")
    return self.categories[text]
end

--- Returns the number in a line's "x" or "y" column, or nil if the cell is empty. A decimal comma is accepted.
function Reader:coordinate(line, role)
    local text = line[self.at[role]] or ""
    if text == "" then return nil end
    -- The pattern matches numbers such as "12", "-3.5", "3,5" and "1.2E+03".
    local number = text:find "^[%-+]?%d*[%.,]?%d+[eE]?[+-]?%d*$" and tonumber((text:gsub(",", ".")))
    if not number or math.abs(number) > 1e30 then
        reject(line, self.at[role], "write a number such as 1.5 or 1,5", "%s is %s, which is not a number", role,
            quote(text))
    end
    return number
end

--- Reads a line's yes/no cell for `role`, such as "accessible". Returns true for yes, and nil for no or an empty cell.
--- Any other text rejects the plan.
function Reader:flag(line, role)
    local text = line[self.at[role]] or ""
    if text == "" then return nil end
    local word = words.fold(text)
    if not YES[word] and not NO[word] then
        reject(line, self.at[role], "write yes or no", "%s is %s", role, quote(text))
    end
    return YES[word]
end

--- Copies the optional cells of a spreadsheet line to the line's `seats`. These cells give the coordinates, table name,
--- alias, aisle, and flags such as "accessible".
function Reader:set_attributes(line, seats)
    local at = self.at
    local x, y = self:coordinate(line, "x"), self:coordinate(line, "y")
    if (x or y) and #seats > 1 then
        reject(line, at.x or at.y, "give each seat its own line", "%d seats cannot have the same position", #seats)
    end
    local table_name, alias = line[at.table] or "", line[at.alias] or ""
    if table_name ~= "" then table_lines.check_cell(line, at.table, "table") end
    if alias ~= "" and #seats > 1 then
        self.notes:note(line, at.alias, "the ID %s was ignored, because the line has several seats", quote(alias))
    elseif alias ~= "" then
        seats[1].alias = alias
    end
    for _, seat in ipairs(seats) do seat.x, seat.y, seat.table = x, y, table_name ~= "" and table_name or nil end
    for _, role in ipairs(FLAGS) do
        if at[role] and self:flag(line, role) then
            for _, seat in ipairs(seats) do seat[role] = true end
        end
    end
    if at.aisle and self:flag(line, "aisle") then seats[#seats].aisle_after = true end
end

-- ---- The seats of a line ----

--- Splits a whole label such as "Stalls-A12" or "Row 3 Seat 7" into its section, row and number. Returns nil if the
--- label has no such form.
local function split_label(text)
    -- In a label such as "12A" or "12-A", the digits name the row and the letter names the seat.
    local row, number = text:match "^(%d+)%-?(%a)$"
    if row then return { text = text, row = row, number = number, label = text } end
    -- Some languages put the word for "seat" after the final number, as in "1列2番".
    local prefix, final = text:match "^(.*%D)(%d+)[\128-\255]*$"
    -- Collect the words before the seat number, except for words such as "row" and "seat". The last collected word
    -- names the row, and any others name the section.
    local parts = {}
    for part in (prefix or ""):gmatch "[^%s%-_/%.,:]+" do
        local folded = words.fold(part)
        if not words.ROW[folded] and not words.SEAT[folded] then parts[#parts + 1] = part end
    end
    row = table.remove(parts)
    if not row or prefix:find "[?#]" then return nil end -- A label may not contain ? or #.
    row = row:match "^([Rr]%d+)[SsCc]$" or row -- In "R3S7" or "R3C7", the S or C introduces the seat or column.
    return { text = text, row = row, number = final, label = text,
        section = parts[1] and table.concat(parts, " ") }
end

--- Parses the text of a seat cell into a list of seats and seat ranges. Returns false if it is not understood.
function Reader:parse_seats(text)
    if self.label_form == "lettered" then -- All seats look like "12A", where 12 is the row.
        local row, letter = text:match "^(%d+)(%a)$"
        if not row then return false end
        return { { text = text, row = row, number = letter, letters = true } }
    end
    if not self.label_form then
        local runs = seat_numbers.read(text)
        -- Normally return `runs`. The exception is a single unusual name, such as "L-2.1", in a table without row
        -- names. That name might include the row, so split_label() parses it below.
        if runs and (self.has_rows or #runs > 1 or not runs[1].unusual) then return runs end
        -- Do not try the text as a label such as "Stalls-A12" if the table has its own row names, or if the text is a
        -- date or ends like a range ("1-12", "A1-A12").
        if self.has_rows or words.is_date(text) or text:find "%d%-%a*%d+$" then return false end
    end
    -- Parse the text as a label that includes the row. If `label_form` is "dashed", all seats are such labels.
    local label = split_label(text)
    return label and { label } or false
end

--- Returns the number of seats that a cell gives, such as "12" or "12 seats", or rejects the plan.
function Reader:count_in(line, column)
    -- whole_number() returns a string. It rewrites "12.0" as "12", and does not reject other text.
    local text = whole_number(line[column] or "")
    -- Accept "20" or "20 seats", with at most nine digits.
    local digits, unit = text:match "^(%d+)%s*(%D*)$"
    local is_count = digits and #digits < 10 and (unit == "" or words.SEAT[words.fold(unit)])
    local count = is_count and tonumber(digits)
    if not count or count < 1 then
        table_lines.check_cell(line, column, "seat") -- Gives a more specific error for a date or a failed formula.
        reject(line, column, "write how many seats the row has, such as 12", "%s is not a number of seats", quote(text))
    elseif count > LONG_ROW then
        self.notes:note(line, column, "%d is a large number of seats for one row", count)
    end
    return count
end

--- Returns the seats of one spreadsheet line as a range such as "1-12". The line gives either the last seat or the
--- number of seats. If the sheet has no column for the first seat, the range starts at 1.
function Reader:range_text(line)
    local at = self.at -- at.first, at.last and at.count are column numbers, or nil if the sheet lacks that column.
    -- Validate the cells for the first seat and the last seat.
    for _, role in ipairs { "first", "last" } do
        -- The cell for the last seat is optional if the sheet has a column for the number of seats.
        local is_required = role == "first" or not at.count
        if at[role] and is_required and (line[at[role]] or "") == "" then
            reject(line, at[role], "write the first and the last seat, even if they are the same",
                "the %s seat is missing", role)
        elseif at[role] then
            table_lines.check_cell(line, at[role], "seat")
        end
    end
    local first, last = whole_number(line[at.first] or "1"), whole_number(line[at.last] or "")
    if last ~= "" then return first .. "-" .. last end
    -- Compute the last seat from the count. The first seat must look like "101" or "A1", with at most nine digits.
    local prefix, digits = first:match "^(%D*)(%d%d?%d?%d?%d?%d?%d?%d?%d?)$"
    if not digits then reject(line, at.first, SEAT_HINT, "%s is not a seat number", quote(first)) end
    -- If the row has only odd or only even seat numbers, neighbouring seats differ by 2.
    local step = self:numbering(line) ~= "" and 2 or 1
    return ("%s-%s%d"):format(first, prefix, tonumber(digits) + step * (self:count_in(line, at.count) - 1))
end

--- Returns a line's "numbering" cell as a suffix for a seat range, such as " odd". Returns "" for consecutive numbers.
function Reader:numbering(line)
    local text = line[self.at.numbering] or ""
    local key = words.key(text)
    if key == "" or key == "all" or key == "both" or key == "consecutive" then return "" end
    return " " .. text
end

--- Parses the seats of one table line that is not part of a grid. Returns a list of runs, where a run is one seat or a
--- range of seats. The second result is the number of the column that they were read from.
function Reader:runs(line)
    local at = self.at
    -- `at` maps a column's role, such as "seat" or "label", to its number. `self.ranged` is set if separate columns
    -- give a range of seats. `self.parsed[text]` is the list of runs in `text`, or false if `text` is invalid.
    local column = at.seat or at.first or at.last or at.count or at.label or at.capacity
    local text, label = line[column] or "", line[at.label] or ""
    -- A line that has a label describes one seat, unless the label is a range such as "A1-A6".
    if label ~= "" and not self.ranged then
        table_lines.check_name(line, at.label, "seat")
        -- Parse the seat column if the table has one, and otherwise the label.
        local runs = self.parsed[at.seat and text or label]
        if runs and runs[1].first then -- Only a range of seats, such as "1-6", has the field `first`.
            -- A label counts as a range only if a letter follows the dash, as in "A1-A6". "3-12" is one seat.
            local label_is_range = label:find "%-%a"
            if not at.seat then
                -- Without a seat column, the label itself can give a range of seats.
                if label_is_range then return runs, column end
            elseif label_is_range or text ~= label then
                reject(line, at.label, "give each seat its own line, or leave the label empty",
                    "the seats %s cannot share one label", quote(text))
            end
        end
        -- If the table has no row names, take the row and the section from the label.
        local parts = not self.has_rows and not words.is_date(label) and split_label(label) or {}
        local number = parts.number or ""
        -- The seat column, if there is one, takes precedence over the number in the label.
        if at.seat then number = runs and runs[1].number or parts.number or text end
        return { { text = label, label = label, number = number, row = parts.row, section = parts.section } }, at.label
    end
    if not column then return { { text = "", number = "" } }, nil end -- The seats have only coordinates.
    if self.counts then -- The cell holds the number of seats in the row.
        text = "1-" .. self:count_in(line, column)
    elseif self.ranged then -- Separate columns give the first seat, the last seat or the count.
        text = self:range_text(line)
    end
    if at.numbering then text = text .. self:numbering(line) end
    local runs = self.parsed[text]
    if self.ranged and not (runs and runs[1].first and #runs == 1) then
        reject(line, column, "write the numbers of the first and the last seat, such as 1 and 12",
            "%s is not a range of seats", quote(text))
    elseif not runs then
        table_lines.check_cell(line, column, "seat")
        if text == "" then reject(line, column, SEAT_HINT, "the seat is missing") end
        reject(line, column, SEAT_HINT, "%s is neither a seat number nor a range", quote(text))
    end
    return runs, column
end

--- Decides which row `run` belongs to. `run` is one seat or a range of seats. `row` is the text in the table's row
--- column. `run` can name a row too: "S1" means seat 1 in row S. Returns the row name, and the seat or range to use.
function Reader:place(run, row, line, column)
    -- If the row column is empty, use the row that `run` names. `self.cleaned` maps a text to its normalized form.
    if row == "" then return run.row and self.cleaned[run.row] or "", run end
    -- Use the row column if `run` names no row, has a complete seat label of its own, or names the same row.
    if not run.row or run.label or words.fold(run.row) == words.fold(row) then return row, run end
    -- The row in the seat text differs from the row column, as for seat "S1" in row A. That is an error for a range
    -- (`run.first` is set), and in a spreadsheet that has one cell for each seat (`layout.cells` is set). Otherwise the
    -- whole text "S1" becomes the seat number.
    if run.first or self.layout.cells then
        reject(line, column, "correct the row or the seats", "%s is not in row %s", quote(run.text), quote(row))
    end
    return row, { text = run.text, number = run.text }
end

--- Creates the seats of `run`, which is one seat or a range of seats. It adds them to their row and appends them to
--- `seats`. If `aisle_before` is true, an aisle separates them from the row's previous seat.
function Reader:add_run(line, column, section, row_name, run, aisle_before, seats)
    local rows, label = self.rows, run.label
    row_name, run = self:place(run, row_name, line, column)
    if row_name == "" and self.has_rows and not label then
        reject(line, self.row_column, "write the row in every line", "the row is missing")
    end
    if run.section and #self.section_columns == 0 then section = self.cleaned[run.section] end
    local row, category = rows:row(section, row_name, line), self:category(line)
    -- If the row has no seats yet, record how the file writes the row, for example as a grid or as a range. The fields
    -- are documented in the class LabelRow (labels.lua).
    if not row.seats[1] then
        row.drawn, row.explicit_aisles = self.is_drawn, self.at.aisle ~= nil
        row.counted, row.joined = run.first ~= nil, run.row and run.letters
    elseif aisle_before then
        row.seats[#row.seats].aisle_after = true
    end
    if label and self.cleaned[label] ~= label then
        self.notes:note(line, column, "the label %s was changed to %s", quote(label), quote(self.cleaned[label]))
    end
    for _, number in ipairs(seat_numbers.numbers(run)) do
        local seat = { number = number, category = category, label = label and self.cleaned[label] }
        rows:add(row, seat, line, column)
        seats[#seats + 1] = seat
    end
end

--- Returns the list of row names for one spreadsheet line. `text` is the cell in the "row" column, and `count` is the
--- line's number of seats. A cell such as A-F is a range of rows if the line has several seats.
function Reader:rows_of(line, text, count)
    local names = self.row_ranges[text] -- The names of the rows if `text` is a range, and otherwise false.
    -- `self.at` maps column roles to column numbers. A table with first-row and last-row columns must give a range.
    if self.at.first_row and not names and text:find "%-" then
        reject(line, self.at.first_row, "write rows such as A and F, or 1 and 12", "%s is not a range of rows",
            quote(text))
    elseif names and (count > 1 or self.at.first_row) then
        -- Report how the range was expanded. Skip the report if the range's two ends are numbers in separate columns.
        if not self.at.first_row or text:find "%a" then
            self.notes:note(line, self.row_column, "%s was read as the rows %s", quote(text), table.concat(names, " "))
        end
        return names
    elseif names and not self.at.label then -- The cell looks like a range, but the line has only one seat.
        self.notes:note(line, self.row_column, "%s was read as the name of one row", quote(text))
    elseif count > 1 and text:find "^%w%w?%s*[,;&]" then -- The cell is a list such as "A, B" or "A & B".
        reject(line, self.row_column, "write one row per line, or a range such as A-F", "%s is a list of rows",
            quote(text))
    end
    return { self.cleaned[text] }
end

--- Checks the columns "count" and "capacity" of a spreadsheet line against `count`, the actual number of seats. A
--- mismatch adds a warning. If the line gives a first and a last seat, a mismatch in the column "count" is an error.
function Reader:check_count(line, count)
    local at = self.at -- `at.count` and `at.capacity` are column numbers, or nil if the sheet lacks that column.
    if at.count and (line[at.count] or "") ~= "" and self:count_in(line, at.count) ~= count then
        if self.ranged then
            reject(line, at.count,
                "correct it, or write the seats in one column 'seats', such as 1-11 odd or 1-12, 14-20",
                "the count is %s, but there are %d seats from the first to the last", line[at.count], count)
        end
        self.notes:note(line, at.count, "the count is %s, but the line has %d seats", line[at.count], count)
    end
    local capacity = self.has_seat_column and whole_number(line[at.capacity] or "") or ""
    if capacity ~= "" and capacity ~= tostring(count) then
        self.notes:note(line, at.capacity, "the capacity %s was ignored, because the line names seats", quote(capacity))
    end
end

--- Parses one line of a table or grid, and adds its seats to their rows. If the line names a range of rows, each of
--- those rows gets the same seats.
function Reader:read_seats(line)
    local section, row_text, seats = self:section(line), self:row_text(line), {}
    -- Each element of `runs` is one seat or a range of seats. If the sheet is a grid, `entries[i]` gives the column,
    -- aisle and accessibility of `runs[i]`.
    local entries, runs, column = nil, {}, nil
    if self.read_grid then
        entries = self.read_grid(line, row_text, self.parsed)
        for i, entry in ipairs(entries) do runs[i] = entry.run end
        -- If this spreadsheet line lists several seats, they are in physical order. That order must be kept.
        self.is_drawn = #runs > 1 or runs[1] and runs[1].first ~= nil -- Only a range has the field `first`.
        if #runs == 0 then return self.notes:note(line, nil, "row %s has no seats and was ignored", quote(row_text)) end
        -- "Row A" becomes "A".
        local word, name = row_text:match "^(%S+)%s+(%S+)$"
        if word and words.ROW[words.fold(word)] then row_text = name end
        -- If neither a row column nor the first seat's label names the row, use the next row number as its name.
        if row_text == "" and not self.has_rows and not runs[1].row then row_text = self:unnamed_row(line, section) end
    else
        runs, column = self:runs(line)
    end
    local count = seat_numbers.count(runs)
    if self.at.count or self.at.capacity then self:check_count(line, count) end
    local names = self:rows_of(line, row_text, count)
    -- Count each row's seats toward the plan's size limit before creating them.
    for _ = 1, #names do self.notes:count(count) end
    for _, name in ipairs(names) do
        for i, run in ipairs(runs) do
            -- Only a grid has `entries`. In a table, the fields are read from the run itself.
            local entry = entries and entries[i] or run ---@type table
            self:add_run(line, entry.column or column, section, name, run, entry.aisle_before, seats)
            seats[#seats].accessible = entry.accessible
        end
    end
    if self.has_attributes then self:set_attributes(line, seats) end
end

--- Returns a name for the next row of a grid that has no row names. The rows of each section are numbered from 1.
--- `self.positions` holds the last number used in each section. The first call also adds a warning.
function Reader:unnamed_row(line, section)
    if not next(self.positions) then
        self.notes:note(line, nil, "the grid has no row names, so its lines were numbered from 1")
    end
    self.positions[section] = (self.positions[section] or 0) + 1
    return tostring(self.positions[section])
end

--- Returns true if a spreadsheet line describes a standing area. Such a line has a capacity. In addition, the line has
--- either no row name, or a seat column that contains no digit.
function Reader:is_area(line)
    local at = self.at -- Maps each kind of column, such as "capacity", to its column number.
    if (line[at.capacity] or "") == "" or self.layout.cells then return false end -- A grid has no areas.
    if (line[self.row_column] or "") == "" then return true end
    -- If the spreadsheet has no seat column, this line is a row of seats, and its capacity is the number of seats.
    if not self.has_seat_column then return false end
    local seats = line[at.seat or at.first or at.last or at.count or at.label] or ""
    return not seats:find "%d"
end

--- Adds the standing area that a line describes to the plan.
function Reader:read_area(line)
    local at, name = self.at, ""
    for _, role in ipairs { "label", "seat", "section", "level" } do -- The first non-empty one names the area.
        if name == "" and at[role] then
            table_lines.check_name(line, at[role], "standing area")
            name = words.clean(line[at[role]])
        end
    end
    local capacity = math.tointeger(tonumber(line[at.capacity]))
    if not capacity or capacity < 1 or capacity > AREA_CAPACITY_MAX then
        reject(line, at.capacity, "write how many people the area holds", "the capacity is %s",
            quote(line[at.capacity]))
    end
    if name == "" then reject(line, nil, "write it in the column 'label' or 'section'", "the area has no name") end
    -- Warn if the line names a row, because the author may have meant seats rather than a standing area.
    if (line[self.row_column] or "") ~= "" then
        self.notes:note(line, at.capacity, "the line has a capacity and no seats, so it is the area %s", quote(name))
    end
    table.insert(self.rows.areas, { name = name, capacity = capacity, category = self:category(line) })
end

-- ---- The table as a whole ----

--- Returns a string that is the same for all lines with the same section and row.
function Reader:row_key(line)
    local key = (line.heading or "") .. "\0" .. (line[self.row_column or self.at.first_row] or "")
    for _, column in ipairs(self.section_columns) do key = key .. "\0" .. (line[column] or "") end
    return key
end

--- Returns whether a spreadsheet column holds counts, such as "20" or "20 seats", rather than names. `key_of` divides
--- the spreadsheet's lines into groups, such as rows of seats. The column must have at least one count, at most one
--- count for each group, and no other text. Empty cells and standing areas are skipped.
function Reader:has_one_number_each(data, column, key_of)
    local seen, found = {}, false
    for _, line in ipairs(data) do
        local text = whole_number(line[column] or "")
        if text ~= "" and not self:is_area(line) then
            -- `unit` is "" for "20", "seats" for "20 seats", and nil if the text does not have that form.
            local key, unit = key_of(self, line), text:match "^%d+%s*(%D*)$"
            if seen[key] or not unit then return false end
            if unit ~= "" and not words.SEAT[words.fold(unit)] then return false end -- The unit must mean "seats".
            seen[key], found = true, true
        end
    end
    return found
end

--- Detects whether cells hold complete seat labels, with both a row and a seat number. Returns "lettered" if every seat
--- in `seat_columns` looks like 1A, "dashed" if every seat looks like 1-12, and otherwise nil. Viewed alone, 1A
--- would be read as a seat number with a suffix, and 1-12 as a range.
function Reader:find_label_form(data, seat_columns)
    local all_lettered, all_dashed, prefix_repeats, seen = true, true, false, {}
    for _, line in ipairs(data) do
        for _, column in ipairs(seat_columns) do
            local text, row = line[column], line[self.row_column]
            if not text then break end
            if text:find "%d" then
                -- Try both label forms. The text "12A" gives number = "12". The text "A3-7" gives prefix = "A3".
                local number, prefix = text:match "^(%d+)%a$", text:match "^(.*%d)%-%d+$"
                -- Check that every label so far looks like "12A", or that every label looks like "A3-7". If the line
                -- has a row name, the first part of the label must also match that name.
                all_lettered = all_lettered and number and (not row or whole_number(row) == number)
                all_dashed = all_dashed and prefix and (not row or prefix:sub(-#row) == row)
                if not all_lettered and not all_dashed then return nil end
                -- Detect whether two seats in the same section and row have the same text before the dash.
                local key = self:row_key(line) .. "\0" .. (prefix or "")
                prefix_repeats = prefix_repeats or seen[key]
                seen[key] = true
            elseif text ~= "" and not self.layout.cells then -- `layout.cells` is set if the plan is a grid of seats.
                -- The cell has no digits, so it is not a seat label such as "1A" or "1-12". Grids skip this branch,
                -- because they can use such text to mark an aisle.
                return nil
            end
        end
    end
    if not next(seen) then return nil end
    if all_lettered then return "lettered" end
    -- Cells such as "1-11" and "1-12" are labels only if the part before the dash repeats. Otherwise they are more
    -- likely ranges.
    return all_dashed and prefix_repeats and "dashed" or nil
end

--- Decides whether the table gives its seats as counts, as first and last seats, or as labels, and stores the result in
--- the reader's fields `counts`, `ranged` and `label_form`. Rejects the plan if the columns do not determine the seats.
function Reader:choose_mode(data, header)
    -- `at` maps a role, such as "seat" or "count", to the number of its column. `layout.cells` is set only if the table
    -- is a grid with one seat per cell.
    local at, layout = self.at, self.layout
    local has_coordinates = at.x and at.y
    local has_seats = self.has_seat_column or at.capacity or layout.cells or has_coordinates
    if not has_seats and at.alias then -- As a last resort, a column of seat IDs serves as the seat column.
        at.seat, at.alias, self.has_seat_column = at.alias, nil, true
        self.notes:note(header, at.seat, "the column %s was read as 'seat'", quote(layout.names[at.seat]))
    elseif not has_seats then
        reject(header, nil,
            "name a column 'seat', 'first seat' and 'last seat', or 'count', or use --columns seat=NAME",
            "no column holds the seats; the columns are %s", report.list(layout.names))
    end
    if at.first and not at.last and not at.count then
        reject(header, at.first, "add a column 'last seat' or 'count'", "the rows have a first seat but no last one")
    end
    local has_range_column = (at.first or at.last or at.count) ~= nil
    -- `ranged` means that the seats come from the columns for the first seat, the last seat or the count.
    self.ranged = has_range_column and not at.seat and not layout.cells
    local count_column -- A column that may hold the number of seats in each row.
    if layout.plural and at.seat then -- The seat column has a plural name, such as "seats".
        count_column = at.seat
    elseif not self.has_seat_column then
        count_column = at.capacity
    end
    -- Set `self.counts` if `count_column` holds a single number for each row. That number is the row's seat count.
    self.counts = count_column and not layout.cells and not at.label
        and self:has_one_number_each(data, count_column, self.row_key)
    if self.counts or self.ranged and not at.first then -- Without a first seat, each row is numbered from 1.
        if not self.has_rows then
            reject(header, count_column or at.count,
                "add a column 'row', or name this column 'capacity' for standing areas",
                "the table gives numbers of seats but no rows")
        end
        self.notes:note(header, count_column or at.last or at.count,
            "this column was read as the number of seats in each row, numbered from 1")
    elseif at.seat or layout.cells then
        self.label_form = self:find_label_form(data, layout.cells or { at.seat })
    end
    if self.label_form == "dashed" then
        self.notes:note(data[1], at.seat,
            "seats such as 1-2 were read as labels with a row and a number, not as ranges")
    end
    -- Reject a column that probably has row counts instead of row names. Such a column has a plural header, such as
    -- "rows", and contains only one number per section.
    if layout.plural_rows
        and self:has_one_number_each(data, at.row, function(_, line) return self:section(line) end) then
        reject(header, at.row, "write the names of the rows as a range, such as 1-10 or A-J",
            "this column seems to give the number of rows, not their names")
    end
end

--- Returns the columns that the reader does not use.
function Reader:unused_columns(data)
    local layout, used, width = self.layout, {}, #self.layout.names
    -- Mark each recognized column as used, except the "level" column. That column is marked below if it is one of
    -- `self.section_columns`.
    for role, column in pairs(self.at) do used[column] = role ~= "level" or nil end
    for _, list in ipairs { layout.halls, layout.cells or {}, self.section_columns } do
        for _, column in ipairs(list) do used[column] = true end
    end
    for _, line in ipairs(data) do
        if #line > width then width = #line end
    end
    local unused = {}
    for column = 1, width do
        if not used[column] and not layout.ignored[column] then unused[#unused + 1] = column end
    end
    return unused
end

--- Adds notes about columns whose role was guessed, and about the `unused` columns, which are ignored. Rejects the plan
--- if an unused column repeats the name of the row or seat column, which suggests two tables side by side.
function Reader:note_columns(data, header, unused)
    local layout, named, unnamed = self.layout, {}, {}
    for column, name in ipairs(layout.names) do
        if layout.guessed[column] then
            self.notes:note(header, column, "the column %s was read as '%s'", quote(name), layout.guessed[column])
        end
    end
    for _, column in ipairs(unused) do
        local name = layout.names[column] or ""
        if name ~= "" and not layout.cells
            and (name == layout.names[self.at.row] or name == layout.names[self.at.seat]) then
            reject(header, column, "put the tables below each other", "there are two columns %s", quote(name))
        end
        if name ~= "" then named[#named + 1] = name else unnamed[#unnamed + 1] = column end
    end
    if #named > 0 then
        self.notes:note(header, nil, "ignored the column%s %s; --columns can give a column a role",
            #named > 1 and "s" or "",
            report.list(named))
    end
    -- Warn about each value in a column without a name. Skip the scan if there is no such column.
    for _, line in ipairs(#unnamed > 0 and data or {}) do
        for _, column in ipairs(unnamed) do
            if not line[column] then break end -- The line has no more cells.
            if line[column] ~= "" then
                self.notes:note(line, column, "%s is in a column without a name and was ignored", quote(line[column]))
            end
        end
    end
end

--- Returns the error hint for two table lines, `line` and `other`, that have the same seat. `unused` lists the columns
--- that the reader ignores. If the two lines differ in an ignored column, the hint suggests reading that column as the
--- hall or the section. If several columns qualify, the hint names the one that changes least often from line to line.
function Reader:duplicate_hint(data, unused, line, other)
    local best, fewest_changes = nil, #data
    for i = 1, math.min(#unused, HINT_COLUMNS_MAX) do
        local column, changes = unused[i], 0
        if line[column] ~= other[column] then
            for k = 2, #data do
                if data[k][column] ~= data[k - 1][column] then changes = changes + 1 end
            end
        end
        if changes > 0 and changes < fewest_changes then best, fewest_changes = column, changes end
    end
    if best then
        return ("if the column %s names a hall or a section, add --columns hall=%d or --columns section=%d")
            :format(quote(self.layout.names[best] or ""), best, best)
    end
    return self.layout.cells and "write each seat's number once, or mark every seat with x"
        or "correct the number, or add a column 'section' that tells the two seats apart"
end

--- Adds a warning if the number in a line of totals is wrong. It must equal either `since_last`, the number of seats
--- since the previous total, or `all`, the number of all seats so far.
function Reader:check_total(total, since_last, all)
    local text = whole_number(total[self.at.count or self.at.seat] or "")
    local number = text:find "^%d+$" and tonumber(text)
    if number and number ~= since_last and number ~= all then
        self.notes:note(total, nil, "the total is %s, but %d seats were read above it", text, since_last)
    end
end

--- Creates a reader that converts the table lines in `data` to rows of seats, and adds them to `rows`. `layout` gives
--- the role of each column. The class SheetReader describes the reader's fields. `memo(f)` returns a table that
--- computes f(text) on the first lookup of `text`, and caches the result.
local function new_reader(layout, data, section_columns, rows, default_section)
    local at = layout.at
    local self = setmetatable({ layout = layout, at = at, rows = rows, notes = rows.notes, checked = {}, filled = {},
        categories = {}, positions = {}, section_columns = section_columns, default_section = default_section,
        row_column = at.row or at.table, cleaned = memo(words.clean), row_names = memo(whole_number),
        row_ranges = memo(function(text) return text:find "%W" and seat_numbers.row_range(text) or false end),
        has_seat_column = (at.seat or at.first or at.last or at.count or at.label) ~= nil,
        has_attributes = at.x or at.y or at.table or at.alias or at.accessible or at.companion or at.restricted
            or at.aisle,
    }, Reader)
    self.parsed = memo(function(text) return self:parse_seats(text) end)
    -- For the section, level, category and row columns, record whether any line with seats has a value there.
    for _, column in pairs { at.section, at.level, at.category, self.row_column } do
        for _, line in ipairs(data) do
            self.filled[column] = (line[column] or "") ~= "" and not self:is_area(line)
            if self.filled[column] then break end
        end
    end
    self.has_rows = self.filled[self.row_column] or at.first_row ~= nil
    return self
end

--- Reads a spreadsheet table, and adds its seats and standing areas to `rows`. `layout` gives the role of each column.
---@param lines PlanLine[]
---@param layout PlanLayout
---@param rows PlanRows
---@param options { hall?: string, section?: string } `hall` selects one hall of a table that has several. `section` is
--- the default for lines without a section.
function M.read(lines, layout, rows, options)
    local data, section_columns = table_lines.prepare(lines, layout, options.hall, rows.notes)
    local self = new_reader(layout, data, section_columns, rows, options.section or "main")
    local header = lines[layout.header]
    self:choose_mode(data, header) -- Decide whether the table gives seats as counts, ranges or labels.
    self.read_grid = layout.cells and grid.reader(data, layout, rows.notes)
    local unused = self:unused_columns(data)
    self:note_columns(data, header, unused)
    -- `rows` calls this function to get the error hint if two lines have the same seat.
    function rows.duplicate_hint(line, other) return self:duplicate_hint(data, unused, line, other) end
    local seats_at_start, seats_at_last_total = rows.seats, rows.seats -- `rows.seats` counts the seats read so far.
    for _, line in ipairs(data) do
        if layout.at.capacity and self:is_area(line) then self:read_area(line) else self:read_seats(line) end
        if line.total then -- The file states a total after this line. Compare that total with the seats read.
            self:check_total(line.total, rows.seats - seats_at_last_total, rows.seats - seats_at_start)
            seats_at_last_total = rows.seats
        end
    end
end

return M
