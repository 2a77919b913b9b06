--- Tells whether the lines of a comparison's example pass as a spec of a policy.
local assert = require "luassert"
local test = require "usher.test"

---@param example Example
---@param source string
---@return boolean
return function(example, source)
    local function house(options)
        options.policy = source
        return test.house(options)
    end
    local run = assert(load(example.spec, "=example", "t", { test = { house = house }, assert = assert }))
    return (pcall(run))
end
