--- What this feature brings to a generated season (usher/house/season/parts.lua).
local function spans_events(order)
    return order.status == "booked" and order.seats[2] and order.seats[1].event ~= order.seats[#order.seats].event
end

--- An order with two events outlives the end of one, so anything can happen to it before the undo.
local function end_one_event(draw)
    if draw.random:chance(50) then return nil end
    local order = draw:order(spans_events)
    if order then
        local event = draw:pick(order.seats).event
        return draw.random:chance(70) and { "cancel-event", event } or { "remove-event", event, "--cancel-orders" }
    end
    local first, second = draw:value "event", draw:value "event"
    return first and second and { "book", first, draw:guest(), "FLOOR*1", second .. ":FLOOR*1", "--method=cash" }
end

---@type SeasonPart
return { needs = { "schedule", "removals" }, moves = { ["end one event of an order"] = end_one_event },
    undone_by = { ["cancel-event"] = "uncancel-event", ["remove-event"] = "restore-event", cancel = "uncancel" } }
