--- The test fixture's methods that show its seats, orders and data.
local json = require("usher.house.core").json
local plan = require "usher.house.plan"
local words = require "usher.house.words"

---@class (partial) House
local House = {}

local Seat = {}
--- Reads a seat's `status`, `order` and `customer` from the store, so that they are always current.
function Seat.__index(seat, key)
    if key == "status" then return seat.house.store:status(seat.event.number, seat.number) end
    if key == "order" then return (seat.house.store:owner(seat.event.number, seat.number)) end
    if key == "customer" then
        local _, customer = seat.house.store:owner(seat.event.number, seat.number)
        return customer
    end
    return Seat[key]
end
Seat.__tostring = function(seat) return seat.label end

--- Returns the next seat in the row if `step` is 1, or the previous seat if `step` is -1. Returns nil at the end of the
--- row. Unless `across` is true, also returns nil if there is an aisle between the two seats.
function Seat.next(seat, step, across)
    local other = seat.row[seat.position + step]
    if not other or across then return other end
    local earlier = step > 0 and seat or other
    if earlier.aisle_after then return nil end
    return other
end

local Area = {}
Area.__index = Area
function Area.use(area) return area.house.store:area(area.event.number, area.number) end

--- Returns an event's layout. Its seats have `label`, `row`, `position`, `category`, `accessible` and the other
--- properties from the chart. Their `status`, `order` and `customer` always reflect the current state.
---@param id? string The event's ID. The default is the first event.
---@return table|nil event A table with `id`, `rows`, `seats`, `areas` and `by_label`, or nil if there is no such
--- event.
function House:event(id)
    id = id or self.order_of_events[1]
    if not id then return nil end
    if self.layouts[id] then return self.layouts[id] end
    local event = self.store:plan(id)
    if not event then return nil end
    event.id, event.seats, event.by_label = id, {}, {}
    for i, planned in ipairs(event.rows) do
        local row = planned.seats
        event.rows[i], row.name, row.section = row, planned.name or "", planned.section or ""
        for position, seat in ipairs(row) do
            for _, flag in ipairs { "accessible", "companion", "restricted", "aisle_after" } do
                seat[flag] = seat[flag] or false
            end
            seat.number, seat.position = #event.seats, position
            seat.row, seat.event, seat.house = row, event, self
            event.seats[#event.seats + 1] = setmetatable(seat, Seat)
            event.by_label[seat.label] = seat
        end
    end
    for i, area in ipairs(event.areas) do
        area.label, area.number = area.name, i - 1
        area.house, area.event = self, event
        event.by_label[area.label] = setmetatable(area, Area)
    end
    self.layouts[id] = event
    return event
end

--- Returns the fixture's event with this ID, or fails the test.
local function event_of(self, id)
    local event = self:event(id)
    if not event then words.fail(("there is no event '%s'"):format(tostring(id))) end
    return event
end

--- Lists an event's rows.
---@param event? string The event's ID. The default is the first event.
---@return table[] rows Each row is a list of seats, as in `house:event`.
function House:rows(event) return event_of(self, event).rows end

--- Lists an event's numbered seats.
---@param event? string The event's ID. The default is the first event.
---@return table[] seats The seats in chart order, as in `house:event`.
function House:seats(event) return event_of(self, event).seats end
--- Looks up a seat, and fails the test if it does not exist.
---@param label string The seat's label.
---@param event? string The event's ID. The default is the first event.
---@return table seat The seat, as in `house:event`.
function House:seat(label, event)
    local seat = event_of(self, event).by_label[label]
    if not seat then words.fail(("there is no seat '%s'"):format(label)) end
    return seat
end

--- Returns a seat's status.
---@param label string The seat's label.
---@param event? string The event's ID. The default is the first event.
---@return "free"|"held"|"booked"|"blocked" status The current status.
function House:status(label, event) return self:seat(label, event).status end

--- Counts the numbered seats that have the given status.
---@param status "free"|"held"|"booked"|"blocked" The status to count.
---@param event? string The event's ID. The default is the first event.
---@return integer count The number of seats.
function House:count(status, event)
    local n = 0
    for _, seat in ipairs(self:seats(event)) do
        if seat.status == status then n = n + 1 end
    end
    return n
end

--- Lists the live orders that have numbered seats at an event.
---@param event? string The event's ID. The default is the first event.
---@return { order: string, customer: string, seats: table[] }[] parties One entry per order.
function House:parties(event)
    local list, by_order = {}, {}
    for _, seat in ipairs(self:seats(event)) do
        local order, customer = self.store:owner(seat.event.number, seat.number)
        if order then
            local party = by_order[order]
            if not party then
                party = { order = order, customer = customer, seats = {} }
                by_order[order] = party
                list[#list + 1] = party
            end
            party.seats[#party.seats + 1] = seat
        end
    end
    return list
end

--- Looks up an order.
---@param who string An order ID, a name from `house:play`, or a customer ID. A customer ID selects that customer's
--- newest order.
---@return table|nil order The response of the `order` command, or nil if there is no such order.
function House:order(who)
    local id = self.named[who]
    if not id then
        -- If `who` is a customer with orders, use the newest order. Otherwise treat `who` as an order ID.
        local orders = self:run { "orders", "--customer", who } or {}
        id = orders[1] and orders[#orders].order or who
    end
    return (self:run { "order", id })
end

--- Lists orders.
---@param filter? { customer?: string, event?: string, status?: string } Conditions that the orders must meet.
---@return table[] orders The response of the `orders` command.
function House:orders(filter)
    local line = { "orders" }
    for _, key in ipairs { "customer", "event", "status" } do
        if filter and filter[key] then
            line[#line + 1] = "--" .. key
            line[#line + 1] = filter[key]
        end
    end
    local orders, rejection = self:run(line)
    if rejection then words.fail(("house:orders was rejected: %s %s"):format(rejection.code, rejection.message)) end
    return assert(orders)
end

--- Returns the notifications that the last command sent with `tx:emit`.
---@return { name: string, data: any }[] emits The notifications, in the order in which they were sent.
function House:emitted()
    local out = {}
    for i, one in ipairs(self.store:emits()) do
        out[i] = { name = one.name, data = (json.decode(one.json)) }
    end
    return out
end

--- Reads a value from the policy's key-value store.
---@param key string The key.
---@return any value The value, or nil if the key does not exist.
function House:get(key)
    local response = self:run { "get", key }
    return response and response.value
end

--- Draws an event's seat map as text.
---@param event? string The event's ID. The default is the first event.
---@return string map One line per row and area, followed by a legend.
function House:picture(event) return plan.picture(event_of(self, event)) end

return House
