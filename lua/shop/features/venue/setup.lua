--- Makes `usher init` open a shop, and adds a venue's steps to `checklist`.
-- luacheck: read globals usher
local plugin_keys = require "features.plugins.stored"

local function steps(node)
    local profile, sends_mail, takes_money = node.config(), false, false
    local takes_transfers, has_plugin, cannot_run = false, {}, {}
    for _, problem in ipairs(node.plugin_problems()) do
        if problem.kind == "lacks_secret" or problem.kind == "not_loaded" then cannot_run[problem.plugin] = true end
    end
    local shop = profile.web and profile.web.shop or {}
    for _, feature in ipairs(usher.call("usher:shop-features", { ["local"] = true }) or {}) do
        sends_mail = sends_mail or feature.sends_mail
        if feature.plugin == "transfer" then
            takes_transfers = true
        elseif not cannot_run[feature.plugin] then
            takes_money = takes_money or feature.payment and not feature.payment.test
        end
    end
    for _, view in ipairs(usher.call("usher:plugin-views", { ["local"] = true }) or {}) do
        has_plugin[view.plugin] = true
    end
    local has_seller = node.stored(plugin_keys.data.prefix .. "invoices/seller")
    return {
        { "venue", shop.name and shop.time_zone, "set the venue's name and time zone", order = 10 },
        { "legal", shop.terms and shop.privacy, "link the terms and the privacy notice", order = 20 },
        { "mail", profile.mail and sends_mail, "set the mail relay, and install the plugin `mail`", order = 30 },
        { "payments", takes_money, "install a payment provider, with its live key", optional = takes_transfers,
            order = 40 },
        { "events", node.counts().events > 0, "add a production", order = 60 },
        { "invoices", has_plugin.invoices and has_seller, "install the plugin `invoices`, and enter the seller",
            optional = true },
        { "members", has_plugin.members, "sell memberships with the plugin `members`", optional = true },
        { "subscriptions", has_plugin.subscriptions, "sell series with the plugin `subscriptions`", optional = true },
    }
end

local function welcome(url, call)
    return ("Open this link within a day to choose your password. It works once:\n\n    %s%s\n"):format(url,
        call("invite", "admin", "--access", "admin", "--ttl", "1d").link)
end

---@type SetupAddition
return {
    site = "shop",
    profile_note = "The venue, mail, payments and backups are set on the staff page.",
    web = "shop = true",
    trial = 'plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }, -- Only for a trial.',
    after_restore = "`usher reconcile --refund` then refunds the buyers whose orders were lost.",
    welcome = welcome,
    welcome_hint = "`usher invite admin --access admin` makes the set-up link",
    steps = steps,
}
