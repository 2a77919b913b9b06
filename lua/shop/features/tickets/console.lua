--- What the client knows about these commands (base/console_declarations.lua).
local details = require "features.tickets.details"

--- Returns whether a response lists an order's tickets with their codes, as those of `tickets` and `reissue` do.
local function has_codes(context, value)
    if type(value) ~= "table" or not value.order then return false end
    if not require("console.output.answer_rows").is_list(value.tickets) then return false end
    local first, command = value.tickets[1], (context.command or ""):lower():gsub("^usher:", "")
    return first == nil and command == "tickets" or type(first) == "table" and first.code ~= nil
end

local function code_columns(context, value)
    if not has_codes(context, value) then return nil end
    local codes = {}
    for i, ticket in ipairs(value.tickets) do codes[i] = ticket.code end
    return { { name = "codes", text = table.concat(codes, " ") },
        codes[1] and { name = "ticket_details", value = value.tickets } or { name = "ticket_details", text = "" } }
end

---@type FeatureConsole
return {
    commands = {
        admissions = { csv = "order event customer seats admitted places balance currency reentry" },
        ["admit scan"] = { csv = "order event customer seats admitted places index balance currency ticket reentry" },
        ["guest-list"] = {
            csv = "order status customer name email phone seats places admitted admitted_at price balance"
                .. " currency",
            columns = "order name seats places admitted balance currency status customer",
            deciding = "admitted balance",
        },
        ["door-conflicts"] = { csv = "kind at door order seat other_at other_door" },
        ["sync-door"] = { times = "now", csv = "active now conflicts accepted orders after index" },
        ["event-totals"] = { csv = "event bookings tickets admitted paid after index" },
        ticket = { csv = "order status event seat type index" .. details.columns() },
    },
    csv_last = code_columns,
    -- The line `tickets` has only the seats.
    table_below = function(context, value)
        return has_codes(context, value) and value.tickets[1] and "tickets" or nil
    end,
}
