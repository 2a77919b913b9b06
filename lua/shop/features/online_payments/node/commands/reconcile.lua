--- The command `reconcile`, which makes each payment plugin compare the ledger with its provider's records.
local node = ...
local days = node.require "base.days"
local lost_payments = node.require "features.online_payments.node.lost_payments"
local money = node.require "usher.money"
local restored = node.require "features.backups.restored"
local rollback = node.require "features.backups.node.rollback"
local unreconciled = node.require "features.online_payments.node.unreconciled"

--- Mails the buyer of a lost payment that has been refunded. A mail that fails is tried by the next run.
local function tell_buyer(row, from, to)
    ---@type boolean?, string?, string?
    local is_sent, problem, code = false, "the provider has no address", "BADARG"
    if row.email then
        local letter = node.require "features.online_payments.node.lost_payment_mail"
        is_sent, problem, code = mail(letter.message(node.config().web or {}, row))
    end
    row.done = is_sent and "refunded and mailed" or "refunded"
    if not is_sent and code ~= "BADARG" and code ~= "DENIED" then
        row.what_to_do = problem .. "; run this again to send the mail"
        return
    end
    row.what_to_do = not is_sent and problem .. "; if you can, tell the buyer that the tickets are void" or nil
    assert(usher.call(row.provider .. "-reconcile", { from, to, told = row.reference }))
end

local REASON = "refunded at the payment provider"

--- Cancels a booking whose buyer has been refunded, unless that would owe a further refund, as after a partial one.
--- The policy's terms are overridden. They would leave the buyer owing a fee, and today's fee could make the refund of
--- one ticket look like that of the whole order.
local function cancel_refunded(row)
    local outcome, _, code = usher.call("usher:cancel", { row.order, dry_run = true })
    local request = { row.order }
    local meets_terms = code == "DENIED" or outcome and (outcome.settlement or {}).fees
    if meets_terms then
        request.override = REASON
        outcome = usher.call("usher:cancel", { row.order, override = REASON, dry_run = true })
    end
    if not outcome or (outcome.refund_owed or 0) > row.pending then return end
    local cancelled, message = usher.call("usher:cancel", request)
    row.done = cancelled and "cancelled"
    row.what_to_do = not cancelled and "cannot cancel the order: " .. message or nil
end

