--- The checks of `doctor` that find out whether tickets can be sold at all. `doctor --sales` shows one row for each
--- cause, and src/node/sales_metric.c exports these rows. A rejection, such as for a taken seat, is never a cause.
-- luacheck: read globals now
local trial_sale = require "node.trial_sale"

local M = {}

local TIMEOUT_MS = 5000
local REPORT_MS = 3600000 -- How long failed checkouts are reported if no buyer tries again.
local BACKOFF_MAX_MS = 600000 -- The job `outage` may take this long to notice that a provider is back.

--- The causes, in the order of their rows, each with its text while all is well, and with its advice.
local CAUSES = {
    { "leader", "the leader accepts writes", "see the checks `quorum`, `leader` and `clock`" },
    { "disk", "enough disks accept writes", "see the checks `disk` and `fsync`" },
    { "policy", "neither the policy nor a plugin fails every sale",
        "see the check `policy`, then run `policy rollback` or `plugin disable NAME`" },
    { "jobs", "no job queue is full", "`jobs` shows why the jobs wait, and `jobs drop` deletes them" },
    { "payment", "no payment provider fails every checkout",
        "see the check `plugins`, the node's log, the provider's status page and your account there; then try a "
            .. "payment in the shop" },
}

--- The kinds of a plugin's problems with which it cannot take payments.
local STOPS_PAYMENTS = { not_loaded = true, lacks_secret = true, fails_buyers = true }

---@alias Obstacles table<string, string> What prevents sales, by cause.

--- Adds what keeps the leader from recording a sale.
---@param view DoctorView
---@param found Obstacles
local function check_leader(view, found)
    local leader
    for _, member in ipairs(view.members) do
        if member.leader and member.reachable then leader = member end
    end
    if not leader then
        found.leader = "this node has no leader"
        return
    end
    found.leader, found.disk = select(2, view.node.current()), view.node.disk_problem()
    if found.leader or found.disk then return end
    local seen = leader.vitals or {}
    local cause, text = trial_sale.try(view.node)
    -- A policy may need something that only real customers have, so a real sale outweighs the trial.
    if cause and not (cause == "policy" and seen.sales_succeed) then found[cause] = text end
    if seen.sales_fail then
        found.policy = found.policy or "the policy or a plugin has raised errors for the last buyers"
    end
end

--- Returns what keeps a payment plugin from creating checkouts, or nil.
---@param failures? CheckoutFailures
local function payment_problem(node, plugin, queues, failures)
    for _, problem in ipairs(node.plugin_problems()) do
        if problem.plugin == plugin and STOPS_PAYMENTS[problem.kind] then
            return ("%s: %s"):format(plugin, problem.text)
        end
    end
    local has_recovered = failures and not failures.order and now() - failures.at < BACKOFF_MAX_MS
    for _, queue in ipairs(queues) do
        if queue.queue == plugin .. "/outage" and queue.failing > 0 and not has_recovered then
            return ("%s is not available: %s"):format(plugin, queue.error)
        end
    end
    if failures and failures.several and now() - failures.at < REPORT_MS then
        return ("%s has created no checkout for the last buyers"):format(plugin)
    end
end

--- Returns the problems of all payment methods that the shop offers, or nil.
local function check_payments(node, queues)
    local failures, problems = node.stored(node.require("features.payments.stored").checkout_failures.key) or {}, {}
    -- If this read fails, the node is not ready or a plugin is broken, which the other checks report.
    for _, offer in ipairs(node.call_within(TIMEOUT_MS, "usher:shop-features", "--local") or {}) do
        if offer.payment then
            problems[#problems + 1] = payment_problem(node, offer.plugin, queues, failures[offer.plugin])
        end
    end
    return problems[1] and table.concat(problems, "; ")
end

--- Returns one row of the type Check for each cause.
---@param view DoctorView
---@return table[]
function M.causes(view)
    local found, rows = {}, {}
    check_leader(view, found)
    local queues, limits = view.node.jobs()
    for _, owner in ipairs(view.node.require("features.jobs.node.checks").usage(queues, limits)) do
        if owner.is_full then found.jobs = ("the job queue of %s is full"):format(owner.name) end
    end
    found.payment = check_payments(view.node, queues)
    for i, cause in ipairs(CAUSES) do
        local name, all_well, advice = table.unpack(cause)
        rows[i] = found[name] and { check = name, status = "error", text = found[name], advice = advice }
            or { check = name, status = "ok", text = all_well, advice = "" }
    end
    return rows
end

--- Appends a row `sales` for each cause that prevents sales, or one that says that there is none.
---@param rows table[] The rows of `doctor`.
---@param view DoctorView
function M.add(rows, view)
    local rows_before = #rows
    for _, row in ipairs(M.causes(view)) do
        if row.status ~= "ok" then
            rows[#rows + 1] = { check = "sales", status = row.status, advice = row.advice,
                text = (row.check == "payment" and "buyers cannot pay: " or "nothing can be sold: ") .. row.text }
        end
    end
    if #rows == rows_before then
        rows[#rows + 1] = { check = "sales", status = "ok", text = "no fault prevents sales", advice = "" }
    end
end

return M
