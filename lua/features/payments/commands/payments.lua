--- The commands that record and list payments and refunds: pay, refund and ledger.
local days = require "base.days"
local helpers = require "engine.order_helpers"
local holders = require "features.payments.holders"
local order_features = require "engine.order_features"
local removed_events = require "features.removals.removed_events"

local PAGE_DEFAULT = 100

--- Rejects the request if a guest sent it, which can happen through a plugin's route.
local function reject_guest(tx)
    if tx.user.guest then deny { code = "NOPERM", message = "guests cannot record payments or refunds" } end
end

--- Builds the response type Account from a ledger entry, without reading the order. It is used if a refund is a retry,
--- or if the order has been deleted.
local function account_response(entry, already)
    return { order = entry.order, paid = entry.paid, refund_owed = entry.refund_owed, currency = entry.currency,
        already = already or entry.already }
end

--- Implements `pay`, which records a payment for an order. An amount above the balance is rejected without --overpay.
local function pay(tx, req)
    reject_guest(tx)
    local order, is_deleted = req.order, type(req.order) == "string"
    local balance = not is_deleted and order.balance or holders.balance_of_deleted(tx:ledger(order))
    local payment, entry = { amount = req.amount, method = req.method, reference = req.reference }, {}
    removed_events.await_undo(tx, { is_deleted and order or order.id },
        function() entry = select(2, tx:pay(order, payment)) end)
    -- Check for overpayment only now, after tx:pay has ruled out a retry. A retry has the same reference as an earlier
    -- payment, and must succeed although nothing is due any more. A rejection here undoes the payment.
    if entry.amount > balance and not (req.overpay or entry.already) then
        deny { code = "CONFLICT", reason = "amount_changed", values = { due = balance, given = entry.amount },
            message = ("the balance is %d, not %d"):format(balance, entry.amount),
            hint = "if this amount was really received, add --overpay; the excess is then owed as a refund" }
    end
    if is_deleted then return account_response(table.remove(tx:ledger(order)), entry.already) end
    if entry.already then return helpers.with(tx, order, { already = true }) end
    order_features.follow_payment(tx, order)
    return order
end

--- Rejects the request if a refund has paid out money that the order has only as complimentary payments.
local function reject_refund_of_comp(tx, refunded)
    local free = 0
    for _, entry in ipairs(tx:ledger(refunded.order)) do
        if entry.method == "comp" then free = free + holders.change_of(entry) end
    end
    if free > 0 and refunded.paid + refunded.refund_owed < free then
        deny { code = "CONFLICT", message = "the refund exceeds the money that was paid, because the rest was free",
            hint = "to take back a complimentary payment, leave out --method" }
    end
end

--- Rejects the request if its entries, which follow the order's first `count`, have made the customer owe `debt`. A
--- provider's refund has already happened, and a complimentary payment is taken back in order to be paid.
local function reject_debt(tx, req, order, count, debt)
    if debt <= 0 or order.status == "held" then return end
    local entries = tx:ledger(order)
    for i = count + 1, #entries do
        local method = entries[i].method
        local is_from_provider = req.reference and (method ~= "cash" or entries[i].chargeback)
        if not (method == "comp" or is_from_provider) then
            deny { code = "CONFLICT", message = ("the refund is %d more than the customer is owed"):format(debt),
                hint = "to give money back, use `goodwill` or `cancel` first; to record a refund that a provider "
                    .. "has made, add its ID as --reference" }
        end
    end
end

