-- Decides which documents an order gets, and for whom. A `recipient` is stored under an order's ID until the order's
-- first document. From then on, the latest document has the address.
local debts = require "debts"
local documents = require "documents"
local money = require "usher.money"
local parties = require "parties"
local rows = require "rows"
local seller = require "seller"
local words = require "words"

local M = {}

local RETURNED = "returned/"
local LATE_PAYMENT_MS = 100 * 86400000 -- As long as Usher asks a provider about a payment.
local CORRECTED = "corrected" -- Within one transaction, the order whose tax was corrected.

local latest_invoice = documents.latest_invoice

local function due_at(tx, order) return (tx:records "debt":get(order.id) or {}).due_at end

local function recipient_like(one)
    return { customer = one.customer, buyer = one.buyer, language = one.language, on_account = one.on_account,
        origin = one.origin, account = one.account }
end

local function recipient_of(order, known)
    return known and known.customer == order.customer and recipient_like(known) or { customer = order.customer }
end

--- Returns whom the order's next invoice is for. The holder of a passed-on order does not inherit the giver's address.
---@param tx Tx
---@param order Order
---@param issued? InvoiceDocument[]
---@return InvoiceRecipient
function M.recipient(tx, order, issued)
    local known = tx:records "recipient":get(order.id) or latest_invoice(issued or documents.of_order(tx, order.id))
    return recipient_of(order, known)
end

--- Stores whom the order's first document is for.
---@param tx Tx
---@param order Order
---@param to table An InvoiceRecipient.
function M.prepare(tx, order, to)
    to.expires_at = (order.expires_at or tx.now) + LATE_PAYMENT_MS
    tx:records "recipient":put(order.id, to)
end

local function issue(tx, order_id, list, to, previous, has_own_mail)
    local document = documents.issue(tx, order_id, list, to, previous)
    debts.open(tx, document)
    if has_own_mail or to.account and documents.account_contact(tx, document, (tx:order(order_id) or {}).contact) then
        tx:enqueue("send", { document = document.id }, { key = document.id })
    end
end

--- Returns whether another system has sold an order, or the order from which it was split.
local function is_moved_in(tx, id)
    local seen = {}
    while id and not seen[id] do
        local origin
        for _, entry in ipairs(tx:ledger(id)) do
            if entry.user == "usher:import" then return true end
            origin = origin or entry.kind == "transfer_in" and entry.other_order or nil
        end
        seen[id], id = true, origin
    end
    return false
end

--- Returns whether the changes since an order's import cancel out, and have moved no money.
local function is_as_imported(ledger)
    if not ledger[1] or ledger[1].user ~= "usher:import" then return false end
    local sold = 0
    for _, entry in ipairs(ledger) do
        if entry.user ~= "usher:import" then
            if entry.kind == "payment" or entry.kind == "refund" then return false end
            sold = sold + entry.sold
        end
    end
    return sold == 0
end

--- An imported order gets its first document when it is charged something new. Tickets that come back or are split off
--- are not new, but they need an invoice if the order that they leave gets a credit note.
local function starts_documents(tx, list, prepared, is_back)
    if prepared and (prepared.buyer or prepared.origin and documents.of_order(tx, prepared.origin)[1]) then
        return true
    end
    return not (is_back or prepared and prepared.origin) and rows.sum(list, "gross") > 0
end

--- Notes for this transaction that the tickets which an imported order gets are not new. With a record instead of a
--- key, the next import would regard the order as changed.
local function note_return(tx, order) tx:set(RETURNED .. order.id, tx.now) end

--- Returns whether there is such a note, and removes it.
local function take_return(tx, id)
    local at = tx:get(RETURNED .. id)
    if at then tx:set(RETURNED .. id, nil) end
    return at == tx.now
end

--- Returns what the buyer owed before the ledger entry `first`.
local function balance_before(ledger, first)
    local sold, paid = 0, 0
    for _, entry in ipairs(ledger) do
        if entry.entry < first then sold, paid = sold + entry.sold, entry.paid end
    end
    return math.max(sold - paid, 0)
end

