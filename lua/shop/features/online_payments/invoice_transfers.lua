--- Bank transfers whose reference is the number of an invoice. Only the ledger records them: the reference of such a
--- payment is the number, a space, and the transfer's ID or "#" and its position.
local instalments = require "features.online_payments.instalments"
local invoicing = require "engine.invoicing"
local removed_events = require "features.removals.removed_events"
local reversals = require "features.online_payments.transfer_reversals"

local M = {}

local METHOD = "transfer"

--- Returns whether a payment without the invoice's number may have been for it.
local function may_be_for(tx, invoice, entry)
    if entry.entry < (invoice.since or 0) then return false end
    for _, other in ipairs(entry.reference and invoicing.find(tx, { text = entry.reference }) or {}) do
        local is_its_own = entry.reference:sub(1, #other.number + 1) == other.number .. " "
        if is_its_own and other.number ~= invoice.number then return false end
    end
    return true
end

--- The first order's other transfers count too, so that an import does not repeat what staff have recorded by hand.
local function received(tx, invoice, orders)
    local list, by_reference, prefix = json.list {}, {}, invoice.number .. " "
    for i, order in ipairs(orders) do
        for _, entry in ipairs(tx:ledger(order)) do
            local reference = entry.reference or ""
            local id = reference:sub(1, #prefix) == prefix and reference:sub(#prefix + 1)
            if entry.kind == "payment" and entry.method == METHOD and (id or i == 1 and may_be_for(tx, invoice, entry))
            then
                local one = id and by_reference[reference] or nil
                if not one then
                    one = { amount = 0, at = entry.at, id = id and not id:find "^#%d+$" and id or nil }
                    list[#list + 1], by_reference[reference] = one, one
                end
                one.amount = one.amount + entry.amount
            end
        end
    end
    return list
end

local function orders_of(tx, invoice)
    local orders = {}
    for _, id in ipairs(invoice.orders) do orders[#orders + 1] = tx:order(id) end
    return orders
end

--- Returns an invoice as the response type InvoiceTransfer, or nil if its orders have been deleted.
---@param tx Tx
---@param invoice PayableInvoice
---@return table?
function M.row(tx, invoice)
    local orders = orders_of(tx, invoice)
    if not orders[1] then return nil end
    local row = { reference = invoice.number, name = invoice.name, due_at = invoice.due_at, orders = json.list {},
        currency = orders[1].currency, due = 0, refund_owed = 0, instalments = received(tx, invoice, orders) }
    for i, order in ipairs(orders) do
        row.orders[i], row.due = order.id, row.due + math.max(order.balance, 0)
        row.refund_owed = row.refund_owed + order.refund_owed
    end
    if row.instalments[1] then reversals.describe(row, reversals.credits(tx, row.reference, row.orders, true)) end
    return row
end

--- Pays the balances of the invoice's orders. The ledger owes the rest back.
---@param tx Tx
---@param row table A result of M.row.
---@param instalment Instalment
function M.add(tx, row, instalment)
    local orders = orders_of(tx, row)
    local payment = { amount = instalment.amount, method = METHOD,
        reference = ("%s %s"):format(row.reference, instalment.id or ("#%d"):format(#row.instalments + 1)) }
    removed_events.await_undo(tx, row.orders, function() instalments.pay(tx, orders, payment) end)
    for _, order in ipairs(orders) do instalments.follow_payment(tx, order) end
end

return M
