--- Gives tickets away.
local deny = require("engine.policy").deny
local order_features = require "engine.order_features"
local plugins = require "engine.active_plugins"
local staff = require "features.access.staff"

local M = {}

--- An internal method, which is like tx:confirm, but pays any balance with the method `comp`.
---@class (partial) Tx
---@field confirm_free fun(self: Tx, hold: Order): Order

M.OPTION = { "waive-price", "bool", help = "give them away: they cost nothing, and have no fee or tax" }

--- Rejects a request that has --waive-price and also says how to pay.
---@param req Request
function M.check_request(req)
    for _, name in ipairs(req.waive_price and { "method", "reference", "unpaid", "hold", "set-price" } or {}) do
        if req[name:gsub("%-", "_")] then
            deny { code = "BADARG", message = ("--waive-price and --%s cannot be used together"):format(name) }
        end
    end
end

--- Makes a hold free, except for its gift cards.
---@param tx Tx
---@param hold Order
function M.waive(tx, hold) tx:waive_price(hold, {}) end

--- Books a hold after `waive`. A gift card is no revenue, and is worth what was paid for it, so `comp` pays for it.
---@param tx Tx
---@param hold Order
---@return Order
function M.confirm(tx, hold)
    local price, order = hold.price, tx:confirm_free(hold)
    if order.price > price then M.waive(tx, order) end -- A hook has added to it.
    return order
end

--- Calls tx:move for tickets that `waive_added` will make free. They use none of the order's codes.
---@param tx Tx
---@param order Order
---@param places SeatLike[] All tickets of the order.
---@return Order
function M.move(tx, order, places)
    local _ <close> = order_features.codes.begin_gift(order)
    return tx:move(order, places)
end

--- Makes the tickets free that an order has just got. Clients may add tickets, but only staff give them away.
---@param tx Tx
---@param order Order
---@param added SeatLike[]
function M.waive_added(tx, order, added)
    staff.require_role(tx, "cashier", "--waive-price")
    tx:waive_price(order, { seats = added, newest = true })
    plugins.announce(tx, order, "gift_added")
end

return M