--- Returns whether the method `comp` was the first to pay for an order, and whether it pays for all of it.
local function comp_of(ledger, order)
    for _, entry in ipairs(ledger) do
        if entry.method == "comp" then
            return true, money.paid_by(ledger, "comp") == ledger[#ledger].paid and (not order or order.balance <= 0)
        end
        if entry.method then break end
    end
    return false, false
end

--- Returns the rows that take back all of these documents.
local function credits_of(issued)
    local invoiced = {}
    for _, document in ipairs(issued) do table.move(document.rows, 1, #document.rows, #invoiced + 1, invoiced) end
    return rows.group(rows.unpack(invoiced), -1)
end

--- An order gets no invoice while only `comp` pays for it. Its next document therefore has all that the earlier ones
--- lack, so that no credit note exceeds the invoices.
local function rows_after_comp(tx, id, issued, change, is_all_comp)
    local all, credits = rows.of_bill(tx:bill(id)), credits_of(issued)
    local missing = rows.group(table.move(credits, 1, #credits, #all + 1, all), 1)
    if is_all_comp and rows.sum(missing, "gross") >= 0 then return {} end
    return rows.sum(missing, "gross") == rows.sum(change, "gross") and change or missing
end

--- Credits all that was invoiced, and invoices the whole bill to `to`.
local function replace_documents(tx, order, issued, to)
    local previous, credited, charged = latest_invoice(issued), credits_of(issued), rows.of_bill(tx:bill(order))
    if not charged[1] or not previous and select(2, comp_of(tx:ledger(order), order)) then
        deny { code = "CONFLICT", message = "the order is free, so it has no invoice" }
    end
    to.due_at = due_at(tx, order)
    tx:records "debt":delete(order.id)
    if credited[1] then
        local former = recipient_like(issued[#issued])
        former.is_replaced = true
        issue(tx, order.id, credited, former, previous, true)
    end
    issue(tx, order.id, charged, to, previous, true)
end

--- The hook `bill`.
---@param tx Tx
---@param order? Order
---@param lines BillLine[]
---@param id string
function M.follow(tx, order, lines, id)
    local is_back = take_return(tx, id)
    if order and tx:get(CORRECTED) == id then
        local issued = documents.of_order(tx, id)
        tx:set(CORRECTED, nil)
        return replace_documents(tx, order, issued, recipient_like(assert(latest_invoice(issued))))
    end
    -- Each checkout begins with a dry run, which only needs to learn whether a document would fit.
    if tx.dry_run and documents.has_ample_room(tx) then return end
    local list, is_imported = rows.of_bill(lines), lines[1].at < tx.now
    if is_imported or not (list[1] and seller.get(tx)) then return end
    local issued, prepared = documents.of_order(tx, id), tx:records "recipient":get(id)
    if not issued[1] and not starts_documents(tx, list, prepared, is_back) and is_moved_in(tx, id) then
        return tx:records "recipient":delete(id)
    end
    local ledger = tx:ledger(id)
    if not (issued[1] or prepared) and is_as_imported(ledger) then return end
    local began_with_comp, is_all_comp = comp_of(ledger, order)
    if began_with_comp then list = rows_after_comp(tx, id, issued, list, is_all_comp) end
    if not list[1] then return tx:records "recipient":delete(id) end
    local previous = latest_invoice(issued)
    local to = prepared and (prepared.origin or prepared.is_passed_on) and prepared
        or previous and rows.sum(list, "gross") < 0 and recipient_like(previous)
        or order and recipient_of(order, prepared or previous) or {}
    if prepared then
        to.due_at = prepared.due_at
        tx:records "recipient":delete(id)
    end
    to.older_debt, to.since = balance_before(ledger, lines[1].entry), previous and lines[1].entry
    if previous then debts.close_if_paid(tx, order or { id = id, balance = 0 }) end
    issue(tx, id, list, to, previous, to.buyer and (previous or to.origin))
end

--- Tickets that leave a booking are invoiced to its buyer, even if the same transaction gives them away.
---@param tx Tx
---@param order Order
---@param part Order
function M.split(tx, order, _, part)
    local previous = latest_invoice(documents.of_order(tx, order.id))
    local to = previous and recipient_like(previous) or M.recipient(tx, order, {})
    if order.status == "booked" and part.price > 0 then to.origin, to.due_at = order.id, due_at(tx, order) end
    if seller.get(tx) and (to.origin or to.buyer) then M.prepare(tx, part, to) end
end

--- The new invoice of an order whose cancellation is undone is like the credited one. It is due on the same day, and is
--- for the same buyer, even one who has passed the order on. An erased buyer gets no new document.
local function keep_recipient(tx, order)
    local previous = latest_invoice(documents.of_order(tx, order.id))
    if not previous and is_moved_in(tx, order.id) then return note_return(tx, order) end
    local old_due_at = previous and order.balance > 0 and previous.due_at or nil
    local is_passed_on = previous and previous.customer and previous.customer ~= order.customer or nil
    if not (previous and (old_due_at or is_passed_on)) then return end
    local to = recipient_like(previous)
    to.origin, to.due_at, to.is_passed_on = nil, old_due_at, is_passed_on
    to.expires_at = tx.now + 1 -- Only for this transaction.
    tx:records "recipient":put(order.id, to)
end

--- A ticket that comes back from resale is invoiced as it was before. A corrected tax replaces the order's invoices.
---@param tx Tx
---@param order Order
---@param notice Notice
function M.notice(tx, order, notice)
    if notice.name == "tax_corrected" and not notice.source and latest_invoice(documents.of_order(tx, order.id)) then
        tx:set(CORRECTED, order.id)
    end
    if notice.name == "restored" and not notice.source then keep_recipient(tx, order) end
    local from = notice.name == "resale_returned" and notice.data.from and tx:order(notice.data.from)
    local to = from and M.recipient(tx, from)
    if to and to.buyer and order.price > 0 then return M.prepare(tx, order, to) end
    if from and not documents.of_order(tx, from.id)[1] and is_moved_in(tx, from.id) then note_return(tx, order) end
end

---@param tx Tx
---@param order Order
function M.release(tx, order) tx:records "recipient":delete(order.id) end

-- ---- Setting the address ----

--- Returns whether the order is live, and all its documents were issued to its present holder.
---@param order Order
---@param issued InvoiceDocument[]
---@return boolean
function M.can_address(order, issued)
    for _, document in ipairs(issued) do
        if document.customer ~= order.customer then return false end
    end
    return order.status == "held" or order.status == "booked"
end

local function reissue(tx, order, issued, to)
    local previous = latest_invoice(issued)
    local is_same = previous and previous.on_account == to.on_account
        and json.encode(previous.buyer or {}) == json.encode(to.buyer)
    if not is_same then replace_documents(tx, order, issued, to) end
end

local function read_recipient(tx, req)
    seller.need(tx)
    local language = tx.user and tx.user.guest and (req.order.contact or {}).language or nil
    return { customer = req.order.customer, buyer = parties.read(req, language), on_account = req.on_account or nil }
end

local function set_by_staff(tx, req)
    local order, to, issued = req.order, read_recipient(tx, req), documents.of_order(tx, req.order.id)
    if not M.can_address(order, issued) then
        deny { code = "CONFLICT", message = "the order has ended, or its buyer has passed it on or was erased" }
    end
    local before = M.recipient(tx, order, issued)
    to.on_account, to.account = to.on_account or before.on_account, before.account
    if order.status == "booked" then reissue(tx, order, issued, to) else M.prepare(tx, order, to) end
    if order.status == "held" and to.on_account then tx:confirm_sale(order) end
    return order
end

--- The checkout pays all of a guest's holds together, so they all get the address.
local function set_in_checkout(tx, req)
    local to = read_recipient(tx, req)
    if req.order.status ~= "held" then deny { code = "CONFLICT", message = "the order is not a hold" } end
    for order in tx:each_order { customer = to.customer, status = "held" } do M.prepare(tx, order, to) end
    return { message = words.saved }
end

local function stored_address(tx, _, order) return { party = M.recipient(tx, order, {}).buyer } end

--- A guest can add an address once, so that guests cannot use up numbers.
local function lacks_address(tx, _, order)
    local issued = documents.of_order(tx, order.id)
    return latest_invoice(issued) ~= nil and not issued[#issued].buyer and M.can_address(order, issued)
end

local function add_afterward(tx, req)
    if not lacks_address(tx, nil, req.order) then
        deny { code = "CONFLICT", message = "only the box office can change this invoice" }
    end
    reissue(tx, req.order, documents.of_order(tx, req.order.id), read_recipient(tx, req))
    return { message = words.reissued }
end

local ORDER = { "order", "order", help = "the order's ID" }

M.commands = {
    parties.command { name = "invoice-to", access = "operator", staff_role = "cashier", args = { ORDER },
        summary = "Set an order's billing address, and replace its invoices", run = set_by_staff,
        options = { { "on-account", "bool", help = "give the balance a due date; this books a hold" } } },
    parties.command { name = "billing-address", args = { ORDER }, run = set_in_checkout,
        summary = "Set the billing address of a hold and of its customer's other holds",
        guest = { args = { "order" }, order = "order", held = true, form = { title = words.address_step,
            step = "optional", text = words.address_text, details = stored_address,
            show = function(tx, _, order) return order.price > 0 and seller.get(tx) ~= nil end } } },
    parties.command { name = "request-invoice", args = { ORDER }, run = add_afterward,
        summary = "Replace an invoice that has no billing address",
        guest = { args = { "order" }, order = "order", form = { title = words.address_title,
            text = words.address_text, button = words.save, show = lacks_address } } },
}

return M
