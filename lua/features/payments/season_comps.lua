--- The law for orders of which `comp` has paid one part, and money another. Saved seasons have such orders.
local collections = require "base.collections"

local M = {}

--- What the law knows of one order. A ticket or item is `free` or `paid` once a payment of that kind alone has settled
--- the order's balance. It is `due` before, and `unknown` if anything else may have paid for it.
---@class KnownParts
---@field kinds table<string, string>
---@field former table<string, string> The kinds that parts had when they were given up.
---@field charged table<string, integer>
---@field slack integer How much money may have gone from one part to another, such as a share of a fee.

local function part_of(line)
    return line.kept and "kept" or ("%s:%s:%s"):format(line.event or "", line.seat or "", line.item or "")
end

--- Adds up what a step has done to one order's bill and money.
local function effects(step, change, known)
    local sums = { free = 0, paid = 0, due = 0, unknown = 0, credits = 0, charges = 0, raises = 0, money_back = 0,
        deltas = {}, fees = {} } -- By part: the change of its amount, and of the share that a cancellation would keep.
    sums.hidden = 0 -- What discounts have taken off the charges of standing areas that have gained tickets.
    local tickets, discounts = {}, {}
    local is_new, paid = {}, (change.before.order or {}).paid or 0
    sums.methods = paid > 0 and not change.before.order.booked_at and { free = true, paid = true } or {}
    for _, entry in ipairs(step.entries) do
        if entry.order == change.id then
            local kind = entry.method == "comp" and "free" or "paid"
            sums.has_transfer = sums.has_transfer or entry.other_order ~= nil
            if entry.paid > paid then sums.methods[kind] = true end
            if entry.paid < paid and kind == "paid" then sums.money_back = sums.money_back + paid - entry.paid end
            is_new[entry.entry], paid = true, entry.paid
        end
    end
    for _, line in ipairs(change.now.bill.lines) do
        if is_new[line.entry] then
            local part = part_of(line)
            sums.deltas[part] = (sums.deltas[part] or 0) + line.gross
            sums.fees[part] = (sums.fees[part] or 0) + (line.refundable and 0 or line.gross)
            tickets[part] = (tickets[part] or 0) + (line.kind == "ticket" and line.count or 0)
            discounts[part] = (discounts[part] or 0) - (line.kind == "discount" and line.gross or 0)
            sums.gives_up = sums.gives_up or line.count < 0 and (line.kind == "ticket" or line.kind == "item")
        end
    end
    for part, delta in pairs(sums.deltas) do
        local kind = known.kinds[part] or "unknown"
        sums[kind], sums.credits = sums[kind] + math.max(-delta, 0), sums.credits + math.max(-delta, 0)
        sums.charges = sums.charges + math.max(delta, 0)
        if tickets[part] > 0 and known.kinds[part] then sums.hidden = sums.hidden + math.max(discounts[part], 0) end
        -- A part can take over a share of the order's fee, with its money, while its own price falls.
        sums.raises = sums.raises + math.max(sums.fees[part], 0) + math.max(delta - sums.fees[part], 0)
    end
    sums.is_chosen = step.words[1] == "refund" and sums.credits > 0 -- Staff have chosen which payment goes back.
    return sums
end

local function judge(sums, debt, balance, slack)
    local is_goodwill = not sums.gives_up and balance - debt > sums.charges -- Staff have chosen the amount.
    if sums.credits == 0 or sums.has_transfer or next(sums.methods) or is_goodwill then return nil end
    if sums.money_back > sums.paid + sums.unknown + slack then
        return ("gets %d back in money for what was free"):format(sums.money_back - sums.paid - sums.unknown)
    elseif sums.money_back < sums.paid - sums.raises - debt - slack then
        return ("gets only %d back of the %d that it had paid"):format(sums.money_back, sums.paid)
    elseif sums.gives_up and debt - balance > sums.credits - sums.free + slack then
        return ("owes %d less after giving up what was free"):format(debt - balance)
    end
end

local function rename(kinds, old, new)
    for part, kind in pairs(kinds) do kinds[part] = (kind == old or not old) and new or kind end
end

---@param known KnownParts
---@param origins? table<string, string> The kinds of the parts that a split or an undo brings.
local function learn(known, sums, debt, balance, origins)
    local kinds = known.kinds
    local exchanged = sums.credits >= sums.charges
        and (sums.free == sums.credits and "free" or sums.paid == sums.credits and "paid")
    local is_exchange = exchanged
    for part, delta in pairs(sums.deltas) do
        local before, fees = known.charged[part] or 0, sums.fees[part]
        known.charged[part] = before + delta
        if before + delta == 0 then
            known.former[part], kinds[part] = debt == 0 and kinds[part] or nil, nil
        elseif part == "kept" then
            kinds[part] = "unknown"
        elseif before == 0 then
            local origin = origins and (balance == 0 and sums.methods[origins[part]] and origins[part] or "unknown")
            kinds[part] = origin or exchanged or "due"
        elseif fees > 0 or delta > fees then
            known.slack, is_exchange = known.slack + math.max(fees, 0) + math.max(delta - fees, 0), false
        end
    end
    if debt > 0 and sums.credits > 0 then rename(kinds, "due", "unknown") end
    if not is_exchange then known.slack = known.slack + math.min(sums.credits, sums.charges) end
    local method = next(sums.methods)
    if method then rename(kinds, "due", balance == 0 and not next(sums.methods, method) and method or "unknown") end
    if balance - debt > sums.charges or sums.is_chosen or sums.has_transfer and not origins then
        rename(kinds, nil, "unknown")
        rename(known.former, nil, "unknown")
    end
end

--- Giving up what was free pays out no money and settles no debt, and giving up what was paid for returns that money.
---@param season Season
---@param step SeasonStep
---@param orders table<string, any> The KnownParts by order.
---@return string?
function M.law(season, step, orders)
    for _, entry in ipairs(step.entries) do
        if entry.kind == "refund_owed" and entry.method == "comp" then return entry.order .. " is owed a comp" end
    end
    local split_off
    for _, change in ipairs(step.words[1] == "split" and step.changed or {}) do
        local known = change.before.order and change.before.order.balance == 0 and orders[change.id]
        if known and known.slack == 0 then split_off = collections.copy(known.kinds) end
    end
    for _, change in ipairs(step.changed) do
        local known = orders[change.id] or { kinds = {}, former = {}, charged = {}, slack = 0 }
        orders[change.id] = change.now.bill and known
        if change.now.bill then
            local sums, balance = effects(step, change, known), change.now.order.balance or 0
            local debt = math.max((change.before.order or {}).booked_at and change.before.order.balance or 0, 0)
            known.slack = known.slack + sums.hidden
            local problem = judge(sums, debt, balance, known.slack)
            if problem then return change.id .. " " .. problem end
            learn(known, sums, debt, balance, split_off or season:is_undoing(step) and known.former or nil)
        end
    end
end

return M