--- Runs the command NAME-reconcile of one plugin, and does the rest of its options. Returns the rows.
local function reconcile_provider(ctx, req, name, from, to)
    local result, message, code = usher.call(name .. "-reconcile",
        { from, to, record = req.record or req.refund, refund = req.refund })
    if not result then return nil, ("cannot reconcile %s: %s"):format(name, message), code end
    local rows = result.differences
    ctx:progress(("%s: compared %d payments, and %d differ"):format(name, result.compared, #rows))
    for _, row in ipairs(result.recorded or {}) do
        local change = row.at_provider - row.in_ledger
        local what = row.difference == "not in the ledger" and "a payment" or change > 0 and "a refund or chargeback"
            or "a reversal"
        ctx:progress(("%s: recorded %s of %s for order %s (%s)"):format(name, what,
            money.format(math.abs(change), row.currency), row.order, row.reference))
    end
    for _, row in ipairs(rows) do
        if req.refund and row.refunded then tell_buyer(row, from, to) end
        if req.refund and row.pending then cancel_refunded(row) end
        row.pending = nil
    end
    if req.record or req.refund then lost_payments.remember(name, rows, from, req.to) end
    if (req.refund or not rows[1]) and not (req.to or req.dry_run) then unreconciled.settle(node, name, from) end
    return rows
end

--- Returns the columns for these rows.
local function columns_of(rows)
    local columns = { "provider", "reference", "difference", "at_provider", "in_ledger", "currency", "order",
        "payment" }
    for _, name in ipairs { "email", "description", "done", "what_to_do" } do
        for _, row in ipairs(rows) do
            if row[name] and columns[#columns] ~= name then columns[#columns + 1] = name end
        end
    end
    return columns
end

--- Implements `reconcile`. It runs the command NAME-reconcile of each payment plugin, which compares the ledger with
--- the payment provider's records between --from and --to. Returns the differences that all plugins found, as one
--- table.
local function reconcile(ctx, req)
    local names, rows = unreconciled.providers(req.provider), json.list()
    if req.provider and #names == 0 then
        return nil, ("'%s' is not an enabled plugin that can be reconciled"):format(req.provider), "NOTFOUND",
            "see `usher plugin list`"
    end
    if req.dry_run and (req.record or req.refund) then
        return nil, "--record and --refund have no dry run", "BADARG", "leave them out to see the differences"
    end
    req.from, req.to = days.period(req, days.venue_zone(node), now())
    if req.refund and req.to then
        return nil, "--refund covers the time until now", "BADARG", req.day and "leave out --day" or "leave out --to"
    end
    local copy = req.refund and node.require("features.backups.node.mandate").await(node)
    if copy then return nil, copy.message, copy.code, copy.hint end
    -- Another history has the orders that seem lost.
    local put_back = req.refund and (rollback.problem(node) or restored.objection(node.stored))
    if put_back then return nil, put_back.message, put_back.code, put_back.hint end
    if req.refund and select(3, node.jobs()) then
        return nil, "the jobs are paused, as in a restored copy whose original may still have these orders", "CONFLICT",
            "if this cluster has replaced the original, run `jobs resume` first"
    end
    local to = req.to or now()
    local from = req.from or (to - unreconciled.PERIOD_MS)
    if not (req.from or req.to) then from = lost_payments.widened(from) end
    if from >= to then return nil, "--from must be before --to", "BADARG" end
    for _, retired in ipairs(usher.call "usher:retirements" or {}) do
        if from < retired.before then
            ctx:progress(("the payments of the retired season in %s are not compared"):format(retired.file))
        end
    end
    if #names == 0 then ctx:progress "no enabled plugin can be reconciled, so there is nothing to compare" end
    for _, name in ipairs(names) do
        local found, message, code = reconcile_provider(ctx, req, name, from, to)
        if not found then return nil, message, code end
        table.move(found, 1, #found, #rows + 1, rows)
    end
    return rows, { columns = columns_of(rows) }
end

return {
    command {
        name = "reconcile", kind = "node", group = "orders", access = "operator",
        since = "0.3.0", response = "PaymentDifference[]",
        summary = "Compare the ledger with the payment providers' records",
        example = "reconcile",
        description = [[Compares the ledger with a payment provider's records. Lists every payment that is missing on
            one side, or whose amount, currency or refunds differ. An empty list means that the ledger and the provider
            agree. A payment or refund that is in progress can appear as a difference until the plugin next polls it.
            While `doctor` reports payments without an order, the default period reaches back to them.

            After a restore, `--refund` pays back each payment whose order is lost, and mails the buyer if the provider
            has the address. It also cancels each booking that was refunded in full. Repeating it is safe.]],
        args = { { "provider", "string", selects = true, means = "provider", optional = true,
            help = "the provider's plugin; defaults to all of them" } },
        options = {
            days.OPTION,
            { "from", "time", selects = true, meta = "TIME",
                help = "the start of the period; defaults to 30 days before its end" },
            { "to", "time", selects = true, meta = "TIME", help = "the end of the period; defaults to now" },
            { "record", "bool", help = "first record, and print, what the ledger lacks" },
            { "refund", "bool", help = "like --record, and also deal with what a restore has lost" },
            { "dry-run", "bool", help = "only compare, without ending the warning of `doctor` after a restore" },
        },
        errors = {
            BADARG = "The period is empty, `--refund` is given with `--to`, or `--dry-run` with an option that writes.",
            CONFLICT = "`--refund` is given while all jobs are paused, or changes are missing after a put-back.",
            NOTFOUND = "The named plugin is not enabled, or cannot be reconciled.",
        },
        run = reconcile,
    },
}
