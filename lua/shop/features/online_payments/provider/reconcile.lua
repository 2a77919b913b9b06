--- Compares the ledger with a payment provider's records for a given period. A payment counts as part of that period if
--- its payment attempt started during the period.
local lost = require "features.online_payments.provider.lost"
local mode = require "features.online_payments.provider.mode"
local returns = require "features.online_payments.provider.returns"
local sync = require "features.online_payments.provider.sync"

local M = {}

local DAY_MS = 86400000
local LOST = "the buyer has paid, but Usher has no order; "
local BY_HAND = "refund the payment in the provider's dashboard, and ask the buyer to book again"

local function text(value) return type(value) == "string" and value or nil end

--- Sums up the ledger for each of this provider's payments. Returns a table from the provider's payment ID to the
--- amounts `received` and `returned` (refunded or charged back). The function reads all ledger entries from the time
--- `from` until now, because a refund can come long after its payment.
local function ledger_totals(ctx, from)
    local totals = {}
    for entry in ctx.usher.each("ledger", { from = from }) do
        if entry.method == ctx.name and entry.kind == "payment" then
            local reference = entry.reference or "none"
            local id = returns.provider_reference(reference)
            if id and id == reference then
                totals[id] = totals[id] or { received = 0, returned = 0, currency = entry.currency, at = entry.at }
                totals[id].received = totals[id].received + entry.amount
            elseif totals[id] then
                -- This entry reverses a chargeback or a refund, so it reduces the amount that was paid back. Only such
                -- entries have extra text after the payment ID in their reference.
                totals[id].returned = totals[id].returned - entry.amount
            end
        elseif entry.method == ctx.name and entry.kind == "refund" then
            local total = totals[returns.provider_reference(entry.payment_reference)]
            if total then total.returned = total.returned + entry.amount end
        end
    end
    return totals
end

--- Returns the amount of a payment that the provider has paid back, and its refunds.
local function returned_at_provider(provider, ctx, payment)
    if not payment.has_returns then return 0, {} end
    local refunds, chargebacks = returns.list(provider, ctx, payment.reference)
    -- A foreign card's chargeback can exceed the payment. The ledger has no such cost, as it has no fees.
    return returns.sum(refunds, "made") + math.min(returns.sum(chargebacks, "made"), payment.amount), refunds
end

--- Compares one payment in the provider's records with the ledger. `returned` is the amount that the provider has paid
--- back, and `recorded` has the ledger's totals or is nil. Returns nil if the records agree. Otherwise returns three
--- values: the kind of difference, the provider's amount and the ledger's amount.
local function compare(payment, returned, recorded)
    -- Ignore a payment that is missing from the ledger if the provider has refunded it in full.
    if not recorded and returned >= payment.amount then return nil end
    if not recorded then return "not in the ledger", payment.amount, 0 end
    if recorded.currency ~= payment.currency then return "different currency", payment.amount, recorded.received end
    if recorded.received ~= payment.amount then return "different amount", payment.amount, recorded.received end
    if recorded.returned ~= returned then return "different refunds", returned, recorded.returned end
end

--- Runs the command `payment` with these arguments, and returns the payment attempt, or nil if it does not exist.
local function find_attempt(ctx, arguments)
    local attempt, message, code = ctx.usher.payment(arguments)
    assert(attempt or code == "NOTFOUND", message)
    return attempt
end

--- Returns which installation of Usher has started a payment that is not in the ledger. "elsewhere" means that it does
--- not belong there, because another installation uses the same account, or because its order is retired.
---@return "here"|"elsewhere"|"unknown"
local function origin_of(ctx, payment)
    local found, message, code = ctx.usher.payment { payment.attempt, origin = true }
    assert(found or code == "BADARG", message) -- The ID comes from the provider, and may be malformed.
    return found and (found.retired and "elsewhere" or found.origin) or "unknown"
end

--- Completes the row of a payment that has no attempt. Returns whether lost.refund may pay it back.
local function describe_lost(provider, ctx, row, payment, origin)
    row.email, row.description = text(payment.email), text(payment.description)
    if row.refunded then return true end
    local id = (row.description or ""):match "^Tickets (%w+)$" -- checkout.lua writes this.
    local order = id and ctx.usher.order { id }
    if order and order.status == "booked" and order.balance >= payment.amount then
        row.order, row.what_to_do = id, ("the buyer has paid for this booking; run `pay %s %d --method %s --reference "
            .. "%s`"):format(id, payment.amount, ctx.name, payment.reference)
        return false
    end
    local is_refundable = origin == "here" and provider.refund ~= nil
    row.what_to_do = LOST .. (is_refundable and "`reconcile --refund` pays it back, and tells the buyer" or BY_HAND)
    return is_refundable
