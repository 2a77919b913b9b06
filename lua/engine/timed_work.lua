--- Lists the work that features do without a request. The leader runs it (src/policy/engine/tick.c). Each piece names
--- the keys that make it necessary, so that the leader can tell without running Lua that there is nothing to do.
local M = {}

---@class TimedWork
---@field prefix string The work runs once a minute while a key has this prefix.
---@field always? boolean The work runs once a minute even without such a key.
---@field at_key_time? boolean The work runs instead when the time has come that follows the prefix in a key. The time
--- has 15 digits, and is in ms since 1970. The work must delete or replace that key.
---@field run fun(tx: Tx) Does a limited part of the work. A failure undoes only its own changes.

--- The features that have a file `timed_work.lua`, in the order in which their work runs.
local FEATURES = { "events", "privacy", "guests", "waiting_room", "plugins", "tickets", "payments", "removals",
    "orders" }

--- Returns the work of all features. Each feature's file returns a function from `settings` to its pieces of work.
---@param settings { keep_contacts_ms: integer } The node's configuration.
---@return TimedWork[]
function M.load(settings)
    local all = {}
    for _, feature in ipairs(FEATURES) do
        for _, work in ipairs { require(("features.%s.timed_work"):format(feature))(settings) } do
            all[#all + 1] = work
        end
    end
    return all
end

return M
