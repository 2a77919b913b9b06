--- Describes the field `settlement` of a response for a terminal. This module has no side effects.
local money = require "usher.money"

local M = {}

--- Returns the settlement of a response, if it has one.
---@param response any
---@return Settlement?
function M.find(response)
    local settlement = type(response) == "table" and response.settlement
    return type(settlement) == "table" and type(settlement.covered) == "table" and settlement or nil
end

--- Returns a copy of a response without its settlement, and the settlement. Any other value is returned as it is.
---@param response any
---@return any response
---@return Settlement? settlement
function M.split(response)
    local settlement = M.find(response)
    if not settlement then return response end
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
        if amount <= 0 then return end
        local text = money.decimal(amount, currency) .. (currency and " " .. currency or "")
        parts[#parts + 1] = format:format(text, method)
    end
    add(settlement.due == 0 and "%s is recorded as paid" or "collect %s", settlement.collect)
    for _, row in ipairs(settlement.covered) do add("%s is paid by %s", row.amount, row.method) end
    add("hand back %s", settlement.hand_back)
    for _, row in ipairs(settlement.automatic) do add("%s goes back by %s", row.amount, row.method) end
    for _, fee in ipairs(settlement.fees or {}) do add("%s is charged as %s", fee.amount, fee.text) end
    return parts[1] and table.concat(parts, "; ")
end

return M
