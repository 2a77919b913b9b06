--- The console's CSV output is safe to open in a spreadsheet, and has decimal amounts.
package.path = "lua/?.lua;" .. package.path
local render = require "console.render"

local function csv(value, columns, command)
    return (render.render("", value, columns or {}, { format = "csv", piped = true, command = command }))
end

describe("CSV output", function()
    it("turns formulas into text, in cells, headers and plain lists", function()
        for _, text in ipairs { "=1+1", "=A1", "+SUM(A1)", "-2+3", "@SUM(A1)", "+cmd|x!A1", " =1+1", "-1+cmd|x" } do
            assert.equal("v\n'" .. text, csv { { v = text } })
            assert.equal("'" .. text .. "\n1", csv { { [text] = 1 } })
            assert.equal("'" .. text, csv { text })
        end
        assert.equal('v\n"\'=HYPERLINK(""x"")"', csv { { v = '=HYPERLINK("x")' } })
    end)

    it("leaves numbers, phone numbers and handles unchanged", function()
        for _, value in ipairs { -5, -0.25, "-12.50", "+4930123", "+49 (30) 12-3", "@ann", "-", "a=b" } do
            assert.equal("v\n" .. value, csv { { v = value } })
        end
    end)

    it("adds an order's price in major units after the released columns", function()
        for currency, expected in pairs { EUR = "35.00", JPY = "3500", KWD = "3.500" } do
            local text = csv({ { order = "O", seats = {}, price = 3500, currency = currency } }, nil, "orders")
            assert.truthy(text:find "^order,event,status,customer,seats,expires_at,price,currency,lines,metadata,"
                and text:find "booked_at,refunds,price_decimal")
            assert.truthy(text:find(("\nO,,,,,,3500,%s,,,,,%s"):format(currency, expected), 1, true), text)
        end
    end)

    it("shows a report's amounts in major units, unless a user's command has the report's name", function()
        local row = { currency = "EUR", received = 3500, refunded = 4000, net = -500, zone = "UTC" }
        assert.equal("received,net\n35.00,-5.00", csv({ row }, { "received", "net" }, "takings"))
        assert.equal("total\n3500", csv({ { total = 3500 } }, nil, "sales"))
    end)
end)
