--- Remembers what `remove-event --cancel-orders` takes away, so that `restore-event` can bring it back.
---
--- Each removed event has one record with its settings, and further numbered records (parts) with its order IDs and
--- seats. The data is split into parts so that each record fits the size limit of a key-value entry. No record holds
--- personal data. Expired records are deleted when another event is removed.
local code_uses = require "engine.code_uses"
local helpers = require "engine.order_helpers"
local house_seats = require "engine.house_seats"

local M = {}

--- How long a removed event can be restored. Online refunds for its orders are delayed for the same time
--- (usher/payments/refunds.lua).
M.WINDOW_MS = 7 * 86400000

local RECORD, PART, ATTRIBUTES = "\1removed/", "\1removed-part/", "\1removed-attributes/"
local PART_ITEMS = 100
--- The deletion of expired records stops once the transaction has used this percentage of its budget.
local CLEANUP_USED_MAX = 10
--- A removed event's attributes are stored in the event's record if they have at most this many bytes. Otherwise they
--- are stored under a separate key. The limit leaves space for JSON escaping.
local QUOTED_BYTES_MAX = 16000

---@class Removal
---@field event string
---@field at integer When the event was removed.
---@field chart string
---@field attributes? string The attributes as JSON, unless they are long.
---@field ruleset string
---@field currency string
---@field open boolean
---@field parts integer The number of the last part.
---@field restoring? boolean The event has been added again, and parts are left.

---@class RemovalPart
---@field at integer
---@field orders? string[] Bookings that were cancelled.
---@field order? string A booking that lost only `places`, or that was cancelled and used `codes`.
---@field codes? CodeUse[]
---@field places? { label: string, area?: boolean, count: integer, type?: string }[]
---@field reduction? integer The amount by which the total of `order` fell.
---@field blocked? { seat: string, reason?: string, release_ms?: integer }[]

local function part_prefix(id) return PART .. id .. "\1" end

--- Returns the record that was stored when the event `id` was removed, or nil if the event cannot be restored any more.
---@param tx Tx
---@param id string
---@return Removal|nil
function M.get(tx, id)
    if #id > 128 then return nil end -- No event has such a long ID.
    local removal = tx:get(RECORD .. id)
    local is_restorable = removal and removal.at + M.WINDOW_MS > tx.now
    return is_restorable and removal or nil
end

