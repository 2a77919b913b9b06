--- Formats streaming output: a seat map that is redrawn in place on a terminal, or a list that grows row by row. The
--- module remembers what it has displayed. Call M.reset() before the console runs its next command or Lua statement.
local seat_map = require "console.output.seat_map"
local width = require "console.output.text_width"

local M = {}

local state = {}

function M.reset() state = {} end

--- Returns a table from label to seat for a response of `seats --full`.
local function seats_by_label(value)
    local seats = {}
    for _, row in ipairs(value.rows) do
        for _, seat in ipairs(row.seats) do seats[seat.seat] = seat end
    end
    return seats
end

--- Shortens the lines of a seat map to `available` lines. It keeps the last line, and inserts a line that reports how
--- many lines are hidden. `terminal_width` limits the width of the inserted line.
local function fit(lines, available, terminal_width)
    if #lines <= available then return lines end
    local out = table.move(lines, 1, available - 2, 1, {})
    local notice = ("... %d more lines: make the window taller, or see `seats EVENT --full`")
        :format(#lines - available + 1)
    out[#out + 1] = width.short(notice, terminal_width)
    out[#out + 1] = lines[#lines]
    return out
end

--- Returns the terminal output that replaces the displayed seat map with the current one. `changed` is the set of seats
--- to highlight.
local function redraw(context, changed)
    local lines = seat_map.draw(context, state.map, changed)
    if state.note then lines[#lines + 1] = width.short(state.note, context.width) end
    -- Leave one terminal line for the cursor, but show at least 3 lines. Assume 24 lines if the height is unknown.
    lines = fit(lines, math.max(3, (context.height or 24) - 1), context.width)
    -- Move the cursor up to the first line of the previous map, and clear the screen from there.
    local erase = state.lines and state.lines > 0 and ("\27[%dA\r\27[J"):format(state.lines) or ""
    state.lines = #lines
    return erase .. table.concat(lines, "\n") .. "\n"
end

--- Applies a message of seat changes to the displayed map and its status line. Returns the set of changed seats.
local function apply_changes(value)
    local changed, labels = {}, {}
    for _, change in ipairs(value.changes) do
        local seat = change.seat and state.seats[change.seat]
        if seat then
            local counts = state.map.counts
            counts[seat.status] = (counts[seat.status] or 0) - 1
            counts[change.status] = (counts[change.status] or 0) + 1
            seat.status = change.status
            changed[change.seat] = true
        end
        for _, area in ipairs(change.area and state.map.areas or {}) do
            if area.area == change.area then
                -- Move `change.count` standing tickets from the total of their old status to that of the new one.
                if area[change.was] then area[change.was] = area[change.was] - change.count end
                area[change.status] = (area[change.status] or 0) + change.count
            end
        end
        labels[#labels + 1] = change.seat or ("%s*%d"):format(change.area, change.count)
    end
    -- Show the status of the last change. A message without changes means that the event was removed.
    local last = value.changes[#value.changes] or { status = "the event has been removed" }
    state.note = ("%s  index %d: %s %s"):format(os.date("%H:%M:%S"), value.index,
        table.concat(labels, " "), last.status or "")
    return changed
end

--- Formats a change as one line with the time, the event, the index, and the seats grouped by status.
local function change_line(context, value)
    local groups, order = {}, {}
    for _, change in ipairs(value.changes) do
        if not groups[change.status] then
            groups[change.status] = {}
            order[#order + 1] = change.status
        end
        table.insert(groups[change.status], change.seat or ("%s*%d"):format(change.area, change.count))
    end
    local parts = {}
    for _, status in ipairs(order) do parts[#parts + 1] = table.concat(groups[status], " ") .. " " .. status end
    if value.removed then parts[#parts + 1] = "removed" end
    local time = context.piped and os.date("!%Y-%m-%dT%H:%M:%SZ") or os.date("%H:%M:%S")
    return ("%s  event %s  index %d  %s\n"):format(time, value.event, value.index, table.concat(parts, ", "))
end

--- Formats a message of seat changes as CSV lines, preceded by the header the first time. If the event has been
--- removed, a final line has the status "removed".
local function csv_changes(render, value)
    local lines = {}
    if not state.header then
        state.header = true
        lines[1] = "event,index,seat,status,count"
    end
    for _, change in ipairs(value.changes) do
        lines[#lines + 1] = table.concat({ render.csv_cell(value.event), tostring(value.index),
            render.csv_cell(change.seat or change.area), change.status, tostring(change.count or 1) }, ",")
    end
    if value.removed then lines[#lines + 1] = ("%s,%d,,removed,"):format(render.csv_cell(value.event), value.index) end
    return table.concat(lines, "\n") .. "\n"
end

-- Typical column widths, so that later rows line up with the first.
local USUAL = { index = 7, term = 4, user = 8, client = 6, time = 20 }
local COLUMN_MAX = 40 -- A longer cell shifts the rest of its own row, and no other.
local INDENT = "    "

--- Returns a row for a terminal. What does not fit continues on indented lines.
local function folded(line, columns)
    if width.of(line) <= columns then return line end
    local first = width.cut(line, columns)
    first = first:match "^(.*%S)%s" or first
    local rest = width.wrap(line:sub(#first + 1), math.max(1, columns - #INDENT))
    return first .. "\n" .. INDENT .. table.concat(rest, "\n" .. INDENT)
end

local function joined(cells) return table.concat(cells, "  "):match "^.*%S" or "" end

--- Formats one row of a table that is streamed row by row, preceded by the header the first time. Columns widen as
--- needed and never shrink.
local function row_line(render, context, value, columns)
    local lines, parts = {}, {}
    state.widths = state.widths or {}
    local first = not state.columns
    state.columns = state.columns or render.columns_of({ value }, columns)
    for j, name in ipairs(state.columns) do
        local text = render.cell(context, name, value[name])
        local used = width.of(text)
        -- Start with the column's usual width, so that later rows line up with the header.
        state.widths[j] = math.max(state.widths[j] or USUAL[name] or width.of(name), math.min(used, COLUMN_MAX))
        parts[j] = text .. (" "):rep(state.widths[j] - used)
    end
    if first then
        local names = {}
        for j, name in ipairs(state.columns) do names[j] = width.pad(name, state.widths[j]) end
        lines[1] = joined(names)
    end
    local line = joined(parts)
    lines[#lines + 1] = context.piped and line or folded(line, context.width)
    return table.concat(lines, "\n") .. "\n"
end

local function in_format(render, kind, text, value, columns, context)
    if kind == "row" and context.chosen and context.chosen[1] ~= "all" then
        if context.format == "json" or context.format == "lua" then
            return render.render(text, value, columns, context) .. "\n"
        end
        value, columns = require("console.output.named_columns").resolved({ value }, context.chosen)[1], context.chosen
    end
    if context.format == "json" then return text .. "\n" end
    if context.format == "lua" then return render.as_lua(value, "") .. "\n" end
    if kind == "row" then
        if context.format == "csv" then
            local needs_header = not state.header -- Print the CSV header only before the first row.
            state.header = true
            return render.as_csv(context, { value }, columns, needs_header) .. "\n"
        end
        return row_line(render, context, value, columns)
    end
    if kind == "live" then
        if context.format == "csv" then return render.render(text, value, columns, context) .. "\n" end
        if context.piped or not value.rows then return render.render(text, value, columns, context) .. "\n" end
        state.map, state.seats = value, seats_by_label(value)
        state.note = "watching; press Ctrl-C to stop"
        return redraw(context)
    end
    -- `kind` is "change".
    if context.format == "csv" then return csv_changes(render, value) end
    if state.map and state.map.event == value.event then return redraw(context, apply_changes(value)) end
    return change_line(context, value)
end

--- Formats one message of a streaming command, including the final newline. `text` is the message as JSON, and `value`
--- is the decoded message. `kind` is "live" for an event's initial seat map, "change" for an update to that map, or
--- "row" for one row of a list.
---@param render table the module console.render
---@param kind string "live" | "change" | "row"
function M.frame(render, kind, text, value, columns, context)
    local function format(safe, names) return in_format(render, kind, text, safe, names, context) end
    return (render.safely(context, value, columns, format))
end

return M
