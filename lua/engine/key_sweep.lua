--- Goes round the keys with a prefix, for timed work that runs once a minute and may have too many for one call.
local budget = require "engine.budget"

local M = {}

local PAGE = 200

--- Calls `visit` for the next keys. As long as one call reaches them all, it stores nothing.
---@param tx Tx
---@param prefix string
---@param cursor_key string Holds the last key of an unfinished round.
---@param visit fun(key: string)
function M.continue(tx, prefix, cursor_key, visit)
    local cursor = tx:get(cursor_key)
    local after = cursor
    repeat
        local keys = tx:keys(prefix, after, PAGE)
        for _, key in ipairs(keys) do
            visit(key)
            if budget.is_spent(tx, "side") then
                tx:set(cursor_key, tx:keys(prefix, key, 1)[1] and key)
                return
            end
        end
        after = keys[PAGE]
    until not after
    if cursor then tx:set(cursor_key, nil) end
end

return M
