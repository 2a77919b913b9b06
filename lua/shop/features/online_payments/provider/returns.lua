--- Records the money that went back to a buyer at the provider: refunds and chargebacks, and their reversals.
local deny = require("engine.policy").deny
local payment_holders = require "features.payments.holders"
local mode = require "features.online_payments.provider.mode"
local pacing = require "features.online_payments.provider.pacing"
local sent_refunds = require "features.online_payments.provider.sent_refunds"

local M = {}

local KEY_BYTES_MAX = 100

--- Returns the provider's ID of a payment, which is the first word of the payment's reference in the ledger. The
--- reference has further words only if the money came back because a chargeback was reversed or a refund failed.
---@param ledger_reference? string
---@return string?
function M.provider_reference(ledger_reference)
    return ledger_reference and ledger_reference:match "[^ ]+" or ledger_reference
end

-- ---- In the transaction ----

--- Finds the orders that hold money from one payment: those in `orders`, and any that were split off from them.
--- `method` is the provider's name, and `payment_reference` is the provider's ID of the payment.
---
--- Each PaymentHolder has these further fields:
--- - `at_stake`: the most that one refund or chargeback can take. It leaves out what staff have recorded as refunded at
---   the provider, because that may be the same money.
--- - `returned`: a map from the provider's ID of each recorded refund to the refund's amount.
--- - `by_plugin`: the same for the refunds that the plugin has recorded.
local function holders_of(tx, method, payment_reference, orders)
    ---@type table[]
    local holders = payment_holders.find(tx, orders, function(entry)
        if entry.kind ~= "payment" then return M.provider_reference(entry.payment_reference) == payment_reference end
        return entry.method == method and M.provider_reference(entry.reference) == payment_reference
    end)
    for _, holder in ipairs(holders) do
        holder.at_stake, holder.returned, holder.by_plugin = holder.received, {}, {}
        for _, entry in ipairs(holder.refunds) do
            local id = M.provider_reference(entry.reference)
            if id then holder.returned[id] = (holder.returned[id] or 0) + entry.amount end
            if id and entry.user == "plugin:" .. method then
                holder.by_plugin[id] = (holder.by_plugin[id] or 0) + entry.amount
            elseif entry.method == method then
                holder.at_stake = holder.at_stake - entry.amount
            end
        end
    end
    return holders
end

--- Divides `amount` among `holders`, and returns their parts in the same order.
local function parts_of(holders, amount, reference)
    local limits = {}
    for i, holder in ipairs(holders) do
        limits[i] = { left = holder.returned[reference] and 0 or holder.left,
            most = holder.at_stake - (holder.by_plugin[reference] or 0) }
    end
    return (payment_holders.divide(limits, amount))
end

--- Records the refund or chargeback `req` in the ledger, except for any part that is already recorded. `holders` lists
--- the orders that hold money from the original payment. Returns the amount that remains unrecorded.
local function record_return(tx, holders, req)
    local unrecorded, has_part = req.amount, {}
    for _, holder in ipairs(holders) do
        unrecorded = unrecorded - (holder.returned[req.reference] or 0)
        has_part[holder.order] = has_part[holder.order] or holder.returned[req.reference] ~= nil
    end
    for i, amount in ipairs(parts_of(holders, unrecorded, req.reference)) do
        local holder, reference = holders[i], req.reference
        -- An order can pay a further part if a refund has bounced since. tx:refund ignores a repeated reference.
        if has_part[holder.order] then reference = ("%s from %d"):format(reference, holder.entry) end
        if req.chargeback then reference = reference .. " chargeback" end
        if amount > 0 then
            has_part[holder.order] = true
            local _, entry = tx:refund(holder.order, { amount = amount, payment = holder.entry, reference = reference,
                overdraw = amount > holder.left or nil })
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
    local lost = {}
    for _, holder in ipairs(holders) do
        lost[holder.order] = (lost[holder.order] or 0) + (holder.returned[req.reference] or 0)
    end
    for _, holder in ipairs(holders) do
        if lost[holder.order] > 0 then
            -- The new payment's reference combines the IDs of the original payment and of the chargeback or refund.
            tx:await_undo(holder.order, function()
                tx:pay(holder.order, { amount = lost[holder.order], method = method,
                    reference = ("%s after %s"):format(req.payment, req.reference) })
            end)
            lost[holder.order] = 0
        end
    end
    return 0
end

