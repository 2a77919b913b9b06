-- Adds up the lines of a bill to the rows of a document. The sum of each tax stays, so documents and reports agree.
local money = require "usher.money"

local M = {}

---@class InvoiceTax
---@field name string
---@field percent? number
---@field base integer
---@field amount integer
---@field included? boolean It is not stored.

--- As a BillLine, but for all tickets of one event, category and type, or all shares of one charge.
---@class InvoiceRow
---@field kind string
---@field text? string
---@field event? string
---@field category? string
---@field type? string
---@field liability? boolean
---@field count integer It is 0 for fees and discounts.
---@field net integer
---@field gross integer
---@field taxes InvoiceTax[]

local function tax_key(tax) return ("\0%s\0%g"):format(tax.name, tax.percent or -1) end

local function is_empty(row)
    for _, tax in ipairs(row.taxes) do
        if tax.base ~= 0 or tax.amount ~= 0 then return false end
    end
    return row.count == 0 and row.net == 0
end

--- Leaves out what cancels itself, such as a move to a seat of the same kind and price. Tickets come first.
---@param lines (BillLine|InvoiceRow)[]
---@param sign 1|-1
---@param is_brief? boolean Whether the tickets of all events, categories and types share a row.
---@return InvoiceRow[]
function M.group(lines, sign, is_brief)
    local all, by_key, rows = {}, {}, {}
    for _, line in ipairs(lines) do
        local kind, ticket = line.kind, line.kind == "ticket" and not is_brief and line or {}
        local key = ("%s\0%s\0%s\0%s\0%s\0%s"):format(kind, line.text, ticket.event, ticket.category, ticket.type,
            line.liability)
        for _, tax in ipairs(line.taxes) do key = key .. tax_key(tax) end
        local row = by_key[key]
        if not row then
            row = { kind = kind, text = line.text, event = ticket.event, category = ticket.category, type = ticket.type,
                liability = line.liability, count = 0, net = 0, gross = 0, taxes = json.list {} }
            by_key[key], all[#all + 1] = row, row
        end
        if kind == "ticket" or kind == "item" then row.count = row.count + sign * line.count end
        row.net, row.gross = row.net + sign * line.net, row.gross + sign * line.gross
        for i, tax in ipairs(line.taxes) do
            local sum = row.taxes[i]
                or { name = tax.name, percent = tax.percent, included = tax.included, base = 0, amount = 0 }
            row.taxes[i], sum.base, sum.amount = sum, sum.base + sign * tax.base, sum.amount + sign * tax.amount
        end
    end
    for _, wants_tickets in ipairs { true, false } do
        for _, row in ipairs(all) do
            if (row.kind == "ticket") == wants_tickets and not is_empty(row) then rows[#rows + 1] = row end
        end
    end
    return rows
end

--- Returns by how many minor units a row's tax exceeds its rate.
local function excess(tax)
    return (100 * tax.amount - tax.base * tax.percent) / (tax.included and 100 + tax.percent or 100)
end

local function add_tax(row, position, amount)
    local tax, net = row.taxes[position], row.net
    tax.amount = tax.amount + amount
    if tax.included then row.net = net - amount else row.gross = row.gross + amount end
    for _, one in ipairs(row.taxes) do
        if tax.included and one.included then one.base = one.base - amount end
    end
end

--- Moves a tax from the rows that have too much of it to those that have too little.
local function even_out(rows, position)
    while true do
        local high, low, most, least = nil, nil, 0, 0
        for _, row in ipairs(rows) do
            local amount = excess(row.taxes[position])
            if amount > most then high, most = row, amount elseif amount < least then low, least = row, amount end
        end
        if not (high and low) or most - least < 1.001 then return end
        local amount = math.max(1, math.floor(math.min(most, -least)))
        add_tax(high, position, -amount)
        add_tax(low, position, amount)
    end
end

--- Turns the discount of each free ticket into a credit of that ticket, so that the two cancel out.
local function without_free_tickets(lines)
    local list = {}
    for i, line in ipairs(lines) do
        list[i] = line.text == "Free ticket" and line.kind == "discount" and money.is_from_staff(line)
            and { kind = "ticket", event = line.event, category = line.category, type = line.type,
                count = -line.count, net = line.net, gross = line.gross, taxes = line.taxes } or line
    end
    return list
end

--- Returns the rows for new lines of a bill. A tax is rounded on each ticket's lines, and these errors add up in a row.
--- They cancel out between the rows with the same taxes, so those are evened out.
---@param lines BillLine[]
---@return InvoiceRow[]
function M.of_bill(lines)
    local rows, alike = M.group(without_free_tickets(lines), 1), {}
    for _, row in ipairs(rows) do
        local key = ""
        for _, tax in ipairs(row.taxes) do key = key .. tax_key(tax) .. tostring(tax.included) end
        alike[key] = alike[key] or {}
        table.insert(alike[key], row)
    end
    for _, list in pairs(alike) do
        for position, tax in ipairs(list[1].taxes) do
            if tax.percent then even_out(list, position) end
        end
    end
    return rows
end

---@param rows InvoiceRow[]
---@param field "net"|"gross"
---@return integer
function M.sum(rows, field)
    local sum = 0
    for _, row in ipairs(rows) do sum = sum + row[field] end
    return sum
end

--- Returns the sums for each tax and rate, and the sum of the rows without a tax if there are any.
---@param rows InvoiceRow[]
---@return InvoiceTax[] taxes, integer? untaxed
function M.taxes(rows)
    local taxes, by_key, untaxed = json.list {}, {}, nil
    for _, row in ipairs(rows) do
        if not row.taxes[1] then untaxed = (untaxed or 0) + row.net end
        for _, tax in ipairs(row.taxes) do
            local key = tax_key(tax)
            local sum = by_key[key]
            if not sum then
                sum = { name = tax.name, percent = tax.percent, base = 0, amount = 0 }
                by_key[key], taxes[#taxes + 1] = sum, sum
            end
            sum.base, sum.amount = sum.base + tax.base, sum.amount + tax.amount
        end
    end
    return taxes, untaxed
end

-- ---- The stored form, which has lists of values instead of named fields ----

local TAX_FIELDS = { "name", "base", "amount", "percent" }
local TICKET_FIELDS = { "kind", "count", "net", "gross", "taxes", "event", "category", "type" }
local OTHER_FIELDS = { "kind", "count", "net", "gross", "taxes", "text", "liability" }

local function fields_of(kind) return kind == "ticket" and TICKET_FIELDS or OTHER_FIELDS end

---@param list table[] InvoiceRows, or with `fields` their taxes.
---@param fields? string[]
---@return any[][]
function M.pack(list, fields)
    local packed = json.list {}
    for i, one in ipairs(list) do
        local values = {}
        for j, name in ipairs(fields or fields_of(one.kind)) do
            values[j] = name == "taxes" and M.pack(one.taxes, TAX_FIELDS) or one[name] or false
        end
        while values[#values] == false do values[#values] = nil end
        packed[i] = values
    end
    return packed
end

---@param packed any[][]
---@param fields? string[]
---@return InvoiceRow[]
function M.unpack(packed, fields)
    local list = {}
    for i, values in ipairs(packed) do
        list[i] = {}
        for j, name in ipairs(fields or fields_of(values[1])) do
            list[i][name] = name == "taxes" and M.unpack(values[j], TAX_FIELDS) or values[j] or nil
        end
    end
    return list
end

return M
