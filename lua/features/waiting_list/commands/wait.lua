--- The waiting list commands: wait, waits and unwait. features/waiting_list/queue.lua describes how seats are offered.
local declared_types = require "features.prices.declared_types"
local grants = require "engine.plugin_grants"
local helpers = require "engine.order_helpers"
local waiting_list = require "features.waiting_list.queue"

local STORED_BYTES_MAX = 4096 -- The limit for an entry's codes, and the limit for its ticket types.

-- Counts the tickets of each type, as in { child = 1 }. Returns nil if no ticket has a type.
local function tickets_of(types)
    local out
    for _, kind in ipairs(types or {}) do
        if kind ~= "" then
            out = out or {}
            out[kind] = (out[kind] or 0) + 1
        end
    end
    return out
end

--- Returns the response for one waiting list entry. `place` is its position in the list.
local function wait_status(event, wait, place)
    return { event = event.id, customer = wait.customer, count = wait.count, category = wait.category,
        tickets = tickets_of(wait.types), place = place, since = wait.at, contact = wait.contact }
end

--- Like wait_status, for a request about one customer.
local function full_status(tx, event, wait, place)
    local status = wait_status(event, wait, place)
    status.passed_over = waiting_list.why_passed_over(tx, event, wait)
    return status
end

local function same_types(a, b) return table.concat(a or {}, "\n") == table.concat(b or {}, "\n") end

--- Rejects the request if `texts` is too large to be stored in a waiting list entry.
local function check_size(texts, what)
    local bytes = 0
    for _, text in ipairs(texts or {}) do
        bytes = bytes + #text + 1
        if bytes > STORED_BYTES_MAX then
            deny { code = "TOOBIG", message = ("the %s can have at most %d bytes"):format(what, STORED_BYTES_MAX) }
        end
    end
end

--- Validates the party size and seat category of a `wait` request. First it merges req.tickets, which has arguments
--- such as "2=child", into the request: req.count becomes the total number of tickets, and req.types lists their types.
local function prepare_request(req)
    local count_without_type = req.count
    if #(req.tickets or {}) > 0 then req.count, req.types = helpers.party(req.count, req.tickets) end
    if req.count < 1 or count_without_type < 0 then
        deny { code = "BADARG", message = "the count must be at least 1" }
    end
    check_size(req.code, "codes")
    check_size(req.types, "ticket types of the whole party")
    local places = req.event.seats_total
    for _, area in ipairs(req.event:areas()) do places = places + area.capacity end
    if req.count > places then -- Such a party could never be seated.
        deny { code = "BADARG", reason = "event_too_small", values = { event = req.event.id, capacity = places },
            message = ("event %s has only %d places"):format(req.event.id, places) }
    end
    if not req.category then return end
    for _, name in ipairs(req.event:categories()) do
        if name == req.category then return end
    end
    deny { code = "NOTFOUND", message = ("event %s has no category '%s'"):format(req.event.id, req.category),
        hint = "its categories are " .. table.concat(req.event:categories(), ", ") }
end

--- Responds to a retried `wait` request. If the customer is still on the waiting list, the response has their position.
--- Otherwise it has `waiting = false`, along with any order that the waiting list has created for them.
local function wait_again(tx, req)
    local entry, position = waiting_list.find(tx, req.event, req.customer)
    if entry then return full_status(tx, req.event, entry, position) end
    local out = { event = req.event.id, customer = req.customer, waiting = false }
    local order = waiting_list.served_with(tx, req.event, req.customer)
    return order and helpers.with(tx, order, out) or out
end

--- Returns whether the prices have no such ticket type for a seat or an area.
local function lacks_type(tx, req, place, kind)
    local ticket = { [place.seat and "seat" or "area"] = place, type = kind }
    local _, allowed, denial = pcall(tx.judge, tx,
        { verb = "take", customer = req.customer, seats = { ticket }, price = true, rules = false })
    return not allowed and type(denial) == "table" and denial.reason == "unknown_ticket_type"
end

