--- Fits a list into a terminal with one line for each row. It shortens the widest texts, and then leaves out the last
--- columns that are not deciding. The first column, numbers, times and ordinary IDs stay whole, because people copy
--- them.
local answer_rows = require "console.output.answer_rows"
local named_columns = require "console.output.named_columns"
local width = require "console.output.text_width"

local GAP = 2
local SHORTENED_MIN = 12
local WORD_MAX = 26 -- A time with its offset has 25 characters.

---@class ShortColumn
---@field cells string[] Its name, and then the text of each row.
---@field width integer
---@field least integer The width to which it may be shortened.

--- Times lose their seconds if none has any.
local function without_seconds(cells)
    local shorter = { cells[1] }
    for i = 2, #cells do
        shorter[i] = cells[i]:gsub("^(%d+%-%d%d%-%d%dT%d%d:%d%d):00([Z+-][%d:]*)$", "%1%2")
        if shorter[i] == cells[i] and cells[i] ~= "" then return cells end
    end
    return shorter
end

---@return ShortColumn
local function column_of(context, rows, name, is_first)
    local cells, widest, has_spaces = { name }, 0, false
    for i, row in ipairs(rows) do cells[i + 1] = answer_rows.cell(context, name, row[name]) end
    cells = without_seconds(cells)
    for _, text in ipairs(cells) do
        widest, has_spaces = math.max(widest, width.of(text)), has_spaces or text:find " " ~= nil
    end
    local may_shorten = has_spaces or widest > (is_first and context.width or WORD_MAX)
    return { cells = cells, width = widest, least = may_shorten and math.min(widest, SHORTENED_MIN) or widest }
end

local function width_under(column, limit) return math.max(column.least, math.min(column.width, limit)) end

local function total_under(columns, limit)
    local total = -GAP
    for _, column in ipairs(columns) do total = total + width_under(column, limit) + GAP end
    return total
end

--- Returns the table, the columns that it lacks, and whether a cell was shortened.
---@param context RenderContext
---@param rows table[]
---@param names string[]
---@return string, string[], boolean
return function(context, rows, names)
    local columns, limit, lines, is_shortened = {}, context.width, {}, false
    for j, name in ipairs(names) do columns[j] = column_of(context, rows, name, j == 1) end
    local is_deciding, left_out = named_columns.deciding(context), {}
    for j = #names, 2, -1 do
        if not is_deciding[names[j]] and total_under(columns, 0) > context.width then
            table.remove(columns, j)
            table.insert(left_out, 1, names[j])
        end
    end
    while limit > 0 and total_under(columns, limit) > context.width do limit = limit - 1 end
    for i = 1, #rows + 1 do
        local parts = {}
        for j, column in ipairs(columns) do
            local allowed = width_under(column, limit)
            parts[j] = width.pad(width.short(column.cells[i], allowed), allowed)
            is_shortened = is_shortened or allowed < column.width
        end
        lines[i] = table.concat(parts, (" "):rep(GAP)):gsub("%f[%s]%s+$", "")
    end
    return table.concat(lines, "\n"), left_out, is_shortened
end
