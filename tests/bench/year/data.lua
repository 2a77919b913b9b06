--- A coach company's year. Trips start from half a year ago to half a year ahead, and orders were paid during the last
--- year. An order has two seats, a fee, a tax and contact details. Every 50th is an agency's, and other customers
--- have four. Redis and Tarantool run this file too, so it is also valid in Lua 5.1.
local DAY, YEAR, ROUTES = 86400, 365 * 86400, 200

return function(events, orders, now)
    local year = { events = events, orders = orders, price = 3900, first_quarter_ends = now - 91 * DAY }

    function year.event(e)
        return { id = "trip" .. e, title = string.format("Route %03d", e % ROUTES), route = "r" .. e % ROUTES,
            start = now - math.floor(YEAR / 2) + math.floor(e * YEAR / events) }
    end

    function year.order(o)
        local customer = o % 50 == 0 and "agency" or "c" .. o % math.floor(orders / 4)
        local row, seat = string.char(65 + math.floor(o % 20 / 5)), o % 5 * 2 + 1
        return { event = "trip" .. math.floor(o * events / orders), customer = customer, reference = "pay" .. o,
            seats = { row .. seat, row .. seat + 1 }, paid_at = now - YEAR + math.floor(o * YEAR / orders),
            metadata = string.format('{"name":"Robin Vale%sx","email":"%s@example.org"}', customer, customer) }
    end

    --- Returns what Usher adds to an order by itself: an ID in no particular order, and the lines of the bill.
    function year.booking(o, order)
        local function line(kind, text, gross, tax) return { kind, text, 1, gross, "VAT", 7, gross - tax, tax } end
        return string.format("%05X%08X", o * 648391 % 1048576, o), { line("ticket", order.seats[1], 1900, 124),
            line("ticket", order.seats[2], 1900, 124), line("fee", "Service", 100, 7) }
    end

    return year
end
