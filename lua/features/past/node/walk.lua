--- Reads one page of a subject's history, and notes what it lacks.
-- luacheck: read globals json usher
local hide_erased = require "features.past.node.erased"
local histories = require "features.past.node.history"
local lines = require "features.past.lines"
local reject = require("base.errors").reject
local run_keys = require "features.runs.stored"

local M = {}

---@class PastPage
---@field steps PastStep[] It begins with an opening, and has another after each gap that ends.
---@field gaps { index: integer, time: integer }[] The last entry before each.
---@field is_from_founding boolean
---@field history PastHistory It is closed.

--- Returns a run as `runs` lists it, or nil if it is too old.
---@param id integer
---@return table?
function M.run(id) return (usher.call("usher:runs", { id, ["local"] = true }) or {})[1] end

---@param step? PastStep
---@return boolean
function M.begins_run(step) return step ~= nil and step.command == "record-run" and step.words[2] == "begin" end

--- Returns a time before which the query has no changes, if one is known.
local function earliest_time(node, query)
    if not query.run then return query.since end
    if query.run > (node.stored(run_keys.count.key) or 0) then
        reject("NOTFOUND", ("there is no run %d"):format(query.run), "`runs` lists the runs of the last week")
    end
    return query.since or (M.run(query.run) or {}).started_at
end

---@param node table
---@param query PastQuery
---@return PastPage
function M.read(node, query)
    local history <close> = histories.open(node, query)
    local since = earliest_time(node, query)
    local gaps, is_from_founding
    repeat
        local start = history:load_before(query.after_index and query.after_index - 1, since and since - 1)
        gaps, is_from_founding = {}, history:is_founding(start)
        while not history:advance() do
            gaps[#gaps + 1] = { index = history.at.index, time = history.at.time }
            if not history:load_after(history.at.index) then break end
        end
        history:step "drop"
    until not history.reader:repeats()
    history:find_erasures()
    local steps, erasures = lines.read(function() return history.reader:line() end, json.decode)
    hide_erased(node, steps, erasures)
    return { steps = steps, gaps = gaps, is_from_founding = is_from_founding, history = history }
end

return M
