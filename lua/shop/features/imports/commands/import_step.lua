--- The commands `import-step`, which writes the bookings and gift cards of `import`, `imported-orders` and
--- `exchange-gift-card`.
local function gift_cards() return require "features.imports.gift_cards" end

local function step(tx, req)
    local writer = req.kind == "bookings" and { add = require("features.imports.orders").book } or gift_cards().writer
    return require("features.imports.steps").run(tx, req.kind, writer, req.step)
end

return {
    command {
        name = "import-step", group = "orders", kind = "transaction", access = "operator", staff_role = "manager",
        since = "0.5.0", response = "ImportStep", audience = "usher",
        summary = "Write or list a part of an import",
        example = "import-step bookings {}",
        description = "`import` and `undo-import` repeat this command. Each step is safe to repeat.",
        args = { { "kind", { "bookings", "gift-cards" }, help = "the kind of list" },
            { "step", "json", means = "internal", secret = true, help = "the step" } },
        errors = { BADARG = "The step is invalid." },
        run = step,
        again = function() return {} end,
    },
    command {
        name = "imported-orders", group = "orders", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier", since = "0.7.0", response = "ImportedOrders", audience = "usher",
        summary = "Find imported orders by their old numbers",
        example = "imported-orders 0123456789abcdef01234567",
        description = "`search` runs this command.",
        args = { { "hashes", "string", means = "internal", many = true, secret = true, help = "the numbers' hashes" } },
        run = function(tx, req)
            return { ids = json.list(require("features.imports.records").find(tx, req.hashes)) }
        end,
    },
    command {
        name = "exchange-gift-card", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier", since = "0.5.0", response = "StoredCode",
        summary = "Replace an imported gift card whose code is easy to guess",
        example = "exchange-gift-card G1001",
        description = [[Moves the balance of a gift card that works only at the counter to a new card, which works in
            the shop too. Returns the new card.]],
        args = { { "code", "string", means = "code", secret = true, help = "the old card's code" } },
        errors = { NOTFOUND = "There is no such gift card.",
            CONFLICT = "The card is empty, has expired or already works in the shop." },
        run = function(tx, req)
            local card = gift_cards().exchange(tx, req.code)
            require("features.access.audit").record(tx, "code", "created", "…" .. card.code:sub(-4),
                { kind = card.kind, amount = card.amount, currency = card.currency })
            return card
        end,
        again = function(tx, req) return gift_cards().exchanged(tx, req.code) end,
    },
}
