--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["remove-item"] = { confirm = { "delete the item WHAT" } },
        ["sell-package sell-items add-items cancel-items"] = { csv = "Order" },
        ["usher:sell-items"] = { sample = "an order without tickets, such as that of a gift card" },
        items = { columns = "item name price currency sold held stock",
            csv = "item name price minimum currency taxes event refundable gift_card stock held sold left" },
        ["set-item"] = {
            csv = "item name price minimum currency taxes event refundable gift_card stock held sold left index",
        },
        ["gift-cards"] = { csv = "code item amount left currency" },
        ["set-package packages"] = { csv = "package name dates production prices currency index" },
        ["remove-package"] = { confirm = { "delete the package WHAT" },
            csv = "package removed index" },
    },
}
