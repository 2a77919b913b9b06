--- What the client knows about these commands (base/console_declarations.lua).

local TILL_AMOUNTS = { "float", "taken", "counted", "difference" }

--- Shows the amounts of `tills` as decimals. Its CSV and JSON keep the minor units that programs rely on.
local function tills_text(context, value, columns, grid)
    local command = (context.command or ""):lower():gsub("^usher:", "")
    if command ~= "tills" or not (value[1] and columns and columns[1]) then return nil end
    local decimal, rows = require("console.output.amounts").decimal, {}
    for i, count in ipairs(value) do
        if type(count) ~= "table" or not count.counted then return nil end -- A policy can replace the command.
        rows[i] = {}
        for name, field in pairs(count) do rows[i][name] = field end
        for _, name in ipairs(TILL_AMOUNTS) do rows[i][name] = decimal(count, name) or count[name] end
    end
    return grid(context, rows, columns)
end

---@type FeatureConsole
return {
    text = tills_text,
    commands = {
        ["sell reserve collect set-contact"] = { csv = "Order" },
        ["add-guests"] = { csv = "event tickets guests already index",
            dialogue = function(words, talk) return require "console.guest_dialogue"(words, talk) end },
        ["counter-goods"] = { csv = "good name price left fields once" },
        agenda = { csv = "events after index", rows = "events",
            columns = "event title starts_at status free held booked blocked chart" },
        customer = { csv = "name email phone customers orders more", csv_key = "customers" },
        ["cancel-orders"] = {
            times = "restorable_until",
            confirm = { "call off event WHAT and refund its buyers", dry_run = true },
        },
        ["customer tills"] = { reads = true },
    },
}
