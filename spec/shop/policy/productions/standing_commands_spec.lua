-- Labels: slow
--- Every command that declares a seat is tried with standing places.
package.path = ".ci/docs/?.lua;" .. package.path
local core = require "usher.house.core"
local kinds = require "base.argument_kinds"
local test = require "usher.test"

local POLICY = "return policy { price = function(_, _, place) return place.type and 1000 or 2000 end }"
local SETTINGS = { transfer = { "--set", "holder=The Playhouse", "--set", "iban=DE02120300000000202051" },
    ["self-service"] = { "--set", "pass=true" } }
local SERIES = "set-series both Both default=30 1 2 --online"
local SUBSCRIBE = "sell-subscription both FLOOR*3 --customer sue --method cash"

--- Each case starts with ann's booking and hal's hold, each of FLOOR*3 at event 1. Its last line is the command.
--- `floor` has the places that are then held, booked and blocked there.
local CASES = {
    hold = { "hold 1 bob FLOOR*3", floor = "6 3 0" },
    book = { "book 1 bob FLOOR*3", floor = "3 6 0" },
    reserve = { "block 1 FLOOR*2", "reserve 1 bob FLOOR*3 --until 2026-02-01 --unblock", floor = "6 3 0" },
    sell = { "block 1 FLOOR*4", "sell 1 bob FLOOR*3 --method cash --unblock", floor = "3 6 1" },
    ["import-booking"] = { "import-booking 1 bob 7 FLOOR*3 --price 90 --booked-at 2025-03-04T10:00Z", floor = "3 6 0" },
    ["sell-package"] = { [[set-package both '{"name":"Both","dates":["1","2"],"price":3000}']],
        "sell-package both bob FLOOR*3 --method cash", floor = "3 6 0" },
    ["set-seats"] = { "set-seats $hal FLOOR*1", floor = "1 3 0" },
    ["add-seats"] = { "add-seats $ann FLOOR*3", floor = "3 6 0" },
    release = { "release $hal FLOOR*2", floor = "1 3 0" },
    cancel = { "cancel $ann FLOOR*2", floor = "3 1 0" },
    move = { "move $ann FLOOR*1 A1 FLOOR*1 A2", "move $ann A1 PIT*1 A2 PIT*1", floor = "3 1 0" },
    ["move-free"] = { "move-free $ann FLOOR*1 A1 FLOOR*1 A2 --reason mud",
        "move-free $ann A1 PIT*1 A2 PIT*1 FLOOR*1 PIT*1 --reason mud", floor = "3 0 0" },
    swap = { "book 1 bob A1", "swap $ann FLOOR*1 $bob A1" },
    split = { "split $ann FLOOR*2" },
    ["change-type"] = { "change-type $ann FLOOR*2=child --reason age" },
    ["waive-price"] = { "waive-price $ann FLOOR*2 --reason friend" },
    ["set-price"] = { "set-price $ann 500 FLOOR*2 --reason friend" },
    admit = { "admit $ann FLOOR*2" },
    block = { "block 1 FLOOR*3", floor = "3 3 3" },
    unblock = { "block 1 FLOOR*4", "unblock 1 FLOOR*3", floor = "3 3 1" },
    ["keep-house-seats"] = { "keep-house-seats 1 FLOOR*3 --release 2h", floor = "3 3 3" },
    ["release-house-seats"] = { "keep-house-seats 1 FLOOR*4 --release 2h", "release-house-seats 1 FLOOR*3",
        floor = "3 3 1" },
    ["seat-names"] = { "seat-names 1 FLOOR" },
    ["cancel-seat"] = { "cancel-seat 1 FLOOR*3", refusal = { hint = "use cancel ORDER FLOOR*3" } },
    ["withdraw-seat"] = { "withdraw-seat 1 FLOOR*3", refusal = { hint = "use block 1 FLOOR*3" } },

    ["cancel-tickets"] = { "cancel-tickets $ann 1:FLOOR", floor = "3 2 0" },
    ["pass-tickets"] = { "pass-tickets $ann 1:FLOOR Bob bob@example.org" },
    ["offer-tickets"] = { "block 1 A1 A2 PIT*9 FLOOR*14", "offer-tickets $ann 1:FLOOR", floor = "3 2 14" },
    ["hold-subscription"] = { SERIES, "hold-subscription both sue 1 FLOOR*3", floor = "6 3 0" },
    ["sell-subscription"] = { SERIES, SUBSCRIBE, floor = "3 6 0" },
    ["subscription-sale"] = { SERIES, "subscription-sale 1 FLOOR*3" },
    ["subscription-panel"] = { SERIES, SUBSCRIBE, "subscription-panel $sue --selected-tickets FLOOR", floor = "3 6 0" },
    ["change-subscriber"] = { SERIES, SUBSCRIBE, "change-subscriber $sue FLOOR --seat A2 --reason knee",
        floor = "3 5 0" },
    ["cancel-subscriber"] = { SERIES, SUBSCRIBE, "cancel-subscriber $sue FLOOR", floor = "3 5 0" },
    ["exchange-date"] = { SERIES, SUBSCRIBE, "exchange-date $sue 1 3" },
    -- Standing places are all alike, so their subscribers have no claim in a renewal.
    ["wish-seats"] = { SERIES, SUBSCRIBE, "wish-seats $sue --first FLOOR*3", refusal = { code = "DENIED" },
        floor = "3 6 0" },
}

