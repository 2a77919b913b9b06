--- The keys of the records that say what has been imported: `\1imported:KIND\1SCOPE\1HASH`, where HASH is that of an
--- entry's ID. The scope of a booking is its event.
local helpers = require "engine.order_helpers"
local stored = require "features.imports.stored"

local M = {}

---@param kind string
---@return string
function M.prefix(kind) return stored.imported.prefix .. kind .. "\1" end

--- Deletes the records of an event's bookings. Returns false if some remain for another transaction.
---@param tx Tx
---@param event Event
---@return boolean
function M.clear(tx, event) return helpers.drop_keys(tx, M.prefix "bookings" .. event.id .. "\1") end

--- Returns the orders of the entries whose IDs have some hashes.
---@param tx Tx
---@param hashes string[]
---@return string[] orders
function M.find(tx, hashes)
    local orders = {}
    for _, hash in ipairs(hashes) do
        for _, key in ipairs(tx:keys_about(stored.imported.prefix, hash)) do
            orders[#orders + 1] = key:find(hash, 1, true) and tx:get(key).order or nil
        end
    end
    return orders
end

return M
