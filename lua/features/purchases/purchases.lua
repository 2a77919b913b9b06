--- Derives the state of what an order has bought, such as a gift card or a membership, from the order's bill and
--- balance. Nothing is stored, so no command or hook can leave that state behind.
local invoicing = require "engine.invoicing"

local M = {}

--- Returns how many of an item a held or booked order has, whether or not it has paid for them.
---@param order? Order
---@param item? string The item's ID. The default is the order's tickets.
---@return integer
function M.count_in(order, item)
    if not order or order.status ~= "held" and order.status ~= "booked" then return 0 end
    local count = 0
    for _, one in ipairs(item and order.items or order.seats) do
        if not item or one.item == item then count = count + one.count end
    end
    return count
end

--- Returns whether an entry only takes the order's charges from its old event. The next one records them again.
local function moves_charges(entry, following)
    return following and entry.kind == "sale" and not entry.lines and following.event ~= entry.event
        and following.entry == entry.entry + 1
end

--- Returns the order's ledger without corrected methods, and with each entry that only moves charges added to the
--- next.
local function changes_of(tx, order)
    local entries, changes = tx:ledger(order), {}
    for i, entry in ipairs(entries) do
        if moves_charges(entry, entries[i + 1]) then
            entries[i + 1].sold = entries[i + 1].sold + entry.sold
        elseif entry.mistake or not entry.correction then
            changes[#changes + 1] = entry
        end
    end
    return changes
end

--- Returns whether an entry's money leaves the order with the tickets that it has lost at the time `credited_at`.
local function leaves_with_tickets(entry, credited_at)
    return entry and (entry.kind == "transfer_out"
        or entry.kind == "refund" and entry.method == "comp" and entry.recorded_at == credited_at)
end

--- Returns the last ledger entry after which nothing was due, or 0, and whether money has been taken back since.
--- A cancellation can clear a debt. If the order then returns to its old totals, as by an undo, that does not count.
local function last_settled(tx, order)
    local entries, settled, is_taken_back, sold, paid = changes_of(tx, order), 0, false, 0, 0
    local before_cancelling = {} -- The results so far, by the totals.
    local credited_at, credit = nil, 0 -- What the bill has lost at that time, and has not got again.
    for i, entry in ipairs(entries) do
        if entry.sold < 0 and sold > paid then
            before_cancelling[sold .. "/" .. paid] = { settled = settled, is_taken_back = is_taken_back }
        end
        credit = math.max((entry.recorded_at == credited_at and credit or 0) - entry.sold, 0)
        credited_at = credit > 0 and entry.recorded_at or nil
        is_taken_back = is_taken_back or entry.paid < paid and not leaves_with_tickets(entry, credited_at)
        sold, paid = sold + entry.sold, entry.paid
        local is_settled = sold <= paid and not leaves_with_tickets(entries[i + 1], credited_at)
        if is_settled then settled, is_taken_back = entry.entry, false end
        local before = before_cancelling[sold .. "/" .. paid]
        if before then settled, is_taken_back = before.settled, before.is_taken_back end
    end
    return settled, is_taken_back
end

local function count_billed(tx, order, item, last_entry)
    local count = 0
    for _, line in ipairs(tx:bill(order)) do
        local is_wanted = line.kind == (item and "item" or "ticket") and line.item == item and not line.kept
        if is_wanted and (line.entry or 0) <= last_entry then count = count + line.count end
    end
    return count
end

--- Returns whether all of a booking counts as paid, which one on account does until it is due.
---@param tx Tx
---@param order Order
---@return boolean
function M.is_paid(tx, order)
    return order.status == "booked" and (order.balance <= 0 or invoicing.is_on_account(tx, order))
end

--- lua/usher/types/grants.lua describes the result, as that of `tx:purchase`.
---@param tx Tx
---@param order? Order
---@param item? string The item's ID. The default is the order's tickets.
---@return Purchase
function M.of(tx, order, item)
    local count = M.count_in(order, item)
    if not order or count == 0 then return { status = "ended", count = 0 } end
    if order.status == "held" then return { status = "unpaid", count = 0 } end
    if order.balance <= 0 then return { status = "active", count = count } end
    local settled, is_taken_back = last_settled(tx, order)
    if is_taken_back then return { status = "suspended", count = 0 } end
    -- A later addition that is not paid yet leaves what was paid before it alone.
    if not M.is_paid(tx, order) then count = math.min(count, count_billed(tx, order, item, settled)) end
    return { status = count > 0 and "active" or "unpaid", count = count }
end

return M
