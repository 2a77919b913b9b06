--- The commands keep-house-seats, release-house-seats and house-seats. House seats are withheld from sale until a set
--- time before each performance.

local function house_seats() return require "features.events.house_seats" end

--- Returns the events that a request applies to. These are normally all performances of the event's production, and
--- the second result is its ID. With `--one-date`, or without a production, the list has only `req.event`.
local function target_events(tx, req)
    if req.one_date then return { req.event } end
    local production, events = require("engine.event_features").first("production_dates", tx, req.event)
    return events or { req.event }, production
end

--- Returns the labels of the request's seats, and words such as "FLOOR*3" for its standing places. Rejects the request
--- if it names another event.
local function labels_of(req)
    local labels = {}
    for i, place in ipairs(req.seats) do
        if place.event ~= req.event then
            deny { code = "BADARG", message = "SEAT is not a seat of this event", seat = place.label }
        end
        labels[i] = place.seat and place.label or ("%s*%d"):format(place.label, place.count)
    end
    return labels
end

local function count_of(labels)
    local total = 0
    for _, word in ipairs(labels) do total = total + (select(2, house_seats().split(word)) or 1) end
    return total
end

--- Implements `keep-house-seats`, which blocks seats until a set time before each performance. It skips performances
--- for which that time has passed. The response counts the affected performances (`dates`) and seats (`count`).
local function keep(tx, req)
    if not req.release then
        deny { code = "BADARG", message = "house seats need a release time",
            hint = "add --release, such as --release 2h, or use block for seats that stay off sale" }
    end
    local labels, response = labels_of(req), { dates = 0, count = 0, skipped = json.list() }
    local events, production = target_events(tx, req)
    if production then house_seats().set_for_production(tx, production, labels, req.release) end
    for _, event in ipairs(events) do
        if house_seats().can_keep(tx, event, req.release) then
            local skipped = house_seats().keep(tx, event, labels, req.release)
            response.dates, response.count = response.dates + 1, response.count + count_of(labels) - count_of(skipped)
            if #skipped > 0 then table.insert(response.skipped, { event = event.id, seats = json.list(skipped) }) end
        end
    end
    if response.dates == 0 then
        deny { code = "CONFLICT", reason = "release_time_passed",
            message = "no date starts late enough for this release time",
            hint = req.event.starts_at and "choose a shorter time before the start" or "give the event a start time" }
    end
    return response
end

--- Implements `release-house-seats`, which puts house seats on sale earlier than scheduled. House seats are seats that
--- `keep-house-seats` has blocked until shortly before the performance. If the request names no seats, all house seats
--- are released.
local function release(tx, req)
    -- `skipped` stays empty. The response has the same fields as that of `keep-house-seats`.
    local labels, chosen, response = labels_of(req), {}, { dates = 0, count = 0, skipped = json.list() }
    for _, place in ipairs(req.seats) do chosen[place.label] = (chosen[place.label] or 0) + place.count end
    local events, production = target_events(tx, req)
    -- Remove the seats from the production's list of house seats too, so that they are not blocked at performances that
    -- are added later. Passing nil as the release time removes them.
    if production then house_seats().set_for_production(tx, production, labels, nil) end
    for _, event in ipairs(events) do
        local count = house_seats().release(tx, event, function(label) return #req.seats == 0 or chosen[label] end)
        if count > 0 then response.dates = response.dates + 1 end
        response.count = response.count + count
    end
    return response
end

--- Implements `house-seats`, which lists the seats that are withheld from sale until shortly before an event.
local function list(tx, req)
    local rows, start = json.list(), req.event.starts_at
    for word, before_ms in pairs(house_seats().of(tx, req.event)) do
        local label, count = house_seats().split(word)
        rows[#rows + 1] = { seat = label, count = count, release_ms = before_ms,
            release_at = start and start - before_ms }
    end
    table.sort(rows, function(a, b) return a.seat < b.seat end)
    return rows
end

local EVENT = { "event", "event", help = "the ID of any date of the production" }
local ONE_DATE = { "one-date", "bool", help = "only this event, not the other dates of its production" }

return {
    command {
        name = "keep-house-seats", group = "events", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.3.0", response = "HouseSeatsChanged",
        summary = "Keep seats off sale for a whole run, until shortly before each date",
        example = "keep-house-seats 1 A1 A2 --release 2h",
        description = [[Blocks seats at every performance of the event's production. The seats go on sale automatically
            at a set time before each performance. Seats that are already taken are skipped and listed in the response.
            The same seats are blocked at performances that are added later. Repeat the command to change the release
            time. Standing places are added to those that their area already keeps, and all get the new time.

            Seats that are held back in this way are called house seats.]],
        args = { EVENT, { "seats", "seat", many = true, help = "the seats, such as A1, A1..A8 or FLOOR*3" } },
        options = {
            { "release", "duration", help = "how long before the start the seats go on sale; required" }, ONE_DATE,
        },
        errors = {
            BADARG = "`--release` is missing, or a seat belongs to another event.",
            NOTFOUND = "The event or a seat does not exist.",
            CONFLICT = "The release time has passed for every date.",
        },
        run = keep,
        again = function() return { already = true } end,
    },
    command {
        name = "release-house-seats", group = "events", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.3.0", response = "HouseSeatsChanged",
        summary = "Put the house seats of a whole run on sale now",
        example = "release-house-seats 1 A1 A2",
        description = [[Unblocks seats that `keep-house-seats` has blocked, at every performance of the event's
            production. These seats are also no longer blocked at performances that are added later. Seats that are
            blocked for another reason stay blocked.]],
        args = { EVENT, { "seats", "seat", selects = true, many = true, optional = true, empty_is_all = true,
            help = "only these seats; defaults to all" } },
        options = { ONE_DATE },
        errors = {
            BADARG = "A seat belongs to another event.",
            NOTFOUND = "The event or a seat does not exist.",
        },
        run = release,
        again = function() return { already = true } end,
    },
    command {
        name = "house-seats", group = "events", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier",
        since = "0.3.0", response = "HouseSeat[]",
        summary = "List the house seats of an event",
        example = "house-seats 1",
        description = [[Lists the seats that `keep-house-seats` has blocked at one event, each with the time at which it
            goes on sale.]],
        args = { { "event", "event", help = "the event's ID" } },
        errors = { NOTFOUND = "The event does not exist." },
        run = list,
    },
}
