--- Uses the coordinates of a row's seats to sort them so that neighbours follow each other, and marks the aisles.
---
--- Most rows are a straight line. For round tables, benches with two sides and curved rows, each seat is linked to
--- at most two near seats, shortest links first. The resulting chains are then joined end to end.
local M = {}

local AISLE = 1.5 -- A gap wider than this multiple of the row's median gap is an aisle.
local STRAIGHT = 0.35 -- In a straight row, no seat is further from the row's line than this multiple of the median gap.

local function distance(a, b) return math.sqrt((a.x - b.x) ^ 2 + (a.y - b.y) ^ 2) end

--- Sorts `list` in place and returns its lower median, or 0 if it is empty.
local function median(list)
    table.sort(list)
    return list[(#list + 1) // 2] or 0
end

--- Returns the seats at the two ends of a row. One end is assumed to be the first or the last seat in `seats`, and the
--- other is the seat furthest from it.
local function ends_of(seats)
    local from, to, widest = nil, nil, 0
    for _, a in ipairs { seats[1], seats[#seats] } do
        for _, b in ipairs(seats) do
            local d = distance(a, b)
            if d > widest then from, to, widest = a, b, d end
        end
    end
    if from == seats[#seats] then from, to = to, from end
    return from, to
end

--- Returns a row's seats sorted along the straight line between its end seats `from` and `to`. Returns nil if a seat is
--- too far from that line.
local function along_line(seats, from, to)
    local dx, dy = to.x - from.x, to.y - from.y
    local length = math.sqrt(dx * dx + dy * dy)
    local sort_key, line, gaps = {}, {}, {}
    local deviation = 0 -- The largest distance of a seat from the line.
    for i, seat in ipairs(seats) do
        local distance_along = ((seat.x - from.x) * dx + (seat.y - from.y) * dy) / length
        sort_key[seat] = { distance_along, i } -- The original index breaks ties.
        deviation = math.max(deviation, math.abs((seat.x - from.x) * dy - (seat.y - from.y) * dx) / length)
        line[i] = seat
    end
    table.sort(line, function(a, b)
        if sort_key[a][1] ~= sort_key[b][1] then return sort_key[a][1] < sort_key[b][1] end
        return sort_key[a][2] < sort_key[b][2]
    end)
    for i = 1, #line - 1 do gaps[i] = distance(line[i], line[i + 1]) end
    return deviation <= STRAIGHT * median(gaps) and line or nil
end

--- Puts the seats into square buckets, so that near seats can be found without comparing all pairs.
local function make_grid(seats)
    local left, right, low, high = math.huge, -math.huge, math.huge, -math.huge
    for _, seat in ipairs(seats) do
        left, right = math.min(left, seat.x), math.max(right, seat.x)
        low, high = math.min(low, seat.y), math.max(high, seat.y)
    end
    -- A bucket is twice as wide as the average spacing of the seats, whether they lie along a line or fill the area.
    local size = math.max((right - left) / #seats, (high - low) / #seats,
        math.sqrt((right - left) * (high - low) / #seats)) * 2
    local grid = { size = size, left = left, low = low }
    for i, seat in ipairs(seats) do
        local key = ("%d:%d"):format((seat.x - left) // size, (seat.y - low) // size)
        grid[key] = grid[key] or {}
        table.insert(grid[key], i)
    end
    return grid
end

--- Returns the pairs of nearby seats as { index, index, distance }, shortest distance first. At equal distances, seats
--- that are close together in `seats` come first. The second result is the median distance from a seat to its nearest
--- neighbour.
local function near_links(seats)
    local grid, links, least = make_grid(seats), {}, {}
    for i, seat in ipairs(seats) do
        -- Compare the seat with the seats in its own grid cell and in the eight cells around it.
        local cx, cy = (seat.x - grid.left) // grid.size, (seat.y - grid.low) // grid.size
        for x = cx - 1, cx + 1 do
            for y = cy - 1, cy + 1 do
                for _, k in ipairs(grid[("%d:%d"):format(x, y)] or {}) do
                    if k ~= i then
                        local d = distance(seat, seats[k])
                        least[i] = math.min(least[i] or d, d)
                        if k > i then links[#links + 1] = { i, k, d } end
                    end
                end
            end
        end
    end
    local nearest = {}
    for _, d in pairs(least) do nearest[#nearest + 1] = d end
    local step = median(nearest) / 20 -- Distances are rounded to multiples of this, as drawings are imprecise.
    for _, link in ipairs(links) do link[4] = step > 0 and link[3] // step or link[3] end
    table.sort(links, function(a, b) -- By the rounded distance [4], then the difference of the indexes, then the index.
        if a[4] ~= b[4] then return a[4] < b[4] end
        if a[2] - a[1] ~= b[2] - b[1] then return a[2] - a[1] < b[2] - b[1] end
        return a[1] < b[1]
    end)
    return links, median(nearest)
end

--- Links each seat to at most two nearby seats, and returns the resulting chains. Each chain is a list of indices into
--- `seats`, from one end to the other.
local function chains_of(seats)
    local links, median_gap = near_links(seats)
    local neighbours, root = {}, {}
    for i = 1, #seats do neighbours[i], root[i] = {}, i end
    local function chain_id(i) -- Union-find: returns the seat that represents the chain of seat `i`.
        while root[i] ~= i do
            root[i] = root[root[i]]
            i = root[i]
        end
        return i
    end
    for _, link in ipairs(links) do
        local a, b, gap = link[1], link[2], link[3]
        -- Link the seats if no aisle is between them, and they are at the ends of two different chains.
        if gap <= AISLE * median_gap and #neighbours[a] < 2 and #neighbours[b] < 2 and chain_id(a) ~= chain_id(b) then
            table.insert(neighbours[a], b)
            table.insert(neighbours[b], a)
            root[chain_id(a)] = chain_id(b)
        end
    end
    local chains, seen = {}, {}
    for i = 1, #seats do
        if not seen[i] and #neighbours[i] < 2 then -- Walk each chain from one of its ends.
            local chain, at = {}, i
            while at do
                seen[at], chain[#chain + 1] = true, at
                local next_one
                for _, k in ipairs(neighbours[at]) do
                    if not seen[k] then next_one = k end
                end
                at = next_one
            end
            chains[#chains + 1] = chain
        end
    end
    return chains
end

--- Joins chains of neighbouring seats (`pieces`) into one list of seats. It starts with the first chain. The next chain
--- is always the one with an end closest to the last seat so far.
local function chain(seats, pieces)
    local out, last = {}, nil
    while #pieces > 0 do
        local best, least = 1, math.huge
        local reversed = pieces[1][1] > pieces[1][#pieces[1]] -- Start the first chain at its lower-indexed end.
        local candidates = last and math.min(#pieces, 200) or 0 -- The limit avoids quadratic time.
        for i = 1, candidates do
            local piece = pieces[i]
            for _, back in ipairs { false, true } do
                local d = distance(last, seats[back and piece[#piece] or piece[1]])
                if d < least then best, reversed, least = i, back, d end
            end
        end
        local piece = table.remove(pieces, best)
        for i = 1, #piece do out[#out + 1] = seats[piece[reversed and #piece + 1 - i or i]] end
        last = out[#out]
    end
    return out
end

--- Sorts the seats of a row in place and sets `aisle_after` at wide gaps. If all seats have the same position, their
--- order does not change.
---@param seats { x: number, y: number, aisle_after?: boolean }[]
function M.arrange(seats)
    if #seats < 2 then return end
    local from, to = ends_of(seats)
    if not from then return end
    local order = along_line(seats, from, to) or chain(seats, chains_of(seats))
    table.move(order, 1, #order, 1, seats)
    local gaps = {}
    for i = 1, #seats - 1 do gaps[i] = distance(seats[i], seats[i + 1]) end
    local usual = median(table.move(gaps, 1, #gaps, 1, {})) -- Use a copy, because `median` sorts its list.
    for i, gap in ipairs(gaps) do
        if usual > 0 and gap > AISLE * usual then seats[i].aisle_after = true end
    end
end

return M
