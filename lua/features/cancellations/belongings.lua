--- Keeps the waiting room and the keys of a cancelled or removed event, for as long as the event can be restored.
local aside = require "features.removals.aside"
local event_features = require "engine.event_features"

local M = {}

--- Suspends the event's waiting room, and sets its keys aside. Returns false if some remain for another transaction.
---@param tx Tx
---@param removal Removal
---@param feature? string Only the keys of this feature.
---@return boolean done
function M.set_aside(tx, removal, feature)
    event_features.each("suspend", tx, removal)
    return aside.put(tx, removal.event, feature)
end

--- Undoes M.set_aside. Returns false if some keys remain for another transaction.
---@param tx Tx
---@param removal Removal
---@return boolean done
function M.bring_back(tx, removal)
    if not aside.bring_back(tx, removal.event) then return false end
    event_features.each("resume", tx, removal)
    return true
end

--- Gives up what was set aside. The caller must store or delete `removal` afterward.
---@param tx Tx
---@param removal Removal
function M.drop(tx, removal)
    aside.drop(tx, removal.event)
    removal.room = nil
end

return M
