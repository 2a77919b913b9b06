-- This policy sells up to six tickets to each customer. Replace it with your own rules.
local rules = require "usher.rules"

local child_needs_adult = rule {
    name = "child-needs-adult",
    on = "always", -- Also after a cancellation, a split or any other change.
    check = function(_, ask)
        for _, place in ipairs(ask.seats) do
            if place.type ~= "child" then return true end
        end
        return nil, { message = "children need an adult in the same order" }
    end,
}

return policy {
    hold_ttl = "10m",
    rules = { rules.max_per_customer(6), child_needs_adult },
    price = rules.price_zones { default = { 2500, child = 1200 } },

    -- Hooks run inside the transaction, so what they store is always consistent with the orders.
    hooks = {
        booked = function(tx, order)
            tx:set("last-booking", { price = order.price, at = tx.now })
        end,
    },
}
