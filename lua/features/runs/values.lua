--- Declares money that a write moves outside the ledger, so that it counts for a script's limits and preview.
local stored = require "features.runs.stored"

local M = {}

--- Does nothing outside a run. The amount is kept in a key, so that it is undone with the change that it describes.
---@param tx Tx
---@param label string The line of the preview's summary, such as "deposits taken".
---@param amount integer In minor units. It must be positive.
---@param currency? string
function M.count(tx, label, amount, currency)
    if not tonumber(tx.script_run) then return end
    local key = ("%s%s %s"):format(stored.value.prefix, label, currency or "")
    tx:set(key, (tx:get(key) or 0) + amount)
end

return M
