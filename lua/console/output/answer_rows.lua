--- Converts responses to rows, columns and cell texts, for both tables and CSV. It has no side effects.
local declared = require "base.console_declarations"
local declared_types = require "console.output.declared_types"
local sorted_keys = require("base.collections").sorted_keys

local M = {}

local function is_list(value) return type(value) == "table" and type((next(value))) ~= "string" end

--- Returns the last index of a list, and whether the list has holes, which are nulls in its JSON.
local function extent(list)
    local last, count = 0, 0
    for index in pairs(list) do last, count = math.max(last, index), count + 1 end
    return last, count < last
end

--- Returns whether the value is a list with a nil before its last element, as decoded from the JSON [1, null, 3].
function M.has_holes(value)
    if not is_list(value) then return false end
    local _, has_holes = extent(value)
    return has_holes
end

--- Returns true if the response field `key` holds a time, judging by its name and the command.
local function is_time(context, key)
    local own_fields = declared.command((context.command or ""):lower()).times or ""
    return key == "time" or key == "at" or key == "since" or key:match("_at$") ~= nil
        or key:match("_time$") ~= nil or (" " .. own_fields .. " "):find(" " .. key .. " ", 1, true) ~= nil
end

local COUNTS = { "free", "held", "booked", "blocked" }

local function seat_of(item) return declared_types.is_place(item) and (item.seat or item.area) or nil end

--- Formats a seat or some standing tickets as a command argument, such as "A1=child" or "FLOOR*3". If `show_event` is
--- true, the event's ID is added as a prefix.
local function format_place(item, show_event)
    local word = seat_of(item)
    if item.count then word = word .. "*" .. item.count end
    if item.type then word = word .. "=" .. item.type end
    return show_event and item.event and item.event .. ":" .. word or word
end

--- Returns true if the seats and standing areas in `places` are not all at the same event.
local function several_events(places)
    for _, item in ipairs(places) do
        if type(item) == "table" and item.event ~= places[1].event then return true end
    end
    return false
end