--- Returns one page of removed events that can still be restored. It examines up to `limit` removals, starting after
--- the event ID `after`. The second result is the value of `after` for the next page, or nil at the end.
---@param tx Tx
---@param after? string
---@param limit integer
---@return Removal[], string|nil
function M.list(tx, after, limit)
    local keys, removals = tx:keys(RECORD, after and RECORD .. after, limit), {}
    -- Expired records are skipped, because M.get returns nil for them.
    for _, key in ipairs(keys) do removals[#removals + 1] = M.get(tx, key:sub(#RECORD + 1)) end
    return removals, #keys == limit and keys[limit]:sub(#RECORD + 1) or nil
end

---@param tx Tx
---@param removal Removal
function M.put(tx, removal) tx:set(RECORD .. removal.event, removal) end

--- Deletes the record of a removed event and its remaining parts. Each part lists some of the event's orders or blocked
--- seats. If the transaction's budget runs out first, the record stays so that a later call can continue.
---@param tx Tx
---@param id string
function M.delete(tx, id)
    if not tx:get(RECORD .. id) then return end
    local all_parts_deleted = helpers.drop_keys(tx, part_prefix(id))
    if not all_parts_deleted then return end
    tx:set(RECORD .. id, nil)
    tx:set(ATTRIBUTES .. id, nil)
end

--- Returns the attributes of a removed event as JSON, or "" if it had none.
---@param tx Tx
---@param removal Removal
---@return string
function M.attributes(tx, removal) return removal.attributes or json.encode(tx:get(ATTRIBUTES .. removal.event)) end

--- Returns the next batch of orders or blocked seats that was saved for the removed event `id`, and deletes it from the
--- store. Returns nil if none is left.
---@param tx Tx
---@param id string
---@return RemovalPart|nil
function M.take_part(tx, id)
    local key = tx:key_at(part_prefix(id), 1)
    if not key then return nil end
    local part = tx:get(key)
    tx:set(key, nil)
    return part
end

--- Timestamps and stores `part`, which is one batch of a removed event's orders or blocked seats. Increments the
--- counter `removal.parts`, and uses the new value in the storage key.
local function add_part(tx, removal, part)
    removal.parts, part.at = removal.parts + 1, tx.now
    tx:set(("%s%08d"):format(part_prefix(removal.event), removal.parts), part)
end

--- Splits a removed event's order IDs or blocked seats into batches of up to PART_ITEMS, and stores each as one part.
---@param field "orders"|"blocked" The field of RemovalPart that holds the batch.
local function add_list(tx, removal, field, items)
    for first = 1, #items, PART_ITEMS do
        local last = math.min(first + PART_ITEMS - 1, #items)
        local batch = table.move(items, first, last, 1, {})
        add_part(tx, removal, { [field] = batch })
    end
end

--- Returns an event's blocked seats, each with its label, the reason and any time for its automatic release.
local function blocked_seats(tx, event)
    local blocked, release_ms_by_label = {}, house_seats.of(tx, event)
    for _, row in ipairs(event.counts.blocked > 0 and event:rows() or {}) do
        for _, seat in ipairs(row) do
            if seat.status == "blocked" then
                local release_ms = release_ms_by_label[seat.label]
                blocked[#blocked + 1] = { seat = seat.label, reason = seat.reason, release_ms = release_ms }
            end
        end
    end
    return blocked
end

--- Starts recording the removal of an event that has active orders, and returns a recorder. Call `recorder.cancel` for
--- each order, passing the order's tickets for this event. Then call `recorder.finish`. The event gets the attribute
--- `removed_until`, which tells hooks that the event can still be restored.
---@param tx Tx
---@param event Event
---@return { cancel: fun(order: Order, places: Place[]), finish: fun() }
function M.begin(tx, event)
    for _, key in ipairs(tx:keys(RECORD)) do -- Delete the records of removals that can no longer be undone.
        local id = key:sub(#RECORD + 1)
        if tx:used() < CLEANUP_USED_MAX and not M.get(tx, id) then M.delete(tx, id) end
    end
    local earlier = M.get(tx, event.id)
    -- Delete the record of an earlier removal of this event, unless its orders and seats are still being restored.
    if not (earlier and earlier.restoring) then M.delete(tx, event.id) end
    local removal = { event = event.id, at = tx.now, chart = event.chart, attributes = event.attributes_text,
        ruleset = event.ruleset, currency = event.currency, open = event.status == "open",
        parts = earlier and earlier.parts or 0 } -- `parts` counts the stored batches of orders and blocked seats.
    local attributes_json = event.attributes_text ~= "" and event.attributes_text or nil
    -- Store long attributes under a separate key, because they might not fit into the record.
    if attributes_json and #attributes_json > QUOTED_BYTES_MAX then
        removal.attributes = nil
        tx:set(ATTRIBUTES .. event.id, json.decode(attributes_json))
    end
    add_list(tx, removal, "blocked", blocked_seats(tx, event))
    -- Try to add the attribute `removed_until`. If the attributes would become too large, remove the event without it.
    tx:attempt(function()
        local patch = ('{"removed_until":%d}'):format(tx.now + M.WINDOW_MS)
        tx:event_set(event, { attributes = helpers.merge_text(attributes_json, patch) })
    end)

    local cancelled, recorder = {}, {}
    function recorder.cancel(order, places)
        local booked, price = order.status == "booked", order.price
        local partial = #places < #order.seats -- True if the order also has tickets for other events.
        local codes = code_uses.of(tx, order)
        order = tx:finish(order, "cancelled", partial and places or nil)
        if not booked then return end -- Holds are not restored.
        if not partial then -- To restore a whole order, only its ID and its promotion or voucher codes are needed.
            if #codes > 0 then return add_part(tx, removal, { order = order.id, codes = codes }) end
            cancelled[#cancelled + 1] = order.id
            return
        end
        local saved = {}
        for i, place in ipairs(places) do
            saved[i] = { label = place.label, area = place.area and true, count = place.count, type = place.type }
        end
        -- Store the price reduction instead of the order's old price, because the order can change again before the
        -- event is restored.
        add_part(tx, removal, { order = order.id, places = saved, reduction = price - order.price })
    end
    function recorder.finish()
        add_list(tx, removal, "orders", cancelled)
        M.put(tx, removal)
    end
    return recorder
end

return M
