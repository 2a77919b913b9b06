--- Finds dates that would use one hall at the same time. Dates that are cancelled or over do not count.
local budget = require "engine.budget"
local event_times = require "engine.event_times"
local fold = require("base.codecs").fold
local halls = require "features.halls.halls"
local shared_values = require "engine.shared_values"
local time_zone = require "base.time_zone"

local M = {}

local PAGE, FOUND_MAX = 200, 50

---@class Overlap
---@field hall string
---@field event Event
---@field other Event

--- Returns the overlaps of `events` with any date, the earliest first, and at most FOUND_MAX.
---@param tx Tx
---@param events Event[]
---@return Overlap[]
function M.of(tx, events)
    local is_wanted, from, to = {}, math.maxinteger, math.mininteger
    for _, event in ipairs(events) do
        if event.starts_at and halls.name(tx, event.chart) then
            is_wanted[event.id] = true
            from, to = math.min(from, event.starts_at), math.max(to, event_times.ends_at(event) or to)
        end
    end
    local found, running, page = {}, {}, {}
    if not next(is_wanted) then return found end
    repeat
        page = tx:events_by_start { ends_after = math.max(from, tx.now), after = page[PAGE], limit = PAGE }
        for _, event in ipairs(page) do
            if (event.starts_at or to) >= to or budget.is_spent(tx, "last") then return found end
            local hall = shared_values.attributes(event).cancelled ~= true and halls.name(tx, event.chart)
            local still = { event }
            for _, earlier in ipairs(hall and running[hall] or {}) do
                if event_times.ends_at(earlier) > event.starts_at then
                    still[#still + 1] = earlier
                    if is_wanted[event.id] then
                        found[#found + 1] = { hall = hall, event = event, other = earlier }
                    elseif is_wanted[earlier.id] then
                        found[#found + 1] = { hall = hall, event = earlier, other = event }
                    end
                    if #found == FOUND_MAX then return found end
                end
            end
            if hall then running[hall] = still end
        end
    until #page < PAGE
    return found
end

local function describe(event)
    local start = time_zone.format(event.time_zone or "UTC", event.starts_at):sub(1, 16):gsub("T", " ")
    return ("%s (%s)"):format(event.id, start)
end

--- Returns the overlaps of `events` as sentences.
---@param tx Tx
---@param events Event[]
---@return string[]
function M.notes(tx, events)
    local notes = {}
    for i, one in ipairs(M.of(tx, events)) do
        notes[i] = ("%s overlaps %s in %s"):format(describe(one.event), describe(one.other), one.hall)
    end
    return notes
end

local function row_of(hall, starts_at, other)
    local title = other.attributes.title
    return { hall = hall, starts_at = starts_at, other = other.id,
        other_title = type(title) == "string" and title or nil, other_starts_at = other.starts_at }
end

--- Returns the overlaps of `events` as the response type Overlap.
---@param tx Tx
---@param events Event[]
---@return table[]
function M.rows(tx, events)
    local rows = json.list()
    for i, one in ipairs(M.of(tx, events)) do
        rows[i] = row_of(one.hall, one.event.starts_at, one.other)
        rows[i].event = one.event.id
    end
    return rows
end

--- Like `rows`, for dates that do not exist yet.
---@param tx Tx
---@param hall string The name, which no chart need have yet.
---@param starts integer[] In ascending order, and at least one.
---@param minutes? integer
---@return table[]
function M.planned_rows(tx, hall, starts, minutes)
    local rows, page, length, folded = json.list(), {}, event_times.length_ms(minutes), fold(hall)
    for i = 2, #starts do
        if starts[i] < starts[i - 1] + length then
            rows[#rows + 1] = { hall = hall, starts_at = starts[i], other_starts_at = starts[i - 1] }
        end
    end
    local to, first = starts[#starts] + length, 1
    repeat
        page = tx:events_by_start { ends_after = math.max(starts[1], tx.now), after = page[PAGE], limit = PAGE }
        for _, event in ipairs(page) do
            if (event.starts_at or to) >= to or budget.is_spent(tx, "last") then
                page = {}
                break
            end
            while starts[first] + length <= event.starts_at do first = first + 1 end
            local is_here = shared_values.attributes(event).cancelled ~= true
                and fold(halls.name(tx, event.chart) or "") == folded
            for i = first, is_here and #starts or 0 do
                if starts[i] >= event_times.ends_at(event) then break end
                rows[#rows + 1] = row_of(hall, starts[i], event)
            end
        end
    until #page < PAGE
    table.sort(rows, function(a, b)
        if a.starts_at ~= b.starts_at then return a.starts_at < b.starts_at end
        return a.other_starts_at < b.other_starts_at
    end)
    return json.list(table.move(rows, 1, math.min(#rows, FOUND_MAX), 1, {}))
end

return M
