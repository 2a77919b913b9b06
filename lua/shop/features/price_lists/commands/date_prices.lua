--- The commands date-prices and set-date-prices, for dates that cost more or less than the rest of their production.
local audit = require "features.access.audit"
local date_prices = require "features.price_data.date_prices"
local price_lists = require "features.price_data.price_lists"

local function need_list(tx, event)
    return price_lists.of_event(tx, event)
        or deny { code = "CONFLICT", reason = "no_prices", values = { event = event.id },
            message = ("event %s has no price list"):format(event.id), hint = "give its production a price list" }
end

local function show(tx, event)
    local list, tickets = need_list(tx, event), json.list {}
    local own = date_prices.get(tx, event)
    for _, kind in ipairs { { name = list.full_price_name }, table.unpack(list.types) } do
        for _, category in ipairs(event:categories()) do
            local usual = price_lists.ticket_price(list, category, kind.type)
            tickets[#tickets + 1] = usual and { category = category, type = kind.type, type_name = kind.name,
                usual = usual, price = date_prices.price(own, category, kind.type), currency = list.currency }
        end
    end
    return tickets
end

local function show_first(tx, req) return { event = req.events[1].id, tickets = show(tx, req.events[1]) } end

local function set_prices(tx, req)
    for _, event in ipairs(req.events) do
        local list, changes = need_list(tx, event), {}
        local own = require("features.price_lists.format").read_own(req.definition, list, event:categories())
        local function decimal(amount) return require("usher.money").decimal(amount, list.currency) end
        for _, ticket in ipairs(show(tx, event)) do
            local price = date_prices.price(own, ticket.category, ticket.type)
            if price ~= ticket.price then
                changes[table.concat({ ticket.category, ticket.type_name }, ", ")] =
                    { from = decimal(ticket.price or ticket.usual), to = decimal(price or ticket.usual) }
            end
        end
        date_prices.set(tx, event, own)
        if next(changes) then audit.record(tx, "date", "changed", event.id, changes) end
    end
    return show_first(tx, req)
end

return {
    command {
        name = "date-prices", group = "events", kind = "transaction", access = "operator", read = "linearizable",
        since = "0.4.0", response = "DatePrice[]",
        summary = "Compare a date's prices with its price list",
        example = "date-prices hamlet-1",
        description = "Lists each ticket of a production's date, with the list's price and any price of its own.",
        args = { { "event", "event", help = "the event's ID" } },
        errors = { NOTFOUND = "The event does not exist.", CONFLICT = "The event has no price list." },
        run = function(tx, req) return show(tx, req.event) end,
    },
    command {
        name = "set-date-prices", group = "events", kind = "transaction", access = "operator",
        since = "0.4.0", response = "DatePrices",
        summary = "Give single dates their own ticket prices",
        example = [[set-date-prices '{"prices":{"stalls":"15"}}' hamlet-1]],
        description = [[Replaces the prices in which these dates differ from their price list, and `{}` removes them.
            All other prices, and the fees, taxes and codes, come from the list. Existing orders keep their prices.]],
        args = {
            { "definition", "json", means = "date_prices",
                help = "`prices` by category, and `types` with such prices for each ticket type" },
            { "events", "event", many = true, meta = "EVENT", help = "the dates" },
        },
        errors = {
            BADARG = "An amount is invalid, or the date has no such ticket. The error's `field` says where.",
            NOTFOUND = "An event does not exist.",
            CONFLICT = "An event has no price list.",
        },
        run = set_prices,
        again = show_first,
    },
}
