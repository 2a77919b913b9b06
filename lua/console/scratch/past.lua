--- Gives a scratch copy the state of an earlier moment, and compares a copy with the present.
local copies = require "console.scratch.copy"
local core = require "usher.house"
local is_internal_key = require "features.policies.is_internal_key"
local lines = require "features.past.lines"
local native = require "console.native"
local printable = require("console.debugger.text").printable
local program = require "console.program"
local time_zone = require "base.time_zone"
local window = require "console.debugger.window"
local wording = require "features.past.wording"

local json = core.json

local M = {}

local LISTED_MAX = 50
local EXAMPLES = "for example: --at '2026-05-04 14:30 Europe/Berlin', --at 2h (ago), --at 1206 (a log index), or "
    .. "--before-run 7"

---@class PastMoment
---@field by "index"|"time"|"run"
---@field number integer

local function moment_of(option, text)
    local number = text:find "^%d+$" and math.tointeger(tonumber(text))
    if number then return { by = option == "at" and "index" or "run", number = number } end
    if option == "at" then
        local time, ago = time_zone.resolve(text), core.codecs.duration(text)
        if time and not time.skipped then return { by = "time", number = time.ms } end
        if ago then return { by = "time", number = window.call("usher:policy", "download", "window", 0).now - ago } end
    end
    return program.fail("BADARG", ("`%s` is not %s"):format(text,
        option == "at" and "a time, a duration or a log index" or "the number of a run"), EXAMPLES)
end

--- Returns the moment that the options of `scratch` name, if any.
---@param o Invocation
---@return PastMoment?
function M.moment(o)
    if not o.given[1] then return nil end
    local surplus = o.given[o.given[1]:find "=" and 2 or 3] or (o.args[1] or ""):match "^%d+:%d.*"
    if surplus then
        program.fail("BADARG", ("`scratch` takes one moment and one folder, and cannot use `%s`"):format(surplus),
            EXAMPLES)
    end
    return moment_of(o.at and "at" or "before-run", o.at or o.before_run)
end

-- ---- The copy --------------------------------------------------------------------------------

--- Like `copies.download`. The second result tells the user what the copy is.
---@param user table
---@param moment PastMoment
---@return ScratchCopy, string
function M.download(user, moment)
    local state, bytes = window.call("usher:earlier-state", moment.by, moment.number)
    local copy = copies.new(user, native.state("", bytes), state.time, state.zone)
    copy.moment = moment.by == "run" and "before run " .. moment.number
        or moment.by == "index" and "at entry " .. state.entry or "at " .. wording.time(state.time)
    return copy, ("The copy has the state of %s, after entry %d, with policy %d. `compare` shows what has changed "
        .. "since.\nThis node can see back to %s."):format(wording.time(state.time), state.entry, copy.version,
        state.horizon)
end

local function is_about(change, word)
    for _, state in pairs { before = change.before, after = change.after } do
        for _, seat in ipairs(change.kind == "order" and state.seats or {}) do
            if seat.event == word or seat.seat == word then return true end
        end
        if state.customer == word then return true end
    end
    return change.kind == word or change.id == word or change.seat == word
end

local function is_internal(store, key)
    return is_internal_key(key, { get = function(_, name) return json.decode(store:value(name) or "null") end })
end

local function is_wanted(change, words, store)
    for _, word in ipairs(words) do
        if not is_about(change, word) then return false end
    end
    return change.kind ~= "key" or not is_internal(store, change.id)
end

--- Describes what differs in the cluster from the copy.
---@param copy ScratchCopy
---@param words string[]
---@param lists_all? boolean
---@return string
function M.compare(copy, words, lists_all)
    local most = lists_all and math.maxinteger or LISTED_MAX
    local present = window.current_state()
    local settings, orders, new_orders = { "Changed in the cluster:" }, { "Changed orders:" }, { "New orders:" }
    local function section_of(change)
        if change.kind ~= "order" then return settings end
        return change.before and orders or new_orders
    end
    for line in core.past.differences(copy.store, present):gmatch "[^\n]+" do
        local change = lines.change(json.decode(line), json.decode)
        local text = is_wanted(change, words, change.after and present or copy.store)
            and wording.change(change, json.encode)
        if text then table.insert(section_of(change), ("  %s: %s"):format(wording.subject(change), text)) end
    end
    local parts = {}
    for _, section in ipairs { settings, orders, new_orders } do
        local count = #section - 1
        parts[#parts + 1] = count > 0 and table.concat(section, "\n", 1, math.min(count, most) + 1) or nil
        if count > most then
            parts[#parts + 1] = ("  and %d more; add --all, or an event or customer"):format(count - most)
        end
    end
    parts[1] = parts[1] or words[1] and "No difference matches." or "No difference."
    parts[#parts + 1] = "Jobs, waiting lists, and what Usher and plugins store for themselves were not compared.\n"
    return printable(table.concat(parts, "\n"))
end

return M
