--- A policy whose wrapper gives `cancel` an option, a fee and a field of the response.
return [[
local phone_fee = {
    options = { { "by-phone", "bool", help = "the customer has telephoned" } },
    run = function(tx, req, proceed)
        if not req.by_phone or req.order.status ~= "booked" then return proceed(req) end
        tx:add_line(req.order, { text = "Telephone fee", amount = 200, refundable = false,
            seats = req.seats[1] and req.seats })
        return proceed(req), { phone_fee = 200 }
    end,
}

return policy {
    price = function() return 2500 end,
    wrappers = { cancel = phone_fee },
}
]]
