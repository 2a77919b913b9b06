--- Remembers which orders guest lists have made, so that a list that is added again doubles nobody's tickets.
---
---   \1listed-guest:EVENT\1ORDER   the number of the list. Lists that share a guest count as versions of one list.
local capabilities = require "engine.capabilities"
local stored = require "features.box_office.stored"
local words = require "base.cells.words"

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

--- Returns whether a line has the address of a guest, or none.
---@param guest { email?: string }
---@param party GuestLine
---@return boolean
function M.has_address_of(guest, party)
    return not party.email or party.email:lower() == (guest.email or ""):lower()
end

--- Returns whether a guest has all that a line asks for.
---@param guest ListedGuest
---@param party GuestLine
---@return boolean
function M.is_repeated(guest, party) return guest.count == party.count and M.has_address_of(guest, party) end

--- A list beside the earlier ones of an event.
---@class GuestComparison
---@field event Event
---@field list integer
---@field earlier table<GuestLine, ListedGuest>
---@field left_over ListedGuest[] The guests whom only earlier versions of the list have.

--- Returns the same key for "Eva Lang", "Lang, Eva" and "LANG Eva".
local function key_in_any_order(name)
    local parts = {}
    for part in words.fold(name):gmatch "[%w\128-\255]+" do parts[#parts + 1] = part end
    table.sort(parts)
    return table.concat(parts, " ")
end

--- Adds to `earlier` the parties and guests that are still single and whose names have the same key.
local function pair_up(earlier, parties, guests, key_of)
    local by_name, namesakes = {}, {}
    for _, guest in ipairs(guests) do
        if not guest.is_matched then
            local name = key_of(guest.name)
            by_name[name] = by_name[name] or {}
            table.insert(by_name[name], guest)
        end
    end
    if not next(by_name) then return end
    for i, party in ipairs(parties) do namesakes[i] = not earlier[party] and by_name[key_of(party.name)] end
    for _, fits in ipairs { M.is_repeated, M.has_address_of, function() return true end } do
        for i, party in ipairs(parties) do
            for at, guest in ipairs(not earlier[party] and namesakes[i] or {}) do
                if fits(guest, party) then
                    earlier[party], guest.is_matched = table.remove(namesakes[i], at), true
                    break
                end
            end
        end
    end
end

--- Finds the earlier guest with the name of each party. Among namesakes, the most similar are paired first.
---@param tx Tx
---@param event Event
---@param parties GuestLine[]
---@return GuestComparison
function M.compare(tx, event, parties)
    local guests, is_version = parties[1] and guests_of(tx, event) or {}, {}
    local found = { event = event, list = tx.index, earlier = {}, left_over = {} }
    pair_up(found.earlier, parties, guests, words.key)
    pair_up(found.earlier, parties, guests, key_in_any_order)
    for _, party in ipairs(parties) do
        local guest = found.earlier[party]
        if guest then found.list, is_version[guest.list] = guest.list, true end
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
