--- The command `correct-method`, for a payment or a refund that staff have recorded with the wrong method.
local audit = require "features.access.audit"
local holders = require "features.payments.holders"
local mistakes = require "features.payments.mistakes"
local payment_methods = require "base.payment_methods"

local is_correctable, is_recorded_by_hand = mistakes.is_correctable, mistakes.is_recorded_by_hand

--- Lists the payments that can be corrected, each with the order's part of it. Refunds do not lower that part, because
--- they have their own method.
local function payments_of(tx, order)
    local list, by_number = {}, {}
    for _, entry in ipairs(tx:ledger(order)) do
        local number, change = entry.payment or entry.entry, holders.change_of(entry)
        if payment_methods.of(entry.method).is_complimentary then
            deny { code = "CONFLICT", message = ("order %s has a payment with the method comp"):format(order.id),
                hint = "record a refund and a new payment instead" }
        end
        if change > 0 and not by_number[number] and is_correctable(entry) then
            by_number[number] = { entry = number, method = entry.method, amount = 0 }
            list[#list + 1] = by_number[number]
        end
        local payment = (entry.kind ~= "refund" or entry.correction) and by_number[number]
        if payment then payment.amount = payment.amount + change end
    end
    return list
end

local function find_payment(tx, req)
    local found, names = {}, {}
    for _, one in ipairs(payments_of(tx, req.order)) do
        if one.amount > 0 and one.method ~= req.right and one.entry == (req.payment or one.entry) then
            found[#found + 1], names[#names + 1] = one, ("%d (%s, %d)"):format(one.entry, one.method, one.amount)
        end
    end
    if found[2] then
        deny { code = "BADARG", message = "the order has several payments",
            hint = "name one with --payment: " .. table.concat(names, ", ") }
    end
    return found[1] or deny { code = "NOTFOUND",
        message = ("the order has no such payment that staff have recorded with another method than %s")
            :format(req.right),
        hint = ("`ledger %s` lists its entries; name a refund with --refund"):format(req.order.id) }
end

--- Returns the refund that `--refund` names, unless it was undone or is itself the first half of a correction.
local function find_refund(tx, req)
    if req.payment then deny { code = "BADARG", message = "give either --payment or --refund" } end
    payments_of(tx, req.order) -- Rejects an order with a `comp` payment.
    local found
    for _, entry in ipairs(tx:ledger(req.order)) do
        local is_payout = entry.kind == "refund" and not (entry.chargeback or entry.mistake)
        if entry.entry == req.refund and is_payout then found = entry end
        if entry.undoes == req.refund then found = nil end
    end
    if found and is_correctable(found) and found.method ~= req.right then return found end
    return deny { code = "NOTFOUND",
        message = ("the order has no such refund that staff have recorded with another method than %s")
            :format(req.right), hint = ("`ledger %s` lists its refunds"):format(req.order.id) }
end

local function letters_of(word)
    local letters = {}
    for letter in word:lower():gmatch "." do letters[#letters + 1] = letter end
    table.sort(letters)
    return table.concat(letters)
end

--- A venue may name its own methods, but one with just the letters of a usual one would split the till's report.
local function reject_misspelling(method)
    for _, usual in ipairs { "card", "cash", "transfer" } do
        if method ~= usual and letters_of(method) == letters_of(usual) then
            deny { code = "BADARG", message = ("there is no method '%s'"):format(method),
                hint = ("did you mean %s?"):format(usual) }
        end
    end
end

local function correct_method(tx, req)
    if not is_recorded_by_hand(req.right) then
        deny { code = "BADARG", message = "the right method must be one with which staff take money, such as card" }
    end
    reject_misspelling(req.right)
    local order, payment = req.order, assert((req.refund and find_refund or find_payment)(tx, req))
    tx:correct_method(order, payment.entry, payment.amount, req.right)
    audit.record(tx, "override", "method-corrected", order.id,
        { method = { from = payment.method, to = req.right }, amount = payment.amount, currency = order.currency })
    return order
end

return command {
    name = "correct-method", group = "orders", kind = "transaction", access = "operator", staff_role = "cashier",
    since = "0.7.0", response = "Order",
    summary = "Correct the method of a payment or a refund, such as cash to card",
    example = "correct-method 7H2K card",
    description = [[Records two ledger entries with the mark `correction`: a refund with the wrong method, and a
        payment with the right one. They count today, for the user who took the payment. The audit trail says who has
        corrected it. No money moves, so no hook runs, and the customer gets no mail or invoice. With `--refund`, they
        are a payment with the wrong method, and a refund with the right one.]],
    args = {
        { "order", "order", help = "the order's ID" },
        { "right", "string", means = "method", meta = "METHOD", help = "how the customer has really paid" },
    },
    options = {
        { "payment", "int", meta = "ENTRY", help = "the payment's ledger entry, if the order has several" },
        { "refund", "int", meta = "ENTRY", help = "the ledger entry of a refund to correct instead" },
    },
    errors = {
        BADARG = "The method moves no money, is a provider's or is misspelt, or `--payment` is needed.",
        NOTFOUND = "The order does not exist, or staff have recorded no such entry with another method.",
        CONFLICT = "The order has a `comp` payment.",
    },
    run = correct_method,
}
