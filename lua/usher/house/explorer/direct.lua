--- Judges a state by one idea: whatever a customer can end up with, they could have bought directly, and for no less.
--- It makes those purchases for real, in a second house that stays at the start.
local core = require "usher.house.core"
local World = require "usher.house.explorer.world"

---@class Direct
---@field start World
---@field sellers table<string, Step> For each item that is sold without tickets, the request for it.
---@field known table<string, any> Earlier answers.
---@field left integer The purchases that the current question may still try, before it counts as not proved.
---@field spent integer The purchases of all questions.
local Direct = {}
Direct.__index = Direct

local TICKETS_MAX, ANY_SEQUENCE_MAX, PURCHASES_MAX = 12, 5, 2500
local SPENT_MAX, PURCHASES_LATER = 30000, 200
local JUDGEMENTS = { DENIED = true, LIMIT = true }

--- What the steps so far allow a direct purchase to use.
---@class Reach
---@field times integer[] Each time that the steps have reached.
---@field guests_only boolean No client has taken a seat, so rules for guests apply.
---@field moves Move[] The steps.
---@field taken? string[][] The tickets that each step has taken.

--- One way to make a purchase.
---@class Way
---@field customer string
---@field verb "book"|"hold"
---@field is_guest boolean
---@field codes string[]
---@field time integer
---@field answers? string

---@param venue Venue
---@param world World At the start.
---@param moves Move[] Those at the start.
---@return Direct
function Direct.new(venue, world, moves)
    local start, sellers = World.new(venue), {}
    start.has_guests = world.has_guests
    for _, move in ipairs(moves) do
        start:trying(function()
            local order = start:play(move) and start.state.orders[1]
            local item = order and not order.tickets[1] and order.items[1]
            if item then sellers[item] = sellers[item] or move end
        end)
    end
    return setmetatable({ start = start, sellers = sellers, known = {}, left = 0, spent = 0 }, Direct)
end

--- Returns how many purchases a question may try. Long proofs must not take the time of the whole search.
function Direct:allowance() return self.spent < SPENT_MAX and PURCHASES_MAX or PURCHASES_LATER end

--- Returns a text that is equal for steps after which the same direct purchases of tickets are possible.
---@param reach Reach
function Direct.text_of(reach) return (" %s %s"):format(reach.guests_only, table.concat(reach.times, " ")) end

