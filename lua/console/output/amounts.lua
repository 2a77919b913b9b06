--- Converts amounts of money from minor units, such as 3500 cents, to decimal text, such as "35.00", for output that
--- people read. This module has no side effects.
local declared_types = require "console.output.declared_types"
local money = require "usher.money"

local M = {}

--- Formats a field of a row in the row's currency. Returns nil if the field is not an integer.
---@param row table
---@param name string
---@return string?
function M.decimal(row, name)
    if math.type(row[name]) ~= "integer" then return nil end
    return money.decimal(row[name], type(row.currency) == "string" and row.currency or nil)
end

--- Copies a response of a report command, and converts its amounts to decimal form. Returns nil for any
--- other response. A policy can replace those commands, so the response's fields are checked too.
---@param command string? The first word of the command line.
---@param rows any The response.
---@return table[]?
function M.report(command, rows)
    local first = type(rows) == "table" and rows[1]
    -- The rows of the built-in reports have the field `zone`, and some of their amounts.
    if type(first) ~= "table" or not first.zone then return nil end
    local names, has_amount = require("node.report_amounts")[(command or ""):lower():gsub("^usher:", "")], false
    for _, name in ipairs(names or {}) do has_amount = has_amount or first[name] ~= nil end
    if not has_amount then return nil end
    local copies = {}
    for i, row in ipairs(rows) do
        copies[i] = {}
        for name, value in pairs(row) do copies[i][name] = value end
        for _, name in ipairs(names) do copies[i][name] = M.decimal(row, name) end
    end
    return copies
end

local function with_decimals(value, expression, currency)
    if type(value) ~= "table" then
        local is_amount = currency and expression:find "^money%f[^%w]" and not expression:find "integer"
        return is_amount and math.type(value) == "integer" and money.decimal(value, currency) or value
    end
    if declared_types.is_stored(value) then return value end
    if type(value.currency) == "string" then currency = value.currency end
    local copy, of_members = {}, expression:match "^table<[^,]*, *(.*)>$"
    for key, member in pairs(value) do
        local inner = of_members or type(key) == "number" and expression or declared_types.fields_of(expression)[key]
        copy[key] = inner and with_decimals(member, inner, currency) or member
    end
    return copy
end

local function has_currency(value)
    if type(value) ~= "table" then return false end
    for key, member in pairs(value) do
        if key == "currency" and type(member) == "string" or has_currency(member) then return true end
    end
    return false
end

--- For a table at a terminal, copies a response with decimals in the fields whose declared type is `money`. An amount
--- without a currency stays in minor units.
---@param context RenderContext
---@param value table
---@return table
function M.for_terminal(context, value)
    local response = context.response
    if context.piped or context.format ~= "table" or not response or not has_currency(value) then return value end
    return with_decimals(value, response, nil) --[[@as table]]
end

return M
