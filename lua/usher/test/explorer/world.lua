--- A house whose steps can be undone, and a summary of its state that does not depend on IDs.
local codes = require "features.codes.stored"
local core = require "usher.test.core"
local houses = require "usher.test.house"
local plugins = require "features.plugins.stored"

local json = core.json

--- A command, or time that passes. In `words`, "$2" is the second order that was made, and "$2.card" the code
--- of its gift card or pass.
---@class Step
---@field words? string[]
---@field guest? string The guest who sends it, or "$2" for the owner of that order. The default is a client.
---@field is_venue? boolean An admin sends it.
---@field pass_ms? integer

---@class ExploredOrder
---@field ref string Such as "$2".
---@field id string
---@field customer string
---@field status string
---@field tickets string[] Sorted, such as "1:A2=child".
---@field is_mixed boolean The first and the last ticket differ in more than their number.
---@field has_items boolean
---@field items string[] The IDs of its items, other than gift cards.
---@field cost integer What the tickets cost, or what the venue has kept of an order that has ended.
---@field paid integer
---@field balance integer
---@field has_card boolean
---@field pass? string The code of its pass.

---@class ExploredState
---@field orders ExploredOrder[] Oldest first.
---@field data table<string, string> What the steps have written to the keys of the policy, the plugins and the codes.
---@field key string Equal for states that differ only in IDs.

---@class World
---@field house House
---@field state ExploredState
local World = {}
World.__index = World

World.CUSTOMERS = { "ann", "bob" }
local CLIENT, ADMIN = { name = "test", access = "client" }, { name = "test", access = "admin" }

--- Builds the venue's house, as a spec would.
---@param venue Venue
---@return House
function World.house_of(venue)
    local house = houses.new(venue.house)
    for _, line in ipairs(venue.setup) do house:grants(type(line) == "table" and { table.unpack(line) } or line) end
    return house
end

---@param venue Venue
---@return World
function World.new(venue)
    local self = setmetatable({ house = World.house_of(venue) }, World)
    self.house.store:mark()
    self:read {}
    return self
end

local function tickets_of(order)
    local tickets = {}
    for _, place in ipairs(order.seats or {}) do
        for _ = 1, place.count or 1 do
            tickets[#tickets + 1] = ("%s:%s%s"):format(place.event, place.seat or place.area,
                place.type and "=" .. place.type or "")
        end
    end
    table.sort(tickets)
    return tickets
end

local function summary_of(order, number)
    local is_live, items, has_card = order.status == "held" or order.status == "booked", {}, false
    local cost, ids = is_live and order.price or order.paid, {}
    for i, item in ipairs(order.items or {}) do
        items[i], has_card = item.text .. item.total, has_card or item.gift_card
        ids[#ids + 1] = not item.gift_card and item.item or nil
        cost = cost and is_live and cost - item.total or cost
    end
    local summary = { ref = "$" .. number, id = order.order, customer = order.customer, status = order.status,
        tickets = tickets_of(order), has_items = items[1] ~= nil, has_card = has_card or false, cost = cost or 0,
        items = ids, paid = order.paid or 0, balance = order.balance or 0 }
    local first, last = summary.tickets[1] or "", summary.tickets[#summary.tickets] or ""
    summary.is_mixed = first:gsub("%d+%f[=%z]", "", 1) ~= last:gsub("%d+%f[=%z]", "", 1)
    local customer = (order.customer == "ann" or order.customer == "bob") and order.customer or "other"
    return summary, table.concat({ customer, order.status, table.concat(summary.tickets, " "), summary.cost,
        summary.balance, table.concat(items, " ") }, ",")
end

local function is_data(key)
    return key:byte() ~= 1 or key:find(plugins.data.prefix, 1, true) == 1 or key:find(codes.code.prefix, 1, true) == 1
end

--- Returns the code of a pass that the steps have issued, by the ID of its order. One that is tied to no order has the
--- key "", and counts as that of the first order.
local function passes_in(data)
    local passes = {}
    for key, value in pairs(data) do
        if key:find(codes.code.prefix, 1, true) == 1 and value and value:find '"kind":"pass"' then
            local code = json.decode(value)
            if not code.ended then passes[code.order or ""] = key:sub(#codes.code.prefix + 1) end
        end
    end
    return passes
end

--- Reads the state after a step.
---@param data table<string, string>
function World:read(data)
    local house, orders, texts, names, passes = self.house, {}, {}, {}, passes_in(data)
    for i, order in ipairs(json.decode((select(2, house.store:run(house.vm, { "usher:orders" }, house.now, ADMIN))))) do
        orders[i], texts[i] = summary_of(order, i)
        names[order.order] = texts[i]
        local may_have_untied = i == 1 and order.status == "booked" and orders[i].items[1]
        orders[i].pass = passes[order.order] or may_have_untied and passes[""] or nil
        orders[i].has_card = orders[i].has_card or orders[i].pass ~= nil
    end
    for key, value in pairs(data) do texts[#texts + 1] = (key .. "=" .. value):gsub("%w+", names) end
    table.sort(texts)
    self.state = { orders = orders, data = data, key = house.now .. ";" .. table.concat(texts, ";") }
end

--- Replaces a reference to an order or its gift card.
---@param word string
---@return string
function World:resolve(word)
    local number, card = word:match "^%$(%d+)(.*)$"
    local order = number and self.state.orders[tonumber(number)]
    if not order then return word end
    if card == "" then return order.id end
    return order.pass or ((self.house:run { "usher:gift-cards", order.id } or {})[1] or {}).code or word
end

--- Runs a step without reading the state. Returns the results of House:raw.
---@param step Step
function World:send(step)
    local house, words, user = self.house, {}, step.is_venue and ADMIN or CLIENT
    if step.pass_ms then
        local ok, problem = pcall(house.at, house, house.now + step.pass_ms)
        return ok, ok and "{}" or "INTERNAL", tostring(problem), "", ""
    end
    for i, word in ipairs(step.words) do words[i] = word:byte() == 36 and self:resolve(word) or word end
    if step.guest then
        local order = self.state.orders[tonumber(step.guest:match "^%$(%d+)$")]
        user = { name = "guest", access = "client", guest = order and order.customer or step.guest }
    end
    return house.store:run(house.vm, words, house.now, user)
end

--- Runs a step. Returns true and the response as JSON, or false, the code, the message and the rule's name.
---@param step Step
---@return boolean ok, string, string?, string?
function World:play(step)
    local ok, result, message, _, fields = self:send(step)
    if not ok then return false, result, message, fields:match '"rule":"([^"]*)"' end
    local data = self.state.data
    for key, value in pairs(self.house.store:written()) do
        if is_data(key) then
            if data == self.state.data then
                data = {}
                for old_key, old in pairs(self.state.data) do data[old_key] = old end
            end
            data[key] = value
        end
    end
    self:read(data)
    return true, result
end

--- Calls `f`, undoes what it did, and returns its first two results.
function World:trying(f, ...)
    local house, state = self.house, self.state
    local mark, now = house.store:mark(), house.now
    local first, second = f(...)
    house.store:undo(mark)
    house.now, self.state = now, state
    return first, second
end

return World
