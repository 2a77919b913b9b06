--- The trial sale of a guest who pays online, and what `doctor` finds out about the shop's sales.
-- luacheck: read globals now usher
local disabled = require "features.shop_checks.node.disabled"
local first_event_between = require "features.shop_checks.node.first_event"
local payment_keys = require "features.online_payments.stored"
local plugin_keys = require "features.plugins.stored"
local provider_pings = require "features.shop_checks.node.provider_pings"
local purchase = require "features.shop_checks.node.purchase"
local requires_payment = require "features.online_payments.requires_payment"
local trial_sale = require "node.rehearsal.trial_sale"

local CHANGES_MIN = 5 -- A guest looks for seats, holds them, answers questions, enters an address and pays.
local HOLD_MS_MIN = 45000 -- Nobody enters a name and a card faster.
local REPORT_MS = 3600000 -- How long failed checkouts are reported if no buyer tries again.
local BACKOFF_MAX_MS = 600000 -- The job `outage` may take this long to notice that a provider is back.
local ITEM = "usher-sample"

local CAUSES = {
    { "payment", "no payment provider fails every checkout",
        "correct what the provider's response names, which the node's log has too; or check its status page, your "
            .. "account there, the key (`settings`) and the check `plugins`; then try a payment in the shop",
        effect = "buyers cannot pay: " },
}

--- The kinds of a plugin's problems with which it cannot take payments.
local STOPS_PAYMENTS = { not_loaded = true, lacks_secret = true, fails_buyers = true }

--- Tries every way to pay, until one has a fault.
---@param shop TrialShop
local function buy(node, shop, event, is_quick)
    local failure
    for i = 1, is_quick and 1 or math.max(#shop.offers, 1) do
        if not (failure and failure.fault) then failure = purchase.try(node, shop, event, shop.offers[i]) end
    end
    return failure
end

--- Makes an order without tickets, if the venue sells items.
local function samples()
    return (usher["usher:items"] {} or {})[1] and {
        { "operator", "usher:set-item", ITEM, '{"name":"Sample","price":100,"currency":"EUR"}' },
        { "operator", "usher:sell-items", "--method=cash", trial_sale.CUSTOMER, ITEM },
    } or {}
end

--- Returns an event for which a trial had no way to pay.
---@param shop TrialShop
local function unpaid_event(shop)
    for _, event in ipairs(shop.events) do
        if shop.lacks_method[event] then return event end
    end
end

--- Returns an event whose holds end before a person can pay.
---@param shop TrialShop
local function hasty_event(shop)
    for _, event in ipairs(shop.events) do
        if (shop.hold_ms[event] or HOLD_MS_MIN) < HOLD_MS_MIN then return event end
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
    local ping = provider_pings.last(plugin)
    if ping and ping.problem and not (has_recovered and failures and failures.at > ping.since) then
        return ("%s is not available, or rejects the key: %s"):format(plugin, ping.problem)
    end
    if failures and failures.several and now() - failures.at < REPORT_MS then
        return (failures.is_forbidden and "%s does not allow this key to create a checkout (status 403)"
            or "%s has created no checkout for the last buyers"):format(plugin)
            .. (failures.reason and ": " .. failures.reason or "")
    end
end

--- Returns the problems of all payment methods that the shop offers, or nil.
---@param view DoctorView
local function check_payments(view, offers, queues)
    local node, problems = view.node, {}
    local failures = node.stored(payment_keys.checkout_failures.key) or {}
    provider_pings.use(offers)
    if view.is_copy or node.gate() == "stopped" then return nil end -- It reaches no provider, as another check says.
    if view.pings then provider_pings.refresh(node, "doctor") end
    for _, offer in ipairs(offers) do
        problems[#problems + 1] = payment_problem(node, offer.plugin, queues, failures[offer.plugin])
    end
    return problems[1] and table.concat(problems, "; ")
end

--- Returns whether the shop is closed only by default, although it has been set up for guests.
---@param shop TrialShop
local function is_closed_by_mistake(node, shop)
    local web = node.config().web
    if shop.is_open or not shop.events[1] or web and web.shop == false then return false end
    for _, setting in ipairs((node.settings())) do
        if setting.set and setting.locked == "web.shop" then return true end
    end
    return web ~= nil and shop.offers[1] ~= nil
end

--- Adds warnings for what harms the shop's sales although no step fails.
---@param shop TrialShop
local function add_mistakes(rows, node, shop)
    local function warn(check, grace_minutes, text, advice)
        table.insert(rows, check == "shop" and 1 or #rows + 1, -- A closed shop explains the other warnings.
            { check = check, status = "warn", grace_minutes = grace_minutes, text = text, advice = advice })
    end
    if is_closed_by_mistake(node, shop) then
        warn("shop", 1, "guests cannot buy, because the profile does not open the shop",
            "add shop = true to `web` in the profile, and restart; if it should be closed, write shop = false")
    end
    local changes = ((node.config().web or {}).guest_limits or {}).changes
    if shop.is_open and shop.events[1] and changes and changes < CHANGES_MIN then
        warn("limits", 1, ("guests cannot finish a purchase: `web.guest_limits.changes` is %d a minute, and one "
            .. "purchase takes up to %d"):format(changes, CHANGES_MIN), "raise it in the profile, then run `reload`")
    end
    local event = hasty_event(shop)
    if event then
        warn("holds", 2, ("a guest's hold for event %s ends after %.0f seconds, too soon to pay"):format(event,
            shop.hold_ms[event] / 1000), "raise `hold_ttl` and `hold_max` in the policy, or run `policy rollback`")
    end
    local has_none_enabled = unpaid_event(shop) and disabled.without_substitute(node, "payment")
    for _, provider in ipairs(has_none_enabled and disabled.offering(node, "payment") or {}) do
        if requires_payment(provider) then
            return warn("unpaid", 1,
                ("guests cannot buy priced tickets, because the payment provider %s is disabled"):format(provider.name),
                ("run `plugin enable %s`; if guests should pay at the door, remove the plugin"):format(provider.name))
        end
    end
end

--- Returns what buyers suffer while the jobs of a queue fail, or nil.
---@param node table
---@param queue string OWNER/JOB.
---@return string?
local function effect_of(node, queue)
    local owner, job = queue:match "^([^/]*)/(.*)$"
    local plugin = owner and node.stored(plugin_keys.plugin.prefix .. owner)
    local offers = {}
    for _, key in ipairs(plugin and plugin.manifest.shop or {}) do offers[key] = true end
    return offers.payment and job == "poll" and "buyers who have paid may get no tickets"
        or offers.sends_mail and "some buyers get no mail" or nil
end

---@type SalesChannel
return {
    order = 1, market = purchase.shop, buy = buy, buyers = { purchase.GUEST }, samples = samples, causes = CAUSES,
    add_obstacles = function(found, view, shop, queues)
        local text = check_payments(view, shop and shop.offers or {}, queues)
        found.payment = text and { text = text } or found.payment
    end,
    suspect = function(shop) return unpaid_event(shop) or hasty_event(shop) end,
    add_mistakes = add_mistakes, effect_of = effect_of, refresh = provider_pings.refresh,
    first_event_between = first_event_between,
}
