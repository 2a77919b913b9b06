--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["set-answers"] = { csv = "Order" },
        questions = { csv = "name type per label help required default choices min max", csv_key = "per" },
        ["shop-features"] = { csv = "plugin payment sends_mail resend_route waiting_route slots" },
        ["guest-forms"] = { csv = "route title text button done contact values fields" },
    },
    help_examples = function() return require "console.help.shop_examples" end,
    help_types = { "features/shop/requests", "features/shop/seat_maps", "features/plugin_pages/page" },
}
