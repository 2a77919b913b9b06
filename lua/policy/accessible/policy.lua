-- A hall with seats for wheelchair users and their companions, and with seats that are set aside for a charity.
local rules = require "usher.rules"

-- The wheelchair ticket is discounted, so it is valid only for accessible seats.
local wheelchair_ticket = rule {
    name = "wheelchair-ticket",
    check = function(_, ask)
        for _, place in ipairs(ask.seats) do -- Includes seats kept in a move, whose ticket types can change.
            if place.type == "wheelchair" and not place.accessible then
                return nil, { seat = place.label, message = "SEAT is not an accessible seat",
                    hint = "wheelchair tickets are only for accessible seats" }
            end
        end
        return true
    end,
}

return policy {
    name = "accessible",
    hold_ttl = "15m",
    rules = {
        rules.max_per_customer(6),
        -- Each ticket such as `A1=wheelchair` allows up to three companions. Unsold companion seats go on general sale
        -- two days before the event, and unsold accessible seats four hours before.
        rules.accessible { companions = 3, release = { companion = "-48h", accessible = "-4h" },
            exempt = { "box-office" }, on = "always" },
        wheelchair_ticket,
        rules.channels { { keys = { "CHARITY" }, categories = { "gallery" }, release = "-7d" } },
    },
    price = rules.price_zones { default = { 3000, wheelchair = 1500 }, gallery = 1000 },
}
