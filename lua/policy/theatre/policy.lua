-- A theater. An order must not leave a single free seat between occupied seats. An expired hold can still be confirmed
-- while its seats are free.
local rules = require "usher.rules"

return policy {
    name = "theatre",
    hold_ttl = "15m", hold_max = "30m", late_confirm = true,
    rules = {
        rules.max_per_customer(6, { exempt = { "box-office" } }),
        -- Forbid leaving a single free seat, except at an aisle or if the buyer has no alternative in the section.
        rules.no_orphans { aisles = true, feasible = "block" },
        rules.window { to = "-0s" }, -- The sale ends when the play starts.
    },
    price = rules.price_zones { stalls = 6500, circle = { 4500, student = 2000 }, default = 3000 },
}
