--- Calls `work`, and meanwhile calls `check` now and then, which raises an error to end it. Building a house takes no
--- notice of time itself.
---@param check fun()
---@param work fun(): any
---@return any
return function(check, work)
    debug.sethook(check, "", 1000)
    local _ <close> = setmetatable({}, { __close = function() debug.sethook() end })
    return work()
end
