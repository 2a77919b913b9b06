--- Finds a change that is rejected or has a fee when it is asked for directly, but not after a detour. The other
--- searches miss that, because the tickets could have been bought as they end up. No detour books anything: giving
--- tickets back and buying others has terms of its own.
local core = require "usher.house.core"
local Offers = require "usher.house.explorer.offers"
local World = require "usher.house.explorer.world"

local M = {}

local MINUTE_MS, HOUR_MS = 60000, 3600000
local TARGETS_MAX, RECEIVERS = 6, { "bob", "cat", "dan", "eve" } -- A change is repeated once for each receiver.
local JUDGEMENTS = { DENIED = true, LIMIT = true }
local SIBLING_ADVICE = "A wrapper covers one command. Use the hook `reseat`, or wrap `%s` too, or set it to false in "
    .. "`wrappers`."
local SPLIT_ADVICE = "`split` makes an order with a new ID, which lacks what you have stored under the old one."
local RELEASE_ADVICE = "A hold also ends with `release`, which does not run the hook `expire`."

local function client(...) return { kind = (...), words = { ... } } end
local function passing(ms) return { kind = "time", pass_ms = ms } end
local function joined(list, more) return table.move(more, 1, #more, #list + 1, { table.unpack(list) }) end
local function place_of(ticket) return (ticket:match "^[^=]+") end

--- Plays moves until one fails. Returns what the orders then cost, or nil and the rejection if it is on purpose.
---@param search Search
---@param moves Move[]
---@return integer?, { message: string, rule?: string }?
local function play(search, moves)
    for _, move in ipairs(moves) do
        local ok, code, message, rule = search:play(move)
        if not ok then return nil, (rule or JUDGEMENTS[code]) and { message = message, rule = rule } or nil end
    end
    local cost = 0
    for _, order in ipairs(search.world.state.orders) do cost = cost + order.cost end
    return cost
end

--- Asks for a change directly and by each detour, and keeps the first detour that does better as a finding.
---@param search Search
---@param played Move[]
---@param change Move
---@param detours { moves: Move[], advice: string, sibling?: string }[] `sibling` is the command that stands in.
---@param usual integer The cost up to which the change has no fee. The search for prices judges anything lower.
---@return boolean is_free
local function compare(search, played, change, detours, usual)
    local world, name = search.world, change.words[1]
    local direct, rejection = world:trying(play, search, { change })
    local margin = #world.state.orders[1].tickets -- Each ticket may have a cent of rounding.
    if not rejection and not direct then return false end
    if direct and (direct <= usual + margin or search:has_price_risen()) then return true end -- A kept price is meant.
    for _, detour in ipairs(detours) do
        -- A rule may prefer one command, and `wrappers` may leave one open.
        local is_meant = detour.sibling and (rejection and rejection.rule
            or search.moves.venue.clues:mention("%f[%w]" .. detour.sibling:gsub("%-", "%%-") .. "%W*=%s*false"))
        local cost = not is_meant and world:trying(play, search, detour.moves)
        if cost and (rejection or cost + margin < direct) then
            local finding = { kind = rejection and "rule" or "price", name = "change:" .. name, changes = {},
                moves = joined(played, detour.moves), advice = detour.advice,
                text = rejection and ("without the detour, `%s` is rejected: %s"):format(name, rejection.message)
                    or ("the tickets cost %d, but %d if `%s` is sent directly"):format(cost, direct, name) }
            if search:is_new(finding) then table.insert(search.findings, finding) end
        end
    end
    return false
end

--- Returns the detour that splits a ticket off, and sends a change for the new order.
local function by_split(ticket, change)
    return { advice = SPLIT_ADVICE, moves = { client("split", "$1", place_of(ticket)),
        client(change.words[1], "$2", table.unpack(change.words, 3)) } }
end

--- Moves a ticket to a seat and back until that is rejected or has a fee. Only a repeated change is tried after a
--- split, since a first one may fail for the order's other tickets, which a second order avoids too.
local function try_moves(search, played, to)
    local world = search.world
    local order = world.state.orders[1]
    local from, kind = order.tickets[1]:match "^([^=]+)(.*)"
    local rest = { table.unpack(order.tickets, 2) }
    local start = search.direct.start
    for count = 1, #RECEIVERS do
        local change, tickets = client("move", "$1", from, to), joined({ to .. kind }, rest)
        local hold = client(table.unpack(World.purchase("hold", "ann", { to .. kind }, order.codes)))
        local detours = {
            { sibling = "set-seats", moves = { client("set-seats", "$1", table.unpack(tickets)) } },
            { sibling = "swap", moves = { hold, client("swap", "$1", from, "$2", to), client("release", "$2") } },
        }
        for _, detour in ipairs(detours) do detour.advice = SIBLING_ADVICE:format(detour.sibling) end
        detours[3] = count > 1 and rest[1] and by_split(from, change) or nil
        local usual = start:quote(tickets, order.codes, true)
        if not (math.type(usual) and compare(search, played, change, detours, usual --[[@as integer]])) then return end
        search:play(change)
        played, from, to = joined(played, { change }), to, from
    end
end

--- Passes an order on until that is rejected or has a fee.
local function try_gifts(search, played)
    for count, receiver in ipairs(RECEIVERS) do
        local order, change = search.world.state.orders[1], client("give", "$1", receiver)
        local detours = { count > 1 and order.tickets[2] and by_split(order.tickets[1], change) or nil }
        if not compare(search, played, change, detours, order.cost) then return end
        search:play(change)
        played = joined(played, { change })
    end
end

--- Tries the changes of a purchase after `ms` have passed.
local function try_changes(search, purchase, ms)
    local world, played = search.world, { purchase, ms > 0 and passing(ms) or nil }
    if not play(search, played) or not world.state.orders[1] then return end
    world:trying(try_gifts, search, played)
    for i, group in ipairs(search.moves.offers.groups) do
        if i > TARGETS_MAX or search:is_late() then return end
        local free = Offers.tickets { parts = { { group = group, count = 1 } } }
        if free then world:trying(try_moves, search, played, free[1]) end
    end
end

--- Holds seats again after their hold has expired. The detour releases them in the last minute.
local function try_holding_again(search, hold)
    local world = search.world
    local order = search:play(hold) and world.state.orders[1]
    local expires_at = order and core.json.decode(order.json).expires_at
    local left = expires_at and (expires_at - world.house.now) // MINUTE_MS * MINUTE_MS or 0
    if left <= MINUTE_MS then return end
    local _, rejection = world:trying(play, search, { passing(left + MINUTE_MS), hold })
    local detour = { passing(left - MINUTE_MS), client("release", "$1"), passing(2 * MINUTE_MS), hold }
    local finding = rejection and play(search, detour) and { kind = "rule", name = "change:expire", changes = {},
        moves = joined({ hold }, detour), advice = RELEASE_ADVICE,
        text = "if the first hold expires instead, the second is rejected: " .. rejection.message }
    if finding and search:is_new(finding) then table.insert(search.findings, finding) end
end

---@param beyond Beyond
function M.search(beyond)
    local search = beyond.search
    local world, parties = search.world, search.moves.offers.parties
    local divisible
    for _, party in ipairs(parties) do
        divisible = divisible or (party.parts[2] or party.parts[1].count > 1) and party
    end
    local last_hours = search.moves.venue.start_ms - 3 * HOUR_MS - world.house.now
    for _, party in ipairs { parties[1], divisible ~= parties[1] and divisible or nil } do
        local purchase = beyond.purchase("paid", party)
        for _, ms in ipairs(purchase and { 0, last_hours > 0 and last_hours or nil } or {}) do
            world:trying(try_changes, search, purchase, ms)
        end
    end
    local hold = beyond.purchase("hold", parties[1])
    if hold then world:trying(try_holding_again, search, hold) end
end

return M
