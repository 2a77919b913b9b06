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

--- What the lines of an entry change. Seats do not count, because the bill shows those that have been renamed along
--- with the order's next change.
---@class EntrySums
---@field amounts integer
---@field goods integer The sum of the tickets and items that it takes or adds.
---@field takes? boolean
---@field adds? table<string, true> The events at which it adds any.
---@field is_exchange? boolean It takes some and adds others, or only moves them.

---@return EntrySums
local function sum_up(lines, number_of)
    local sums, counts, events = { amounts = 0, goods = 0 }, {}, {}
    for _, line in ipairs(lines) do
        local number = number_of(("%s\1%s\1%s\1%s\1%s"):format(line.event, line.type, line.item, line.text, line.kept))
        sums.amounts = sums.amounts + number * line.gross
        if line.count ~= 0 and not line.kept and (line.kind == "ticket" or line.kind == "item") then
            counts[number], events[number] = (counts[number] or 0) + line.count, line.event or ""
        end
    end
    for number, count in pairs(counts) do
        sums.goods, sums.takes = sums.goods + number * math.abs(count), sums.takes or count < 0
        if count > 0 then
            sums.adds = sums.adds or {}
            sums.adds[events[number]] = true
        end
    end
    sums.is_exchange = next(counts) and (sums.takes == true) == (sums.adds ~= nil)
    return sums
end

--- Returns whether the tickets that some lines take are on other seats than those that they add.
---@param events? table<string, true> Only these count.
local function changes_seats(lines, events)
    local counts = {}
    for _, line in ipairs(lines) do
        if line.seat and line.kind == "ticket" and (not events or events[line.event]) then
            local place = line.event .. "\1" .. line.seat
            counts[place] = (counts[place] or 0) + line.count
        end
    end
    for _, count in pairs(counts) do
        if count ~= 0 then return true end
    end
end

--- Returns the entries without each run that begins with a cancellation and ends with the same bill and the same kinds
--- of payment for the same tickets. A run that ends on other seats becomes one sale, whose lines are put into `lines`.
---@param entries table[] The order's ledger.
---@param lines table<integer, BillLine[]> By entry.
---@param is_comp table<integer, boolean> By the entry of a payment.
---@return table[]
function M.without_undone(entries, lines, is_comp)
    local number_of, left, sum, goods, sold, paid = numbering(), {}, 0, 0, 0, 0
    local added_at = {}
    local length_at, sum_at = {}, {} -- The length of `left` and the sum before each cancellation, by each other.
    for i, entry in ipairs(entries) do
        local own = sum_up(lines[entry.entry] or {}, number_of)
        if own.is_exchange or entry.other_order then -- An exchange is no undo, even if it returns to an earlier place.
            length_at = {}
        elseif own.takes then
            length_at[sum], sum_at[#left] = #left, sum
        end
        goods, added_at = (own.takes or own.adds) and own.goods or goods, own.adds or added_at
        sum = sum + own.amounts + number_of(is_comp[entry.payment or entry.entry] == true) * goods * (entry.paid - paid)
        left[#left + 1], sold, paid = entry, sold + entry.sold, entry.paid
        local following = entry.kind == "sale" and entries[i + 1] -- Any later payment may be another request's.
        local is_paid_anew = following and following.recorded_at == entry.recorded_at and following.paid > paid
            and following.user == entry.user
        local length = not is_paid_anew and length_at[sum] or #left
        local run = {}
        for k = length + 1, #left do append(run, lines[left[k].entry] or {}) end
        local is_moved = changes_seats(run)
        -- With a debt, the cancelled tickets' money may have paid for older ones, and the new ones be unpaid.
        if sold > paid and changes_seats(run, added_at) then length, is_moved = #left, false end
        while #left > length do
            table.remove(left)
            if sum_at[#left] then length_at[sum_at[#left]], sum_at[#left] = nil, nil end
        end
        if is_moved then
            lines[entry.entry] = run
            left[#left + 1] = { entry = entry.entry, kind = "sale", recorded_at = entry.recorded_at, sold = 0,
                paid = paid }
        end
    end
    return left
end

return M