--- Returns the transaction command with which the plugin records money that the provider has paid back.
---@param provider PaymentProvider
function M.command(provider)
    return {
        name = provider.name .. "-return", group = "orders", access = "operator", audience = "usher",
        summary = ("Record a refund or chargeback of %s (the plugin calls this)"):format(provider.name),
        args = { { "orders", "string", means = "order", many = true, help = "the orders that the payment was for" } },
        options = {
            { "payment", "string", means = "reference", help = "the provider's ID of the payment" },
            { "reference", "string", means = "reference", help = "the provider's ID of the refund or chargeback" },
            { "amount", "money", help = "its amount" },
            { "reversed", "bool", help = "the money has come back to the venue" },
            { "chargeback", "bool", help = "it is a chargeback" },
            { "key", "string", means = "internal",
                help = "the key of a refund that Usher has started, whose claim ends" },
            { "claim", "json", means = "internal",
                help = "record nothing, but claim a refund that a job is about to send" },
        },
        run = function(tx, req)
            if req.claim then
                local claimed, listed = sent_refunds.claim(tx, json.decode(req.claim))
                return { claimed = claimed, listed = listed }
            end
            if req.key then sent_refunds.release(tx, req.key) end
            if not (req.payment and req.reference and req.amount) then
                deny { code = "BADARG", message = "--payment, --reference and --amount are required" }
            end
            -- `holders` lists the orders that hold money from the original payment.
            local holders = holders_of(tx, provider.name, req.payment, req.orders)
            -- Both functions return the amount that could not be recorded in the ledger.
            local unrecorded = req.reversed and record_reversal(tx, holders, provider.name, req)
                or record_return(tx, holders, req)
            return { unrecorded = unrecorded }
        end,
    }
end

-- ---- In the script VM ----

--- Returns the attempt that a payment settled, or nil. A payment that staff recorded with `pay` has none.
---@param reference string The provider's ID of the payment.
---@return table? attempt
function M.attempt_of(ctx, reference)
    local attempt, message, code = ctx.usher.payment { reference, provider = ctx.name }
    assert(attempt or code == "NOTFOUND", message)
    return attempt and attempt.received and attempt or nil
end

--- Adds a job that asks the provider again about a dispute that began at `since`, unless such a job exists.
---@param id string The attempt's ID.
---@param since integer
function M.watch_dispute(ctx, id, since)
    ctx:enqueue("poll", { payment = id, returns = true },
        { key = "dispute " .. id, delay = pacing.poll_delay(ctx, since) .. "ms" })
end

--- Stores with an attempt how much of it is disputed, which `doctor` reports. The amount 0 ends the dispute.
---@param inquiry? true The dispute has taken no money yet.
local function mark_dispute(ctx, attempt, amount, inquiry)
    local dispute = (attempt.data or {}).dispute or { amount = 0 }
    if amount == dispute.amount and inquiry == dispute.inquiry then return end
    assert(ctx.usher.set_payment { attempt.payment,
        data = { dispute = amount > 0 and { amount = amount, since = ctx.now(), inquiry = inquiry } } })
    if amount == 0 then return end
    ctx.log.warn(("the buyer disputes payment %s"):format(attempt.payment))
    M.watch_dispute(ctx, attempt.payment, ctx.now()) -- Another request may have seen the dispute's end meanwhile.
end

--- Returns a payment's chargebacks. A key may lack the right to list them, which matters only if there are any.
---@param provider PaymentProvider
---@param reference string The provider's ID of the payment.
---@return ProviderReturn[]
function M.chargebacks_of(provider, ctx, reference)
    if not provider.chargebacks then return {} end
    local is_listed, list = pcall(provider.chargebacks, ctx, reference)
    if is_listed then return list end
    local attempt = M.attempt_of(ctx, reference)
    local state = attempt and provider.fetch(ctx, attempt) or {}
    if state.has_chargebacks == false or state.has_returns == false then return {} end
    if attempt and state.has_chargebacks and not (attempt.data or {}).dispute then
        mark_dispute(ctx, attempt, state.amount)
    end
    error(list, 0)
end

--- Returns the refunds and the chargebacks of a payment.
---@param provider PaymentProvider
---@param reference string The provider's ID of the payment.
---@return ProviderReturn[] refunds
---@return ProviderReturn[] chargebacks
function M.list(provider, ctx, reference)
    local refunds = provider.refunds and provider.refunds(ctx, reference) or {}
    return refunds, M.chargebacks_of(provider, ctx, reference)
