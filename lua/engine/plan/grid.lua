--- Reads plans that are drawn as a grid, with one line per row and one cell per seat:
---
---     A,1,2,3,,4,5          A1,A2,A3,,A4,A5          A,x,x,x,,x,x
---
--- An empty cell between two seats is an aisle. This module finds the seat columns and reads them;
--- engine/plan/sheet.lua reads the other columns, as it does for any table.
local columns = require "engine.plan.columns"
local report = require "engine.plan.report"
local seat_numbers = require "engine.plan.seat_numbers"
local words = require "engine.plan.words"

local M = {}

local GAPS = words.set "- -- _ . | || aisle gangway gang allee couloir pasillo"
local MARKS = words.set "x o s # * \u{d7} \u{2713} \u{2714} \u{25a0} \u{25a1} \u{25cf} \u{25cb} \u{2022}"
local WHEELCHAIR_MARKS = words.set "w \u{267f}"
local SAMPLE_LINES = 200
local CELL_HINT = "fill all cells of a grid in one way: with seat numbers, with labels such as A1, or with x; "
    .. "an aisle is an empty cell; if this is a table, give it a header or use --columns"

--- Classifies a grid cell. `folded` is its text after words.fold, and `run` is the first seat or range that it names.
local function kind_of(text, folded, run)
    if text == "" or GAPS[folded] then return "gap" end
    if MARKS[folded] then return "mark" end
    if not run then return "text" end
    if run.first then return "range" end
    if run.letters then return "letter" end
    if run.unusual or text:find "^%a%a%a+%s" then return "text" end -- "L-2.1" or "Box 1"
    if run.row or run.number:find "%a$" then return "label" end -- "A1" or "1A"
    return "number"
end

--- Returns a cache that maps the text of a grid cell to its description. The field `kind` is a class such as "gap",
--- "mark" or "number", and `runs` has any seats that the text names.
local function cell_kinds()
    return setmetatable({}, { __index = function(kinds, text)
        local folded = words.fold(text)
        local runs = not GAPS[folded] and seat_numbers.read(text) or nil
        kinds[text] = { runs = runs, wheelchair = WHEELCHAIR_MARKS[folded], mark = MARKS[folded] and folded,
            kind = kind_of(text, folded, runs and runs[1]) }
        return kinds[text]
    end })
end

local IS_SEAT = words.set "mark number label range"

