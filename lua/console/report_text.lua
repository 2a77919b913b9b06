--- Lays out the responses that do not fit the general tables: a bill, and a report that is wider than the terminal.
local answer_rows = require "console.answer_rows"
local csv = require "console.csv"
local money = require "usher.money"
local width_of = require("console.text_width").of

local LINE_COLUMNS = { "kind", "text", "event", "seat", "type", "count", "net", "tax", "gross", "note" }
local LINE_CSV_COLUMNS = { "order", "entry", "kind", "text", "event", "seat", "category", "type", "item", "source",
    "count", "currency", "net", "tax", "gross", "taxes", "note" }

local function tax_name(tax) return tax.percent and ("%s %s%%"):format(tax.name, tax.percent) or tax.name end

local function line_rows(bill, decimal)
    local rows = {}
    for i, line in ipairs(bill.lines) do
        local row, taxes, notes = { order = bill.order, currency = bill.currency }, {}, {}
        for name, value in pairs(line) do row[name] = value end
        for k, tax in ipairs(line.taxes) do taxes[k] = tax_name(tax) .. ": " .. decimal(tax.amount) end
        for _, flag in ipairs { "credit", "kept", "liability", "opening" } do
            notes[#notes + 1] = line[flag] and flag or nil
        end
        row.net, row.tax, row.gross = decimal(line.net), decimal(line.gross - line.net), decimal(line.gross)
        row.taxes, row.note, rows[i] = table.concat(taxes, "; "), table.concat(notes, " "), row
    end
    return rows
end

local function bill_text(context, bill, grid)
    local function decimal(amount) return money.decimal(amount, bill.currency) end
    local rows = line_rows(bill, decimal)
    if context.format == "csv" then return csv.text(context, rows, LINE_CSV_COLUMNS) end
    rows[#rows + 1] = { kind = "total", net = decimal(bill.net), tax = decimal(bill.tax), gross = decimal(bill.gross),
        note = bill.currency }
    local taxes = {}
    for i, tax in ipairs(bill.taxes) do
        taxes[i] = { tax = tax_name(tax), base = decimal(tax.base), amount = decimal(tax.amount) }
    end
    return grid(context, rows, LINE_COLUMNS)
        .. (taxes[1] and "\n\n" .. grid(context, taxes, { "tax", "base", "amount" }) or "")
end

--- Returns the width of a column with the gap after it, or 0 if it is empty.
local function column_width(context, rows, name)
    local widest = 0
    for _, row in ipairs(rows) do widest = math.max(widest, width_of(answer_rows.cell(context, name, row[name]))) end
    return widest > 0 and math.max(widest, #name) + 2 or 0
end

--- Divides a report into tables that fit the terminal. Each repeats the columns before the first amount.
local function report_tables(context, response, columns, amounts, grid)
    local rows, next_command = answer_rows.rest_of(response)
    local is_amount, labels, labels_width = {}, {}, 0
    for _, name in ipairs(amounts) do is_amount[name] = true end
    while columns[#labels + 1] and not is_amount[columns[#labels + 1]] do
        labels[#labels + 1] = columns[#labels + 1]
        labels_width = labels_width + column_width(context, rows, labels[#labels])
    end
    local parts, used = {}, math.huge
    for i = #labels + 1, #columns do
        local needed = column_width(context, rows, columns[i])
        if needed > 0 and used + needed - 2 > context.width then
            parts[#parts + 1], used = table.move(labels, 1, #labels, 1, {}), labels_width
            if used + needed - 2 > context.width and columns[i] ~= "note" then return nil end
        end
        if needed > 0 then table.insert(parts[#parts], columns[i]) end
        used = used + needed
    end
    local tables = {}
    for i, part in ipairs(parts) do tables[i] = grid(context, rows, part) end
    return table.concat(tables, "\n\n") .. (next_command and "\nmore: " .. next_command or "")
end

---@param context { format: string, width: integer, piped: boolean, command: string? }
---@param value any The response. A report's amounts are already decimal text.
---@param columns string[]
---@param grid fun(context: table, rows: table[], columns: string[]): string Formats one table.
---@return string? text Nil for any other response.
return function(context, value, columns, grid)
    local command = (context.command or ""):lower():gsub("^usher:", "")
    if type(value) ~= "table" then return nil end
    -- A policy can replace these commands, so the response's fields are checked too.
    if command == "bill" and type(value.lines) == "table" and type(value.taxes) == "table" and value.gross then
        return bill_text(context, value, grid)
    end
    local is_report = (command == "sales" or command == "tax") and type(value[1]) == "table" and value[1].zone
    if is_report and context.format == "table" and not context.piped and columns and columns[1] then
        return report_tables(context, value, columns, require("node.report_amounts")[command], grid)
    end
end
