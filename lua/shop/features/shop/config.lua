--- Changes a profile for `usher demo`:
--- - Enables the test payment provider. A plugin secret acts as the switch.
--- - Removes the mail settings. Another secret makes the mail plugin store mails instead of sending them.
--- - Names a shop that has no name.
local function for_demo(profile)
    profile.mail, profile.plugins = nil, profile.plugins or {}
    profile.plugins["test-pay"] = { secrets = { { name = "allow", value = "free tickets" } } }
    profile.plugins.mail = { secrets = { { name = "mailbox", value = "keep mails in the mailbox" } } }
    for _, name in ipairs { "confirm-email", "extras", "invoices", "members", "subscriptions", "withdrawal" } do
        profile.plugins[name] = { secrets = { { name = "usher.mailbox", value = "keep mails in the mailbox" } } }
    end
    local web = profile.web
    if not web or web.shop ~= nil or next(profile.users or {}) then return nil end
    return function()
        web.shop = web.shop or {}
        web.shop.name = web.shop.name or "The Playhouse"
    end
end

---@type FeatureConfig
return { for_demo = for_demo }
