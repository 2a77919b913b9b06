--- Keeps a policy with `return_fee` apart from the copies of `self-service` that are older than that key. They would
--- add their own fees to the policy's, and make a resale pay for cancelling.

local function is_too_old(manifest) return manifest.name == "self-service" and manifest.version:find "^1%.[0-4]$" end

---@type PluginExtension
return {
    check_policy = function(manifest, policy)
        if not (policy.return_fees and is_too_old(manifest)) then return end
        deny { code = "CONFLICT",
            message = ("version %s of the plugin self-service would charge buyers twice under a policy with "
                .. "`return_fee`"):format(manifest.version),
            hint = "upgrade it first with `plugin install usher:self-service`, or disable it" }
    end,
}
