--- The module `usher.money` converts amounts to and from text, and divides them without losing a cent. Every amount in
--- Usher is an integer in the currency's minor unit (such as cents), as ISO 4217 defines it.
---
---     local money = require "usher.money"
---     local text = money.decimal(450000, "HUF") -- "4500.00"
local exponents = require "base.currencies"
local formats = require "base.formats"
local labels = require "base.labels"
local line_sources = require "base.line_sources"
local payment_methods = require "base.payment_methods"

local M = {}

--- Returns the number of decimal places of a currency: 2 for EUR, 0 for JPY, 3 for KWD. A code that ISO 4217 does not
--- list is assumed to have two decimal places. Without a currency, amounts are plain numbers and the result is 0.
---@param currency? string An ISO 4217 code, in capital letters.
---@return integer places The number of decimal places.
function M.exponent(currency)
    if currency == nil or currency == "" then return 0 end
    return exponents[currency] or 2
end

--- Formats an amount as a decimal number without thousands separators. For example, 3500 euro cents become "35.00".
---@param amount integer The amount in minor units.
---@param currency? string An ISO 4217 code, in capital letters.
---@return string text The formatted amount, without a currency symbol.
function M.decimal(amount, currency)
    local places = M.exponent(currency)
    -- The precision pads with zeros, so that at least one digit comes before the decimal point.
    local digits = ("%." .. places + 1 .. "d"):format(amount)
    if places == 0 then return digits end
    return digits:sub(1, -places - 1) .. "." .. digits:sub(-places)
end

--- Formats an amount with its currency's code, such as "35.00 EUR".
---@param amount integer The amount in minor units.
---@param currency? string An ISO 4217 code, in capital letters.
---@return string text The formatted amount.
function M.format(amount, currency)
    local has_currency = (currency or "") ~= ""
    return M.decimal(amount, currency) .. (has_currency and " " .. currency or "")
end

local SIGNS = { EUR = "€", GBP = "£", USD = "US$", CAD = "CA$", AUD = "A$", NZD = "NZ$", JPY = "¥", INR = "₹" }

--- Returns the sign of a currency, such as "€".
---@param currency? string An ISO 4217 code, in capital letters.
---@param language? string A tag such as "pl", whose translation may have a sign of its own.
---@return string|nil sign The sign, or nil if Usher knows none.
function M.sign(currency, language)
    for code, sign in labels.say(formats.signs, language):gmatch "(%u%u%u) +([^, ]+)" do
        if code == currency then return sign end
    end
    return SIGNS[currency]
end

--- Formats an amount for a buyer, such as "€35.00" or "35,00 €". A currency without a sign keeps its code.
---@param amount integer The amount in minor units.
---@param currency? string An ISO 4217 code, in capital letters.
---@param language? string A tag such as "de-AT". A language that the shop does not have gets the English form.
---@return string text The formatted amount.
function M.localized(amount, currency, language)
    local sign, mark = M.sign(currency, language), { ["."] = labels.say(formats.decimal_mark, language) }
    if not sign then return (M.format(amount, currency):gsub("%.", mark)) end
    local minus, number = M.decimal(amount, currency):match "^(%-?)(.*)"
    return minus .. labels.say(formats.amount, language, { sign = sign, number = number:gsub("%.", mark) })
end

--- Formats an IBAN in groups of four characters, as it is printed.
---@param iban string The IBAN, with or without spaces.
---@return string text The formatted IBAN.
function M.iban(iban) return (iban:gsub(" ", ""):gsub("%w%w%w%w", "%0 "):gsub(" $", "")) end

