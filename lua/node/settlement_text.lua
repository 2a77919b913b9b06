--- Describes the field `settlement` of a response for a terminal. This module has no side effects.
local money = require "usher.money"

local M = {}

--- Returns a copy of a response without its settlement, and the settlement. Any other value is returned as it is.
---@param response any
---@return any response
---@return Settlement? settlement
function M.split(response)
    local settlement = type(response) == "table" and response.settlement
    if type(settlement) ~= "table" or type(settlement.covered) ~= "table" then return response end
    local copy = {}
    for name, value in pairs(response) do copy[name] = value end
    copy.settlement = nil
    return setmetatable(copy, getmetatable(response)), settlement
end

--- Returns a text such as "hand back 20.00 EUR; 20.00 EUR goes back by gift-card", or nil if no money moves in Usher.
---@param settlement Settlement
---@return string?
function M.of(settlement)
    local parts, currency = {}, settlement.currency
    local function add(format, amount, method)
        local text = money.decimal(amount, currency) .. (currency and " " .. currency or "")
        parts[#parts + 1] = amount > 0 and format:format(text, method) or nil
    end
    add(settlement.due == 0 and "%s is recorded as paid" or "collect %s", settlement.collect)
    for _, row in ipairs(settlement.covered) do add("%s is paid by %s", row.amount, row.method) end
    add("hand back %s", settlement.hand_back)
    for _, row in ipairs(settlement.automatic) do add("%s goes back by %s", row.amount, row.method) end
    return parts[1] and table.concat(parts, "; ")
end

return M