--- Implements `refund`, which records a refund. Returns the order or, if the order has been deleted, only the amounts
--- that were paid and that must still be refunded.
local function refund(tx, req)
    reject_guest(tx)
    if req.mistake then
        local order, entry = require("features.payments.mistakes").take_back(tx, req)
        return order or account_response(entry)
    end
    local balance, earlier = (tx:order(req.order) or {}).balance, tx:ledger(req.order)
    local newest = earlier[#earlier]
    local order, entry = tx:refund(req.order, { amount = req.amount, method = req.method, reference = req.reference,
        owed = req.owed, payment = req.payment })
    if req.of and not entry.already then
        require("engine.counter").check_quote(req.of, newest and newest.refund_owed or 0, entry)
    end
    if req.method and req.method ~= "comp" and not entry.already then reject_refund_of_comp(tx, entry) end
    if not order then return account_response(entry) end
    if order.balance > balance then
        require("features.payments.kept_money").waive_for_refund(tx, order, order.balance - balance)
        reject_debt(tx, req, order, #earlier, order.balance - balance)
    end
    return entry.already and helpers.with(tx, order, { already = true }) or order
end

--- Returns the response to a retried `refund`, from the order's newest ledger entry.
local function refund_again(tx, req)
    local entries = tx:ledger(req.order)
    return account_response(entries[#entries])
end

local LEVELS = { public = 1, client = 2, operator = 3, admin = 4 }

--- Returns the command line that lists the next page of the ledger.
local function next_command(req, after)
    local words = { req.owed and "ledger --owed" or "ledger" }
    for _, name in ipairs { "from", "to", "limit" } do
        if req[name] then words[#words + 1] = ("--%s %d"):format(name, req[name]) end
    end
    return ("%s --after %d"):format(table.concat(words, " "), after)
end

--- Returns whether payment providers pay back all that an order is owed.
local function is_paid_automatically(tx, id)
    local order = tx:order(id)
    local parts = order and require("features.payments.money_summary").open_refunds(tx:ledger(order)) or {}
    for _, part in ipairs(parts) do
        if not part.automatic then return false end
    end
    return parts[1] ~= nil
end

--- Implements `ledger`, which returns an order's entries or, for operators, one page of all entries.
local function ledger(tx, req)
    days.resolve(tx, req)
    if req.order then
        if req.from or req.to or req.after or req.limit then
            deny { code = "BADARG", message = "an order's entries cannot be filtered or paged",
                hint = "leave out either the order or the options" }
        end
        local entries = tx:ledger(req.order)
        return req.owed and require("features.payments.money_summary").open_refunds(entries) or entries
    end
    if LEVELS[tx.user.access] < LEVELS.operator then
        deny { code = "NOPERM", message = "only an operator can list the entries of all orders",
            hint = "name an order" }
    end
    local entries, after = tx:ledger_page { from = req.from, to = req.to, after = req.after, owed = req.owed,
        limit = req.limit or PAGE_DEFAULT }
    for _, entry in ipairs(req.owed and entries or {}) do
        entry.automatic = is_paid_automatically(tx, entry.order) or nil
    end
    return helpers.list(entries, after ~= nil, after and next_command(req, after))
end


return {
    command {
        name = "pay", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "Refunded",
        summary = "Record a payment for an order",
        example = "pay 7H2K --method cash",
        description = [[Records that the customer has paid the order's balance, or a part of it. Usher does not move any
            money. Paying for a hold does not book it; use `confirm` for that. The command also works after a cancelled
            order has been deleted, for example if you win a dispute.

            If the order already has a payment with this method and reference, the command records nothing and returns
            the order with `"already": true`.]],
        args = {
            { "order", "order", or_text = true, help = "the order's ID" },
            { "amount", "money", selects = true, optional = true,
                help = "the amount in minor units; defaults to the balance" },
        },
        options = {
            { "method", "string", means = "method",
                help = "cash, card, transfer or a provider's name; required" },
            { "reference", "string", means = "reference",
                help = "the provider's ID of the payment, or a receipt number" },
            { "overpay", "bool", help = "accept more than the balance, and owe the excess as a refund" },
        },
        errors = {
            BADARG = "The method is missing or invalid, or the amount is not positive.",
            NOTFOUND = "The order does not exist and has no ledger entries.",
            DENIED = "The policy's `pay` hook rejects the payment.",
            CONFLICT = "The amount exceeds the balance, or the reference was recorded with another amount.",
        },
        run = pay,
    },
    command {
        name = "refund", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "Refunded",
        summary = "Record a refund for an order",
        example = "refund 7H2K --method cash",
        description = [[Records that money was paid back to the customer. Usher does not move any money. If you omit the
            amount, it defaults to the whole refund that the customer is owed, for example after `cancel`. The command
            also works after a cancelled order has been deleted.

            If you refund more than the customer is owed, the excess first waives fees that the venue has kept, and
            `audit` lists that as `fee-waived`. Anything beyond that is refused: use `goodwill` to lower the price. The
            exception is a refund or chargeback that a provider has made. Give its ID as `--reference`, and the rest
            becomes a balance that the customer must pay. Refunds can never exceed the order's
            payments. If the order already has a refund with this reference, the command records nothing and responds
            with `"already": true`.

            With `--mistake`, the command takes back a whole payment that staff have recorded but never received. The
            entry has the marks `correction` and `mistake`, no fee is waived, and the amount is due again.]],
        args = {
            { "order", "string", means = "order", meta = "ORDER", help = "the order's ID" },
            { "amount", "money", selects = true, optional = true,
                help = "the amount in minor units; defaults to the amount owed" },
        },
        options = {
            { "method", "string", means = "method",
                help = "how the money was returned; defaults to the payment's method" },
            { "reference", "string", means = "reference",
                help = "the provider's ID of the refund, or the number of a cash receipt" },
            { "payment", "int", meta = "ENTRY",
                help = "the ledger entry of the payment to return; defaults to the newest" },
            { "owed", "bool", help = "record that the refund is owed and has not been made yet" },
            { "of", "money", meta = "OWED", help = "the order's `refund_owed` as you saw it; fails if it has changed" },
            { "mistake", "bool", help = "take back the payment in --payment, which was recorded by mistake" },
        },
        errors = {
            BADARG = "The method is invalid, the amount is not positive, `--owed` has no amount, or `--mistake` has "
                .. "anything but `--payment`.",
            NOTFOUND = "The order does not exist and has no ledger entries.",
            DENIED = "The policy's `refund` hook rejects the refund.",
            NOPERM = "Only a manager can pay out what an unpaid gift card has paid.",
            CONFLICT = "The amount exceeds what was paid or would pay out a `comp` payment, the method `gift-card` or "
                .. "`comp` is not the payment's, `--of` differs, too little is owed, or `--mistake` names a payment "
                .. "that staff have not recorded or that is no longer whole.",
        },
        run = refund,
        again = refund_again,
    },
    command {
        name = "ledger", group = "orders", kind = "transaction", access = "client", read = "linearizable",
        since = "0.3.0", response = "LedgerEntries",
        summary = "List sales, payments and refunds",
        example = "ledger --from 2026-05-01 --to 2026-06-01",
        description = [[Lists ledger entries in the order in which they were recorded. With ORDER, the command lists all
            entries of that order, even after the order has been deleted. Without ORDER, the command lists the entries
            of all orders, which needs operator access.]],
        args = { { "order", "string", selects = true, means = "order", optional = true, meta = "ORDER",
            help = "the order's ID" } },
        options = {
            days.OPTION,
            { "from", "time", selects = true, meta = "TIME", help = "only entries at or after this time" },
            { "to", "time", selects = true, meta = "TIME", help = "only entries before this time" },
            { "owed", "bool", help = "only the newest entry of each order, or payment of ORDER, with a refund owed" },
            { "limit", "int", help = "the maximum number of entries, from 1 to 1000; defaults to 100" },
            { "after", "int", meta = "ENTRY", help = "continue the list after this entry" },
        },
        errors = {
            BADARG = "`--limit` is out of range, or an order is combined with an option other than `--owed`.",
            NOTFOUND = "The order does not exist and has no ledger entries.",
            NOPERM = "A client did not name an order.",
        },
        run = ledger,
    },
}
