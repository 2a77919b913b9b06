--- The checks of `doctor` that the shipped plugins are up to date, that buyers get their mails and languages, and
--- that no proxy uses up the limits for guests.
-- luacheck: read globals now usher
local disabled = require "features.shop_checks.node.disabled"
local pdf_check = require "features.shop_checks.node.pdf_check"
local row = require("base.health").row

local GUESTS_GRACE_MINUTES = 120
local HOUR_MS = 3600000

--- Returns a warning for each plugin that the cluster could not update, or that was rolled back.
local function check_outdated()
    local outdated, problem = usher.call("usher:outdated-plugins", {})
    if not outdated then
        return { check = "plugins", status = "warn", text = "cannot check for outdated plugins: " .. problem,
            advice = "correct the other problems, then run `doctor` again" }
    end
    local rows = {}
    for _, plugin in ipairs(outdated) do
        rows[#rows + 1] = { check = "plugins", status = "warn", grace_minutes = 14 * 24 * 60,
            text = plugin.name .. " is outdated: this version of Usher ships a newer one",
            advice = ("run `usher plugin install usher:%s`, which keeps its settings and data"):format(plugin.name) }
    end
    return rows
end

--- Returns an error if a plugin should mail buyers through a relay, and there is none. A venue without events has no
--- buyers yet, a trial must reach nobody, and the demo keeps its mails in a mailbox.
local function check_relay(view)
    local node, profile = view.node, view.node.config()
    if profile.mail or profile.trial or profile.demo or node.counts().events == 0 then return nil end
    for _, plugin in ipairs(disabled.offering(node, "sends_mail")) do
        if plugin.enabled and plugin.manifest.needs.mail then
            return { check = "unmailed", status = "error", grace_minutes = 1,
                text = "buyers get no mail, because there is no mail relay",
                advice = ("set `mail` in config.lua or with `settings-set`, then run `alarms-test`; if buyers should "
                    .. "get no mails, remove the plugin %s"):format(plugin.name) }
        end
    end
end

local function check_mailer(view)
    local mailer = disabled.without_substitute(view.node, "sends_mail")
    return mailer and { check = "unmailed", status = "warn", grace_minutes = 1,
        text = ("buyers get no ticket mails, because the plugin %s is disabled"):format(mailer),
        advice = ("run `plugin enable %s`, then `mail-tickets ORDER` for each order that was booked meanwhile; if "
            .. "buyers should get no mails, remove the plugin"):format(mailer) }
end

--- Returns a warning for each language that the shop offers without having its texts. `web.files` may have any.
local function check_languages(view)
    local web, known, rows = view.node.config().web or {}, {}, {}
    local offered = not web.files and type(web.shop) == "table" and web.shop.languages
    local languages = offered and usher.call("usher:languages", {})
    if not languages then return nil end
    for _, one in ipairs(languages) do known[one.language] = true end
    for _, tag in ipairs(offered or {}) do
        rows[#rows + 1] = not known[tag:match "^%a*"] and { check = "settings", status = "warn",
            text = ("web.shop.languages names %s, which has no translation, so its buyers read English"):format(tag),
            advice = "take it out of that setting, or add the language with `usher language add FILE`" } or nil
    end
    return rows
end

--- Warns for a day after a private address has reached a limit, because it probably stands for many buyers.
local function check_addresses(view)
    local status = view.status
    if status.limited_ms == 0 or now() - status.limited_ms > 24 * HOUR_MS then return nil end
    return row("addresses", "warn",
        ("buyers were refused, because the private address %s reached a limit"):format(status.limited_address),
        "if it is a proxy, list it in `web.proxies`; if it is Docker, use a network with IPv6 (docs/start/install.md)",
        GUESTS_GRACE_MINUTES)
end

return { order = 79, check_outdated, check_mailer, check_relay, check_languages, check_addresses, pdf_check.check }
