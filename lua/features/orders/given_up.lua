--- Remembers the seats that a hold has given up while it went on, for `rules.rehold`. Other policies store nothing.
---   \1given-up:ORDER   a list of { event, label, at }, oldest first
local stored = require "features.orders.stored"

local M = {}

local GIVEN_UP = stored.given_up.prefix
local SEATS_MAX = 100

--- Returns the seats that the hold `order` has given up with a move or a partial cancellation.
---@param tx Tx
---@param order Order
---@return { event: string, label: string, at: integer }[]
function M.of(tx, order) return tx:get(GIVEN_UP .. order.id) or {} end

local function remember(tx, order, gone)
    if order.status ~= "held" or not gone[1] then return end
    local list, is_gone = {}, {}
    for _, place in ipairs(gone) do is_gone[place.event.id .. ":" .. place.label] = true end
    for _, old in ipairs(M.of(tx, order)) do
        if not is_gone[old.event .. ":" .. old.label] then list[#list + 1] = old end
    end
    for _, place in ipairs(gone) do
        if place.seat then list[#list + 1] = { event = place.event.id, label = place.label, at = tx.now } end
    end
    if list[1] then tx:set(GIVEN_UP .. order.id, { table.unpack(list, math.max(1, #list - SEATS_MAX + 1)) }) end
end

--- What a ruleset with that rule needs.
M.HOOKS = { reseat = remember, cancel = remember }

return M
