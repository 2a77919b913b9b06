--- Counts the uses of codes. After every change of an order, `save` adds the difference between its old and its new
--- record to the counters, so the counters always equal the sum of the records.
local code_data = require "features.codes.code_data"
local givers = require "features.code_uses.givers"
local kept_credits = require "features.items.kept_credits"
local records = require "features.code_uses.records"
local stored = require "features.code_uses.stored"
local used_codes = require "features.items.used_codes"

local M = {}

local USES, PARTS = stored.uses.prefix, stored.parts.prefix

function M.parts_key(use) return PARTS .. use.code .. "\1" .. use.purchase end

local function add_uses(tx, use, change)
    code_data.add_used(tx, use.code, change)
    if use.bought then used_codes.count(tx, use.bought, change) end
end

--- Prepares for `uses` to end in a way that can be undone, and returns the result of kept_credits.watch.
---@param uses CodeUse[]
function M.watch_credits(tx, uses)
    local purchases = {}
    for _, use in ipairs(uses) do purchases[#purchases + 1] = use.bought end
    return kept_credits.watch(tx, purchases)
end

--- Takes the uses that have ended off the bills of their cancelled passes.
---@param uses CodeUse[]
function M.credit(tx, uses)
    for _, use in ipairs(uses) do
        if use.bought then used_codes.credit(tx, use.bought) end
    end
end

--- Adds `change` (1 or -1) to the number of orders that share one use of a per-order code. Several orders share a use
--- after the original order has been split. `begins` is true if the use is new and has not been counted yet.
function M.add_sharing_orders(tx, use, change, begins)
    local key = M.parts_key(use)
    -- If no count is stored, the count is 1, or 0 if this is the first order (`begins`).
    local default_count = begins and 0 or 1
    local order_count = (tx:get(key) or default_count) + change
    if order_count >= 1 and not begins then
        tx:set(key, order_count)
    elseif tx:get(key) then
        tx:set(key, nil)
    end
    -- The orders together count as one use of the code. Add that use for the first order. Subtract it after the last.
    if begins or order_count == 0 then add_uses(tx, use, change) end
end

--- Records how many of an order's tickets a voucher or pass covers. `tickets` has the new number for each event, and
--- `use.tickets` has the old number. The function adjusts the code's total and per-event counters by the difference.
function M.count_tickets(tx, use, tickets)
    local before = use.tickets or {}
    add_uses(tx, use, records.sum(tickets) - records.sum(before))
    for event, count in pairs(before) do code_data.add_used(tx, use.code, (tickets[event] or 0) - count, event) end
    for event, count in pairs(tickets) do
        if not before[event] then code_data.add_used(tx, use.code, count, event) end
    end
    use.tickets = tickets
end

--- Stores `uses`, the list of vouchers and other codes that the order uses. Also updates each code's usage counters.
---@param uses CodeUse[]
function M.save(tx, order, uses)
    for _, use in ipairs(uses) do
        if use.per == "ticket" then
            M.count_tickets(tx, use, records.used_tickets(tx, order, use))
        elseif use.per == "order" and not use.purchase then -- A per-order code that has not been counted yet.
            use.purchase = order.id
            M.add_sharing_orders(tx, use, 1, true) -- Count the use, with this order as its only order.
        end
    end
    -- Store the list. If the list is empty, delete any stored list instead.
    if #uses > 0 or tx:get(USES .. order.id) then tx:set(USES .. order.id, #uses > 0 and uses or nil) end
end

function M.end_use(tx, use)
    if use.tickets then M.count_tickets(tx, use, {}) end -- Per-ticket code: release the uses of all tickets.
    -- After an order is split, several orders can share one use of a discount code. Stop counting this order.
    if use.purchase then M.add_sharing_orders(tx, use, -1) end
end

--- Removes the uses that are stored under `key` from the usage counters of their vouchers and other codes, so that they
--- can be used again. It also deletes the key.
function M.end_uses(tx, key)
    local uses = tx:get(key)
    if not uses then return end
    for _, use in ipairs(uses) do M.end_use(tx, use) end
    tx:set(key, nil)
    M.credit(tx, uses)
end

--- Deletes the records of a retired order. Its uses stay in the codes' totals.
---@param order_id string
function M.retire(tx, order_id)
    local uses = tx:get(USES .. order_id)
    for _, use in ipairs(uses or {}) do
        for event, count in pairs(use.tickets or {}) do code_data.add_used(tx, use.code, -count, event) end
        -- The retired parts of a split order count as a half, so that cancelling the others does not free the use.
        local parts = use.purchase and tx:get(M.parts_key(use))
        if parts then tx:set(M.parts_key(use), parts >= 2 and parts // 1 - 0.5 or nil) end
    end
    if uses then tx:set(USES .. order_id, nil) end
    givers.retire(tx, order_id)
end

return M
