--- The command `find-seats`, which proposes seats for a party at the counter.
local helpers = require "engine.order_helpers"

local PARTY_MAX = 1000 -- As ORDER_SEATS_MAX in src/base/limits.h.

local function find_seats(tx, req)
    local event, count, wheelchairs = req.event, req.count, req.wheelchairs or 0
    if count < 1 or count > PARTY_MAX or wheelchairs < 0 or wheelchairs > count then
        deny { code = "BADARG",
            message = ("a party has 1 to %d people, including its wheelchair users"):format(PARTY_MAX) }
    end
    local places, denial = require("engine.party_search").find(tx,
        { event = event, customer = req.customer, count = count, wheelchairs = wheelchairs, category = req.category })
    local seats = json.list()
    for i, place in ipairs(places or {}) do seats[i] = { seat = place.seat.label, type = place.type } end
    for _, choice in ipairs(not places and wheelchairs == 0 and helpers.areas_for(event, req.category, count) or {}) do
        local allowed, why = tx:judge { verb = "take", customer = req.customer, seats = choice }
        if allowed then
            seats[1] = { seat = choice[1].area.name, count = count }
            break
        end
        denial = denial or why
    end
    if seats[1] then return { event = event.id, seats = seats } end
    if denial then error(denial, 0) end
    deny { code = "TAKEN", reason = "no_seats", values = { count = count },
        message = ("no neighbouring rows have suitable seats for a party of %d"):format(count),
        hint = "try a smaller party or another category" }
end

return command {
    name = "find-seats", group = "orders", kind = "transaction", access = "operator", read = "linearizable",
    staff_role = "cashier", since = "0.4.0", response = "ProposedSeats",
    summary = "Propose seats for a party, over several rows if necessary",
    example = "find-seats 1 school 4",
    description = [[Finds seats that the rules allow, without holding them: the best adjacent seats, or else seats in
        neighbouring rows of one section, or else a standing area. Only `--wheelchairs` selects wheelchair spaces, each
        with its companion seat if that is free. A party that exceeds a limit still gets seats, for a sale with
        `--override`.]],
    args = {
        { "event", "event", help = "the event's ID" },
        { "customer", "customer", help = "the customer's ID, which you choose" },
        { "count", "int", help = "the number of people" },
    },
    options = {
        { "category", "category", selects = true, help = "only seats of this category" },
        { "wheelchairs", "int", meta = "N", help = "how many of the people need a wheelchair space" },
    },
    errors = {
        BADARG = "A number is out of range.",
        NOTFOUND = "The event or the category does not exist.",
        TAKEN = "Too few suitable seats are free.",
        LIMIT = "The party exceeds a limit of the policy, and no numbered seats fit.",
        DENIED = "A rule rejects the free seats.",
    },
    run = find_seats,
}
