--- Keeps wheelchair spaces and companion seats, which are the last resort of tx:best, for the parties that need them.
local M = {}

local SCAN_PERCENT = 50 -- Of the transaction's budget.

local function is_special(seat) return seat.accessible or seat.companion end

local function is_special_category(tx, event, category)
    for _, row in ipairs(event:rows()) do
        if tx:used() >= SCAN_PERCENT then return false end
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
