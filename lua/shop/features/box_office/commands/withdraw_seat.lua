--- The command `withdraw-seat`, which takes a broken seat out of a production's run and moves its holders.
local alternatives = require "engine.alternatives"
local broken_seats = require "features.box_office.broken_seats"
local budget = require "engine.budget"
local changes = require "features.bills.staff_changes"
local moves = require "features.bills.staff_moves"

local REASON = broken_seats.REASON
local PARTY_MAX = 8 -- Of a larger party, only the broken seat's holder moves, with any wheelchair companion.

---@type fun(tx: Tx, req: table): Order
local move_party = changes.command("moved", function(tx, order, req)
    local change = moves.begin(order)
    for i, place in ipairs(req.from) do
        ---@type table
        local target = { seat = req.to[i], event = place.event, label = req.to[i].label }
        moves.replace(change, place, function() return true end, function(ticket) return target, ticket.type end)
    end
    moves.apply_free(tx, order, change)
    return { tickets = { from = moves.words(change.from), to = moves.words(change.to) } }
end)

local function labels_of(places)
    local labels = json.list()
    for i, place in ipairs(places) do labels[i] = place.label end
    return labels
end

--- Moves the seat's holder to the nearest free seats, and blocks the seat. A small party stays together or is not
--- moved at all. Returns the old and the new labels, or nil.
local function relocate(tx, seat)
    local order, party, holder = seat.order, {}, {}
    for _, place in ipairs(order.seats) do
        local other = place.event == seat.event and place.seat
        if other and other.row == seat.row and (other.category == seat.category or other.accessible or seat.accessible)
        then
            party[#party + 1] = place
        end
        local is_partner = other and (other == seat:next(1) or other == seat:next(-1))
            and (seat.accessible and other.companion or seat.companion and other.accessible)
        if other == seat or is_partner then holder[#holder + 1] = place end
    end
    if #party > PARTY_MAX then party = holder end
    local from = labels_of(party)
    for _, block in ipairs(alternatives.near(tx, party, { most = 8, far = true })) do
        local done = tx:attempt(function()
            move_party(tx, { order = order, reason = seat.label .. " is " .. REASON, from = party, to = block })
            tx:block({ seat }, REASON)
        end)
        if done then return from, labels_of(block) end
    end
    return nil
end

--- Blocks the seat at one date, and returns whether that was possible.
local function withdraw(tx, seat, holders)
    local order = seat.order
    if order then
        local from, to = relocate(tx, seat)
        holders[#holders + 1] = { event = seat.event.id, order = order.id, from = from, to = to }
        return to ~= nil
    end
    if seat.status == "blocked" then -- A house seat would go on sale by itself.
        require("features.events.house_seats").release(tx, seat.event, function(label) return label == seat.label end)
    end
    if seat.status == "free" then tx:block({ seat }, REASON) end
    return seat.status == "blocked"
end

local function put_back(tx, seat, _)
    if seat.reason ~= REASON then return false end
    tx:unblock { seat }
    return true
end

local function withdraw_seat(tx, req)
    if not req.seat.seat then
        deny { code = "BADARG", message = "withdraw-seat does not work for places in an area",
            hint = ("use block %s %s*%d"):format(req.seat.event.id, req.seat.label, req.seat.count) }
    elseif req.seat.event ~= req.event then
        deny { code = "BADARG", message = "SEAT is not a numbered seat of this event", seat = req.seat.label }
    end
    local productions = require "features.productions.productions"
    local production = productions.of_event(tx, req.event)
    local events = production and productions.events(tx, production.id) or { req.event }
    if production then broken_seats.set(tx, production, req.seat.seat, not req.undo) end
    table.sort(events, function(a, b) return a.id < b.id end)
    local response = { seat = req.seat.label, dates = 0, holders = json.list() }
    for i, event in ipairs(events) do
        local is_ahead = event == req.event or (event.starts_at or math.huge) > tx.now
        local seat = is_ahead and event.id > (req.after or "") and event.chart == req.event.chart
            and event:seat(req.seat.label)
        if seat then
            local change = req.undo and put_back or withdraw
            if change(tx, seat, response.holders) then response.dates = response.dates + 1 end
            if i < #events and budget.is_spent(tx, "step") then
                response.after = event.id
                break
            end
        end
    end
    return response
end

return command {
    name = "withdraw-seat", group = "events", kind = "transaction", access = "operator",
    staff_role = "manager", since = "0.4.0", response = "WithdrawnSeat",
    summary = "Block a broken seat for a whole run, and move its holders",
    example = "withdraw-seat 1 A1",
    description = [[Blocks a seat at this event and at the future dates of its production that have the same chart,
        including those that are added later.

        A holder moves to the nearest free seats of the category as with `move-free`, together with a party of up to
        eight in that row. An order that cannot be moved keeps the seat: move it yourself, and repeat the command.]],
    args = { { "event", "event", help = "the event's ID" }, { "seat", "seat", help = "the seat" } },
    options = {
        { "undo", "bool", help = "put the repaired seat back on sale; nobody moves back" },
        { "after", "string", means = "cursor", meta = "EVENT",
            help = "continue a long run with the response's `after`" },
    },
    errors = {
        BADARG = "The seat is not a numbered seat of the event. For standing places, use `block`.",
        NOTFOUND = "The event or the seat does not exist.",
    },
    run = withdraw_seat,
    again = function(_, req)
        return { seat = req.seat.label, dates = 0, holders = json.list(), after = req.after or "" }
    end,
}
