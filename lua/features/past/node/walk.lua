--- Reads one page of a subject's history, and notes what it lacks.
-- luacheck: read globals json usher
local hide_erased = require "features.past.node.erased"
local histories = require "features.past.node.history"
local lines = require "features.past.lines"
local next_pages = require "features.past.node.next_pages"
local reject = require("base.errors").reject
local run_keys = require "features.runs.stored"

local M = {}

local AHEAD_BYTES_MAX = 32 << 20

---@class PastPage
---@field steps PastStep[] It begins with an opening, and has another after each gap that ends.
---@field gaps { index: integer, time: integer }[] The last entry before each.
---@field is_from_founding boolean
---@field cursor? string Where the next page begins, if there is one.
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

local function split(history) return lines.split(function() return history.reader:line() end) end

--- Takes the first page out of `texts`, and completes `page` with it.
local function first_page(node, query, texts, page)
    local text = table.concat({ texts.opening, table.remove(texts.pages, 1), texts.erasures }, "\n")
    local steps, erasures = lines.read(text:gmatch "[^\n]+", json.decode)
    hide_erased(node, steps, erasures)
    page.steps = steps
    if not page.history.at.has_more then return page end
    local last = steps[#steps] -- An opening is the state after all of its entry.
    page.cursor = last.number and ("%d.%d"):format(last.index, last.number) or ("%d.0"):format(last.index + 1)
    texts.commit = page.history.commit
    next_pages.keep(query, page.cursor, texts.pages[1] and texts or nil)
    return page
end

--- Returns nil if the node cannot tell what has been erased since the pages were read.
local function kept_page(node, query, texts)
    local history <close> = histories.open(node, { until_index = texts.commit })
    if not history:find_erasures_after(texts.commit) then return nil end
    local later = split(history).erasures
    if later ~= "" then texts.erasures = texts.erasures .. "\n" .. later end
    history:end_page()
    return first_page(node, query, texts, { gaps = {}, is_from_founding = false, history = history })
end

local function replayed_page(node, query)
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
    local texts = split(history)
    if texts.pages[2] then -- The last page may still grow, and any gap is in that one.
        texts.pages[#texts.pages], gaps = nil, {}
        history:end_page()
    end
    return first_page(node, query, texts, { gaps = gaps, is_from_founding = is_from_founding, history = history })
end

--- Whoever asks for a second page probably wants all, so that replay also reads the following ones.
---@param node table
---@param query PastQuery
---@return PastPage
function M.read(node, query)
    local is_continued, texts = next_pages.take(query)
    if is_continued then
        query.ahead_bytes = math.min(AHEAD_BYTES_MAX, (node.config().script_memory_bytes or math.maxinteger) // 4)
    end
    return texts and kept_page(node, query, texts) or replayed_page(node, query)
end

return M
