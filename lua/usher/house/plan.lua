--- Converts the text notation for rows in tests into charts for `add-chart`, and draws seat maps as text.
---
---     "A stalls: ....|......"     row A of category stalls: 4 seats, an aisle, 6 seats
---     . free   w accessible   c companion   r restricted   | aisle   x booked   # blocked
local M = {}

local FLAGS = { w = "accessible", c = "companion", r = "restricted" }

--- Parses one row. Raises an error if the notation is invalid.
---@param text string
---@return table row The row in the format of `add-chart`.
---@return string[] marks The character that was given for each seat.
function M.row(text)
    -- In "A stalls: ..|..", `head` is the row's name and category, and `picture` has one character per seat or aisle.
    local head, picture = text:match("^%s*(.-)%s*:%s*(.-)%s*$")
    if not head or head == "" then
        error(('a row must look like "NAME CATEGORY: ....|..", not %q'):format(text), 0)
    end
    local name, category = head:match("^(%S+)%s*(.*)$")
    local row = { row = name, seats = {}, category = category ~= "" and category or nil }
    local marks = {}
    for mark in picture:gmatch(".") do
        if mark == "|" then
            if #marks == 0 then error(('row %s begins with an aisle'):format(name), 0) end
            row.seats[#marks].aisle_after = true
        elseif mark:find("[%.wcrx#]") then
            local seat = { label = name .. (#marks + 1) }
            if FLAGS[mark] then seat[FLAGS[mark]] = true end
            marks[#marks + 1] = mark
            row.seats[#marks] = seat
        elseif mark ~= " " then
            error(("row %s: '%s' is not one of . w c r x # |"):format(name, mark), 0)
        end
    end
    if #marks == 0 then error(("row %s has no seats"):format(name), 0) end
    return row, marks
end

--- Builds a seating chart from rows in text notation and from standing areas. Also returns the labels of the seats that
--- the rows mark as booked ("x") or blocked ("#").
---@param rows string[]
---@param areas table|nil { FLOOR = 100 } or { { name=, category=, capacity= }, ... }
---@param json table
---@return string chart The JSON text for `add-chart`.
---@return string[][] taken The labels of each run of adjacent booked seats.
---@return string[] blocked
function M.chart(rows, areas, json)
    local taken, blocked, chart_rows = {}, {}, json.list {}
    for i, text in ipairs(rows or {}) do
        local row, marks = M.row(text)
        json.list(row.seats) -- Marks the table as a JSON list.
        chart_rows[i] = row
        local run -- The labels of the current run of adjacent booked seats, or nil.
        for k, mark in ipairs(marks) do
            local label = row.seats[k].label
            if mark == "#" then blocked[#blocked + 1] = label end
            if mark ~= "x" then -- A seat that is not booked ends the run.
                run = nil
            elseif run then
                run[#run + 1] = label
            else
                run = { label }
                taken[#taken + 1] = run
            end
            if row.seats[k].aisle_after then run = nil end
        end
    end
    local chart = { rows = chart_rows, areas = M.areas(areas, json) }
    return json.encode(chart), taken, blocked
end

--- Converts a test's standing areas to the list that `add-chart` takes. List items of `areas` are used as they are.
--- A string key is an area's name, and its value is the capacity or a table with `capacity` and `category`.
function M.areas(areas, json)
    local out, names = json.list {}, {}
    for key, value in pairs(areas or {}) do
        if type(key) == "string" then
            names[#names + 1] = key
        else
            out[#out + 1] = value
        end
    end
    table.sort(names)
    for _, name in ipairs(names) do
        local value = areas[name]
        local area = type(value) == "table" and value or { capacity = value }
        out[#out + 1] = { name = name, capacity = area.capacity, category = area.category }
    end
    return out
end

local SIGN = { free = ".", held = "h", booked = "X", blocked = "#" }

--- Draws an event's seat map as text, with a legend. A caret is drawn below each seat whose label is in `asked`.
---@param event table The event, as House:event returns it.
---@param asked table<string, true>|nil The labels of the seats to mark.
---@return string
function M.picture(event, asked)
    local width, lines = 1, {}
    for _, row in ipairs(event.rows) do width = math.max(width, #row.name) end
    local line_format = "  %-" .. width .. "s %s" -- The padded row name, and then the seats.
    local has_carets, has_accessible
    for _, row in ipairs(event.rows) do
        local signs, carets = {}, {}
        local row_has_marks = false
        for i, seat in ipairs(row) do
            local sign = SIGN[seat.status]
            if sign == "." and seat.accessible then sign, has_accessible = "w", true end
            local gap = (seat.aisle_after and i < #row) and " | " or " "
            signs[#signs + 1] = sign .. gap
            local is_asked = asked and asked[seat.label]
            row_has_marks = row_has_marks or is_asked == true
            carets[#carets + 1] = (is_asked and "^" or " ") .. (" "):rep(#gap)
        end
        lines[#lines + 1] = line_format:format(row.name, table.concat(signs)):gsub("%f[%s]%s+$", "")
        if row_has_marks then
            has_carets = true
            lines[#lines + 1] = line_format:format("", table.concat(carets)):gsub("%f[%s]%s+$", "")
        end
    end
    for _, area in ipairs(event.areas) do
        local held, booked = area:use()
        lines[#lines + 1] = ("  %s: %d held, %d booked of %d"):format(area.label, held, booked, area.capacity)
    end
    lines[#lines + 1] = "  . free  h held  X booked  # blocked" .. (has_accessible and "  w accessible" or "")
        .. (has_carets and "  ^ requested" or "")
    return table.concat(lines, "\n")
end

return M
