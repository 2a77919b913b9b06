--- Names what a search has left out, so that a report without findings claims no more than was tried.
local core = require "usher.house.core"
local Offers = require "usher.house.explorer.offers"
local sorted_keys = require("base.collections").sorted_keys
local World = require "usher.house.explorer.world"

--- Returns the names of a date's rules, from an order that is made for the purpose.
---@param world World
---@param group Group
---@return string[]
local function rules_at(world, group)
    local tickets = Offers.tickets { parts = { { group = group, count = 1 } } }
    local function send(...) return world:send { words = { ... }, is_venue = true } end
    if not tickets then return {} end
    local ok, _, order = send("usher:hold", group.event, "ann", tickets[1], "--override", "a trial")
    return ok and core.json.decode((select(2, send("usher:explain", order)))).current_rules[1].rules or {}
end

--- Returns the parts of the venue that no purchase has started from, and the author's rules that have rejected nothing.
---@param search Search
---@return string[] parts Such as "ruleset school".
---@return string[] rules
return function(search)
    local world, venue = search.world, search.moves.venue
    local parts, idle, dates = sorted_keys(venue.left_out), {}, {}
    for _, group in ipairs(search.moves.offers.dates) do
        dates[group.event] = true
        for _, name in ipairs(world:trying(rules_at, world, group)) do
            local word = name:gsub("%p", "%%%0")
            local is_authors = name:find "^rule %d+$"
                or venue.clues:mention("[\"']" .. word .. "[\"']", "%." .. word .. "%s*[({]")
            idle[name] = is_authors and not venue.rejecting[name] or nil
        end
    end
    local has_date = {}
    for _, event in ipairs(world.house:grants "usher:events") do
        if dates[event.event] and event.ruleset then has_date[event.ruleset] = true end
    end
    for _, name in ipairs(venue.rulesets) do parts[#parts + 1] = not has_date[name] and "ruleset " .. name or nil end
    for i = World.DATES_MAX + 1, #venue.events do parts[#parts + 1] = "date " .. venue.events[i] end
    return parts, sorted_keys(idle)
end
