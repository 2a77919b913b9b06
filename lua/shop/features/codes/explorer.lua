--- What this feature adds to the explorer (usher/house/explorer/features.lua).
local stored = require "features.codes.stored"

---@type FeatureExplorer
return {
    policy_keys = "codes = {}, ",
    code_prefix = stored.code.prefix,
    code_in_setup = function(line) return line:match "^set%-code%s+(%S+)" end,
}
