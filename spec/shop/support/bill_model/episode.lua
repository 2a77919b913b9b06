--- Runs one episode of random steps, and shortens it if it fails.
local Random = require "usher.house.random"
local books = require "spec.shop.support.bill_model.books"
local checks = require "spec.shop.support.bill_model.checks"
local venue = require "spec.shop.support.bill_model.venue"

local M = { actions = {}, STEPS = 60 }

--- The actions whose `settlement` is checked. They change one order, and record no payment at the counter.
local SETTLED = { cancel = true, ["cancel some"] = true, move = true, amend = true, ["add line"] = true,
    ["change type"] = true, ["set price"] = true, goodwill = true, ["waive fee"] = true, ["add items"] = true,
    ["cancel item"] = true }

for _, module in ipairs { "buyers", "staff", "calendar", "items", "resale" } do
    for name, action in pairs(require("spec.shop.support.bill_model." .. module)) do M.actions[name] = action end
end

local function open(rng, extension, house)
    local world = venue.open(rng, house)
    world.extension, world.actions, world.lottery = extension, {}, {}
    for _, actions in ipairs { M.actions, extension and extension.actions } do
        for name, action in pairs(actions) do world.actions[name] = action end
    end
    for name, action in pairs(world.actions) do
        for _ = 1, action.weight do table.insert(world.lottery, name) end
    end
    table.sort(world.lottery)
    if extension then extension.prepare(world) end
    return world
end

--- Returns the name of a random order with one of these statuses. Recent orders are likelier.
local function some_order(world, rng, statuses)
    local names = {}
    for _, order in ipairs(statuses and world.orders or {}) do
        if statuses:find(order.status, 1, true) then names[#names + 1] = order.name end
    end
    return names[1] and names[math.max(rng:int(1, #names), rng:int(1, #names))]
end

--- A step has its own seed and names its orders, so it does much the same when other steps are left out.
local function new_step(world, rng, number)
    local name = rng:pick(world.lottery)
    local action = world.actions[name]
    return { number = number, action = name, seed = rng:bits(), order = some_order(world, rng, action.on),
        other = some_order(world, rng, action.other) }
end

local function fits(order, statuses, any)
    return not statuses or order and statuses:find(order.status, 1, true) and (any or order.tickets[1])
end

--- Runs a step and checks the orders that it concerns. Returns false if the step is not possible.
local function perform(world, step)
    local action, order, other = world.actions[step.action], world.by_name[step.order], world.by_name[step.other]
    if not (fits(order, action.on, action.any) and fits(other, action.other)) then return false end
    if world.house.now then
        world.house.now = world.house.now + 1
    elseif action.needs_clock then
        return false
    end
    world.step, world.touched = step, {}
    local before = SETTLED[step.action] and order.status == "booked" and checks.account(order)
    if action.run(world, Random.new(step.seed), order, other) == false then return false end
    for _, one in pairs { order, other } do world.touched[one] = true end
    checks.touched(world)
    if world.extension then world.extension.check(world) end
    if before then checks.settlement(before, order, world.response.settlement or { due = books.balance(order) }) end
    return true
end

--- Checks every order. Then cancels them all, which must leave only what the venue has kept, with its taxes.
local function finish(world)
    for _, order in ipairs(world.orders) do
        checks.order(world, order)
        perform(world, { number = 0, action = "cancel", seed = 0, order = order.name })
    end
    assert(world.house.store:check())
end

--- Returns the commands and the error if these steps fail.
local function replay(seed, steps, extension)
    local world = open(Random.new(seed), extension)
    local ok, problem = pcall(function()
        for _, step in ipairs(steps) do perform(world, step) end
        finish(world)
    end)
    if ok then return nil end
    local report = table.concat(world.history, "\n") .. "\n" .. tostring(problem)
    return (report:gsub("%w+", function(id) return world.by_id[id] and "$" .. world.by_id[id].name end))
end

local function shortest_report(seed, steps, extension)
    local report = replay(seed, steps, extension)
    for _ = 1, 2 do
        for i = #steps, 1, -1 do
            local step = table.remove(steps, i)
            local shorter = replay(seed, steps, extension)
            if shorter then report = shorter else table.insert(steps, i, step) end
        end
    end
    return report
end

--- Runs an episode of `M.STEPS` steps, and counts them by action in `counts`. Raises an error with the seed and the
--- shortest history that still fails, in which `$oN` is the order of the customer `cN`.
---@param extension? { prepare: function, check: function, actions?: table } `check` runs after each step.
function M.run(seed, counts, extension)
    local rng, steps = Random.new(seed), {}
    local world = open(rng, extension)
    local ok, problem = pcall(function()
        while #steps < M.STEPS do
            local step = new_step(world, rng, #steps + 1)
            steps[#steps + 1] = step
            local is_done = perform(world, step)
            if is_done then counts[step.action] = (counts[step.action] or 0) + 1 else steps[#steps] = nil end
        end
        finish(world)
    end)
    if not ok then error(("BILL_SEED=%d\n%s"):format(seed, shortest_report(seed, steps, extension) or problem), 0) end
end

--- Runs an episode on a `house` that stands for a real node, and calls `check(world)` after each step.
function M.run_on_node(house, seed, check)
    local rng, number = Random.new(seed), 0
    local world = open(rng, nil, house)
    local ok, problem = pcall(function()
        while number < M.STEPS do
            if perform(world, new_step(world, rng, number + 1)) then
                number = number + 1
                check(world)
            end
        end
    end)
    if not ok then error(("BILL_SEED=%d\n%s\n%s"):format(seed, table.concat(world.history, "\n"), problem), 0) end
end

return M
