--- The fixed CSV columns must cover the declared response types, or the header would depend on the rows again.
package.path = "lua/?.lua;" .. package.path
local csv_columns = require "console.output.csv_columns"
local schema = require "node.api.schema"

local declared = {}
for _, declaration in ipairs(require "node.api.types") do declared[declaration.name] = declaration end

-- Each command, its row type, and the fields of that type that only other commands return.
local CASES = {
    { "orders", "Order", "index already waiting codes_applied codes_ignored" }, { "book", "Order", "waiting" },
    { "events", "Event", "index seats categories areas notes waiting_room" }, { "event", "Event", "notes" },
    { "add-event", "Event", "seats categories areas waiting_room" }, { "remove-event", "EventRemoved" },
    { "charts", "Chart", "index notes plan readings" }, { "add-chart", "Chart" },
    { "waits", "Wait", "index waiting already" },
    { "join", "QueuePlace" }, { "waiting-room", "WaitingRoom" }, { "draw", "DrawList" },
    { "wait", "Wait" }, { "wait", "Order", "codes_applied codes_ignored" },
    { "admissions", "Admission", "index ticket listed" }, { "admit", "Admission", "listed" },
    { "explain", "Explanation" }, { "block", "Blocked" }, { "get", "Value" }, { "key", "Key", "key index" },
    { "policies", "PolicyFiles" }, { "deploy-policy", "PolicyVersion" }, { "status", "Status" },
    { "transfer-leader", "LeaderTransfer" }, { "drain", "Drain" }, { "webhooks", "Webhook" }, { "whoami", "User" },
    { "commands", "Command" },
}

describe("the CSV columns of a new command", function()
    local function columns(since, response)
        local found = {}
        for i, one in ipairs(csv_columns.declared { since = since, response = response }) do
            found[i] = one.key .. ": " .. table.concat(one.columns, " ")
        end
        return found
    end

    it("are the fields of its response types", function()
        assert.same({ "kind: kind hash time" }, columns("0.5.0", "(Erasure|More)[]|string"))
        assert.matches("^order: order event status customer seats", columns("0.5.0", "Order[]")[1])
        assert.matches("^status: order status event seat type gate", columns("0.5.0", "FoundTicket")[1])
    end)

    it("do not change those of a released command", function() assert.same({}, columns("0.4.0", "Erasure")) end)
end)

describe("the fixed CSV columns", function()
    for _, case in ipairs(CASES) do
        it(("of %s include every field of %s"):format(case[1], case[2]), function()
            -- CSV has none of these.
            local known = { settlement = true, gift_card_paid = true, fees_kept = true, refund_made = true }
            local missing = {}
            for name in (case[3] or ""):gmatch "%S+" do known[name] = true end
            for _, name in ipairs(csv_columns.of(case[1])) do known[name] = true end
            for _, field in ipairs(schema.fields(declared[case[2]])) do
                local name = field[1]:gsub("%?$", "")
                if not known[name] then missing[#missing + 1] = name end
            end
            assert.same({}, missing, "add them in lua/console/output/csv_columns.lua")
        end)
    end
end)
