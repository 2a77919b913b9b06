--- The kinds of arguments that name the subject of a timeline.
local kinds = require "base.argument_kinds"

local function values_of(kind, call, given) return kinds.values({}, { means = kind }, call, given) end

local function subjects(call, given)
    local values = {}
    if given.one_of ~= "run" then return values_of(given.one_of == "seat" and "event" or given.one_of, call, given) end
    for _, run in ipairs(call "runs" or {}) do
        values[#values + 1] = run.run and { text = ("%d"):format(run.run), help = run.script }
    end
    return values
end

local function seats(call, given)
    if given.one_of ~= "seat" then return {} end
    return values_of("seat", call, { event = given.timeline_subject, prefix = given.prefix })
end

---@type table<string, ArgumentKind>
return {
    timeline_subject = { help = "an event, order, customer, key or run", values = subjects, examples = { "1" } },
    timeline_seat = { help = "a seat of the timeline's event", values = seats, examples = { "A1" } },
}
