--- What this feature brings to a generated season (usher/house/season/parts.lua).
local comps = require "features.payments.season_comps"
local holders = require "features.payments.holders"

local function sum(rows, field, kind)
    local total = 0
    for _, row in ipairs(rows) do total = total + ((not kind or row.kind == kind) and row[field] or 0) end
    return total
end

--- A settlement covers only one customer's orders in one currency.
local function is_for_one_customer(step)
    local first
    for _, change in ipairs(step.changed) do
        local order = change.now.order or {}
        first = first or order
        if order.customer ~= first.customer or order.currency ~= first.currency then return false end
    end
    return true
end

--- Returns whether an entry belongs to a hold that the waiting list has made with the seats that the step has freed.
--- That happens after the response, and is no part of the request.
local function is_of_offer(step, entry)
    for _, change in ipairs(not entry.user and not step.text:find(entry.order, 1, true) and step.changed or {}) do
        local is_new_hold = not change.before.order and (change.now.order or {}).status == "held"
        if change.id == entry.order then return is_new_hold end
    end
end

--- The response's settlement equals the change in the ledger. What it says to collect is recorded, or else is due.
local function settlement(_, step, owed)
    local entries, newly_owed = {}, {}
    for _, entry in ipairs(step.entries) do
        local is_past = entry.at < entry.recorded_at -- An import's past is not settled now.
        entries[#entries + 1] = not is_past and not is_of_offer(step, entry) and entry or nil
        newly_owed[entry.order] = (newly_owed[entry.order] or 0) + entry.refund_owed - (owed[entry.order] or 0)
        if entry.kind == "refund_withdrawn" then newly_owed[entry.order] = math.max(newly_owed[entry.order], 0) end
        owed[entry.order] = entry.refund_owed
    end
    local said = step.dry_run and step.ok and type(step.response) == "table" and step.response.settlement
    if not (said and is_for_one_customer(step)) then return nil end
    if said.sold ~= sum(entries, "sold") then
        return ("the settlement has sold %d, and the ledger %d"):format(said.sold, sum(entries, "sold"))
    end
    local recorded, comp_returned = sum(entries, "amount", "payment") - sum(entries, "amount", "refund"), 0
    for _, amount in pairs(newly_owed) do recorded = recorded - math.max(amount, 0) end
    for _, entry in ipairs(entries) do
        if entry.kind == "refund" and entry.method == "comp" then comp_returned = comp_returned + entry.amount end
    end
    local moves = said.collect + sum(said.covered, "amount") + said.elsewhere - said.hand_back
        - sum(said.automatic, "amount") - comp_returned
    if moves < recorded or moves > recorded + said.due then
        return ("the settlement brings in %d with %d due, and the ledger %d"):format(moves, said.due, recorded)
    end
end

--- An order's bill, payments and balance are the sums of its entries in the ledger.
local function books(_, step, totals)
    for _, entry in ipairs(step.entries) do
        local total = totals[entry.order] or { sold = 0, money = 0 }
        local sign = ({ payment = 1, transfer_in = 1, refund = -1, transfer_out = -1 })[entry.kind] or 0
        totals[entry.order], total.sold, total.money = total, total.sold + entry.sold, total.money + sign * entry.amount
    end
    for _, change in ipairs(step.changed) do
        local order, bill, total = change.now.order, change.now.bill, totals[change.id]
        local held = order and (order.paid or 0) + (order.refund_owed or 0)
        if order and total and held ~= total.money then
            return ("%s has paid and is owed %d, but the ledger has received %d"):format(change.id, held, total.money)
        elseif bill and total and order.booked_at and bill.gross ~= total.sold then
            return ("%s has a bill of %d, but the ledger has sold %d"):format(change.id, bill.gross, total.sold)
        elseif bill and order.status == "booked" and (order.paid or 0) + (order.balance or 0) < bill.gross then
            return ("%s has a bill of %d, of which a part is neither paid nor due"):format(change.id, bill.gross)
        end
    end
end

--- Revenue and tax come only from what someone has paid or owes. The exception is a season in which a request has named
--- the method `comp`, which stored orders can have.
local function revenue(_, step, memory)
    for _, word in ipairs(step.ok and step.words or {}) do
        memory.has_comp = memory.has_comp or word == "comp" or word == "--method=comp"
    end
    if memory.has_comp then return nil end
    for _, entry in ipairs(step.entries) do
        memory[entry.order] = (memory[entry.order] or 0) + (entry.method ~= "comp" and holders.change_of(entry) or 0)
    end
    for _, change in ipairs(step.changed) do
        local order, bill, earned = change.now.order, change.now.bill, 0
        if bill and order.booked_at and memory[change.id] then
            for _, line in ipairs(bill.lines) do earned = earned + (line.liability and 0 or line.gross) end
            local money = memory[change.id] - (order.refund_owed or 0) + (order.balance or 0)
            if math.max(earned, bill.tax) > money then
                return ("%s has a revenue of %d with a tax of %d, but only %d is paid or owed")
                    :format(change.id, earned, bill.tax, money)
            end
        end
    end
end

local function is_live(order) return order and (order.status == "held" or order.status == "booked") end

--- Cancels every order, and pays every refund. An order may have to wait for another that has used what it has bought.
--- No payment is in progress for longer than 30 days.
local function wind_up(season)
    season:send("admin", "pass 11m")
    local has_waited = false
    repeat
        local has_progressed = false
        for _, id in ipairs(season.orders) do
            local order = season.views[id].order
            if is_live(order) then
                local words = order.status == "held" and { "release", id } or { "cancel", id, "--override=closing" }
                season:send("admin", words)
                has_progressed = has_progressed or not is_live(season.views[id].order)
            end
        end
        if not has_progressed and not has_waited then
            season:send("admin", "pass 31d")
            has_progressed, has_waited = true, true
        end
    until not has_progressed
    season:send("admin", "pass 11m")
    for _, entry in ipairs(season:read("usher:ledger", "--owed")) do
        if not entry.automatic and entry.order then season:send("admin", { "refund", entry.order }) end
    end
    return true
end

--- Returns what an ended order is still charged for, although the venue has not kept it on purpose.
local function left_on(bill)
    local gross = 0
    for _, line in ipairs(bill.lines) do gross = gross + (line.kept and 0 or line.gross) end
    return gross
end

--- Everything can be wound up. Then a buyer has paid at most for the fees that the venue keeps.
local function winding_up(season, step, rejections)
    if not step.ok and step.words[2] then rejections[step.words[2]] = step.text end
    if step.words[1] ~= "wind-up" then return nil end
    for _, id in ipairs(season.orders) do
        local order, bill = season.views[id].order, season.views[id].bill
        if is_live(order) then return ("%s cannot be cancelled: %s"):format(id, rejections[id]) end
        if bill and order.booked_at and left_on(bill) ~= 0 then
            return ("%s is cancelled, but is charged %d beyond what was kept"):format(id, left_on(bill))
        end
        if bill and (order.paid or 0) > bill.gross then
            return ("%s has paid %d for a bill of %d, and nobody owes the rest"):format(id, order.paid, bill.gross)
        end
    end
    local owed = season:read("usher:ledger", "--owed")[1]
    return owed and ("the refund by %s for %s cannot be paid: %s"):format(owed.method, owed.order,
        owed.automatic and "no job sends it" or rejections[owed.order])
end

local function correct_method(draw)
    local payments = {}
    for _, entry in ipairs(draw.season.ledger) do
        payments[entry.order] = entry.kind == "payment" and entry.method or payments[entry.order]
    end
    local order = draw:order(function(one) return payments[one.order] == "cash" or payments[one.order] == "card" end)
    return order and { "correct-method", order.order, payments[order.order] == "cash" and "card" or "cash" }, "cashier"
end

---@type SeasonPart
return {
    order = 3, always = true,
    values = {
        money = function(draw)
            local known = draw.random:chance(70) and draw:fact("balance", "price", "paid", "refund-owed", "amount")
            return known or draw:pick { 0, 1, 333, 500, 1050, 2500, 6000 }
        end,
        method = function(draw) return draw:pick { "cash", "cash", "card", "gift-card" } end,
        reference = function(draw) return "R" .. draw.random:int(1, 20) end,
    },
    actions = { ["wind-up"] = wind_up },
    closing = { "wind-up" },
    moves = { ["correct a method"] = correct_method },
    laws = { settlement = settlement, books = books, comps = comps.law, revenue = revenue, winding_up = winding_up },
}
