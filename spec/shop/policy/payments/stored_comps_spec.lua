--- Tests how reports and plugins show the stored payments with the method `comp`, which no request can make any more.
local command_line = require "base.command_line"
local script_side = require "usher.house.script_side"
local test = require "usher.test"

local POLICY = [[return policy { price = function(_, _, place) return place.event.id == "1" and 4000 or 2000 end,
    charges = { { text = "State", percent = 5, tax = true },
        { text = "City", percent = 2.5, tax = true, same_base = true } } }]]

describe("a stored comp", function()
    local house

    before_each(function()
        local function event(day)
            return { currency = "EUR", attributes = { title = "Hamlet", start = ("2027-02-%d 19:30"):format(day) } }
        end
        house = test.house { policy = POLICY, rows = { "A: ...." }, events = { ["1"] = event(20), ["2"] = event(21) },
            now = "2027-01-04 10:00", user = { name = "meg", access = "admin" } }
        house.accepts_comps = true
    end)

    --- Returns the given fields of each row of a report as a line.
    local function report(line, fields)
        local side, lines = script_side.of(house), {}
        side:current():add_built_in()
        local outcome = side:finish(side:ready():call((command_line.split(line)), house.user)).outcome
        assert.is_nil(outcome.code, outcome.message)
        for i, row in ipairs(test.json.decode(outcome.json)) do
            lines[i] = fields:gsub("%S+", function(name) return row[name] or "-" end)
        end
        return lines
    end

    it("has its share in each tax", function()
        house:play [[book 1 ann A1 --method cash
            o = book 1 ann A2 A3 --method comp
            cancel $o A3
            p = book 1 ann A4 --unpaid
            pay $p 2150 --method comp]]
        assert.same({ "City 12000 6000 150", "State 12000 6000 300" }, report("tax", "name base comp_base comp_tax"))
    end)

    it("counts in no total of the takings", function()
        house:play "book 1 ann A1 --method cash\nbook 1 ann A2 --method comp"
        assert.same({ "- cash 4300", "- comp 4300", "user - 4300", "method cash 4300", "method comp 0",
            "currency - 4300" }, report("takings --by user,method --totals", "total_of method net"))
    end)

    it("is named in the mail with the tickets", function()
        house:install "usher:mail"
        house:play [[o = hold 1 bob A3
            set-contact $o --email bob@example.org
            pay $o 500 --method comp
            confirm $o --method card]]
        house:run_jobs()
        local text = house:sent_mail()[1].text
        assert.matches("Total: €43.00", text, nil, true)
        assert.matches("Of this, free of charge: €5.00", text, nil, true)
    end)

    it("promises no refund when its buyer moves to a cheaper date", function()
        house:install "usher:self-service"
        local order = house:grants "book 1 ann A3 --method comp".id
        house:as { guest = "ann" }:grants(("change-date %s 2"):format(order), { refund = 0 })
    end)
end)
