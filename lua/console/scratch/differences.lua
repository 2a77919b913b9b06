--- Describes how a scratch copy differs from the state that it started with.
local core = require "usher.house"
local diff = require "base.diff"
local money = require "usher.money"
local text_of = require "console.debugger.text"

local json = core.json

local LISTED_MAX, VALUE_BYTES_MAX = 50, 100

local function shortened(text)
    text = text:gsub("%s+", " ")
    local cut = utf8.len(text) and utf8.offset(text, VALUE_BYTES_MAX)
    return cut and cut < #text and text:sub(1, cut - 1) .. "..." or text
end

local function order_text(order)
    if not order then return nil end
    local parts = { order.status, order.customer }
    for _, place in ipairs(order.seats or {}) do
        parts[#parts + 1] = ("%s:%s%s%s"):format(place.event, place.seat or place.area,
            place.count and "*" .. place.count or "", place.type and "=" .. place.type or "")
    end
    local currency = type(order.currency) == "string" and order.currency
    parts[#parts + 1] = "for " .. (currency and money.format(order.price, currency) or order.price)
    return table.concat(parts, " ")
end

local function add_event(things, event)
    if not event then return end
    local title, counts = "event " .. event.event, event.counts
    things[title] = ("%s, %d free, %d held, %d booked, %d blocked"):format(event.status, counts.free, counts.held,
        counts.booked, counts.blocked)
    for name, value in pairs(type(event.attributes) == "table" and event.attributes or {}) do
        things[title .. " " .. name] = json.encode(value)
    end
end

--- Returns each thing that may have changed as text, by a title such as "order 7H2K".
---@param copy ScratchCopy
local function describe(copy, orders, keys, events)
    local things = {}
    for _, id in ipairs(orders) do things["order " .. id] = order_text(copy:read("order", id)) end
    for key in pairs(keys) do things["key " .. key] = copy.store:value(key) end
    for id in pairs(events) do add_event(things, copy:read("event", "--", id)) end
    for _, job in ipairs(copy:list "jobs") do
        if job.queue then things["jobs " .. job.queue] = job.waiting .. " waiting" end
    end
    return things
end

local function add_section(lines, title, items)
    if not items[1] then return end
    lines[#lines + 1] = title
    for i = 1, math.min(#items, LISTED_MAX) do lines[#lines + 1] = "  " .. items[i] end
    if #items > LISTED_MAX then lines[#lines + 1] = ("  and %d more"):format(#items - LISTED_MAX) end
end

---@param copy ScratchCopy
---@return string
return function(copy)
    local steps, keys, orders, changed, lines = {}, {}, {}, {}, {}
    for i, step in ipairs(copy.steps) do
        steps[i] = ("%d  %s"):format(i, shortened(step.text))
        for key in pairs(step.keys) do keys[key] = key:byte() ~= 1 and utf8.len(key) or nil end -- \1 is internal.
    end
    if not steps[1] then return "nothing has changed\n" end
    for i, order in ipairs(copy:list("orders", "--since", tostring(copy.start))) do orders[i] = order.order end
    local events = copy.store:changed_events()
    local new = describe(copy, orders, keys, events)
    local old = copy:at_start(function() return describe(copy, orders, keys, events) end)
    for _, title in ipairs(diff.names(old, new)) do
        if old[title] ~= new[title] or title:find "^order" then
            changed[#changed + 1] = ("%s: %s"):format(title, not old[title] and "new, " .. shortened(new[title])
                or old[title] == new[title] and shortened(new[title]) .. ", with other details"
                or shortened(old[title]) .. " -> " .. shortened(new[title] or "removed"))
        end
    end
    add_section(lines, "Steps:", steps)
    add_section(lines, "State:", changed)
    if copy:is_edited() then lines[#lines + 1] = diff.of_files(copy.deployed, copy.files, "cluster", "scratch") end
    return text_of.printable(table.concat(lines, "\n")) .. "\n"
end
