--- The command `prices`, which returns what the tickets of an event cost.
local event_prices = require "features.prices.event_prices"
local named_places = require "engine.named_places"

--- Implements `prices`, which returns an event's ticket prices, fees and taxes.
local function prices(tx, req)
    local event = req.event
    if req.staff and not event_prices.is_staff(tx.user) then
        deny { code = "NOPERM", message = "--staff needs access `client`" }
    end
    local has_currency = event.currency ~= ""
    return { event = event.id, currency = has_currency and event.currency or tx:raw "null",
        currency_exponent = has_currency and require("usher.money").exponent(event.currency) or nil,
        prices = event_prices.tickets(tx, event, req.staff), charges = event_prices.charges(tx, event),
        code_categories = named_places.code_categories(tx, event) }
end

return {
    command {
        name = "prices", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.2.0", response = "Prices",
        summary = "Show the price list of an event",
        example = "prices 1",
        description = [[Lists the price of one ticket for each seat category and ticket type, and the fees and taxes
            that apply. `all_in` includes the fees and taxes, and is the price to advertise. These are the prices for a
            guest without a code. For the exact price of a particular order, use `hold` with `--dry-run`.]],
        args = { { "event", "event", help = "the event's ID" } },
        options = { { "staff", "bool", help = "also list the ticket types that only staff can sell" } },
        errors = { NOTFOUND = "The event does not exist.", NOPERM = "`--staff` was given without access `client`." },
        run = prices,
    },
}
