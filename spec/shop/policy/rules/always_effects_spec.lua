--- Each effect and order field in C either reaches a rule with `on = "always"`, or has its row in the manual.
local read = require("spec.support.files").read
local test = require "usher.test"

-- Once the key "frozen" is set, the rule rejects a booking that differs in anything that it can read of it.
local POLICY = [[
local function text_of(value)
    if type(value) ~= "table" then return tostring(value) end
    local parts = {}
    for key, part in pairs(value) do parts[#parts + 1] = key .. "=" .. text_of(part) end
    table.sort(parts)
    return "{" .. table.concat(parts, " ") .. "}"
end
local function state_of(tx, order)
    local state = { order.customer, order.price, order.paid, order.metadata or "", #order.items }
    for _, place in ipairs(order.seats) do state[#state + 1] = place.label end
    for _, name in ipairs { FIELDS } do state[name] = tx:order_field(order, name) end
    return text_of(state)
end
return policy { price = function() return 1000 end,
    questions = { { "note", "string", label = "Note" }, { "meal", "string", label = "Meal", per = "ticket" } },
    commands = {
        command { name = "freeze", args = { { "order", "order" } },
            run = function(tx, req) tx:set("frozen", state_of(tx, req.order)) end },
        command { name = "reprice", args = { { "order", "order" } },
            run = function(tx, req) return tx:amend(req.order, { price = 1 }) end },
        command { name = "set-field", args = { { "order", "order" }, { "name", "string" }, { "value", "json" } },
            run = function(tx, req) tx:set_order_field(req.order, req.name, json.decode(req.value)) end },
    },
    rules = { rule { name = "frozen", on = "always", check = function(tx, ask)
        return ask.verb ~= "keep" or ask.customer == "zoe" or not tx:get "frozen"
            or tx:get "frozen" == state_of(tx, ask.order)
    end } } }]]

local RECORDS, CHECK_IN = "A payment or a refund is recorded", "also judges changes of items, but no check-in"
local VENUE = "The venue cancels, restores, reseats or erases"
local NO_BOOKING = {}

-- `seen` lists requests that the rule must stop, and `listed` the row of the manual's table with those that go through.
local WAYS = {
    EFFECT_TAKE = { seen = { "book 1 ann A5" } },
    EFFECT_CONFIRM = { seen = { "confirm $held" } },
    EFFECT_FINISH = { seen = { "cancel $a A1" } },
    EFFECT_RESEAT = { seen = { "move $a A1 A5", "add-seats $a A5", "swap $a A1 $z A9", "swap $z A9 $a A1" } },
    EFFECT_SPLIT = { seen = { "split $a A1" } },
    EFFECT_AMEND = { seen = { [[set-order $a --metadata '{}']], "reprice $a" } },
    EFFECT_GIVE = { seen = { "give $a bob" } },
    EFFECT_ORDER_FIELDS = { seen = { "set-contact $a --name Eve" } },
    EFFECT_LEDGER = { listed = RECORDS, "pay $a --method cash" },
    EFFECT_FORGET = { listed = VENUE, "forget ann" },
    EFFECT_FORGET_ORDER = { listed = VENUE, "forget ann" },
    EFFECT_REINSTATE = { listed = VENUE, "remove-event 1 --cancel-orders", "restore-event 1" },
    EFFECT_ORDER_PUT = { listed = VENUE, "remove-event 1 --cancel-orders", "restore-event 1" },
    EFFECT_EVENT_RECHART = { listed = VENUE },
    EFFECT_LEDGER_COPY = { listed = VENUE },
    EFFECT_RETIRE = { listed = VENUE },

    ORDER_CONTACT = { seen = { "set-contact $a --email eve@example.org" } },
    ORDER_ANSWERS = { seen = { [[set-answers $a '{"note":"late"}']] } },
    ORDER_TICKET_ANSWERS = { seen = { [[set-answers $a '{"tickets":[{"meal":"fish"},{}]}']] } },
    ORDER_ITEMS = { seen = { "cancel-items $a dinner", "add-items $a dinner" } },
    ORDER_ORIGIN = { seen = { [[set-field $a origin '{"currency":"EUR","ruleset":"x"}']] } },
    ORDER_STAFF_NOTES = { seen = { "add-note $a late" } },
    ORDER_CODES = { seen = { [=[set-field $a codes '["X"]']=] } },
    ORDER_CHARGES = { seen = { [=[set-field $a charges '[{"text":"Fee","price":0}]']=] } },
    ORDER_TICKET_DATA = { seen = { [=[set-field $a ticket_data '[{"data":1},{"data":2}]']=] } },
    ORDER_CHECK_INS = { listed = CHECK_IN, "admit $a" },
    ORDER_TICKETS = { listed = CHECK_IN, "admit $a" },
    ORDER_TICKET_STATE = { listed = CHECK_IN, "admit $a" },
    ORDER_REFUNDS = { listed = RECORDS },
    ORDER_PAYMENT_LOCK = { listed = RECORDS },
    ORDER_SHARES = { listed = RECORDS },
    ORDER_REMOVED_PLACES = { listed = VENUE },
    ORDER_CANCELLED_TICKETS = { listed = VENUE },
}
for name in ([[EFFECT_CHART_PUT EFFECT_CHART_REMOVE EFFECT_EVENT_PUT EFFECT_EVENT_SET EFFECT_EVENT_REMOVE EFFECT_EXTEND
    EFFECT_BLOCK EFFECT_UNBLOCK EFFECT_KV_SET EFFECT_RESULT EFFECT_RESULT_DROP EFFECT_ORDER_DROP EFFECT_POLICY_PUT
    EFFECT_RECORD_SET EFFECT_EMIT EFFECT_JOB EFFECT_TIME_BACK EFFECT_ORDER_MIGRATE EFFECT_STAMP
    ORDER_NOTE_REST]]):gmatch "%S+" do
    WAYS[name] = NO_BOOKING
end

local function frozen_house()
    local fields = {}
    for name in read "src/store/records/orders/order_fields.c":gmatch '%[ORDER_[%u_]+%] = { ("[%l_]+")' do
        fields[#fields + 1] = name
    end
    local house = test.house { rows = { "A: ........." }, policy = POLICY:gsub("FIELDS", table.concat(fields, ", ")),
        events = { ["1"] = { currency = "EUR", attributes = { title = "Play", start = "2026-03-06T19:00:00Z" } } } }
    house:grants [[set-item dinner '{"name":"Dinner","price":6000,"currency":"EUR"}']]
    house:play [[a = hold 1 ann A1 A2 --metadata '{"passport":"X1"}'
        add-items $a dinner
        confirm $a --unpaid
        set-contact $a --name Ann
        z = book 1 zoe A9
        held = hold 1 ann A7
        freeze $a]]
    return house
end

describe("a rule that holds always", function()
    local names = {}
    for name in read "src/store/effects/effect.h":gmatch "X%((EFFECT_[%u_]+)," do names[#names + 1] = name end
    for name in read "src/store/records/orders/order_fields.c":gmatch '%[(ORDER_[%u_]+)%] = { "' do
        names[#names + 1] = name
    end
    assert(#names > 40)
    local cases = read "docs/reference/rules.md":match "## Rules that hold always(.*)"
        .. read "docs/sell/policies.md":match "\nA rule with `on = \"always\"`[^\n]*"

    for _, name in ipairs(names) do
        local way = WAYS[name]
        if way ~= NO_BOOKING then
            it((way and way.listed and "lets through, as the manual says, " or "sees ") .. name, function()
                assert(way, "say in this spec whether the rule sees " .. name)
                local house = frozen_house()
                for _, request in ipairs(way.seen or {}) do house:refuses(request, "frozen") end
                for _, request in ipairs(way) do house:grants(request) end
                assert(way.seen or cases:find(way.listed, 1, true), way.listed)
            end)
        end
    end

    it("can be overridden for each change of a booking's details", function()
        for _, request in ipairs { "set-order $a --metadata {}", "set-contact $a --name Eve", "cancel-items $a dinner",
            "add-items $a dinner", [[set-answers $a '{"note":"late"}']] } do
            frozen_house():as { staff_role = "manager" }:grants(request .. " --override asked")
        end
    end)
end)
