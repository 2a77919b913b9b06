--- Adds the key `return_fee` to policies and rulesets (docs/program/prices.md).
local policy = require "engine.policy"

local function read(value)
    if type(value) ~= "function" then error(("return_fee: it is a %s, not a function"):format(type(value)), 0) end
    local maker = policy.makers[value]
    if maker then error(("return_fee: it is the function %s: call it"):format(maker), 0) end
    return value
end

local function has_terms() return true end

local function complete(validated)
    local found = validated.return_fee
    for _, set in pairs(validated.rulesets) do found = found or set.return_fee end
    validated.return_fees = found and has_terms or nil
end

---@type PolicyFeature
return { settings = { return_fee = read }, complete = complete }
