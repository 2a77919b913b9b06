--- Adds the key `codes`, and the rule and the hooks of vouchers and other codes.
local code_uses = require "features.code_uses.code_uses"

local function complete(validated, spec)
    local invalid = code_uses.install(validated, spec.codes)
    return invalid and "codes: " .. invalid
end

local function deployment_error(tx, candidate) return require "features.code_uses.switched_off"(tx, candidate) end

---@type PolicyFeature
return { order = 20, keys = { "codes" }, complete = complete, deployment_error = deployment_error }
