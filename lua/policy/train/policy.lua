-- A train or a coach line. Each leg between two stops is an event, and all legs use the vehicle's chart. A journey
-- reserves the same seats on every leg.
local rules = require "usher.rules"

-- Passengers must have the same seats on all legs of a journey, even after changing seats. The rule also applies to
-- `confirm`, because the customer may have released a held seat on one leg.
local same_seat = rule {
    name = "same-seat", on = "always",
    check = function(_, ask)
        local times, legs, count = {}, {}, 0
        for _, place in ipairs(ask.all) do
            times[place.label] = (times[place.label] or 0) + 1
            if not legs[place.event] then legs[place.event], count = true, count + 1 end
        end
        for label, n in pairs(times) do
            if n ~= count then
                deny { message = "SEAT must be reserved on every leg of the journey", seat = label }
            end
        end
        return true
    end,
}

return policy {
    name = "train",
    hold_ttl = "10m",
    rules = {
        same_seat,
        rules.max_per_customer(9),
        rules.channels { { keys = { "GROUPS" }, categories = { "group" }, release = "-1d" } },
    },
    price = rules.price_zones { default = { 900, child = 450 }, first = 1600, group = 600 }, -- Per leg.
    commands = { require "ride" },
}
