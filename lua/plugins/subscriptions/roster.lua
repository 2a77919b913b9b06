-- Records whose ticket is whose, by the serial number behind its code, which no move or new type changes.
local crypto = require "usher.crypto"

local M = {}

local NOBODY = 0

---@class Roster
---@field issuer string The order whose tickets are named by their serial numbers alone.
---@field tickets string A word "TICKET=PERSON" for each of the order's tickets, by position.
---@field gone? string The same for tickets that have left the order, because an undo can bring them back.
---@field dates string A hash of the tickets' events, by position.

--- Returns the name and the serial number of each ticket. Those without a stored number have the next unused ones.
local function identify(tx, order, issuer)
    local rows, names, serials = tx:order_field(order, "tickets") or {}, {}, {}
    local last = (tx:order_field(order, "ticket_state") or {}).serial or 0
    for _, place in ipairs(order.seats) do
        for position = #names + 1, #names + place.count do
            local row = rows[position]
            if not (row and row.issuer) then
                last = last + 1
                row = { issuer = order.id, serial = last }
            end
            names[position], serials[position] = (row.issuer == issuer and "" or row.issuer) .. row.serial, row.serial
        end
    end
    return names, serials
end

local function dates_hash(order)
    local ids = {}
    for i, place in ipairs(order.seats) do ids[i] = (place.event.id .. " "):rep(place.count) end
    return crypto.hex(crypto.sha256(table.concat(ids)):sub(1, 6))
end

local function owners_of(roster)
    local owners = {}
    for name, person in (roster.tickets .. " " .. (roster.gone or "")):gmatch "(%S+)=(%d+)" do
        if tonumber(person) ~= NOBODY then owners[name] = tonumber(person) end
    end
    return owners
end

local function new_roster(tx, order, persons)
    local words = {}
    for position, name in ipairs((identify(tx, order, order.id))) do
        words[position] = name .. "=" .. persons[position]
    end
    return { issuer = order.id, tickets = table.concat(words, " "), dates = dates_hash(order) }
end

--- Returns the roster of a new booking, or nil unless it has the same places on all dates. Of equal standing tickets,
--- one person gets the first on each date, and so on.
---@param tx Tx
---@param order Order
---@return Roster?
function M.create(tx, order)
    local persons, numbers, ranks, person_count, date_count = {}, {}, {}, 0, 0
    for _, place in ipairs(order.seats) do
        local id, word = place.event.id, place.label .. "=" .. (place.area and place.type or "")
        if not ranks[id] then ranks[id], date_count = {}, date_count + 1 end
        for _ = 1, place.count do
            ranks[id][word] = (ranks[id][word] or 0) + 1
            local key = word .. " " .. ranks[id][word]
            if not numbers[key] then numbers[key], person_count = person_count + 1, person_count + 1 end
            persons[#persons + 1] = numbers[key]
        end
    end
    return #persons == person_count * date_count and new_roster(tx, order, persons) or nil
end

--- Returns the person, if one is recorded, and the serial number of each ticket by its position.
---@param tx Tx
---@param order Order
---@param roster? Roster
---@return table<integer, integer> persons
---@return integer[] serials
function M.read(tx, order, roster)
    local names, serials = identify(tx, order, roster and roster.issuer)
    local owners, persons = roster and owners_of(roster) or {}, {}
    for position, name in ipairs(names) do persons[position] = owners[name] end
    return persons, serials
end

--- Notes the positions of an order's tickets after a change, for `renumbered`.
---@param tx Tx
---@param order Order
function M.follow(tx, order)
    local subscription = order.status == "booked" and tx:records "subscription":get(order.id)
    if not (subscription and subscription.roster) then return end
    local roster, words, gone = subscription.roster, {}, {}
    local owners = owners_of(roster)
    for position, name in ipairs((identify(tx, order, roster.issuer))) do
        words[position], owners[name] = name .. "=" .. (owners[name] or NOBODY), nil
    end
    for name, person in pairs(owners) do gone[#gone + 1] = name .. "=" .. person end
    table.sort(gone)
    roster.tickets, roster.gone = table.concat(words, " "), gone[1] and table.concat(gone, " ")
    roster.dates = dates_hash(order)
    tx:records "subscription":put(order.id, subscription)
end

--- Returns the roster after all tickets have got new codes, which leaves them in their positions. Returns nil if the
--- roster has missed a change of those, as when the plugin was disabled.
---@param tx Tx
---@param order Order
---@param roster? Roster
---@return Roster?
function M.renumbered(tx, order, roster)
    if not roster or roster.dates ~= dates_hash(order) then return nil end
    local persons = {}
    for person in roster.tickets:gmatch "=(%d+)" do persons[#persons + 1] = person end
    return new_roster(tx, order, persons)
end

return M
