--- The command `explain-times`, with which a terminal tells its user how a time without a zone was read.
local node = ...
local request_words = node.require "base.request_words"
local time_zone = node.require "base.time_zone"

local function decoded(text)
    local value = json.decode(text)
    return type(value) == "table" and value or {}
end

local function times_of_codes(text)
    local times, codes = {}, decoded(text).codes
    for _, code in ipairs(type(codes) == "table" and codes or {}) do
        for _, key in ipairs(type(code) == "table" and { "from", "to" } or {}) do times[#times + 1] = code[key] end
    end
    return times
end

--- A start is in UTC only if the event has no zone.
local function start_without_zone(text, event_id)
    local event = usher.call("usher:event", { event_id })
    return not (event and event.attributes and event.attributes.zone) and { decoded(text).start } or {}
end

local function itself(text) return { text } end

--- The arguments that hold times in UTC although their type is not `time`. Each function receives the argument's text
--- and the request's first value, and returns those times.
---@type table<string, table<string, fun(text: string, first: string): any[]>>
local OTHER_TIMES = {
    ["set-price-list"] = { definition = times_of_codes },
    ["add-event"] = { attributes = start_without_zone },
    ["set-event"] = { attributes = start_without_zone, merge = start_without_zone },
    policy = { since = itself },
}

--- Returns a note if `text` is a time without a zone that the clocks in `zone` show differently, and otherwise nil.
local function note_for(text, zone)
    local time = type(text) == "string" and time_zone.resolve(text)
    if not time or not time.is_local or time_zone.offset(zone, time.ms // 1000) == 0 then return nil end
    local at_venue = date(time.ms, zone)
    return ("%s was read as UTC, which is %s %s in %s; for the venue's time, write '%s %s'"):format(text,
        at_venue.date, at_venue.time:sub(1, #"HH:MM"), zone, text, zone)
end

local function run(_, req)
    local words, notes = decoded(req.words), json.list()
    for _, word in ipairs(words) do
        if type(word) ~= "string" then return nil, "words: must be a JSON list of strings", "BADARG" end
    end
    local zone = ((node.config().web or {}).shop or {}).time_zone
    local definition = zone and words[1] and node.command(words[1])
    if not definition then return notes end
    local values, others = request_words.values(definition, words), OTHER_TIMES[definition.name] or {}
    for _, value in ipairs(values) do
        local argument = value.argument or {}
        local find_times = argument.type == "time" and itself or others[argument.name]
        for _, text in ipairs(find_times and find_times(value.text, values[1].text) or {}) do
            notes[#notes + 1] = note_for(text, zone)
        end
    end
    return notes
end

return command {
    name = "explain-times", kind = "node", group = "session", access = "client", staff_role = "door",
    since = "0.4.0", response = "string[]", audience = "usher",
    summary = "Say how the times of a request are read",
    example = [=[explain-times '["ledger","--from","2026-05-01 10:00"]']=],
    description = [[Returns a note for each time in a request that has no zone and is read as UTC, unless the clocks of
        the venue's zone, `web.shop.time_zone`, show the same. It does not run the request. The command line and the
        console print these notes.]],
    args = { { "words", "json", secret = true, help = "a JSON list of the command's name and its arguments" } },
    errors = { BADARG = "The argument is not a list of strings." },
    run = run,
}
