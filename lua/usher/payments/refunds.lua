--- Carries out the refunds that the ledger records as due, and records the refunds and chargebacks that were started at
--- the provider.
local deny = require("engine.policy").deny

local M = {}

local REFUND_ATTEMPTS = 1000 -- A refund is retried for about a week before its job is dead.
--- The number of attempts of a refund job that use the same idempotency key. The key must change eventually, because
--- some providers keep replaying a failed response for it. Changing it is safe by then: minutes have passed since the
--- last request, so the provider's list of refunds shows whether that request took effect.
local ATTEMPTS_PER_KEY = 20

--- Returns the provider's ID of a payment, which is the first word of the payment's reference in the ledger. The
--- reference has further words only if the entry records a reversed chargeback or a bounced refund.
---@param ledger_reference? string
---@return string?
function M.provider_reference(ledger_reference) return ledger_reference and ledger_reference:match "^[^ ]+" end

-- ---- Recording money that went back ----

--- Finds the orders that hold money from one payment: those in `orders`, and any that were split off from them. Returns
--- a list of records. Each has the `order`, the payment's ledger `entry`, the amount `left` to refund, and the amounts
--- already `returned`, by the provider's refund ID.
local function holders_of(tx, method, payment_reference, orders)
    local holders, seen = {}, {}
    for _, order in ipairs(orders) do -- The loop appends split-off orders to `orders`, and visits them too.
        local by_entry = {}
        for _, entry in ipairs(not seen[order] and tx:ledger(order) or {}) do
            local reference = entry.kind == "payment" and entry.reference or entry.payment_reference
            local is_other_provider = entry.kind == "payment" and entry.method ~= method
            if M.provider_reference(reference) == payment_reference and not is_other_provider then
                local number = entry.payment or entry.entry -- The entry that brought the money into this order.
                if not by_entry[number] then
                    by_entry[number] = { order = order, entry = number, left = 0, returned = {}, reference = reference }
                    holders[#holders + 1] = by_entry[number]
                end
                local holder = by_entry[number]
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

--- Records a refund or chargeback in the ledger, except for any part that is already recorded. The amount is spread
--- over `holders`, the orders that hold money from the payment. Returns the amount that could not be recorded.
local function record_return(tx, holders, req)
    local missing = req.amount
    for _, holder in ipairs(holders) do missing = missing - (holder.returned[req.reference] or 0) end
    for _, holder in ipairs(holders) do
        -- An order records each reference only once, and no more than it has left of the payment.
        local amount = holder.returned[req.reference] and 0 or math.min(missing, holder.left)
        if amount > 0 then
            local _, entry = tx:refund(holder.order, { amount = amount, payment = holder.entry,
                reference = req.reference })
            missing = missing - (entry.already and 0 or amount)
        end
    end
    return missing
end

--- Records a reversed chargeback or a bounced refund as a new payment. Each order in `holders` gets back the amount
--- that was recorded for it as refunded. Returns 0, because no amount is left unrecorded.
local function record_reversal(tx, holders, method, req)
    for _, holder in ipairs(holders) do
        if holder.returned[req.reference] then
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
            local holders = holders_of(tx, provider.name, req.payment, { table.unpack(req.orders) })
            return { unrecorded = req.reversed and record_reversal(tx, holders, provider.name, req)
                or record_return(tx, holders, req) }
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

--- Records a refund or chargeback in the ledger. If its status is "failed", its reversal is recorded instead.
--- `payment` is the provider's ID of the original payment, and `orders` lists the orders that it paid for.
---@param refund ProviderReturn
local function record(ctx, orders, payment, refund)
    local arguments = { payment = payment, reference = refund.reference, amount = refund.amount,
        reversed = refund.status == "failed", table.unpack(orders) }
    local unrecorded = assert(ctx.usher.call(ctx.name .. "-return", arguments)).unrecorded
    -- `unrecorded` is the part of the amount that exceeds what the orders have left of this payment.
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
    local payment, orders, returned = attempt.received.reference, {}, 0
    for i, part in ipairs(attempt.parts) do orders[i] = part.order end
    for _, refund in ipairs(returns or M.returns_of(provider, ctx, payment)) do
        if attempt.status == "unmatched" then
            returned = returned + (refund.status == "made" and refund.amount or 0)
        -- A successful refund with a `key` is skipped, because Usher's refund job started it and records it.
        elseif refund.status == "failed" or refund.status == "made" and not refund.key then
            record(ctx, orders, payment, refund)
        end
    end
    if returned >= attempt.received.amount then assert(ctx.usher.set_payment { attempt.payment, resolved = true }) end
end

-- ---- Refunds that Usher owes ----

--- If the order was cancelled because its event is being removed, returns the time until which the event can be
--- restored. Otherwise returns nil. The refund waits until that time, because it cannot be taken back.
local function removed_until(order)
    for _, place in ipairs(order.status == "cancelled" and order.seats or {}) do
        -- Reading a place raises an error once its event is gone. A refund that becomes due after that does not wait.
        local exists, time = pcall(function() return place.event.attributes.removed_until end)
        if exists and math.type(time) == "integer" then return time end
    end
end

--- Returns the plugin's `refund` hook, which adds a job whenever a payment made with this provider must be refunded.
--- The job's `key` identifies the refund at the provider. It is derived from the ledger entry, because the job's ID
--- changes each time the job repeats.
---@param provider PaymentProvider
function M.hook(provider)
    return function(tx, order, entry)
        if entry.kind ~= "refund_owed" or entry.method ~= provider.name or not entry.payment_reference then return end
        tx:enqueue("refund", { key = ("%s-%d"):format(entry.order, entry.entry), order = entry.order,
            payment = entry.payment, amount = entry.amount, currency = entry.currency,
            reference = M.provider_reference(entry.payment_reference) },
            { attempts = REFUND_ATTEMPTS, at = removed_until(order) })
    end
end

--- Returns how much is left of each refund that became due from one payment, by the number of the refund's ledger
--- entry. `entries` are the order's ledger entries, and `payment` is the number of that payment's entry.
---
--- A withdrawal reduces the newest refunds first. After each entry, every refund is also capped at what the payment
--- still owes. A refund that was withdrawn or paid in another way thus stays at 0, even if a new refund becomes due.
local function refunds_left(entries, payment)
    -- `due` lists the entry numbers of the refunds, oldest first. `owed` is what this payment currently owes.
    local left, due, owed, owed_before = {}, {}, 0, 0
    for _, entry in ipairs(entries) do
        if entry.payment == payment then
            -- `refund_owed` is the order's total after an entry, so its change is what this entry added or removed.
            owed = owed + entry.refund_owed - owed_before
            if entry.kind == "refund_owed" then due[#due + 1], left[entry.entry] = entry.entry, entry.amount end
            local withdrawn = entry.kind == "refund_withdrawn" and entry.amount or 0
            for i = #due, 1, -1 do
                local share = math.min(withdrawn, left[due[i]])
                withdrawn, left[due[i]] = withdrawn - share, math.min(left[due[i]] - share, owed)
            end
        end
        owed_before = entry.refund_owed
    end
    return left
end

--- Returns the amount that a refund job must still pay back. `owed` is the job's data. `returns` lists the payment's
--- refunds and chargebacks at the provider. They are recorded in the ledger first, because they may reduce the amount.
local function still_owed(provider, ctx, owed, returns)
    if #returns > 0 then
        local attempt, message, code = ctx.usher.payment { owed.reference, provider = ctx.name }
        assert(attempt or code == "NOTFOUND", message) -- NOTFOUND is normal for a payment that staff recorded manually.
        if attempt and attempt.received then M.record_external(provider, ctx, attempt, returns) end
    end
    local entry = tonumber(owed.key:match "%d+$") -- The key ends with the number of the refund's ledger entry.
    return refunds_left(assert(ctx.usher.ledger { owed.order }), owed.payment)[entry] or 0
end

--- Returns the provider's refund for a refund job, and starts that refund if it does not exist yet. Returns nil if
--- nothing is owed any more. If a refund that staff started at the provider is pending, or an earlier refund that Usher
--- started has failed, it returns that refund instead of starting a new one.
local function find_or_start_refund(provider, ctx, job)
    local owed, obstacle = job.data, nil
    local returns = provider.refunds(ctx, owed.reference)
    for _, refund in ipairs(returns) do
        if refund.key == owed.key then return refund end
        -- Only refunds that Usher started have a `key`.
        if refund.status == (refund.key and "failed" or "pending") then obstacle = refund end
    end
    for _, chargeback in ipairs(provider.chargebacks and provider.chargebacks(ctx, owed.reference) or {}) do
        returns[#returns + 1] = chargeback
    end
    local amount = still_owed(provider, ctx, owed, returns)
    if amount <= 0 then return nil end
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
