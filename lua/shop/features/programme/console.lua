--- What the client knows about these commands (base/console_declarations.lua).

local function describe_cancellation(value)
    local text, events = require "console.output.cancellation_text", value.production and value.events
    if type(events) ~= "table" or not text.is_preview(events[1]) then return nil end
    local lines, refund = {}, 0
    for i, result in ipairs(events) do lines[i], refund = text.describe(result), refund + result.preview.refund end
    -- The dates of a production share a price list, and so a currency.
    lines[#lines + 1] = "In total: " .. text.summary(value.cancelled, refund, events[1].preview.currency)
    return table.concat(lines, "\n") .. text.ways_back(value)
end

---@type FeatureConsole
return {
    order = 10,
    commands = {
        ["remove-production"] = { confirm = { "delete the production WHAT with its dates" } },
        ["cancel-production uncancel-production"] = { in_scratch = true },
        ["production add-production set-production"] = {
            csv = "production title text picture status sale chart currency time_zone duration on_sale_at"
                .. " presale_at online_until dates_count first_at last_at next_at price_from price_to price_list"
                .. " presale_code free capacity upcoming has_orders picture_data index online_after",
        },
        programme = { csv = "dates months after index days", rows = "dates",
            columns = "event title starts_at sale.state free price_from currency" },
        productions = { csv = "productions latest after index", rows = "productions",
            columns = "production title status next_at dates_count sale.state price_from currency" },
        ["add-dates"] = { files = "text" },
        ["cancel-production"] = {
            times = "restorable_until",
            confirm = { "call off the remaining dates of WHAT and refund their buyers", dry_run = true },
        },
    },
    cancellation = describe_cancellation,
    undo_command = function(value)
        return not value.event and ("uncancel-production %s"):format(value.production) or nil
    end,
    note_on_change = function(copy, change)
        local is_price = change == "set price" or change == "set charges"
        if not (is_price and (copy:read "productions" or { productions = {} }).productions[1]) then return nil end
        return ("productions use their price lists, unless you set policy { productions = { %s = ... } }")
            :format(change:sub(#"set " + 1))
    end,
    creates_event = function(invented, event)
        local id = type(event.attributes) == "table" and event.attributes.production
        return type(id) == "string" and invented.copy:read("production", id) ~= nil
    end,
    set_up_spec = function(...) require "console.scratch.spec_productions"(...) end,
}