end

--- Returns the total and the number of the refunds or chargebacks that have this status.
---@param list ProviderReturn[]
---@param status string
---@return integer amount
---@return integer count
function M.sum(list, status)
    local amount, count = 0, 0
    for _, one in ipairs(list) do
        if one.status == status then amount, count = amount + one.amount, count + 1 end
    end
    return amount, count
end

--- Returns whether a refund has failed because of a dispute that has not taken or returned any money yet.
---@param refunds ProviderReturn[]
---@param chargebacks ProviderReturn[]
---@return boolean
function M.awaits_dispute(refunds, chargebacks)
    local has_inquiry = M.sum(chargebacks, "pending") > 0
    for _, refund in ipairs(refunds) do
        if refund.status == "failed" and (has_inquiry or refund.disputed and #chargebacks == 0) then return true end
    end
    return false
end

--- Records a refund or chargeback in the ledger, by running the plugin's command NAME-return. A failed refund is
--- recorded as reversed, because the venue gets the money back.
---@param orders string[] The orders that the payment was for.
---@param payment string The provider's ID of the payment.
---@param refund ProviderReturn
---@param is_chargeback? boolean
function M.record(ctx, orders, payment, refund, is_chargeback)
    local arguments = { payment = payment, reference = refund.reference, amount = refund.amount,
        reversed = refund.status == "failed", chargeback = is_chargeback, table.unpack(orders) }
    -- Other programs can put any text into a refund's key.
    local key = type(refund.key) == "string" and #refund.key <= KEY_BYTES_MAX and refund.key:match "^%w+%-%d+$"
    arguments.key = key or nil
    local unrecorded = assert(ctx.usher.call(ctx.name .. "-return", arguments)).unrecorded
    if unrecorded > 0 then
        ctx.log.warn(("%s returns %d more than %s paid"):format(refund.reference, unrecorded, payment))
    end
end

--- Returns the orders that a refund belongs to. One that Usher started has its order in its `key`, unless a restore has
--- lost that order. Any other belongs to `orders`, which the payment was for.
local function orders_of(ctx, refund, orders)
    local order = refund.key and refund.key:match "^(.+)%-%d+$"
    if not order or #orders == 1 and order == orders[1] then return orders end
    local entries, message, code = ctx.usher.ledger { order }
    assert(entries or code == "NOTFOUND", message)
    return entries and { order } or orders
end

--- Updates the ledger with the refunds and chargebacks of a payment. After a chargeback or a refund from the provider's
--- dashboard, the order keeps its seats but has an unpaid balance, which door staff see at check-in.
---
--- A payment attempt with the status "unmatched" is not in the ledger, so nothing is recorded for it. It is marked as
--- resolved once all of its money has been paid back.
---@param provider PaymentProvider
---@param attempt table A response of `payment`.
---@param refunds? ProviderReturn[] The results of M.list, if the caller has them.
---@param chargebacks? ProviderReturn[]
function M.record_all(provider, ctx, attempt, refunds, chargebacks)
    if mode.is_left_over(provider, ctx, attempt) then return mark_dispute(ctx, attempt, 0) end
    local payment, orders = attempt.received.reference, {}
    if not (refunds and chargebacks) then refunds, chargebacks = M.list(provider, ctx, payment) end
    local charged_back = M.sum(chargebacks, "made")
    if attempt.status == "unmatched" then
        if M.sum(refunds, "made") + charged_back >= attempt.received.amount then
            assert(ctx.usher.set_payment { attempt.payment, resolved = true })
        end
        return
    end
    for i, part in ipairs(attempt.parts) do orders[i] = part.order end
    -- Money that came back is recorded first, so that it is there for what went out again.
    for _, status in ipairs { "failed", "made" } do
        for _, refund in ipairs(refunds) do
            if refund.status == status then
                M.record(ctx, status == "made" and orders_of(ctx, refund, orders) or orders, payment, refund)
            end
        end
        for _, chargeback in ipairs(chargebacks) do
            if chargeback.status == status then M.record(ctx, orders, payment, chargeback, true) end
        end
    end
    local in_question = M.awaits_dispute(refunds, chargebacks) and attempt.received.amount
        or M.sum(chargebacks, "pending")
    if charged_back == 0 and in_question > 0 then return mark_dispute(ctx, attempt, in_question, true) end
    mark_dispute(ctx, attempt, charged_back)
end

return M
