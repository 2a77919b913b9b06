--- Goes through an event's live orders in steps, for calling it off or removing it.
local budget = require "engine.budget"
local event_features = require "engine.event_features"
local money_summary = require "features.payments.money_summary"

--- A step takes at most this many orders, so that other requests need not wait long.
local M = { ORDERS_MAX = 200 }

-- It also stops after this many seats. A `bill` hook has one budget for all their lines.
local SEATS_MAX = 2000
local ITEMS_CURSOR = "items:"

--- Returns the event's next orders after the cursor `after`. Those that have only items for it come last.
---@return Order[] orders
---@return string prefix What precedes an order's ID in the cursor.
---@return boolean more
---@return string? cursor The cursor after these orders, unless it is that of the last one.
local function next_orders(tx, event, after)
    local after_items = after and after:match("^" .. ITEMS_CURSOR .. "(.*)")
    if not after_items then
        local orders, more = tx:orders { event = event, status = "live", after = after, limit = M.ORDERS_MAX }
        if more then return orders, "", true end
        local with_items, next_page = event_features.first("seatless_orders", tx, event)
        if not (with_items and with_items[1] or next_page) then return orders, "", false end
        if orders[1] then return orders, "", true end
    end
    local orders, next_page = event_features.first("seatless_orders", tx, event, after_items)
    return orders or {}, ITEMS_CURSOR, next_page ~= nil, next_page and ITEMS_CURSOR .. next_page
end

--- Calls `visit` for the orders of one step.
---@param tx Tx
---@param event Event
---@param after? string The cursor from the previous step.
---@param visit fun(order: Order)
---@return boolean is_done
---@return string? after
function M.visit(tx, event, after, visit)
    local orders, prefix, more, page_end = next_orders(tx, event, after)
    local seats = 0
    for i, order in ipairs(orders) do
        if i > 1 and (budget.is_spent(tx, "step") or seats >= SEATS_MAX) then return false, after end
        seats, after = seats + #order.seats, prefix .. order.id
        visit(order)
    end
    return not more, page_end or after
end

--- Runs a step, and adds its money to the event's record. A client cannot add up the steps itself, because it sees
--- neither those of the leader nor those whose response was lost.
---@param tx Tx
---@param removal Removal
---@param step function
function M.settle(tx, removal, step)
    local text = tx:settlement_of(step)
    if text == "" then return end
    removal.settlement = money_summary.add(removal.settlement, json.decode(text) --[[@as Settlement]])
end

return M
