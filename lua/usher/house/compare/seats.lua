--- Draws the seats of a request: a party of free seats, or a change of an order's own.
local collections = require "base.collections"

local M = {}

local SMALL, PARTY_MAX, CROWD_MAX, AREA_PLACES = 8, 40, 200, 200
local SIZES = { 1, 1, 1, 1, 2, 2, 2, 3, 3, 4, 4, 5, 6, 8 }

--- Returns an event's rows, each as a list of seats. A standing area is a row whose places have one label.
---@param draw Draw
local function layout_of(draw, event)
    local key = ("%s %s %d"):format(event.event, event.chart, event.position)
    if not draw.layouts[key] then
        local plan, rows, number = draw.twin.sides[1].store:plan(event.event), {}, 0
        for i, row in ipairs(plan.rows) do
            rows[i] = row.seats
            for _, seat in ipairs(row.seats) do seat.number, number = number, number + 1 end
        end
        for _, area in ipairs(plan.areas) do
            local row, place = {}, { label = area.name, category = area.category }
            for i = 1, math.min(area.capacity, AREA_PLACES) do row[i] = place end
            rows[#rows + 1] = row[1] and row
        end
        draw.layouts[key] = { number = plan.number, rows = rows }
    end
    return draw.layouts[key]
end

--- Returns up to `count` free places from a random one on, in the order of the chart.
---@param draw Draw
---@param keep? fun(seat: table, first: table): boolean
---@return table[]
local function free_places(draw, event, count, keep)
    local layout, random, store, places = layout_of(draw, event), draw.random, draw.twin.sides[1].store, {}
    local rows = layout.rows
    if not rows[1] then return places end
    local first = random:int(1, #rows)
    local start = random:chance(45) and 1 or random:int(1, #rows[first])
    for i = 0, #rows do
        local row = rows[(first + i - 1) % #rows + 1]
        local from = i == 0 and start or 1
        local to = i == #rows and start - 1 or #row -- The first row comes again, for the seats before `start`.
        for k = from, to do
            local seat = row[k]
            local is_free = not seat.number or store:status(layout.number, seat.number) == "free"
            if is_free and (not keep or keep(seat, places[1] or seat)) then places[#places + 1] = seat end
            if #places == count then return places end
        end
    end
    return places
end

local function is_same_category(seat, first) return seat.category == first.category end

---@param draw Draw
---@param event table
---@return string?
function M.category(draw, event) return (free_places(draw, event, 1)[1] or {}).category end

--- Returns a function that gives the ticket at each position of a party its type, as a suffix.
local function typing(draw)
    local random = draw.random
    local function suffix()
        local kind = draw:ticket_type()
        return kind and "=" .. kind or ""
    end
    local leader, rest, leaders = suffix(), suffix(), random:pick { 0, 0, 1, 1, 2, 3 }
    local last = random:chance(15) and suffix()
    return function(i)
        if i <= leaders then return leader end
        return i == leaders + 1 and last or rest
    end
end

--- Returns the sizes to try: the small ones, the numbers of the sources, and the largest.
local function sizes_up_to(draw, count)
    local sizes = {}
    for size = 1, count do
        if size <= SMALL or size == count or collections.contains(draw.terms.values, size) then
            table.insert(sizes, size)
        end
    end
    return sizes
end

--- Returns the first `count` of some places as the part of a request, whose size can be varied.
---@return Part
local function sized(draw, places, count, word_of)
    local function words_for(size)
        local words = {}
        for i = 1, math.min(size, #places) do words[i] = word_of(places[i], i) end
        return words
    end
    return { words = words_for(count), words_for = words_for,
        values = function() return sizes_up_to(draw, #places) end }
end

--- Returns a party of free seats. They are mostly neighbours at one event.
---@param draw Draw
---@param event table
---@param is_qualified? boolean Whether each seat must name its event.
---@return Part
function M.party(draw, event, is_qualified)
    local random, type_at = draw.random, typing(draw)
    local count = random:chance(12) and math.max(draw:number() % PARTY_MAX, 1) or random:pick(SIZES)
    local places = free_places(draw, event, PARTY_MAX)
    local prefix, stray = is_qualified and event.event .. ":" or "", nil
    if random:chance(15) then
        local other = random:chance(40) and draw:event() or event
        stray = free_places(draw, other, 1)[1]
        stray = stray and (other ~= event and other.event .. ":" or prefix) .. stray.label
    elseif random:chance(6) and places[2] then
        table.remove(places, 2)
    end
    return sized(draw, places, count, function(place, i)
        return (i == 2 and stray or prefix .. place.label) .. type_at(i)
    end)
end

--- Returns many free seats, with which other buyers fill an event or one of its categories.
---@param draw Draw
---@param event table
---@return Part
function M.crowd(draw, event)
    local random, kind = draw.random, draw:ticket_type()
    local places = free_places(draw, event, CROWD_MAX, random:chance(50) and is_same_category or nil)
    local count = random:chance(40) and #places - random:int(0, 4) or random:int(1, math.max(#places, 1))
    local suffix = kind and "=" .. kind or ""
    return sized(draw, places, math.max(count, 1), function(place) return place.label .. suffix end)
end

local function own_tickets(order)
    local labels, typed = {}, {}
    for _, place in ipairs(order.seats or {}) do
        for _ = 1, math.min(place.count or 1, PARTY_MAX) do
            labels[#labels + 1] = ("%s:%s"):format(place.event, place.seat or place.area)
            typed[#labels] = labels[#labels] .. (place.type and "=" .. place.type or "")
        end
    end
    return labels, typed
end

local function pairs_of(from, to)
    local words = {}
    for i = 1, math.min(#from, #to) do collections.append(words, { from[i], to[i] }) end
    return words
end

--- The ways to name seats for an order. No declaration says which of them a command takes, so all are tried.
M.SHAPES = { "none", "one", "some", "free", "more", "one to", "all to", "retype" }

---@param draw Draw
---@param shape string
---@param order table The response of `order`.
---@param event table Where further seats are taken.
---@return Part
function M.change(draw, shape, order, event)
    local random, own, typed = draw.random, own_tickets(order)
    if shape == "none" or not own[1] then return { words = {} } end
    if shape == "free" then return M.party(draw, event, true) end
    if shape == "some" then return sized(draw, own, random:int(1, #own), function(label) return label end) end
    local one = random:pick(own)
    if shape == "one" then return { words = { one } } end
    if shape == "retype" then return { words = { one, one .. "=" .. (draw:ticket_type() or "adult") } } end
    if shape == "more" then return { words = collections.join(typed, M.party(draw, event, true).words) } end
    local free = {}
    for i, place in ipairs(free_places(draw, event, #own)) do free[i] = event.event .. ":" .. place.label end
    return { words = pairs_of(shape == "one to" and { one } or own, free) }
end

--- Returns a seat for an argument that takes one: mostly one of `order`, and otherwise a free one.
---@param draw Draw
---@param order? table
---@param event table
---@return string?
function M.single(draw, order, event)
    local own = order and own_tickets(order) or {}
    if own[1] and draw.random:chance(80) then return draw.random:pick(own) end
    local place = free_places(draw, event, 1)[1]
    return place and event.event .. ":" .. place.label
end

--- Returns the words of a request with free seats of the same category in place of those that are taken.
---@param draw Draw
---@param words string[]
---@param event table
---@return string[]
function M.refreshed(draw, words, event)
    local layout, store, out, free = layout_of(draw, event), draw.twin.sides[1].store, {}, {}
    if not layout.by_label then
        layout.by_label = {}
        for _, row in ipairs(layout.rows) do
            for _, seat in ipairs(row) do layout.by_label[seat.label] = seat.number and seat end
        end
    end
    for i, word in ipairs(words) do
        local seat = i > 3 and layout.by_label[word:match "^[^=]*"]
        out[i] = word
        if seat and store:status(layout.number, seat.number) ~= "free" then
            free = free[1] and free or free_places(draw, event, #words, function(other)
                return other.category == seat.category
            end)
            out[i] = (table.remove(free, 1) or seat).label .. (word:match "=.*" or "")
        end
    end
    return out
end

return M
