--- Finds a price that a customer keeps by extending a hold. A price that lasts as long as a new hold does is meant, so
--- the hold must outlast its first expiry by a day.
local core = require "usher.house.core"
local Offers = require "usher.house.explorer.offers"
local World = require "usher.house.explorer.world"

local M = {}

local MINUTE_MS, HOUR_MS, DAY_MINUTES = 60000, 3600000, 1440
local HOURS_BEFORE = { 2400, 1200, 600, 240, 72, 24, 3 }
local ADVICE = "A hold keeps its price. Shorten `hold_max`, or reject the extension with a rule on `extend`."

local function passing(ms) return { kind = "time", pass_ms = ms } end
local function extending(minutes) return { kind = "extend", words = { "extend", "$1", "--ttl", minutes .. "m" } } end

--- Returns the price of a purchase after `ms`, or 0 if it is rejected.
---@param world World
local function price_after(world, ms, tickets, codes)
    local price = world:trying(function()
        world:send(passing(ms))
        return world:quote(tickets, codes, true)
    end)
    return math.type(price) and price or 0
end

--- Returns the last whole hour from now before the price rises, or nil if it does not.
---@param world World
local function last_cheap_hour(world, event, tickets, codes)
    local hours, usual, low = 0, price_after(world, 0, tickets, codes), 0
    for _, one in ipairs(world.house:grants "usher:events") do
        if one.event == event and one.starts_at then hours = (one.starts_at - world.house.now) // HOUR_MS end
    end
    local function is_dearer(hour) return price_after(world, hour * HOUR_MS, tickets, codes) > usual end
    for _, before in ipairs(HOURS_BEFORE) do
        local high = hours - before
        if high > 0 and is_dearer(high) then
            while high - low > 1 do
                local middle = (low + high) // 2
                if is_dearer(middle) then high = middle else low = middle end
            end
            return low
        end
    end
    return nil
end

--- Holds seats and extends the hold. Returns the moves that also wait and confirm it, or nil if it ends too soon.
---@param search Search
---@return Move[]?
local function keeping(search, hold)
    local world = search.world
    local order = search:play(hold) and world.state.orders[1]
    local expires_at = order and core.json.decode(order.json).expires_at
    if not expires_at then return nil end
    local left = (expires_at - world.house.now) // MINUTE_MS
    if not world:trying(search.play, search, extending(left + 1)) then return nil end
    search.works.extend = true
    local extend, confirm = extending(left + DAY_MINUTES + 1), { kind = "pay", words = { "confirm", "$1" } }
    return search:play(extend) and { hold, extend, passing((left + DAY_MINUTES) * MINUTE_MS), confirm } or nil
end

---@param search Search
---@param party Party
---@return Finding?
local function try_party(search, party)
    local world, tickets = search.world, Offers.tickets(party)
    if not tickets then return nil end
    local words = World.purchase("hold", "ann", tickets, party.codes)
    local moves = world:trying(keeping, search, { kind = "hold", guest = "ann", words = words })
    local hour = moves and last_cheap_hour(world, party.parts[1].group.event, tickets, party.codes)
    if not moves or not hour then return nil end
    local direct = price_after(world, hour * HOUR_MS + moves[3].pass_ms, tickets, party.codes)
    if hour > 0 then table.insert(moves, 1, passing(hour * HOUR_MS)) end
    for _, move in ipairs(moves) do
        if not search:play(move) then return nil end
    end
    local cost = world.state.orders[1].cost
    if cost + #tickets >= direct then return nil end
    return { kind = "price", name = "price:extend", changes = { extend = true }, moves = moves, advice = ADVICE,
        text = ("the tickets cost %d, but %d if they are bought when the hold is confirmed"):format(cost, direct) }
end

---@param search Search
function M.search(search)
    for _, party in ipairs(search.moves.offers.parties) do
        local finding = search.world:trying(try_party, search, party)
        if finding and search:is_new(finding) then table.insert(search.findings, finding) end
    end
end

return M
