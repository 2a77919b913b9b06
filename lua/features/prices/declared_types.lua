--- Limits ticket types to those that a policy's `types` lists, because a price function would otherwise sell any word
--- as a type.
local ended_types = require "engine.ended_types"
local grants = require "engine.plugin_grants"
local policy = require "engine.policy"

local M = {}

local function is_declared(settings, kind)
    for _, name in ipairs(settings.types or {}) do
        if name == kind then return true end
    end
    return grants.has_type(kind)
end

--- Returns whether a booking only keeps tickets whose type has left the list since their sale.
local function has_ended(tx, ask, kind)
    if not ended_types.is_only_kept(ask, kind) then return false end
    -- A swap is judged after it has been applied.
    for _, place in ipairs(ask.exchange and ask.leaves or ask.order.seats) do
        if place.type == kind and not M.allows(tx, place.event, kind) then return true end
    end
    return false
end

M.rule = policy.rule { name = "types", code = "BADARG", check = function(tx, ask)
    local settings = tx:settings(ask.event)
    for _, place in ipairs(ask.gains) do
        local kind = place.type
        if kind and not is_declared(settings, kind) and not has_ended(tx, ask, kind) then
            return nil, { reason = "unknown_ticket_type", values = { type = kind }, seat = place,
                message = ("there is no ticket type '%s' for SEAT"):format(kind) }
        end
    end
    return true
end }

--- Returns false if the event has that rule, and it rejects this type.
---@param tx Tx
---@param event Event
---@param kind string
---@return boolean
function M.allows(tx, event, kind)
    local settings = tx:settings(event)
    for _, rule in ipairs(settings.rules) do
        if rule == M.rule then return is_declared(settings, kind) end
    end
    return true
end

return M
