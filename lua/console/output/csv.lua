--- Formats responses as CSV, with one row for each item. It has no side effects.
local amounts = require "console.output.amounts"
local answer_rows = require "console.output.answer_rows"
local csv_columns = require "console.output.csv_columns"
local declared = require "base.console_declarations"
local declared_types = require "console.output.declared_types"
local settlement_text = require "node.settlement_text"
local syntax = require "base.csv_syntax"

local is_list, sorted_keys, cell, COUNTS = answer_rows.is_list, answer_rows.sorted_keys, answer_rows.cell,
    answer_rows.COUNTS
local beside_orders, columns_of = answer_rows.beside_orders, answer_rows.columns_of

local M = {}

local csv_cell = syntax.cell

local ESCAPES = { ['"'] = '\\"', ["\\"] = "\\\\", ["\n"] = "\\n", ["\r"] = "\\r", ["\t"] = "\\t" }

--- Encodes a value as compact JSON with sorted keys.
local function json_text(value)
    if type(value) == "string" then
        return '"' .. value:gsub('[%c"\\]', function(c) return ESCAPES[c] or ("\\u%04x"):format(c:byte()) end) .. '"'
    elseif type(value) ~= "table" then
        return tostring(value)
    end
    local parts = {}
    if is_list(value) then
        for i, item in ipairs(value) do parts[i] = json_text(item) end
        return "[" .. table.concat(parts, ",") .. "]"
    end
    for _, key in ipairs(sorted_keys(value)) do
        parts[#parts + 1] = json_text(tostring(key)) .. ":" .. json_text(value[key])
    end
    return "{" .. table.concat(parts, ",") .. "}"
end

--- Formats one value for a CSV cell. A list of strings or seats is joined with spaces. Any other table is encoded as
--- JSON.
local function csv_value(context, key, value)
    if type(value) ~= "table" then return cell(context, key, value) end
    if not is_list(value) then return json_text(value) end
    for _, item in ipairs(value) do
        if type(item) == "table" and not declared_types.is_place(item) then return json_text(value) end
    end
    return cell(context, key, value)
end

--- Formats the field `name` of a row. If that field is missing and `name` ends in "_decimal", the value is computed.
--- For example, "price_decimal" gives 12.50 if the row's `price` is 1250 cents.
local function csv_field(context, row, name)
    local amount_field = row[name] == nil and tostring(name):match "^(.+)_decimal$"
    return amount_field and amounts.decimal(row, amount_field) or csv_value(context, name, row[name])
end

--- Converts a response of the `seats` command to rows. Each seat gets one row. A standing area gets up to four rows,
--- which count its free, held and booked tickets.
local function seat_rows(value)
    local rows, columns = {}, { "event", "index", "seat", "status", "count" }
    local function add(row)
        row.event, row.index = value.event, value.index
        row.count = row.count or 1
        rows[#rows + 1] = row
    end
    if value.rows then columns = { "event", "index", "section", "row", "seat", "status", "count", "category" } end
    for _, row in ipairs(value.rows or {}) do
        for _, seat in ipairs(row.seats) do
            add { section = row.section, row = row.row, seat = seat.seat, status = seat.status,
                category = seat.category }
        end
    end
    -- Without --full, the response has no `rows`, and lists only the occupied seats in `taken`.
    if not value.rows then
        for _, name in ipairs(sorted_keys(value.taken or {})) do add { seat = name, status = value.taken[name] } end
    end
    for _, area in ipairs(value.areas or {}) do
        local held, booked, blocked = area.held or 0, area.booked or 0, area.blocked or 0
        local counts = { free = area.capacity - held - booked - blocked, held = held, booked = booked,
            blocked = blocked }
        for _, status in ipairs(COUNTS) do
            if (counts[status] or 0) > 0 then
                add { seat = area.area, status = status, count = counts[status], category = area.category }
            end
        end
    end
    return rows, columns
end

--- Returns the orders of a response, with the response's other fields copied into each.
local function order_rows(value)
    local rows = {}
    if type(value.orders[1]) ~= "table" then return value.orders end -- The list is empty or has only IDs.
    for i, order in ipairs(value.orders) do
        rows[i] = beside_orders(value)
        for key, item in pairs(order) do rows[i][key] = item end
    end
    return rows
end

--- Converts a response of `prices` to one row for each price and each charge, such as a fee. A charge's `text` field
--- goes into the column "charge". Returns the rows and the column names.
local function price_rows(value)
    local rows = {}
    for _, list in ipairs { value.prices, value.charges } do
        for _, price_or_charge in ipairs(list) do
            local row = { event = value.event, currency = value.currency }
            for key, field_value in pairs(price_or_charge) do
                local column = key == "text" and "charge" or key
                row[column] = field_value
            end
            rows[#rows + 1] = row
        end
    end
    return rows,
        { "event", "category", "type", "charge", "price", "currency", "percent", "per", "included", "refundable",
            "price_decimal" }
end

--- Returns the columns, followed by `price_decimal` if they have a price and its currency but not that column.
local function with_decimal_price(columns)
    local has = {}
    for _, name in ipairs(columns) do has[name] = true end
    if not (has.price and has.currency) or has.price_decimal then return columns end
    local extended = table.move(columns, 1, #columns, 1, {})
    extended[#extended + 1] = "price_decimal"
    return extended
end

local function view_text(lines, header)
    local texts = {}
    for i = header == false and 2 or 1, #lines do
        for j, text in ipairs(lines[i]) do lines[i][j] = csv_cell(text) end
        texts[#texts + 1] = table.concat(lines[i], ",")
    end
    return table.concat(texts, "\n")
end

--- Returns the names and texts of the columns that follow all others, because programs read columns by position.
---@return { name: string, text: string }[]
local function last_columns(context, value, settlement)
    local last = declared.first("csv_last", context, value) or {}
    for _, column in ipairs(last) do column.text = column.text or json_text(column.value) end
    -- Any command can have a settlement, so outside a dry run the column would come and go.
    if settlement and value.dry_run then last[#last + 1] = { name = "settlement", text = json_text(settlement) } end
    return last
end

--- Formats a response as CSV. If `header` is false, the header is omitted. For a truncated list, the second result is a
--- note with the command that continues it.
---@return string text, string? note
local function as_csv(context, value, columns, header)
    local view, next_page = declared.first("csv_lines", context, value)
    if view then return view_text(view, header), next_page and "more: " .. next_page end
    local settlement
    value, settlement = settlement_text.split(value)
    local last = last_columns(context, value, settlement)
    if answer_rows.is_seat_map(value) then
        value, columns = seat_rows(value)
    elseif answer_rows.is_price_list(value) then
        value, columns = price_rows(value)
    elseif type(value) == "table" and value.orders and is_list(value.orders) then
        value = order_rows(value)
    end
    -- A truncated list ends with a marker row that holds the command for the next page. Split that row off.
    local rows, next_command = answer_rows.rest_of(is_list(value) and value or { value })
    -- Some commands have a predefined list of CSV columns. A non-empty `columns` overrides that list.
    local fixed_columns = csv_columns.of(context.command, rows[1])
    local note = next_command and "more: " .. next_command
    local has_columns = fixed_columns or (columns and #columns > 0)
    -- A list of plain values is printed with one value per line and no header.
    if type(rows[1]) ~= "table" and not has_columns then
        local lines = {}
        for i, item in ipairs(rows) do lines[i] = csv_cell(cell(context, "", item)) end
        return table.concat(lines, "\n"), note
    end
    rows = answer_rows.with_event(rows) -- Adds an `event` field to each order that is for a single event.
    local uses_fixed_columns = fixed_columns ~= nil and #(columns or {}) == 0
    -- Choose the final columns, and replace the column `counts` with one column for each seat status.
    rows, columns = answer_rows.expand_counts(rows, columns_of(rows, columns, fixed_columns), uses_fixed_columns)
    columns = with_decimal_price(columns)
    local extended_rows, extended_columns = declared.first("csv_rows", rows, columns)
    rows, columns = extended_rows or rows, extended_columns or columns
    local function format_line(text_of_column, member)
        local parts = {}
        for j, name in ipairs(columns) do parts[j] = csv_cell(text_of_column(name)) end
        for _, column in ipairs(last) do parts[#parts + 1] = csv_cell(column[member]) end
        return table.concat(parts, ",")
    end
    local lines = {}
    if header ~= false then lines[1] = format_line(function(name) return name end, "name") end
    for _, row in ipairs(rows) do
        lines[#lines + 1] = format_line(function(name) return csv_field(context, row, name) end, "text")
    end
    return table.concat(lines, "\n"), note
end

--- Formats exactly these columns.
---@param rows table[]
---@param names string[]
---@return string
function M.of_columns(context, rows, names)
    local lines = { { table.unpack(names) } }
    for i, row in ipairs(rows) do
        lines[i + 1] = {}
        for j, name in ipairs(names) do lines[i + 1][j] = csv_field(context, row, name) end
    end
    return view_text(lines)
end

M.cell, M.text = csv_cell, as_csv

return M
