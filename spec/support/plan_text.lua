--- Reads seating plans in plain Lua and describes the result as text.
_G.json = require("usher.house.core").json
local plan = require "features.charts.seating_plan"

local M = {}

--- Describes a plan as "Stalls/A: <gold> A1 A2* | A3; B: B1". A category applies until the next one in the row, a
--- star marks an accessible seat, and a bar is an aisle. The section "main" is omitted.
function M.describe(parsed)
    local rows = {}
    for i, row in ipairs(parsed.rows) do
        local seats, category = row.seats, "default"
        if type(seats) == "number" then
            seats = {}
            for k = 1, row.seats do
                seats[k] = { label = (row.prefix or row.name) .. row.first + k - 1, category = row.category }
            end
            for _, k in ipairs(row.aisles) do seats[k].aisle_after = true end
        end
        local parts = { (row.section == "main" and "" or row.section .. "/") .. row.name .. ":" }
        for k, seat in ipairs(seats) do
            if seat.category ~= category then
                parts[#parts + 1], category = "<" .. seat.category .. ">", seat.category
            end
            parts[#parts + 1] = seat.label .. (seat.accessible and "*" or "")
            if seat.aisle_after and k < #seats then parts[#parts + 1] = "|" end
        end
        rows[i] = table.concat(parts, " ")
    end
    return table.concat(rows, "; ")
end

--- Returns the description and the notes, or nil, the error's message with its hint, and its code. Any failure other
--- than a rejection is raised.
function M.read(text, options)
    local ok, result = xpcall(plan.parse, function(e) return type(e) == "table" and e or debug.traceback(e) end, text,
        options)
    if ok then return M.describe(result), table.concat(result.notes, "\n") end
    if type(result) ~= "table" then error(result, 0) end
    return nil, result.message .. "; " .. (result.hint or ""), result.code
end

return M
