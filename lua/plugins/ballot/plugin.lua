-- Sells tickets by lottery for events that have the attribute `ballot`. Guests enter in the shop, and staff draw the
-- winners. Each entry is stored under the key "entry EVENT EMAIL". A second key, "by CUSTOMER EVENT EMAIL", lets
-- `forget` find a customer's entries.

---Lists all keys with a prefix. One call of `tx:keys` returns at most 1,000.
---@param tx Tx
---@param prefix string
---@return string[]
local function all_keys(tx, prefix)
    local keys = {}
    repeat
        local page = tx:keys(prefix, keys[#keys])
        table.move(page, 1, #page, #keys + 1, keys)
    until #page == 0
    return keys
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
        local id = req.event.id .. " " .. contact.email:lower()
        if tx:get("entry " .. id) then deny { code = "CONFLICT", message = "This address has already entered." } end
        tx:set("entry " .. id, { customer = req.customer, contact = contact })
        tx:set(("by %s %s"):format(req.customer, id), "entry " .. id)
        return { message = "You are in the ballot." }
    end,
}

local draw = command {
    name = "draw-ballot", group = "orders", access = "operator", example = "draw-ballot 1 50",
    summary = "Draw winners, and book one numbered seat for each, unpaid",
    args = { { "event", "event" }, { "winners", "int", help = "the most winners to draw" } },
    run = function(tx, req)
        if req.winners < 1 then deny { code = "BADARG", message = "the number of winners must be at least 1" } end
        local keys, winners = all_keys(tx, "entry " .. req.event.id .. " "), json.list {}
        while #winners < req.winners and #keys > 0 do
            local key = table.remove(keys, tx:random(#keys))
            local entry = tx:get(key)
            if not entry.won then
                local seats, reason, rejected = tx:best { event = req.event, customer = entry.customer, count = 1 }
                if seats then
                    -- Book in three steps: hold the seats, store the contact details, and confirm. Confirming runs the
                    -- `booked` hooks of other plugins, which can then read the contact details.
                    local order = tx:take { customer = entry.customer, seats = seats, hold = true }
                    order = tx:confirm(tx:set_contact(order, entry.contact), { unpaid = true })
                    tx:set(key, { won = true })
                    winners[#winners + 1] = { order = order.id, customer = entry.customer, email = entry.contact.email }
                elseif not rejected then
                    -- No seats are left, so stop drawing winners.
                    if #winners == 0 then return nil, reason, "TAKEN" end
                    break
                end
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

return plugin {
    name = "ballot", version = "1.0", summary = "Sells tickets by ballot",
    needs = { tx = { "take", "set_contact", "confirm" } },
    commands = { enter, draw },
    rules = { ballot_only },
    hooks = {
        forget = function(tx, customer)
            local keys = all_keys(tx, "by " .. customer .. " ")
            for _, key in ipairs(keys) do
                tx:set(tx:get(key), nil)
                tx:set(key, nil)
            end
            return #keys > 0
        end,
    },
}
