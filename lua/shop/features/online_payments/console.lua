--- What the client knows about these commands (base/console_declarations.lua).

local function is_provider(talk, name)
    for _, grant in ipairs(talk.call { "usher:plugins", name }.grants) do
        if grant.kind == "payment" then return true end
    end
    return false
end

--- Asks before the last payment provider is removed.
---@param talk Talk
---@param line MatchedLine
local function before_removal(talk, line, verb, name)
    if (verb or ""):lower() ~= "remove" or line.options["--dry-run"] then return {} end
    local providers = {}
    for _, plugin in ipairs(talk.call { "usher:plugins" }) do
        providers[#providers + 1] = is_provider(talk, plugin.name) and plugin.name or nil
    end
    if #providers == 1 and providers[1] == name then
        talk.confirm(("%s is the last payment provider. Without it, guests book unpaid and pay at the door. Continue?")
            :format(name))
    end
    return {}
end

---@type FeatureConsole
return {
    commands = {
        plugin = {
            dialogue = function(_, talk, line) return before_removal(talk, line, line.given[1], line.given[2]) end,
        },
        ["change-plugin"] = {
            dialogue = function(_, talk, line) return before_removal(talk, line, line.given[2], line.given[1]) end,
        },
        ["expire-payment payment payments set-payment settle start-payment transfer-received"] = {
            times = "held_until",
        },
        transfers = {
            csv = "reference payment status orders name amount due refund_owed currency expires_at instalments"
                .. " lapsed",
        },
        ["latest-payment"] = { csv = "order payment provider status" },
        ["import-statement"] = { files = "text", reads = true, writes_with = { ["--record"] = true } },
        reconcile = {
            adds_dry_run = true, writes_with = { ["--record"] = true, ["--refund"] = true },
            confirm = { "refund every payment that has no order, and cancel refunded bookings", option = "refund" },
        },
    },
}
