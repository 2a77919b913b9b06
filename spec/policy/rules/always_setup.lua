--- The set-up that always_spec.lua shares with the shop's spec of that name.
local test = require "usher.test"

local WITH_ADULT = [[rule { name = "with-adult", %s, message = "a child needs an adult", check = function(_, ask)
    for _, place in ipairs(ask.seats) do
        if place.type ~= "child" then return true end
    end
    return false
end }]]
local ALWAYS = WITH_ADULT:format 'on = "always"'
-- Parking needs a ticket of the same customer, in any order.
local PARKING = [[rule { name = "parking", on = "always", check = function(tx, ask)
    local function has_ticket(places)
        for _, place in ipairs(places) do
            if place.seat and place.event == ask.event then return true end
        end
    end
    if has_ticket(ask.seats) then return true end
    for _, order in ipairs(tx:orders { customer = ask.customer, event = ask.event, status = "booked" }) do
        if order ~= ask.order and has_ticket(order.seats) then return true end
    end
    return false
end }]]
local ALONE = [[rule { name = "alone", on = "always", check = function(tx, ask)
    return ask.seats[1].type ~= "solo" or ask.verb ~= "keep" or select(2, tx:count(ask.event,
        ask.customer)) == 1
end }]]

local function policy(rules)
    return ('local rules = require "usher.rules" return policy { rules = { %s }, price = function() return 1000 end }')
        :format(rules)
end

local function house_with(rules, options)
    local date = { currency = "EUR", attributes = { title = "Play", start = "2026-03-06T19:00:00Z" } }
    options = options or {}
    options.rows, options.areas, options.events = { "A: wc......" }, { CAR = 9 }, { ["1"] = date, ["2"] = date }
    options.policy = policy(rules)
    return test.house(options)
end

local function asking(on)
    return ([[return policy { questions = { { "age", "string", label = "Age", default = "adult" },
            { "friend", "string", label = "Friend", per = "ticket" } },
        commands = { command { name = "invite", summary = "s", run = function(tx)
            local order = tx:book { customer = "vip", seats = { tx:event "1":seat "A4" }, rules = false }
            return tx:set_answers(order, { age = "minor" })
        end } },
        rules = { rule { name = "adults", on = %q, check = function(_, ask)
            local friend = ask:ticket_answers(ask.seats[1])[1].friend
            return ask.answers.age == "adult" and (ask.customer ~= "bob" or friend == "eve@example.org")
        end } } }]]):format(on)
end

local function counts(house)
    local by_rule = {}
    for _, total in ipairs(house:grants "observed") do by_rule[total.rule] = total.count end
    return by_rule
end

return {
    WITH_ADULT = WITH_ADULT, ALWAYS = ALWAYS, PARKING = PARKING, policy = policy, house_with = house_with,
    asking = asking, ALONE = ALONE, counts = counts,
}
