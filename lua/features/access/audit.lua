--- The audit trail records who changed what, and when. It is part of the key-value data, so it is replicated and
--- survives log compaction:
---
---   \1audit                 the number of entries that were ever recorded
---   \1audit:KIND:POSITION   one AuditEntry
---
--- POSITION is derived from the entry's time and number so that newer entries sort first. The number of entries is
--- limited separately for each kind, so creating many voucher codes cannot displace the entries about API keys or
--- policies.
local stored = require "features.access.stored"

local M = {}

local COUNT, PREFIX = stored.audit_count.key, stored.audit.prefix
local TIME_MAX, NUMBER_MAX = 999999999999999, 999999999999
local TEXT_CHARACTERS_MAX, ITEMS_MAX, DEPTH_MAX, DETAILS_BYTES_MAX = 200, 100, 2, 8192

--- The kinds of entry.
M.KINDS = { "production", "date", "prices", "code", "override", "customer", "key", "policy", "plugin", "setting" }

--- The number of audit entries that are kept of each kind. Recording one more deletes the oldest entry of that kind.
M.ENTRIES_MAX = 50000

local IS_KIND = {}
for _, kind in ipairs(M.KINDS) do IS_KIND[kind] = true end

---@class AuditEntry
---@field number integer The entry's serial number.
---@field time integer When the change was made, in milliseconds since 1970.
---@field user string The user who made it, or "" on a node without users.
---@field kind string One of KINDS.
---@field action string What was done, such as "created".
---@field subject string The ID or name of what was changed.
---@field details? table
---@field run? integer The run of the script that made it.

---@class (partial) Tx
---@field script_run string The ID of the run that the request belongs to, or "".

--- Returns a copy of `value` with long strings, large tables and deeply nested tables truncated, so that an audit entry
--- stays small. "…" marks what was removed. `depth` is the nesting depth of `value`, and is needed only for a table.
local function shortened(value, depth)
    if type(value) == "string" then
        if #value <= TEXT_CHARACTERS_MAX then return value end
        -- `cut` is the byte position of the first character over the limit. Invalid UTF-8 is not truncated.
        local cut = utf8.len(value) and utf8.offset(value, TEXT_CHARACTERS_MAX + 1)
        return cut and cut <= #value and value:sub(1, cut - 1) .. "…" or value
    end
    if type(value) ~= "table" then return value end
    if depth > DEPTH_MAX then return "…" end
    local copy, count = {}, 0
    for key, member in pairs(value) do
        count = count + 1
        if count > ITEMS_MAX then
            copy[key] = "…"
            break
        end
        copy[key] = shortened(member, depth + 1)
    end
    return copy
end

--- Returns an audit entry's details in shortened form for storage, or nil if there are none. Details that are still too
--- large are replaced by { truncated = true }.
local function stored_details(details)
    if not details or not next(details) then return nil end
    local copy = shortened(details, 0)
    return #json.encode(copy) <= DETAILS_BYTES_MAX and copy or { truncated = true }
end

--- Returns the sortable part of an audit entry's key. Newer entries sort first.
local function position_of(time, number) return ("%015d%012d"):format(TIME_MAX - time, NUMBER_MAX - number) end

--- Returns true if `text` has the form of a cursor that M.page returns.
---@param text string
---@return boolean
function M.is_cursor(text) return #text == #position_of(0, 0) and not text:find "%D" end

--- Adds an audit entry for a change that the current user has made.
---@param tx Tx
---@param kind string One of KINDS.
---@param action string A past participle, such as "created", "changed" or "removed".
---@param subject string The ID or name of what was changed.
---@param details? table A map from names to values. A changed value is given as `{ from = OLD, to = NEW }`. The
--- details must not contain secrets or customers' personal data, because every manager can read them and erasing a
--- customer does not remove them.
---@param user? string Who made the change, if the node acts for them.
function M.record(tx, kind, action, subject, details, user)
    assert(IS_KIND[kind], "unknown kind of audit entry")
    local number, prefix = (tx:get(COUNT) or 0) + 1, PREFIX .. kind .. ":"
    tx:set(COUNT, number)
    tx:set(prefix .. position_of(tx.now, number), { number = number, time = tx.now, user = user or tx.user.name,
        kind = kind, action = action, subject = shortened(subject), details = stored_details(details),
        run = tonumber(tx.script_run) })
    -- Delete the oldest entry of this kind if there are now more than ENTRIES_MAX. The keys sort from newest to oldest.
    local oldest = number > M.ENTRIES_MAX and tx:key_at(prefix, M.ENTRIES_MAX + 1)
    if oldest then tx:set(oldest, nil) end
end

--- Returns one page of entries, newest first, and the cursor of the next page if there is one.
---@param tx Tx
---@param query { kind?: string, from?: integer, to?: integer, after?: string, limit: integer } `from` and `to` are
--- the time range, which includes `from` and excludes `to`. `after` is the cursor that the previous page returned.
---@return AuditEntry[] entries
---@return string? cursor
function M.page(tx, query)
    -- A position is the sortable part of an entry's key, and newer entries sort first. `boundary(time)` is a position
    -- that sorts before all entries that are older than `time`, and after all other entries.
    local function boundary(time) return position_of(math.max(0, math.min(time, TIME_MAX)), 0) end
    -- The scan goes back in time, so it starts at `query.to` and stops at `query.from`.
    local start_after, stop_at = query.after or "", query.from and boundary(query.from)
    if query.to and boundary(query.to) > start_after then start_after = boundary(query.to) end
    local positions, keys = {}, {}
    -- Read up to one page of entries of each kind, plus one entry to detect a next page. Sorting merges the kinds.
    for _, kind in ipairs(query.kind and { query.kind } or M.KINDS) do
        local prefix = PREFIX .. kind .. ":"
        for _, key in ipairs(tx:keys(prefix, prefix .. start_after, query.limit + 1)) do
            local position = key:sub(#prefix + 1)
            if stop_at and position > stop_at then break end
            positions[#positions + 1], keys[position] = position, key
        end
    end
    table.sort(positions)
    local entries = json.list {}
    for i = 1, math.min(#positions, query.limit) do entries[i] = tx:get(keys[positions[i]]) end
    return entries, #positions > query.limit and positions[query.limit] or nil
end

return M
