--- Tracks check-ins, so that each ticket is admitted only once, at any door and through any node.
---
--- Check-ins are stored in the order's field `check_ins`, with one entry for each seat or standing area (see M.key).
--- Splitting an order copies its check-ins. A check-in follows its ticket: if A1 was admitted and then moves to B1, B1
--- counts as admitted. Check-ins for places that the order no longer has are ignored.
local M = {}

--- Returns the key under which the check-in for a seat or standing area is stored. A standing area has one key for each
--- ticket type.
---@param place table A Place, or a table in the form that tx:reseat accepts.
---@return string
function M.key(place)
    if place.seat then return place.event.id .. ":" .. place.seat.label end
    return ("%s:%s=%s"):format(place.event.id, place.area.label, place.type or "")
end

--- Returns the check-ins for the seats and standing areas that the order currently has. The result maps M.key(place) to
--- the time (`at`), the `door` and the `count` of people admitted.
---@param order Order
---@return table<string, table>
function M.read(tx, order)
    local stored, out = {}, {}
    for _, row in ipairs(tx:order_field(order, "check_ins")) do stored[row.place] = row end
    if not next(stored) then return out end
    for _, place in ipairs(order.seats) do
        local row = stored[M.key(place)]
        if row then
            local count = math.min(row.count or 1, place.count) -- No more than the order still has tickets there.
            out[M.key(place)] = { at = row.at, door = row.door, count = count }
        end
    end
    return out
end

--- Stores the order's check-ins, omitting those with a count of 0.
---@param admitted table<string, table>
function M.write(tx, order, admitted)
    local rows = {}
    for key, one in pairs(admitted) do
        if one.count < 1 then
            admitted[key] = nil
        else
            rows[#rows + 1] = { place = key, at = one.at, door = one.door, count = one.count }
        end
    end
    table.sort(rows, function(a, b) return a.place < b.place end)
    tx:set_order_field(order, "check_ins", rows)
end

-- An order has `tickets` tickets for a seat or standing area, of which `check_in.count` were admitted, and gives up
-- `leaving` of them. Returns how many admitted tickets stay and how many leave. Those not admitted leave first.
local function divide(check_in, tickets, leaving)
    local stay = math.min(check_in.count, tickets - leaving)
    return stay, check_in.count - stay
end

--- Returns the number of tickets in `seats` for the seat or standing area whose M.key is `key`.
---@param seats Place[]
---@param key string
---@return integer
function M.places_of(seats, key)
    for _, place in ipairs(seats) do
        if M.key(place) == key then return place.count end
    end
    return 0
end

--- Transfers an order's check-ins to its new places after a move.
---@param before table<string, table> The result of M.read before the move.
---@param seats Place[] The order's places before the move.
---@param from table[] The places that the order gave up.
---@param to table[] The new place for each element of `from`.
function M.follow(tx, order, before, seats, from, to)
    local moved, tickets_left = {}, {}
    for i, place in ipairs(from) do -- First subtract the admitted tickets that leave their old places.
        local key = M.key(place)
        local check_in = before[key]
        if check_in then
            local tickets = tickets_left[key] or M.places_of(seats, key)
            local stays, goes = divide(check_in, tickets, place.count)
            check_in.count, tickets_left[key] = stays, tickets - place.count
            moved[#moved + 1] = { key = M.key(to[i]), at = check_in.at, door = check_in.door, count = goes }
        end
    end
    for _, check_in in ipairs(moved) do -- Then add them to their new places.
        local existing = before[check_in.key]
        check_in.count = check_in.count + (existing and existing.count or 0)
        before[check_in.key] = { at = check_in.at, door = check_in.door, count = check_in.count }
    end
    M.write(tx, order, before)
end

--- Divides the check-ins between an order and the new order that was split from it.
---@param before table<string, table> The result of M.read before the split.
---@param seats Place[] The order's places before the split.
function M.split(tx, order, new, before, seats)
    local stay, go = {}, {}
    for _, place in ipairs(new.seats) do
        local key = M.key(place)
        local check_in = before[key]
        if check_in then
            local stays, goes = divide(check_in, M.places_of(seats, key), place.count)
            stay[key] = { at = check_in.at, door = check_in.door, count = stays }
            go[key] = { at = check_in.at, door = check_in.door, count = goes }
        end
    end
    for key, check_in in pairs(before) do stay[key] = stay[key] or check_in end
    M.write(tx, order, stay)
    M.write(tx, new, go)
end

return M
