-- A hall with dynamic pricing. Prices rise by 10 percent for each quarter of the seats that is taken. Seats with a
-- restricted view cost less, and the booking fee is not refundable.
local PRICES = { stalls = 6000, balcony = 4000 }

return policy {
    name = "demand",
    price = function(_, _, place)
        local counts = place.event.counts
        local quarters = (counts.held + counts.booked) * 4 // place.event.seats_total
        local price = (PRICES[place.category] or 5000) * (10 + quarters) // 10
        if place.seat and place.seat.restricted then price = price * 7 // 10 end
        return price
    end,
    charges = {
        { text = "Booking fee", per = "ticket", price = 150, refundable = false },
        { text = "VAT 7 %, included", percent = 7, included = true },
    },
}
