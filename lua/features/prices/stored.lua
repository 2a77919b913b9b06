---@type table<string, StoredData>
return {
    -- The old policy versions that orders still need (src/policy/engine/bundles/former_policy.c).
    kept_policy = { prefix = "\1policy-kept/", personal = false, restore = "restored", retire = "stays" },
}