end

--- Returns the row for one of the provider's payments and its attempt, or nil if the records agree. The third result is
--- true if lost.refund may pay it back or has done so. Such a row has no `difference` once that refund is made.
local function row_of(provider, ctx, payment, recorded, origin)
    local paid_back, refunds = returned_at_provider(provider, ctx, payment)
    local kind, theirs, ours = compare(payment, paid_back, recorded)
    if not (kind or refunds[1]) then return nil end
    local attempt = find_attempt(ctx, { payment.attempt })
    local row = { reference = payment.reference, difference = kind, at_provider = theirs or payment.amount,
        in_ledger = ours or 0, currency = payment.currency }
    if not (attempt or recorded) then
        row.refunded = lost.refunded(payment, refunds)
        if not (kind or row.refunded) then return nil end
        return row, nil, describe_lost(provider, ctx, row, payment, origin)
    end
    if attempt then row.order, row.pending = lost.refunded_booking(ctx, attempt, refunds) end
    if not row.order then return kind and row, attempt end
    row.what_to_do = "the buyer was refunded before a restore, but the tickets admit; `reconcile --refund` cancels a "
        .. "booking that was refunded in full, and otherwise repeat the lost `cancel` or `goodwill`"
    if not kind then row.difference, row.at_provider, row.in_ledger = "refunded but booked", paid_back, paid_back end
    return row, attempt
end

---@class Comparison
---@field rows table[] The differences.
---@field compared integer The number of the provider's payments.
---@field listed table<string, ProviderPayment> Those that have a row, by reference.
---@field lost table[] The rows of the payments that lost.refund may pay back, or has paid back.

