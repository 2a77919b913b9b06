--- Compares the values of a list's rows, for --sort and --filter. A filter's value is read as a terminal shows it.
local answer_rows = require "console.output.answer_rows"
local declared_types = require "console.output.declared_types"
local fold = require("base.codecs").fold
local named_columns = require "console.output.named_columns"
local natural_order = require "console.output.natural_order"
local program = require "console.program"

local M = {}

--- What is known about the rows of a list.
---@class ListFacts
---@field command string
---@field row_type? string A type expression.
---@field currency? string That of the response, for rows that have none.
---@field day fun(word: string): integer, integer Returns the start of a day at the venue, and that of the next, in ms.
---@field notes string[] The tests add what a person should know about how a value was read.

local SIGNS = { ["="] = { [0] = true }, ["!="] = { [-1] = true, [1] = true }, ["<"] = { [-1] = true },
    ["<="] = { [-1] = true, [0] = true }, [">"] = { [1] = true }, [">="] = { [0] = true, [1] = true } }

local function text_of(value) return answer_rows.cell({ piped = true }, "", value) end

local function sign_of(a, b)
    if a == b then return 0 end
    return a < b and -1 or 1
end

local function events_of(order)
    local events = {}
    for _, seat in ipairs(order.seats) do events[#events + 1] = type(seat) == "table" and seat.event or nil end
    return events
end

--- Returns a row's value in a column, or nil if the cell is empty. A count includes the standing places, which a
--- terminal shows in the same cell. An order has the events of all its seats.
---@param row table
---@param column string
---@return any
function M.value_of(row, column)
    local value = named_columns.value_of(row, column)
    if value == nil and column == "event" and row.order and type(row.seats) == "table" then value = events_of(row) end
    local standing = type(row.area_counts) == "table" and row.area_counts[column]
    if math.type(value) and math.type(standing) then return value + standing end
    if value == "" or type(value) == "table" and next(value) == nil then return nil end
    return value
end

--- Returns a number or a text by which a value sorts, or nil.
---@param value any
---@return number|string|nil
function M.sort_key(value)
    if value == nil or type(value) == "number" then return value end
    return natural_order.key(text_of(value))
end

local function refuse(filter, expected)
    program.fail("BADARG", ("--filter: `%s` is not %s, which `%s` needs"):format(filter.value, expected, filter.column))
end

--- Returns the period that a day or a time stands for. A time is as exact as it is written.
local function period_of(filter, facts)
    local text = filter.value
    if require("base.days").is_day(text) then return facts.day(text) end
    local number = program.integer(text)
    if number then return number, number + 1 end
    local seconds, _, ms = require("base.calendar").parse(text)
    if not seconds then refuse(filter, "a day like today or 2026-05-01, or a time like 2026-05-01T18:00+02:00") end
    local from_ms = seconds * 1000 + (ms or 0)
    if ms then return from_ms, from_ms + 1 end
    return from_ms, from_ms + (text:find "[T ]%d%d:%d%d:%d%d" and 1000 or 60000)
end

local function time_comparison(filter, facts)
    local from_ms, to_ms = period_of(filter, facts)
    return function(ms)
        if ms < from_ms then return -1 end
        return ms < to_ms and 0 or 1
    end
end

local function decimal_of(text) return text:find "^%-?%d+%.?%d*$" and tonumber(text) or nil end

--- Returns a filter's value in minor units. A whole number looks like the decimals beside it, so it gets a note.
local function amount_in(currency, filter, facts)
    local money, whole = require "usher.money", program.integer(filter.value)
    if currency and whole and whole ~= 0 and money.exponent(currency) > 0 then
        table.insert(facts.notes, ("note: --filter %s%s%s means %s; a whole number is in minor units")
            :format(filter.column, filter.comparison, filter.value, money.format(whole, currency)))
    end
    return tonumber(require("console.typed_amounts").word("--filter " .. filter.column, filter.value, currency))
end

local function amount_comparison(filter, facts)
    local typed, by_currency = decimal_of(filter.value) or refuse(filter, "an amount"), {}
    return function(amount, row)
        if amount == 0 then return sign_of(0, typed) end -- What costs nothing often has no currency.
        local currency = type(row.currency) == "string" and row.currency or facts.currency
        by_currency[currency or ""] = by_currency[currency or ""] or amount_in(currency, filter, facts)
        return sign_of(amount, by_currency[currency or ""])
    end
end

--- Returns the function that compares a number with the filter's value, or nil if numbers count as text.
local function number_comparison(filter, facts, kind)
    if kind == "time" then return time_comparison(filter, facts) end
    if kind == "money" then return amount_comparison(filter, facts) end
    local typed = decimal_of(filter.value)
    if typed then return function(number) return sign_of(number, typed) end end
    if kind == "integer" or kind == "number" then refuse(filter, "a number") end
    if answer_rows.is_time(facts, filter.column) then return time_comparison(filter, facts) end
end

local function check_choice(filter, choices)
    if require("base.collections").contains(choices, filter.value) then return end
    refuse(filter, "one of " .. table.concat(choices, ", "))
end

local function containing(filter)
    local part = fold(filter.value)
    return function(row)
        local text = text_of(M.value_of(row, filter.column))
        return fold(text):find(part, 1, true) ~= nil or text:find(filter.value, 1, true) ~= nil
    end
end

--- Returns the test of a filter. It, and the test, raise a Problem if the value does not suit the column.
---@param filter ListFilter
---@param facts ListFacts
---@return fun(row: table): boolean
function M.test_of(filter, facts)
    local column, comparison = filter.column, filter.comparison
    if comparison == "~" then return containing(filter) end
    if filter.value == "" then
        return function(row) return (M.value_of(row, column) == nil) == (comparison == "=") end
    end
    local expression = facts.row_type and declared_types.column_type(facts.row_type, column) or ""
    local is_equality, choices = comparison == "=" or comparison == "!=", declared_types.choices_of(expression)
    if expression == "boolean" then choices = { "true", "false" } end
    if is_equality and choices then check_choice(filter, choices) end
    local compare_number = number_comparison(filter, facts, expression:match "^%l+")
    local key = natural_order.key(filter.value)

    local function sign_for(value, row)
        if type(value) == "number" and compare_number then return compare_number(value, row) end
        if not is_equality then return sign_of(natural_order.key(text_of(value)), key) end
        for _, item in ipairs(type(value) == "table" and value or {}) do -- A list equals each of its items.
            local is_seat = declared_types.is_place(item) and item.seat == filter.value
            if is_seat or text_of(item) == filter.value then return 0 end
        end
        return text_of(value) == filter.value and 0 or 1
    end
    return function(row)
        local value = M.value_of(row, column)
        if value == nil and filter.value == "false" then value = false end -- Responses omit a flag that is not set.
        if value == nil then return comparison == "!=" end
        return SIGNS[comparison][sign_for(value, row)] == true
    end
end

return M
