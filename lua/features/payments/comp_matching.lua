--- Matches an order's payments with the open charges of its bill: those that came with a payment, then the oldest, and
--- gift cards last. A credit releases what has covered its part, newest payment first. comps.lua feeds it the ledger.
local collections = require "base.collections"
local line_sources = require "base.line_sources"

local M = {}

--- An amount that comes from one payment.
---@class CompFunds
---@field amount integer
---@field is_comp boolean
---@field payment integer The payment's entry.
---@field since? integer Loose funds may cover what this entry or a later one charges. It is 0 for a new payment.
---@field is_spare? boolean A lower total has released them, so they may also cover older debts, except for gift cards.
---@field class? string The class of the part that has released them.
---@field part? BillPart The part that they cover.

--- A ticket with its discounts and refundable fees, a kind of item, or a fee that a cancellation keeps.
---@class BillPart
---@field class string Funds stay in their class if they can, so that a kept fee is covered as the fee was.
---@field event? string
---@field is_kept? boolean
---@field neighbors BillPart[] Those with the same event and seat: a ticket, and its other fees.
---@field due integer
---@field charged integer The last entry that has raised `due`.
---@field newly_due integer What is still open of that raise. The places of a standing area share one part.
---@field funds CompFunds[] Oldest payment first.
---@field former CompFunds[] What it has last released. After an undo or a split, it gets the same kinds again.
---@field position integer

---@class CompMatching
---@field parts table<string, BillPart>
---@field by_place table<string, BillPart[]>
---@field list BillPart[] In the order of the bill.
---@field debts BillPart[] Those with something due.
---@field loose CompFunds[] The funds that cover nothing.
---@field billed integer The last entry that has changed the bill.
---@field sale? integer The last entry of this request that has added a ticket or an item.
---@field paying table<integer, table<boolean, true>> The `sales` of `cover_where`, since the last `end_sales`.

local CARD = "\ncard" -- No line of a bill has this text.

---@return CompMatching
function M.new() return { parts = {}, by_place = {}, list = {}, debts = {}, loose = {}, billed = 0, paying = {} } end

local function take(funds, most)
    local amount = math.min(funds.amount, most)
    funds.amount = funds.amount - amount
    return amount
end

