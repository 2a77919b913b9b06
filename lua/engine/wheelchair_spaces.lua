--- Keeps wheelchair spaces and companion seats, which are the last resort of tx:best, for the parties that need them.
local budget = require "engine.budget"

local M = {}

---@class (partial) Event
---@field wheelchair_spaces fun(self: Event): Seat[] An internal method. It lists them in chart order, free or not.

--- The ticket type that each rule `accessible` asks for, by the rule's `check`.
---@type table<function, string>
M.type_of_rule = setmetatable({}, { __mode = "k" })

--- Returns the ticket type of an event's wheelchair users.
---@param tx Tx
---@param event Event
---@return string
function M.ticket_type(tx, event)
    for _, rule in ipairs(tx:settings(event).rules) do
        if M.type_of_rule[rule.check] then return M.type_of_rule[rule.check] end
    end
    return "wheelchair"
end

--- Returns how many people of a party need a wheelchair space. Nobody does if the chart marks none, or if the party
--- asks for the category of a standing area that has none.
---@param tx Tx
---@param event Event
---@param party { types?: string[], category?: string }
---@return integer
function M.needed(tx, event, party)
    if not party.types then return 0 end
    local count, wheelchair_type = 0, M.ticket_type(tx, event)
    for _, kind in ipairs(party.types) do
        if kind == wheelchair_type then count = count + 1 end
    end
    if count == 0 then return 0 end
    local may_stand = false
    for _, area in ipairs(party.category and event:areas() or {}) do
        may_stand = may_stand or area.category == party.category
    end
    for _, space in ipairs(event:wheelchair_spaces()) do
        if not may_stand or space.category == party.category then return count end
    end
    return 0
end

local function is_special(seat) return seat.accessible or seat.companion end

local function is_special_category(tx, event, category)
    for _, row in ipairs(event:rows()) do
        if budget.is_spent(tx, "page") then return false end
        for i = 1, #row do
            if row[i].category == category and not is_special(row[i]) then return false end
        end
    end
    return true
end

--- Returns whether a result of tx:best has such seats although nobody asked for them, with the ticket type `wheelchair`
--- or with a category that has no other seats. A policy with the rule `accessible` decides by itself.
---@param tx Tx
---@param found (Seat|Place)[]
---@param search { types?: string[], category?: string }
---@return boolean
function M.are_unwanted(tx, found, search)
    local event
    for _, place in ipairs(found) do
        if is_special(place.seat) then event = place.event end
    end
    if not event then return false end
    for _, kind in ipairs(search.types or {}) do
        if kind == "wheelchair" then return false end
    end
    for _, rule in ipairs(tx:settings(event).rules) do
        if rule.name == "accessible" then return false end
    end
    return not (search.category and is_special_category(tx, event, search.category))
end

return M
