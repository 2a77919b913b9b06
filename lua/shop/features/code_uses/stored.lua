local LOGGED_AS = "\1code" -- The rest of a key may be a voucher or a gift card, which is secret.

---@type table<string, StoredData>
return {
    uses = { prefix = "\1code-uses:", personal = false, restore = "store", retire = "own",
        logged_as = LOGGED_AS, aliased_by = "codes" },
    parts = { prefix = "\1code-parts:", personal = false, restore = "restored", retire = "own",
        logged_as = LOGGED_AS, aliased_by = "codes" },
    reserved = { prefix = "\1code-reserved:", personal = false, restore = "own", retire = "stays",
        logged_as = LOGGED_AS, aliased_by = "codes" },
    given = { prefix = "\1code-given:", personal = { "key" }, erase = "customer", restore = "order", order = "/(%w+)$",
        retire = "own", logged_as = LOGGED_AS, aliased_by = "codes" },
    givers = { prefix = "\1code-givers:", personal = { "key" }, erase = "search", restore = "order", order = "^(%w+)/",
        retire = "own", logged_as = LOGGED_AS, aliased_by = "codes" },
    payment = { prefix = "\1code-payment:", personal = false, restore = "own", retire = "own",
        logged_as = LOGGED_AS, aliased_by = "codes" },
    payments = { key = "\1code-payments", personal = false, restore = "always", retire = "stays",
        logged_as = LOGGED_AS },
}
