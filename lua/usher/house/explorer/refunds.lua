--- Tries to get money back that the direct request would not return: no detour may leave a customer with more money
--- than cancelling at that time would.
local credit = require "usher.house.explorer.credit"
local Offers = require "usher.house.explorer.offers"
local World = require "usher.house.explorer.world"

local M = {}

local HOUR_MS = 3600000
local PARTIES, EDGES_MAX, STEPS_MAX, REPEATS_MAX = 5, 4, 6, 4
local STRIDE_MS, STRIDES_MAX = 12 * HOUR_MS, 120 -- Half the time between two dates, so the later one is still open.
local LAST_MINUTES = { 5 * 60, 170, 80, 40, 10 }
local ADVICE = "State the fees and deadlines in the policy's `return_fee`, which every command obeys."
local JUDGEMENTS = { DENIED = true, LIMIT = true, CONFLICT = true, EXPIRED = true }

--- Sends the command `name` while it takes tickets back. Returns the moves, and whether it has ended because no ticket
--- is left or with a rejection on purpose.
---@param search Search
---@return Move[], boolean
local function give_back(search, name)
    local world, played = search.world, {}
    local scope = { parties = { search.moves.offers.parties[1] }, only = { [name] = true } }
    while world:booked_tickets() > 0 do
        local left, found, is_judged = world:booked_tickets(), nil, false
        local function takes_tickets(move)
            local ok, code = search:play(move)
            is_judged = is_judged or JUDGEMENTS[code] or false
            return ok and world:booked_tickets() < left
        end
        for _, move in ipairs(search.moves:list(scope)) do
            found = found or not move.pay and world:trying(takes_tickets, move) and move or nil
        end
        if not found or #played == STEPS_MAX then return played, is_judged and not found end
        search:play(found)
        played[#played + 1] = found
    end
    return played, true
end

--- Returns what giving the tickets back with each command costs now. A command of the policy or a plugin has terms of
--- its own, and all built-in ones are measured against `cancel`.
---@param search Search
---@return { name: string, cost: integer, moves: Move[], is_guests: boolean, is_custom: boolean }[] exits
local function direct_costs(search)
    local world, exits = search.world, {}
    local function terms_of(name)
        local moves, has_ended = give_back(search, name)
        return has_ended and { cost = world:spent(), moves = moves } or nil
    end
    local of_cancel = world:trying(terms_of, "cancel")
    for _, command in ipairs(search.moves.commands) do
        local is_built_in = command.name == "cancel" or command.name == "cancel-seat"
        local takes_order = command.args[1] and command.args[1].type == "order"
        local terms = is_built_in and of_cancel
            or command.is_custom and takes_order and world:trying(terms_of, command.name)
        exits[#exits + 1] = terms and { name = command.name, cost = terms.cost, moves = terms.moves,
            is_guests = command.guest ~= nil, is_custom = not is_built_in } or nil
    end
    return exits
end

local function joined(...)
    local all = {}
    for _, list in ipairs { ... } do table.move(list, 1, #list, #all + 1, all) end
    return all
end

--- Tries each change followed by each exit, and reports the cheapest if it costs less than the exit alone.
---@param search Search
---@param moves Move[] The purchase, and the time that has passed.
---@param margin integer The order's fees, which follow its price whether or not they are refundable.
local function try_detours(search, moves, exits, margin)
    local world = search.world
    local tickets, best, most = world:booked_tickets(), nil, margin
    for _, exit in ipairs(exits) do
        if exit.cost > margin then exit.credit, exit.may_be_more = credit.brought_by(search, exit.moves) end
    end
    local function cost_of(name)
        local played = give_back(search, name)
        -- Money for tickets that have only become cheaper is not what the terms refuse.
        return played[1] and world:booked_tickets() < tickets and world:spent(), played
    end
    local function try(exit, detour)
        local direct, cost, played = exit.cost, world:trying(cost_of, exit.name)
        if not cost or direct - cost <= most then return end
        -- Credit counts as money if both ways bring some. To get money instead of credit is an evasion.
        local brought = exit.credit > 0 and credit.brought_by(search, played) or 0
        if brought > 0 then direct, cost = direct - exit.credit, cost - brought end
        if direct - cost <= most or brought > 0 and exit.may_be_more then return end
        local finding = { kind = "refund", name = "refund", changes = {}, moves = joined(moves, detour, played),
            text = ("giving the tickets back costs %d, but %d if it is done directly"):format(cost, direct),
            advice = not search.moves.venue.clues:mention "return_fee" and ADVICE or nil }
        if search:is_new(finding) then best, most = finding, direct - cost end
    end
    local function try_exits(detour)
        for _, exit in ipairs(exits) do
            -- The terms for guests do not bind the venue's own programs.
            local is_bound = not (exit.is_guests and detour[1] and not detour[1].guest)
            -- Nor do a command's own terms bind another way to give tickets back.
            is_bound = is_bound and not (exit.is_custom and world:booked_tickets() < tickets)
            if exit.cost > margin and is_bound then try(exit, detour) end
        end
    end
    try_exits {}
    for _, change in ipairs(search.moves:list { parties = {} }) do
        if search:is_late() then break end
        world:trying(function()
            if change.words and not change.is_venue and search:play(change) then try_exits { change } end
        end)
    end
    search.findings[#search.findings + 1] = best
end

--- Returns the times from now until the first date, at which a deadline may have passed.
local function times_of(search)
    local now, start = search.world.house.now, search.moves.venue.start_ms
    local times = { now }
    for stride = math.min((start - now - 1) // STRIDE_MS, STRIDES_MAX), 1, -1 do
        times[#times + 1] = start - stride * STRIDE_MS + HOUR_MS
    end
    for _, minutes in ipairs(LAST_MINUTES) do
        local time = start - minutes * 60000
        times[#times + 1] = time > times[#times] and time or nil
    end
    return times
end

--- Buys a party, and tries the detours whenever giving it back has become dearer. It skips the terms in `seen`.
---@param beyond Beyond
---@param earlier Move[] What the world has played.
---@param purchase Move?
---@param seen table<string, true>
local function search_party(beyond, earlier, purchase, seen)
    local search, world = beyond.search, beyond.search.world
    if not purchase or not search:play(purchase) or world:spent() <= 0 then return end
    local order, start, edges, known = world.state.orders[#world.state.orders], world.house.now, 0, {}
    local margin, times = order.fees + #order.tickets, times_of(search)
    local function waiting(time) return time > start and { kind = "time", pass_ms = time - start } or nil end
    local function exits_at(time)
        if waiting(time) then search:play(waiting(time)) end
        return direct_costs(search)
    end
    local is_free = true
    for _, exit in ipairs(joined((world:trying(exits_at, start)), (world:trying(exits_at, times[#times])))) do
        is_free = is_free and exit.cost <= margin
    end
    for _, time in ipairs(is_free and {} or times) do
        if edges == EDGES_MAX or search:is_late() then return end
        world:trying(function()
            local exits, is_dearer, terms = exits_at(time), false, { time, #order.tickets, #earlier, order.customer }
            for _, exit in ipairs(exits) do
                is_dearer, known[exit.name] = is_dearer or exit.cost > (known[exit.name] or margin), exit.cost
                terms[#terms + 1] = exit.cost * 100 // math.max(order.paid, 1)
            end
            local text = table.concat(terms, " ")
            edges = edges + (is_dearer and 1 or 0)
            if not is_dearer or seen[text] then return end
            seen[text] = true
            try_detours(search, joined(earlier, { purchase, waiting(time) }), exits, margin)
        end)
    end
end

--- Buys and cancels again and again, because only the first refunds may be free.
---@param beyond Beyond
local function search_repeats(beyond, party, seen)
    local search, world, earlier = beyond.search, beyond.search.world, {}
    for number = 1, REPEATS_MAX do
        local purchase, cancel = beyond.purchase("paid", party), { kind = "drop", words = { "cancel", "$" .. number } }
        if not (purchase and search:play(purchase) and search:play(cancel)) or world:spent() ~= 0 then return end
        earlier = joined(earlier, { purchase, cancel })
        purchase = beyond.purchase("paid", party)
        local function has_cost() return search:play(purchase) and give_back(search, "cancel") and world:spent() > 0 end
        if purchase and world:trying(has_cost) then return search_party(beyond, earlier, purchase, seen) end
    end
end

--- Returns a party with two of each ticket, so that it can be divided.
local function doubled(party)
    local parts = {}
    for i, part in ipairs(party.parts) do
        parts[i] = { group = part.group, type = part.type, count = 2 * part.count }
    end
    return Offers.party(parts, party.codes)
end

---@param beyond Beyond
function M.search(beyond)
    local search, seen = beyond.search, {}
    local world, parties = search.world, search.moves.offers.parties
    local customers = next(world.names) and World.CUSTOMERS or { "ann" }
    for i, party in ipairs { table.unpack(parties, 1, math.min(math.max(PARTIES, beyond.parties_max), #parties)) } do
        local is_single = not party.parts[2] and party.parts[1].count == 1
        for _, bought in ipairs(is_single and { doubled(party), party } or { party }) do
            for _, customer in ipairs(customers) do
                world:trying(search_party, beyond, {}, beyond.purchase("paid", bought, customer),
                    i <= PARTIES and {} or seen)
            end
        end
        beyond:after(search.start, beyond.purchase("paid", party), function(path) -- Credit, and what it buys.
            beyond:dispose(path, "$1")
            beyond:redeem(path, i <= beyond.parties_max)
            credit.search(beyond, path)
        end)
    end
    local unpaid = beyond.purchase("paid", parties[1])
    if unpaid then table.insert(unpaid.words, "--unpaid") end
    beyond:after(search.start, unpaid, function(path) credit.search(beyond, path) end)
    world:trying(search_repeats, beyond, parties[1], seen)
end

return M
