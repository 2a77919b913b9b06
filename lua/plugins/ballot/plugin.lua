--- Sells an event by lot. Guests enter on the page of each event that has the attribute `ballot`, and cannot buy its
--- seats themselves. `draw-ballot` books the best seats for the winners, who pay later. Remove the attribute to sell
--- the remaining seats as usual.
---
--- An entry has three keys: `entry/CUSTOMER/EVENT` holds it, `email/EVENT/ADDRESS` prevents a second one, and
--- `lot/EVENT/NUMBER` orders the entries at random until they are drawn.
local DRAW_MAX = 50 -- The number of winners that fits one transaction.

local function has_ballot(_, event) return event.attributes.ballot and true or false end

local enter = command {
    name = "enter-ballot", summary = "Enter the ballot",
    args = { { "event", "event" }, { "customer", "customer" }, { "tickets", { "1", "2" } }, { "contact", "json" } },
    guest = {
        args = { "event", "tickets" }, customer = "customer", contact = "contact",
        form = { button = "Enter", labels = { tickets = "Number of tickets" }, show = has_ballot },
    },
    run = function(tx, req)
        if not has_ballot(tx, req.event) then deny "This event has no ballot." end
        local contact, event = json.decode(req.contact), req.event.id
        local key = ("entry/%s/%s"):format(req.customer, event)
        local entry = { customer = req.customer, tickets = tonumber(req.tickets),
            contact = { name = contact.name, email = contact.email, language = contact.language },
            email_key = ("email/%s/%s"):format(event, contact.email:lower()),
            lot_key = ("lot/%s/%016d"):format(event, tx:random(1 << 52)) }
        if tx:get(key) or tx:get(entry.email_key) then deny "You have already entered this ballot." end
        tx:set(key, entry)
        tx:set(entry.email_key, true)
        tx:set(entry.lot_key, key)
        return { message = "You are in the ballot. Good luck!" }
    end,
}

local draw = command {
    name = "draw-ballot", summary = "Book seats for the next winners of a ballot", access = "operator",
    args = { { "event", "event" }, { "winners", "int", help = "how many entries to draw, at most " .. DRAW_MAX } },
    run = function(tx, req)
        if req.winners < 1 or req.winners > DRAW_MAX then
            deny { code = "BADARG", message = ("draw 1 to %d winners at a time"):format(DRAW_MAX) }
        end
        local winners = json.list {}
        for _, lot in ipairs(tx:keys(("lot/%s/"):format(req.event.id), nil, req.winners)) do
            local entry = tx:get(tx:get(lot))
            local seats = tx:best { event = req.event, count = entry.tickets, customer = entry.customer }
            if not seats then break end -- This entry stays first, in case seats become free.
            local order = tx:take { customer = entry.customer, seats = seats, hold = true }
            tx:set_contact(order, entry.contact)
            tx:confirm(order, { unpaid = true })
            tx:set(lot, nil)
            winners[#winners + 1] = { order = order.id, name = entry.contact.name, email = entry.contact.email }
        end
        return winners
    end,
}

--- Rejects a guest's request for seats at an event that is sold by ballot.
local function only_by_lot(tx, ask)
    if tx.user.guest and has_ballot(tx, ask.event) then return nil, { message = "This event is sold by ballot." } end
    return true
end

--- Deletes a customer's ballot entries, and returns whether there were any.
local function forget(tx, customer)
    local keys = tx:keys(("entry/%s/"):format(customer))
    for _, key in ipairs(keys) do
        local entry = tx:get(key)
        for _, one in ipairs { key, entry.email_key, entry.lot_key } do tx:set(one, nil) end
    end
    return #keys > 0
end

return plugin {
    name = "ballot", version = "1.0", summary = "Lets guests enter a ballot for an event's seats",
    needs = { tx = { "take", "set_contact", "confirm" } },
    commands = { enter, draw },
    rules = { rule { name = "by_lot", check = only_by_lot } },
    hooks = { forget = forget },
}
