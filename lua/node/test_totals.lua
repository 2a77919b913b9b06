--- Finds the part of a report that stems from payments in test mode, for which no money has moved.
-- luacheck: read globals usher
local M = {}

local SIGNS = { payment = 1, refund = -1 }

--- Calls `visit(entry, attempt)` for each ledger entry of the orders that test payments paid for, and of the orders
--- that were split off from them.
local function each_entry(to, visit)
    for attempt in usher.each("usher:payments", { test = true, ["local"] = true }) do
        if attempt.started_at >= to then break end
        local orders, seen = {}, {}
        for i, part in ipairs(attempt.parts) do orders[i], seen[part.order] = part.order, true end
        for _, order in ipairs(orders) do -- The loop appends to `orders`.
            local entries, message, code = usher.call("usher:ledger", { order, ["local"] = true })
            assert(entries or code == "NOTFOUND", message)
            for _, entry in ipairs(entries or {}) do
                visit(entry, attempt)
                if entry.kind == "transfer_out" and not seen[entry.other_order] then
                    orders[#orders + 1], seen[entry.other_order] = entry.other_order, true
                end
            end
        end
    end
end

--- Returns a function that returns the ID of an event's production, or nil.
local function production_finder()
    local found = {}
    return function(event)
        local prefix = event and event:match "^(.+)%-%d+$"
        if prefix and found[event] == nil then
            local stored = usher.call("usher:event", { event, ["local"] = true })
            found[event] = stored and (stored.attributes or {}).production == prefix
                or not stored and usher.call("usher:production", { prefix, ["local"] = true }) ~= nil
        end
        return prefix and found[event] and prefix or nil
    end
end

--- Returns the number of the interval that contains a time, or nil.
local function interval_at(bounds, time)
    if time < bounds[1] or time >= bounds[#bounds] then return nil end
    local low, high = 1, #bounds
    while high - low > 1 do
        local middle = (low + high) // 2
        if bounds[middle] <= time then low = middle else high = middle end
    end
    return low
end

local function is_forbidden(command, arguments)
    arguments["local"] = true
    return select(3, usher.call(command, arguments)) == "NOPERM"
end

local FIELDS = { "currency", "user", "method", "event", "category", "type", "production" }

--- Sets `test` in those rows of `node.totals` that test payments contribute to. It is their net amount, or for a report
--- of sales their number of tickets.
---@param totals table[] The result of `node.totals`.
---@param query { sales: boolean, bounds: integer[], by: table<string, true>, only: table } Its argument.
---@return boolean found Whether any row has `test`.
function M.add(totals, query)
    -- A plugin that may run a report need not have declared these commands. Its report then lacks the test part.
    if is_forbidden("usher:payments", { test = true }) or is_forbidden("usher:ledger", { "none" }) then
        return false
    end
    local sums, counted, production_of = {}, {}, production_finder()
    local function key_of(interval, fields)
        local key = { interval }
        for i, name in ipairs(FIELDS) do key[i + 1] = query.by[name] and fields[name] or "" end
        return table.concat(key, "\1")
    end
    local function add(entry, line, amount)
        local interval = interval_at(query.bounds, entry.at)
        local fields = { currency = entry.currency, user = entry.user, method = entry.method, event = line.event,
            category = line.category, type = line.type, production = interval and production_of(line.event) }
        for name, wanted in pairs(query.only) do
            if fields[name] ~= wanted then return end
        end
        if interval then sums[key_of(interval, fields)] = (sums[key_of(interval, fields)] or 0) + amount end
    end
    each_entry(query.bounds[#query.bounds], function(entry, attempt)
        if counted[entry.entry] then return end -- An order can have several test payments.
        local reference = (entry.kind == "payment" and entry.reference or entry.payment_reference or ""):match "^[^ ]*"
        if query.sales and attempt.status == "paid" then
            counted[entry.entry] = true
            for _, line in ipairs(entry.lines or {}) do add(entry, line, line.count) end
        elseif not query.sales and SIGNS[entry.kind] and entry.method == attempt.provider
            and reference == attempt.received.reference then
            counted[entry.entry] = true
            add(entry, { event = entry.event }, SIGNS[entry.kind] * entry.amount)
        end
    end)
    if not next(sums) then return false end
    for _, row in ipairs(totals) do row.test = sums[key_of(row.interval, row)] end
    return true
end

return M
