--- Decides what happens to the money that a provider has received for a payment attempt. Either the money pays for all
--- of the attempt's orders, or the whole amount must be refunded. The venue never keeps money for which the buyer got
--- no seats.
local attempts = require "features.online_payments.attempts"
local kept_rules = require "engine.kept_rules"
local code_uses = require "features.code_uses.code_uses"
local confirmation = require "features.online_payments.confirmation"
local polls = require "features.online_payments.polls"
local reject = require("base.errors").reject
local refund_late_payment = require "features.online_payments.late_refund"

local M = {}

--- Returns the order for `part`, which is one order's share of a payment attempt. Rejects the request if the order no
--- longer exists.
---@return Order
local function order_of(tx, part)
    local order = tx:order(part.order)
    if not order then reject("CONFLICT", ("order %s no longer exists"):format(part.order)) end
    return order
end

--- Books an expired hold for which a payment has arrived, on its own terms and with its own codes. The buyer pays the
--- original price even if a hook changes it.
local function book_late(tx, order, payment)
    local price, terms = order.price, tx:terms(order)
    local booked_at_same_price = tx:attempt(function()
        -- The option `late` names the expired hold to book.
        tx:book { late = order, terms = terms, method = payment.method, reference = payment.reference }
        assert(order.price == price) -- If the price differs, this error makes tx:attempt undo the booking.
    end)
    if not booked_at_same_price then
        -- Book the expired hold (`late`) as unpaid, set its price back to the hold's price, and record the payment.
        tx:book { late = order, terms = terms, unpaid = true }
        tx:amend(order, { price = price })
        tx:pay(order, payment)
    end
end

--- Records the payment of `part`, which is one order's share of a payment attempt. Turns a hold into a booking, even
--- if the hold has expired. Rejects the request if the order was released, cancelled or already paid, or if the
--- amount due is no longer `part.amount`.
local function pay_part(tx, part, payment)
    local order = order_of(tx, part)
    local status = order.status == "held" and order.expires_at <= tx.now and "expired" or order.status
    if status == "released" or status == "cancelled" then
        reject("CONFLICT", ("order %s was %s"):format(order.id, status))
    end
    local finished = status ~= "booked" and attempts.finished_event(tx, order)
    if finished then reject("CONFLICT", ("event %s is over"):format(finished.id)) end
    if status == "booked" and order.balance <= 0 then
        reject("CONFLICT", ("order %s was already paid"):format(order.id))
    end
    local is_own_confirm = status ~= "booked" and confirmation.is_replaced(tx)
    if status ~= "expired" and not is_own_confirm and order.balance ~= part.amount then
        reject("CONFLICT", ("the balance of order %s changed from %d to %d")
            :format(order.id, part.amount, order.balance))
    end
    local entries_before = #tx:ledger(order)
    if is_own_confirm then
        confirmation.book(tx, order, payment)
    elseif status == "expired" then
        code_uses.take_late(tx, order, part.amount, function() book_late(tx, order, payment) end)
    elseif status == "held" then
        code_uses.book_paid_hold(order, part.amount, function()
            tx:confirm(order, { method = payment.method, reference = payment.reference })
        end)
    else
        tx:pay(order, { amount = part.amount, method = payment.method, reference = payment.reference })
    end
    -- A hook may change the price while the order is being confirmed, and tx:confirm then records the changed balance
    -- as paid. So check that the new ledger entries add up to the amount received.
    local recorded = confirmation.paid_since(tx, order, entries_before, payment.method)
    if recorded ~= part.amount then
        reject("CONFLICT", ("order %s now costs %d, not %d"):format(order.id, recorded, part.amount))
    end
end

--- Records the money received for a payment attempt as payments of all its orders. Rejects the request if the amount is
--- wrong.
local function pay_orders(tx, attempt, payment)
    if attempt.received.amount ~= attempt.amount then
        reject("CONFLICT", ("the provider received %d instead of %d"):format(attempt.received.amount, attempt.amount))
    end
    for _, part in ipairs(attempt.parts) do pay_part(tx, part, payment) end
end

