-- The default policy, which a cluster uses until you deploy one. Any customer may take any free seat, which costs
-- nothing unless the event belongs to a production. A hold lasts 10 minutes and can be extended to 30.
--
-- To start your own policy, run `usher policy new FOLDER` (docs/program/write-policy.md), and set rules and prices:
--
--     local rules = require "usher.rules"
--     rules = { rules.max_per_customer(6), rules.no_orphans { aisles = true } },
--     price = rules.price_zones { stalls = 6500, circle = 4500 },
--
-- The commands, such as hold, book, best and wait, are also written in Lua and are in lua/features. To change one,
-- wrap it in your policy's `wrappers` (docs/program/commands.md#wrap-a-command).
return policy {
    name = "default",
    hold_ttl = "10m",
    hold_max = "30m",
    rules = {},
}
