--- Counts the requests that observing rules would have rejected, and keeps the newest of each rule as samples.
local stored = require "features.rules.stored"

local M = {}

local SAMPLES, RULES_MAX, NAME_BYTES_MAX, MESSAGE_BYTES_MAX = 10, 100, 200, 500

local function shortened(text, bytes)
    if #text > bytes then text = text:sub(1, bytes):gsub("[\xc0-\xff][\x80-\xbf]*$", "") end
    return utf8.len(text) and text or (text:gsub("[\x80-\xff]", "?"))
end

local function sample_key(rule, number) return ("%s%d:%s"):format(stored.sample.prefix, number % SAMPLES, rule) end

---@param tx Tx
---@param observed Observed[]
---@param command string
---@param order string The order in the request's response, or "".
function M.record(tx, observed, command, order)
    for _, one in ipairs(observed) do
        local rule = shortened(one.rule, NAME_BYTES_MAX)
        local total = tx:get(stored.observed.prefix .. rule) or { count = 0, since = tx.now }
        total.count = total.count + 1
        tx:set(stored.observed.prefix .. rule, total)
        tx:set(sample_key(rule, total.count), { at = tx.now, command = command, event = one.event, code = one.code,
            order = one.order or order ~= "" and order or nil, message = shortened(one.message, MESSAGE_BYTES_MAX) })
    end
end

--- Returns the count of each rule, by name.
---@param tx Tx
---@return { rule: string, count: integer, since: integer }[]
function M.totals(tx)
    local totals = json.list {}
    for i, key in ipairs(tx:keys(stored.observed.prefix, nil, RULES_MAX)) do
        totals[i] = tx:get(key)
        totals[i].rule = key:sub(#stored.observed.prefix + 1)
    end
    return totals
end

--- Returns a rule's samples, newest first.
---@param tx Tx
---@param rule string
---@return table[]
function M.samples(tx, rule)
    local samples, count = json.list {}, (tx:get(stored.observed.prefix .. rule) or { count = 0 }).count
    for number = count, math.max(count - SAMPLES + 1, 1), -1 do
        samples[#samples + 1] = tx:get(sample_key(rule, number)) -- An erasure may have removed it.
    end
    return samples
end

--- Deletes a rule's count and samples.
---@param tx Tx
---@param rule string
function M.reset(tx, rule)
    if not tx:get(stored.observed.prefix .. rule) then return end
    tx:set(stored.observed.prefix .. rule, nil)
    for number = 1, SAMPLES do tx:set(sample_key(rule, number), nil) end
end

return M
