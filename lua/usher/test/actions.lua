--- The actions of the random customers in usher.test.customers. Each action receives the simulated customers as
--- `crowd`, and returns a command as a list of arguments, or nil if the action is not possible at the moment. Actions
--- use only what real customers know: the seat map and their own orders.
local M = {}

-- ---- Places -----------------------------------------------------------------------------

-- Picks a random seat. It tries a few times to find a free one, because real customers mostly request free seats.
local function pick_seat(crowd, event)
    local random, seats = crowd.random, event.seats
    local seat
    for _ = 1, 6 do
        seat = random:pick(seats)
        if seat.status == "free" then return seat end
    end
    return seat
end

--- Returns up to `count` consecutive seats: `seat` and the seats after it in its row. If the row ends too soon, seats
--- before `seat` are added.
local function neighbours(seat, count)
    local out, current = {}, seat
    while current and #out < count do
        out[#out + 1] = current
        current = current.row[current.position + 1]
    end
    current = seat.row[seat.position - 1]
    while current and #out < count do
        table.insert(out, 1, current)
        current = current.row[current.position - 1]
    end
    return out
end

-- Returns the command argument for a seat or area. It has the prefix "EVENT:" if there are several events.
local function place_argument(crowd, event, label) return #crowd.events > 1 and event .. ":" .. label or label end

--- Adds a random ticket type to a seat argument half of the time, if the test has ticket types.
local function with_type(crowd, word)
    if crowd.types and crowd.random:chance(50) then return word .. "=" .. crowd.random:pick(crowd.types) end
    return word
end

-- Appends seat arguments to a command: usually adjacent seats, and sometimes scattered seats or standing tickets.
local function add_places(crowd, line, event)
    local random = crowd.random
    local count = random:int(1, crowd.party)
    if #event.areas > 0 and (#event.seats == 0 or random:chance(30)) then
        line[#line + 1] = with_type(crowd,
            ("%s*%d"):format(place_argument(crowd, event.id, random:pick(event.areas).label), count))
        return
    end
    local chosen = {}
    if random:chance(12) then -- Scattered seats.
        for _ = 1, count do chosen[pick_seat(crowd, event)] = true end
    else
        for _, seat in ipairs(neighbours(pick_seat(crowd, event), count)) do
            -- Occasionally request a seat that is not free, so that rejections are tested too.
            if seat.status == "free" or random:chance(10) then chosen[seat] = true end
        end
    end
    -- Append the chosen seats in chart order, because the order of `pairs(chosen)` would differ between runs.
    for _, seat in ipairs(event.seats) do
        if chosen[seat] then line[#line + 1] = with_type(crowd, place_argument(crowd, event.id, seat.label)) end
    end
end

--- Appends a random --code to a command half of the time, if the test has codes. Returns the command.
local function add_code(crowd, line)
    if not crowd.codes or not crowd.random:chance(50) then return line end
    line[#line + 1] = "--code"
    line[#line + 1] = crowd.random:pick(crowd.codes)
    return line
end

-- Picks an event other than the given one. Returns nil if there is only one event.
local function other_event(crowd, event)
    if #crowd.events < 2 then return nil end
    local other
    repeat other = crowd.random:pick(crowd.events) until other ~= event
    return other
end

-- Picks an occupied seat that belongs to one of the simulated customers. Returns nil if a few tries find none.
local function pick_occupied_seat(crowd, event)
    local tries = #event.seats > 0 and 8 or 0
    for _ = 1, tries do
        local seat = crowd.random:pick(event.seats)
        if seat.order and crowd.ref_of[seat.order] then return seat end
    end
end

-- Returns whether one of an order's items is in a standing area. Only areas have a `capacity`.
local function in_area(crowd, place)
    return crowd.house:event(place.event).by_label[place.seat].capacity ~= nil
end

-- Formats one of an order's items as a command argument: "A1" for a seat, or "FLOOR*2" for `count` standing tickets.
-- If the ticket type `kind` is given, it is appended, as in "A1=student".
local function order_place_argument(crowd, place, count, kind)
    local word = place_argument(crowd, place.event, place.seat)
    if in_area(crowd, place) then word = ("%s*%d"):format(word, count) end
    return kind and word .. "=" .. kind or word
end

-- Picks an earlier order and returns its reference, such as "$17", and its list of tickets. Returns nil if there is no
-- earlier order or the chosen one has no tickets.
local function pick_order(crowd)
    local ref = crowd:order()
    local order = ref and crowd.house:order(ref:sub(2)) -- The fixture knows the order "$17" by the name "17".
    if not order or #order.seats == 0 then return nil end
    return ref, order.seats
end

-- Picks a random item of an earlier order. An item is one seat, or a group of tickets for one standing area.
---@return string? reference The order's reference, such as "$17".
---@return any item
---@return any count A random number from 1 to the item's number of tickets.
local function pick_place(crowd)
    local ref, items = pick_order(crowd)
    if not ref then return nil end
    local item = crowd.random:pick(items)
    return ref, item, crowd.random:int(1, item.count or 1)
end

-- ---- Taking -----------------------------------------------------------------------------

--- Returns an action that generates the command `verb` (hold or book) for random seats and standing tickets. The
--- command sometimes covers two events.
local function take(verb)
    return function(crowd)
        local event = crowd.random:pick(crowd.events)
        local line = { verb, event.id, crowd:customer() }
        add_places(crowd, line, event)
        local second_event = crowd.random:chance(15) and other_event(crowd, event) -- In 15 percent of the commands.
        if second_event then add_places(crowd, line, second_event) end
        local has_places = #line > 3 -- The first three words are the verb, the event and the customer.
        return has_places and add_code(crowd, line) or nil
    end
end

-- Sometimes appends --category, because a policy may treat categories differently.
local function add_category(crowd, line, event)
    if #event.seats == 0 or not crowd.random:chance(20) then return end
    local category = crowd.random:pick(event.seats).category
    if category and category ~= "" then
        line[#line + 1] = "--category"
        line[#line + 1] = category
    end
end

--- Generates a `best` command with a random event, customer and party size. Sometimes the command names two events.
--- Returns nil if the chosen event has no numbered seats.
local function best(crowd)
    local random = crowd.random
    local event = random:pick(crowd.events)
    if #event.seats == 0 then return nil end
    local second_event = random:chance(30) and other_event(crowd, event)
    local line = { "best", second_event and event.id .. "," .. second_event.id or event.id, crowd:customer(),
        tostring(random:int(1, crowd.party)) }
    if random:chance(30) then line[#line + 1] = "--book" end
    add_category(crowd, line, event)
    return add_code(crowd, line)
end

--- Generates a `wait` command with a random event, customer and party size.
local function wait(crowd)
    local event = crowd.random:pick(crowd.events)
    local line = { "wait", event.id, crowd:customer(), tostring(crowd.random:int(1, crowd.party)) }
    add_category(crowd, line, event)
    return add_code(crowd, line)
end

-- ---- Changing ---------------------------------------------------------------------------

--- Returns an action that generates the command `verb` for a random existing order.
local function on_order(verb)
    return function(crowd)
        local ref = crowd:order()
        return ref and { verb, ref }
    end
end

-- Returns a function that generates a command line for a random test. The line applies the command `verb` to a random,
-- non-empty subset of an order's tickets.
local function on_part(verb)
    return function(crowd)
        local order_name, places = pick_order(crowd)
        if not (order_name and places) then return nil end
        local line, random = { verb, order_name }, crowd.random
        local always_included = random:int(1, #places)
        for i, place in ipairs(places) do
            if i == always_included or random:chance(30) then
                line[#line + 1] = order_place_argument(crowd, place, random:int(1, place.count or 1), place.type)
            end
        end
        return line
    end
end

--- Generates a `cancel-seat` command for a random occupied seat.
local function cancel_seat(crowd)
    local event = crowd.random:pick(crowd.events)
    local seat = pick_occupied_seat(crowd, event)
    return seat and { "cancel-seat", event.id, seat.label, "--customer", seat.customer }
end

--- Generates a `move` command from a random occupied seat to a random seat of the same event.
local function move(crowd)
    local event = crowd.random:pick(crowd.events)
    local from = pick_occupied_seat(crowd, event)
    if not from then return nil end
    local to = pick_seat(crowd, event)
    return add_code(crowd, { "move", crowd.ref_of[from.order], place_argument(crowd, event.id, from.label),
        place_argument(crowd, event.id, to.label) })
end

-- Generates a `move` command to a random seat or area of any event, so that moves between areas, seats and events are
-- all covered.
local function move_far(crowd)
    local ref, place, count = pick_place(crowd)
    if not ref then return nil end
    local event = crowd.random:pick(crowd.events)
    local to
    -- If the event has standing areas, move to one in 60 percent of the cases. Always do so if the event has no seats,
    -- or if more than one person moves.
    if #event.areas > 0 and (#event.seats == 0 or count > 1 or crowd.random:chance(60)) then
        to = ("%s*%d"):format(place_argument(crowd, event.id, crowd.random:pick(event.areas).label), count)
    elseif #event.seats > 0 then
        to, count = place_argument(crowd, event.id, pick_seat(crowd, event).label), 1
    end
    return to and add_code(crowd, { "move", ref, order_place_argument(crowd, place, count, place.type), to })
end

--- Generates a `move` command that gives a random ticket type to one seat, or to some standing tickets, of an order.
local function change_type(crowd)
    if not crowd.types then return nil end
    local ref, place, count = pick_place(crowd)
    -- The command names the same tickets twice: first with the old type, and then with the new type.
    return ref and { "move", ref, order_place_argument(crowd, place, count, place.type),
        order_place_argument(crowd, place, count, crowd.random:pick(crowd.types)) }
end

--- Generates a `swap` command for two random occupied seats of different orders.
local function swap(crowd)
    local event = crowd.random:pick(crowd.events)
    local one, two = pick_occupied_seat(crowd, event), pick_occupied_seat(crowd, event)
    if not (one and two) or one.order == two.order then return nil end
    return add_code(crowd, { "swap", crowd.ref_of[one.order], place_argument(crowd, event.id, one.label),
        crowd.ref_of[two.order], place_argument(crowd, event.id, two.label) })
end

local function pass(crowd) return { "pass", crowd.random:int(1, 25) * 30 .. "s" } end

--- The built-in actions, each with its relative frequency.
---@type { [1]: integer, [2]: fun(crowd: Customers): string[]|nil }[]
M.list = {
    { 45, take "hold" },
    { 14, take "book" },
    { 8, best },
    { 11, on_order "confirm" },
    { 5, on_order "release" },
    { 5, on_order "cancel" },
    { 5, move },
    { 2, on_order "extend" },
    { 5, pass },
    { 6, on_part "release" },
    { 5, on_part "cancel" },
    { 5, on_part "split" },
    { 4, swap },
    { 3, cancel_seat },
    { 3, wait },
    { 4, move_far },
    { 4, change_type },
}

return M
