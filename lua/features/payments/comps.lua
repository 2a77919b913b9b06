--- Works out which parts of an order were free. A payment with the method `comp` is no money: it belongs to the tickets
--- and items whose balance it has settled, and must leave the order with them.
---
--- Nothing is stored for this. The module replays the order's ledger instead.
local collections = require "base.collections"
local holders = require "features.payments.holders"
local matching = require "features.payments.comp_matching"
local money = require "usher.money"
local seats = require "features.payments.comp_seats"
local undos = require "features.payments.comp_undos"

local M = {}

local LINES_MAX = 20000 -- A longer bill would use up the request's instructions.

--- Requests may share a millisecond, but each records its refunds after its sales.
local function begins_request(entry, last)
    return entry.recorded_at ~= last.recorded_at or entry.kind == "sale" and last.kind:find "^refund"
end

--- Returns the lines of a bill by their entry, or nil if the bill is a quote or is too long.
local function lines_by_entry(tx, id)
    local by_entry, lines, more = {}, tx:bill(id, { limit = LINES_MAX })
    if more or not (lines[1] and lines[1].entry) then return nil end
    for _, line in ipairs(lines) do by_entry[line.entry] = collections.append(by_entry[line.entry] or {}, { line }) end
    return by_entry
end

--- Returns the order that a split has made this one from, and the entry of that split.
local function origin_of(entries)
    local first = entries[2]
    if first and first.kind == "transfer_in" then return first.other_order, first.entry end
end

--- Returns whether an entry of an undo or a split adds a further payment to that of `earlier`. They are matched
--- together, or the first would also cover what the other is for.
local function pays_along(entry, earlier)
    return entry and entry.recorded_at == earlier.recorded_at and entry.paid > earlier.paid
        and (entry.kind ~= "payment" or entry.undoes ~= nil)
end

--- Returns the entries before `before` that change the bill or move money, and were not undone. The second result says
--- by each payment's entry whether it is a comp.
local function history(entries, lines, before)
    local earlier, is_comp, paid = {}, {}, 0
    for _, entry in ipairs(entries) do
        if entry.entry >= before then break end
        if entry.paid > paid then is_comp[entry.payment or entry.entry] = entry.method == "comp" end
        earlier[#earlier + 1], paid = (entry.kind ~= "sale" or lines[entry.entry]) and entry or nil, entry.paid
    end
    return undos.without_undone(earlier, lines, is_comp), is_comp
end

---@param before number The first entry to leave out.
---@return CompMatching?, SeatNumbers?
local function replay(tx, id, ledger, before)
    local lines = lines_by_entry(tx, id)
    if not lines then return nil end
    local entries, is_comp = history(ledger, lines, before)
    local state, last = matching.new(), { paid = 0 }
    local origin, split = origin_of(ledger)
    local source, numbers, recent
    if split and split < before then source, numbers = replay(tx, origin, tx:ledger(origin), split) end
    numbers = seats.new(numbers)
    for i, entry in ipairs(entries) do
        local own = seats.number(numbers, lines[entry.entry] or {})
        if begins_request(entry, last) then matching.let_time_pass(state) end
        for key, part in pairs(source and entry.entry == split and source.parts or {}) do
            if state.parts[key] then state.parts[key].former = part.former end
        end
        if own[1] then matching.apply_lines(state, own, entry.entry) end
        if entry.kind == "sale" and not own[1] then matching.move(state) end
        local payment, change = entry.payment or entry.entry, entry.paid - last.paid
        if change > 0 then matching.pay(state, payment, change, is_comp[payment]) end
        if change < 0 then matching.withdraw(state, entry, -change, is_comp[payment]) end
        local follows_sale = last.kind == "sale" and last.recorded_at == entry.recorded_at and not own[1]
        recent = recent or follows_sale and last.entry or entry.entry
        local pays_sale = change > 0 and (recent < entry.entry or own[1])
        if not (pays_sale and pays_along(entries[i + 1], entry)) then
            matching.settle(state, recent)
            recent = nil
        end
        last = entry
    end
    if before == math.huge and last.recorded_at ~= tx.now then matching.let_time_pass(state) end
    return state, numbers
end

--- Returns whether the order has had a debt since its last payment, or a chargeback, which can overdraw a payment.
local function has_owed(entries)
    local sold, owes = 0, false
    for _, entry in ipairs(entries) do
        if entry.chargeback then return true end
        sold = sold + entry.sold
        owes = sold > entry.paid or owes and entry.kind ~= "payment"
    end
    return owes
end

--- Returns how much of an order's `comp` payments has lost what it was given for.
---@param tx Tx
---@param id string The order's ID. It may have been deleted.
---@return integer
function M.unused(tx, id)
    local entries, live = tx:ledger(id) --[[@as table[] ]], tx:order(id)
    local comp = money.paid_by(entries, "comp")
    if comp <= 0 then return 0 end
    local paid = entries[#entries].paid
    local surplus = math.max(-(live and live.balance or holders.balance_of_deleted(entries)), 0)
    if live and live.status == "held" then -- Its bill has no history, so a comp counts for anything but gift cards.
        local rest = live.price
        for _, item in ipairs(live.items) do rest = rest - (item.gift_card and item.total or 0) end
        return math.min(surplus, math.max(comp - rest, 0))
    end
    local state = (comp ~= paid or has_owed(entries)) and replay(tx, id, entries, math.huge)
    if not state then return math.min(surplus, comp) end
    return math.min((matching.comps(state)), comp)
end

--- Returns how much of a booking's `comp` payments covers something other than gift cards.
---@param tx Tx
---@param id string
---@param entries table[] Its ledger.
---@return integer
function M.beside_cards(tx, id, entries)
    local state = money.paid_by(entries, "comp") > 0 and replay(tx, id, entries, math.huge)
    return state and select(2, matching.comps(state)) or 0
end

return M