--- Returns the sorted codes of a customer's orders, or of all orders.
local function codes_of(state, customer)
    local list, seen = {}, {}
    for _, order in ipairs(state.orders) do
        for _, code in ipairs((not customer or order.customer == customer) and order.codes or {}) do
            list[#list + 1], seen[code] = not seen[code] and code or nil, true
        end
    end
    table.sort(list)
    return list
end

--- Returns the ways to buy from now on, with any of the typed codes and any one that earlier purchases have brought.
---@return Way[]
function Direct:ways(customers, typed, reach)
    local state, sets, ways = self.start.state, { {} }, {}
    for _, code in ipairs(typed) do
        for i = 1, #sets do sets[#sets + 1] = { code, table.unpack(sets[i]) } end
    end
    local earned, count = { table.unpack(state.earned) }, #sets
    for _, order in ipairs(state.orders) do earned[#earned + 1] = order.pass end
    for _, code in ipairs(earned) do
        for i = 1, count do sets[#sets + 1] = { code, table.unpack(sets[i]) } end
    end
    for _, time in ipairs(reach.times) do
        for sender = 1, time < self.start.house.now and 0 or reach.guests_only and 2 or 3 do
            for _, customer in ipairs(customers) do
                for _, codes in ipairs(sets) do
                    ways[#ways + 1] = { customer = customer, verb = sender == 2 and "hold" or "book",
                        is_guest = sender < 3, codes = codes, time = time }
                end
            end
        end
    end
    return ways
end

--- A guest's booking stays unpaid, while a client's, or a hold that it confirms, is paid.
local function is_paid(way) return way.verb == "hold" or not way.is_guest end

--- Buys tickets. Returns their price less the credit that they bring, or nil and the rejection.
---@param way Way
function Direct:buy(tickets, way)
    local world, places = self.start, {}
    for i, ticket in ipairs(tickets) do places[i] = ticket:gsub("=[^=]*%.[^=]*$", "") end -- A plugin's type.
    self.left, self.spent = self.left - 1, self.spent + 1
    if way.time > world.house.now then world.house:at(way.time) end
    local credit, words = world:credit(), World.purchase(way.verb, way.customer, places, way.codes)
    if way.answers then table.move({ "--answers", way.answers }, 1, 2, #words + 1, words) end
    local ok, result, order, _, fields = world:send_isolating { guest = way.is_guest and way.customer or nil,
        words = words }
    if ok and way.verb == "hold" then
        world:read_data()
        ok, result, order, _, fields = world:send { words = { "confirm", order } }
    end
    if ok then
        world:read_data()
        return (core.json.decode(result).price or 0) + credit - world:credit()
    end
    local rejection = core.json.decode("{" .. fields .. "}")
    rejection.message, rejection.rule = order, rejection.rule or JUDGEMENTS[result] and "policy" or nil
    return nil, rejection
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
            local seller = self.sellers[id]
            if seller then
                local step = { guest = seller.guest and order.customer, words = {} }
                for i, word in ipairs(seller.words) do step.words[i] = word == "ann" and order.customer or word end
                items[#items + 1], key = step, ("%s%s %s "):format(key, order.customer, id)
            end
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

--- Returns true if the bookings can be bought one after another in some sequence, and otherwise a rejection.
--- With `must_pay`, each is paid before the next.
function Direct:buy_all(customer, bookings, typed, reach, must_pay)
    local rejection = not bookings[1] or self.left <= 0 or nil
    local tried = {}
    for i, order in ipairs(rejection and {} or bookings) do
        local rest, bought_at, own = { table.unpack(bookings) }, nil, nil
        local shape = #bookings > 3 and table.concat(order.tickets, " "):gsub("%d+%f[= %z]", "") or i
        local ways = tried[shape] and {} or self:ways({ customer }, typed, reach)
        tried[shape] = true
        table.remove(rest, i)
        for _, way in ipairs(ways) do
            local result, is_bought = nil, way.time == bought_at and #way.codes == 0
            if not is_bought and (is_paid(way) or not must_pay) then
                result, is_bought = self.start:trying(function()
                    local price, why = self:buy(order.tickets, way)
                    return why or self:buy_all(customer, rest, typed, reach, must_pay), price ~= nil
                end)
            end
            if result == true then return true end
            bought_at = is_bought and way.time or bought_at
            -- The rejection that says most is that of the rest, or else that with the order's own codes.
            if result and (is_bought or not own and #way.codes == #order.codes) then own = result end
            rejection = rejection or result
        end
        rejection = i == 1 and own or rejection
    end
    return rejection
end

--- Returns the bookings with those tickets in orders of their own that cannot be bought alone, or nil if that changes
--- nothing. The other tickets may open their sale, as a season ticket does.
function Direct:with_dependents_apart(customer, bookings, typed, reach)
    local apart = {}
    for _, order in ipairs(bookings) do
        local free, dependent = {}, {}
        for _, ticket in ipairs(order.tickets) do
            self.left = self:allowance()
            local is_free = not order.tickets[2]
                or self:buy_all(customer, { { tickets = { ticket }, codes = order.codes } }, typed, reach) == true
            table.insert(is_free and free or dependent, ticket)
        end
        for _, tickets in ipairs { free, dependent } do
            apart[#apart + 1] = tickets[1] and { tickets = tickets, codes = order.codes } or nil
        end
    end
    return #apart > #bookings and apart or nil
end

--- Returns the rule's rejection if a customer could not have bought their bookings directly, and otherwise nil.
---@param state ExploredState
---@param customer string
---@param reach Reach
---@return { rule: string, message: string, reason?: string }?
function Direct:rejection(state, customer, reach)
    local bookings, texts, typed = bookings_of(state, customer), {}, codes_of(state, customer)
    for i, order in ipairs(bookings) do texts[i] = table.concat(order.tickets, " ") end
    table.sort(texts)
    local items, context = self:kept_items(state, reach)
    local key = ("rules %s %s %s %s"):format(customer, table.concat(texts, ","), table.concat(typed, " "), context)
    local function can_buy(orders, must_pay)
        self.left = self:allowance()
        return orders and orders[2] and self:buy_all(customer, orders, typed, reach, must_pay) == true
    end
    local function buy_after(others)
        self.left = self:allowance()
        buy_items(self.start, items)
        for _, move in ipairs(others[1] and reach.moves or {}) do
            if move.is_scenery then self.start:send(move) end
        end
        for _, order in ipairs(others) do
            local is_taken = order.status == "held" or order.status == "booked" and order.customer ~= customer
            if is_taken and order.tickets[1] then
                local words = World.purchase("usher:book", order.customer == customer and "other" or order.customer,
                    order.tickets, {})
                self.start:send { words = table.move({ "--override", "a trial" }, 1, 2, #words + 1, words),
                    is_venue = true }
            end
        end
        local result = self:buy_all(customer, bookings, typed, reach)
        return result == true or can_buy(bookings, true)
            or can_buy(self:with_dependents_apart(customer, bookings, typed, reach), true) or result
    end
    local result = self.known[key] or self.start:trying(buy_after, {})
    self.known[key] = result
    if result == true or not result.rule then return nil end
    -- The rejection may depend on other buyers' seats, so try again among them.
    return self.start:trying(buy_after, state.orders) ~= true and result or nil
end

-- ---- Prices ----

--- Buys tickets in the cheapest way, and keeps them. Returns the price, or math.huge.
function Direct:buy_cheapest(tickets, typed, reach)
    local best, lowest = nil, math.huge
    for _, way in ipairs(self:ways(World.CUSTOMERS, typed, reach)) do
        local price = self.start:trying(self.buy, self, tickets, way)
        -- A payment may earn a discount on the next purchase.
        if price and (price < lowest or price == lowest and is_paid(way) and not is_paid(best)) then
            best, lowest = way, price
        end
    end
    return best and self:buy(tickets, best) or math.huge
end

--- Returns the lowest price of one order with its answers, or nil and a rejection.
---@param order ExploredOrder
---@param reach Reach
---@return integer?, table?
function Direct:price_with_answers(order, reach)
    local lowest, rejection
    for _, way in ipairs(self:ways({ order.customer }, order.codes, reach)) do
        way.answers = order.answers
        local price, why = self.start:trying(self.buy, self, order.tickets, way)
        lowest = price and math.min(price, lowest or price) or lowest
        if why and why.rule and (not rejection or #way.codes == #order.codes) then rejection = why end
    end
    return lowest, not lowest and rejection or nil
end

--- Calls `visit` with each choice of tickets and the rest, until it returns true. Of tickets that differ only in their
--- number, it always chooses the first ones.
local function each_choice(tickets, visit, chosen, rest)
    local ticket = tickets[#chosen + #rest + 1]
    if not ticket then return chosen[1] and visit({ table.unpack(chosen) }, { table.unpack(rest) }) end
    local may_choose = not rest[1] or World.kind_of(rest[#rest]) ~= World.kind_of(ticket)
    for _, list in ipairs { rest, may_choose and chosen or nil } do
        table.insert(list, ticket)
        local is_done = each_choice(tickets, visit, chosen, rest)
        table.remove(list)
        if is_done then return true end
    end
end

--- Returns the lowest price of the bookings' tickets in any orders, or any price up to `enough`. It makes the purchases
--- one after another, because a limit or a discount may count earlier ones. `is_rough` keeps the orders as they are.
function Direct:lowest_price(bookings, tickets, typed, reach, enough, is_rough)
    local world, lowest = self.start, math.huge
    local function as_they_are(is_cheapest)
        local total = 0
        for _, order in ipairs(bookings) do
            total = total + (is_cheapest and self:buy_cheapest(order.tickets, typed, reach) or self:buy(order.tickets,
                { customer = order.customer, verb = "book", is_guest = true, codes = order.codes, time = 0 })
                or math.huge)
        end
        return total
    end
    local function divide(rest, total, largest)
        if not rest[1] then lowest = math.min(lowest, total) end
        if self.left <= 0 then lowest = -math.huge end
        return lowest <= enough or total < lowest and each_choice(rest, function(chosen, others)
            return (#tickets <= ANY_SEQUENCE_MAX or #chosen <= largest) and world:trying(function()
                return divide(others, total + self:buy_cheapest(chosen, typed, reach), #chosen)
            end)
        end, {}, {})
    end
    for _, is_cheapest in ipairs { false, true } do
        lowest = math.min(lowest, (world:trying(as_they_are, is_cheapest)))
        if lowest <= enough then return lowest end
    end
    if is_rough and lowest < math.huge then return lowest end
    self.left = #tickets <= TICKETS_MAX and self:allowance() or 0
    divide(tickets, 0, #tickets)
    return lowest
end

--- Returns what tickets cost if each step's share of them is an order of its own. Where prices follow demand, the
--- sequence matters, and `lowest_price` tries every sequence only for a few tickets.
---@param reach Reach
function Direct:price_as_taken(tickets, typed, reach)
    local left, count, orders, total = {}, 0, {}, 0
    for _, ticket in ipairs(tickets) do left[ticket] = (left[ticket] or 0) + 1 end
    for i = #(reach.taken or {}), 1, -1 do
        local order = {}
        for _, ticket in ipairs(reach.taken[i]) do
            if (left[ticket] or 0) > 0 then left[ticket], order[#order + 1] = left[ticket] - 1, ticket end
        end
        if order[1] then table.insert(orders, 1, order) end
        count = count + #order
    end
    if count < #tickets then return math.huge end
    for _, order in ipairs(orders) do total = total + self:buy_cheapest(order, typed, reach) end
    return total
end

--- Returns what the customers' tickets cost directly, if that is more than `cost`.
---@param state ExploredState
---@param reach Reach
---@param cost integer
---@param is_rough? boolean A price above the lowest will do.
---@return integer?
function Direct:price_above(state, reach, cost, is_rough)
    local tickets, bookings, typed = {}, bookings_of(state), codes_of(state)
    for _, order in ipairs(bookings) do table.move(order.tickets, 1, #order.tickets, #tickets + 1, tickets) end
    table.sort(tickets, function(a, b) return World.kind_of(a) .. " " .. a < World.kind_of(b) .. " " .. b end)
    local items, context = self:kept_items(state, reach)
    local key = ("price %s %s %s"):format(table.concat(tickets, " "), table.concat(typed, " "), context)
    for _, order in ipairs(is_rough and bookings or {}) do key = key .. "," .. order.text end
    local enough = cost + #tickets -- Each ticket may have a cent of rounding.
    local known = self.known[key] or { price = math.huge }
    if known.price > enough and not known.is_lowest then
        local price = self.start:trying(function()
            buy_items(self.start, items)
            return self:lowest_price(bookings, tickets, typed, reach, enough, is_rough)
        end)
        known = { price = math.min(price, known.price), is_lowest = price > enough }
        self.known[key] = known
    end
    if known.price > enough and known.price < math.huge and #tickets > ANY_SEQUENCE_MAX then
        known.price = math.min(known.price, (self.start:trying(function()
            buy_items(self.start, items)
            return self:price_as_taken(tickets, typed, reach)
        end)))
    end
    return known.price > enough and known.price < math.huge and known.price or nil
end

return Direct