---@param state CompMatching
---@return BillPart
local function part_of(state, line)
    local class = line.liability and CARD or (line.kept or not line.refundable) and line.text or ""
    local card_price = line.liability and line.count ~= 0 and line.gross // line.count or 0
    local key = ("%s\1%s\1%s\1%s\1%s\1%s"):format(line.event, line.seat, line.type, line.item, class,
        line.kept or card_price)
    if not state.parts[key] then
        local place = line.seat and ("%s\1%s"):format(line.event, line.seat) or key
        state.by_place[place] = state.by_place[place] or {}
        state.parts[key] = { class = class, event = line.event, is_kept = line.kept, due = 0, newly_due = 0,
            charged = 0, funds = {}, former = {}, position = #state.list + 1, neighbors = state.by_place[place] }
        table.insert(state.by_place[place], state.parts[key])
        table.insert(state.list, state.parts[key])
    end
    return state.parts[key]
end

local function charge(state, part, amount, entry)
    if part.due == 0 then table.insert(state.debts, part) end
    part.newly_due = (part.charged >= entry and part.newly_due or 0) + amount
    part.due, part.charged = part.due + amount, entry
end

local function loosen(state, new)
    for _, funds in ipairs(state.loose) do
        if funds.payment == new.payment and funds.is_comp == new.is_comp and funds.since == new.since
            and funds.class == new.class and funds.is_spare == new.is_spare then
            funds.amount = funds.amount + new.amount
            return
        end
    end
    table.insert(state.loose, new)
end

local function by_payment(a, b)
    if a.payment ~= b.payment then return a.payment < b.payment end
    return a.since < b.since or a.since == b.since and (a.class or "") < (b.class or "")
end

--- Lowers a part's debt, and then releases its funds. Returns the amount by which the credit exceeds both.
---@param is_spread? boolean A discount is for several standing places, so all funds give their share.
local function credit(state, part, amount, entry, is_given_up, is_spread)
    local unpaid, rest = math.min(part.due, amount), 0
    part.due, part.former, amount = part.due - unpaid, {}, amount - unpaid
    for _, funds in ipairs(part.funds) do rest = rest + funds.amount end
    for i = #part.funds, 1, -1 do
        local funds = part.funds[i]
        local share = is_spread and rest > 0 and math.min(math.ceil(amount * (funds.amount / rest)), amount)
        rest = rest - funds.amount
        local freed = take(funds, share or amount)
        if freed > 0 then
            table.insert(part.former, 1, { amount = freed, is_comp = funds.is_comp, payment = funds.payment })
            loosen(state, { amount = freed, is_comp = funds.is_comp, payment = funds.payment, since = entry,
                class = part.class, is_spare = not is_given_up })
        end
        amount = amount - freed
        if funds.amount == 0 then table.remove(part.funds, i) end
        if amount == 0 then break end
    end
    return amount
end

local function cover(part, funds, most, payment)
    local amount = take(funds, math.min(most, part.due))
    if amount == 0 then return 0 end
    local used = { amount = amount, is_comp = funds.is_comp, payment = payment, part = part }
    local place = #part.funds + 1
    while place > 1 and part.funds[place - 1].payment > payment do place = place - 1 end
    table.insert(part.funds, place, used)
    part.due, part.newly_due = part.due - amount, math.max(part.newly_due - amount, 0)
    return amount
end

local function cover_as_before(state, part)
    if part.charged < state.billed then return end -- These funds have come with another change.
    for _, former in ipairs(part.former) do
        for _, funds in ipairs(state.loose) do
            local is_its_turn = not part.is_kept or funds.since == 0 -- Otherwise the fee is kept for other tickets.
            if is_its_turn and funds.is_comp == former.is_comp then
                local most = math.min(former.amount, part.newly_due)
                former.amount = former.amount - cover(part, funds, most, former.payment)
            end
        end
    end
end

---@param debt "due"|"newly_due"
---@param sales? table<integer, table<boolean, true>> Receives, by the entry of a charge, the `is_comp` of the new
--- payments that cover it.
local function cover_where(state, debt, may_cover, sales)
    for _, funds in ipairs(state.loose) do
        for _, part in ipairs(state.debts) do
            if funds.amount == 0 then break end
            if part.due > 0 and may_cover(funds, part) then
                cover(part, funds, part[debt], funds.payment)
                if sales and funds.since == 0 then
                    sales[part.charged] = sales[part.charged] or {}
                    sales[part.charged][funds.is_comp] = true
                end
            end
        end
    end
end

local function is_exchanged(funds, part)
    return funds.since > 0 and (part.charged == funds.since or part.charged == math.maxinteger)
end

--- What a cancellation keeps of a fee, or its undo charges again, may have an entry of its own.
local function is_in_class(funds, part)
    return funds.class == part.class and (is_exchanged(funds, part) or part.class ~= "" and part.charged >= funds.since)
end

local function is_released_money(funds) return funds.since > 0 and not funds.is_comp end
local function is_available(funds, part) return funds.since == 0 or funds.is_spare and part.class ~= CARD end

--- A ticket's other fees come before it, because a cancellation would keep them out of the first money.
local function by_position(a, b)
    if (a.class == CARD) ~= (b.class == CARD) then return b.class == CARD end
    if a.neighbors ~= b.neighbors then return a.neighbors[1].position < b.neighbors[1].position end
    if (a.class == "") ~= (b.class == "") then return b.class == "" end
    return a.position < b.position
end

local function with_any(list, field)
    local left = {}
    for _, one in ipairs(list) do left[#left + 1] = one[field] > 0 and one or nil end
    return left
end

--- Makes one part of what a sale has charged, apart from gift cards, if its payments are partial or of both kinds.
--- Nobody has then said which ticket a payment is for.
local function join_if_shared(state, sale, kinds)
    local members, is_member, is_shared = {}, {}, kinds[true] and kinds[false]
    for _, part in ipairs(state.list) do
        if part.charged == sale and part.class ~= CARD and (part.due > 0 or part.funds[1]) then
            members[#members + 1], is_member[part], is_shared = part, true, is_shared or part.due > 0
        end
    end
    table.sort(members, by_position)
    local joined = is_shared and table.remove(members, 1)
    if not (joined and members[1]) then return end
    state.debts = with_any(state.debts, "due")
    if joined.due == 0 then table.insert(state.debts, joined) end
    for _, part in ipairs(members) do
        for _, funds in ipairs(part.funds) do funds.part = joined end
        collections.append(joined.funds, part.funds)
        joined.due, part.due, part.funds = joined.due + part.due, 0, {}
    end
    joined.class = ""
    table.sort(joined.funds, function(a, b) return a.payment < b.payment end)
    for key, part in pairs(state.parts) do state.parts[key] = is_member[part] and joined or part end
end

--- Call it before anything but a further payment or a discount, which may complete what a request pays for a sale.
local function end_sales(state)
    for sale, kinds in pairs(state.paying) do join_if_shared(state, sale, kinds) end
    state.paying = {}
end

--- Sorts the loose funds and the debts. Returns whether there are both.
local function prepare(state)
    state.loose, state.debts = with_any(state.loose, "amount"), with_any(state.debts, "due")
    if not (state.loose[1] and state.debts[1]) then return false end
    table.sort(state.loose, by_payment)
    table.sort(state.debts, by_position)
    return true
end

--- Covers the debts with the loose funds. Money that a cancellation has released pays older debts too, but is matched
--- with them only before other funds are, or before a new sale, so that an undo finds it again.
---@param state CompMatching
---@param recent number The first entry whose charges have come with the new payment.
function M.settle(state, recent)
    if not prepare(state) then return end
    for _, part in ipairs(state.debts) do cover_as_before(state, part) end
    cover_where(state, "newly_due", is_in_class)
    cover_where(state, "newly_due", is_exchanged)
    local sales, has_available = state.paying, false
    for _, funds in ipairs(state.loose) do
        has_available = has_available or funds.amount > 0 and (funds.since == 0 or funds.is_spare == true)
    end
    cover_where(state, "due", function(funds, part)
        return funds.since == 0 and part.charged >= recent and part.class ~= CARD
    end, sales)
    if has_available then
        cover_where(state, "due", is_released_money)
        cover_where(state, "due", is_available, sales)
    end
end

--- A discount that a ticket has earned, unlike a total that staff have lowered, is not meant for older debts.
--- A plugin adds it in an entry of its own, right after the sale that has earned it.
local function is_ticket_discount(line)
    return line.kind == "discount" and line.gross < 0 and line.seat and not line_sources.is_from_staff(line)
end

--- Charges and credits the bill's lines of one ledger entry.
---@param state CompMatching
---@param lines table[]
---@param entry integer
function M.apply_lines(state, lines, entry)
    local changed, sums, tickets, is_spread, since, excess = {}, {}, {}, {}, entry, 0
    local adds, takes_ticket, is_sale, is_given_up = false, false, false, false
    for _, line in ipairs(lines) do
        if not is_ticket_discount(line) then end_sales(state) end
    end
    state.billed = entry
    for _, line in ipairs(lines) do
        local part = part_of(state, line)
        if not sums[part] then changed[#changed + 1] = part end
        sums[part] = (sums[part] or 0) + line.gross
        is_given_up = is_given_up or line.count < 0 or line.kept or is_ticket_discount(line)
        is_spread[part] = is_spread[part] or line.kind == "discount" and line.count > 1
        if line.kind == "ticket" then
            tickets[part], takes_ticket = (tickets[part] or 0) + line.count, takes_ticket or line.count < 0
        end
        local is_added = line.count > 0 and (line.kind == "ticket" or line.kind == "item")
        is_sale, adds = is_sale or is_added and not part.former[1], adds or is_added
        since = is_ticket_discount(line) and state.sale or since
    end
    table.sort(changed, function(a, b) return a.position < b.position end)
    if adds or takes_ticket then since, state.sale = entry, adds and entry or nil end
    for _, part in ipairs(takes_ticket and changed or {}) do -- No undo, even if a ticket returns to its place.
        if sums[part] > 0 or sums[part] == 0 and (tickets[part] or 0) >= 0 then
            part.former, is_sale = {}, is_sale or (tickets[part] or 0) > 0
        end
    end
    if is_sale and prepare(state) then cover_where(state, "due", is_released_money) end
    for _, part in ipairs(changed) do
        if sums[part] > 0 then charge(state, part, sums[part], entry) end
    end
    for _, part in ipairs(changed) do
        local left = sums[part] < 0
            and credit(state, part, -sums[part], since, is_given_up, is_spread[part] and not takes_ticket) or 0
        for _, other in ipairs(part.neighbors) do -- A discount may cover the fees too.
            if left > 0 and other ~= part then left = credit(state, other, left, since, is_given_up) end
        end
        excess = excess + left
    end
    for i = excess > 0 and #state.list or 0, 1, -1 do -- A discount that names no ticket.
        if excess > 0 then excess = credit(state, state.list[i], excess, entry, false) end
    end
end

--- Notes that tickets have moved at the same price. A discount that follows is not one of an earlier sale.
---@param state CompMatching
function M.move(state) state.sale = nil end

local function funds_in_use(state)
    local parts, used = collections.copy(state.list), {}
    table.sort(parts, by_position)
    for _, part in ipairs(parts) do collections.append(used, part.funds) end
    return used
end

--- Takes a refund or a transfer from the loose funds of its kind, and then from the end of the bill.
---@param state CompMatching
---@param entry LedgerEntry
---@param amount integer
---@param is_comp? boolean
function M.withdraw(state, entry, amount, is_comp)
    end_sales(state)
    -- A swap within a split booking transfers money before it records the credits that make up for it.
    local charged = entry.kind == "transfer_out" and math.maxinteger or entry.entry
    local function take_from(list)
        for i = #list, 1, -1 do
            local taken = list[i].is_comp == is_comp and take(list[i], amount) or 0
            if taken > 0 and list[i].part then charge(state, list[i].part, taken, charged) end
            amount = amount - taken
        end
    end
    take_from(state.loose)
    if amount > 0 then take_from(funds_in_use(state)) end
    if amount > 0 then charge(state, part_of(state, {}), amount, charged) end -- A chargeback has overdrawn the order.
end

--- A comp that an earlier request has left on the order pays for anything. Versions before 0.6.0 did that.
---@param state CompMatching
function M.let_time_pass(state)
    if state.billed == 0 then return end -- All payments of a hold are for its booking, whenever they have come.
    end_sales(state)
    state.sale = nil
    for _, funds in ipairs(state.loose) do funds.since = funds.is_comp and 0 or math.maxinteger end
    M.settle(state, math.huge)
end

--- Adds a new payment, which covers nothing until `settle`.
---@param state CompMatching
---@param payment integer
---@param amount integer
---@param is_comp boolean
function M.pay(state, payment, amount, is_comp)
    loosen(state, { amount = amount, is_comp = is_comp, payment = payment, since = 0 })
end

--- Returns the sums of the comps that cover nothing, and of those that cover something other than gift cards.
---@param state CompMatching
---@return integer unused, integer beside_cards
function M.comps(state)
    local unused, beside_cards = 0, 0
    for _, funds in ipairs(state.loose) do unused = unused + (funds.is_comp and funds.amount or 0) end
    for _, part in ipairs(state.list) do
        for _, funds in ipairs(part.class ~= CARD and part.funds or {}) do
            beside_cards = beside_cards + (funds.is_comp and funds.amount or 0)
        end
    end
    return unused, beside_cards
end

return M
