--- The command `agenda`, which lists events by their start time for the box office.
local days = require "base.days"
local helpers = require "engine.order_helpers"
local titles = require "features.productions.titles"

local PAGE_DEFAULT = 30

--- Returns whether `event` is another performance of the same show as `other`. They must belong to the same production
--- or, if neither has a production, have the same title.
local function is_other_date(event, other)
    local production = other.attributes.production
    if event == other or event.attributes.production ~= production then return false end
    if production ~= nil then return true end
    return titles.of(other) ~= "" and titles.of(event) == titles.of(other)
end

--- Returns the attribute by which the index finds an event's other performances, or nil.
local function shared_attribute(event)
    local name = event.attributes.production ~= nil and "production" or "title"
    local value = event.attributes[name]
    return type(value) == "string" and { [name] = value } or nil
end

--- Implements `agenda`, which returns the events with the given IDs, or else one page of those that match.
local function agenda(tx, req)
    local events, limit = json.list(), req.limit or PAGE_DEFAULT
    if limit < 1 or limit > helpers.LIST_MAX or #req.events > helpers.LIST_MAX then
        deny { code = "BADARG", message = ("a page has 1 to %d events"):format(helpers.LIST_MAX) }
    end
    for _, id in ipairs(req.events) do events[#events + 1] = tx:event(id) end
    if #req.events > 0 then return { events = events } end
    days.resolve(tx, req)
    local from, to = req.from, req.to
    if to and req.backwards then from, to = to, from end
    local has_title, where
    if req.title then has_title, where = titles.search(tx, req.title) end
    -- If the request has a filter, read LIST_MAX events, because the filter may discard many. Otherwise read one more
    -- event than the page holds, to find out whether another page follows.
    local candidates = tx:events_by_start { from = from, to = to, after = req.after, backwards = req.backwards,
        where = req.like and shared_attribute(req.like) or where,
        limit = (req.title or req.like) and helpers.LIST_MAX or math.min(limit + 1, helpers.LIST_MAX) }
    for i, event in ipairs(candidates) do
        if (not req.like or is_other_date(event, req.like)) and (not has_title or has_title(event)) then
            -- This match does not fit on the page. The cursor `after` makes the next page start with it.
            if #events == limit then return { events = events, after = candidates[i - 1].id } end
            events[#events + 1] = event
        end
    end
    -- If the read stopped at LIST_MAX events, more may follow. The next page continues after the last one read.
    return { events = events, after = #candidates == helpers.LIST_MAX and candidates[#candidates].id or nil }
end

return command {
    name = "agenda", group = "events", kind = "transaction", access = "client", read = "local",
    staff_role = "door",
    since = "0.3.0", response = "Agenda",
    summary = "List events by their start time, with their seat counts",
    example = "agenda --from 2026-05-01 --limit 10",
    description = [[Lists one page of events in the order of their start times. Events without a start time come last.
        If the response has the field `after`, repeat the command with that value as `--after` to get the next page. One
        request examines at most 1,000 events, so a filtered page can be short or empty although more events match.]],
    args = { { "events", "string", selects = true, means = "event", many = true, optional = true, meta = "EVENT",
        empty_is_all = true, help = "only these events, as far as they exist" } },
    options = {
        days.OPTION,
        { "from", "time", selects = true, meta = "TIME", help = "begin at this start time" },
        { "backwards", "bool", help = "list the events before `--from`, latest first" },
        { "title", "string", selects = true, means = "text", meta = "TEXT",
            help = "only events whose title contains this text, or that have this ID" },
        { "like", "event", selects = true, meta = "EVENT",
            help = "only the other dates of this event's production, or with its title" },
        { "limit", "int", help = "the maximum number of events, from 1 to 1000; defaults to 30" },
        { "after", "event", meta = "EVENT", help = "the `after` of the previous response" },
    },
    errors = { BADARG = "`--day` or `--limit` is invalid.",
        NOTFOUND = "The event of `--like` or `--after` does not exist." },
    run = agenda,
}
