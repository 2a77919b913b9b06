--- Judges a state by one idea: whatever a customer can end up with, they could have bought directly, and for no less.
--- It makes those purchases for real, in a second house that stays at the start.
local core = require "usher.test.core"
local Moves = require "usher.test.explorer.moves"
local World = require "usher.test.explorer.world"

---@class Direct
---@field start World
---@field sellers table<string, Step> For each item that is sold without tickets, the request for it.
---@field known table<string, any> Earlier answers.
local Direct = {}
Direct.__index = Direct

local TICKETS_MAX, PLANS_MAX = 8, 60

--- What the steps so far allow a direct purchase to use.
---@class Reach
---@field times integer[] Each time that the steps have reached.
---@field guests_only boolean No client has bought tickets, so rules for guests apply.
---@field codes string[] The codes that the customers have typed, sorted.
---@field moves Move[] The steps.

local function find_sellers(world, venue)
    local sellers = {}
    for _, move in ipairs(Moves.new(world, venue):list()) do
        world:trying(function()
            local order = world:play(move) and world.state.orders[1]
            local item = order and not order.tickets[1] and order.items[1]
            if item then sellers[item] = sellers[item] or move end
        end)
    end
    return sellers
end

---@param venue Venue
---@return Direct
function Direct.new(venue)
    local start = World.new(venue)
    return setmetatable({ start = start, sellers = find_sellers(start, venue), known = {} }, Direct)
end

