--- Follows an order's tickets from seat to seat through the lines of its bill, for comps.lua. The bill shows a move as
--- a credit and a charge. It shows a renamed seat in the same way, along with the order's next change.
local collections = require "base.collections"

local M = {}

--- Numbers an order's seats and standing areas, oldest first. Tickets take the number along if they all move.
---@class SeatNumbers
---@field by_place table<string, integer>
---@field tickets table<integer, integer> How many there are, by the number.
---@field last integer

---@param origin? SeatNumbers Those of the order that this one is split off.
---@return SeatNumbers
function M.new(origin)
    return { by_place = origin and origin.by_place or {}, tickets = {}, last = origin and origin.last or 0 }
end

local function place_of(line) return line.seat and not line.kept and ("%s\1%s"):format(line.event, line.seat) end

--- Returns the change of the tickets at each place, in the sequence of the lines.
local function changes_of(lines)
    local changes, by_place = {}, {}
    for _, line in ipairs(lines) do
        local place = line.kind == "ticket" and place_of(line)
        if place then
            local change = by_place[place] or { place = place, event = line.event, count = 0, gross = 0 }
            changes[#changes + 1], by_place[place] = not by_place[place] and change or nil, change
            change.count, change.gross = change.count + line.count, change.gross + line.gross
        end
    end
    return changes
end

--- Returns, by each new place, the change of a vacated one with the same event and price. A bill lists new seats in the
--- order's sequence, with the added ones last, but before those any that the order has had earlier.
local function find_moves(numbers, changes)
    local vacated, fresh, reused, moved = {}, {}, {}, {}
    for _, change in ipairs(changes) do
        change.number = numbers.by_place[change.place]
        local before = numbers.tickets[change.number] or 0
        if before > 0 and change.count == -before then table.insert(vacated, change) end
        if before == 0 and change.count > 0 then table.insert(change.number and reused or fresh, change) end
    end
    table.sort(vacated, function(a, b) return a.number < b.number end)
    for _, new in ipairs(collections.append(fresh, reused)) do
        for i, old in ipairs(vacated) do
            if old.event == new.event and old.count == -new.count and old.gross == -new.gross then
                moved[new.place] = table.remove(vacated, i)
                break
            end
        end
    end
    return moved
end

--- Returns the lines of the order's next entry with numbers in place of seats, and without those that cancel out.
---@param numbers SeatNumbers
---@param lines BillLine[]
---@return table[]
function M.number(numbers, lines)
    local by_place, changes = numbers.by_place, changes_of(lines)
    local moved = find_moves(numbers, changes)
    for _, change in ipairs(changes) do
        local number = (moved[change.place] or change).number
        if not number then number, numbers.last = numbers.last + 1, numbers.last + 1 end
        by_place[change.place], numbers.tickets[number] = number, (numbers.tickets[number] or 0) + change.count
    end
    local sums, by_key, left = {}, {}, {}
    for _, line in ipairs(lines) do
        local number = by_place[place_of(line)]
        local key = number and ("%d\1%s\1%s\1%s"):format(number, line.type, line.kind, line.text)
        local sum = by_key[key]
        if sum then
            sum.count, sum.gross = sum.count + line.count, sum.gross + line.gross
        elseif key then
            by_key[key] = collections.copy(line)
            by_key[key].seat, sums[#sums + 1] = number, by_key[key]
        else
            sums[#sums + 1] = line
        end
    end
    for _, old in pairs(moved) do by_place[old.place] = nil end
    for _, sum in ipairs(sums) do left[#left + 1] = (sum.count ~= 0 or sum.gross ~= 0) and sum or nil end
    return left
end

return M
