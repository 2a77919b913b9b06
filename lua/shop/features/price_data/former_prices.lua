--- Remembers what a price list, a date's own prices and a production's choice of list were before each change, so that
--- a sold ticket can get another type at the prices of its sale.
---
---   \1former-prices:SUBJECT\1MOMENT   { value = what the subject was until then }
local stored = require "features.price_data.stored"

local M = {}

local VERSIONS_MAX = 50 -- For each subject. A ticket from before all of them gets the oldest.

local function prefix_of(subject) return stored.former_prices.prefix .. subject .. "\1" end

--- Returns a text that sorts changes and sales in the order in which they have happened.
---@param entry integer The newest entry of the ledger.
---@param index? integer The log index of a change. A sale has none.
---@return string
function M.moment(entry, index) return ("%010d.%015d"):format(entry, index or 0) end

--- Records a change of `subject`, unless both values are equal.
---@param tx Tx
---@param subject string
---@param old any
---@param new any
function M.note(tx, subject, old, new)
    local key = prefix_of(subject) .. M.moment(tx:ledger_count(), tx.index)
    if json.encode { old or false } == json.encode { new or false } or tx:get(key) then return end
    tx:set(key, { value = old or false })
    local keys = tx:keys(prefix_of(subject))
    for i = 1, #keys - VERSIONS_MAX do tx:set(keys[i], nil) end
end

--- Returns what `subject` was just before a moment. The second result is the moment of the last earlier change, or "".
---@param tx Tx
---@param subject string
---@param moment string
---@param today any
---@return any value
---@return string since
function M.before(tx, subject, moment, today)
    local prefix, since = prefix_of(subject), ""
    for _, key in ipairs(tx:keys(prefix)) do
        local changed = key:sub(#prefix + 1)
        if changed >= moment then return tx:get(key).value or nil, since end
        since = changed
    end
    return today, since
end

---@param tx Tx
---@param subject string
function M.clear(tx, subject)
    for _, key in ipairs(tx:keys(prefix_of(subject))) do tx:set(key, nil) end
end

return M
