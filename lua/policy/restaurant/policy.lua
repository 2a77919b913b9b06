-- A restaurant. Guests book a whole table for their party size, but stools at the bar are booked individually.
local rules = require "usher.rules"

return policy {
    name = "restaurant",
    hold_ttl = "5m", wait_ttl = "10m",
    rules = { rules.whole_tables { shared = { "bar" }, on = "always" }, rules.window { to = "-30m" } },
    best = { score = require("usher.scores").tight() },
    commands = { require "reserve" },
}