--- Records the money received for a payment attempt in the ledger, and marks all of it as owed back to the buyer.
local function owe_refund(tx, attempt, payment)
    local received, parts = attempt.received.amount, attempt.parts
    -- If the amount received is not the expected one, there is no right way to divide it between the orders. It is then
    -- recorded entirely for the first order.
    if received ~= attempt.amount then parts = { { order = parts[1].order, amount = received } } end
    for _, part in ipairs(parts) do
        local order = order_of(tx, part)
        -- `due` is the part of the payment that covers the order's unpaid balance. tx:pay already marks any excess as
        -- owed to the buyer, so only `due` needs the explicit refund below.
        local due = math.min(math.max(order.balance, 0), part.amount)
        refund_late_payment(tx, order, attempt, function()
            local _, entry = tx:pay(order, { amount = part.amount, method = payment.method,
                reference = payment.reference })
            if entry.already then
                reject("CONFLICT", ("this payment is already recorded for order %s"):format(order.id))
            end
            if due > 0 then tx:refund(order, { amount = due, payment = entry.entry, owed = true }) end
        end)
    end
end

--- Calls the function `step`. Returns nil on success. After a rejection, the step's changes are undone and the
--- rejection's message is returned. Any other error, such as a bug in a policy, is raised again, so that the payment is
--- processed again later instead of being refunded.
local function rejection_of(step, tx, payment_attempt, payment)
    local succeeded, problem = tx:attempt(function() -- Like pcall, but undoes a failed step.
        step(tx, payment_attempt, payment)
        kept_rules.enforce(tx) -- At the end of the request, a rejection would lose the payment.
    end)
    tx:with_codes(nil) -- Restore the request's voucher codes and its user, in case `step` replaced them.
    if succeeded then return nil end
    if type(problem) ~= "table" or problem.code == "INTERNAL" then error(problem, 0) end
    -- A rejection's message has the placeholder SEAT for the seat's label.
    return (tostring(problem.message):gsub("SEAT", function() return problem.seat end))
end
M.rejection_of = rejection_of

--- Applies the money `received` to a payment attempt that has no payment yet, and sets the attempt's status. The status
--- is "paid" if the money pays for the orders, "returned" if the money must be refunded, and "unmatched" if the money
--- could not be recorded in the ledger.
---@param attempt Attempt
---@param received { amount: integer, currency: string, reference: string }
function M.settle(tx, attempt, received)
    local payment = { method = attempt.provider, reference = received.reference }
    -- Close the attempt as "paid" first. The status is corrected below if the money cannot pay for the orders.
    attempt.received, attempt.closed_at, attempt.status = received, tx.now, "paid"
    attempt.reason = nil
    if (attempt.data or {}).missing_at_provider ~= nil then attempt.resolved = nil end -- The money is news for staff.
    -- A checkout's URL can be larger than the rest of the attempt, and usher.payments needs it only until now.
    if attempt.data and attempt.data.temporary_url == true and tx.user.name == "plugin:" .. attempt.provider then
        attempt.data.url, attempt.data.temporary_url = nil, nil
    end
    attempts.save(tx, attempt)
    polls.stop(tx, attempt)
    -- Remove the orders' payment locks before paying, so that hooks can change the orders.
    for _, part in ipairs(attempt.parts) do
        if tx:order(part.order) then tx:set_order_field(tx:order(part.order), "payment_lock", nil) end
    end
    if received.currency ~= attempt.currency then
        attempt.status = "unmatched"
        attempt.reason = ("the provider received %s instead of %s"):format(received.currency, attempt.currency)
    else
        -- Try to pay for the orders. If that is rejected, try to record the money as a refund that is owed.
        attempt.reason = rejection_of(pay_orders, tx, attempt, payment)
        if attempt.reason then
            local refund_rejection = rejection_of(owe_refund, tx, attempt, payment)
            attempt.status = refund_rejection and "unmatched" or "returned"
            attempt.reason = refund_rejection or attempt.reason
        end
    end
    if attempt.reason then attempts.save(tx, attempt) end
    attempts.follow_money(tx, attempt) -- Lock an order again if another payment for it is in progress.
end

return M
