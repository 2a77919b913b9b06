-- Season tickets. Each match is an event, and a season ticket is one order with the same seat at several matches. The
-- matches of the season 2027 have the IDs 2027-1, 2027-2 and so on.
local rules = require "usher.rules"

local SEASON_MATCHES = 3 -- A seat that an order has at this many matches gets the season's price.

local function price(_, ask, place)
    local matches = 0
    for _, other in ipairs(ask.all) do
        if place.seat and other.label == place.label then matches = matches + 1 end
    end
    return matches >= SEASON_MATCHES and 2000 or 3000
end

--- Books one seat at each match of a season that is still open.
local function season_ticket(tx, req)
    local seats = {}
    for number = 1, math.maxinteger do
        local match = tx:event(("%s-%d"):format(req.season, number))
        if not match then break end
        if match.status == "open" then seats[#seats + 1] = { event = match, seat = req.seat } end
    end
    if not seats[1] then deny { code = "NOTFOUND", message = ("season %s has no open match"):format(req.season) } end
    return tx:book { customer = req.customer, seats = seats }
end

return policy {
    name = "season-ticket",
    rules = { rules.max_per_customer(8) },
    price = price, -- Per match.
    commands = { command {
        name = "season-ticket", group = "orders", access = "client",
        summary = "Book the same seat at every match of a season", example = "season-ticket 2027 ann A1",
        args = { { "season", "string" }, { "customer", "customer" }, { "seat", "string" } },
        run = season_ticket,
    } },
}
