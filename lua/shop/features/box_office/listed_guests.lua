--- Remembers which orders guest lists have made, so that a list that is added again doubles nobody's tickets.
---
---   \1listed-guest:EVENT\1ORDER   the number of the `list`, the `count` of tickets that it has given, and the `mark`
---                                 of the name. Lists that share a guest count as versions of one list.
local crypto = require "usher.crypto"
local money = require "usher.money"
local stored = require "features.box_office.stored"
local ticket_prices = require "engine.ticket_prices"
local words = require "base.cells.words"

local M = {}

local PAGE = 500

---@class ListedGuest
---@field order Order
---@field list integer
---@field mark string
---@field name? string The order's name, which `give` and erasures remove.
---@field email? string
---@field count integer The order's free tickets at the event, up to `given` unless they have moved there. A list
--- leaves the others alone.
---@field positions table<integer, true> Their positions in the order.
---@field given integer The tickets that lists have given. Some may have left the order since.
---@field is_renamed? boolean The order no longer has the listed name, and may be somebody else's.
---@field places Place[] Their places.
---@field is_matched? boolean

local function prefix_of(event) return stored.listed_guest.prefix .. event.id .. "\1" end

--- Sets a guest's `count`, `places` and `positions` from the order as it is now.
---@param tx Tx
---@param event Event
---@param guest ListedGuest
function M.find_tickets(tx, event, guest)
    local order = guest.order
    guest.count, guest.places, guest.positions = 0, {}, {}
    local terms, position = tx:terms(order), 0
    local is_comp = order.paid > 0 and money.paid_by(tx:ledger(order), "comp") > 0 -- As before version 0.7.0.
    for _, place in ipairs(order.seats) do
        for _ = 1, place.count do
            position = position + 1
            if place.event == event and (guest.count < guest.given or guest.given == 0)
                and (is_comp or ticket_prices.is_free(terms, position)) then
                guest.count, guest.positions[position] = guest.count + 1, true
                if guest.places[#guest.places] ~= place then table.insert(guest.places, place) end
            end
        end
    end
end

---@return ListedGuest?
local function guest_of(tx, event, key)
    local order = tx:order(key:match "[^\1]*$")
    if not order or order.status ~= "booked" then return nil end
    local contact, listed = order.contact or {}, tx:get(key)
    local guest = { order = order, list = listed.list, mark = listed.mark, given = listed.count, name = contact.name,
        email = contact.email, count = 0, places = {}, positions = {} }
    M.find_tickets(tx, event, guest)
    return guest.count + guest.given > 0 and guest or nil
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

--- Returns whether a guest's order has lost tickets or its name. A list cannot tell what such a guest still has.
---@param guest ListedGuest
---@return boolean
function M.has_changed(guest) return guest.is_renamed or guest.count < guest.given end

--- Returns whether a guest has got all that a line asks for.
---@param guest ListedGuest
---@param party GuestLine
---@return boolean
function M.is_repeated(guest, party)
    local has_count = party.count == guest.count or party.count == guest.given and M.has_changed(guest)
    return has_count and (guest.is_renamed or M.has_address_of(guest, party))
end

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

--- Returns 20 bits of a name's hash. They tell the lines of a list apart, and are too few to recover an erased name.
local function mark_of(name) return crypto.hex(crypto.sha256(key_in_any_order(name))):sub(1, 5) end

--- Only a guest whose order has lost the listed name is found by the mark, which other names may share.
local function key_of_guest(guest, key_of)
    local key = guest.name and key_of(guest.name)
    if key_of ~= mark_of then return key end
    guest.is_renamed = key ~= guest.mark
    return guest.is_renamed and guest.mark
end

--- Adds to `earlier` the parties and guests that are still single and whose names have the same key.
local function pair_up(earlier, parties, guests, key_of)
    local by_name, namesakes = {}, {}
    for _, guest in ipairs(guests) do
        local name = not guest.is_matched and key_of_guest(guest, key_of)
        if name then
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

--- Gives each party whose name an earlier line of the list has too that line's number, as `same_as_line`.
---@param parties GuestLine[]
function M.mark_namesakes(parties)
    local lines = {}
    for _, party in ipairs(parties) do
        local key = key_in_any_order(party.name)
        party.same_as_line, lines[key] = lines[key], lines[key] or party.line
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
    pair_up(found.earlier, parties, guests, mark_of)
    for _, party in ipairs(parties) do
        local guest = found.earlier[party]
        if guest then found.list, is_version[guest.list] = guest.list, true end
    end
    for _, guest in ipairs(guests) do
        local is_left_over = is_version[guest.list] and not guest.is_matched and guest.name and guest.count > 0
        if is_left_over then table.insert(found.left_over, guest) end
    end
    return found
end

--- Records that an order has the tickets of a party.
---@param tx Tx
---@param comparison GuestComparison
---@param order Order
---@param party GuestLine
function M.add(tx, comparison, order, party)
    tx:set(prefix_of(comparison.event) .. order.id,
        { list = comparison.list, count = party.count, mark = mark_of(party.name) })
end

return M
