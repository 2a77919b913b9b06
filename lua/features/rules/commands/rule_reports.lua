--- The commands that show which bookings break a rule, and what observing rules would have rejected.
local budget = require "engine.budget"
local kept_rules = require "engine.kept_rules"
local observations = require "features.rules.observations"
local rule_runner = require "engine.rule_runner"

local PAGE = 200
-- .ci/docs/metrics.lua reads these texts.
local METRICS = {
    { field = "count", sample = 'usher_rule_observed_total{rule="%s"} %d\n', head = [[
# HELP usher_rule_observed_total Requests that an observing rule would have rejected. It survives restarts.
# TYPE usher_rule_observed_total counter
]] },
    { field = "errors", sample = 'usher_rule_observed_errors_total{rule="%s"} %d\n', head = [[
# HELP usher_rule_observed_errors_total Requests on which an observing rule has failed. It survives restarts.
# TYPE usher_rule_observed_errors_total counter
]] },
}

local function broken_rules(tx, req)
    local bookings, orders, more = json.list {}, tx:orders { status = "booked", event = req.event, after = req.after }
    local rules = req.event and json.list {}
    for i, rule in ipairs(rules and rule_runner.rules_for(tx, req.event, "always") or {}) do rules[i] = rule.name end
    for i, order in ipairs(orders) do
        for _, event in ipairs(kept_rules.events_of(order)) do
            if not req.event or event == req.event then kept_rules.list_broken(tx, order, event, bookings) end
        end
        if (orders[i + 1] or more) and (not orders[i + 1] or #bookings >= PAGE or budget.is_spent(tx, "step")) then
            return { bookings = bookings, rules = rules, next = order.id }
        end
    end
    return { bookings = bookings, rules = rules }
end

local function metrics(tx)
    local lines, totals = {}, observations.totals(tx)
    for _, metric in ipairs(totals[1] and METRICS or {}) do
        lines[#lines + 1] = metric.head
        for _, total in ipairs(totals) do
            local label = total.rule:gsub('[\\"]', "\\%0"):gsub("%c", " ")
            lines[#lines + 1] = metric.sample:format(label, total[metric.field])
        end
    end
    return { text = table.concat(lines) }
end

local RULE = { "rule", "string", means = "rule", help = "the rule's name" }
local UNKNOWN_RULE = { NOTFOUND = "The rule does not observe, and has no count." }

return {
    command {
        name = "broken-rules", group = "policy", kind = "transaction", access = "operator", read = "local",
        staff_role = "manager", since = "0.5.0", response = "BrokenRules",
        summary = "List the bookings that break a rule which must hold always",
        example = "broken-rules",
        description = [[Checks the bookings against the rules with `on = "always"`, as they stand now and with your
            roles. Such bookings stay valid, and their customers can still change them. One call checks up to 1,000.]],
        options = { { "event", "event", selects = true, help = "only this event" },
            { "after", "string", means = "cursor", meta = "ORDER", help = "continue after this order" } },
        errors = { NOTFOUND = "The event does not exist." },
        run = broken_rules,
    },
    command {
        name = "observed", group = "policy", kind = "transaction", access = "operator", read = "local",
        staff_role = "manager", since = "0.5.0", response = "ObservedRule[]",
        summary = "Count what observing rules would have rejected",
        example = "observed",
        description = "Lists the rules with `observe = true`, and removed ones whose counts have not been reset.",
        run = observations.totals,
    },
    command {
        name = "observed-samples", group = "policy", kind = "transaction", access = "operator", read = "local",
        staff_role = "manager", since = "0.5.0", response = "ObservedSample[]",
        summary = "List the last requests that an observing rule would have rejected",
        example = "observed-samples with-adult",
        description = "Lists up to ten requests, newest first. `usher policy debug ORDER` replays one.",
        args = { RULE },
        errors = UNKNOWN_RULE,
        run = function(tx, req) return observations.samples(tx, req.rule) end,
    },
    command {
        name = "reset-observed", group = "policy", kind = "transaction", access = "operator",
        staff_role = "manager", since = "0.5.0", response = "ObservedReset",
        summary = "Delete an observing rule's count and samples",
        example = "reset-observed with-adult",
        description = "Use it after you have changed or removed the rule.",
        args = { RULE },
        errors = UNKNOWN_RULE,
        run = function(tx, req)
            observations.reset(tx, req.rule)
            return { rule = req.rule }
        end,
        again = function(_, req) return { rule = req.rule } end,
    },
    command {
        name = "observed-metrics", group = "policy", kind = "transaction", access = "operator", read = "local",
        staff_role = "none", audience = "usher", since = "0.5.0", response = "PluginMetrics",
        summary = "Compute the metrics of observing rules",
        example = "observed-metrics",
        description = "Returns what observing rules add to `/metrics`.",
        run = metrics,
    },
}
