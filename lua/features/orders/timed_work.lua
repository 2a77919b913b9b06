--- Deletes the keys that belong to an order that has been deleted.
local stored_data = require "engine.stored_data"

local DIGITS, PAGE = "0123456789ABCDEFGHJKMNPQRSTVWXYZ", 200

--- The prefix is followed by an order's ID. IDs are random, so a page from a changing position reaches every key
--- without a cursor, which would have to be logged each minute.
---@param pattern string Captures the ID of the order that needs a key.
---@return TimedWork
local function leftovers(prefix, pattern)
    return { prefix = prefix, run = function(tx)
        local after, minute = prefix, tx.now // 60000
        for shift = 0, tx:key_at(prefix, PAGE + 1) and 10 or -1, 5 do
            local at = (minute >> shift & 31) + 1
            after = after .. DIGITS:sub(at, at)
        end
        for _, key in ipairs(tx:keys(prefix, after, PAGE)) do
            if not tx:order(key:sub(#prefix + 1):match(pattern)) then tx:set(key, nil) end
        end
    end }
end

---@return TimedWork ...
return function()
    local work = {}
    for i, data in ipairs(stored_data.with("swept", true)) do work[i] = leftovers(data.prefix, data.order) end
    return table.unpack(work)
end
