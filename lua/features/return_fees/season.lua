--- The law that no way of giving a ticket back escapes the policy's terms. It judges from the orders and their bills.
local NEAR_MS, NEAR_FEE, FAR_FEE = 21 * 86400000, 1500, 300

local TERMS = ([[return_fee = function(tx, ask, place)
        if ask.verb == "move" then return 100 end
        return (place.event.starts_at or math.huge) - tx.now < %d and %d or %d
    end,]]):format(NEAR_MS, NEAR_FEE, FAR_FEE)

--- The same fees for cancelling, as a policy without that key has to charge them. The law must find the gaps.
local WRAPPERS = ([[wrappers = { release = false, ["cancel-seat"] = function() deny "use cancel" end,
    cancel = function(tx, req, proceed)
        local is_charged = req.order.status == "booked" and not req.override
        for _, place in ipairs(is_charged and (req.seats[1] and req.seats or req.order.seats) or {}) do
            local fee = (place.event.starts_at or math.huge) - tx.now < %d and %d or %d
            tx:add_line(req.order, { text = "Fee", amount = fee * place.count, refundable = false, seats = { place } })
        end
        return proceed(req)
    end },]]):format(NEAR_MS, NEAR_FEE, FAR_FEE)

--- The exceptions of docs/reference/prices.md#who-pays-no-fee. Every other command is bound, also a new one.
local EXEMPT = require("base.collections").set_of "cancel-event cancel-orders remove-event move-free change-type"

local function is_exempt(season, step)
    for _, word in ipairs(step.words) do
        if word:find "^%-%-override" then return true end
    end
    return EXEMPT[step.words[1]] or season.excused[step.words[1]] or season:is_undoing(step)
end

local function key_of(line) return ("%s:%s=%s"):format(line.event, line.seat, line.type or "") end

--- Adds `sign` to the count of each booked ticket of an order.
local function count_tickets(counts, order, sign)
    for _, place in ipairs(order and order.status == "booked" and order.seats or {}) do
        local key = key_of(place)
        counts[key] = counts[key] or { event = place.event, is_standing = place.area ~= nil, count = 0 }
        counts[key].count = counts[key].count + sign * place.count
    end
end

--- Returns, for each seat, the least that a ticket there is worth: its price, or less after a discount.
local function values_of(bill)
    local prices, totals = {}, {}
    for _, line in ipairs(bill and bill.lines or {}) do
        if line.seat and line.refundable and not line.kept then
            local key = key_of(line)
            totals[key] = (totals[key] or 0) + line.gross
            prices[key] = (prices[key] or 0) + (line.kind == "ticket" and line.net or 0)
        end
    end
    for key, total in pairs(totals) do totals[key] = math.max(math.min(total, prices[key]), 0) end
    return totals
end

--- Returns what the step has kept of cancelled tickets, and the non-refundable fees that it has added to other ones.
local function kept_in(step)
    local first, kept, charged = (step.entries[1] or {}).entry or math.huge, 0, 0
    for _, change in ipairs(step.changed) do
        for _, line in ipairs((change.now.bill or {}).lines or {}) do
            local is_new = (line.entry or 0) >= first
            if is_new and line.kept then
                kept = kept + math.max(line.gross, 0)
            elseif is_new and not line.refundable then
                charged = charged + math.max(line.gross, 0)
            end
        end
    end
    return kept, charged
end

local function direct_fee(season, step, event_id)
    local event = season:read("usher:event", event_id)
    local start = event and event.starts_at or math.huge
    return start - step.at < NEAR_MS and NEAR_FEE or FAR_FEE
end

--- Returns what cancelling a seat must cost, and the events whose terms have set that. A moved ticket's lowest fee
--- falls if its former event is postponed.
local function fee_due(season, step, event_id, moved)
    local direct, lowest = direct_fee(season, step, event_id), moved and moved.amount or 0
    for id in pairs(moved and moved.events or {}) do lowest = math.min(lowest, direct_fee(season, step, id)) end
    local events = { [event_id] = direct >= lowest or nil }
    for id in pairs(lowest >= direct and moved.events or {}) do events[id] = true end
    return math.max(direct, lowest), events
end

--- However a ticket is given back, the venue keeps at least what cancelling it directly would have cost, also if it
--- has moved since. `least` has that amount for the seats of moved tickets.
local function terms(season, step, least)
    local counts, before, after = {}, {}, {}
    for _, change in ipairs(season.terms and step.changed or {}) do
        count_tickets(counts, change.now.order and change.before.order, -1) -- A deleted order gives nothing back.
        count_tickets(counts, change.now.order, 1)
        for key, value in pairs(values_of(change.before.bill)) do before[key] = math.max(before[key] or 0, value) end
        for key, value in pairs(values_of(change.now.bill)) do after[key] = math.max(after[key] or 0, value) end
    end
    local due, lowest, gone, came, new_keys = 0, math.huge, 0, 0, {}
    local events = {}
    for key, change in pairs(counts) do
        if change.count < 0 then
            local fee, sources = fee_due(season, step, change.event, least[key])
            for id in pairs(sources) do events[id] = true end
            fee = math.min(fee, before[key] or 0)
            if change.is_standing then fee = 0 end -- The bill does not say what each of them is worth.
            due, lowest, gone = due + fee, math.min(lowest, fee), gone - change.count
        elseif change.count > 0 then
            came, new_keys[#new_keys + 1] = came + change.count, key
        end
        if change.count ~= 0 then least[key] = nil end
    end
    if gone == 0 or is_exempt(season, step) then return nil end
    local kept, charged = kept_in(step)
    local held = came > 0 and charged or 0
    for _, change in ipairs(came > 0 and step.changed or {}) do
        for _, line in ipairs((change.now.bill or {}).lines or {}) do
            local is_new = line.seat and (counts[key_of(line)] or { count = 0 }).count > 0
            held = held + (is_new and line.refundable and not line.kept and line.gross or 0)
        end
    end
    for _, key in ipairs(came == gone and new_keys or {}) do
        least[key] = { amount = math.min(lowest, after[key] or 0), events = events }
    end
    if kept + held >= due then return nil end
    return ("the venue keeps %d for tickets whose direct cancellation costs %d"):format(kept + held, due)
end

---@type SeasonPart
return {
    setup = { "adopt-terms" },
    actions = {
        ["adopt-terms"] = function(season, how) return season:adopt_terms(how == "wrappers" and WRAPPERS or TERMS) end,
    },
    laws = { terms = terms },
}
