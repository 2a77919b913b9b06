--- Refunds the deposits of plugins that do not run. A plugin that comes back finds them "refunded", as it does after
--- `cancel-event`.
local deposits = require "features.payments.deposits"
local event_orders = require "features.cancellations.event_orders"
local order_features = require "engine.order_features"
local plugin_keys = require "features.plugins.stored"
local removed_events = require "features.removals.removed_events"

local M = {}

--- A plugin is often disabled only for a while, so its deposits wait for as long as it could return their tickets.
---@param deposit Deposit
---@param plugin table|false The stored plugin, unless it has been removed.
local function is_abandoned(tx, deposit, plugin)
    if plugin and plugin.enabled or removed_events.get(tx, deposit.event) then return false end
    local event = tx:event(deposit.event)
    return not plugin or not event or (event.starts_at or math.maxinteger) <= tx.now
end

---@param deposit Deposit
local function refund(tx, deposit)
    if tx:order(deposit.order) then return event_orders.refund_deposit(tx, nil, deposit) end
    -- The ledger outlives the order. It rejects the refund if staff have already made it.
    tx:attempt(tx.refund, tx, deposit.order, { amount = deposit.amount, owed = true })
    deposits.set_refunded(tx, deposit.order, deposit.name, true)
    order_features.codes.end_deposit(tx, deposit.order, deposit.name)
end

--- Refunds the next abandoned deposits. One that fails is tried again in the next round.
---@param tx Tx
function M.refund(tx)
    local plugins = {}
    deposits.sweep(tx, function(deposit, name)
        if plugins[name] == nil then plugins[name] = tx:get(plugin_keys.plugin.prefix .. name) or false end
        if is_abandoned(tx, deposit, plugins[name]) then tx:attempt(refund, tx, deposit) end
    end)
end

return M
