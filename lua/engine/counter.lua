--- Helpers for the box office's commands. They validate contact details that staff enter, check the amount that the
--- customer was quoted, and record the payment of a price difference.
local contact = require "engine.contact"

local M = {}

local PHONE_BYTES_MAX = 40

--- Returns whether the text looks like a phone number: at least three digits, and no other characters except spaces,
--- "x" and phone punctuation.
local function is_phone(text)
    return #text <= PHONE_BYTES_MAX and text:find "^[%d +%-./()x]+$" and text:find "%d.*%d.*%d"
end

local DETAILS = {
    { "name", contact.is_name, "a name of up to 200 bytes" },
    { "email", contact.is_email, "an email address such as ann@example.org" },
    { "phone", is_phone, "a phone number such as +44 20 7946 0000" },
    { "language", contact.is_language, "a language tag such as en or pt-BR" },
}

--- Merges the request's options `name`, `email`, `phone` and `language` with the contact details `stored`. Returns the
--- result as a new table, or nil if no detail remains. An empty option removes a detail, and an invalid one rejects the
--- request.
---@param req Request
---@param stored? Contact
---@return Contact|nil
function M.contact_of(req, stored)
    local details = {}
    for _, detail in ipairs(DETAILS) do
        local name, is_valid, expected = table.unpack(detail)
        local given = req[name]
        if given and given ~= "" and not is_valid(given) then
            deny { code = "BADARG", message = ("the option %s must be %s"):format(name, expected) }
        end
        local value = given or stored and stored[name]
        details[name] = value ~= "" and value or nil
    end
    return next(details) and details or nil
end

--- Rejects the request if the amount that staff quoted to the customer differs from the amount due. It does nothing if
--- `quoted` is nil.
---@param quoted integer|nil In minor units, like `due`.
---@param due integer
---@param order { currency?: string }
function M.check_quote(quoted, due, order)
    if not quoted or quoted == due then return end
    local money = require "usher.money"
    local function shown(amount) return order.currency and money.format(amount, order.currency) or tostring(amount) end
    deny { code = "CONFLICT", reason = "amount_changed", values = { due = due, given = quoted },
        message = ("the amount is %s, not %s"):format(shown(due), shown(quoted)),
        hint = "tell the customer the new amount, and try again" }
end

--- Rejects the request if its option `price` is not what the order costs.
---@param req Request
---@param order Order
function M.check_total(req, order)
    local quoted = req.price
    if not quoted then return end
    require("engine.quoted_price").check(req, function() M.check_quote(quoted, order.price, order) end)
end

--- Unblocks any blocked seats among `places`, so that the same transaction can sell them.
---@param tx Tx
---@param places Place[]
function M.unblock(tx, places)
    local blocked = {}
    for _, place in ipairs(places) do
        if place.seat and place.seat.status == "blocked" then blocked[#blocked + 1] = place.seat end
    end
    if #blocked > 0 then tx:unblock(blocked) end
end

--- Records the payment or refund of the price difference after a booking has changed. Amounts that were already unpaid
--- or unrefunded before the change remain outstanding.
---@param tx Tx
---@param order Order
---@param before { balance: integer, refund_owed: integer } The order's amounts before the change.
---@param payment { method: string, reference?: string }
function M.settle_difference(tx, order, before, payment)
    if order.status == "held" then
        deny { code = "BADARG", message = "payment details belong to a booking, not to a hold" }
    end
    local due, owed = order.balance - before.balance, order.refund_owed - before.refund_owed
    local reference = payment.reference
    local function record(method, amount, of_payment)
        local _, entry = method(tx, order,
            { amount = amount, method = payment.method, reference = reference, payment = of_payment })
        if entry.already then
            deny { code = "CONFLICT", message = "this reference is already recorded for the order",
                hint = "give the reference of the new payment or refund" }
        end
    end
    if due > 0 then record(tx.pay, due) end
    if owed > 0 and before.refund_owed == 0 then return record(tx.refund, owed) end
    -- A refund must now name its payment, or it could settle the older debt instead. A reference is recorded only once.
    local entries = owed > 0 and tx:ledger(order) or {}
    for i = #entries, 1, -1 do
        local amount = entries[i].kind == "refund_owed" and math.min(entries[i].amount, owed) or 0
        if amount > 0 then
            record(tx.refund, amount, entries[i].payment)
            owed, reference = owed - amount, nil
        end
    end
end

return M