--- Returns the number of cells in the longest line.
local function width_of(lines)
    local width = 0
    for _, line in ipairs(lines) do width = math.max(width, #line) end
    return width
end

--- Detects whether a table is a seat grid, which has one cell per seat below its header. If so, `layout.cells` is set
--- to the columns that hold seats.
---@param lines PlanLine[]
---@param layout PlanLayout
function M.detect(lines, layout)
    local at, names = layout.at, layout.names
    local row = at.row or at.table
    if not row or at.first or at.last or at.label or at.x then return end
    local cells = {} -- The columns that may hold seats: the seat column, and those without a name of their own.
    for column = at.seat or row + 1, width_of(lines) do
        local name = names[column] or ""
        local is_numbered = layout.ruler and layout.ruler[column]
        if column == at.seat or name == "" or name == names[at.seat] or is_numbered then
            if not layout.ignored[column] then cells[#cells + 1] = column end
        elseif at.seat then
            break
        end
    end
    local kinds, previous, repeats, has_wide_line = cell_kinds(), nil, 0, false
    local last = math.min(#lines, layout.header + SAMPLE_LINES)
    for i = layout.header + 1, #cells > 1 and last or 0 do
        local line, extra = lines[i], 0 -- `extra` counts the seats outside the seat column.
        for _, column in ipairs(cells) do
            local kind = column ~= at.seat and kinds[line[column] or ""].kind
            if kind == "range" then -- A range has at least two seats.
                extra = extra + 2
            elseif IS_SEAT[kind] or kind == "letter" then
                extra = extra + 1
            end
        end
        if extra >= 2 then has_wide_line = true end
        local key = table.concat(line, "\0", 1, math.min(#line, row)) -- The cells up to the row's name.
        if key == previous then repeats = repeats + 1 end
        previous = key
    end
    -- If most lines repeat the row of the line above, the table has one line per seat and is not a grid.
    local has_line_per_row = 2 * repeats < last - layout.header
    -- `layout.ruler` is set if the header itself has seat numbers.
    if layout.ruler or has_wide_line and has_line_per_row then layout.cells = cells end
end

--- Returns whether the lines look like typed seat ranges, such as "A 1-24", rather than a grid with one cell per seat.
---@param lines PlanLine[]
---@return boolean
function M.has_seat_ranges(lines)
    local typed, labels = false, 0
    for i = 1, math.min(#lines, SAMPLE_LINES) do
        local line = lines[i]
        -- A typed line such as "A: 1,2,3" was split at its commas into the cells "A: 1", "2" and "3".
        typed = typed or #line > 1 and line[1]:find "^%w%w?:?%s+%d+$" ~= nil and line[2]:find "^%d+$" ~= nil
        for column, cell in ipairs(line) do
            for _, token in ipairs(cell:find "%d" and #cell < 200 and seat_numbers.tokenize(cell) or {}) do
                local run = seat_numbers.item(token)
                typed = typed or run ~= nil and run.first ~= nil -- The token is a range such as "1-24".
            end
            -- Adjacent cells such as "3-1" and "3-2" are seat labels of row 3, not ranges.
            local row = cell:match "^(%d+%-)%d+$"
            if row and row == (line[column + 1] or ""):match "^(%d+%-)%d+$" then labels = labels + 1 end
        end
    end
    return typed and labels == 0
end

--- Returns two values: the grid's lines that contain a row of seats, and the leftmost column that is used in those
--- lines.
local function drawn_lines(lines, kinds)
    local drawn, first = {}, math.huge
    for _, line in ipairs(lines) do
        local seats, filled, from = 0, 0, nil
        for column, cell in ipairs(line) do
            local kind = kinds[cell].kind
            if kind ~= "gap" then filled, from = filled + 1, from or column end
            -- A letter counts as a seat unless it is the line's first filled cell, where it names the row.
            if IS_SEAT[kind] or kind == "letter" and column > from then seats = seats + 1 end
        end
        local is_lone_label = seats == 1 and filled == 1 and kinds[line[from]].kind == "label"
        if seats >= 2 or is_lone_label then
            drawn[#drawn + 1], first = line, math.min(first, from)
        end
    end
    return drawn, first
end

--- Returns whether the first line of a grid is a header with seat numbers. That is assumed if seats are marked with a
--- symbol such as "x" in the second line, but not in the first.
local function is_ruler(drawn, kinds)
    local function has(line, kind)
        for _, cell in ipairs(line or {}) do
            if kinds[cell].kind == kind then return true end
        end
        return false
    end
    return not has(drawn[1], "mark") and has(drawn[2], "mark")
end

--- Returns whether a grid column holds row names rather than seats. `drawn` lists the grid's lines that have seats, and
--- `kinds` classifies each cell's text. A numeric column counts as row names if the next column does not continue its
--- numbering, and its numbers do not repeat in consecutive lines.
local function names_rows(drawn, column, kinds)
    local line_by_number, repeated, breaks_numbering = {}, false, false
    for i, line in ipairs(drawn) do
        local text = line[column] or ""
        local cell, following = kinds[text], kinds[line[column + 1] or ""]
        -- A letter or a word is a row's name, unless it stands for a wheelchair space.
        if (cell.kind == "letter" or cell.kind == "text") and not cell.wheelchair then return true end
        -- So is text such as "R1", if the seats after it are plain numbers or marks such as "x".
        if cell.kind == "label" and (following.kind == "number" or following.kind == "mark") then return true end
        -- The first line is skipped if it is a header with seat numbers (a ruler).
        if cell.kind == "number" and (i > 1 or not is_ruler(drawn, kinds)) then
            local step = following.kind == "number"
                and tonumber(following.runs[1].number) - tonumber(cell.runs[1].number)
            if line_by_number[text] and line.number == line_by_number[text] + 1 then repeated = true end
            line_by_number[text] = line.number
            local continues = step == 1 or step == -1 or step == 2 or step == -2
            if not continues then breaks_numbering = true end
        end
    end
    return breaks_numbering and not repeated
end

--- Returns whether the numbers in neighbouring cells look like seat numbers: at least two thirds of the pairs differ by
--- at most two. In a table without a header, neighbouring numbers are unrelated. One or two numbers per line are too
--- little evidence, so some line must have three numbers, or a cell that is neither a number nor a gap.
--- `kinds` is a cache from cell_kinds().
local function is_consecutive(lines, first_column, kinds)
    local near_pairs, far_pairs, has_evidence = 0, 0, false
    for _, line in ipairs(lines) do
        local previous, numbers = nil, 0
        for column = first_column, #line do
            local cell = kinds[line[column]]
            local number = cell.kind == "number" and tonumber(cell.runs[1].number)
            if number and previous then
                if math.abs(number - previous) <= 2 then near_pairs = near_pairs + 1 else far_pairs = far_pairs + 1 end
            end
            if number then numbers = numbers + 1 end
            previous = number
            if numbers >= 3 or not number and cell.kind ~= "gap" then has_evidence = true end
        end
    end
    return near_pairs >= 2 * far_pairs and has_evidence
end

--- Works out the layout of a grid without a header. Returns nil if the lines are not a grid.
---@param lines PlanLine[]
---@return PlanLayout|nil
function M.infer(lines)
    local kinds = cell_kinds()
    local drawn, first = drawn_lines(lines, kinds)
    if #drawn == 0 then return nil end
    local at = {}
    if names_rows(drawn, first, kinds) then
        at.row = first
        -- The first column names sections if it has words other than "Row", and the second one has row names.
        local last_line = drawn[#drawn]
        local lead = kinds[last_line[first] or ""].kind
        local like_section = (lead == "text" or lead == "gap")
            and not words.ROW[words.key(last_line[first]:match "^%S*")]
        if like_section and names_rows(drawn, first + 1, kinds)
            and kinds[last_line[first + 2] or ""].kind ~= "letter" then
            at.section, at.row = first, first + 1
        end
    end
    local layout = columns.of_roles(at)
    local from = (at.row or first - 1) + 1 -- The first column with seats.
    -- The first line is a header with seat numbers (a ruler) if marks follow below it, or if it has no row name.
    if #drawn > 1 and (is_ruler(drawn, kinds) or at.row and drawn[1][at.row] == "") then
        layout.ruler, layout.names = {}, drawn[1]
        for column = from, #drawn[1] do layout.ruler[column] = columns.ruler_number(drawn[1][column]) end
        repeat layout.header = layout.header + 1 until lines[layout.header] == drawn[1]
    end
    if not is_consecutive(drawn, from, kinds) then return nil end
    layout.cells = {}
    for column = from, width_of(lines) do layout.cells[#layout.cells + 1] = column end
    return layout
end

--- Adds a warning for each seat in a grid line whose row or number does not continue from the previous seat.
local function check_sequence(entries, line, notes)
    local step
    for i = 2, #entries do
        local a, b = entries[i - 1].run, entries[i].run
        if a.row ~= b.row then
            notes:note(line, entries[i].column, "%s is in another row than %s beside it", report.quote(b.text),
                report.quote(a.text))
        elseif tonumber(a.number or "") and tonumber(b.number or "") then
            local distance = math.abs(tonumber(b.number) - tonumber(a.number))
            step = step or math.min(distance, 2) -- The first two seats show whether the numbers rise by 1 or by 2.
            -- An aisle between the first two seats makes a step of 2 doubtful, because a seat may be missing there.
            local is_step_doubtful = i == 2 and entries[i].aisle_before and distance == 2
            if distance > step or is_step_doubtful then
                notes:note(line, entries[i].column, "the seat numbers jump from %s to %s", a.number, b.number)
            end
        end
    end
end

---@alias GridSeat { run: SeatRun, column: integer, aisle_before?: boolean, accessible?: boolean }

--- Returns a function that reads the seats of one line of the grid, from left to right. That function's argument
--- `parsed` maps a cell's text to the seats that it describes, or to false if it describes none.
---@param lines PlanLine[] the lines below the header
---@param layout PlanLayout
---@param notes PlanReport
---@return fun(line: PlanLine, row: string, parsed: table<string, SeatRun[]|false>): GridSeat[]
function M.reader(lines, layout, notes)
    local kinds, ruler = cell_kinds(), layout.ruler -- `ruler` has the seat numbers in the header, if there are any.
    local marks, ones, letters, others = 0, 0, 0, 0
    for _, line in ipairs(lines) do
        for column = layout.cells[1], math.min(#line, layout.cells[#layout.cells]) do
            local text, kind = line[column], kinds[line[column]].kind
            if kind == "mark" then marks = marks + 1
            elseif text == "1" then ones = ones + 1
            elseif kind == "letter" then letters = letters + 1
            elseif IS_SEAT[kind] then others = others + 1 end
        end
    end
    -- The most common kind of cell decides whether the seats are marks such as "x", letters, or numbers. In a grid that
    -- has only ones, each "1" is a mark.
    local only_ones = marks + letters + others == 0
    local marked = only_ones or marks > ones + others + letters // 2
    local has_numbered_header = ruler and tonumber(select(2, next(ruler)) or "")
    local lettered = not marked and letters > ones + others and not has_numbered_header
    local mark -- the first mark that was found
    if marked and not ruler and lines[1] then
        notes:note(lines[1], nil,
            "the grid has marks instead of seat numbers, so each row was numbered from 1, from left to right")
    end

    -- Returns the seat for a cell with a mark, or nil. Without a ruler, its number is `position`, counted in its row.
    local function marked_run(line, column, position)
        local text, cell = line[column], kinds[line[column]]
        if not (cell.mark or cell.wheelchair or only_ones and text == "1") then return nil end
        mark = mark or cell.mark
        if cell.mark and cell.mark ~= mark then
            report.reject(line, column, "mark every seat in the same way, and leave the other cells empty",
                "the grid has two kinds of marks, %s and %s", report.quote(mark), report.quote(text))
        elseif cell.wheelchair then
            notes:note(line, column, "%s was read as a wheelchair place", report.quote(text))
        end
        if ruler and not ruler[column] then
            report.reject(line, column, "write the seat's number in the header", "this seat's column has no number")
        end
        return { { text = text, number = ruler and ruler[column] or tostring(position) } }
    end

    --- Returns whether a cell that equals its row's name is still a seat, like the seat 3 in row 3.
    local function could_be_seat(cell) return lettered or cell.kind == "number" or marked and cell.mark end

    return function(line, row, parsed)
        local entries, gap = {}, nil
        for _, column in ipairs(layout.cells) do
            local text = line[column]
            if not text then break end
            local cell = kinds[text]
            -- A repeated row name counts as a gap. Many grids have one in the aisle or on the right.
            if cell.kind == "gap" or text == row and not could_be_seat(cell) then
                gap = #entries > 0 or nil -- A gap before the first seat is not an aisle.
            else
                local runs
                -- In a grid of letters, the cell must be a letter too. In a grid of numbers, it must not be one.
                if marked then
                    runs = marked_run(line, column, #entries + 1)
                elseif (cell.runs and cell.runs[1].letters or false) == lettered and cell.kind ~= "text" then
                    runs = parsed[text]
                end
                if not runs then report.reject(line, column, CELL_HINT, "%s is not a seat", report.quote(text)) end
                for i, run in ipairs(runs) do
                    -- An aisle precedes a cell that follows a gap, and a range that follows other seats.
                    local starts_block = i == 1 and (gap or run.first and #entries > 0)
                    entries[#entries + 1] = { run = run, column = column,
                        accessible = marked and cell.wheelchair or nil,
                        aisle_before = starts_block or run.aisle_before or nil }
                end
                gap = nil
            end
        end
        if not marked then check_sequence(entries, line, notes) end
        return entries
    end
end

return M
