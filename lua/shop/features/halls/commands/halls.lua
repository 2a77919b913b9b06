--- The commands that name and list halls, and find overlapping dates.
local audit = require "features.access.audit"
local date_patterns = require "features.productions.date_patterns"
local fold = require("base.codecs").fold
local halls = require "features.halls.halls"
local overlaps = require "features.halls.overlaps"
local productions = require "features.productions.productions"

local NAME_CHARACTERS_MAX = 60

local function list_halls(tx)
    local list = json.list()
    for i, one in ipairs(halls.all(tx)) do list[i] = { hall = one.name, chart = one.chart } end
    return { halls = list }
end

local function set_hall(tx, req)
    if (utf8.len(req.name) or math.huge) > NAME_CHARACTERS_MAX or req.name:find "%c" then
        deny { code = "BADARG",
            message = ("a hall's name is one line of up to %d characters"):format(NAME_CHARACTERS_MAX) }
    end
    local old, name, all = halls.name(tx, req.chart), req.name:match "^%s*(.*%S)", halls.all(tx)
    if name and not old and #all >= halls.CHARTS_MAX then
        deny { code = "LIMIT", message = ("at most %d charts can have a hall"):format(halls.CHARTS_MAX),
            hint = "remove the charts that you no longer use" }
    end
    for _, one in ipairs(name and all or {}) do -- Another spelling does not make another hall.
        if one.chart ~= req.chart and fold(one.name) == fold(name) then name = one.name end
    end
    halls.set(tx, req.chart, name)
    if name ~= old then audit.record(tx, "setting", "changed", "hall", { chart = req.chart, from = old, to = name }) end
    return list_halls(tx)
end

local function list_planned_overlaps(tx, req)
    if (req.hall or "") == "" or not (req.dates or {})[1] or req.event or req.production then
        deny { code = "BADARG", message = "--hall and --dates go together, without --event or --production" }
    end
    local starts = date_patterns.starts({ dates = req.dates }, "UTC", productions.DATES_MAX)
    return { overlaps = overlaps.planned_rows(tx, req.hall, starts, req.duration) }
end

local function list_overlaps(tx, req)
    if req.hall or (req.dates or {})[1] or req.duration then return list_planned_overlaps(tx, req) end
    if req.production and not productions.get(tx, req.production) then
        deny { code = "NOTFOUND", message = ("there is no production '%s'"):format(req.production:sub(1, 128)) }
    end
    local events = req.event and { req.event } or req.production and productions.events(tx, req.production)
        or tx:events_by_start { ends_after = tx.now }
    return { overlaps = overlaps.rows(tx, events) }
end

return {
    command {
        name = "set-hall", group = "events", kind = "transaction", access = "operator", staff_role = "manager",
        since = "0.6.0", response = "Halls",
        summary = "Name the hall of a seating chart",
        example = "set-hall hall 'Screen 1'",
        description = [[Charts with the same name are layouts of one hall. While there are several halls, Usher keeps
            the name in the attribute `hall` of each event that is not over, and the shop, tickets and mails show it.]],
        args = {
            { "chart", "chart", help = "the chart's ID" },
            { "name", "string", means = "hall_name", help = "the hall's name; empty for none" },
        },
        errors = {
            BADARG = "The name is too long.",
            NOTFOUND = "The chart does not exist.",
            LIMIT = "1,000 charts have a hall.",
        },
        run = set_hall,
        again = list_halls,
    },
    command {
        name = "halls", group = "events", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier", since = "0.6.0", response = "Halls",
        summary = "List the halls and their charts",
        example = "halls",
        description = [[Lists the charts that have a hall, by the hall's name, and then the newest first.]],
        run = list_halls,
    },
    command {
        name = "overlaps", group = "events", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier", since = "0.6.0", response = "Overlaps",
        summary = "List the dates that overlap in their hall",
        example = "overlaps",
        description = [[Lists the first 50 overlaps of coming dates. A date lasts for its `duration`, or three hours.
            With `--hall` and `--dates`, it lists those that new dates would have.]],
        options = {
            { "production", "string", selects = true, means = "production", meta = "ID",
                help = "only those of its dates" },
            { "event", "event", selects = true, help = "only those of this event" },
            { "hall", "string", selects = true, means = "hall_name", meta = "NAME",
                help = "the hall of the planned dates" },
            { "dates", "string", selects = true, means = "time", many = true, meta = "TIME",
                help = "their starts; in UTC unless a zone follows" },
            { "duration", "int", meta = "MINUTES", help = "their length" },
        },
        errors = {
            BADARG = "A planned date is invalid, or lacks its hall.",
            NOTFOUND = "The production or the event does not exist.",
            LIMIT = "There are more than 500 planned dates.",
        },
        run = list_overlaps,
    },
}
