--- The commands that read orders.
local helpers = require "engine.order_helpers"

--- Returns the command line that lists the next page of orders, which starts after the order with the ID `last`.
--- `req.mine` is true if the current command is `my-orders` instead of `orders`.
local function next_command(req, last)
    local words = { req.mine and "my-orders " .. req.customer or "orders" }
    local function add(name, value)
        if value then words[#words + 1] = ("--%s %s"):format(name, value) end
    end
    if not req.mine then add("customer", req.customer) end
    add("event", req.event and req.event.id)
    add("status", req.status)
    add("since", req.since)
    add("limit", req.limit)
    add("after", last)
    return table.concat(words, " ")
end

--- Returns one page of the orders that match the request's filters.
local function orders(tx, req)
    local filter = { customer = req.customer, event = req.event, status = req.status,
        since = req.since, after = req.after, limit = helpers.page_size(req) }
    local list, more, has_lost_place = tx:orders(filter)
    if has_lost_place then
        deny { code = "NOTFOUND", message = "the list cannot continue, because the order in --after is unknown",
            hint = "start the list again without --after" }
    end
    return helpers.list(list, more, more and next_command(req, list[#list].id))
end

--- Returns the names of a list of rules.
local function names_of(rules)
    local out = json.list {}
    for i, rule in ipairs(rules or {}) do out[i] = rule.name end
    return out
end

-- Returns an event's current rules and time limits. The result has `missing = true` if the active policy lacks the
-- event's ruleset. Older Usher versions allowed that to happen.
local function rules_of(tx, event)
    local out = { event = event.id, ruleset = helpers.or_null(tx, event.ruleset) }
    if event.ruleset ~= "" and not tx:settings().rulesets[event.ruleset] then
        out.missing = true
        return out
    end
    local settings = tx:settings(event)
    out.rules = names_of(settings.rules)
    out.hold_ttl_ms, out.hold_max_ms = settings.hold_ttl, settings.hold_max
    out.wait_ttl_ms = settings.wait_ttl
    return out
end

--- Returns the policy version that was active at `time`. Returns 0 if no policy had been deployed by then, and nil if
--- the version is no longer stored.
local function version_at(tx, time)
    for version = tx.policy.version, 1, -1 do
        local record = tx:policy_record(version)
        if not record then return nil end
        if record.time <= time then return version end
    end
    return 0
end

--- Implements `explain`. It reports the rules that apply to an order now, and three policy versions:
--- - `policy`: the version that approved the order's seats.
--- - `changed_policy`: the version that was active at the order's last change, such as a confirmation.
--- - `current_policy`: the version that is active now.
local function explain(tx, req)
    local order = req.order
    local version = order.policy
    local record = version and version > 0 and tx:policy_record(version) or nil
    local rules_per_event, seen = json.list {}, {}
    for _, place in ipairs(order.seats) do
        local exists, id = pcall(function() return place.event.id end) -- This fails if the event was removed.
        if exists and not seen[id] then
            seen[id] = true
            rules_per_event[#rules_per_event + 1] = rules_of(tx, place.event)
        end
    end
    return {
        order = order.id, status = order.status, price = order.price, currency = order.currency,
        judged = not order.unjudged, -- False if the order bypassed the rules.
        policy = { version = version, time = record and record.time, author = record and record.author,
            sha256 = record and record.sha256 },
        first_held_at = order.first_held_at, changed_at = order.changed_at,
        changed_index = order.index, changed_policy = version_at(tx, order.changed_at),
        current_policy = tx.policy.version, current_rules = rules_per_event,
    }
end

local ORDER = { "order", "order", help = "the order's ID" }
local EVENT = { "event", "event", selects = true, help = "only orders for this event" }
local STATUS = { "status", { "live", "held", "booked", "released", "cancelled", "expired" }, selects = true,
    meta = "STATUS",
    help = "only orders with this status; `live` means held or booked" }
local SINCE = { "since", "time", selects = true, meta = "TIME",
    help = "only orders that changed at or after this time" }
local LIMIT = { "limit", "int", help = "the maximum number of orders, from 1 to 1000" }
local AFTER = { "after", "string", means = "cursor", meta = "ORDER", help = "continue the list after this order" }
local NO_LIST = "The event does not exist, or the order in `--after` has never existed or was deleted long ago."

return {
    command {
        name = "order", group = "orders", kind = "transaction", access = "client", read = "linearizable",
        staff_role = "door",
        since = "0.1.0", response = "Order",
        summary = "Show an order",
        example = "order 7H2K",
        description = [[Returns one order with its seats and prices. Orders that have ended remain available for 30
            days, or as long as the profile's `keep_ended` specifies.]],
        args = { ORDER },
        errors = { NOTFOUND = "The order does not exist." },
        guest = { route = false, args = { "order" },
            -- Anyone who has an order's URL sees these fields. Only its owner sees the others.
            public_fields = { "order", "status", "expires_at", "seats", "lines", "price", "currency", "index" } },
        run = function(_, req) return req.order end,
    },
    command {
        name = "orders", group = "orders", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier",
        since = "0.1.0", response = "Orders",
        summary = "List orders, oldest first",
        example = "orders --customer ann --status live",
        description = [[Lists the orders of all customers. An order is listed only if it matches every filter that is
            given.]],
        options = {
            { "customer", "customer", selects = true, help = "only orders of this customer" },
            EVENT, STATUS, SINCE, LIMIT, AFTER,
        },
        errors = { BADARG = "`--limit` is out of range.", NOTFOUND = NO_LIST },
        guest = { route = false, args = { "after", "min-index" }, customer = "customer", access = "operator",
            statuses = { "held", "booked", "cancelled" } },
        run = orders,
    },
    command {
        name = "my-orders", group = "orders", kind = "transaction", access = "client", read = "local",
        since = "0.2.0", response = "Orders",
        summary = "List a customer's orders, oldest first",
        example = "my-orders ann --status booked",
        description = [[Lists the orders of one customer. Unlike `orders`, this command needs only client access, so a
            shop can use it for a customer's account page.]],
        args = { { "customer", "customer", help = "the customer's ID" } },
        options = { EVENT, STATUS, SINCE, LIMIT, AFTER },
        errors = { BADARG = "`--limit` is out of range.", NOTFOUND = NO_LIST },
        run = function(tx, req)
            req.mine = true
            return orders(tx, req)
        end,
    },
    command {
        name = "explain", group = "orders", kind = "transaction", access = "client", read = "linearizable",
        since = "0.1.0", response = "Explanation",
        summary = "Show which policy and rules allowed an order",
        example = "explain 7H2K",
        description = [[Shows which policy version approved the order's seats, which version was active at the order's
            last change, and which rules apply to its events now. To find out why a request was rejected, repeat it with
            `--dry-run` instead.]],
        args = { ORDER },
        errors = { NOTFOUND = "The order does not exist." },
        run = explain,
    },
}
