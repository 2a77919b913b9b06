--- The command `explain-times`, with which a terminal tells its user how a time without a zone was read, and of a
--- deadline that is probably mistyped.
local node = ...
local calendar = node.require "base.calendar"
local days = node.require "base.days"
local feature_files = node.require "base.feature_files"
local request_words = node.require "base.request_words"
local time_zone = node.require "base.time_zone"

local function decoded(text)
    local value = json.decode(text)
    return type(value) == "table" and value or {}
end

--- A start is in UTC only if the event has no zone.
local function start_without_zone(text, event_id)
    local event = usher.call("usher:event", { event_id })
    return not (event and event.attributes and event.attributes.zone) and { decoded(text).start } or {}
end

local function itself(text) return { text } end

--- What a feature's file `node/times.lua` returns, by the names of its commands.
---@class CommandTimes
--- The arguments that hold times in UTC although their type is not `time`. Each function receives the argument's text
--- and the request's first value, and returns those times.
---@field arguments? table<string, fun(text: string, first: string): any[]>
--- For a command that has `--until`, it receives the first value and returns the places of the hold.
---@field held_places? fun(first: string): { event: any }[]

---@type table<string, CommandTimes>
local TIMES = {
    ["add-event"] = { arguments = { attributes = start_without_zone } },
    ["set-event"] = { arguments = { attributes = start_without_zone, merge = start_without_zone } },
    policy = { arguments = { since = itself } },
    extend = { held_places = function(id) return (usher.call("usher:order", { id }) or {}).seats or {} end },
}

---@return CommandTimes
local function times_of(name)
    for _, declared in ipairs(feature_files.load "node/times") do
        if declared[name] then return declared[name] end
    end
    return TIMES[name] or {}
end

--- Returns a note if `text` is a time without a zone that the clocks in `zone` show differently, and otherwise nil.
local function note_for(text, zone, has_day)
    local time = type(text) == "string" and time_zone.resolve(text)
    if not time or not time.is_local or time_zone.offset(zone, time.ms // 1000) == 0 then return nil end
    local at_venue = date(time.ms, zone)
    local advice = ("for the venue's time, write '%s %s'"):format(text, zone)
    if has_day and days.is_day(text) then advice = ("%s, or for that whole day, --day %s"):format(advice, text) end
    return ("%s was read as UTC, which is %s %s in %s; %s"):format(text, at_venue.date, at_venue.time:sub(1, #"HH:MM"),
        zone, advice)
end

--- Returns how to write the time that was meant, if `text` is a word such as `today`, which only a day accepts.
local function relative_day_note(text, zone)
    local day = not text:find "%d" and days.parse(text, zone, now())
    if not day then return nil end
    local date_text = ("%04d-%02d-%02d"):format(calendar.date(day))
    return ("for the start of %s, write '%s 00:00 %s'"):format(text, date_text, zone or "UTC")
end

--- Returns a note if the deadline `text` is after the start of an event of `places`. A festival may want that.
local function late_note(text, places)
    local time, seen = time_zone.resolve(text), {}
    for _, place in ipairs(time and places or {}) do
        local id = place.event
        local event = type(id) == "string" and not seen[id] and usher.call("usher:event", { id })
        if time and event and math.type(event.starts_at) and time.ms > event.starts_at then
            return ("%s is after the start of event %s; if that is a mistake, set an earlier deadline with "
                .. "extend --until"):format(text, id)
        end
        seen[id] = true
    end
end

local function first_positional(values)
    for _, value in ipairs(values) do
        if value.argument and not value.argument.option then return value.text end
    end
    return ""
end

local function run(_, req)
    local words, notes = decoded(req.words), json.list()
    for _, word in ipairs(words) do
        if type(word) ~= "string" then return nil, "words: must be a JSON list of strings", "BADARG" end
    end
    local zone = days.venue_zone(node)
    if req.day then
        local from, to = days.period(req, zone, now())
        return { from = from, to = to, time_zone = zone or "UTC" }
    end
    local definition = words[1] and node.command(words[1])
    if not definition then return notes end
    local times = times_of(definition.name)
    local values, others = request_words.values(definition, words), times.arguments or {}
    local has_day = request_words.arguments_of(definition)["--day"] ~= nil
    for _, value in ipairs(values) do
        local argument = value.argument or {}
        local find_times = argument.type == "time" and itself or others[argument.name]
        for _, text in ipairs(zone and find_times and find_times(value.text, values[1].text) or {}) do
            notes[#notes + 1] = note_for(text, zone, has_day and argument.type == "time")
        end
        if argument.type == "time" then notes[#notes + 1] = relative_day_note(value.text, zone) end
        local places_of = argument.name == "until" and argument.type == "time" and times.held_places
        if places_of then notes[#notes + 1] = late_note(value.text, places_of(first_positional(values))) end
    end
    return notes
end

return command {
    name = "explain-times", kind = "node", group = "session", access = "client", staff_role = "door",
    since = "0.4.0", response = "string[]|DayPeriod", audience = "usher",
    summary = "Say how the times of a request are read",
    example = [=[explain-times '["ledger","--from","2026-05-01 10:00"]']=],
    description = [[Returns a note for each time in a request that has no zone and is read as UTC, unless the clocks of
        the venue's zone, `web.shop.time_zone`, show the same. It also notes a reservation's deadline that is after its
        event's start. It does not run the request. The command line and the console print these notes.]],
    args = { { "words", "json", means = "internal", secret = true,
        help = "a JSON list of the command's name and its arguments" } },
    options = { { "day", "string", selects = false, means = "relative_day", meta = "DAY",
        help = "instead, return when this day begins and ends at the venue" } },
    errors = { BADARG = "The argument is not a list of strings, or the day is invalid." },
    run = run,
}
