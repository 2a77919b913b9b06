--- What the client knows about these commands (base/console_declarations.lua).

local function has_error(checks)
    for _, check in ipairs(checks) do
        if type(check) == "table" and check.status == "error" then return true end
    end
    return false
end

---@type FeatureConsole
return {
    commands = {
        ["doctor add-node remove-node replace-node"] = { wraps = true },
        ["cluster-time"] = { times = "clock" },
        ["remove-node"] = { confirm = { "remove WHAT from the cluster", dry_run = true } },
        ["replace-node"] = { confirm = { "permanently remove WHAT from the cluster", dry_run = true } },
        drain = { confirm = { "move leadership and clients away from this node", unless = "off" } },
        ["doctor monitor cpu-profile"] = { reads = true },
        nodes = { columns = "address name role leader reachable match id", terminal_flag = "--with-names" },
        doctor = { has_problem = has_error },
        ["cluster-time feature-level"] = { reads = { [""] = true, show = true } },
    },
}
