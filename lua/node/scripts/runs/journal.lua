--- Knows what a run has done, and builds the tags with which its writes record more (docs/internals/runs.md).
local Run = require "node.scripts.runs.run"

local SEEN_BYTES_MAX = 48 << 10 -- A note is one stored value, together with the write's response.
local UNIT_WRITES_MAX = 1000 -- One transaction deletes a unit's notes.
local SUBJECT_BYTES_MAX = 200

--- What an earlier attempt has left of a unit.
---@class HalfDoneUnit
---@field writes table<string, table> The note of each step.
---@field seen table<string, any> The unit's `start`, and the results of its reads and rejected writes.

---@class WorkUnit
---@field id string
---@field counts table<string, integer> How often it has made each call.
---@field writes integer
---@field unsaved string What it has seen since its last write, as members of a JSON object that each follow a comma.
---@field earlier? HalfDoneUnit
---@field has_notes? boolean
---@field has_sent? boolean Whether it has used `http`, `mail` or `append`.
---@field has_output? boolean Whether it has printed, or written to a file of the client.

---@class RunJournal
---@field run ActiveRun
---@field done table<string, boolean> The units that earlier attempts have finished.
---@field half_done table<string, HalfDoneUnit>
---@field stamped table<string, string> Those of their IDs that have a stamp (input.lua), by the ID without it.
---@field counts table<string, integer> How often the script has made each call outside units.
---@field unit? WorkUnit
---@field met table<string, table<integer, true>> The units of this attempt, for `meet`.
---@field finished string The unit whose end the next write reports, or "".
local Journal = {}
Journal.__index = Journal

--- Starts the ID under which a call of a node command is recorded like a unit.
Journal.COMMAND_MARK = "n"

--- Returns how often the script, or its current unit, has made a call, including this time.
---@param call string
---@return integer
function Journal:count(call)
    local counts = (self.unit or self).counts
    local count = (counts[call] or 0) + 1
    counts[call] = count
    return count
end

--- Notes a unit, and returns whether this attempt has met it before. A loop may visit millions, so the ID is kept as a
--- number, in one of 256 tables. A single table would stall the node and need half as much again whenever it grows.
---@param id string A result of `Run.hash`.
---@return boolean
function Journal:meet(id)
    local part, number = id:sub(1, 2), tonumber(id:sub(3, 18), 16)
    local met = self.met[part] or {}
    local is_known = met[number] ~= nil
    self.met[part], met[number] = met, true
    return is_known
end

--- Adds a value to the next note of the current unit. Returns false if it is too large.
---@param name string
---@param text string JSON.
---@return boolean
function Journal:remember(name, text)
    local unit = self.unit --[[@as WorkUnit]]
    local fits = #unit.unsaved + #text <= SEEN_BYTES_MAX
    if fits then unit.unsaved = unit.unsaved .. ',"' .. name .. '":' .. text end
    return fits
end

local function tag(journal, role, step, subject)
    local unit = journal.unit
    local text = unit and unit.unsaved ~= "" and "{" .. unit.unsaved:sub(2) .. "}" or subject or ""
    return journal.run.tag_start .. role .. " " .. journal.finished .. " " .. (unit and unit.id or "") .. " " .. step
        .. " " .. text
end

--- Notes that the leader has stored the last tag.
function Journal:saved()
    local unit = self.unit
    self.finished = ""
    if unit then unit.unsaved, unit.has_notes = "", true end
end

--- Sends what the next tag would carry in a write of its own.
function Journal:flush()
    if self.finished == "" and not (self.unit and self.unit.unsaved ~= "") then return end
    local run = self.run
    if run.stopped or not run:will_pause() then run:check() end
    run:must(run.call("usher:record-run", Run.OPTION, tag(self, "mark", run.token .. "." .. self:count ""), "mark"))
    self:saved()
end

