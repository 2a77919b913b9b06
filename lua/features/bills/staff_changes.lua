--- What the changes for staff have in common: the reason, the audit trail, and the source of their lines.
local audit = require "features.access.audit"
local counter = require "engine.counter"
local deny = require("engine.policy").deny
local line_sources = require "base.line_sources"
local order_features = require "engine.order_features"
local staff = require "features.access.staff"

local M = {}

local REASON_CHARACTERS_MAX = 200
local PRICE_TEXT = "Manager's price"

--- Returns the `source` of a line that the current user adds.
---@param tx Tx
---@return string
function M.source(tx) return line_sources.of_staff(tx.user.name) end

local function check_request(req)
    if not (req.reason or ""):find "%S" or (utf8.len(req.reason) or math.huge) > REASON_CHARACTERS_MAX then
        deny { code = "BADARG",
            message = ("this change needs a --reason of up to %d characters"):format(REASON_CHARACTERS_MAX),
            hint = "it goes to the audit trail, so leave out personal data" }
    end
end

--- The engine rejects changes of seats and prices during a payment, but not those of the money that the venue keeps.
local function reject_during_payment(tx, order)
    local lock = (order.status == "held" or order.status == "booked") and tx:order_field(order, "payment_lock")
    if lock and lock.expires_at > tx.now then
        deny { code = "CONFLICT", reason = "payment_in_progress",
            message = "the order cannot change while a payment for it is in progress",
            hint = order_features.hint "payment_lock" }
    end
end

local function record(tx, order, action, req, details)
    details.reason, details.currency = req.reason, details.amount and order.currency
    audit.record(tx, "override", action, order.id, details)
end

--- Returns the function of a command that changes the order `req.order` and obeys --reason, --method and --reference.
---@param action string The action in the audit trail.
---@param change fun(tx: Tx, order: Order, req: Request): table Makes the change, and returns the entry's details.
---@return fun(tx: Tx, req: Request): Order
function M.command(action, change)
    return function(tx, req)
        local order = req.order
        check_request(req)
        if req.reference and not req.method then
            deny { code = "BADARG", message = "a payment reference needs a payment method" }
        end
        reject_during_payment(tx, order)
        local before = { balance = order.balance, refund_owed = order.refund_owed }
        record(tx, order, action, req, change(tx, order, req))
        if req.method then
            counter.settle_difference(tx, order, before, { method = req.method, reference = req.reference })
        end
        return order
    end
end

--- Adds the line with which the order, or its tickets `seats`, cost `price`. Returns the change in price.
--- A free ticket gets a price again if it is named, or if no other ticket costs anything.
---@param tx Tx
---@param order Order
---@param price integer
---@param seats? SeatLike[]
---@return integer
function M.set_price(tx, order, price, seats)
    if price < 0 then deny { code = "BADARG", message = "the price must not be negative" } end
    local function missing() return price - (seats and tx:terms(order, seats).total or order.price) end
    local before = order.price
    if missing() > 0 and (seats or tx:terms(order).total == 0) then
        tx:waive_price(order, { seats = seats, undo = true })
    end
    local amount = missing()
    if amount ~= 0 then
        tx:add_line(order, { text = PRICE_TEXT, amount = amount, seats = seats, source = M.source(tx),
            sets_price = true })
    end
    return order.price - before
end

--- Implements the options --set-price and --reason of a command that has just made the hold `order`.
---@param tx Tx
---@param order Order
---@param req Request
function M.price_sale(tx, order, req)
    if not req.set_price then deny { code = "BADARG", message = "--reason belongs to --set-price" } end
    staff.require_role(tx, "manager", "--set-price")
    check_request(req)
    record(tx, order, "repriced", req, { amount = M.set_price(tx, order, req.set_price) })
end

return M
