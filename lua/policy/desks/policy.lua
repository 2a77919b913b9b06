-- Desks by the hour. Each time slot is an event with a `start`, and all slots use the office's chart. A longer stay
-- is one order with the same desk at several slots.
local rules = require "usher.rules"

local half_day = rule {
    name = "half-day", code = "LIMIT", message = "a booking has at most 4 slots",
    check = function(_, ask) return #ask.all <= 4 end, -- `ask.all` has the order's desks at all of its slots.
}

return policy {
    name = "desks",
    rules = { rules.max_per_customer(1), rules.window { to = "+30m" }, half_day },
    price = rules.price_zones { default = 400, window = 600 }, -- Per slot.
}
