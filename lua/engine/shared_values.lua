--- Reads stored JSON without decoding it for each request (src/policy/rules/shared_values.c).
local M = {}

--- Works like `tx:get`, but the caller must not change the result. The VM replaces this function with one that decodes
--- each JSON text only once, and returns the same table to all callers.
---@param tx Tx
---@param key string
---@return any
function M.get(tx, key) return tx:get(key) end

--- Returns `event.attributes`, which the caller must not change. The VM replaces this function with a C function that
--- caches the decoded attributes.
---@param event Event
---@return table
function M.attributes(event) return event.attributes end

return M
