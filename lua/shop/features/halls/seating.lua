--- Finds places in another chart for everyone who has one at a date. It needs no `tx`, and the same input always gives
--- the same result.
---
--- Wheelchair users are seated first, then the other parties from the largest down, and blocked seats last. A party
--- gets adjacent seats of its category, about as far back and as far to the side as before. Failing that, it is split
--- over near rows, and only then does it get another category.
local M = {}

--- A seat of the old chart.
---@class OldSeat
---@field label string
---@field category string
---@field accessible boolean
---@field depth number Where its row is, from 0 at the front to 1.
---@field side number Where it is in its row, from 0 to 1.
---@field follows boolean Whether the party's previous seat is its neighbour.

--- The seats of one order, or blocked seats with one reason.
---@class OldParty: { [integer]: OldSeat }

--- Returns the classes of a seat (see CLASSES), as a list and a set. Seats of one kind share the table, in `known`.
local function classes_of(known, seat, category)
    local count = seat.accessible and 1 or (seat.companion or seat.restricted) and 3 or 4
    known[category] = known[category] or {}
    local classes = known[category][count]
    if classes then return classes end
    classes = table.move({ "any", "seated", "all " .. category, "plain " .. category }, 1, count, 1, {})
    for i = 1, count do classes[classes[i]] = true end
    known[category][count] = classes
    return classes
end

local function count_free(house, seat, change)
    local free, classes = house.free, seat.classes
    for i = 1, #classes do free[classes[i]] = (free[classes[i]] or 0) + change end
end

