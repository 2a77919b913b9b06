--- Finds a rule that limits the size of an order, but lets the same customer buy the rest in a second one. Only the
--- author knows whether that is meant, so it is a hint and not a finding.
local Offers = require "usher.house.explorer.offers"
local World = require "usher.house.explorer.world"

local SIZE_MAX = 20

--- Returns the hint as a line, or nil.
---@param search Search
---@return string?
return function(search)
    local world, offers = search.world, search.moves.offers
    local function parts(count) return { { group = offers.groups[1], count = count } } end
    local function outcome(count) return (offers:quoted(parts(count)) or {}).outcome end
    local function buy(count)
        local tickets = Offers.tickets { parts = parts(count) }
        return tickets and world:play { guest = "ann", words = World.purchase("book", "ann", tickets, {}) }
    end
    for size = 1, SIZE_MAX do
        local rejection = math.type(outcome(size)) and outcome(size + 1)
        local rule = type(rejection) == "string" and rejection == outcome(size + 2) and rejection:match " (.+)"
        if rule and world:trying(function() return buy(size) and buy(size) end) then
            return ("Hint: the rule %s allows %d in one order, but the same customer can place a second order.\n")
                :format(rule, size)
        end
    end
    return nil
end