--- Rejects a ticket type that no offer could have. An offer is no sale by staff, so their own types do not exist here.
local function check_types(tx, req)
    for kind in pairs(tickets_of(req.types) or {}) do
        local exists = grants.has_type(kind) -- The price of a plugin's type may depend on the whole party.
        for _, place in ipairs(declared_types.allows(tx, req.event, kind) and req.event:samples() or {}) do
            local is_wanted = place.category == (req.category or place.category)
            exists = exists or is_wanted and not lacks_type(tx, req, place, kind)
        end
        if not exists then
            deny { code = "BADARG", reason = "unknown_ticket_type", values = { type = kind },
                message = ("the waiting list of event %s cannot offer the ticket type '%s'"):format(req.event.id, kind),
                hint = ("`prices %s` lists the types"):format(req.event.id) }
        end
    end
end

--- Rejects a `wait` request if the policy's rules would never allow an offer of seats to this customer. The rules get
--- the same input as they would for a later offer. They see the customer's presale or discount codes, but not the roles
--- of the user who sent this request.
local function check_rules(tx, req)
    tx:with_codes(req.code or {}, tx.now)
    check_types(tx, req)
    -- `trace` makes a dry run report the result of each rule.
    local granted, denial = tx:judge { verb = "wait", event = req.event, customer = req.customer,
        count = req.count, trace = true }
    tx:with_codes(nil) -- Restore the request's real codes and user.
    if not granted then error(denial, 0) end
end

--- Returns the contact details that staff have entered for the customer, or nil.
local function contact_of(req)
    if not (req.name or req.phone) then return nil end
    return require("engine.counter").contact_of(req)
end

--- Implements `wait`, which adds the customer to an event's waiting list if the rules allow it. Normally returns the
--- customer's position in the list. Returns a hold instead if the list can offer the customer seats immediately, or if
--- the customer still has a hold from an earlier offer.
local function wait(tx, req)
    prepare_request(req)
    if req.event.status ~= "open" then
        deny { code = "CONFLICT", reason = "event_closed", values = { event = req.event.id },
            message = ("event %s is closed"):format(req.event.id) }
    end
    local existing, position = waiting_list.find(tx, req.event, req.customer)
    if existing then
        if existing.count == req.count and existing.category == req.category
            and same_types(existing.types, req.types) then
            local out = full_status(tx, req.event, existing, position)
            out.already = true
            return out
        end
        deny { code = "CONFLICT", reason = "already_waiting",
            message = "this customer is already waiting for different seats",
            hint = ("unwait %s %s"):format(req.event.id, req.customer) }
    end
    local offer = waiting_list.served_with(tx, req.event, req.customer)
    if offer and offer.status == "held" and offer.expires_at > tx.now then
        return helpers.with(tx, offer, { already = true })
    end
    check_rules(tx, req)
    local joined = waiting_list.join(tx, req.event, req.customer, req.count, req.category, req.code, req.types,
        contact_of(req))
    -- Places that suit this customer go to those ahead first, whom a rule may have rejected until just now.
    local offers = waiting_list.fits(tx, req.event, joined) and waiting_list.serve(tx, req.event, false, joined.key)
        or {}
    if offers[joined.key] then return offers[joined.key] end
    return full_status(tx, req.event, joined, waiting_list.place(tx, req.event, joined))
end

--- Implements `waits`, which returns one page of an event's waiting list, or one customer's entry.
local function waits(tx, req)
    if req.customer then
        local entry, position = waiting_list.find(tx, req.event, req.customer)
        return entry and json.list { full_status(tx, req.event, entry, position) } or json.list {}
    end
    -- --after is the number of entries to skip at the front of the line.
    local skipped = req.after or 0
    if skipped < 0 then deny { code = "BADARG", message = "--after must not be negative" } end
    local list = waiting_list.list(tx, req.event, waiting_list.key_at(tx, req.event, skipped), helpers.LIST_MAX)
    -- If the page is full, read one more entry to find out whether another page follows.
    local more = #list == helpers.LIST_MAX and #waiting_list.list(tx, req.event, list[#list].key, 1) > 0
    local last = skipped + #list
    for i, entry in ipairs(list) do list[i] = wait_status(req.event, entry, skipped + i) end
    return helpers.list(list, more, more and ("waits %s --after %d"):format(req.event.id, last))
