-- Labels: first
--- Every recording that has a node's data opens whole on this version, and sells at once. For the few whose code has a
--- finding, upgrade_check_spec.lua shows the sale. If the previous release is live, it must show the same orders.
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local HAS_FINDINGS = { ["0.2.0/copied-commands"] = true, ["0.9.0/deleted-forms"] = true,
    ["0.9.0/price-by-size"] = true }
local PROFILES = { replaced = ("master_key = %q"):format(("k"):rep(32)) }
local ORDERS_PER_EVENT = 30

local function is_live(order) return order.status == "booked" or order.status == "held" end

--- Asserts that an order's ledger, bill and tickets agree with it.
local function assert_whole(shown)
    local order, paid, kept, size = shown.order, 0, 0, 0
    for _, entry in ipairs(shown.ledger) do paid = entry.paid or paid end
    assert.equal(order.paid or 0, paid, order.order)
    if not is_live(order) then return end
    -- The bill also has the fees of cancelled tickets, unless the release had no ledger.
    for _, refund in ipairs(order.refunds or {}) do kept = kept + (refund.kept or 0) end
    assert.is_true(shown.bill.gross == order.price or shown.bill.gross == order.price + kept, order.order)
    for _, place in ipairs(order.seats) do size = size + (place.count or 1) end
    if order.status == "booked" then assert.equal(size, #shown.tickets.tickets, order.order) end
end

--- Returns each event's seats and its first orders.
local function show_events(c)
    local events = {}
    for i, row in ipairs(c:must(1, "events")) do
        local event = { id = row.event, seats = c:must(1, "seats", row.event), orders = {} }
        for _, listed in ipairs(c:must(1, "orders", "--event", event.id, "--limit", tostring(ORDERS_PER_EVENT))) do
            event.orders[#event.orders + 1] = listed.order and recordings.show_order(c, listed.order)
        end
        events[i] = event
    end
    return events
end

--- Asserts that an event has the seat counts that the release has shown, and a whole order for each taken seat.
local function assert_event(event, counts)
    recordings.assert_kept(counts, event.seats.counts, event.id)
    local taken = {}
    for _, shown in ipairs(event.orders) do
        assert_whole(shown)
        for _, place in ipairs(is_live(shown.order) and shown.order.seats or {}) do
            if place.event == event.id then taken[place.seat] = shown.order.status end
        end
    end
    for seat, status in pairs(#event.orders < ORDERS_PER_EVENT and event.seats.taken or {}) do
        if status ~= "blocked" then assert.equal(status, taken[seat], seat) end
    end
end

local function start(c, name, program, level)
    for i, node in ipairs(c.nodes) do
        node.program = program
        c:start(i, name == "held" and "--raise-level" or nil)
    end
    c:ready(60)
    recordings.wait_for_level(c, level)
end

local function open(release, recording)
    return recordings.open(release, recording.name, { n = recording.n, profile = PROFILES[recording.name] })
end

--- Returns what the previous release shows of a recording.
local function shown_before(release, recording)
    local c = open(release, recording)
    start(c, recording.name, releases.previous.program, recording.name == "held" and 5 or releases.current_level - 1)
    local events = show_events(c)
    c:close()
    for _, event in ipairs(release.feature_level < 3 and events or {}) do
        for _, shown in ipairs(event.orders) do
            -- These depend on when the level rises.
            for _, entry in ipairs(shown.ledger) do entry.recorded_at = nil end
            for _, ticket in ipairs(shown.tickets and shown.tickets.tickets or {}) do ticket.code = nil end
        end
    end
    return events
end

local function open_and_sell(release, recording)
    local name, before = recording.name, releases.previous.is_live and shown_before(release, recording)
    local c, counts = open(release, recording)
    finally(function() c:close() end)
    start(c, name, nil, name == "held" and 9 or releases.current_level)

    local events = show_events(c)
    assert.equal(#counts, #events)
    for i, event in ipairs(events) do assert_event(event, counts[i]) end
    if before then recordings.assert_kept(before, events, "events") end

    -- A cluster that has been replaced must not sell, as left_verdict_spec.lua shows.
    if HAS_FINDINGS[release.version .. "/" .. name] or name == "replaced" then return end
    -- Writes are refused until the older copies of the shipped plugins are updated.
    process.wait_for("the event", 30, function() return c:call(1, "add-event", "new", "A 1-2", "--currency=EUR") end)
    process.wait_for("a sale", 30, function() return c:call(1, "book", "new", "ann", "A1") end)
end

for _, release in ipairs(releases) do
    for _, recording in ipairs(recordings.with_data(release)) do
        it(("the data of %s/%s opens whole"):format(release.version, recording.name), function()
            open_and_sell(release, recording)
        end)
    end
end
