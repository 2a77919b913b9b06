--- A seeded random number generator (splitmix64) for property tests. A seed gives the same sequence on every machine.
local Random = {}
Random.__index = Random

---@param seed integer
function Random.new(seed) return setmetatable({ state = seed }, Random) end

--- Returns the next 64 random bits, using the splitmix64 algorithm.
function Random:bits()
    self.state = self.state + 0x9E3779B97F4A7C15
    local z = self.state
    z = (z ~ (z >> 30)) * 0xBF58476D1CE4E5B9
    z = (z ~ (z >> 27)) * 0x94D049BB133111EB
    return z ~ (z >> 31)
end

--- Returns a random integer from `low` to `high`, inclusive.
function Random:int(low, high)
    -- The right shift makes the 64 random bits a non-negative integer.
    return low + math.tointeger((self:bits() >> 1) % (high - low + 1))
end

--- Returns a random element of a list.
function Random:pick(list) return list[self:int(1, #list)] end

function Random:chance(percent) return self:int(1, 100) <= percent end

return Random
