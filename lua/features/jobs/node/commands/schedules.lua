--- Lets the leader end the schedules that are no longer declared. Code that fails to load, or a disabled plugin, may
--- still declare them. This file has no commands.
local node = ...
local PREFIX = node.require("features.jobs.stored").schedule.prefix

local TICK_MS = 1000

local function has_all_scripts()
    for _, script in ipairs(node.scripts()) do
        if not script.loaded then return false end
    end
    return true
end

--- Returns the queue and the record of one such schedule.
local function undeclared()
    local queues, is_loaded = node.schedules()
    local is_declared = {}
    for _, queue in ipairs(queues) do is_declared[queue] = true end
    for position = 1, math.maxinteger do
        local key = node.stored_key(PREFIX, position)
        if not key then return nil end
        local queue = key:sub(#PREFIX + 1)
        local owner, record = queue:match "^[^/]*", not is_declared[queue] and node.stored(key)
        if record and not record.has_ended and (is_loaded[owner] or owner == "policy" and has_all_scripts()) then
            return queue, record
        end
    end
end

local function end_undeclared()
    local queue, record = undeclared()
    if not (queue and record) then return end
    if node.status().role == "leader" then usher.call("usher:schedule-job", "--end", "--", queue, record.schedule) end
end

if node.every then node.every(TICK_MS, end_undeclared) end

return {}
