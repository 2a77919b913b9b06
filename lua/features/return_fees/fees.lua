--- Applies the policy's `return_fee` to the booked tickets that an order gives up. Every cancellation, move and swap
--- comes here through src/policy/tx/orders/money/return_fees.c, which adds the resulting lines to the bill.
--- docs/internals/orders.md explains why no detour is cheaper.
local asks = require "engine.asks"
local policy = require "engine.policy"
local rule_runner = require "engine.rule_runner"

local M = {}

local FIELD, TEXT_BYTES_MAX = "return_terms", 60
local RULE = { name = "return_fee" } -- What rejections and the audit trail call the terms.
local TEXTS = { cancel = "Cancellation fee", move = "Change fee", difference = "Non-refundable difference" }

--- What one ticket of an order costs.
---@class TicketAmounts
---@field listed integer Its price before all charges.
---@field refundable integer Its price with the charges that a cancellation refunds.
---@field kept integer Its other charges.
---@field is_free boolean Whether staff have given it away, so that it can have no fee.

---@class ReturnNative
---@field amounts fun(order: Order): TicketAmounts[]
---@field try_cancel fun(order: Order, seats: table[]): integer

---@class ReturnFee
---@field position integer
---@field amount integer
---@field text string

---@class ReturnedTicket: TicketAmounts
---@field position integer
---@field place Place The entry of `order.seats` that has it.
---@field answers? table
---@field value integer What cancelling it would refund without a fee.
---@field least integer The lowest fee for cancelling it, which a move has left.
---@field sold_at? integer Only if the ticket was not sold at the order's `booked_at`.

---@return ReturnedTicket[]
local function list_tickets(tx, order, native)
    local tickets, position = native.amounts(order), 0 ---@type any[], integer
    local rows, answers = tx:order_field(order, FIELD) or {}, order.ticket_answers or {}
    for _, place in ipairs(order.seats) do
        for _ = 1, place.count do
            position = position + 1
            local ticket, row = tickets[position], rows[position] or {}
            ticket.position, ticket.place, ticket.answers = position, place, answers[position] or nil
            ticket.value, ticket.least, ticket.sold_at = ticket.refundable, row.least or 0, row.sold_at
        end
    end
    return tickets
end

