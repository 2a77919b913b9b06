--- Generates the commands of random customers, one step at a time. A command refers to an order by the number of the
--- step that created it ("$17"). When a test fails, steps are removed to find a minimal example, and these references
--- let the remaining steps be replayed.
local actions = require "usher.test.actions"
local words = require "usher.house.words"

local M = {}

---@class Customers
---@field house House The test fixture.
---@field random table The seeded random number generator.
---@field events table[] The events, as House:event returns them.
---@field orders { ref: string, id: string }[] The orders that are not known to have ended.
---@field ref_of table<string, string> The reference, such as "$17", for each order ID.
---@field count integer The number of distinct customers so far.
---@field more function[] The generators of further commands.
local Customers = {}
Customers.__index = Customers

local CLIENT = { name = "test", access = "client" }

--- Returns the sum of the weights in a list of { weight, action } pairs.
local function total_weight(list)
    local sum = 0
    for _, action in ipairs(list) do sum = sum + action[1] end
    return sum
end
local WEIGHT = total_weight(actions.list)

--- Creates the random customers for one test fixture.
---@param options table The options of test.property.
function M.new(house, random, options)
    -- `ref_of` maps an order's ID to its reference, such as "$17". `count` is the number of customers so far.
    local self = setmetatable({ house = house, random = random, orders = {}, ref_of = {}, count = 0,
        party = options.party or 6, -- The largest party size.
        more = options.actions or {}, -- The test's own command generators.
        types = options.types, codes = options.codes, roles = options.roles, user = options.user }, Customers)
    self.events = {}
    for i, id in ipairs(house.order_of_events) do self.events[i] = house:event(id) end
    return self
end

--- Returns the ID of a returning customer or of a new one.
---@return string
function Customers:customer()
    if self.count > 0 and self.random:chance(25) then return "c" .. self.random:int(1, self.count) end
    self.count = self.count + 1
    return "c" .. self.count
end

--- Returns a reference such as "$17" to a random earlier order, or nil if there is none.
---@return string|nil
function Customers:order() return #self.orders > 0 and self.random:pick(self.orders).ref or nil end

-- Picks the user who sends a command. If the test's options name a user, that user is always returned. Otherwise the
-- user is a client, who sometimes has one of the roles in `self.roles`.
local function pick_user(self)
    if self.user then return self.user end
    if not self.roles or not self.random:chance(15) then return CLIENT end
    return { name = "test", access = "client", roles = { self.random:pick(self.roles) } }
end

--- Runs an action that is chosen at random by weight, and returns the command that it generates.
local function pick_action(self)
    local remaining_weight = self.random:int(1, WEIGHT) -- WEIGHT is the sum of all weights.
    for _, action in ipairs(actions.list) do
        local weight, generate = action[1], action[2]
        remaining_weight = remaining_weight - weight
        if remaining_weight <= 0 then return generate(self) end
    end
end

--- Generates the next step: a command, and the user who sends it.
---@return string[] line
---@return table user
function Customers:step()
    local line
    repeat
        -- In 15 percent of the steps, try one of the test's own command generators. It may return nil.
        if #self.more > 0 and self.random:chance(15) then
            line = self.random:pick(self.more)(self.house, self.random, self)
            if type(line) == "string" then line = words.split(line) end
            if line and type(line) ~= "table" then
                words.fail(("test.property: an action returned a %s, not a command line"):format(type(line)))
            end
        end
        line = line or pick_action(self)
    until line -- An action returns nil if it is not possible at the moment.
    return line, pick_user(self)
end

-- Returns whether the order has ended. An order that has lost only some of its tickets is still live.
local function has_ended(self, id)
    local order = self.house:order(id)
    return not order or (order.status ~= "held" and order.status ~= "booked")
end

--- Stops generating commands for the order with the reference `ref` if that order has ended.
local function forget_if_ended(self, ref)
    for i, one in ipairs(self.orders) do
        if one.ref == ref and has_ended(self, one.id) then
            table.remove(self.orders, i)
            return
        end
    end
end

--- Records the outcome of step `number`, so that later steps can refer to its order. `line` is the step's command as a
--- list of arguments, and `ok` is whether the command succeeded.
---@param order string|nil The ID of the order that the step created or changed.
function Customers:done(number, line, ok, order)
    local verb = line[1]
    if ok and order and not self.ref_of[order] then
        local ref = "$" .. number
        self.ref_of[order] = ref
        self.orders[#self.orders + 1] = { ref = ref, id = order }
        if #self.orders > 200 then table.remove(self.orders, 1) end -- Later steps use only recent orders.
    end
    if ok and (verb == "release" or verb == "cancel") then forget_if_ended(self, line[2]) end
end

return M
