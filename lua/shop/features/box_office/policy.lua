--- Lets the guest list of a date know the guests who have moved there. listed_guests.lua describes the keys.
local PREFIX = require("features.box_office.stored").listed_guest.prefix

local function follow_move(tx, order, gone)
    local function key_of(place) return PREFIX .. place.event.id .. "\1" .. order.id end
    local listed
    for _, place in ipairs(gone or {}) do listed = listed or place.event and tx:get(key_of(place)) end
    for _, place in ipairs(listed and order.seats or {}) do
        if not tx:get(key_of(place)) then tx:set(key_of(place), { list = tx.index, count = 0, mark = listed.mark }) end
    end
end

---@type PolicyFeature
return { complete_ruleset = function(set) require("engine.policy").prepend(set, nil, { reseat = follow_move }) end }