local function each_ticket(places)
    local list = {}
    for _, place in ipairs(places) do
        for _ = 1, place.count do list[#list + 1] = place end
    end
    return list
end

local function sum(tickets, key)
    local total = 0
    for _, ticket in ipairs(tickets) do total = total + ticket[key] end
    return total
end

--- Sets the `value` of tickets that leave together. It differs from their shares if a voucher or a fee per order stays
--- with other tickets, or if those lose a group discount.
local function find_values(order, native, tickets)
    local seats, weight = {}, sum(tickets, "refundable")
    if weight == 0 then return end
    for i, ticket in ipairs(tickets) do
        local place = ticket.place
        seats[i] = { seat = place.seat, area = place.area, type = place.type, ticket = ticket.position }
    end
    local change = math.max(native.try_cancel(order, seats), 0) - weight
    for _, ticket in ipairs(tickets) do
        local share = ticket.refundable > 0 and math.floor(change * (ticket.refundable / weight)) or 0
        ticket.value = math.max(ticket.refundable + share, 0)
        change, weight = change - share, weight - ticket.refundable
    end
end

-- ---- Asking the policy ----

--- Returns a place of one ticket, with the members in `own`.
local function single(place, own)
    own.seat, own.area, own.event, own.type, own.count = place.seat, place.area, place.event, place.type, 1
    return setmetatable(own, { __index = function(_, key)
        if key ~= "to" and key ~= "answers" then return place[key] end
    end })
end

local function terms_of(tx, ticket) return tx:settings(ticket.place.event).return_fee end

local function misuse(terms, text, ...)
    error(("return_fee (%s) %s"):format(rule_runner.where(terms), text:format(...)), 0)
end

--- Returns the highest fee. A ticket whose leaving costs the others a discount can still bear its own price.
local function most_of(ticket) return math.max(ticket.value, math.min(ticket.refundable, ticket.listed)) end

--- The policy's answer for one ticket. A rejected one costs all that it would refund.
---@alias ReturnVerdict { fee: integer, text: string, ends_at?: integer, rejection?: table }

---@param to? Place The new place, for a move.
---@return ReturnVerdict
local function ask_policy(tx, order, ticket, to)
    local terms, verb = terms_of(tx, ticket), to and "move" or "cancel"
    local verdict = { fee = 0, text = TEXTS[verb] }
    if terms then
        local place = single(ticket.place, { price = ticket.value, answers = ticket.answers, to = to,
            sold_at = ticket.sold_at or order.booked_at })
        local ask = asks.complete(tx, { verb = verb, command = rule_runner.notes().command, order = order,
            customer = order.customer, metadata = order.metadata, after = "booked", event = place.event,
            leaves = { place }, gains = { to } })
        rule_runner.begin_rule(RULE.name)
        local ok, result, text, ends_at = rule_runner.protected_call(rule_runner.as_rule, terms, tx, ask, place)
        if not ok and type(result) ~= "table" then error(result, 0) end
        if not ok then return { fee = ticket.value, text = verdict.text, rejection = result } end
        local fee = type(result) == "number" and math.tointeger(result)
        if not fee or fee < 0 then
            misuse(terms, "returned %s; return a whole amount of 0 or more, or reject with deny", tostring(result))
        end
        local is_valid = type(text) == "string" and text ~= "" and #text <= TEXT_BYTES_MAX and utf8.len(text)
        if text ~= nil and not is_valid then
            misuse(terms, "returned a name for the fee that is not a text of 1 to %d bytes", TEXT_BYTES_MAX)
        end
        if ends_at ~= nil and math.type(ends_at) ~= "integer" then
            misuse(terms, "returned %s as the end of the fee; return a time in milliseconds", tostring(ends_at))
        end
        verdict.fee, verdict.text, verdict.ends_at = fee, text or verdict.text, ends_at
    end
    if not to then verdict.fee = math.max(verdict.fee, ticket.least) end
    verdict.fee = math.min(verdict.fee, most_of(ticket))
    return verdict
end

local function rejection_of(tx, ticket, verdict)
    local out = { rule = RULE.name, code = "DENIED", seat = ticket.place.label, policy = tx.policy.version }
    for key, value in pairs(verdict.rejection) do out[key] = value end
    return out
end

--- Returns whether a manager has overridden the terms. Otherwise raises the verdict's rejection, if it has one.
local function is_overridden(tx, ticket, verdict)
    if verdict.fee == 0 and not verdict.rejection then return false end
    if rule_runner.skips(tx, RULE) then return true end
    if verdict.rejection then error(rejection_of(tx, ticket, verdict), 0) end
    return false
end

-- ---- Cancellations ----

--- Returns the fees for cancelling the tickets at `positions`, or rejects that.
---@param tx Tx
---@param order Order
---@param native ReturnNative
---@param positions integer[]
---@return ReturnFee[]
function M.cancel(tx, order, native, positions)
    local all, leaving, fees = list_tickets(tx, order, native), {}, {}
    for i, position in ipairs(positions) do leaving[i] = all[position] end
    find_values(order, native, leaving)
    for _, ticket in ipairs(leaving) do
        local verdict = ask_policy(tx, order, ticket)
        if not is_overridden(tx, ticket, verdict) and verdict.fee > 0 and not ticket.is_free then
            fees[#fees + 1] = { position = ticket.position, amount = verdict.fee, text = verdict.text }
        end
    end
    return fees
end

--- Implements tx:return_fees.
---@param tx Tx
---@param order Order
---@param native ReturnNative
---@param to? Place[]
---@return (ReturnQuote|false)[]
function M.quote(tx, order, native, to)
    local tickets, targets, quotes = list_tickets(tx, order, native), each_ticket(to or {}), {}
    if to and #targets ~= #tickets then
        policy.deny { code = "BADARG", message = "tx:return_fees needs one new place for each ticket" }
    end
    for i, ticket in ipairs(tickets) do
        local target = to and single(targets[i], { price = ticket.value })
        local verdict = ask_policy(tx, order, ticket, target)
        if verdict.rejection then
            quotes[i] = { rejection = rejection_of(tx, ticket, verdict) }
        elseif terms_of(tx, ticket) or verdict.fee > 0 then
            quotes[i] = { fee = verdict.fee, ends_at = verdict.ends_at }
        else
            quotes[i] = false
        end
    end
    return quotes
end

-- ---- Moves ----

--- A ticket that a move gives up.
---@class MovedTicket
---@field old ReturnedTicket
---@field position? integer Where it is afterwards, unless the move drops it.
---@field cancelling? ReturnVerdict What cancelling it would cost. An exempt ticket has none.
---@field moving? ReturnVerdict

--- How the terms bind a move. A free one costs nothing, but makes cancelling no cheaper. The venue's own is exempt.
---@alias ReturnBinding "charged"|"free"|"exempt"

---@class ReturnMove
---@field tx Tx
---@field order Order
---@field native ReturnNative
---@field old ReturnedTicket[]
---@field after Place[] The place of each new ticket.
---@field origins (integer|false)[] The old position of each new ticket.
---@field leaving MovedTicket[]
---@field binding ReturnBinding
local Move = {}
Move.__index = Move

local function is_same_ticket(a, b)
    return a.event == b.event and a.label == b.label and a.type == b.type
end

---@param tx Tx
---@param order Order
---@param native ReturnNative
---@param after Place[]
---@param origins (integer|false)[]
---@param binding ReturnBinding
---@return ReturnMove
function M.begin_move(tx, order, native, after, origins, binding)
    local old, places, new_position = list_tickets(tx, order, native), each_ticket(after), {}
    for position, origin in ipairs(origins) do
        if origin then new_position[origin] = position end
    end
    local leaving, tickets = {}, {}
    for _, ticket in ipairs(binding == "charged" and old or {}) do
        local position = new_position[ticket.position]
        if not (position and is_same_ticket(ticket.place, places[position])) then
            leaving[#leaving + 1], tickets[#tickets + 1] = { old = ticket, position = position }, ticket
        end
    end
    find_values(order, native, tickets)
    return setmetatable({ tx = tx, order = order, native = native, old = old, after = places, origins = origins,
        leaving = leaving, binding = binding }, Move)
end

--- Takes over the sequence in which the order has stored its new tickets. A swap chooses its own.
function Move:follow_sequence(new)
    local function key_of(place) return place.event.id .. ":" .. place.label end
    local positions, actual, origins = {}, {}, {}
    for i = #new, 1, -1 do
        local key = key_of(new[i].place)
        positions[key] = positions[key] or {}
        table.insert(positions[key], i)
    end
    for i, place in ipairs(self.after) do
        actual[i] = table.remove(positions[key_of(place)])
        origins[actual[i]] = self.origins[i]
    end
    for _, moved in ipairs(self.leaving) do moved.position = actual[moved.position] end
    self.origins = origins
end

--- Asks the policy about each ticket that has left, or rejects the move.
function Move:judge()
    local tx, order = self.tx, self.order
    local new = list_tickets(tx, order, self.native)
    self:follow_sequence(new)
    for _, moved in ipairs(self.leaving) do
        local target = new[moved.position]
        local cancelling = ask_policy(tx, order, moved.old)
        local moving = target and ask_policy(tx, order, moved.old, single(target.place, { price = target.refundable }))
        local is_cheaper = target and target.refundable < cancelling.fee
        local is_exempt = is_overridden(tx, moved.old, moving or cancelling)
            or is_cheaper and rule_runner.skips(tx, RULE)
        if not is_exempt then moved.cancelling, moved.moving = cancelling, moving end
    end
end

--- Returns, for each ticket that has left, by how much the move lowers its price beyond what cancelling would refund.
---@return { moved: MovedTicket, amount: integer }[]
function Move:excess(new)
    local list = {}
    for _, moved in ipairs(self.leaving) do
        local old, cancelling, amount = moved.old, moved.cancelling, 0
        if cancelling and moved.position then
            local fall = old.refundable - new[moved.position].refundable
            local refund = math.max(math.min(old.value, old.refundable) - cancelling.fee, 0)
            amount = fall - refund - moved.moving.fee
        end
        list[#list + 1] = amount > 0 and { moved = moved, amount = amount } or nil
    end
    return list
end

--- Returns whether a change that costs no fee may still lower a ticket's fee for cancelling: a free move to another
--- date, or a group discount that added tickets bring. A smaller share of a fee per order does not count.
local function may_lower_fee(old, new)
    if old.place.event ~= new.place.event then return true end
    return math.min(new.listed, new.refundable) < math.min(old.listed, old.refundable)
end

--- Returns the rows of the order's field after the move.
---@param new ReturnedTicket[]
function Move:rows(new)
    local rows, judged = {}, {}
    local added = { least = 0, sold_at = self.binding == "charged" and self.tx.now or nil }
    for _, moved in ipairs(self.leaving) do judged[moved.old] = moved end
    for position, origin in ipairs(self.origins) do
        local old = self.old[origin] or added
        local moved, least = judged[old], old.least
        if moved then
            if moved.cancelling then least = moved.cancelling.fee end
        elseif origin and self.binding ~= "exempt" and may_lower_fee(old, new[position]) then
            least = ask_policy(self.tx, self.order, old).fee
        end
        rows[position] = { least = least, sold_at = old.sold_at }
    end
    return rows
end

local function save_rows(tx, order, rows)
    for position, row in ipairs(rows) do
        if row.least == 0 and not row.sold_at then rows[position] = false end
    end
    tx:set_order_field(order, FIELD, rows)
end

--- Returns the position of a ticket that can carry a fee, which is `wanted` if possible.
local function bearer(new, wanted)
    if new[wanted] and not new[wanted].is_free then return wanted end
    for _, ticket in ipairs(new) do
        if not ticket.is_free then return ticket.position end
    end
    policy.deny { code = "CONFLICT", rule = RULE.name, message = "the order would have no ticket to carry the fee",
        hint = "cancel the tickets that it gives up" }
end

--- Stores what cancelling the moved tickets will cost at least, and returns the fees of the move.
---@return ReturnFee[]
function Move:finish()
    local tx, order, fees = self.tx, self.order, {}
    if order.status ~= "booked" then return fees end
    local new = list_tickets(tx, order, self.native)
    local function add(position, text, amount)
        if amount == 0 then return end
        fees[#fees + 1] = { position = bearer(new, position), amount = amount, text = text }
    end
    -- A move gives back the charges that a cancellation of the dropped tickets would keep.
    local returned = math.max(sum(self.old, "kept") - sum(new, "kept"), 0)
    for _, moved in ipairs(self.leaving) do
        if moved.moving then
            add(moved.position, moved.moving.text, moved.moving.fee)
        elseif moved.cancelling then
            local kept = math.min(moved.old.kept, returned)
            returned = returned - kept
            add(nil, moved.cancelling.text, moved.cancelling.fee + kept)
        end
    end
    if #new ~= #self.origins then return fees end -- A hook has changed the tickets again, which was judged on its own.
    local rows = self:rows(new)
    -- Only money that would go back is withheld. What pays for other tickets of the order raises their lowest fees.
    local refund = math.max(sum(self.old, "refundable") - sum(new, "refundable"), 0)
    local spent = 0
    for _, excess in ipairs(self:excess(new)) do
        local amount = math.min(excess.amount, refund)
        refund, spent = refund - amount, spent + excess.amount - amount
        add(excess.moved.position, TEXTS.difference, amount)
    end
    for position, origin in ipairs(self.origins) do
        local rise = new[position].refundable - (origin and self.old[origin].refundable or 0)
        local amount = math.min(math.max(rise, 0), spent)
        rows[position].least, spent = rows[position].least + amount, spent - amount
    end
    save_rows(tx, order, rows)
    return fees
end

-- ---- Saved terms ----

--- Adds to the result of tx:terms what the tickets at `positions` must keep if they come back, as from a resale.
---@param tx Tx
---@param order Order
---@param positions integer[]
---@param terms Terms
function M.save(tx, order, _, positions, terms)
    local rows = tx:order_field(order, FIELD) or {}
    for i, position in ipairs(positions) do
        local row = rows[position] or {}
        terms.tickets[i].return_terms = { least = row.least or 0, sold_at = row.sold_at or order.booked_at }
    end
end

--- Stores that for a new order.
---@param tx Tx
---@param order Order
---@param terms Terms
function M.restore(tx, order, _, terms)
    local rows = {}
    for position, ticket in ipairs(terms.tickets) do rows[position] = ticket.return_terms end
    tx:set_order_field(order, FIELD, rows)
end

return M
