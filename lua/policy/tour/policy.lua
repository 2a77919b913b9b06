-- A concert tour. A household may have at most four tickets over all dates, including transferred ones, and each ticket
-- may be transferred only once. Each event names its tour: add-event ... --attributes '{"tour":"2026"}'
local MOST = 4

--- Returns how many of the tickets in `places` are for events of this tour.
local function tickets(places, tour)
    local n = 0
    for _, place in ipairs(places) do
        if place.event.attributes.tour == tour then n = n + place.count end
    end
    return n
end

local household = rule {
    name = "household", code = "LIMIT", on = { "take", "reseat", "give" }, exempt = { "box-office" },
    check = function(tx, ask)
        local tour = ask.event.attributes.tour
        if not tour then return true end
        local has = tickets(ask.all, tour)
        for order in tx:each_order { customer = ask.customer, status = "live" } do
            if order ~= ask.order then has = has + tickets(order.seats, tour) end
        end
        if has <= MOST then return true end
        return nil, { message = ("a household may have at most %d tickets for the tour, not %d"):format(MOST, has) }
    end,
}

local resold_once = rule {
    name = "resold-once", on = { "give" }, message = "these tickets have already been transferred once",
    check = function(tx, ask) return tx:get("resold:" .. ask.order.id) == nil end,
}

return policy {
    name = "tour",
    rules = { household, resold_once },
    hooks = {
        give = function(tx, order) tx:set("resold:" .. order.id, true) end,
        split = function(tx, order, _, new) tx:set("resold:" .. new.id, tx:get("resold:" .. order.id)) end,
    },
}
