--- Measures credit that a policy keeps in its own data, which neither an order nor the ledger shows. It is worth what
--- it takes off a further purchase.
local Offers = require "usher.house.explorer.offers"
local World = require "usher.house.explorer.world"

local M = {}

local TICKETS_MAX, NEW = 16, "$new" -- In a way to buy, NEW stands for the order that it makes.

--- Plays a way to buy `count` tickets, and confirms a hold. Returns what that costs, or nil. It changes nothing.
---@param world World
---@param way Step[]
---@return integer?
local function cost_of(world, way, count)
    local spent, tickets, number = world:spent(), world:booked_tickets(), #world.state.orders + 1
    return (world:trying(function()
        for _, step in ipairs(way) do
            local words = {}
            for i, word in ipairs(step.words) do words[i] = word == NEW and "$" .. number or word end
            if not world:play { words = words, guest = step.guest } then return nil end
        end
        local order = world.state.orders[number]
        if order and order.status == "held" then world:play { words = { "confirm", order.ref } } end
        return world:booked_tickets() == tickets + count and world:spent() - spent or nil
    end))
end

local function purchase(verb, customer, party, codes)
    return { words = World.purchase(verb, customer, assert(Offers.tickets(party)), codes or {}) }
end

--- Returns the dearest party that a customer can buy now, so that it uses up the credit.
local function dearest_party(search, customer)
    local best, highest = nil, 0
    for _, group in ipairs(search.moves.offers.dates) do
        for count = TICKETS_MAX, 1, -1 do
            local party = Offers.party { { group = group, count = count } }
            local cost = Offers.tickets(party) and cost_of(search.world, { purchase("book", customer, party) }, count)
            if cost and cost > highest then best, highest = party, cost end
            if cost then break end
        end
    end
    return best
end

--- Returns the ways in which a purchase may spend credit: by itself, with a code or a wrapper's option, or through a
--- command that is not built in. The first is a plain booking.
---@return Step[][]
local function ways_to_buy(search, customer, party)
    local world, ways, only = search.world, { { purchase("book", customer, party) } }, { book = true }
    for _, code in ipairs(search.moves.venue.codes) do
        ways[#ways + 1] = { purchase("book", customer, party, { code }) }
    end
    for _, command in ipairs(search.moves.commands) do
        only[command.name] = (command.is_custom or command.is_wrapped) and true or only[command.name]
    end
    local useless = search.moves.useless
    search.moves.useless = {} -- Such a command may have done nothing so far, for lack of credit.
    for _, move in ipairs(search.moves:list { parties = { party }, only = only }) do
        local line = " " .. table.concat(move.words, " ") .. " "
        local is_own = move.guest == customer or line:find(" " .. customer .. " ", 1, true)
        ways[#ways + 1] = is_own and not move.pay and not line:find " %$" and { move } or nil
    end
    for _, verb in ipairs { "hold", "book" } do
        local first, seen = purchase(verb, customer, party), {}
        if verb == "book" then table.insert(first.words, "--unpaid") end
        world:trying(function()
            local ref = "$" .. #world.state.orders + 1
            for _, move in ipairs(world:play(first) and search.moves:list { parties = {}, only = only } or {}) do
                if move.words[2] == ref and not seen[move.kind] then
                    local words = { move.words[1], NEW, table.unpack(move.words, 3) }
                    seen[move.kind], ways[#ways + 1] = true, { first, { words = words, guest = move.guest } }
                end
            end
        end)
    end
    search.moves.useless = useless
    return ways
end

local function play_all(world, moves)
    for _, move in ipairs(moves) do
        if not world:play(move) then return false end
    end
    return true
end

--- Returns the most that a purchase saves after the moves, compared both with now and with the start. A discount that
--- the customer has already, or that only comes back, is no credit.
local function saving_of(search, customer, moves)
    local world, start, party = search.world, search.direct.start, dearest_party(search, customer)
    if not party then return 0, false end
    local ways, count, after, most, is_free = ways_to_buy(search, customer, party), party.parts[1].count, {}, 0, false
    world:trying(function()
        for i, way in ipairs(play_all(world, moves) and ways or {}) do after[i] = cost_of(world, way, count) end
    end)
    start:trying(function()
        start:send { pass_ms = world.house.now - start.house.now }
        local function usual(where, way) return cost_of(where, way, count) or cost_of(where, ways[1], count) or 0 end
        for i, way in ipairs(ways) do
            local saving = after[i] and usual(start, way) - after[i] or 0
            if saving > most then saving = math.min(saving, usual(world, way) - after[i]) end
            if saving > most then most, is_free = saving, after[i] <= 0 end
        end
    end)
    return most, is_free
end

--- Returns the credit that moves would bring by giving tickets back. It changes nothing.
---@param search Search
---@param moves Move[]
---@return integer amount
---@return boolean may_be_more It has paid for a whole purchase.
function M.brought_by(search, moves)
    local world, total, may_be_more, seen = search.world, 0, false, {}
    local before, tickets = world.state, world:booked_tickets()
    local function leaves_a_record()
        return play_all(world, moves) and world.state.data ~= before.data and world:booked_tickets() < tickets
    end
    for _, order in ipairs(world:trying(leaves_a_record) and before.orders or {}) do
        if order.status == "booked" and not seen[order.customer] then
            local saving, is_free = saving_of(search, order.customer, moves)
            seen[order.customer], total, may_be_more = true, total + saving, may_be_more or is_free
        end
    end
    return total, may_be_more
end

--- Gives the first order back, or a part of it, and reports credit beyond what the customer has paid for that.
---@param beyond Beyond
---@param path Path
function M.search(beyond, path)
    local search, only, seen = beyond.search, { cancel = true }, {}
    for _, command in ipairs(search.moves.commands) do
        only[command.name] = command.is_custom and true or only[command.name]
    end
    for _, move in ipairs(search.moves:list { parties = {}, only = only }) do
        local amount = not seen[move.kind] and not search:is_late() and M.brought_by(search, { move }) or 0
        seen[move.kind] = true
        beyond:after(path, amount > 0 and move or nil, function(longer)
            local finding = search:evaded_price(longer, false, nil, amount)
            if not finding then return end
            finding.moves = longer.moves
            search:report(finding)
        end)
    end
end

return M
