--- Keeps the next pages of the timeline that was last continued, so that they need no replay of their own. They are
--- all full, so later writes cannot change them. Their erasures have yet to be applied.
-- luacheck: read globals now
local M = {}

local KEEP_MS = 60000

---@class NextPages: PastTexts
---@field commit integer Up to this entry, `erasures` is complete.

---@type { key: string, at: integer, pages: NextPages? }?
local kept

local function key_of(query, cursor)
    return ("%q"):rep(7):format(query.kind, query.id, query.seat, query.since, query.until_time, query.limit, cursor)
end

--- Expects that `query` is continued at `cursor`.
---@param query PastQuery
---@param cursor string
---@param pages? NextPages
function M.keep(query, cursor, pages) kept = { key = key_of(query, cursor), at = now(), pages = pages } end

--- Returns whether this query was expected, and hands over any pages that were kept for it.
---@param query PastQuery
---@return boolean, NextPages?
function M.take(query)
    local cursor = query.after_index and ("%d.%d"):format(query.after_index, query.after_number)
    if not kept or kept.key ~= key_of(query, cursor) then return false end
    local pages = kept.pages
    kept = nil
    return true, pages
end

--- Frees the pages of a list that its reader has given up.
function M.tick()
    if kept and math.abs(now() - kept.at) > KEEP_MS then kept = nil end
end

return M
