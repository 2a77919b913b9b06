--- Deposits. A plugin makes one when it takes a ticket back without refunding it yet, for example to resell it. The
--- ticket's voucher then stays used, and the money is refunded when the ticket's event is called off, but not when
--- another event of the order is. The keys are:
---   \1deposit/ORDER\1NAME              the Deposit
---   \1event-deposit/EVENT\1ORDER\1NAME  exists until the deposit ends or is refunded
local key_sweep = require "engine.key_sweep"
local order_features = require "engine.order_features"
local plugins = require "engine.active_plugins"
local removed_events = require "features.removals.removed_events"
local stored = require "features.payments.stored"

local M = {}

local DEPOSIT, OF_EVENT = stored.deposit.prefix, stored.event_deposit.prefix
local NAME_BYTES_MAX = 64

---@class Deposit
---@field order string
---@field name string The plugin's name, a slash, and the name that the plugin chose.
---@field event string
---@field amount integer The refund if the event is called off.
---@field refunded? boolean

local function key_of(order_id, name) return DEPOSIT .. order_id .. "\1" .. name end

---@param deposit Deposit
---@param keep true|nil Nil deletes the deposit.
local function write(tx, deposit, keep)
    tx:set(key_of(deposit.order, deposit.name), keep and deposit)
    tx:set(("%s%s\1%s\1%s"):format(OF_EVENT, deposit.event, deposit.order, deposit.name),
        keep and not deposit.refunded or nil)
end

--- Returns the deposits for tickets of an event that have not been refunded, at most 1,000.
---@param tx Tx
---@param event Event
---@return Deposit[]
function M.of_event(tx, event)
    local prefix, list = OF_EVENT .. event.id .. "\1", {}
    for i, key in ipairs(tx:keys(prefix)) do list[i] = tx:get(DEPOSIT .. key:sub(#prefix + 1)) end
    return list
end

--- Returns the order's ID, the deposit's name and the plugin's name in a key that starts with OF_EVENT.
local function parse(key) return key:match("^[^\1]+\1(%w+)\1(([^/]+)/.*)$", #OF_EVENT + 1) end

--- Returns whether a plugin has a deposit that has not been refunded.
---@param tx Tx
---@param plugin string
---@return boolean
function M.is_any_open(tx, plugin)
    local keys = {}
    repeat
        keys = tx:keys(OF_EVENT, keys[#keys])
        for _, key in ipairs(keys) do
            if select(3, parse(key)) == plugin then return true end
        end
    until not keys[1]
    return false
end

--- Visits the next of the deposits that have not been refunded, for timed work.
---@param tx Tx
---@param visit fun(deposit: Deposit, plugin: string)
function M.sweep(tx, visit)
    key_sweep.continue(tx, OF_EVENT, stored.deposit_sweep.key, function(key)
        local order_id, name, plugin = parse(key)
        local deposit = tx:get(key_of(order_id, name))
        if deposit then visit(deposit, plugin) end
    end)
end

--- Returns the sum of an order's deposits that have not been refunded.
---@param tx Tx
---@param order Order
---@param event_id? string Count only the deposits for this event.
---@return integer
function M.sum(tx, order, event_id)
    local sum = 0
    for _, key in ipairs(tx:keys(key_of(order.id, ""))) do
        local deposit = tx:get(key)
        if not deposit.refunded and deposit.event == (event_id or deposit.event) then sum = sum + deposit.amount end
    end
    return sum
end

---@param tx Tx
---@param order_id string
---@param name string
---@param refunded boolean
function M.set_refunded(tx, order_id, name, refunded)
    local deposit = tx:get(key_of(order_id, name))
    if not deposit then return end
    deposit.refunded = refunded or nil
    write(tx, deposit, true)
end

--- Gives a ticket that comes back the codes that it was bought with, as a split does, because rules may read them.
---@param heir Order
---@param source? Order
local function inherit_codes(tx, heir, source)
    local codes = source and source.customer == heir.customer and tx:order_field(source, "codes")
    if codes and codes[1] and not (tx:order_field(heir, "codes") or {})[1] then
        tx:set_order_field(heir, "codes", codes)
    end
end

--- Adds the methods `deposit`, `deposit_status` and `end_deposit` to `own`, the table behind a plugin's `tx`.
---@param own table
---@param plugin string The plugin's name.
---@param tx Tx The unrestricted `tx`.
function M.add_methods(own, plugin, tx)
    -- Error level 3 points to the plugin's call of the method.
    local function check(condition, message) return condition or error(message, 3) end
    local function is_name(name) return type(name) == "string" and #name > 0 and #name <= NAME_BYTES_MAX end
    local function order_of(order) return type(order) == "userdata" and tx:order(order.id) or nil end
    local function event_of(event) return type(event) == "userdata" and tx:event(event.id) or nil end
    local function find(order_id, name)
        return is_name(order_id) and is_name(name) and tx:get(key_of(order_id, plugin .. "/" .. name)) or nil
    end

    function own.deposit(_, order, name, event, amount)
        order, event = order_of(order), event_of(event)
        check(order and event and is_name(name) and math.type(amount) == "integer" and amount >= 0,
            ("tx:deposit expects an order, a name of up to %d bytes, an event and an amount"):format(NAME_BYTES_MAX))
        ---@cast order -nil
        ---@cast event -nil
        check(not find(order.id, name), "the order already has a deposit with this name")
        local deposit = { order = order.id, name = plugin .. "/" .. name, event = event.id, amount = amount }
        write(tx, deposit, true)
        order_features.codes.follow_deposit(tx, order, deposit.name, event)
    end

    function own.deposit_status(_, order_id, name)
        local deposit = find(order_id, name)
        if not deposit then return nil end
        local removal = removed_events.get(tx, deposit.event)
        if removal then return "suspended" end
        return deposit.refunded and "refunded" or "kept"
    end

    function own.end_deposit(_, order_id, name, heir)
        local deposit = check(find(order_id, name), "tx:end_deposit expects the order's ID and the name of a deposit")
        check(heir == nil or order_of(heir), "the third argument of tx:end_deposit must be an order")
        write(tx, deposit, nil)
        order_features.codes.end_deposit(tx, deposit.order, deposit.name, heir and order_of(heir))
        if not heir then return end
        inherit_codes(tx, assert(order_of(heir)), tx:order(deposit.order))
        plugins.announce_restored(tx, assert(order_of(heir)), deposit.order)
    end
end

return M
