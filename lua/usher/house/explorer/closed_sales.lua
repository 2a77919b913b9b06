--- Finds a change that takes seats after a rule has closed their sale. The other searches miss that, because the seats
--- could have been bought earlier.
local core = require "usher.house.core"
local Offers = require "usher.house.explorer.offers"
local staff = require "usher.house.explorer.staff"
local World = require "usher.house.explorer.world"

local M = {}

local MINUTE_MS, DAY_MS = 60000, 86400000
local MINUTES_BEFORE = { 20 * 60, 1, -60 }

--- Returns the steps that may close the sale of an event: time that passes, and the policy's commands for staff.
---@param search Search
---@return Move[]
local function closings(search, event)
    local venue, list = search.moves.venue, {}
    local function at(time)
        local ms = (time - search.world.house.now) // MINUTE_MS * MINUTE_MS
        list[#list + 1] = ms > 0 and { kind = "time", pass_ms = ms } or nil
    end
    for _, minutes in ipairs(MINUTES_BEFORE) do at(venue.start_ms - minutes * MINUTE_MS) end
    for _, date in ipairs(venue.clues.dates) do at((core.tzdata.parse(date) or { ms = 0 }).ms + 2 * DAY_MS) end
    for _, words in ipairs(staff.for_event(search.world, event)) do
        list[#list + 1] = { kind = words[1], words = words, is_venue = true }
    end
    return list
end

--- Returns the rule that keeps a client from booking tickets, and its message.
local function rejection(world, tickets, codes)
    local ok, _, message, rule = world:play { words = World.purchase("book", "ann", tickets, codes) }
    return not ok and rule or nil, message
end

local function has_ticket_at(state, event)
    for _, order in ipairs(state.orders) do
        for _, ticket in ipairs(order.status == "booked" and order.tickets or {}) do
            if ticket:match "^[^:]+" == event then return true end
        end
    end
    return false
end

---@param search Search
local function try_changes(search, played, event, rule, message)
    if not (search:play(played[1]) and search:play(played[2])) then return end
    local function arrives(move) return search:play(move) and has_ticket_at(search.world.state, event) end
    for _, move in ipairs(search.moves:list { parties = {} }) do
        local finding = search.world:trying(arrives, move) and { kind = "rule", name = rule, is_closed_sale = true,
            changes = { move = true }, moves = { played[1], played[2], move },
            text = ("ann has got a ticket for %s, which is no longer sold: %s"):format(event, message) }
        if finding and search:is_new(finding) then table.insert(search.findings, finding) end
    end
end

---@param beyond Beyond
function M.search(beyond)
    local search = beyond.search
    local world, offers = search.world, search.moves.offers
    local usual = offers.parties[1]
    local function party_at(group)
        return Offers.party({ { group = group, count = usual.parts[1].count, type = usual.parts[1].type } },
            usual.codes)
    end
    local function after(closing, tickets)
        if world:play(closing) then return rejection(world, tickets, usual.codes) end
    end
    for i, date in ipairs(offers.dates[2] and offers.dates or {}) do
        local tickets = Offers.tickets(party_at(date))
        local purchase = beyond.purchase("paid", party_at(offers.dates[i == 2 and 1 or 2]))
        local is_on_sale = tickets and purchase and not world:trying(rejection, world, tickets, usual.codes)
        for _, closing in ipairs(is_on_sale and closings(search, date.event) or {}) do
            if search:is_late() then return end
            local rule, message = world:trying(after, closing, tickets)
            if rule then world:trying(try_changes, search, { purchase, closing }, date.event, rule, message) end
        end
    end
end

return M
