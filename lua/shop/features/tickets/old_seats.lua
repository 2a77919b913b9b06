--- Remembers an order's seats from before a change of halls. Its tickets stay valid, so their prints show those seats.
---
---   \1old-seats:ORDER    { [EVENT] = { at, from, to } }: the labels before and after the last change that altered any
---   \1old-seats-batch:EVENT XX    { at, orders }: the same for the orders whose IDs end in XX. A
---                        large change has no time to write a key for each order, so the leader does that afterward.
local stored = require "features.tickets.stored"

local M = {}

local PREFIX, BATCH = stored.old_seats.prefix, stored.old_seats_batch.prefix
local UNBATCHED_ORDERS_MAX = 2000
local BATCH_SEATS_MAX = 200 -- So many fit into a value even with the longest labels.

---@alias ChangedSeats { id: string, from: string[], to: string[] }

local function has_changed(row)
    for i, label in ipairs(row.from) do
        if label ~= row.to[i] then return true end
    end
    return false
end

local function put(tx, order_id, event_id, change)
    local record = tx:get(PREFIX .. order_id) or {}
    record[event_id] = change
    tx:set(PREFIX .. order_id, record)
end

local function batch_prefix(event_id) return BATCH .. event_id .. " " end

local function from_batch(batch, order_id)
    local labels = batch and batch.orders[order_id]
    return labels and { at = batch.at, from = labels[1], to = labels[2] }
end

--- Keeps an order's old labels, unless they are all the same as the new ones.
---@param tx Tx
---@param event Event
---@param row ChangedSeats
function M.keep(tx, event, row)
    if has_changed(row) then put(tx, row.id, event.id, { at = tx.now, from = row.from, to = row.to }) end
end

--- Gives the orders of one batch their own keys. Returns false if the event has no batch.
---@param tx Tx
---@param event_id string
---@return boolean
function M.unpack_batch(tx, event_id)
    local key = tx:key_at(batch_prefix(event_id), 1)
    if not key then return false end
    local batch = tx:get(key)
    for id in pairs(batch.orders) do
        if tx:order(id) then put(tx, id, event_id, from_batch(batch, id)) end
    end
    tx:set(key, nil)
    return true
end

--- Prepares `keep_packed`. It reads no state, so a computation can call it.
---@param rows ChangedSeats[]
---@return string packed As "<s4" of `string.pack`, the JSON of the rows that get their own keys, and then each batch's
--- ending and the JSON of its orders.
function M.pack(rows)
    local in_batches, singles, batches, seats = #rows > UNBATCHED_ORDERS_MAX, json.list(), {}, {}
    for _, row in ipairs(rows) do
        local ending = row.id:sub(-2)
        seats[ending] = (seats[ending] or 0) + #row.from
        if not in_batches or seats[ending] > BATCH_SEATS_MAX then
            singles[#singles + 1] = { id = row.id, from = row.from, to = row.to }
        elseif has_changed(row) then
            batches[ending] = batches[ending] or {}
            batches[ending][row.id] = { row.from, row.to }
        end
    end
    local parts = { string.pack("<s4", json.encode(singles)) }
    for ending, orders in pairs(batches) do parts[#parts + 1] = string.pack("<s4s4", ending, json.encode(orders)) end
    return table.concat(parts)
end

--- Like `keep`, for all orders of an event. The caller must see to it that `unpack_batch` follows.
---@param tx Tx
---@param event Event
---@param packed string From `pack`.
function M.keep_packed(tx, event, packed)
    repeat until not M.unpack_batch(tx, event.id)
    local singles, position = string.unpack("<s4", packed)
    for _, row in ipairs(json.decode(singles) --[[@as table]]) do M.keep(tx, event, row) end
    while position <= #packed do
        local ending, orders
        ending, orders, position = string.unpack("<s4s4", packed, position)
        tx:set_json(batch_prefix(event.id) .. ending, ('{"at":%d,"orders":%s}'):format(tx.now, orders))
    end
end

---@param tx Tx
---@param order Order
---@param event Event
---@return { at: integer, from: string[], to: string[] }?
function M.of(tx, order, event)
    return from_batch(tx:get(batch_prefix(event.id) .. order.id:sub(-2)), order.id)
        or (tx:get(PREFIX .. order.id) or {})[event.id]
end

--- Returns the label that a place had before, if that was another.
---@param tx Tx
---@param order Order
---@param place { event: Event, seat?: Seat }
---@return string?
function M.of_place(tx, order, place)
    local change = M.of(tx, order, place.event) or { from = {}, to = {} }
    for i, label in ipairs(change.to) do
        if place.seat and label == place.seat.label and change.from[i] ~= label then return change.from[i] end
    end
end

return M
