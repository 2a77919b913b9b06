--- Checks the evidence of an on-sale (rehearsal.lua). Each check raises an error for the first violation that it finds.
local json = require "cjson"

local M = {}

--- Raises an error that shows the offending record, unless `ok` is true.
local function expect(ok, message, record)
    if not ok then error(("%s: %s"):format(message, json.encode(record)), 0) end
end

local function everyone_finished(e)
    expect(#e.errors == 0, "a visitor got an unexpected response", e.errors[1])
    expect((e.states.tickets or 0) + (e.states["sold out"] or 0) == e.visitors, "visitors did not finish", e.states)
    expect((e.states.tickets or 0) == #e.purchases, "a buyer has no purchase, or several", e.states)
    local sold = 0
    for _, order in ipairs(e.orders) do sold = sold + #order.seats end
    expect(not e.states["sold out"] or sold >= e.seats, 'visitors saw "sold out" although seats are left', sold)
end

--- The published list ends at the opening. For a later join, `head_now` is the head that a node reported afterward.
local function positions_kept(e)
    local numbers, positions = {}, {}
    for _, receipt in ipairs(e.receipts) do
        expect(not numbers[receipt.number], "two visitors have the same number", receipt)
        expect((e.heads[receipt.number] or receipt.head_now) == receipt.head, "an acknowledged join is not in the list",
            receipt)
        numbers[receipt.number] = true
    end
    for _, place in ipairs(e.places) do
        expect(place.number_now == place.number, "a visitor's number changed", place)
        expect(place.position == place.computed, "the position differs from the one that the draw gives", place)
        expect((positions[place.position] or place.number) == place.number, "two visitors share a position", place)
        positions[place.position] = place.number
    end
end

--- Returns the first sample that was requested after `time`, or nil.
local function sample_after(samples, time)
    local low, high = 1, #samples + 1
    while low < high do
        local middle = (low + high) // 2
        if samples[middle].at > time then high = middle else low = middle + 1 end
    end
    return samples[low]
end

--- A sample shows every call that happened before it was requested. If a sample has not reached a position, that
--- position was therefore called later.
local function admitted_in_order(e)
    for i = 2, #e.samples do
        expect(e.samples[i].called >= e.samples[i - 1].called, "the called position went back", e.samples[i])
    end
    for _, place in ipairs(e.places) do
        local after, claim_earlier = sample_after(e.samples, place.at), sample_after(e.samples, place.at - e.claim_ms)
        if place.status == "admitted" and after then
            expect(after.called >= place.computed, "a visitor was admitted before being called", place)
        elseif place.missed and claim_earlier then
            expect(claim_earlier.called >= place.computed, "a visitor was skipped too early", place)
        end
    end
    for _, hold in ipairs(e.early_holds) do expect(hold.status >= 400, "a visitor held a seat without a pass", hold) end
end

--- Returns the labels of a list of seats or tickets as one string.
local function labels(list)
    local all = {}
    for i, item in ipairs(list) do all[i] = item.seat or item end
    table.sort(all)
    return table.concat(all, " ")
end

local function seats_sold_once(e)
    local orders, seats, codes = {}, {}, {}
    for _, order in ipairs(e.orders) do
        orders[order.order] = order
        for _, seat in ipairs(order.seats) do
            expect(not seats[seat.seat], "a seat is in two orders", seat)
            seats[seat.seat] = true
        end
    end
    for _, purchase in ipairs(e.purchases) do
        local order = orders[purchase.order]
        expect(order and labels(order.seats) == labels(purchase.seats), "a buyer's seats are not booked", purchase)
        expect(labels(purchase.tickets) == labels(purchase.seats), "a buyer lacks a ticket", purchase)
        for _, ticket in ipairs(purchase.tickets) do
            expect(not codes[ticket.code], "two tickets have the same code", purchase)
            codes[ticket.code] = true
        end
        orders[purchase.order] = nil
    end
    expect(not next(orders), "a booking has no buyer", select(2, next(orders)))
end

local function ledger_balances(e)
    local totals = {}
    for _, entry in ipairs(e.ledger) do
        expect(entry.kind == "sale" or entry.kind == "payment", "the ledger has an unexpected entry", entry)
        local total = totals[entry.order] or { order = entry.order, received = 0, sold = 0 }
        total.received, total.sold = total.received + entry.amount, total.sold + entry.sold
        totals[entry.order] = total
    end
    for _, purchase in ipairs(e.purchases) do
        local total = totals[purchase.order] or {}
        expect(purchase.paid == #purchase.seats * e.ticket_price, "a buyer paid the wrong price", purchase)
        expect(total.received == purchase.paid and total.sold == purchase.paid,
            "the ledger differs from what a buyer paid", { purchase, total })
        totals[purchase.order] = nil
    end
    expect(not next(totals), "the ledger has an order that no visitor paid", select(2, next(totals)))
end

local function tickets_mailed(e) expect(#e.without_mail == 0, "a ticket was not mailed", e.without_mail[1]) end

local function draw_verified(e)
    expect(#e.verifications > 0, "no receipt was verified", #e.receipts)
    for _, result in ipairs(e.verifications) do expect(result.status == 0, "verify-draw failed", result) end
end

local function digests_agree(e)
    expect(e.leader_killed, "the sale did not get halfway, so no leader was killed", e.states)
    for _, digest in ipairs(e.digests) do expect(digest == e.digests[1], "the digests differ", e.digests) end
end

local CHECKS = {
    { 'Everyone has tickets or saw "sold out"', everyone_finished },
    { "Every visitor kept their position", positions_kept },
    { "Visitors were admitted in the order of their positions", admitted_in_order },
    { "No seat was sold twice, and every buyer has tickets", seats_sold_once },
    { "The ledger matches what the visitors paid", ledger_balances },
    { "Every ticket was mailed", tickets_mailed },
    { "usher verify-draw accepts the draw", draw_verified },
    { "The nodes have the same state after the leader was killed", digests_agree },
}

--- Runs all checks. A result has a `failure` if its check did not pass.
---@return { title: string, failure: string? }[]
function M.run(evidence)
    local results = {}
    for i, check in ipairs(CHECKS) do
        results[i] = { title = check[1], failure = select(2, pcall(check[2], evidence)) }
    end
    return results
end

return M
