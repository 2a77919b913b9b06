--- Lays out a bill, which does not fit the general tables.
local csv = require "console.output.csv"
local money = require "usher.money"

local LINE_COLUMNS = { "kind", "text", "event", "seat", "type", "count", "net", "tax", "gross", "note" }
local LINE_CSV_COLUMNS = { "order", "entry", "kind", "text", "event", "seat", "category", "type", "item", "source",
    "count", "currency", "net", "tax", "gross", "taxes", "note" }

local function tax_name(tax)
    local rate = tax.percent and tax.percent .. "%"
    if not rate or (" " .. tax.name):find(" " .. rate, 1, true) then return tax.name end
    return tax.name .. " " .. rate
end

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

---@param context { format: string, width: integer, piped: boolean, command: string? }
---@param value any The response.
---@param grid Grid Formats one table.
---@return string? text Nil for any other response.
return function(context, value, grid)
    local command = (context.command or ""):lower():gsub("^usher:", "")
    if type(value) ~= "table" then return nil end
    -- A policy can replace the command, so the response's fields are checked too.
    if command == "bill" and type(value.lines) == "table" and type(value.taxes) == "table" and value.gross then
        return bill_text(context, value, grid)
    end
end