--- Returns the state of a search in a chart.
local function house_of(plan, broken)
    local house = { rows = {}, by_label = {}, spaces = {}, free = {}, too_many = {}, new = {} }
    local known = {}
    for r, stored in ipairs(plan.rows) do
        local row = { too_many = {} }
        for i, one in ipairs(stored.seats) do
            local category = one.category or "default"
            local classes = classes_of(known, one, category)
            row[i] = { label = one.label, category = category, accessible = one.accessible or false, row = r, at = i,
                companion = one.companion, is_last = one.aisle_after or i == #stored.seats, classes = classes,
                is_free = not broken[one.label] }
            house.by_label[one.label] = row[i]
            if one.accessible then house.spaces[#house.spaces + 1] = row[i] end
            if row[i].is_free then count_free(house, row[i], 1) end
        end
        house.rows[r] = row
    end
    return house
end

--- The seats that a party of one category may get, from the best choice to the last resort.
local CLASSES = {
    function(category) return "plain " .. category end,
    function(category) return "all " .. category end,
    function() return "seated" end,
    function() return "any" end,
}

local function take(house, old, seat)
    house.new[old.label], seat.is_free = seat, false
    house.rows[seat.row].stretches = nil
    count_free(house, seat, -1)
end

local function are_neighbours(left, right)
    return left.row == right.row and left.at + 1 == right.at and not left.is_last
end

--- Gives a party the seats with its old labels, if those are free, of the same kind, and as close together.
local function keep_labels(house, party)
    for i, old in ipairs(party) do
        local seat = house.by_label[old.label]
        if not (seat and seat.is_free and seat.category == old.category and seat.accessible == old.accessible)
            or old.follows and not are_neighbours(house.by_label[party[i - 1].label], seat) then
            return
        end
    end
    for _, old in ipairs(party) do take(house, old, house.by_label[old.label]) end
end

--- Returns a row's stretches of adjacent free seats of a class. The row keeps them until one of its seats is taken.
---@return { left: integer, length: integer }[]
local function stretches_of(row, class)
    if row.stretches and row.stretches.class == class then return row.stretches end
    local stretches, length = { class = class }, 0
    for i = 1, #row do
        local seat = row[i]
        local fits = seat.is_free and seat.classes[class]
        if fits then length = length + 1 end
        if length > 0 and (not fits or seat.is_last) then
            stretches[#stretches + 1], length = { left = (fits and i + 1 or i) - length, length = length }, 0
        end
    end
    row.stretches = stretches
    return stretches
end

--- Returns the position of `count` adjacent free seats of a class in a row, and their stretch, or nil. They are at an
--- end of the stretch, so that the rest of it stays usable. A stretch that they fill comes first, and one that keeps a
--- lone seat comes last.
local function find_in_row(row, class, count, side)
    local best, best_stretch, least, wanted = nil, nil, math.huge, side * #row - count / 2
    for _, stretch in ipairs(stretches_of(row, class)) do
        local left, spare = stretch.left, stretch.length - count
        if spare >= 0 then
            local first = wanted - left < left + spare - wanted and left or left + spare
            local cost = math.abs(first - wanted) + #row * (spare == 0 and 0 or spare == 1 and 2 or 1)
            if cost < least then best, best_stretch, least = first, stretch, cost end
        end
    end
    return best, best_stretch
end

--- Returns the row nearest to `centre` with such seats, and their position. Seats never become free, so a failure is
--- remembered in `too_many`.
local function find(house, class, count, centre, side)
    if count >= (house.too_many[class] or math.huge) then return nil end
    local rows = house.rows
    for step = 1, 2 * #rows do
        local row = rows[centre + (step % 2 == 0 and step // 2 or -(step // 2))]
        if row and count < (row.too_many[class] or math.huge) then
            local first, stretch = find_in_row(row, class, count, side)
            if first then return row, first, stretch end
            row.too_many[class] = count
        end
    end
    house.too_many[class] = count
    return nil
end

local function row_at(house, old) return math.min(#house.rows, math.floor(old.depth * #house.rows) + 1) end

--- Seats a group in as few pieces as the class has room for.
local function seat_group(house, group, class)
    local done, centre, side = 0, group.row or row_at(house, group[1]), group.side or group[1].side
    local count = #group
    while done < #group and count > 0 do
        local row, first, stretch = find(house, class, count, centre, side)
        if row and first and stretch then
            local stretches = row.stretches
            for i = 1, count do take(house, group[done + i], row[first + i - 1]) end
            if first == stretch.left then stretch.left = first + count end
            stretch.length, row.stretches = stretch.length - count, stretches
            done, centre, side = done + count, row[1].row, (first + count / 2) / #row
            count = math.min(count, #group - done)
        else
            count = count - (#group - done > 3 and count == #group - done and 2 or 1) -- Avoid leaving one person alone.
        end
    end
end

--- Returns the free seats beside a seat that are no wheelchair spaces, a companion's seat first.
local function beside(house, seat)
    local row, found = house.rows[seat.row], {}
    local left, right = row[seat.at - 1], row[seat.at + 1]
    if right and not seat.is_last and right.is_free and not right.accessible then found[1] = right end
    if left and not left.is_last and left.is_free and not left.accessible then
        table.insert(found, left.companion and 1 or #found + 1, left)
    end
    return found
end

local function find_space(house, old, centre, has_company)
    local best, least = nil, math.huge
    for _, space in ipairs(house.spaces) do
        if space.is_free then
            local cost = math.abs(space.row - centre) + (space.category == old.category and 0 or #house.rows)
                + (has_company == (beside(house, space)[1] ~= nil) and 0 or 2 * #house.rows)
            if cost < least then best, least = space, cost end
        end
    end
    return best
end

--- Seats a party's wheelchair users, and as many of the others as fit beside them. Returns the last space.
local function seat_wheelchairs(house, party)
    local has_wheelchair = false
    for i = 1, #party do has_wheelchair = has_wheelchair or party[i].accessible end
    if not has_wheelchair then return nil end
    local others, seats, last = {}, {}, nil
    for _, old in ipairs(party) do others[#others + 1] = not old.accessible and old or nil end
    for _, old in ipairs(party) do
        local space = old.accessible and find_space(house, old, last and last.row or row_at(house, old), #others > 0)
        if space then
            take(house, old, space)
            seats[#seats + 1], last = space, space
        end
    end
    for _, seat in ipairs(seats) do -- The list grows, so the party spreads along the row.
        local next_seat = others[1] and beside(house, seat)[1]
        if next_seat then
            take(house, table.remove(others, 1), next_seat)
            table.move({ next_seat, seat }, 1, 2, #seats + 1, seats)
        end
    end
    return last
end

--- Returns those who still need an ordinary seat, by party and category, the largest group first.
local function groups_of(house, parties)
    local by_size, largest, groups = {}, 0, {}
    for _, party in ipairs(parties) do
        local space = not house.new[party[1].label] and seat_wheelchairs(house, party)
        local by_category, own = {}, {}
        for _, old in ipairs(party) do
            if not (old.accessible or house.new[old.label]) then
                local group = by_category[old.category]
                    or { row = space and space.row, side = space and space.at / #house.rows[space.row] }
                if not group[1] then by_category[old.category], own[#own + 1] = group, group end
                group[#group + 1] = old
            end
        end
        for _, group in ipairs(own) do
            by_size[#group], largest = by_size[#group] or {}, math.max(largest, #group)
            table.insert(by_size[#group], group)
        end
    end
    for size = largest, 1, -1 do table.move(by_size[size] or {}, 1, #(by_size[size] or {}), #groups + 1, groups) end
    return groups
end

local function seat_all(house, parties, keeps_labels)
    for _, party in ipairs(keeps_labels and parties or {}) do keep_labels(house, party) end
    local groups = groups_of(house, parties)
    for choice, class_of in ipairs(CLASSES) do
        local left = {}
        for _, group in ipairs(groups) do
            local class = class_of(group[1].category)
            if (house.free[class] or 0) >= #group or choice == #CLASSES then
                seat_group(house, group, class)
            else
                left[#left + 1] = group
            end
        end
        groups = left
    end
end

--- What a party gets.
---@class Seating
---@field from string[] The old labels of those who have a new seat.
---@field to string[] Their new labels.
---@field unplaced string[] The old labels of the others.
---@field split boolean Whether the party sits in more pieces than before.
---@field other_category boolean

---@return Seating
local function outcome(house, party)
    local result = { from = {}, to = {}, unplaced = {}, split = false, other_category = false }
    local pieces, is_own = 0, {}
    for _, old in ipairs(party) do
        local seat = house.new[old.label]
        if seat then
            result.from[#result.from + 1], result.to[#result.to + 1], is_own[seat] = old.label, seat.label, true
            if seat.category ~= old.category then result.other_category = true end
            if not old.follows then pieces = pieces - 1 end
        else
            result.unplaced[#result.unplaced + 1] = old.label
        end
    end
    for _, label in ipairs(result.to) do
        local seat = house.by_label[label]
        if seat.is_last or not is_own[house.rows[seat.row][seat.at + 1]] then pieces = pieces + 1 end
    end
    result.split = pieces > 0 and not result.unplaced[1]
    return result
end

local function attempt(plan, broken, parties, keeps_labels)
    local house, results, harm = house_of(plan, broken), {}, 0
    seat_all(house, parties, keeps_labels)
    for i, party in ipairs(parties) do
        local result = outcome(house, party)
        results[i] = result
        harm = harm + #result.unplaced * 2 * #parties + (result.split and 1 or 0) + (result.other_category and 1 or 0)
    end
    return house, results, harm
end

--- Seats the orders, and then the blocked seats as far as there is room. Parties keep their labels where they can,
--- unless it is better for the others if everyone is seated anew.
---@param plan { rows: table[] } The new chart, from `tx:chart_plan`.
---@param broken table<string, true> The labels that nobody may get.
---@param orders OldParty[]
---@param blocks OldParty[]
---@return Seating[] orders
---@return table<string, { label: string }> new The new seat for each old label that has one.
function M.seats(plan, broken, orders, blocks)
    local house, results, harm = attempt(plan, broken, orders, true)
    if harm > 0 then
        local other_house, other_results, other_harm = attempt(plan, broken, orders, false)
        if other_harm < harm then house, results = other_house, other_results end
    end
    seat_all(house, blocks, true)
    return results, house.new
end

--- Returns the new name of each standing area in use that has room in an area of its own. The fullest chooses first,
--- and prefers its name, and then its category.
---@param plan { areas: table[] }
---@param used { name: string, category: string, count: integer }[]
---@return table<string, table> new The new area for each old name.
function M.areas(plan, used)
    local new, is_taken, names = {}, {}, {}
    for _, old in ipairs(used) do names[old.name] = true end
    table.sort(used, function(a, b) return a.count > b.count or a.count == b.count and a.name < b.name end)
    for _, old in ipairs(used) do
        local least = math.huge
        for _, area in ipairs(plan.areas) do
            local cost = area.name == old.name and 0
                or 1 + (names[area.name] and 1 or 0) + (area.category == old.category and 0 or 2)
            if area.capacity >= old.count and not is_taken[area] and cost < least then
                new[old.name], least = area, cost
            end
        end
        if new[old.name] then is_taken[new[old.name]] = true end
    end
    return new
end

return M
