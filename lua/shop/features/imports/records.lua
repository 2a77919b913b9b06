--- The keys of the records that say what has been imported: `\1imported:KIND\1SCOPE\1HASH`, where HASH is that of an
--- entry's ID. The scope of a booking is its event.
local budget = require "engine.budget"
local helpers = require "engine.order_helpers"
local stored = require "features.imports.stored"

local M = {}

local NAMESAKES_MAX = 20

---@param kind string
---@return string
function M.prefix(kind) return stored.imported.prefix .. kind .. "\1" end

--- Deletes the records of an event's bookings. Returns false if some remain for another transaction.
---@param tx Tx
---@param event Event
---@return boolean
function M.clear(tx, event) return helpers.drop_keys(tx, M.prefix "bookings" .. event.id .. "\1") end

--- Returns the orders of the entries whose IDs have some hashes. It takes one look into each scope that has imports.
---@param tx Tx
---@param hashes string[]
---@param after? string The second result of the previous call.
---@return string[] orders
---@return string? after Set if scopes remain for another transaction.
function M.find(tx, hashes, after)
    local all, orders = stored.imported.prefix, {}
    repeat
        local first = tx:keys(all, all .. (after or ""), 1)[1]
        if not first then return orders end
        local scope = first:match "^.*\1"
        for _, hash in ipairs(hashes) do
            for _, key in ipairs(tx:keys(scope .. hash, nil, NAMESAKES_MAX)) do
                orders[#orders + 1] = tx:get(key).order
            end
        end
        after = (first < scope .. "~" and scope .. "~" or first):sub(#all + 1) -- No hash follows the tilde.
    until budget.is_spent(tx, "background")
    return orders, after
end

return M
