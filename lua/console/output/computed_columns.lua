--- The columns that the client computes from a row's fields, for --columns, --sort and --filter. No response has them.

---@class ComputedColumn
---@field from string The field that a row needs for it.
---@field type string A type expression.
---@field value fun(row: table): any

local function places(row, status)
    local sum = 0
    for _, field in ipairs { "counts", "area_counts" } do
        local count = type(row[field]) == "table" and row[field][status]
        if math.type(count) then sum = sum + count end
    end
    return sum
end

--- Blocked places are not for sale. It rounds down to a tenth, so that only a full event has 100.
local function percent_sold(row)
    local booked = places(row, "booked")
    local for_sale = booked + places(row, "held") + places(row, "free")
    if for_sale <= 0 then return nil end
    local percent = booked * 1000 // for_sale / 10
    return math.tointeger(percent) or percent
end

---@type table<string, ComputedColumn>
return { percent_sold = { from = "counts", type = "number", value = percent_sold } }
