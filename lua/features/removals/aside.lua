--- Keeps the keys of a removed or cancelled event that are declared with `aside`, for as long as the event can be
--- restored. They move out of the way, so that a new event with the same ID does not inherit them.
---
---   \1removed-key/EVENT\1KEY   the value of KEY
local budget = require "engine.budget"
local helpers = require "engine.order_helpers"
local stored = require "features.removals.stored"
local stored_data = require "engine.stored_data"

local M = {}

local PREFIX = stored.aside.prefix
local PAGE = 200

local function prefix_of(id) return PREFIX .. id .. "\1" end

--- Moves each key with `prefix` to the key that `renamed` returns. Returns false if some remain.
local function move_keys(tx, prefix, renamed)
    repeat
        local keys = tx:keys(prefix, nil, PAGE)
        if keys[1] and budget.is_spent(tx, "page") then return false end
        for _, key in ipairs(keys) do
            tx:set(renamed(key), tx:get(key))
            tx:set(key, nil)
        end
    until #keys < PAGE
    return true
end

--- Sets an event's keys aside. Returns false if some remain for another transaction.
---@param tx Tx
---@param id string
---@param feature? string Only the keys of this feature.
---@return boolean done
function M.put(tx, id, feature)
    local function renamed(key) return prefix_of(id) .. key end
    for _, data in ipairs(stored_data.with "aside") do
        local is_wanted = data.feature == (feature or data.feature)
        if is_wanted and not move_keys(tx, data.prefix .. data.aside:format(id), renamed) then return false end
    end
    return true
end

--- Brings an event's keys back. Returns false if some remain for another transaction.
---@param tx Tx
---@param id string
---@return boolean done
function M.bring_back(tx, id)
    local prefix = prefix_of(id)
    return move_keys(tx, prefix, function(key) return key:sub(#prefix + 1) end)
end

--- Deletes what an event has set aside. Returns false if some keys remain for another transaction.
---@param tx Tx
---@param id string
---@return boolean done
function M.drop(tx, id) return helpers.drop_keys(tx, prefix_of(id)) end

--- Returns an iterator over the events that have keys aside. It returns the event's ID, and an object whose methods
--- `get`, `set` and `keys` reach those keys by their own names.
---@param tx Tx
---@return fun(): string?, table?
function M.each(tx)
    local after
    return function()
        local first = tx:keys(PREFIX, after, 1)[1]
        if not first then return nil end
        local id = first:match("^[^\1]*", #PREFIX + 1)
        local own, view = prefix_of(id), {}
        function view.get(_, key) return tx:get(own .. key) end
        function view.set(_, key, value) tx:set(own .. key, value) end
        function view.keys(_, prefix, from, limit)
            local keys = tx:keys(own .. prefix, from and own .. from, limit)
            for i, key in ipairs(keys) do keys[i] = key:sub(#own + 1) end
            return keys
        end
        after = PREFIX .. id .. "\2"
        return id, view
    end
end

return M
