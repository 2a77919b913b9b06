--- The command `check-in ORDER` assigns seats to a booking's passengers, adjacent ones if possible. Check-in is open
--- from 24 hours until 45 minutes before departure. For an order with several flights, it checks in those that are
--- open. If a cabin is full, the passengers are denied boarding, and the order is left unchanged for the staff.
-- Both times are measured before departure. Ticket sales also end at CLOSES_MS (see the `window` rule in policy.lua).
local OPENS_MS, CLOSES_MS = 24 * 60 * 60 * 1000, 45 * 60 * 1000

--- Returns cabin.count free seats in a cabin, adjacent ones if possible. Denies boarding if there are too few.
local function choose_seats(cabin)
    local runs = cabin.event:runs { category = cabin.category, min = cabin.count }
    if #runs == 0 then runs = cabin.event:runs { category = cabin.category } end
    local seats = {}
    for _, run in ipairs(runs) do
        for _, seat in ipairs(run) do
            if #seats < cabin.count then seats[#seats + 1] = seat end
        end
    end
    if #seats == cabin.count then return seats end
    deny { code = "TAKEN", message = ("%s is full"):format(cabin.label), rule = "denied-boarding",
        hint = "ask the desk for another flight or cabin" }
end

local function key_of(place) return place.event.id .. ":" .. place.category end -- Identifies a flight's cabin.

--- Counts the order's passengers who have no seat. Returns a map from cabin key to { event, category, label, count }.
local function cabins_of(order)
    local cabins = {}
    for _, place in ipairs(order.seats) do
        if place.area then -- This entry stands for `place.count` passengers who have a cabin but no seat yet.
            local key = key_of(place)
            local cabin = cabins[key] or { event = place.event, category = place.category,
                label = place.label, count = 0 }
            cabin.count = cabin.count + place.count
            cabins[key] = cabin
        end
    end
    return cabins
end

--- Returns true if check-in for a flight is open now.
local function is_open(tx, event)
    local left = event.start - tx.now
    return left <= OPENS_MS and left > CLOSES_MS
end

--- Chooses seats for the order's unseated passengers, by cabin. Rejects the request if none of them can check in now.
local function seats_by_cabin(tx, order)
    local free, any = {}, false -- `free` gets the chosen seats. `any` tells whether any passenger needs a seat.
    for key, cabin in pairs(cabins_of(order)) do
        any = true
        if is_open(tx, cabin.event) then free[key] = choose_seats(cabin) end
    end
    if any and next(free) == nil then
        deny { message = "check-in opens 24 h before departure and closes 45 min before", hint = "come back then" }
    end
    return free
end

--- Implements `check-in`, which assigns seats to the passengers of a booking who have a ticket for a cabin but no seat.
local function check_in(tx, req)
    local order, all = req.order, {} -- `all` becomes the order's new list of tickets.
    if order.status ~= "booked" then
        deny { code = "CONFLICT", message = ("the order is %s, not booked"):format(order.status) }
    end
    local free = seats_by_cabin(tx, order)
    for _, place in ipairs(order.seats) do
        if not (place.area and free[key_of(place)]) then
            all[#all + 1] = place -- Keep an assigned seat, or the tickets for a flight whose check-in is not open.
        else
            for _ = 1, place.count do
                all[#all + 1] = { seat = table.remove(free[key_of(place)], 1), type = place.type }
            end
        end
    end
    return tx:move(order, all, { fee = false }) -- Getting a seat is no change that `return_fee` may charge for.
end

return command {
    name = "check-in", group = "orders", kind = "transaction", access = "client",
    summary = "Assign seats to the passengers of a booking", example = "check-in 7H2K",
    args = { { "order", "order" } },
    run = check_in,
}
