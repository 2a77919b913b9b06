--- Lets a person type an amount as a terminal shows it, such as 5.00. A node takes only minor units, so the client
--- converts the word. The currency comes from the line's other arguments, through their kinds.
local json = require("base.host").json
local kinds = require "base.argument_kinds"
local money = require "usher.money"
local program = require "console.program"
local request_words = require "base.request_words"

local M = {}

local USUAL_PLACES = 2

--- Runs a command that only reads, and returns its JSON or raises a Problem.
---@alias AmountLookup { call: fun(self: any, words: string[]): string }

--- Returns the minor units of a decimal word, and its number of decimal places. Returns nil for any other word.
---@param text string
---@param places integer Missing decimal places up to this number count as zeros.
---@return string? minor_units, integer? places
local function minor_units(text, places)
    local sign, whole, fraction = text:match "^(%-?)(%d+)%.(%d+)$"
    if not sign then return nil end
    local digits = (whole .. fraction .. ("0"):rep(places - #fraction)):gsub("^0+(%d)", "%1")
    return sign .. digits, #fraction
end

local function label_of(value) return value.option or value.argument.name end

--- Returns the text before the amount in a value, and the amount. Returns nil if the value has none.
---@param value RequestValue
---@return string? before, string? amount
local function split(value)
    if not value.argument then return nil end
    if value.argument.type == "money" then return "", value.text end
    local separator = kinds.amount_after(value.argument)
    local at = separator and value.text:find(separator, 1, true)
    if not at then return nil end
    return value.text:sub(1, at), value.text:sub(at + 1)
end

--- Returns the one currency of a request. Otherwise returns nil, and the Problem of a failed lookup if there is one.
---@param values RequestValue[]
---@param lookup AmountLookup
---@return string? currency, Problem? problem
local function currency_of(values, lookup)
    for _, value in ipairs(values) do
        if value.argument and kinds.of(value.argument) == "currency" then return value.text:upper() end
    end
    local currency, failure
    local function call(...)
        local text, problem = program.try(lookup.call, lookup, { ... })
        if text then return json.decode(text) end
        if problem.code ~= "NOPERM" then failure = failure or problem end
    end
    for _, value in ipairs(values) do
        local found = value.argument and kinds.currency(value.argument, call, value.text)
        if found and currency and found ~= currency then return nil end
        currency = currency or found
    end
    if currency then return currency end
    return nil, failure
end

--- Returns a decimal word in minor units, and any other word as it is. Raises a Problem unless the word has exactly
--- the decimal places of a known currency.
---@param label string What the error calls the value, such as "--price".
---@param text string
---@param currency? string
---@return string
function M.word(label, text, currency)
    local places = currency and money.exponent(currency) or USUAL_PLACES
    local number, typed_places = minor_units(text, places)
    if not number then return text end
    if not currency then
        program.fail("BADARG", ("%s: %s has no known currency, so it must be in minor units"):format(label, text),
            ("write %s"):format(number))
    end
    if typed_places == places then return number end
    local example = typed_places < places and math.tointeger(tonumber(number)) or 1250
    local hint = places == 0 and "write a whole number"
        or ("write it like %s, or %d in minor units"):format(money.decimal(example, currency), example)
    return program.fail("BADARG", ("%s: an amount in %s has %d decimal places, and %s has %d")
        :format(label, currency, places, text, typed_places), hint)
end

--- Tells whether a text may have a decimal amount. Only then is `convert` worth a command's definition.
---@param text string
---@return boolean
function M.may_have(text) return text:find "[%s=]%-?%d+%.%d+%f[%s\0]" ~= nil end

--- Converts the decimal amounts of a command to minor units, or raises a Problem.
---@param definition table The command, as `commands` lists it.
---@param words string[]
---@param lookup AmountLookup
---@param is_literal fun(position: integer): boolean Whether a person has typed the word, which is no value or file.
---@return table<integer, string> words The new words, by position.
function M.convert(definition, words, lookup, is_literal)
    local values, changed = request_words.values(definition, words), {}
    local currency, problem
    for _, value in ipairs(values) do
        local before, amount = split(value)
        if amount and minor_units(amount, 0) and is_literal(value.position) then
            if not currency then currency, problem = currency_of(values, lookup) end
            if problem then error(problem) end
            changed[value.position] = value.prefix .. before .. M.word(label_of(value), amount, currency)
        end
    end
    return changed
end

--- Returns a note with the amounts of a write in full, so that a person sees that 5 has meant 0.05 EUR. Returns nil
--- without an amount or a currency.
---@param definition table
---@param words string[] As they were sent.
---@param lookup AmountLookup
---@return string?
function M.note(definition, words, lookup)
    if definition.read then return nil end
    local values, parts, currency = request_words.values(definition, words), {}, nil
    for _, value in ipairs(values) do
        local before, text = split(value)
        local amount = text and program.integer(text)
        if amount then
            currency = currency or currency_of(values, lookup)
            if not currency then return nil end
            local label = before ~= "" and before:sub(1, -2) or label_of(value)
            parts[#parts + 1] = ("%s is %s"):format(label, money.format(amount, currency))
        end
    end
    return parts[1] and "note: " .. table.concat(parts, ", and ")
end

return M