--- Parses an amount in major units, such as "35", "35.5" or "35,50". It rejects thousands separators, because "1,200"
--- means different amounts in different countries.
---@param text string The amount, without a currency symbol.
---@param currency? string An ISO 4217 code, in capital letters.
---@return integer|nil amount The amount in minor units, or nil if the text is not an amount in this currency.
---@return string? message The error message.
---@return string? code `BADARG`.
function M.parse(text, currency)
    local places = M.exponent(currency)
    -- Trim the text. Text of more than 64 bytes, or with a space inside, becomes "" and is rejected below.
    local number = #text <= 64 and text:match "^%s*(%S+)%s*$" or ""
    local sign, whole, fraction = number:match "^(%-?)(%d+)[.,](%d+)$"
    -- Otherwise try a whole number. The last capture of this pattern is always empty, so `fraction` becomes "".
    if not sign then sign, whole, fraction = number:match "^(%-?)(%d+)(%d*)$" end
    -- Reject text that is not a number, has too many decimal places, or needs more than 15 digits in minor units. Also
    -- reject a comma followed by exactly three digits, because that comma could be a thousands separator.
    if not sign or #fraction > places or #whole + places > 15 or number:find ",%d%d%d$" then
        return nil, ("`%s` is not an amount; write it like %s, without a symbol or thousands separators")
            :format(text:sub(1, 64), M.decimal(123456, currency)), "BADARG"
    end
    return math.tointeger(tonumber(sign .. whole .. fraction .. ("0"):rep(places - #fraction)))
end

--- Parses a tax rate as people type it, such as "7", "8.1" or "5,5 %".
---@param text string The rate, from 0 to 100 and with up to three decimal places.
---@return number|nil percent The percentage, or nil if the text is not one.
---@return string? message The error message.
---@return string? code `BADARG`.
function M.parse_rate(text)
    local number = #text <= 64 and text:gsub("\u{a0}", " "):gsub(",", "."):match "^%s*(%d*%.?%d?%d?%d?)%s*%%?%s*$"
    local percent = number and tonumber(number)
    if percent and percent <= 100 then return percent end
    return nil, "the tax must be a percentage such as 7 or 8.1", "BADARG"
end

--- Divides an amount in proportion to weights. The parts add up to the amount exactly: each part is rounded down, and
--- the leftover minor units go to the parts that lost the most by rounding.
---@param amount integer The amount in minor units.
---@param weights integer[] The weights, which must not be negative or all 0.
---@return integer[] parts One part for each weight.
function M.divide(amount, weights)
    local total, magnitude = 0, math.abs(amount)
    for _, weight in ipairs(weights) do
        if math.type(weight) ~= "integer" or weight < 0 then
            error("money.divide: each weight must be an integer that is not negative", 2)
        end
        total = total + weight
    end
    if math.type(amount) ~= "integer" or total <= 0 or magnitude > math.maxinteger // total then
        error("money.divide needs an integer amount and a positive total weight whose product fits in 64 bits", 2)
    end
    -- Round each part down. `left` is then the number of minor units that remain to be handed out.
    local parts, by_remainder, left = {}, {}, magnitude
    for i, weight in ipairs(weights) do
        parts[i], by_remainder[i] = magnitude * weight // total, i
        left = left - parts[i]
    end
    -- Sort the indexes of the parts by remainder, largest first. On a tie, the earlier part comes first.
    table.sort(by_remainder, function(a, b)
        local remainder_a, remainder_b = magnitude * weights[a] % total, magnitude * weights[b] % total
        return remainder_a > remainder_b or remainder_a == remainder_b and a < b
    end)
    for rank, i in ipairs(by_remainder) do
        if rank <= left then parts[i] = parts[i] + 1 end
        if amount < 0 then parts[i] = -parts[i] end
    end
    return parts
end

--- Returns the part of an order's `paid` that comes from payments with one method.
---@param entries table[] The result of `tx:ledger`.
---@param method string A payment method, such as `"gift-card"`.
---@return integer amount The amount in minor units.
function M.paid_by(entries, method)
    local matches, total, paid_before = {}, 0, 0
    for _, entry in ipairs(entries) do
        local payment = entry.payment or entry.entry
        if entry.kind == "payment" or entry.kind == "transfer_in" then matches[payment] = entry.method == method end
        if matches[payment] then total = total + entry.paid - paid_before end
        paid_before = entry.paid
    end
    return total
end

local function refund_field(method)
    if method.is_external then return "elsewhere" end
    return method.is_prepaid and "credited" or "refunded"
end

--- Says what some entries of an order's ledger give back to the buyer. Complimentary tickets give nothing back.
---@param entries { kind: string, amount: integer, method?: string, payment?: integer, correction?: boolean }[] The
--- entries, in any order.
---@return table<string, integer> amounts What is left `owed`, was `refunded`, was `credited` to gift cards, and is left
--- to the system `elsewhere` that took the payment, with their `total`. `due` is `owed` plus `elsewhere`, and
--- `recorded` is `refunded` plus `elsewhere`.
function M.refunds(entries)
    local sums, owed = { owed = 0, refunded = 0, credited = 0, elsewhere = 0, total = 0 }, {}
    local function add(field, amount) sums[field], sums.total = sums[field] + amount, sums.total + amount end
    for _, entry in ipairs(entries) do
        local method = payment_methods.of(entry.method)
        local kind, payment = not (method.is_complimentary or entry.correction) and entry.kind, entry.payment or 0
        if kind == "refund" then add(refund_field(method), entry.amount) end
        if kind == "refund" or kind == "refund_owed" or kind == "refund_withdrawn" then
            owed[payment] = (owed[payment] or 0) + (kind == "refund_owed" and entry.amount or -entry.amount)
        end
    end
    for _, amount in pairs(owed) do add("owed", math.max(amount, 0)) end
    sums.due, sums.recorded = sums.owed + sums.elsewhere, sums.refunded + sums.elsewhere
    return sums
end

--- Returns what the venue has kept of an order's cancelled tickets and items, such as fees. It is not part of `price`.
---@param order Order The order.
---@return integer amount In minor units.
function M.kept(order)
    local is_live = order.status == "held" or order.status == "booked"
    return order.balance + order.paid - (is_live and math.max(order.price, 0) or 0)
end

--- Returns whether staff have added a line, such as goodwill or a manager's price.
---@param line table A line of a bill, or a charge of an order's terms.
---@return boolean is_from_staff Whether its source is a member of staff.
function M.is_from_staff(line) return line_sources.is_from_staff(line) end

return M
