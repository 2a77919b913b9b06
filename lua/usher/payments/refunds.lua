--- Carries out the refunds that the ledger records as due, and records the refunds and chargebacks that were started at
--- the provider.
local deny = require("engine.policy").deny

local M = {}

local REFUND_ATTEMPTS = 1000 -- A failing refund job is retried for about a week, and then gives up.
--- A refund job switches to a new idempotency key after this many attempts, because some providers keep returning the
--- same error for a key whose request has failed. The new key cannot cause a double refund: the job first checks the
--- provider's list of refunds, and by then the previous request is minutes old, so the list shows its result.
local ATTEMPTS_PER_KEY = 20

--- Returns the provider's ID of a payment, which is the first word of the payment's reference in the ledger. The
--- reference has further words only if the money came back because a chargeback was reversed or a refund failed.
---@param ledger_reference? string
---@return string?
function M.provider_reference(ledger_reference) return ledger_reference and ledger_reference:match "^[^ ]+" end

-- ---- Recording money that went back ----

--- Finds the orders that hold money from one payment: those in `orders`, and any that were split off from them.
--- `method` is the provider's name, and `payment_reference` is the provider's ID of the payment.
---
--- Returns one record for each ledger entry that brought this money into an order. A record has these fields:
--- - `order`: the order's ID.
--- - `entry` and `reference`: the number of that ledger entry, and the payment's reference in the ledger.
--- - `left`: the amount that can still be refunded.
--- - `returned`: a map from the provider's ID of each recorded refund to the refund's amount.
local function holders_of(tx, method, payment_reference, orders)
    local holders, seen = {}, {}
    for _, order in ipairs(orders) do -- The loop appends split-off orders to `orders`, and visits them too.
        local by_entry = {}
        local entries = not seen[order] and tx:ledger(order) or {} -- Read each order's ledger only once.
        for _, entry in ipairs(entries) do
            local reference = entry.kind == "payment" and entry.reference or entry.payment_reference
            local is_other_provider = entry.kind == "payment" and entry.method ~= method
            if M.provider_reference(reference) == payment_reference and not is_other_provider then
                -- Get the number of the ledger entry that brought the money into this order. That is the entry that
                -- `entry.payment` refers to, or else this entry itself.
                local number = entry.payment or entry.entry
                if not by_entry[number] then
                    by_entry[number] = { order = order, entry = number, left = 0, returned = {}, reference = reference }
                    holders[#holders + 1] = by_entry[number]
                end
                local holder = by_entry[number]
                -- Only these four kinds of entry move money into or out of the order.
                local sign = ({ payment = 1, transfer_in = 1, refund = -1, transfer_out = -1 })[entry.kind] or 0
                holder.left = holder.left + sign * entry.amount
                if entry.kind == "refund" and entry.reference then holder.returned[entry.reference] = entry.amount end
                if entry.kind == "transfer_out" then orders[#orders + 1] = entry.other_order end
            end
        end
        seen[order] = true
    end
    return holders
end

--- Records the refund or chargeback `req` in the ledger, except for any part that is already recorded. `holders` lists
--- the orders that hold money from the original payment. The amount is taken from one order after another. Returns the
--- amount that remains unrecorded because the orders hold too little.
local function record_return(tx, holders, req)
    local unrecorded = req.amount
    for _, holder in ipairs(holders) do unrecorded = unrecorded - (holder.returned[req.reference] or 0) end
    for _, holder in ipairs(holders) do
        -- Skip an order whose ledger already has this refund. `holder.left` is the most that the order can refund.
        local amount = holder.returned[req.reference] and 0 or math.min(unrecorded, holder.left)
        if amount > 0 then
            local _, entry = tx:refund(holder.order, { amount = amount, payment = holder.entry,
                reference = req.reference })
            -- `already` means that tx:refund found an earlier entry with this reference, and recorded nothing.
            unrecorded = unrecorded - (entry.already and 0 or amount)
        end
    end
    return unrecorded
end

--- Records that money has come back to the venue, because a chargeback was reversed or a refund failed. `holders` lists
--- the orders that the original payment paid for. Each order gets a new payment for the amount that it had lost.
--- Returns the amount that could not be recorded, which is always 0.
local function record_reversal(tx, holders, method, req)
    for _, holder in ipairs(holders) do
        -- `holder.returned` maps the ID of each chargeback or refund of `holder.order` to its amount.
        if holder.returned[req.reference] then
            -- The new payment's reference combines the IDs of the original payment and of the chargeback or refund.
            tx:pay(holder.order, { amount = holder.returned[req.reference], method = method,
                reference = ("%s after %s"):format(req.payment, req.reference) })
        end
    end
    return 0
end

--- Returns the transaction command with which the plugin records money that the provider has paid back.
---@param provider PaymentProvider
function M.command(provider)
    return {
        name = provider.name .. "-return", group = "orders", access = "operator",
        summary = ("Record a refund or chargeback of %s (the plugin calls this)"):format(provider.name),
        args = { { "orders", "string", many = true, help = "the orders that the payment was for" } },
        options = {
            { "payment", "string", help = "the provider's ID of the payment" },
            { "reference", "string", help = "the provider's ID of the refund or chargeback" },
            { "amount", "money", help = "its amount" },
            { "reversed", "bool", help = "the money has come back to the venue" },
        },
        run = function(tx, req)
            if not (req.payment and req.reference and req.amount) then
                deny { code = "BADARG", message = "--payment, --reference and --amount are required" }
            end
            -- `holders` lists the orders that hold money from the original payment.
            local holders = holders_of(tx, provider.name, req.payment, { table.unpack(req.orders) })
            -- Both functions return the amount that could not be recorded in the ledger.
            local unrecorded = req.reversed and record_reversal(tx, holders, provider.name, req)
                or record_return(tx, holders, req)
            return { unrecorded = unrecorded }
        end,
    }
end

--- Returns the refunds and chargebacks of a payment, as one list.
---@param provider PaymentProvider
---@param reference string The provider's ID of the payment.
---@return ProviderReturn[]
function M.returns_of(provider, ctx, reference)
    local returns = provider.refunds and provider.refunds(ctx, reference) or {}
    for _, chargeback in ipairs(provider.chargebacks and provider.chargebacks(ctx, reference) or {}) do
        returns[#returns + 1] = chargeback
    end
    return returns
end

--- Records a refund or chargeback in the ledger, by running the plugin's command NAME-return. A failed refund is
--- recorded as reversed, because the venue gets the money back. `payment` is the provider's ID of the original payment,
--- and `orders` lists the orders that this payment was for.
---@param refund ProviderReturn
local function record(ctx, orders, payment, refund)
    local arguments = { payment = payment, reference = refund.reference, amount = refund.amount,
        reversed = refund.status == "failed", table.unpack(orders) }
    local unrecorded = assert(ctx.usher.call(ctx.name .. "-return", arguments)).unrecorded
    -- If the refund is larger than the unrefunded part of the payment, the excess cannot be recorded.
    if unrecorded > 0 then
        ctx.log.warn(("%s returns %d more than %s paid"):format(refund.reference, unrecorded, payment))
    end
end

--- Updates the ledger with what happened to a payment at the provider: chargebacks, refunds that staff made in the
--- provider's dashboard, and refunds that failed. After a chargeback or a dashboard refund, the order keeps its seats
--- but has an unpaid balance, which door staff see at check-in.
---
--- A payment attempt with the status "unmatched" is not in the ledger, so nothing is recorded for it. It is marked as
--- resolved once all of its money has been paid back.
---@param provider PaymentProvider
---@param attempt table A response of `payment`.
---@param returns? ProviderReturn[] The payment's refunds and chargebacks, if the caller has fetched them.
function M.record_external(provider, ctx, attempt, returns)
    local payment_reference, orders, unmatched_refunded = attempt.received.reference, {}, 0
    for i, part in ipairs(attempt.parts) do orders[i] = part.order end
    for _, refund in ipairs(returns or M.returns_of(provider, ctx, payment_reference)) do
        if attempt.status == "unmatched" then
            unmatched_refunded = unmatched_refunded + (refund.status == "made" and refund.amount or 0)
        -- Record failed refunds, and successful refunds that have no `key`. A `key` means that Usher's refund job
        -- started the refund. That job records the success itself.
        elseif refund.status == "failed" or refund.status == "made" and not refund.key then
            record(ctx, orders, payment_reference, refund)
        end
    end
    if unmatched_refunded >= attempt.received.amount then
        assert(ctx.usher.set_payment { attempt.payment, resolved = true })
    end
end

-- ---- Refunds that Usher owes ----

--- If the order was cancelled because its event is being removed, returns the time until which the event can be
--- restored. Otherwise returns nil. The order's refund is delayed until that time, because a refund cannot be undone.
local function removed_until(order)
    for _, place in ipairs(order.status == "cancelled" and order.seats or {}) do
        -- Reading place.event raises an error if the event has been deleted for good. There is then no reason to delay
        -- the refund.
        local exists, time = pcall(function() return place.event.attributes.removed_until end)
        if exists and math.type(time) == "integer" then return time end
    end
end

--- Returns the plugin's `refund` hook, which adds a job whenever a payment made with this provider must be refunded.
--- The job's `key` identifies the refund at the provider. The key is built from the ledger entry, because the job's ID
--- can change between runs.
---@param provider PaymentProvider
function M.hook(provider)
    return function(tx, order, entry)
        if entry.kind ~= "refund_owed" or entry.method ~= provider.name or not entry.payment_reference then return end
        -- If the order's event is being removed, the option `at` delays the job until the event cannot be restored.
        tx:enqueue("refund", { key = ("%s-%d"):format(entry.order, entry.entry), order = entry.order,
            payment = entry.payment, amount = entry.amount, currency = entry.currency,
            reference = M.provider_reference(entry.payment_reference) },
            { attempts = REFUND_ATTEMPTS, at = removed_until(order) })
    end
end

--- Computes how much of each refund of one payment is still unpaid. `entries` is the order's ledger, and `payment` is
--- the payment's entry number. Returns a map from each refund's entry number to its unpaid amount.
local function refunds_left(entries, payment)
    local left = {}
    local due = {} -- The ledger entry numbers of the refunds that became due, oldest first.
    local owed = 0 -- The total that must still be refunded from this payment.
    local previous_order_total = 0 -- The `refund_owed` field of the previous ledger entry.
    for _, entry in ipairs(entries) do
        if entry.payment == payment then
            -- entry.refund_owed is the total that is owed for the whole order after this entry. The difference from the
            -- previous total is therefore the amount that this entry added or removed.
            owed = owed + entry.refund_owed - previous_order_total
            if entry.kind == "refund_owed" then
                due[#due + 1] = entry.entry -- `entry.entry` is the entry's number.
                left[entry.entry] = entry.amount
            end
            -- A "refund_withdrawn" entry cancels an amount that was owed. Subtract it from the newest refunds first.
            local withdrawn = entry.kind == "refund_withdrawn" and entry.amount or 0
            for i = #due, 1, -1 do
                local reduction = math.min(withdrawn, left[due[i]])
                withdrawn = withdrawn - reduction
                left[due[i]] = math.min(left[due[i]] - reduction, owed) -- No refund can exceed the total owed.
            end
        end
        previous_order_total = entry.refund_owed
    end
    return left
end

--- Returns the amount that a refund job must still pay back. The list `returns` has the refunds and chargebacks that
--- the payment provider reports. The function first records them in the ledger, because they can reduce the amount.
local function still_owed(provider, ctx, job_data, returns)
    if #returns > 0 then
        local attempt, message, code = ctx.usher.payment { job_data.reference, provider = ctx.name }
        assert(attempt or code == "NOTFOUND", message) -- NOTFOUND is normal for a payment that staff recorded manually.
        if attempt and attempt.received then M.record_external(provider, ctx, attempt, returns) end
    end
    local entry = tonumber(job_data.key:match "%d+$") -- The key ends with the number of the refund's ledger entry.
    local owed_by_entry = refunds_left(assert(ctx.usher.ledger { job_data.order }), job_data.payment)
    return owed_by_entry[entry] or 0
end

--- Finds or starts the refund at the provider for a refund job. The first case that applies decides the result:
--- - If the provider already has this job's refund, returns that refund.
--- - If nothing is owed any more, returns nil.
--- - If another refund of the same payment is an obstacle, returns that refund. An obstacle is a pending refund that
---   staff started at the provider, or a failed refund that Usher started.
--- - Otherwise, starts a new refund and returns it.
local function find_or_start_refund(provider, ctx, job)
    local owed, obstacle = job.data, nil -- `owed` describes the refund that this job must make.
    local repayments = provider.refunds(ctx, owed.reference) -- Chargebacks are appended below.
    for _, refund in ipairs(repayments) do
        if refund.key == owed.key then return refund end
        -- A refund with a `key` was started by Usher, and blocks a new refund if it has failed. A refund without a
        -- `key` was started by staff, and blocks a new refund while it is pending.
        if refund.status == (refund.key and "failed" or "pending") then obstacle = refund end
    end
    for _, chargeback in ipairs(provider.chargebacks and provider.chargebacks(ctx, owed.reference) or {}) do
        repayments[#repayments + 1] = chargeback
    end
    local amount = still_owed(provider, ctx, owed, repayments)
    if amount <= 0 then return nil end
    -- The idempotency key changes after every ATTEMPTS_PER_KEY attempts.
    return obstacle or provider.refund(ctx, { reference = owed.reference, amount = amount, currency = owed.currency,
        key = owed.key, idempotency_key = ("%s-%d"):format(owed.key, job.attempt // ATTEMPTS_PER_KEY) })
end

--- Returns the handler of the job that makes one refund. The ledger shows the refund as owed until the provider
--- confirms it.
---@param provider PaymentProvider
function M.job(provider)
    return function(ctx, job)
        local refund = find_or_start_refund(provider, ctx, job)
        if not refund then return end
        if refund.status == "pending" then return job:repeat_after(ctx.settings.poll) end
        if refund.status == "failed" then
            return job:give_up(("refund %s failed; pay order %s back in another way, and record that with `refund`")
                :format(refund.reference, job.data.order))
        end
        record(ctx, { job.data.order }, job.data.reference, refund)
    end
end

return M
