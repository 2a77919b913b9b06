--- The readers of dates and amounts understand a cell or report it.
package.path = "lua/?.lua;" .. package.path
local amounts = require "base.cells.amounts"
local calendar = require "base.calendar"
local dates = require "base.cells.dates"

describe("a date", function()
    it("is read in the forms that people write", function()
        for _, text in ipairs { "2024-11-29 19:30", "2024/11/29 19:30", "29.11.2024, 19.30 Uhr", "29. 11. 24 19:30",
            "11/29/24 7:30 PM", "29/11/2024 19h30", "Nov 29, 2024 7:30\u{202f}p.m.", "29-Nov-24 19:30",
            "Friday, November 29th, 2024 at 7:30pm", "ven. 29 novembre 2024 à 19h30",
            "29 de noviembre de 2024 19:30" } do
            assert.equal("2024-11-29 19:30", dates.read(text), text)
        end
        assert.equal("2024-11-29 00:00", dates.read "2024-11-29 12 AM")
        assert.equal("2024-11-29 19:30:05-05:00", dates.read "2024-11-29 19:30:05 -0500")
        assert.equal("2024-11-29 08:00:00-08:00", dates.read "2024-11-29T08:00-08:00")
        assert.equal("2024-11-29 19:30Z", dates.read "2024-11-29 19:30 UTC")
        assert.equal("2024-11-29 19:30 Europe/Berlin", dates.read "29.11.2024 19:30 Europe/Berlin")
        require "usher.house.core" -- It has the time zones.
        assert.same({ "2024-11-29 19:30+01:00", "2024-07-01 19:30+02:00" },
            { dates.read "2024-11-29 19:30 CET", dates.read "1.7.2024 7:30 pm cet" })
        assert.equal("2024-01-05", dates.read "Fri 1/5/2024")
    end)

    it("is reported if it is ambiguous, impossible or incomplete", function()
        for _, text in ipairs { "1/5/2024", "29/11/24", "2023-02-29 10:00", "13.13.2024", "29 Nov 19:30", "45625",
            "Sat 29 Nov 2024", "2024-11-29 19:30-21:30", "2024-11-29 22:00-02:00", "2024-11-29 19:30 EST",
            "2024-11-29 13:30 PM", "2024-11-29 19", "2024-11-29 19.5", "29 jui 2024", "" } do
            local date, message = dates.read(text)
            assert.is_nil(date, text)
            assert.is_string(message)
        end
    end)

    it("takes its order from a column only if a single order fits", function()
        assert.equal("dmy", dates.order_of { "1/5/2024", "13/5/2024 10:00" })
        assert.is_nil(dates.order_of { "1/5/2024", "2/5/2024", "5.13.2024" })
        assert.is_nil(dates.order_of { "13/5/2024", "5/13/2024" })
    end)

    it("is never read as another day", function()
        math.randomseed(1)
        for _ = 1, 3000 do
            local y, m, d = calendar.date(math.random(calendar.days(2001, 1, 1), calendar.days(2099, 12, 31)))
            local year, separator = math.random(2) == 1 and tostring(y) or ("%02d"):format(y % 100), math.random(2)
            local order, parts = table.unpack(({ { "dmy", { d, m, year } }, { "mdy", { m, d, year } },
                { "ymd", { year, m, d } } })[math.random(3)])
            local text, right = table.concat(parts, ("/-"):sub(separator, separator)), ("%d-%02d-%02d"):format(y, m, d)
            assert.equal(right, dates.read(text, order), text)
            assert.equal(right, dates.read(text) or right, text)
        end
    end)
end)

describe("an amount", function()
    it("is read with its currency's sign and thousands separators", function()
        for _, text in ipairs { "1235.50", "1,235.50", "1.235,50 €", "€1,235.5", "EUR 1 235,50", "1'235.50",
            "1\u{202f}235,50\u{a0}€", "1235.5000" } do
            assert.equal(123550, amounts.read(text, "EUR"), text)
        end
        assert.same({ 2000, -2000, 2000, 1200, 1200, 100000000 }, { amounts.read("$20.00", "USD"),
            amounts.read("-$20", "USD"), amounts.read("20,- €", "EUR"), amounts.read("¥1,200", "JPY"),
            amounts.read("1200.00", "JPY"), (amounts.read("1,000,000", "USD")) })
    end)

    it("is reported if it is ambiguous or in another currency", function()
        for _, text in ipairs { "1,235", "1.235", "20.000", "12,34,56", "1.235.50", "$20", "20 USD", "20.005", "(20)",
            "20%", "2 x 10", "1 23", "free", "" } do
            assert.is_nil(amounts.read(text, "EUR"), text)
        end
        assert.is_nil(amounts.read("$20"))
    end)
end)

it("random text gives a result or a message", function()
    local pieces = { "1", "12", "2024", "000", ".", ",", "/", "-", ":", " ", "pm", "T", "+", "€", "\xff",
        "may", "h", "%" }
    math.randomseed(2)
    for _ = 1, 20000 do
        local text = ""
        for _ = 1, math.random(10) do text = text .. pieces[math.random(#pieces)] end
        local date, why = dates.read(math.random(2) == 1 and text or "1.5.2024 " .. text)
        assert(date and calendar.parse((date:gsub(" %a+/.*", ""))) or not date and why, text)
        local amount, message = amounts.read(text, "EUR")
        assert(math.type(amount) == "integer" or message, text)
    end
end)
