--- The command `prices`, which returns the price list of an event.
local policy = require "engine.policy"

-- Returns the price of a single ticket and the charges on it, or nil if the policy does not sell such a ticket.
local function quote(tx, place, kind)
    local granted, _, price, charges = tx:judge { verb = "take", customer = "guest", price = true, rules = false,
        seats = { { [place.seat and "seat" or "area"] = place, type = kind } } }
    if granted then return price, charges end
end

-- Returns the ticket types that the policy declares, or else those in its price list.
local function types_of(settings) return settings.types or policy.ticket_types[settings.price] or {} end

--- Returns an event's price for each category, without a ticket type and with each type.
local function prices(tx, event, settings)
    local out = json.list {}
    for _, place in ipairs(settings.price and event:samples() or {}) do
        local plain = quote(tx, place)
        if plain then out[#out + 1] = { category = place.category, type = tx:raw "null", price = plain } end
        for _, kind in ipairs(types_of(settings)) do
            local price = quote(tx, place, kind)
            if price then out[#out + 1] = { category = place.category, type = kind, price = price } end
        end
    end
    return out
end

-- Lists the event's charges. If the policy computes them in a function, it is called for one sample ticket.
local function charges(tx, event, settings)
    local out, list = json.list {}, settings.charges or {}
    if type(list) == "function" then list = select(2, quote(tx, event:samples()[1])) or {} end
    for i, one in ipairs(list) do out[i] = require("engine.charges").describe(one) end
    return out
end

return {
    command {
        name = "prices", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.2.0", response = "Prices",
        summary = "Show the price list of an event",
        example = "prices 1",
        description = [[Lists the price of one ticket for each seat category and ticket type, and the fees and taxes
            that apply. These are the prices for a guest without a code. For the exact price of a particular order, use
            `hold` with `--dry-run`.]],
        args = { { "event", "event", help = "the event's ID" } },
        errors = { NOTFOUND = "The event does not exist." },
        run = function(tx, req)
            local event, null = req.event, tx:raw "null"
            local settings = tx:settings(event)
            return { event = event.id, currency = event.currency ~= "" and event.currency or null,
                currency_exponent = event.currency ~= "" and require("usher.money").exponent(event.currency) or nil,
                prices = prices(tx, event, settings), charges = charges(tx, event, settings) }
        end,
    },
}
