--- Reads amounts of money as spreadsheets show them, with a currency's sign and thousands separators.
local money = require "usher.money"
local report = require "base.cells.report"

local M = {}

local TEXT_BYTES_MAX = 64

--- The currencies that a sign can stand for.
local SIGNS = { ["€"] = "EUR", ["£"] = "GBP EGP", ["¥"] = "JPY CNY", ["₹"] = "INR", ["₩"] = "KRW", ["₪"] = "ILS",
    ["$"] = "USD CAD AUD NZD SGD HKD MXN ARS CLP COP TWD", ["US$"] = "USD", ["CA$"] = "CAD", ["A$"] = "AUD",
    ["R$"] = "BRL", ["zł"] = "PLN", ["Kč"] = "CZK", Ft = "HUF", Fr = "CHF", kr = "SEK NOK DKK ISK" }

local function names_currency(sign, currency)
    local codes = SIGNS[sign:gsub("%.$", "")] or ""
    return sign == "" or currency ~= "" and (sign:upper() == currency or codes:find(currency, 1, true) ~= nil)
end

--- Returns a number without its thousands separators, or nil if it has none or they are misplaced. "1,200" and "1.200"
--- could be decimal numbers, except in a currency without decimal places.
local function ungrouped(number, has_places)
    local head, separator, tail = number:match "^([1-9]%d?%d?)([., '])(.*)$"
    if not head then return nil end
    local digits, groups = head, 0
    tail = separator .. tail
    while tail:sub(1, 1) == separator and tail:find "^.%d%d%d%f[%D]" do
        digits, tail, groups = digits .. tail:sub(2, 4), tail:sub(5), groups + 1
    end
    local is_ambiguous = groups == 1 and tail == "" and has_places and separator:find "[.,]"
    if groups == 0 or is_ambiguous or tail:sub(1, 1) == separator then return nil end
    return digits .. tail
end

--- Converts text such as "$1,235.50" or "1.235,50 €" to minor units. A currency's sign or code must match `currency`.
---@param text string
---@param currency? string
---@return integer? amount
---@return string? message Why the text was rejected.
function M.read(text, currency)
    local plain = money.parse(text, currency)
    if plain then return plain end
    currency = currency or ""
    local spaced = #text <= TEXT_BYTES_MAX and text:gsub("\u{a0}", " "):gsub("\u{202f}", " "):gsub("’", "'") or ""
    local before, number, after = spaced:gsub("(%d)[.,]%-+", "%1"):match "^(%D*)(%d[%d., ']-)(%D*)$" -- "20,-" is 20.
    local sign, minus_signs = ((before or "") .. (after or "")):gsub("%s", ""):gsub("%-", "")
    if number and sign:find "[%a$\128-\255]" and not names_currency(sign, currency) then
        return nil, ("%s is not an amount in the event's currency (%s)")
            :format(report.quote(text), currency ~= "" and currency or "none")
    end
    local amount
    if number and minus_signs <= 1 and names_currency(sign, currency) then
        number = ungrouped(number, currency == "" or money.exponent(currency) > 0) or number
        -- Databases write four decimal places. Three could be a group of thousands.
        amount = money.parse(number, currency) or money.parse(number:match "^(%d+[.,]%d%d)000*$" or "", currency)
            or money.parse(number:match "^(%d+)[.,]00?$" or "", currency)
    end
    if amount then return minus_signs == 1 and -amount or amount end
    return nil, ("%s is not a clear amount; write it like %s")
        :format(report.quote(text), money.decimal(123456, currency))
end

return M