local function day(n)
    return { currency = "EUR", attributes = { title = "Fern", start = ("2026-06-%02d 12:00"):format(n) } }
end

local function new_house(plugins)
    local house = test.house { policy = POLICY, rows = { "A: .." }, areas = { FLOOR = 20, PIT = 9 },
        events = { ["1"] = day(1), ["2"] = day(2), ["3"] = day(3) } }
    for _, name in ipairs(plugins) do
        house:grants { "install-plugin", name, "--yes", table.unpack(SETTINGS[name] or {}) }
    end
    return house
end

--- The plugin of each command with an argument or option that means a seat, or false if it is built in.
local plugin_of = {}

setup(function()
    local house = new_house { "mail", table.unpack(require("base.feature_files").shipped_plugins) }
    local commands = dofile(".ci/docs/lib/definitions.lua").all()
    for _, text in ipairs(house.store:commands(house.vm)) do commands[#commands + 1] = core.json.decode(text) end
    for _, command in ipairs(commands) do
        for _, argument in ipairs(command.args) do
            if kinds.of(argument) == "seat" then plugin_of[command.name] = command.plugin or false end
        end
    end
end)

local function names_of(map)
    local names = {}
    for name in pairs(map) do names[#names + 1] = name end
    table.sort(names)
    return names
end

it("has a case for every command that takes a seat", function() assert.same(names_of(plugin_of), names_of(CASES)) end)

for _, name in ipairs(names_of(CASES)) do
    local case = CASES[name]
    it(name .. (case.refusal and " refuses" or " takes") .. " standing places", function()
        local house = new_house(plugin_of[name] and { "mail", plugin_of[name] } or {})
        house:play "book 1 ann FLOOR*3 --method card\nhold 1 hal FLOOR*3"
        for i = 1, #case - 1 do house:grants(case[i]) end
        assert.equal(name, case[#case]:match "%S+")
        if case.refusal then house:refuses(case[#case], case.refusal) else house:grants(case[#case]) end
        local floor = house:grants "event 1".areas[1]
        assert.equal(case.floor or "3 3 0", ("%d %d %d"):format(floor.held, floor.booked, floor.blocked or 0))
    end)
end

it("the door counts tickets together that have moved into an area one by one", function()
    local house = new_house {}
    house:play "book 1 ann A1 A2 FLOOR*1\nmove $ann A1 FLOOR*1 A2 FLOOR*1"
    local status = house:grants("admit $ann FLOOR*2", { places = 3, admitted = 2 })
    assert.same({ 1, 3, 2 }, { #status.seats, status.seats[1].count, status.seats[1].admitted })
end)

describe("a production's standing house seats", function()
    local house
    local function kept(event)
        local area, row = house:grants("event " .. event).areas[1], house:grants("house-seats " .. event)[1]
        return { area.area, area.blocked, row and row.count }
    end

    before_each(function()
        house = test.house { policy = POLICY, events = {}, charts = {
            field = { areas = { { name = "FIELD", capacity = 20 } } },
            tent = { areas = { { name = "TENT", capacity = 8 } } } } }
        house:grants [[set-price-list fern '{"currency":"EUR","prices":{"default":"5"}}']]
        house:grants "add-production fern --title Fern --chart field --zone UTC"
        house:grants "add-dates fern '2026-06-05 12:00'"
        house:grants "keep-house-seats fern-1 FIELD*6 --release 2h"
    end)

    it("are kept in a draft, and at dates that are added later", function()
        house:grants "release-house-seats fern-1 FIELD*2"
        house:grants "add-dates fern '2026-06-06 12:00'"
        assert.same({ { "FIELD", 4, 4 }, { "FIELD", 4, 4 } }, { kept "fern-1", kept "fern-2" })
        house:grants "remove-production fern"
    end)

    it("are sold before the other blocked places", function()
        house:grants "set-production fern --status published"
        house:grants "block fern-1 FIELD*3"
        house:grants "sell fern-1 ann FIELD*4 --method cash --unblock"
        assert.same({ "FIELD", 5, 2 }, kept "fern-1")
    end)

    it("move to another hall as far as it has room", function()
        house:grants "set-production fern --status published"
        house:grants "block fern-1 FIELD*3"
        house:grants "book fern-1 ann FIELD*2"
        assert.same({ "FIELD*3" }, house:grants "change-hall fern-1 tent".unblocked)
        assert.same({ "TENT", 6, 3 }, kept "fern-1")
    end)
end)
