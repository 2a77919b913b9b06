local test = require "usher.test"

describe("sales-report", function()
    local house, staff, period
    before_each(function()
        house = test.house { rows = { "A: ...." }, events = { play = { attributes = { title = "<b>Hamlet</b>" } } } }
        house:install "."
        staff = house:as { access = "operator" }
        -- The fixture has no built-in node commands.
        house:fake_command("sales", function(args)
            period = { from = args.from, to = args.to }
            if args.from == '"><i>' then return nil, "invalid day " .. args.from, "BADARG" end
            if args.from == "2020-01-01" then return {} end
            if args.by == "currency" then return { { currency = "EUR", tickets = 3, total = 8500 } } end
            return { { event = "play", currency = "EUR", tickets = 2, total = 7000 },
                { event = "removed", currency = "EUR", tickets = 1, total = 1500 } }
        end)
    end)

    it("lists each event and the total, and escapes titles", function()
        local page = staff:request("GET /x/sales-report/").body
        assert.matches("<td>&lt;b&gt;Hamlet&lt;/b&gt;</td><td>2</td><td>70.00 EUR</td>", page, 1, true)
        assert.matches("<td>removed</td><td>1</td><td>15.00 EUR</td>", page, 1, true)
        assert.matches("<th>All events</th><td>3</td><td>85.00 EUR</td>", page, 1, true)
    end)

    it("passes on the period without its empty fields", function()
        assert.matches("Nothing was sold", staff:request("GET /x/sales-report/?from=2020-01-01&to=").body)
        assert.same({ from = "2020-01-01" }, period)
    end)

    it("shows an invalid period as text", function()
        local response = staff:request "GET /x/sales-report/?from=%22%3E%3Ci%3E"
        assert.equal(400, response.status)
        assert.matches("invalid day", response.body)
        assert.not_matches("<i>", response.body)
    end)

    it("is only for staff", function()
        assert.equal(401, house:request("GET /x/sales-report/").status)
        assert.equal(403, house:as { access = "client" }:request("GET /x/sales-report/").status)
    end)
end)
