--- A policy that adds a custom command, `upgrade`.
local rules = require "usher.rules"

return policy {
    name = "upgrade",
    price = rules.price_zones { default = 1000, stalls = 6500, circle = 4500 },
    commands = { require "upgrade" },
}
