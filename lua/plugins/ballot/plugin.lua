-- Sells tickets by lottery for events that have the attribute `ballot`. Guests enter in the shop, and staff draw the
-- winners. Each entry gets a random `lot`, and the lowest lots win.
local crypto = require "usher.crypto"

local function entry_id(event_id, email) return crypto.hex(crypto.sha256(event_id .. " " .. email:lower())) end

local function new_entry(tx, event_id, customer, contact)
    return { event = event_id, customer = customer, contact = contact, lot = contact and tx:random(1 << 40) }
end

local enter = command {
    name = "enter-ballot", group = "orders", summary = "Enter the ballot for an event",
    args = { { "event", "event" }, { "customer", "customer" }, { "contact", "json", help = "the name and email" } },
    guest = {
        args = { "event" }, customer = "customer", contact = "contact",
        form = { title = "Enter the ballot", button = "Enter",
            show = function(_, event) return event.attributes.ballot end },
    },
    run = function(tx, req)
        if not req.event.attributes.ballot or req.event.status ~= "open" then deny "This event has no open ballot." end
        -- Only visitors of the shop (guests) may enter. The server does not validate the contact details of other
        -- users, and invalid details would later make the draw fail.
        if not tx.user.guest then deny "Please enter the ballot in the shop." end
        local contact = json.decode(req.contact)
        contact.consent = nil -- `tx:set_contact` does not accept this field.
        local entries, id = tx:records "entry", entry_id(req.event.id, contact.email)
        if entries:get(id) then deny { code = "CONFLICT", message = "This address has already entered." } end
        entries:put(id, new_entry(tx, req.event.id, req.customer, contact))
        return { message = "You are in the ballot." }
    end,
}

local draw = command {
    name = "draw-ballot", group = "orders", access = "operator", example = "draw-ballot 1 50",
    summary = "Draw winners, and book one numbered seat for each, unpaid",
    args = { { "event", "event" }, { "winners", "int", help = "the most winners to draw" } },
    run = function(tx, req)
        if req.winners < 1 then deny { code = "BADARG", message = "the number of winners must be at least 1" } end
        local entries, winners = tx:records "entry", json.list {}
        for entry in entries:each({ event = req.event.id }, { by = "lot" }) do
            local seats, reason, rejected = tx:best { event = req.event, customer = entry.customer, count = 1 }
            if seats and (seats[1].accessible or seats[1].companion) then -- These are the last resort of `tx:best`.
                seats, reason = nil, "only wheelchair spaces and companion seats are left, and they are not drawn"
            end
            if seats then
                -- Book in three steps: hold the seats, store the contact details, and confirm. Confirming runs the
                -- `booked` hooks of other plugins, which can then read the contact details.
                local order = tx:hold { customer = entry.customer, seats = seats }
                order = tx:confirm_sale(tx:set_contact(order, entry.contact))
                entries:put(entry.id, new_entry(tx, entry.event, entry.customer)) -- Without a lot, it cannot win again.
                winners[#winners + 1] = { order = order.id, customer = entry.customer, email = entry.contact.email }
                if #winners == req.winners then break end
            elseif not rejected then
                -- No seats are left, so stop drawing winners.
                if #winners == 0 then return nil, reason, "TAKEN" end
                break
            end
        end
        return winners
    end,
}

local ballot_only = rule {
    name = "ballot-only", on = { "take", "reseat", "wait" },
    check = function(tx, ask)
        -- There are three ways to bypass the ballot: joining the waiting list, getting an offer from the waiting list
        -- (`ask.waiting`), and taking seats as a shop visitor. The waiting list is closed even to staff, because this
        -- rule cannot tell who added a customer to that list.
        local bypasses = ask.verb == "wait" or ask.waiting or (tx.user.guest and #ask.gains > 0)
        if bypasses and ask.event.attributes.ballot then deny "Tickets for this event are sold by ballot." end
        return true
    end,
}

---Version 1 stored an entry under "entry EVENT EMAIL", and that key under "by CUSTOMER EVENT EMAIL".
local function convert_key(tx, key, value)
    local customer, event_id, email = key:match "^by (%S+) (%S+) (.*)$"
    local entry = customer and tx:get(value)
    if entry then
        tx:records "entry":put(entry_id(event_id, email), new_entry(tx, event_id, customer, entry.contact))
    end
    if customer or key:find "^entry " then tx:set(key, nil) end
end

return plugin {
    name = "ballot", version = "2.1", summary = "Sells tickets by ballot",
    needs = { tx = { "hold", "set_contact", "confirm" } },
    commands = { enter, draw },
    rules = { ballot_only },
    records = { entry = { indexes = { { "event", "lot" } }, personal = true, retire = { event = "event" },
        export = { "event", contacts = { "customer", "contact" } } } },
    data_version = 2, migrations = { [2] = { keys = convert_key } },
}
