local LOGGED_AS = "\1code" -- The rest of a key may be a voucher or a gift card, which is secret.

---@type table<string, StoredData>
return {
    code = { prefix = "\1code:", personal = false, restore = "own", retire = "stays",
        logged_as = LOGGED_AS, aliased_by = "codes" },
    used = { prefix = "\1code-used:", personal = false, restore = "own", retire = "stays",
        logged_as = LOGGED_AS, aliased_by = "codes" },
    currency = { prefix = "\1code-currency:", personal = false, restore = "restored", retire = "stays",
        logged_as = LOGGED_AS, aliased_by = "codes" },
    history_start = { key = "\1code-history", personal = false, restore = "always", retire = "stays",
        logged_as = LOGGED_AS },
    history = { prefix = "\1code-history:", personal = false, restore = "always", retire = "stays",
        logged_as = LOGGED_AS, aliased_by = "codes" },
    removed = { prefix = "\1code-removed:", personal = false, restore = "always", retire = "stays",
        logged_as = LOGGED_AS, aliased_by = "codes" },
}
