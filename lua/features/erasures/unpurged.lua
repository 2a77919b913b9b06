--- Finds the erasures in a node's log. Until the next purge, the entries before them still have the erased data.
-- luacheck: read globals json sleep
local stored = require "features.erasures.stored"

--- Searches the entries after `after`.
---@param node table
---@param after integer
---@return integer? index Of the last entry that has erased something.
---@return table<string, integer> changed The same for each key and order that an erasure has named.
return function(node, after)
    local latest, changed = nil, {}
    if not node.stored(stored.purge_due.key) and (node.stored(stored.purge.key) or 0) <= after then
        return nil, changed
    end
    local commit = node.replay.window(0).commit
    while after < commit do
        local entries, last, code, hint = node.replay.log(math.max(after, node.log_range() - 1), commit)
        if not entries then error({ code = code, message = last, hint = hint }, 0) end
        local lines, index = node.replay.erasures(entries)
        for line in lines:gmatch "[^\n]+" do
            local erasure = assert(json.decode(line))
            if erasure.kind ~= "customer" then changed[erasure.id] = erasure.index end
        end
        after, latest = last, index > 0 and index or latest
        if after < commit then sleep "1ms" end
    end
    return latest, changed
end