--- Names the script's next write. Returns its tag and its step, or else the outcome that it has had before.
---@param name string
---@param subject string The first positional argument.
---@param is_once? boolean Whether the first such write outside units counts as made even if its arguments differ.
---@return string? tag
---@return string? step
---@return CommandOutcome? earlier
function Journal:next_write(name, subject, is_once)
    local unit = self.unit
    if not unit then
        if self.finished ~= "" then self:flush() end -- The leader stores nothing for a write that it repeats.
        subject = name .. " " .. (#subject > SUBJECT_BYTES_MAX and Run.hash(subject) or subject)
        local count = self:count(subject)
        return self.run.tag_start .. (is_once and count == 1 and "once   " or "write   ") .. count .. " " .. subject
    end
    local step, earlier = name .. "#" .. self:count(name), unit.earlier
    local made = earlier and earlier.writes[step]
    unit.writes = unit.writes + 1
    if unit.writes > UNIT_WRITES_MAX then
        self.run:stop(("a unit can make at most %d writes"):format(UNIT_WRITES_MAX), "LIMIT", "use smaller units")
    end
    if made then return nil, nil, { response = made.response == nil and { already = true } or made.response } end
    if earlier and earlier.seen[step] then return nil, nil, earlier.seen[step] end
    return tag(self, "write", step), step
end

---@param id string
function Journal:enter(id)
    local earlier = self.half_done[id]
    -- Each attempt has a new seed, so a number that is drawn before a unit may choose other work this time.
    if self.run.options.resume and self.run.options.seed then self.run.has_drawn = self.run.context.has_drawn() end
    self.unit = { id = id, counts = {}, writes = 0, unsaved = "", earlier = earlier, has_notes = earlier ~= nil }
    self.half_done[id] = nil
end

--- Ends the current unit. Its end travels with the next write, because replaying it from its notes changes nothing.
--- A replay would repeat what it has sent to the outside or to the client, so such a unit's end is recorded at once.
function Journal:leave()
    local unit = self.unit
    if unit and self.run.id and (unit.has_notes or unit.has_sent) then
        if self.finished ~= "" then self:flush() end
        self.finished = unit.id
        local context = self.run.context
        local has_lines = unit.has_output and not (context.job or context.dry_run)
        if unit.has_sent or has_lines then self:flush() end
    end
    self.unit = nil
end

--- Returns whether the current unit has made a write, and no earlier attempt has begun it.
---@return boolean
function Journal:is_in_new_work()
    local unit = self.unit
    return unit ~= nil and not unit.earlier and unit.writes > 0
end

--- Returns whether an earlier attempt has replaced this file, and this attempt has not opened it yet.
---@param path string
---@return boolean
function Journal:continues_file(path)
    local id = Run.file_id(path)
    return self.half_done[id] ~= nil and not self.run.files[path]
end

--- Reads what the earlier attempts of a resumed run have done.
function Journal:load()
    self.done = self.run:progress "unit"
    for key, note in pairs(self.run:progress "note") do
        local id, step = key:match "^(.-):(.*)$"
        local unit = self.half_done[id] or { writes = {}, seen = {} }
        self.half_done[id], unit.writes[step] = unit, note
        for name, value in pairs(note.seen or {}) do unit.seen[name] = value end
    end
    for id, unit in pairs(self.half_done) do
        local erased = unit.writes.erased
        if erased then
            self.done[id], self.half_done[id] = true, nil
            self.run:note(("warning: a unit that may be half done is skipped, as its customer was erased; check %s")
                :format(erased.order and "order " .. erased.order or "`usher log`"))
        end
    end
    for _, units in ipairs { self.done, self.half_done } do
        for id in pairs(units) do
            local plain = id:match "^(%x+)%."
            if plain then self.stamped[plain] = id end
        end
    end
end

--- Tells the user why the totals of a resumed script are lower.
function Journal:announce()
    local count = 0
    for id in pairs(self.done) do count = count + (id:sub(1, 1) == Journal.COMMAND_MARK and 0 or 1) end
    if count == 0 then return end
    self.run:note(("skipping %d finished unit%s, so the script's own totals cover only the rest")
        :format(count, count == 1 and "" or "s"))
end

---@param run ActiveRun
---@return RunJournal
function Journal.new(run)
    return setmetatable({ run = run, done = {}, half_done = {}, stamped = {}, counts = {}, met = {}, finished = "" },
        Journal)
end

return Journal
