local rules = require "usher.rules"

return plugin { name = "house-rules",
    rules = { rules.max_per_customer(6), rules.party { max = 6 }, rules.hold_cap(6), rules.adjacent(),
        rules.no_orphans(), rules.distance(1), rules.whole_tables() },
    commands = { { name = "house-rules", aliases = { "scan" }, summary = "Show the rules", run = next } },
}
