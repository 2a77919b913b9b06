-- A festival with standing areas and day tickets. Camping requires an admission ticket (category "field").
local rules = require "usher.rules"

-- Returns the number of camping tickets ("camp") minus the number of admission tickets ("field") in the list `places`.
local function tents_without_ticket(places, event)
    local n = 0
    for _, place in ipairs(places) do
        if place.event == event and place.category == "camp" then n = n + place.count end
        if place.event == event and place.category == "field" then n = n - place.count end
    end
    return n
end

-- Returns how many tickets of a category the customer has held or booked. `ask.after` is the status that the request
-- will give its tickets. If that status is "booked", held tickets do not count, because they might be released.
local function count(tx, ask, category)
    local held, booked = tx:count(ask.event, ask.customer, category)
    return ask.after == "booked" and booked or held + booked
end

-- A customer needs one admission ticket (category "field") per camping ticket, counted over all of their orders. If a
-- cancellation has left them too few tickets, they may still make any request that does not increase the shortfall.
local camp_with_ticket = rule {
    name = "camp-with-ticket", on = "always",
    check = function(tx, ask)
        if ask.verb == "keep" then -- The booking is already counted.
            if count(tx, ask, "camp") <= count(tx, ask, "field") then return true end
            return nil, { message = "camping places need a ticket for the field" }
        end
        local wants = tents_without_ticket(ask.seats, ask.event)
        local has = ask.verb == "reseat" and tents_without_ticket(ask.order.seats, ask.event) or 0
        local all = count(tx, ask, "camp") - count(tx, ask, "field") - has + wants
        if all <= 0 or wants <= has then return true end
        return nil, { message = ("camping places without a ticket for the field: %d"):format(all),
            hint = "book FIELD tickets, too" }
    end,
}

return policy {
    name = "festival",
    hold_ttl = "20m", hold_max = "40m", wait_ttl = "40m",
    rules = {
        rules.max_per_customer(10),
        rules.occupancy { percent = 95 }, -- Fire regulations require spare room.
        camp_with_ticket,
    },
    price = rules.price_zones { field = { 8900, day = 3900, child = 0 }, camp = 2500 },
}
