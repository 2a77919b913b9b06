--- The ways to leave out of a venue what an example may not need.
local collections = require "base.collections"
local core = require "usher.house.core"

--- Returns the set of the events, charts, areas and rows that some steps name. A row is "row NAME".
local function names_in(moves)
    local is_named = {}
    for _, step in ipairs(moves) do
        for word in table.concat(step.words or {}, " "):gmatch "[^%s:,=*]+" do
            is_named[word], is_named["row " .. word:gsub("%d.*", "")] = true, true
        end
    end
    return is_named
end

local function keep_named_events(house, is_named)
    local events, charts = {}, {}
    for key, event in pairs(house.events or {}) do
        if type(key) ~= "string" then return end
        if is_named[key] then events[key], is_named[event.chart or "house"] = event, true end
    end
    for id, chart in pairs(house.charts or {}) do charts[id] = is_named[id] and chart or nil end
    house.events, house.charts = house.events and events, house.charts and charts
end

--- Keeps the named rows, or else the first, and as many `neighbours` on each side.
local function keep_named_rows(house, is_named, neighbours)
    local rows, named = {}, {}
    for i, row in ipairs(house.rows or {}) do named[i] = is_named["row " .. row:match "[^%s:]*"] end
    if not next(named) then named[1] = true end
    for i, row in ipairs(house.rows or {}) do
        local is_kept = false
        for k = i - neighbours, i + neighbours do is_kept = is_kept or named[k] end
        if is_kept then table.insert(rows, row) end
    end
    house.rows = house.rows and rows
end

--- Removes the currency or an attribute from all events.
local function remove_from_events(house, attribute)
    local events = {}
    for id, event in pairs(house.events) do
        events[id] = collections.copy(event)
        local attributes = collections.copy(event.attributes or {})
        if attribute then attributes[attribute] = nil else events[id].currency = nil end
        events[id].attributes = next(attributes) and attributes
    end
    house.events = events
end

--- Returns functions that each return a smaller copy of a house's options, or nil if they have nothing to remove. The
--- first one removes the most.
---@param first HouseOptions
---@param moves TwinStep[]
---@return (fun(house: HouseOptions): HouseOptions?)[]
return function(first, moves)
    local is_named, list = names_in(moves), {}
    local function add(change, ...)
        local arguments = { ... }
        table.insert(list, function(house)
            local smaller = collections.copy(house)
            change(smaller, table.unpack(arguments))
            return core.json.encode(smaller) ~= core.json.encode(house) and smaller or nil
        end)
    end
    add(function(house)
        keep_named_events(house, is_named)
        keep_named_rows(house, is_named, 0)
    end)
    add(keep_named_events, is_named)
    for _, neighbours in ipairs { 0, 1, 3 } do add(keep_named_rows, is_named, neighbours) end
    for _, key in ipairs { "areas", "orders", "kv" } do
        add(function(house) house[key] = nil end)
    end
    if not first.events or first.events[1] then return list end
    local attributes = {}
    for _, event in pairs(first.events) do
        for name in pairs(event.attributes or {}) do attributes[name] = true end
    end
    add(remove_from_events)
    for _, name in ipairs(collections.sorted_keys(attributes)) do add(remove_from_events, name) end
    return list
end
