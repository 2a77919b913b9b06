--- Reads the record that each held or booked order has of its codes. It has each code's terms as they were when the
--- code was applied. The keys are:
---   \1code-uses:ORDER        the order's list of CodeUse
---   \1code-parts:CODE\1ORDER  after ORDER was split, how many orders share its one use of CODE (one if absent)
---   \1code-reserved:ORDER\1NAME  the CodeUse list of a cancelled ticket that has a deposit (payments/deposits.lua)
local code_data = require "features.codes.code_data"
local price_lists = require "features.price_data.price_lists"
local stored = require "features.code_uses.stored"
local ticket_prices = require "engine.ticket_prices"

local M = {}

local USES = stored.uses.prefix
local TEXT_BYTES_MAX, SUFFIX = 60, " (code)"

--- The record of one voucher, pass, gift card or access code that an order uses.
---@class CodeUse
---@field code string The code in its normal form.
---@field kind string The kind of code.
---@field per? "order"|"ticket" What counts as one use. It is nil for a gift card, which the ledger accounts for.
---@field text? string The name of the discount.
---@field amount? integer The discount. After a split, it is this order's share of a discount per order.
---@field percent? number The discount as a percentage.
---@field purchase? string For a per-order code, the ID of the order that first used it. Split orders share this use.
---@field tickets? table<string, integer> For uses per ticket, the number of tickets at each event.
---@field bought? { order: string, item: string, number?: integer } What has bought the code, unless it is a gift card.
---@field was_withdrawn? boolean In the result of `for_restore`, the code had been withdrawn already.
---@field was_exceeded? boolean There, its limit had been lowered below its uses.

--- Returns whether the order exists and is held or booked.
function M.is_live(order)
    local status = order and order.status
    return status == "held" or status == "booked"
end

--- Returns the codes that an order uses. The list is empty unless the order is held or booked.
---@return CodeUse[]
function M.uses_of(tx, order) return M.is_live(order) and tx:get(USES .. order.id) or {} end

--- Returns the entry for the voucher or other code `name` in an order's list of used codes, or nil.
function M.find_use(uses, name)
    for _, use in ipairs(uses) do
        if use.code == name then return use end
    end
end

function M.sum(counts)
    local total = 0
    for _, count in pairs(counts or {}) do total = total + count end
    return total
end

--- Returns the number of tickets at each event at which codes work.
function M.counted_tickets(tx, places)
    local out, works_everywhere = {}, code_data.declared(tx) ~= nil
    for _, place in ipairs(places) do
        local event = place.event
        if works_everywhere or event.ruleset == price_lists.RULESET then
            out[event.id] = (out[event.id] or 0) + place.count
        end
    end
    return out
end

--- Returns the number of tickets at each event for which a live order uses a code. That follows the bill: a ticket
--- that staff have given away does not count. Neither does one of which a percentage takes nothing off, or one that
--- has lost its discount in a move.
---@param tx Tx
---@param order Order
---@param use CodeUse
---@return table<string, integer>
function M.used_tickets(tx, order, use)
    local terms, position, places = tx:terms(order), 0, {}
    local function is_used(shares)
        for k = 1, use.text and #shares or 0, 2 do
            local charge = terms.charges[shares[k]]
            if charge.source == "code" and M.has_text(use, charge.text) then
                return not use.percent or shares[k + 1] ~= 0
            end
        end
        return not use.text
    end
    for _, place in ipairs(order.seats) do
        local count = 0
        for _ = 1, place.count do
            position = position + 1
            if not ticket_prices.is_free(terms, position) and is_used(terms.tickets[position].shares) then
                count = count + 1
            end
        end
        places[#places + 1] = count > 0 and { event = place.event, count = count } or nil
    end
    return M.counted_tickets(tx, places)
end

--- Returns the text that a code's discount has if a fee or a tax has the code's own, because texts identify charges.
---@param text string
---@return string
function M.distinct_text(text)
    local room = TEXT_BYTES_MAX - #SUFFIX
    return (#text > room and text:sub(1, utf8.offset(text, 0, room + 1) - 1) or text) .. SUFFIX
end

--- Returns whether a discount with the source "code" belongs to `use`.
---@param use CodeUse
---@param text string
---@return boolean
function M.has_text(use, text) return use.text ~= nil and (text == use.text or text == M.distinct_text(use.text)) end

--- Returns how much the voucher or pass in `use` lowers the order's price. Its lines on the bill have negative totals.
function M.discount_of(order, use)
    local amounts = {}
    for _, line in ipairs(use.text and order.lines or {}) do
        if line.text and line.total < 0 then amounts[line.text] = (amounts[line.text] or 0) - line.total end
    end
    return use.text and (amounts[M.distinct_text(use.text)] or amounts[use.text]) or 0
end

function M.filter(list, keep)
    local out = {}
    for _, one in ipairs(list) do
        if keep(one) then out[#out + 1] = one end
    end
    return out
end

--- Returns whether a code is a promotion code of a price list whose codes cannot be combined.
function M.is_exclusive(tx, use)
    local code = use.kind == "voucher" and code_data.find(tx, use.code)
    local list = code and code.price_list and price_lists.get(tx, code.price_list)
    return list and not list.stack_codes
end

return M
