--- Orders of version 0.6.0 that mix the method `comp` with money. Each has a twin that 0.6.0 itself changes.
local recordings = require "spec.support.recordings"
local release = require("spec.support.released")[6]

local POLICY = [[return policy { price = function(_, _, place) return place.label:find "^A" and 4000 or 2500 end,
    charges = { { text = "Fee", per = "ticket", price = 200, refundable = false },
        { text = "VAT", percent = 25, included = true } } }]]
local PAST = " --booked-at 2025-05-01T10:00:00Z"

--- A booking, the step that mixes the methods, and the later changes.
local STORIES = {
    { "A1 --method comp", "add-seats B1 --method cash", "cancel A1", "cancel" },
    { "A2 --method cash", "add-seats B2 --method comp", "cancel A2", "cancel" },
    { "A3 A4 --method comp", "add-seats A5 --method card", "move A3 B3", "move A5 B5", "split A4", "cancel" },
    { "B6 --method cash", "move B6 A6 --method comp", "goodwill 500 --reason draught", "cancel" },
}

local function send(c, line, subject)
    local words = {}
    for word in line:gmatch "%S+" do words[#words + 1] = word end
    return c:must(1, words[1], subject, table.unpack(words, 2))
end

local function sell(c, event)
    local ids = {}
    c:must(1, "add-event", event, '[{"row":"A","seats":9},{"row":"B","seats":9}]', "--currency", "EUR")
    for i, story in ipairs(STORIES) do
        ids[i] = send(c, "book ann " .. story[1] .. PAST, event).order
        send(c, story[2], ids[i])
    end
    return ids
end

--- Makes the later changes, and returns the money in each order's ledger.
local function change(c, ids)
    local money = {}
    for i, story in ipairs(STORIES) do
        for step = 3, #story do send(c, story[step], ids[i]) end
        for _, entry in ipairs(c:must(1, "ledger", ids[i])) do
            money[#money + 1] = entry.method and ("%d %s %s %d"):format(i, entry.kind, entry.method, entry.amount)
        end
    end
    return money
end

local function reports(c)
    local rows = {}
    for _, name in ipairs { "takings", "sales", "tax", "journal" } do
        rows[name] = c:must(1, name, "--from", "2025-05-01", "--to", "2025-05-01")
    end
    return rows
end

it("orders that mix comp and money keep their refunds and their past reports", function()
    local c, seen = recordings.upgraded(release, "comps", {}, function(old)
        old:must(1, "deploy-policy", POLICY)
        local money, ids = change(old, sell(old, "1")), sell(old, "2")
        return { money = money, ids = ids, reports = reports(old) }
    end)
    finally(function() c:close() end)
    assert.matches("1 refund comp 4000.*1 refund_owed cash 2500", table.concat(seen.money, ","))
    assert.same(seen.money, change(c, seen.ids))
    seen.reports.tax[1].comp_base, seen.reports.tax[1].comp_tax = 6 * 3360, 6 * 840
    assert.same(seen.reports, reports(c))
end)
