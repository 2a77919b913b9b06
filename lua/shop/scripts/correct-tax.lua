--- Corrects a tax in all orders of a production. Correct its price list first, so that new sales are right.
---     usher run lua/scripts/correct-tax.lua PRODUCTION TAX WRONG RIGHT --reason TEXT [--item ITEM]
local script = require "usher.script"
script.repeatable() -- A corrected order no longer has the wrong rate.

local request = script.arguments {
    summary = "Gives a tax another rate in the orders of all dates of a production, including past ones.",
    args = {
        { "production", "string", help = "the production's ID" },
        { "tax", "string", help = "the tax's name, such as VAT" },
        { "wrong", "string", help = "the rate that was charged, or 0 if the tax was forgotten" },
        { "right", "string", help = "the right rate, or 0 if the production is exempt" },
    },
    options = {
        { "reason", "string", help = "why the change is made, for the audit trail; required" },
        { "item", "string", help = "correct this item of those orders instead of their tickets" },
    },
}
local wrong = tonumber((request.wrong:gsub("%%$", "")))
if not wrong then return nil, "the wrong rate must be a percentage, such as 19 or 7.5", "BADARG" end
if not request.reason then return nil, "this change needs a --reason", "BADARG" end
assert(usher.production { request.production })

local is_date, ids, is_listed = {}, {}, {}
for one in usher.each("programme", { production = request.production, past = true }) do
    is_date[one.event] = true
    for order in usher.each("orders", { event = one.event, linearizable = true }) do
        if order.booked_at and not is_listed[order.id] then ids[#ids + 1], is_listed[order.id] = order.id, true end
    end
end

local function rate_of(line)
    for _, tax in ipairs(line.taxes) do
        if tax.name == request.tax then return tax.percent end
    end
    return 0
end

--- Returns the dates at which an order is still charged the wrong rate, or nil if there are none.
local function wrong_dates(id)
    local sums, dates = {}, {}
    for line in usher.each("bill", { order = id }) do
        local is_wanted = line.item == request.item and (request.item or is_date[line.event])
        if is_wanted and line.text ~= "Waived refund" and rate_of(line) == wrong then
            sums[line.event or ""] = (sums[line.event or ""] or 0) + line.gross
        end
    end
    for event, sum in pairs(sums) do dates[#dates + 1] = sum ~= 0 and event or nil end
    table.sort(dates)
    return dates[1] and dates or nil
end

local corrected, failed = 0, 0
for _, id in ipairs(ids) do
    local dates = wrong_dates(id)
    if dates and assert(usher.ledger { id })[1].user == "usher:import" then
        print(id .. ": left out, because another system has sold it")
    elseif dates then
        local order, message, code = usher.correct_tax { id, request.tax, request.right, from = request.wrong,
            item = request.item, event = not request.item and dates or nil, reason = request.reason }
        if code == "BADARG" then return nil, message, code end
        if order then corrected = corrected + 1 else failed = failed + 1 end
        if not order then print(("%s: %s %s"):format(id, code, message)) end
    end
end
print(("%d of %d orders were corrected"):format(corrected, #ids))
exit(failed > 0 and 1 or 0)
