--- Gives an order the uses of its vouchers and passes again when the cancellation of an event is undone. Only a code
--- that has been withdrawn or used up since the cancellation stops that. One that has expired does not, and neither
--- does a deleted voucher.
local code_data = require "features.codes.code_data"
local collections = require "base.collections"
local counters = require "features.code_uses.counters"
local limits = require "features.code_uses.limits"
local policy = require "engine.policy"
local records = require "features.code_uses.records"
local stored = require "features.code_uses.stored"

local M = {}

local RESERVED = stored.reserved.prefix

--- Returns whether the purchase of a code was cancelled, or a pass was deleted. Either may have been refunded.
---@param use CodeUse
local function is_withdrawn(tx, use)
    if use.bought then return code_data.status(tx, use.bought --[[@as StoredCodeSpec]]) == "ended" end
    return use.kind == "pass" and not code_data.find(tx, use.code)
end

---@param before CodeUse As `for_restore` has returned it.
local function check_undo(tx, use, before, added_uses, tickets)
    if not before.was_withdrawn and is_withdrawn(tx, use) then limits.deny_withdrawn() end
    local code = not before.was_exceeded and code_data.find(tx, use.code)
    local problem = code and limits.count_problem(tx, use, code, added_uses, tickets)
    if not problem then return end
    problem.rule = limits.RULE_NAME
    policy.deny(problem)
end

local function mark_withdrawn(tx, uses, exceeded)
    for _, use in ipairs(uses) do
        exceeded[use.code] = exceeded[use.code] or limits.is_exceeded(tx, use) or nil
        use.was_withdrawn, use.was_exceeded = is_withdrawn(tx, use) or nil, exceeded[use.code]
    end
    return uses
end

--- Prepares a cancellation that can be undone, and returns what `add_tickets` and `restore` need.
---@param order Order
---@param exceeded? table<string, true> The codes that were over a limit before the event's earlier orders were
--- cancelled. It receives those of this order.
---@return CodeUse[]
---@return fun(): KeptCredit[]? credits Call it after the cancellation.
function M.for_restore(tx, order, exceeded)
    local uses = mark_withdrawn(tx, records.uses_of(tx, order), exceeded or {})
    return uses, counters.watch_credits(tx, uses)
end

-- Returns whether another held or booked order uses the voucher `use.code` as part of the same purchase.
-- This happens after an order is split. `use.purchase` is the ID of the order before the split.
local function is_shared(tx, order, use)
    if tx:get(counters.parts_key(use)) then return true end
    -- Older versions stored no count for the last remaining part.
    for other in tx:each_order { customer = order.customer, status = "live" } do
        local other_use = records.find_use(records.uses_of(tx, other), use.code)
        if other_use and other_use.purchase == use.purchase then return true end
    end
    return false
end

-- Checks that the codes in `uses` can pay for `tickets` again, and counts the uses per order. The caller counts those
-- per ticket.
local function use_again(tx, order, uses, tickets)
    for _, use in ipairs(uses) do
        local shared = use.purchase and is_shared(tx, order, use)
        local added_uses = 0 -- The number of uses that the restored booking adds.
        if use.tickets then
            added_uses = records.sum(tickets)
        elseif use.purchase and not shared then
            added_uses = 1
        end
        use.tickets = nil -- None of the tickets are counted yet.
        check_undo(tx, use, use, added_uses, tickets)
        use.was_withdrawn, use.was_exceeded = nil, nil
        -- Count this use of the code again, unless another order shares the use and has kept it counted.
        if use.purchase then counters.add_sharing_orders(tx, use, 1, not shared) end
        -- Store the count even for the first part, because the other parts may belong to other customers.
        if use.purchase and not shared then tx:set(counters.parts_key(use), 1) end
    end
end

--- Gives an order that has its tickets back those of its former codes that it has lost.
---@param order Order
---@param uses CodeUse[] The result of `for_restore`.
function M.restore(tx, order, uses)
    local kept = records.uses_of(tx, order)
    local lost = records.filter(uses, function(use) return not records.find_use(kept, use.code) end)
    if not lost[1] then return end
    for _, use in ipairs(lost) do use_again(tx, order, { use }, records.used_tickets(tx, order, use)) end
    counters.save(tx, order, collections.append(kept, lost))
end

---@type { order: string, uses: CodeUse[] }?
local adding
local ADDING_END = setmetatable({}, { __close = function() adding = nil end })

--- Calls `move`, which gives an order that has kept other tickets its cancelled ones again.
---@param order Order
---@param move fun()
---@param uses CodeUse[] The result of `for_restore`.
function M.add_tickets(order, move, uses)
    adding = { order = order.id, uses = uses }
    local _ <close> = ADDING_END
    move()
end

--- Returns whether `add_tickets` is changing the order.
---@param order Order
---@return boolean
function M.is_adding_to(order) return adding ~= nil and adding.order == order.id end

--- Checks that the order's codes can pay for the tickets that `add_tickets` has added.
---@param order Order
---@param uses CodeUse[]
function M.check_added(tx, order, uses)
    for _, use in ipairs(uses) do
        local tickets = records.used_tickets(tx, order, use)
        local added_uses = use.tickets and records.sum(tickets) - records.sum(use.tickets) or 0
        local before = records.find_use(assert(adding).uses, use.code) or use
        if added_uses > 0 then check_undo(tx, use, before, added_uses, tickets) end
    end
end

--- Frees the uses that code_uses.reserve has kept, and returns what `reserve_again` needs, or nil if there were none.
---@param order_id string
---@param name string
---@return CodeUse[]|nil
---@return KeptCredit[]|nil
function M.lift_reservation(tx, order_id, name)
    local key = RESERVED .. order_id .. "\1" .. name
    local reserved = tx:get(key)
    local credits = counters.watch_credits(tx, reserved or {})
    counters.end_uses(tx, key)
    return reserved and mark_withdrawn(tx, reserved, {}), credits()
end

--- Undoes `lift_reservation`.
---@param order Order
---@param name string
---@param event Event
---@param uses CodeUse[]
function M.reserve_again(tx, order, name, event, uses)
    use_again(tx, order, uses, { [event.id] = 1 })
    for _, use in ipairs(uses) do
        if use.per == "ticket" then counters.count_tickets(tx, use, { [event.id] = 1 }) end
    end
    tx:set(RESERVED .. order.id .. "\1" .. name, uses)
end

return M