--- Compares the provider with the ledger, for the payment attempts that started between the times `from` and `to`.
---@return Comparison
local function differences(provider, ctx, from, to)
    local rows, totals = json.list(), ledger_totals(ctx, from)
    local result = { rows = rows, compared = 0, listed = {}, lost = {} }
    -- Adds `row` to the list of differences. Skips the row if its payment attempt started outside the time range.
    -- `attempt` is nil if Usher has no attempt for the payment.
    local function add(attempt, row)
        if attempt and (attempt.started_at < from or attempt.started_at >= to) then return end
        row.provider, row.payment = ctx.name, attempt and attempt.payment
        row.order = row.order or attempt and attempt.parts[1].order
        rows[#rows + 1] = row.difference and row or nil
    end
    provider.each_payment(ctx, from, function(payment)
        local recorded = totals[payment.reference]
        local origin = recorded and "here" or origin_of(ctx, payment)
        if origin == "elsewhere" then return end
        totals[payment.reference], result.compared = nil, result.compared + 1
        local row, attempt, is_lost = row_of(provider, ctx, payment, recorded, origin)
        if not row then return end
        add(attempt, row)
        result.listed[payment.reference], result.lost[#result.lost + 1] = payment, is_lost and row or nil
    end)
    -- Each payment that the provider listed has been removed from `totals`. The rest are only in the ledger.
    for reference, recorded in pairs(totals) do
        local attempt = find_attempt(ctx, { reference, provider = ctx.name })
        -- If no payment attempt was found, report the payment only if it was recorded before the end time `to`.
        if (attempt or recorded.at < to) and not mode.is_left_over(provider, ctx, attempt) then
            add(attempt, { reference = reference, difference = "not at the provider", at_provider = 0,
                in_ledger = recorded.received, currency = recorded.currency })
        end
    end
    table.sort(rows, function(a, b) return a.reference < b.reference end)
    return result
end

--- Records the payments, refunds and chargebacks that the ledger lacks. Returns the next comparison, and the rows of
--- the first that have changed.
local function record(provider, ctx, from, to)
    local before, left, recorded = differences(provider, ctx, from, to), {}, json.list()
    for _, row in ipairs(before.rows) do
        local attempt, listed = row.payment and assert(ctx.usher.payment { row.payment }), before.listed[row.reference]
        if attempt and listed and not (attempt.reference or attempt.received) then -- A restore has lost its checkout.
            assert(ctx.usher.set_payment { attempt.payment, data = { test = mode.is_test(provider, ctx) } })
            attempt = sync.settle(ctx, attempt, listed)
        end
        attempt = attempt and sync.attempt(provider, ctx, attempt)
        if attempt and attempt.received then returns.record_all(provider, ctx, attempt) end
    end
    local after = differences(provider, ctx, from, to)
    for _, row in ipairs(after.rows) do left[row.reference] = row end
    for _, row in ipairs(before.rows) do
        local has_changed = row.payment and (left[row.reference] or {}).in_ledger ~= row.in_ledger
        recorded[#recorded + 1] = has_changed and row or nil
    end
    return after, recorded
end

--- Pays back the lost payments. Each whose buyer is still to be told then has a row with `refunded`.
---@param comparison Comparison
local function refund_lost(provider, ctx, comparison)
    for _, row in ipairs(comparison.lost) do
        local is_refunded, result = true, row.refunded
        if not result then is_refunded, result = pcall(lost.refund, provider, ctx, comparison.listed[row.reference]) end
        if is_refunded then ctx:set(lost.REFUNDED .. row.reference, true) end
        if not is_refunded then
            row.what_to_do = ("the refund has failed (%s); run this again, or %s"):format(tostring(result), BY_HAND)
        elseif ctx:get(lost.TOLD .. row.reference) then
            row.refunded, row.what_to_do, row.done = nil, nil, "refunded earlier"
        else
            if not row.difference then table.insert(comparison.rows, row) end
            row.difference, row.refunded, row.what_to_do = "not in the ledger", result, nil
        end
    end
end

--- A checkout that a restore has lost can still be paid, and its webhook is ignored. So a job looks again later.
local function start_watch(provider, ctx, from)
    local lasts_ms = provider.slow_for_ms and ctx.settings.slow_methods and provider.slow_for_ms or 0
    ctx:enqueue("poll", { lost_from = math.max(from, ctx.now() - 2 * DAY_MS), ends_at = ctx.now() + lasts_ms },
        { key = "lost", delay = "1h" })
end

--- Returns a handler of the job `poll` that runs the job of start_watch itself, and passes on all others. That job
--- fails, which `doctor` reports, while a lost payment is not refunded.
---@param provider PaymentProvider
---@param poll fun(ctx: PluginContext, job: RunningJob): any
---@return fun(ctx: PluginContext, job: RunningJob): any
function M.with_watch(provider, poll)
    return function(ctx, job)
        if not job.data.lost_from then return poll(ctx, job) end
        local goes_on = ctx.now() < job.data.ends_at
        for _, row in ipairs(differences(provider, ctx, job.data.lost_from, ctx.now()).lost) do
            if not row.refunded then
                error(("payment %s has no order; run `reconcile --refund` again"):format(row.reference), 0)
            end
            goes_on = goes_on or row.difference ~= nil -- Its refund is pending, and can still fail.
        end
        if goes_on then job:repeat_after "12h" end
    end
end

--- Returns the node command NAME-reconcile, which `reconcile` calls to compare the ledger with this provider's records.
---@param provider PaymentProvider
function M.command(provider)
    return {
        name = provider.name .. "-reconcile", kind = "node", group = "orders", access = "operator",
        audience = "usher",
        summary = ("Compare the ledger with %s (`reconcile` calls this)"):format(provider.name),
        args = { { "from", "time", help = "the start of the period" },
            { "to", "time", help = "the end of the period" } },
        options = {
            { "record", "bool", help = "first record what the ledger lacks" },
            { "refund", "bool", help = "also pay back the payments that a restore has lost" },
            { "told", "string", means = "reference",
                help = "only note that the buyer of the payment with this reference has been told" },
        },
        run = function(ctx, req)
            if req.told then
                ctx:set(lost.TOLD .. req.told, true)
                return { told = req.told }
            end
            local comparison, recorded = (req.record and record or differences)(provider, ctx, req.from, req.to)
            if req.refund then
                refund_lost(provider, ctx, comparison)
                start_watch(provider, ctx, req.from)
            end
            return { differences = comparison.rows, compared = comparison.compared, recorded = recorded }
        end,
    }
end

return M