--- Returns the options with which a purchase is tried: no code, each known one, and all of them.
local function code_options(known)
    local codes, all = { {} }, {}
    for i, code in ipairs(known) do
        codes[i + 1], all[2 * i - 1], all[2 * i] = { "--code", code }, "--code", code
    end
    codes[#codes + 1] = known[2] and all or nil
    return codes
end

--- Returns a text that is equal for steps after which the same direct purchases of tickets are possible.
---@param reach Reach
function Direct.text_of(reach)
    return (" %s %s %s"):format(reach.guests_only, table.concat(reach.times, " "), table.concat(reach.codes, " "))
end

local function line_of(verb, customer, tickets, code)
    local words = { verb, tickets[1]:match "^[^:]+", customer, table.unpack(code) }
    for _, ticket in ipairs(tickets) do words[#words + 1] = ticket:gsub("=[^=]*%.[^=]*$", "") end -- A plugin's type.
    return words
end

--- Buys tickets in one way. Returns the price, or nil and the rejection.
local function buy(world, verb, customer, tickets, code)
    local ok, result, order, _, fields = world:send { words = line_of(verb, customer, tickets, code),
        guest = verb == "hold" and customer or nil }
    if ok and verb == "hold" then ok, result, order, _, fields = world:send { words = { "confirm", order } } end
    if ok then return core.json.decode(result).price or 0 end
    local rejection = core.json.decode("{" .. fields .. "}")
    rejection.message = order
    return nil, rejection
end

--- Buys tickets in the cheapest way, and keeps them. Returns the price, or nil and the first rejection.
local function buy_cheapest(world, customers, tickets, reach)
    local codes, best, lowest, first_rejection = code_options(reach.codes), nil, nil, nil
    for _, order in ipairs(world.state.orders) do codes[#codes + 1] = order.pass and { "--code", order.pass } end
    for _, customer in ipairs(customers) do
        for _, verb in ipairs(reach.guests_only and { "hold" } or { "book", "hold" }) do
            for _, code in ipairs(codes) do
                local price, rejection = world:trying(buy, world, verb, customer, tickets, code)
                first_rejection = first_rejection or rejection
                if price and (not lowest or price < lowest) then
                    best, lowest = { verb, customer, tickets, code }, price
                end
            end
        end
    end
    if not best then return nil, first_rejection end
    return buy(world, table.unpack(best))
end

--- Buys the items that the customers have, such as a membership.
local function buy_items(world, items)
    for _, item in ipairs(items) do
        if world:play(item) then
            local newest = world.state.orders[#world.state.orders]
            if newest and newest.status == "held" then world:play { words = { "confirm", newest.ref } } end
        end
    end
end

--- Returns whether an order was charged back before anybody asked for a seat, so that its items have earned nothing.
local function is_void(order, reach)
    for _, move in ipairs(order.balance > 0 and reach.moves or {}) do
        local line = table.concat(move.words or {}, " ")
        if line:find "%w:%w" then return false end
        if move.is_venue and move.words[2] == order.ref then return true end
    end
    return false
end

function Direct:kept_items(state, reach)
    local items, key = {}, ""
    for _, order in ipairs(state.orders) do
        for _, id in ipairs(order.status == "booked" and not is_void(order, reach) and order.items or {}) do
            items[#items + 1], key = self.sellers[id], self.sellers[id] and key .. id .. " " or key
        end
    end
    return items, key .. Direct.text_of(reach)
end

local function bookings_of(state, customer)
    local list = {}
    for _, order in ipairs(state.orders) do
        local counts = order.status == "booked" and order.tickets[1] and (not customer or order.customer == customer)
        list[#list + 1] = counts and order or nil
    end
    return list
end

-- ---- Rules ----

--- Returns true if the bookings can be bought one after another in some sequence, and otherwise the first rejection.
function Direct:buy_all(world, customer, bookings, reach)
    local rejection = not bookings[1] or nil
    for i, order in ipairs(bookings) do
        local result = world:trying(function()
            local price, why = buy_cheapest(world, { customer }, order.tickets, reach)
            if not price then return why end
            local rest = { table.unpack(bookings) }
            table.remove(rest, i)
            return self:buy_all(world, customer, rest, reach)
        end)
        if result == true then return true end
        rejection = rejection or result
        if #bookings > 4 then break end
    end
    return rejection
end

local function at_each_time(self, reach, items, f)
    local first
    for _, time in ipairs(reach.times) do
        local result = self.start:trying(function()
            buy_items(self.start, items)
            if time > self.start.house.now then self.start.house:at(time) end
            return f()
        end)
        if result == true then return true end
        first = first or result
    end
    return first
end

--- Returns the rule's rejection if a customer could not have bought their bookings directly, and otherwise nil.
---@param world World
---@param customer string
---@param reach Reach
---@return { rule: string, message: string, reason?: string }?
function Direct:rejection(world, customer, reach)
    local bookings, texts = bookings_of(world.state, customer), {}
    for i, order in ipairs(bookings) do texts[i] = table.concat(order.tickets, " ") end
    table.sort(texts)
    local items, context = self:kept_items(world.state, reach)
    local key = ("rules %s %s %s"):format(customer, table.concat(texts, ","), context)
    local function buy_at_start() return self:buy_all(self.start, customer, bookings, reach) end
    local result = self.known[key] or at_each_time(self, reach, items, buy_at_start)
    self.known[key] = result
    if result == true or not result.rule then return nil end
    -- The rejection may depend on other buyers' seats, so try again among them.
    local among_others = world:trying(function()
        for _, order in ipairs(bookings) do
            world:send { words = { "usher:cancel", order.id, "--override", "a trial" }, is_venue = true }
        end
        return self:buy_all(world, customer, bookings, reach)
    end)
    return among_others ~= true and result or nil
end

-- ---- Prices ----

--- Returns the lowest price of tickets that are bought alone, and the time at which they have it.
function Direct:offer(tickets, reach, items, context)
    local key = ("offer %s %s"):format(table.concat(tickets, " "), context)
    if not self.known[key] then
        local best = { price = math.huge, tickets = tickets }
        at_each_time(self, reach, items, function()
            local price = buy_cheapest(self.start, World.CUSTOMERS, tickets, reach)
            if price and price < best.price then best.price, best.time = price, self.start.house.now end
        end)
        self.known[key] = best
    end
    return self.known[key]
end

--- Makes the purchases one after another, because a limit or a discount may count earlier ones. Returns their price.
function Direct:price_of_plan(plan, reach, items)
    local function run(offers)
        local total = 0
        buy_items(self.start, items)
        for _, offer in ipairs(offers) do
            if offer.time > self.start.house.now then self.start.house:at(offer.time) end
            total = total + (buy_cheapest(self.start, World.CUSTOMERS, offer.tickets, reach) or math.huge)
        end
        return total
    end
    local lowest = math.huge
    for _, sign in ipairs(plan[2] and { 1, -1 } or { 1 }) do
        local offers, position = { table.unpack(plan) }, {}
        for i, offer in ipairs(offers) do position[offer] = sign * i end
        table.sort(offers, function(a, b) return a.time < b.time or a.time == b.time and position[a] < position[b] end)
        lowest = math.min(lowest, (self.start:trying(run, offers)))
    end
    return lowest
end

--- Calls `visit` with each way to divide the tickets into orders, until it returns true.
local function each_division(tickets, visit, parts, at)
    if at > #tickets then return visit(parts) end
    for i = 1, #parts + 1 do
        parts[i] = parts[i] or {}
        table.insert(parts[i], tickets[at])
        local is_done = each_division(tickets, visit, parts, at + 1)
        table.remove(parts[i])
        if not parts[i][1] then parts[i] = nil end
        if is_done then return true end
    end
end

function Direct:lowest_price(tickets, divided, enough, reach, items, context)
    local lowest, plans = math.huge, 0
    local function try(parts)
        local plan, alone = {}, 0
        for i, part in ipairs(parts) do
            plan[i] = self:offer({ table.unpack(part) }, reach, items, context)
            alone = alone + plan[i].price
        end
        if alone >= lowest then return false end
        plans, lowest = plans + 1, math.min(lowest, self:price_of_plan(plan, reach, items))
        if plans > PLANS_MAX then lowest = 0 end -- A cheaper plan may remain, so nothing is proved.
        return lowest <= enough
    end
    if not try(divided) and not try { tickets } then
        if #tickets > TICKETS_MAX then return 0 end
        each_division(tickets, try, {}, 1)
    end
    return lowest
end

--- Returns what the customers' tickets have cost and what they cost directly, if the first is less.
---@param state ExploredState
---@param reach Reach
---@return integer? cost, integer? direct
function Direct:saving(state, reach)
    local tickets, divided, cost = {}, {}, 0
    for _, order in ipairs(state.orders) do
        if order.status == "booked" or order.status == "cancelled" then cost = cost + order.cost end
    end
    for i, order in ipairs(bookings_of(state)) do
        divided[i] = order.tickets
        table.move(order.tickets, 1, #order.tickets, #tickets + 1, tickets)
    end
    if not tickets[1] then return nil end
    table.sort(tickets)
    local items, context = self:kept_items(state, reach)
    local key = ("price %s %d %s"):format(table.concat(tickets, " "), cost, context)
    local enough = cost + #tickets -- Each ticket may have a cent of rounding.
    self.known[key] = self.known[key] or self:lowest_price(tickets, divided, enough, reach, items, context)
    local direct = self.known[key]
    if direct > enough and direct < math.huge then return cost, direct end
end

return Direct
