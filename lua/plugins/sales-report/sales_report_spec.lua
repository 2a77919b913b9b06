local test = require "usher.test"

describe("sales-report", function()
    local house, periods
    before_each(function()
        house = test.house { rows = { "A stalls: ...." }, now = "2026-05-10", plugins = { { ".", { days = 7 } } },
            events = { hamlet = { attributes = { title = "<Hamlet>" } } } }
        periods = {}
        house:fake_command("sales", function(arguments)
            periods[#periods + 1] = arguments.from
            if arguments.from == "soon" then return nil, "that is not a date", "BADARG" end
            if arguments.by == "currency" then return { { currency = "EUR", tickets = 3, total = 8500 } } end
            return { { event = "hamlet", currency = "EUR", tickets = 2, total = 7000 },
                { event = "removed", currency = "EUR", tickets = 1, total = 1500 } }
        end)
    end)

    local function get(query) return house:as { access = "operator" }:request("GET /x/sales-report/" .. query) end

    it("lists each event with its title as text, and the total", function()
        local page = get("").body
        assert.matches("<td>&lt;Hamlet&gt;</td><td>2</td><td>70.00 EUR</td>", page, 1, true)
        assert.matches("<td>removed</td>", page, 1, true)
        assert.matches("<th>Total</th><td>3</td><td>85.00 EUR</td>", page, 1, true)
        assert.equal("2026-05-03", periods[1])
    end)

    it("explains an invalid period", function()
        local response = get "?from=soon"
        assert.equal(400, response.status)
        assert.matches("that is not a date", response.body)
    end)

    it("is only for staff", function()
        assert.equal(401, house:request("GET /x/sales-report/").status)
    end)
end)
