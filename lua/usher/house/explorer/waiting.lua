--- Tries to get from the waiting list what cannot be bought. Blocked seats stand for the buyers of a sold-out date.
local Offers = require "usher.house.explorer.offers"

local M = {}

local SOLD_MAX, REJECTED_MAX = 4, 8

local function size_of(party)
    local size = 0
    for _, part in ipairs(party.parts) do size = size + part.count end
    return size
end

--- Returns whether a party has only numbered seats, all of one date.
local function is_seated(party)
    for _, part in ipairs(party.parts) do
        if part.group.area or part.group.event ~= party.parts[1].group.event then return false end
    end
    return true
end

--- Returns the first parties that can be bought, and the smallest one for each rejection.
local function wishes(offers)
    local sold, all, rejected, seen = {}, {}, {}, {}
    for _, party in ipairs(offers.parties) do
        sold[#sold + 1] = #sold < SOLD_MAX and is_seated(party) and party or nil
    end
    for _, party in pairs(offers.known) do
        all[#all + 1] = type(party.outcome) == "string" and not party.codes[1] and is_seated(party) and party or nil
    end
    table.sort(all, function(a, b) return size_of(a) < size_of(b) or size_of(a) == size_of(b) and a.name < b.name end)
    for _, party in ipairs(all) do
        local is_new = not seen[party.outcome] and #rejected < REJECTED_MAX
        rejected[#rejected + 1], seen[party.outcome] = is_new and party or nil, true
    end
    return sold, rejected
end

local function scenery(verb, event, labels)
    return { kind = verb, is_venue = true, is_scenery = true,
        words = { "usher:" .. verb, event, table.unpack(labels) } }
end

--- Sells out the date, waits for a party, frees its seats and pays for the offer.
local function wait_for(beyond, path, party)
    local world, event, tickets = beyond.search.world, party.parts[1].group.event, Offers.tickets(party)
    if not tickets then return end
    local free, wanted, words, plain = {}, {}, { "wait", event, "ann", "0" }, 0
    for _, seat in ipairs(world.house:seats(event)) do free[#free + 1] = seat.status == "free" and seat.label or nil end
    for i, ticket in ipairs(tickets) do wanted[i] = ticket:match ":([^=]+)" end
    for _, part in ipairs(party.parts) do
        if part.type then words[#words + 1] = part.count .. "=" .. part.type else plain = plain + part.count end
    end
    words[4] = tostring(plain)
    if world.house:event(event).areas[1] then -- Otherwise the offer would be standing places.
        table.move({ "--category", party.parts[1].group.seats[1].category }, 1, 2, #words + 1, words)
    end
    local moves = { scenery("block", event, free), { kind = "wait sold out", guest = "ann", words = words },
        scenery("unblock", event, wanted), { kind = "pay", words = { "confirm", "$" .. #world.state.orders + 1 } } }
    local function play(longer, i) beyond:after(longer, moves[i], function(longest) play(longest, i + 1) end) end
    play(path, 1)
end

---@param beyond Beyond
function M.search(beyond)
    local start, sold, rejected = beyond.search.start, wishes(beyond.search.moves.offers)
    for _, party in ipairs(rejected) do wait_for(beyond, start, party) end
    for _, party in ipairs(sold) do
        wait_for(beyond, start, party)
        -- A booking may have used up a limit or a discount.
        beyond:after(start, beyond.purchase("book", party), function(path) wait_for(beyond, path, sold[1]) end)
    end
end

return M
