--- The module `usher.codes` reads and stores vouchers, passes, gift cards and access codes. A policy declares codes in
--- its `codes` field, and Usher then applies them and counts their uses. The policy needs this module only to create
--- codes in its own commands, or to look for a code in its own rules.
---
---     local codes = require "usher.codes"
---     codes.set(tx, "SPRING", { kind = "voucher", amount = 1000 })
---     if codes.has(ask, "FRIEND") then price = price - 500 end
local code_data = require "features.codes.code_data"

local M = {}

--- The definition of a code.
---@class CodeSpec
---@field kind "voucher"|"pass"|"gift-card"|"access" A voucher is a discount, and a pass makes all tickets of an order
--- free. A gift card pays for orders until it is empty. An access code changes no price, but its uses are counted.
---@field amount? integer The discount of a voucher, or the value of a gift card, in minor units.
---@field percent? number The discount of a voucher, as a percentage of the tickets' price.
---@field per? "order"|"ticket" Whether uses are counted, and `amount` is applied, per order or per ticket. The default
--- is `"order"`. A code of the kind `"pass"` always counts per ticket.
---@field uses? integer How often the code can be used. The default is 1. A gift card has no such limit.
---@field unlimited? boolean True if the code can be used any number of times.
---@field per_customer? integer How often one customer can use the code.
---@field per_event? integer For a code that counts tickets, how many of them can be for one event.
---@field events? string[] The IDs of the events for which the code is valid. The default is all events.
---@field categories? string[] Limits the code to orders with only these seat categories.
---@field group_size? integer How many unpaid seats a guest with the code may have at an event, if `web.guests` allows
--- fewer.
---@field price_list? string Limits the code to the productions that use this price list.
---@field from? integer|string The time from which the code is accepted, such as `"2026-05-01 10:00 Europe/Berlin"`.
---@field to? integer|string The time from which it is no longer accepted. Orders that already use it keep it.
---@field currency? string The currency of `amount`. A gift card without one takes that of its first payment.
---@field text? string The name of the discount on the bill, up to 50 bytes.

--- A code's definition (all fields of `CodeSpec`), together with how much the code has been used so far.
---@class Code: CodeSpec
---@field code string The code in its normal form.
---@field list? string The list that `add-codes` put it in.
---@field declared boolean True if the policy declares the code, and false if it is stored as data.
---@field used integer The uses by held and booked orders. For a gift card, the amount that has been spent.
---@field left integer|nil The uses or the amount that remain. It is nil for an unlimited code.
---@field order? string The order that has bought the code.
---@field item? string The item of that order.
---@field status? PurchaseStatus The state of that purchase. The code is accepted only while it is `"active"`.
---@field counter_only? boolean Only staff can use this imported gift card, because its code is easy to guess.
---@field loss? integer The part of `used` that has not been paid for.

--- Returns the form in which codes are compared: in upper case, without accents and without surrounding spaces.
---@param text string A code as it was typed.
---@return string code The normal form.
function M.normalize(text) return code_data.normalize(text) end

--- Returns whether the request or its order has the code, ignoring case and surrounding spaces.
---@param ask Ask The request.
---@param code string The code to look for.
---@return boolean found True if the code was given.
function M.has(ask, code) return code_data.has(ask, code) end

--- Looks up a code, such as a voucher. The code may be declared in the policy or stored with `codes.set`.
---@param tx Tx The transaction.
---@param code string The code.
---@return Code|nil code The code, or nil if it does not exist.
function M.get(tx, code) return code_data.describe(tx, code_data.normalize(code)) end

--- Counts the tickets for one event that a code with uses per ticket has paid for, including those on resale.
---@param tx Tx The transaction.
---@param code string The code.
---@param event string The event's ID. The event may have been removed.
---@return integer count The number of tickets.
function M.used_at(tx, code, event) return code_data.used(tx, code_data.normalize(code), event) end

--- Stores a code, or replaces its definition. Orders that already use the code keep their terms, and still count toward
--- the code's usage limits. The function rejects the request if the definition is invalid, or if the policy itself
--- declares the code. It also rejects the request if no event accepts codes, which is the case when no price list
--- exists and the policy has no `codes` field.
---@param tx Tx The transaction.
---@param code string The code, up to 40 bytes.
---@param spec CodeSpec Its definition.
---@return Code code The stored code.
function M.set(tx, code, spec) return code_data.set(tx, code, spec) end

--- Deletes a stored code, so that it is no longer accepted. Orders that already use the code are not changed.
---@param tx Tx The transaction.
---@param code string The code.
---@return boolean removed False if no such code was stored.
function M.remove(tx, code) return code_data.remove(tx, code) end

return M
