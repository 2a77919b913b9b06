--- What the client knows about these commands (console/declared.lua).
---@type FeatureConsole
return {
    commands = {
        ["sell reserve collect set-contact"] = { csv = "Order" },
        ["add-guests"] = { csv = "event tickets guests already index",
            dialogue = function(words, talk) return require "console.guest_dialogue"(words, talk) end },
        ["counter-goods"] = { csv = "good name price left fields once" },
        agenda = { csv = "events after index" },
        customer = { csv = "name email phone customers orders more", csv_key = "customers" },
        ["cancel-orders"] = {
            times = "restorable_until",
            confirm = { "call off event WHAT and refund its buyers", dry_run = true },
        },
    },
}
