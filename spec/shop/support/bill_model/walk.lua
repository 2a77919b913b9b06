--- Changes orders in ways for which the model has no books, such as a swap between tariffs or a move to an event
--- without prices, while the tariffs change. Only the law of taxes judges the bills.
local Random = require "usher.house.random"
local json = require("usher.house.core").json
local law = require "spec.shop.support.bill_model.law"
local priced_house = require "spec.shop.support.priced_house"
local tariffs = require "spec.shop.support.bill_model.tariffs"

local M = { STEPS = 60 }

local POLICY = [[return policy { commands = {
    command { name = "amend", summary = "Set the price", args = { { "order", "order" }, { "price", "int" } },
        run = function(tx, req) return tx:amend(req.order, { price = req.price }) end } } }]]
local LISTS, EVENTS = { "play", "gala" }, { "play-1", "play-2", "gala-1", "gala-2", "bare" }

local function set_tariff(world, name, tariff)
    world.tariffs[name] = tariff
    law.declare_tariff(world, tariff)
    local definition = tariffs.definition(tariff)
    definition.prices = { default = definition.prices.default, best = definition.prices.circle }
    definition.types = { { type = "child", name = "Child", prices = { default = definition.types[1].prices.stalls } } }
    return json.encode(definition)
end

local function any_seat(rng) return ("%s:%s%d"):format(rng:pick(EVENTS), rng:pick { "A", "B" }, rng:int(1, 8)) end

local function own_seat(rng, order)
    local place = rng:pick(order.seats)
    return place.event .. ":" .. place.seat
end

--- Each returns the words of a command, which may be rejected.
M.moves = {
    sell = function(_, rng)
        return { "book", "play-1", "ann", any_seat(rng), rng:chance(50) and any_seat(rng) or nil }
    end,
    hold = function(_, rng) return { "hold", "play-1", "ann", any_seat(rng), any_seat(rng) } end,
    confirm = function(_, _, order) return { "confirm", order.order } end,
    rates = function(world, rng)
        local name = rng:pick(LISTS)
        return { "set-price-list", name, set_tariff(world, name, tariffs.with_new_rates(rng, world.tariffs[name])) }
    end,
    tariff = function(world, rng)
        local name = rng:pick(LISTS)
        return { "set-price-list", name, set_tariff(world, name, tariffs.random_list(rng)) }
    end,
    swap = function(_, rng, order, other)
        return { "swap", order.order, own_seat(rng, order), other.order, own_seat(rng, other) }
    end,
    move = function(_, rng, order) return { "move", order.order, own_seat(rng, order), any_seat(rng) } end,
    ["move free"] = function(_, rng, order)
        return { "move-free", order.order, own_seat(rng, order), any_seat(rng), "--reason", "test" }
    end,
    ["change type"] = function(_, rng, order)
        return { "change-type", order.order, own_seat(rng, order) .. "=child", "--reason", "test" }
    end,
    cancel = function(_, rng, order) return { "cancel", order.order, own_seat(rng, order) } end,
    split = function(_, rng, order) return { "split", order.order, own_seat(rng, order) } end,
    amend = function(_, rng, order) return { "amend", order.order, rng:pick { "1", "2000", "99999" } } end,
    ["set price"] = function(_, rng, order)
        return { "set-price", order.order, rng:pick { "1", "2000", "99999" }, "--reason", "test" }
    end,
}

local LOTTERY = { "swap", "swap", "swap", "move", "move", "rates", "sell" }
for name in pairs(M.moves) do LOTTERY[#LOTTERY + 1] = name end
table.sort(LOTTERY)

local function step(world, rng, counts)
    local house = world.house
    local live = house:grants "orders --status live"
    local name = live[2] and rng:pick(LOTTERY) or "sell"
    local words = M.moves[name](world, rng, live[1] and rng:pick(live), live[1] and rng:pick(live))
    local response, rejection = house:run(words)
    table.insert(world.history, table.concat(words, " ") .. (response and "" or " -- " .. rejection.message))
    assert(response or rejection.code ~= "INTERNAL" and not rejection.message:find "wrong tax", "it must not fail")
    if not response then return end
    counts[name] = (counts[name] or 0) + 1
    for _, order in ipairs(response.order and { response } or response.orders or {}) do
        law.check(world, house:grants { "bill", order.order })
    end
end

--- Runs `M.STEPS` random commands, and counts the accepted ones by move in `counts`.
function M.run(seed, counts)
    local rng, house = Random.new(seed), priced_house.new { policy = POLICY }
    local world = { house = house, tariffs = {}, history = {} }
    for _, name in ipairs(LISTS) do
        world.history[#world.history + 1] = set_tariff(world, name, tariffs.random_list(rng))
        priced_house.add_production(house, name, world.history[#world.history], 2)
    end
    house:grants "add-event bare big --currency EUR"
    local ok, problem = pcall(function()
        for _ = 1, M.STEPS do step(world, rng, counts) end
    end)
    if not ok then error(("BILL_SEED=%d\n%s\n%s"):format(seed, table.concat(world.history, "\n"), problem), 0) end
end

return M
