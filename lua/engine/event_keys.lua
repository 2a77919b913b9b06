--- Finds the events that have keys of the form PREFIX .. EVENT .. ":" .. ANYTHING, without visiting the other events.
local M = {}

--- Iterates over the IDs of those events, which may have been removed. The loop may delete keys.
---@param tx Tx
---@param prefix string
---@param after? string The ID after which to continue.
---@return fun(): string?
function M.each_id(tx, prefix, after)
    local function last_key_of(id) return prefix .. id .. ":\xff" end
    local cursor = after and last_key_of(after)
    return function()
        while true do
            cursor = tx:keys(prefix, cursor, 1)[1]
            if not cursor then return nil end
            local id = cursor:match("^([^:]+):", #prefix + 1)
            if id and cursor < last_key_of(id) then
                cursor = last_key_of(id)
                return id
            end
        end
    end
end

return M
