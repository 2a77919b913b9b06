--- Finds the cancellations in an order's ledger that were undone before anything else changed the order. comps.lua
--- leaves both out, so that the order goes on exactly as if neither had happened.
local append = require("base.collections").append

local M = {}

--- Returns a function that gives each key its own large number, so that one sum stands for a table of amounts.
local function numbering()
    local numbers, last = {}, 1
    return function(key)
        if not numbers[key] then
            last = (last ~ last >> 29) * 6364136223846793005 + 1442695040888963407
            numbers[key] = last
        end
        return numbers[key]
    end
end

--- Returns the sum of an entry's amounts, that of the tickets and items that it takes or adds, and whether it takes
--- any. Seats do not count, because the bill shows those that have been renamed along with the order's next change.
local function sum_up(lines, number_of)
    local amounts, counts, goods, takes = 0, {}, 0, false
    for _, line in ipairs(lines) do
        local number = number_of(("%s\1%s\1%s\1%s\1%s"):format(line.event, line.type, line.item, line.text, line.kept))
        amounts = amounts + number * line.gross
        if not line.kept and (line.kind == "ticket" or line.kind == "item") then
            counts[number] = (counts[number] or 0) + line.count
        end
    end
    for number, count in pairs(counts) do goods, takes = goods + number * math.abs(count), takes or count < 0 end
    return amounts, goods, takes
end

--- Returns the entries without each run that begins with a cancellation, has its undo, and ends with the same bill and
--- the same kinds of payment for the same tickets. The seats that a run renames are added to the next change's `lines`.
---@param entries LedgerEntry[] The order's ledger.
---@param lines table<integer, BillLine[]> By entry.
---@param is_comp table<integer, boolean> By the entry of a payment.
---@return table[]
function M.without_undone(entries, lines, is_comp)
    local number_of, left, sum, goods, paid, undone, renames = numbering(), {}, 0, 0, 0, 0, {}
    local length_at, sum_at = {}, {} -- The length of `left` and the sum before each cancellation, by each other.
    for _, entry in ipairs(entries) do
        if renames[1] and (entry.kind == "sale" or entry.kind == "payment") then
            lines[entry.entry], renames = append(renames, lines[entry.entry] or {}), {}
        end
        local amounts, its_goods, takes = sum_up(lines[entry.entry] or {}, number_of)
        if entry.other_order then
            length_at = {}
        elseif takes then
            length_at[sum], sum_at[#left] = #left, sum
        end
        goods = its_goods ~= 0 and its_goods or goods
        sum = sum + amounts + number_of(is_comp[entry.payment or entry.entry] == true) * goods * (entry.paid - paid)
        left[#left + 1], paid, undone = entry, entry.paid, entry.kind == "sale" and entry.undoes or undone
        local length = length_at[sum]
        if length and left[length + 1].entry <= undone then
            for i = length + 1, #left do
                for _, line in ipairs(lines[left[i].entry] or {}) do
                    renames[#renames + 1] = line.seat and not line.kept and line or nil
                end
                if sum_at[i - 1] then length_at[sum_at[i - 1]], sum_at[i - 1] = nil, nil end
                left[i] = nil
            end
            undone = 0
        end
    end
    return left
end

return M