end

--- Implements `unwait`, which removes a customer from an event's waiting list.
local function unwait(tx, req)
    local entry = waiting_list.find(tx, req.event, req.customer)
    if not entry then
        deny { code = "NOTFOUND", reason = "not_waiting", message = "this customer is not on the event's waiting list" }
    end
    waiting_list.leave(tx, entry)
    return { event = req.event.id, customer = req.customer, waiting = false }
end

return {
    command {
        name = "wait", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Wait|Order",
        summary = "Join the waiting list of an event",
        example = "wait 1 ann 2 --category stalls",
        description = [[Puts a customer on the waiting list. When seats become free, the first customer in line for whom
            there are enough seats gets a hold. That hold lasts for the policy's `wait_ttl`. Without that setting, it
            lasts longer the further away the event is. If seats are available immediately, the response is a hold
            instead of a position in line. An offer is for one event, and has no metadata of yours. If the rules reject
            it, the customer stays in line, and `passed_over` says why. One transaction makes at most 50 offers and
            evaluates at most 200 customers, and further transactions continue the list.

            To poll, repeat the request with the same `--request` ID. While the customer waits, the response has the
            position in line. Once the customer has been offered seats, the response is the held order with
            `"waiting": false`.]],
        args = {
            { "event", "event", help = "the event's ID" },
            { "customer", "customer", help = "the customer's ID, which you choose" },
            { "count", "int", help = "the number of seats without a ticket type" },
            { "tickets", "string", selects = true, means = "party", many = true, optional = true, meta = "N=TYPE",
                help = "further seats with a ticket type, such as 1=child" },
        },
        options = {
            { "category", "category", selects = true, help = "only seats of this category" },
            { "code", "string", secret = true, means = "code", many = true,
                help = "a presale, discount or other code that the policy checks" },
            { "name", "string", personal = true, means = "name",
                help = "the customer's name, which is copied to the hold" },
            { "phone", "string", personal = true, means = "phone",
                help = "the customer's phone number, which is copied to the hold" },
        },
        guest = { args = { "event", "count", "tickets", "category", "code" }, customer = "customer", reserves = true,
            waiting_list = true },
        errors = {
            BADARG = "The count is less than 1 or more than the event's capacity, a ticket type is unknown or only for "
                .. "staff, or a contact detail is invalid.",
            NOTFOUND = "The event or the category does not exist.",
            TOOBIG = "The codes, or the ticket types of the whole party, have more than 4,096 bytes.",
            DENIED = "A rule does not let the customer join.",
            CONFLICT = "The event is closed, or the customer is already waiting for different seats.",
        },
        run = wait,
        again = wait_again,
    },
    command {
        name = "waits", group = "orders", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier",
        since = "0.1.0", response = "Waits",
        summary = "List the waiting list of an event",
        example = "waits 1",
        description = [[Lists the waiting customers, starting with the first in line.]],
        args = { { "event", "event", help = "the event's ID" } },
        options = {
            { "customer", "customer", selects = true, help = "only this customer" },
            { "after", "int", meta = "N", help = "continue the list after this position in line" },
        },
        errors = { NOTFOUND = "The event does not exist." },
        run = waits,
    },
    command {
        name = "unwait", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Wait",
        summary = "Leave the waiting list of an event",
        example = "unwait 1 ann",
        description = [[Removes a customer from the waiting list. A hold that the customer has already received is not
            affected.]],
        args = {
            { "event", "event", help = "the event's ID" },
            { "customer", "customer", help = "the customer's ID" },
        },
        guest = { route = "leave", args = { "event" }, customer = "customer", waiting_list = true },
        errors = { NOTFOUND = "The event does not exist, or the customer is not on its waiting list." },
        run = unwait,
    },
}
