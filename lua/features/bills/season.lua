--- What this feature brings to a generated season (usher/house/season/parts.lua).
local ROUNDING = 2 -- In minor units, for each ticket or item that is still charged.

--- Every number that a request has contained may be a rate.
local function note_numbers(step, declared)
    for number in (step.ok and step.wrote ~= false and table.concat(step.move.words, " ") or "")
        :gsub("%$[%w_]+", ""):gsub("%d+%-%d+%-[%dT:Z]+", ""):gmatch "%f[%w.][%d.]+" do
        declared[(tonumber(number) or 0) + 0.0] = true
    end
end

--- A tax is its rate of its base, within rounding, and someone has declared that rate.
local function taxes(_, step, declared)
    declared[7.0] = true -- The policy's.
    note_numbers(step, declared)
    for _, change in ipairs(step.changed) do
        local bill, tolerance = change.now.bill or { lines = {}, taxes = {} }, ROUNDING
        for _, line in ipairs(bill.lines) do tolerance = tolerance + ROUNDING * line.count end
        for _, tax in ipairs(bill.taxes) do
            local described = ("%s has %d as %s of %s%% on %d")
                :format(change.id, tax.amount, tax.name, tax.percent, tax.base)
            if tax.percent and not declared[tax.percent + 0.0] then return described .. ", an undeclared rate" end
            if tax.percent and math.abs(tax.amount - tax.base * tax.percent / 100) > tolerance then return described end
            if tax.base > bill.gross + tolerance or tax.base < -tolerance then
                return ("%s, in a bill of %d"):format(described, bill.gross)
            end
        end
    end
end

--- Makes one ticket of an order free, so that free and paid tickets meet in later changes.
local function give_ticket(draw)
    local order = draw:order(function(one) return one.status == "booked" and one.seats[2] and one.price > 0 end)
    local seat = order and draw:pick(order.seats)
    if not (seat and seat.event) then return nil end
    return { "waive-price", order.order, ("%s:%s"):format(seat.event, seat.seat), "--reason=guest" }, "manager"
end

---@type SeasonPart
return { views = { "bill" }, laws = { taxes = taxes }, moves = { ["mix free and paid tickets"] = give_ticket } }
