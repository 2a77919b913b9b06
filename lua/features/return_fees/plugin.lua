--- Warns of a plugin whose commands cancel tickets past a policy's wrapper of `cancel`.

local function uncovered(tx, manifest, policy)
    policy = policy or tx:settings()
    local wrappers, may_cancel = policy.wrappers or {}, false
    if policy.return_fees or not (wrappers.cancel or {})[1] then return nil end
    for _, method in ipairs(manifest.needs.tx or {}) do may_cancel = may_cancel or method == "cancel" end
    if not may_cancel then return nil end
    for _, command in ipairs(manifest.commands) do
        if wrappers[command.name] then return nil end -- The author has thought of this plugin.
    end
    return ("the policy's wrapper of `cancel` does not run when the plugin %s cancels tickets"):format(manifest.name)
end

---@type PluginExtension
return {
    checks = { ["usher.terms"] = { lack = uncovered,
        advice = "put fees and deadlines in the policy's `return_fee`, or name the plugin's commands in `wrappers`",
        note = "a policy's wrapper of `cancel` does not run when this plugin cancels tickets" } },
}
