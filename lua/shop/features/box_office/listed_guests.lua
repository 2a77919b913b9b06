--- Remembers which orders guest lists have made, so that a list that is added again doubles nobody's tickets.
---
---   \1listed-guest:EVENT\1ORDER   the number of the list. Lists that share a guest count as versions of one list.
local capabilities = require "engine.capabilities"
local key_of = require("base.cells.words").key
local stored = require "features.box_office.stored"

local M = {}

local PAGE = 500

---@class ListedGuest
---@field order Order
---@field list integer
---@field name string
---@field email? string
---@field count integer
---@field places Place[] Those at the event.
---@field is_matched? boolean

local function prefix_of(event) return stored.listed_guest.prefix .. event.id .. "\1" end

---@return ListedGuest?
local function guest_of(tx, event, key)
    local order = tx:order(key:match "[^\1]*$")
    local contact = order and order.status == "booked" and order.contact
    if not (contact and contact.name) then return nil end
    local guest = { order = order, list = tx:get(key), name = contact.name, email = contact.email, count = 0,
        places = {} }
    for _, place in ipairs(order.seats) do
        if place.event == event then guest.places[#guest.places + 1], guest.count = place, guest.count + place.count end
    end
    return guest.count > 0 and guest or nil
end

local function guests_of(tx, event)
    local guests, after = {}, nil
    repeat
        local keys = tx:keys(prefix_of(event), after, PAGE)
        for _, key in ipairs(keys) do guests[#guests + 1] = guest_of(tx, event, key) end
        after = keys[PAGE]
    until not after
    return guests
end

local function has_address_of(guest, party)
    return not party.email or party.email:lower() == (guest.email or ""):lower()
end

--- Returns whether a guest has all that a line asks for.
---@param guest ListedGuest
---@param party GuestLine
---@return boolean
function M.is_repeated(guest, party) return guest.count == party.count and has_address_of(guest, party) end

--- A list beside the earlier ones of an event.
---@class GuestComparison
---@field event Event
---@field list integer
---@field earlier table<GuestLine, ListedGuest>
---@field left_over ListedGuest[] The guests whom only earlier versions of the list have.

--- Finds the earlier guest with the name of each party. Among namesakes, the most similar are paired first.
---@param tx Tx
---@param event Event
---@param parties GuestLine[]
---@return GuestComparison
function M.compare(tx, event, parties)
    local guests, by_name, is_version = guests_of(tx, event), {}, {}
    local found = { event = event, list = tx.index, earlier = {}, left_over = {} }
    for _, guest in ipairs(guests) do
        local name = key_of(guest.name)
        by_name[name] = by_name[name] or {}
        table.insert(by_name[name], guest)
    end
    for _, fits in ipairs(guests[1] and { M.is_repeated, has_address_of, function() return true end } or {}) do
        for _, party in ipairs(parties) do
            local namesakes = not found.earlier[party] and by_name[key_of(party.name)] or {}
            for i, guest in ipairs(namesakes) do
                if fits(guest, party) then
                    found.earlier[party], found.list = table.remove(namesakes, i), guest.list
                    guest.is_matched, is_version[guest.list] = true, true
                    break
                end
            end
        end
    end
    for _, guest in ipairs(guests) do
        if is_version[guest.list] and not guest.is_matched then table.insert(found.left_over, guest) end
    end
    return found
end

---@param tx Tx
---@param comparison GuestComparison
---@param order Order
function M.add(tx, comparison, order)
    if capabilities.has(tx, "entry_sources") then tx:set(prefix_of(comparison.event) .. order.id, comparison.list) end
end

return M
