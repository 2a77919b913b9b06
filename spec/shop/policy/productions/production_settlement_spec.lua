--- The settlement of a command that changes the same order in several steps.
local command_line = require "base.command_line"
local script_side = require "usher.house.script_side"
local test = require "usher.test"

describe("an unpaid order for several dates", function()
    it("is due once when its production is called off, and when that is undone", function()
        local house = test.house { rows = { "A: ." }, charts = { hall = { "A: ...." } }, now = "2027-01-04 10:00",
            user = { name = "boss", access = "admin" } }
        house:play [[set-price-list show '{"currency":"EUR","prices":{"default":"40"}}'
            add-production show --title Show --chart hall --zone UTC
            add-dates show 2027-02-01T19:00 2027-02-02T19:00
            set-production show --status published
            add-production other --title Other --chart hall --zone UTC --price-list show
            add-dates other 2027-02-03T19:00
            set-production other --status published
            book show-1 ann A1 show-2:A1 other-1:A1 --unpaid
            book show-1 bob A2 show-2:A2 --unpaid]]
        local side = script_side.of(house)
        side:current():add_built_in()
        local function due(line)
            local outcome = side:finish(side:ready():call((command_line.split(line)), house.user)).outcome
            assert.is_nil(outcome.code, outcome.message)
            return test.json.decode(outcome.json).settlement.due
        end
        assert.equal(4000, due "cancel-production show --dry-run")
        assert.equal(4000, due "cancel-production show")
        assert.equal(20000, due "uncancel-production show")
    end)
end)
