--- The command `add-guests`, which turns a list of names into free tickets.
local budget = require "engine.budget"
local free_tickets = require "features.bills.free_tickets"
local plugins = require "engine.active_plugins"

local function guest_lines() return require "features.box_office.guest_lines" end
local function guest_tickets() return require "features.box_office.guest_tickets" end
local function listed_guests() return require "features.box_office.listed_guests" end
local function parties_of(req) return guest_lines().read(req.list, require("base.tables.options").choices(req)) end

local CUSTOMER_PREFIX = "counter-" -- As for the sales of the staff page.
-- If a party's outcomes differ between the events, the response has the one that matters most.
local WEIGHTS = { repeated = 1, readdressed = 2, kept = 3, raised = 4, lowered = 5 }

--- Returns the request's events, each once.
local function events_of(req)
    local events, is_listed = { req.event }, { [req.event.id] = true }
    for _, event in ipairs(req.also or {}) do
        if not is_listed[event.id] then events[#events + 1], is_listed[event.id] = event, true end
    end
    return events
end

--- Books a party's tickets. The order is held first, so that the hooks of the booking know the address.
---@param lists GuestComparison[] One for each event.
local function book(tx, req, party, lists)
    local customer = ("%s%010x"):format(CUSTOMER_PREFIX, tx:random(0, (1 << 40) - 1))
    local seats = {}
    for _, list in ipairs(lists) do
        local places = guest_tickets().find(tx, list.event, customer, party.count, req.category)
        table.move(places, 1, #places, #seats + 1, seats)
    end
    local hold = tx:hold { customer = customer, seats = seats }
    tx:set_contact(hold, { name = party.name, email = party.email })
    free_tickets.waive(tx, hold)
    local order = free_tickets.confirm(tx, hold)
    for _, list in ipairs(lists) do listed_guests().add(tx, list, order, party) end
    return order
end

--- Gives an order the address of its line, so that its tickets are mailed there.
local function readdress(tx, party, order)
    local contact = order.contact
    if listed_guests().has_address_of(contact, party) then return end
    local is_first = not contact.email
    contact.email, party.new_address = party.email, true
    tx:set_contact(order, contact)
    if is_first then plugins.announce(tx, order, "readdressed") end -- tx:set_contact does so only for a change.
end

--- Decides about a party that an earlier list has, and changes its order by the difference.
---@param guest ListedGuest
local function settle(tx, req, party, guest)
    local has_changed = listed_guests().has_changed(guest)
    if has_changed then party.kept_because = "changed" end
    if listed_guests().is_repeated(guest, party) then return "repeated" end
    if not req.earlier then
        deny { code = "CONFLICT", reason = "guest_differs", values = { line = party.line },
            message = ("this guest is already listed, with %s"):format(guest.count == party.count and "another address"
                or "a party of " .. guest.count), hint = "use --earlier replace, keep or add" }
    end
    if req.earlier == "keep" or has_changed then return "kept" end
    readdress(tx, party, assert(tx:order(guest.order.id)))
    party.email = party.email or guest.email
    if party.count == guest.count then return "readdressed" end
    if party.count > guest.count then
        guest_tickets().add(tx, guest, party.count - guest.count, req.category)
        return "raised"
    end
    local obstacle = guest_tickets().remove(tx, guest, guest.count - party.count)
    party.kept_because = party.kept_because or obstacle
    return obstacle and "kept" or "lowered"
end

local function notes_on(parties)
    local notes = {}
    for _, party in ipairs(parties) do
        if party.same_as_line then
            notes[#notes + 1] = ("%s is listed twice, on lines %d and %d"):format(party.name, party.same_as_line,
                party.line)
        end
    end
    return notes[1] and notes
end

--- Gives a party the tickets that it lacks, and adds the outcome to `party`. Returns the number of new tickets.
local function add_party(tx, req, party, lists)
    local lacking, added, order = {}, 0, nil
    for _, list in ipairs(lists) do
        local guest = list.earlier[party]
        if guest then listed_guests().find_tickets(tx, list.event, guest) end -- Another date may have changed it.
        local outcome = guest and settle(tx, req, party, guest)
        if guest and WEIGHTS[outcome] > (WEIGHTS[party.already] or 0) then
            party.already, party.earlier_count, order = outcome, guest.count, guest.order
            party.earlier_name = guest.name ~= party.name and guest.name or nil
        end
        if outcome == "raised" then added = added + party.count - guest.count end
        if outcome == "raised" or outcome == "lowered" then listed_guests().add(tx, list, guest.order, party) end
        if not guest then lacking[#lacking + 1] = list end
    end
    order = lacking[1] and book(tx, req, party, lacking) or assert(order and tx:order(order.id))
    -- A retried request would get an order as its response, if this were a plain string.
    party.order, party.seats = tx:raw(json.encode(order.id)), json.list {}
    for i, place in ipairs(order.seats) do
        party.seats[i] = { event = place.event.id, seat = place.label, count = place.area and place.count }
    end
    return added + #lacking * party.count
end

local function left_over(lists)
    local rows, is_listed = {}, {}
    for _, list in ipairs(lists) do
        for _, guest in ipairs(list.left_over) do
            local id = guest.order.id
            if not is_listed[id] then rows[#rows + 1] = { name = guest.name, count = guest.count, id = id } end
            is_listed[id] = true
        end
    end
    return rows[1] and rows
end

local function response_for(req, parties)
    local tickets = 0
    for _, party in ipairs(parties) do tickets = tickets + party.count end
    return { event = req.event.id, tickets = tickets * #events_of(req), guests = json.list(parties) }
end

local function add_guests(tx, req)
    local parties, titles = parties_of(req)
    local lists, line, tickets = {}, 0, 0
    listed_guests().mark_namesakes(parties)
    for i, event in ipairs(events_of(req)) do
        lists[i] = listed_guests().compare(tx, event, req.earlier == "add" and {} or parties)
    end
    local is_done, failure = pcall(function()
        for i, party in ipairs(parties) do
            line = party.line
            if i > 1 and budget.is_spent(tx, "last") then guest_lines().refuse_more_than(i - 1) end
            tickets = tickets + add_party(tx, req, party, lists)
        end
    end)
    if is_done then
        return { event = req.event.id, tickets = tickets, guests = json.list(parties), left_over = left_over(lists),
            titles = titles[1] and titles, notes = notes_on(parties) }
    end
    if type(failure) ~= "table" then error(failure, 0) end
    failure.message, failure.values = ("line %d: %s"):format(line, failure.message), failure.values or {}
    failure.values.line = line
    error(failure, 0)
end

return command {
    name = "add-guests", group = "orders", kind = "transaction", access = "operator",
    staff_role = "cashier", since = "0.6.0", response = "AddedGuests",
    summary = "Give free tickets to a list of names",
    example = "add-guests 1 'Ann Baker, 2'",
    description = [[Books the best free seats, or else standing places, for each line of the list, as free
        tickets. It books all lines or none, up to 200. A line has a name, and may have the number of tickets and
        an email address, separated by commas, semicolons or tabs. `Ann Baker +1` means two tickets. The first line
        may have headings. Any other number or column stops the list until you correct it or say what it is. With the
        plugin `mail`, a guest with an address gets the tickets by mail. `--dry-run` shows the seats first.

        A line that repeats a guest of an earlier list books nothing. If its number or address differs, `--earlier`
        must say what to do. With `replace`, the guest keeps their order and places, and only the difference is booked
        or cancelled. Only the list's own free tickets count, and used ones are never cancelled. A name that the
        list has twice gets tickets twice, and `same_as_line` says so.]],
    args = {
        { "event", "event", help = "the event's ID" },
        { "list", "string", means = "contents", secret = true, help = "the lines, or @FILE" },
    },
    options = {
        { "category", "category", selects = true, help = "only seats or standing places of this category" },
        { "also", "event", selects = true, many = true,
            help = "a further event, for which each party gets as many tickets" },
        { "column", "string", means = "text", many = true, meta = "FIELD=COLUMN",
            help = "where quantity, companions, name, first_name, last_name or email is" },
        { "ignore", "string", means = "text", many = true, meta = "COLUMN", help = "a column that does not matter" },
        { "earlier", "one_of", choices = { "keep", "replace", "add" },
            help = "keep or replace the number and address of earlier guests, or add every line as new" },
    },
    errors = {
        BADARG = "The list is empty, or a line or a column is unclear.",
        NOTFOUND = "The event or the category does not exist.",
        CONFLICT = "An earlier list has a guest with another number or address.",
        TAKEN = "There is no room for a party.",
        LIMIT = "The list is too long, or a party exceeds a limit of the policy.",
        DENIED = "A rule rejects a party, or the event is closed.",
    },
    run = add_guests,
    again = function(_, req)
        local response = response_for(req, (parties_of(req)))
        response.already = true
        return response
    end,
}
