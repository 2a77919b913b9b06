-- An airline. Cabins are overbooked, and seats are assigned at check-in.
local rules = require "usher.rules"

return policy {
    name = "airline",
    hold_ttl = "20m", hold_max = "1h", late_confirm = true,
    rules = {
        -- With `seats = true`, a cabin's limit also counts the passengers who already have an assigned seat.
        rules.overbook({ ECONOMY = 110, BUSINESS = 102 }, { seats = true }),
        rules.max_per_customer(9, { exempt = { "groups" } }),
        rules.window { from = "-330d", to = "-45m" },
        -- Only the command `check-in` may assign seats, because it picks them in the cabin that was booked.
        rule {
            name = "check-in-only",
            seat = function(_, ask) return ask.command == "check-in" end,
            message = "seats are assigned at check-in", hint = "book the cabin: ECONOMY*1",
        },
    },
    price = rules.price_zones { economy = { 18900, child = 9900 }, business = 69900 },
    commands = { require "check_in" },
}