--- Formats a value as the text of one cell.
---@return string
local function cell(context, key, value)
    if value == nil then return "" end
    -- Timestamps are in milliseconds since 1970. A value of up to 1e11 would be a date before 1974, so it is shown as a
    -- plain number.
    if type(value) == "number" and is_time(context, key) and value > 1e11 then
        local seconds = value // 1000
        if context.piped then return tostring(os.date("!%Y-%m-%dT%H:%M:%SZ", seconds)) end
        local offset = tostring(os.date("%z", seconds)):gsub("(%d%d)$", ":%1") -- "+0100" becomes "+01:00".
        return os.date("%Y-%m-%dT%H:%M:%S", seconds) .. (offset == "+00:00" and "Z" or offset)
    end
    -- This is the rule of piped CSV. Other values are already safe.
    if type(value) ~= "table" then return (tostring(value):gsub("[%c\127]", "?")) end
    if is_list(value) then
        local parts = {}
        -- If the list has seats of several events, show each seat's event too.
        local show_event = seat_of(value[1]) and several_events(value)
        for i = 1, extent(value) do
            local item = value[i]
            if item == nil then
                parts[i] = "nil"
            elseif seat_of(item) then
                parts[i] = format_place(item, show_event)
            else
                parts[i] = cell(context, "", item)
            end
        end
        return table.concat(parts, " ")
    end
    local parts = {}
    for _, k in ipairs(declared_types.is_counts(value) and COUNTS or sorted_keys(value)) do
        local text = cell(context, tostring(k), value[k])
        local change = type(value[k]) == "table" and value[k] or {}
        if change.from ~= nil or change.to ~= nil then text = "(" .. text .. ")" end
        if text ~= "" then parts[#parts + 1] = ("%s=%s"):format(k, text) end
    end
    return table.concat(parts, " ")
end

-- These columns come first, in this order.
local FIRST = { "command", "was", "now", "order", "event", "rule", "id", "address", "name", "status", "role",
    "leader", "customer", "chart", "seats", "expires_at", "price", "paid", "balance", "refund_owed", "currency" }

--- Splits off the marker row `{ more = true, next = COMMAND }` with which an incomplete list response ends. Returns the
--- other rows, and the command that fetches the next page. Without a marker, it returns `rows` and nil.
local function rest_of(rows)
    local last = rows[#rows]
    local next_command = type(last) == "table" and last.more == true and last.next or nil
    return next_command and table.move(rows, 1, #rows - 1, 1, {}) or rows, next_command
end

--- Returns the column names of a table. Returns `wanted` if that list is not empty. Otherwise the order is: the names
--- in `always`, the rows' fields that are listed in FIRST, and then the rows' other fields alphabetically.
---@param rows table[]
---@param wanted? string[]
---@param always? string[]
---@return string[]
local function columns_of(rows, wanted, always)
    if wanted and #wanted > 0 then return wanted end
    local out, listed = {}, {} -- The chosen columns, as a list and as a set.
    local fields, present = {}, {} -- All field names of the rows, as a list and as a set.
    local function add(name)
        if not listed[name] then out[#out + 1], listed[name] = name, true end
    end
    for _, row in ipairs(rows) do
        for key in pairs(row) do
            if not present[key] then fields[#fields + 1], present[key] = tostring(key), true end
        end
    end
    table.sort(fields)
    for _, name in ipairs(always or {}) do add(name) end
    for _, name in ipairs(FIRST) do
        if present[name] then add(name) end
    end
    for _, name in ipairs(fields) do add(name) end
    return out
end

--- Returns a copy of a response without the fields `orders` and `index`.
local function beside_orders(value)
    local rest = {}
    for key, item in pairs(value) do
        if key ~= "orders" and key ~= "index" then rest[key] = item end
    end
    return rest
end

--- Returns the rows with an `event` field added to each order. An order for several events does not get the field,
--- because each of its seats is shown with its event.
local function with_event(rows)
    local out = {}
    for i, row in ipairs(rows) do
        local is_order_without_event = type(row) == "table" and row.order and row.event == nil
        local seats = is_order_without_event and row.seats
        local first_seat = type(seats) == "table" and seats[1]
        out[i] = row
        if type(first_seat) == "table" and first_seat.event and not several_events(seats) then
            out[i] = { event = first_seat.event }
            for key, value in pairs(row) do out[i][key] = value end
        end
    end
    return out
end

--- Replaces the `counts` column with one column for each seat status, and returns the new rows and columns. The new
--- columns go where `counts` was if `in_place` is true, and otherwise at the end.
local function expand_counts(rows, columns, in_place)
    local counts_at
    for j, name in ipairs(columns) do counts_at = name == "counts" and j or counts_at end
    if not counts_at then return rows, columns end
    local out, names = {}, {}
    for j, name in ipairs(columns) do
        if j ~= counts_at then names[#names + 1] = name end
    end
    local insert_at = in_place and counts_at or #names + 1
    for j, name in ipairs(COUNTS) do table.insert(names, insert_at + j - 1, name) end
    for i, row in ipairs(rows) do
        local copy = {}
        for key, value in pairs(row) do copy[key] = value end
        for key, value in pairs(type(row.counts) == "table" and row.counts or {}) do
            if copy[key] == nil then copy[key] = value end
        end
        out[i] = copy
    end
    return out, names
end

M.is_list, M.sorted_keys, M.cell, M.columns_of, M.rest_of = is_list, sorted_keys, cell, columns_of, rest_of
M.is_time = is_time
M.with_event, M.expand_counts, M.beside_orders, M.COUNTS = with_event, expand_counts, beside_orders, COUNTS

--- Returns whether the value is a response of the `prices` command.
function M.is_price_list(value)
    if type(value) ~= "table" or value.event == nil then return false end
    if type(value.charges) ~= "table" or type(value.prices) ~= "table" then return false end
    return next(value.prices) == nil or type(value.prices[1]) == "table"
end

--- Returns a true value if `value` describes the seats of an event, as a response of the `seats` command does.
function M.is_seat_map(value)
    if type(value) ~= "table" then return false end
    return value.event and value.counts and (value.taken or value.rows)
end

return M
