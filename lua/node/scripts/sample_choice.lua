--- Spares a preview the wording of the writes of a batch that console/scripts/samples.lua would not show. Such a write
--- moves money like earlier ones, is neither the least nor the most, and is the only one for its order.
local any_next = require("base.codecs").any_next
local sorted_keys = require("base.collections").sorted_keys

local FIRST = 8 -- The client shows all writes if there are no more.

--- What the earlier writes of one command have done.
---@class SampleChoice
---@field count integer
---@field least number
---@field most number
---@field kinds table<string, true>
---@field orders table<string, "described"|"passed">
local Choice = {}
Choice.__index = Choice

--- Returns the largest of a write's amounts that is money.
---@param amounts? table<string, integer>
---@return integer
function Choice.money_of(amounts)
    local largest = 0
    for name, amount in any_next, amounts or {} do
        if amount > largest and not (name:find "^command " or name:find "^event ") then largest = amount end
    end
    return largest
end

--- Returns the names of the amounts, and the statuses between which seats have changed.
local function kind_of(outcome)
    local statuses = (outcome.changes or ""):gsub("%S+:%S+ ", "")
    return table.concat(sorted_keys(outcome.amounts or {}), "\n") .. "\n" .. statuses
end

--- Counts a write. Returns whether to describe it, and whether its order had a write that was not described.
---@param outcome CopyOutcome
---@param is_last boolean Whether it may be the last sample of its command.
---@return boolean is_described, boolean is_repeat
function Choice:take(outcome, is_last)
    local money, kind = Choice.money_of(outcome.amounts), kind_of(outcome)
    local order = type(outcome.response) == "table" and outcome.response.order
    local earlier = type(order) == "string" and self.orders[order]
    self.count = self.count + 1
    local is_edge = self.count <= FIRST or is_last or money < self.least or money > self.most
    local is_usual = money > 0 and self.kinds[kind] and type(order) == "string" and not earlier
    local is_described = is_edge or not is_usual
    self.least, self.most, self.kinds[kind] = math.min(self.least, money), math.max(self.most, money), true
    if type(order) == "string" then self.orders[order] = is_described and "described" or "passed" end
    return is_described, earlier == "passed"
end

---@return SampleChoice
function Choice.new()
    return setmetatable({ count = 0, least = math.huge, most = 0, kinds = {}, orders = {} }, Choice)
end

return Choice
