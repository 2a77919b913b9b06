--- What the shop's features add to the client's output (base/console_declarations.lua).
local library = require "usher.csv"
local render = require "console.output.render"

local function draw(value, context)
    context.format, context.width, context.height = context.format or "table", 80, 24
    return (render.render("", value, {}, context))
end

local function csv(value) return draw(value, { format = "csv", piped = true }) end

describe("CSV output", function()
    it("adds an invoice's totals and rates in decimal columns after the others", function()
        local function invoice(serial, net, tax, percent)
            return { serial = serial, currency = "EUR", net = net, gross = net + tax,
                taxes = { { percent = percent, base = net, amount = tax } } }
        end
        local rows = library.decode(csv { invoice(1, 6655, 1265, 19), invoice(2, -1000, -81, 8.1) })
        assert.equal("currency gross net serial taxes net_decimal tax_decimal gross_decimal base_19_decimal "
            .. "base_8.1_decimal tax_19_decimal tax_8.1_decimal", table.concat(rows[1], " "))
        assert.equal("66.55|12.65|79.20|66.55||12.65|", table.concat(rows[2], "|", 6))
        assert.equal("-10.00|-0.81|-10.81||-10.00||-0.81", table.concat(rows[3], "|", 6))
    end)

    it("ends with the codes and details of tickets, which a table shows too", function()
        local value = { order = "7H2K", status = "booked", tickets = {
            { event = "1", seat = "A1", code = "AB-CD", gate = "North 1" },
            { event = "1", seat = "A2", code = "EF" } } }
        assert.matches('^order,status,tickets,codes,ticket_details\n7H2K,booked,A1 A2,AB%-CD EF,".*North 1', csv(value))
        assert.matches("^order,status,tickets,codes,ticket_details\n7H2K,held,,,$",
            draw({ order = "7H2K", status = "held", tickets = {} }, { format = "csv", command = "tickets" }))
        assert.matches("\ntickets +A1 A2\ntickets:\n.*AB%-CD +North 1 +A1\n", draw(value, { piped = true }))
    end)
end)

it("a cancellation suggests the command that undoes it", function()
    for kind, undo in pairs { event = "uncancel%-event gala", production = "uncancel%-production gala" } do
        local text = draw({ [kind] = "gala", restorable_until = 1, failed_count = 0 }, { piped = false })
        assert.matches(undo, (text:gsub("%s+", " ")))
    end
end)

describe("the output of tills", function()
    it("has decimals in a table, and minor units in CSV", function()
        local function text(format, piped)
            return (render.render("", { { currency = "EUR", counted = 423550, difference = -5 } },
                { "counted", "difference" }, { format = format, piped = piped, width = 80, command = "tills" }))
        end
        assert.matches("4235%.50 +%-0%.05", text("table", false))
        assert.matches("4235%.50 +%-0%.05", text("table", true))
        assert.matches("423550,%-5", text("csv", true))
    end)
end)
