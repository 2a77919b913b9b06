--- Every amount in Usher is a whole number of the currency's minor unit, as ISO 4217 defines it. The module
--- `usher.money` converts amounts for display. Policies and scripts can both require it.
---
---     local money = require "usher.money"
---     local text = money.decimal(450000, "HUF") -- "4500.00"
local exponents = require "engine.currencies"

local M = {}

--- Returns the number of decimal places of a currency: 2 for EUR, 0 for JPY, 3 for KWD. A code that ISO 4217 does not
--- list has 2. Without a currency, amounts are plain numbers and the result is 0.
---@param currency? string An ISO 4217 code, in capital letters.
---@return integer places The number of decimal places.
function M.exponent(currency)
    if currency == nil or currency == "" then return 0 end
    return exponents[currency] or 2
end

--- Formats an amount in major units, with a decimal point and no grouping: "35.00" for 3500 EUR.
---@param amount integer The amount in minor units.
---@param currency? string An ISO 4217 code, in capital letters.
---@return string text The formatted amount, without a currency symbol.
function M.decimal(amount, currency)
    local places = M.exponent(currency)
    local sign, digits = ("%d"):format(amount):match "^(%-?)(%d+)$"
    if places == 0 then return sign .. digits end
    digits = ("0"):rep(places + 1 - #digits) .. digits
    return ("%s%s.%s"):format(sign, digits:sub(1, -places - 1), digits:sub(-places))
end

return M
