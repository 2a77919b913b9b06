--- Remembers who paid for tickets that were passed on. A refund goes back to the original payment, but the order then
--- has the recipient's address. This module uses these keys, in which HASH stands for the giver's customer ID:
---   giver/HASH/ORDER   the giver's contact details
---   paid/ENTRY         who made the payment with this number in the ledger
local crypto = require "usher.crypto"

local M = {}

local DAY_MS = 24 * 3600 * 1000
-- How long after the order's last event the two keys are kept. The second has no personal data, and keeps a late
-- refund from being reported to the recipient.
local GIVER_KEEP_MS, PAYMENT_KEEP_MS = 30 * DAY_MS, 3 * 366 * DAY_MS

local function prefix_of(customer) return ("giver/%s/"):format(crypto.hex(crypto.sha256(customer):sub(1, 10))) end

--- Returns the start of the order's last event, at the earliest now. An event without a start counts as a year ahead.
local function last_start(tx, order)
    local last = tx.now
    for _, place in ipairs(order.seats) do last = math.max(last, place.event.starts_at or tx.now + 366 * DAY_MS) end
    return last
end

--- Stores the contact details of an order that is about to be given away, and returns their key.
---@param tx Tx
---@param order Order
---@return string
function M.keep_giver(tx, order)
    local key, contact = prefix_of(order.customer) .. order.id, order.contact or {}
    local starts_at = last_start(tx, order)
    -- `apply-erasures` finds the value by its field `customer`.
    tx:set(key, { customer = order.customer, given = order.id, starts_at = starts_at,
        expires_at = starts_at + GIVER_KEEP_MS,
        contact = { name = contact.name, email = contact.email, language = contact.language } })
    return key
end

--- Records that the customer `giver` made those of the order's payments that no earlier giver made.
---@param tx Tx
---@param order Order
---@param giver string
function M.mark_payments(tx, order, giver)
    for _, entry in ipairs(tx:ledger(order)) do
        local key = "paid/" .. (entry.payment or entry.entry)
        if (entry.kind == "payment" or entry.kind == "transfer_in") and not tx:get(key) then
            tx:set(key, { giver = prefix_of(giver) .. order.id, expires_at = last_start(tx, order) + PAYMENT_KEEP_MS })
        end
    end
end

--- Returns the key of the giver who made a payment, or nil if the order's own customer made it. Nothing is stored under
--- that key if the giver's address is unknown or was erased.
---@param tx Tx
---@param order Order
---@param payment? integer The payment's number in the ledger.
---@return string?
function M.giver_of(tx, order, payment)
    local giver, own = payment and (tx:get("paid/" .. payment) or {}).giver, prefix_of(order.customer)
    return giver and giver:sub(1, #own) ~= own and giver or nil
end

--- Returns whether a stored value has the details of a giver whose order has lost its own after the event, as it does
--- with the configuration key `keep_contacts`.
---@param tx Tx
---@param record table
---@return boolean
function M.has_outlived_order(tx, record)
    if not record.given or record.starts_at > tx.now then return false end
    local order = tx:order(record.given)
    return not (order and order.contact)
end

--- Deletes a customer's contact details, and returns whether there were any.
---@param tx Tx
---@param customer string
---@return boolean
function M.forget(tx, customer)
    local keys = tx:keys(prefix_of(customer))
    for _, key in ipairs(keys) do tx:set(key, nil) end
    return #keys > 0
end

return M
