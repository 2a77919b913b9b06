-- A `debt` is an order on account that has a balance. It names the order's oldest unpaid invoice.
local crypto = require "usher.crypto"
local documents = require "documents"
local numbers = require "numbers"

local M = {}

local DAY_MS, PAGE = 86400000, 50

local function open(tx, document, due_at)
    tx:records "debt":put(document.order, { document = document.id, due_at = due_at })
    tx:issue_paid_cards(document.order)
    tx:enqueue("send", { document = document.id, reminder = true },
        { at = math.max(tx.now, due_at) + tx.plugin.settings.remind_days * DAY_MS, key = "remind " .. document.id })
end

---@param tx Tx
---@param document InvoiceDocument
function M.open(tx, document)
    if document.due_at and not tx:records "debt":get(document.order) then open(tx, document, document.due_at) end
end

---@param tx Tx
---@param order { id: string, balance: integer }
function M.close_if_paid(tx, order)
    if order.balance <= 0 then tx:records "debt":delete(order.id) end
end

--- The hook `pay`. Payments settle the oldest invoices first, so the debt passes to the oldest that is still needed to
--- explain the balance, with its own due date and reminder.
---@param tx Tx
---@param order Order
function M.follow_payment(tx, order)
    M.close_if_paid(tx, order)
    local debt = order.balance > 0 and tx:records "debt":get(order.id)
    if not debt then return end
    local issued, left = documents.of_order(tx, order.id), order.balance
    for i = #issued, 1, -1 do
        local document = issued[i]
        if document.id <= debt.document or document.gross < 0 then return end
        left = left - document.open
        if left <= 0 and document.due_at then return open(tx, document, document.due_at) end
    end
end

--- Returns the oldest invoice on account that is needed to explain the order's balance.
---@return InvoiceDocument?
local function oldest_unpaid(tx, order)
    local issued, left, oldest = documents.of_order(tx, order.id), order.balance, nil
    for i = #issued, 1, -1 do
        local document = issued[i]
        if document.gross >= 0 then
            if left <= 0 or not document.on_account then break end
            oldest, left = document, left - document.gross
        end
    end
    return oldest
end

--- The hook `refund`. The debt goes back to the invoices that the money had settled. One that was paid when it was
--- issued has no due date, so it is due at once.
---@param tx Tx
---@param order? Order
---@param entry LedgerEntry
function M.reopen(tx, order, entry)
    if not order or order.balance <= 0 then return end
    local debt, invoice = tx:records "debt":get(order.id), oldest_unpaid(tx, order)
    if not invoice then return end
    if not debt or entry.kind == "refund" and invoice.id < debt.document then
        open(tx, invoice, invoice.due_at or tx.now)
    end
end

--- A transfer for an invoice also pays for the tickets that were split off since. A list of debts leaves out the
--- orders that have their own, so that it counts each balance once.
local function payable(tx, document, debt, is_listed)
    local orders, seen = { document.order }, { [document.order] = true }
    for _, id in ipairs(orders) do
        for part in tx:records "document":each { origin = id } do
            if part.id > document.id and not seen[part.order]
                and not (is_listed and tx:records "debt":get(part.order)) then
                orders[#orders + 1], seen[part.order] = part.order, true
            end
        end
    end
    return { number = document.number, orders = orders, name = document.buyer and document.buyer.name,
        since = document.since, due_at = debt and debt.due_at + DAY_MS // 2 } -- From noon to the end of the day.
end

--- The listener of `usher.invoices`.
---@param tx Tx
---@param query InvoiceQuery
---@return PayableInvoice[]
function M.find(tx, query)
    local stored, debts, found = tx:records "document", tx:records "debt", {}
    if query.text then
        for i, document in ipairs(numbers.quoted_in(query.text, function(n) return stored:get(documents.id(n)) end)) do
            found[i] = payable(tx, document, debts:get(document.order))
        end
        return found
    end
    if query.after and not crypto.from_hex(query.after) then
        deny { code = "BADARG", message = "--after must be the position from the previous page" }
    end
    local page, after = { query.order and debts:get(query.order) }, nil
    if not query.order then page, after = debts:find({}, { by = "due_at", after = query.after, limit = PAGE }) end
    for _, debt in ipairs(page) do
        local document = stored:get(debt.document)
        found[#found + 1] = document and payable(tx, document, debt, true)
    end
    if found[1] then found[#found].after = after end
    return found
end

return M
