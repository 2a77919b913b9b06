--- Removes `name`, the name of a section or a row, from the start of a seat label. Returns the label unchanged if it
--- does not start with the name, if nothing would remain, or if the cut would fall between two digits (row "1", label
--- "12").
local function without_prefix(label, name)
    local prefix = name:gsub("[%s:*=/,]", "_") -- In a seat label, "_" replaces whitespace and any of :*=/,
    local rest = label:sub(#prefix + 1)
    if rest == "" or label:sub(1, #prefix) ~= prefix then return label end
    local splits_number = prefix:find "%d$" and rest:find "^%d"
    if splits_number then return label end
    return rest:match "^[-_ ]+(.+)" or rest -- Also remove the separator.
end

---@class SeatName
---@field section? string
---@field row string
---@field number string
---@field table? string

--- Returns the parts of a seat's name. For the label `Stalls-A13`, they are "Stalls", "A" and "13".
---@param seat Seat
---@return SeatName
return function(seat)
    return { section = seat.section ~= "main" and seat.section or nil, row = seat.row.name, table = seat.table,
        number = without_prefix(without_prefix(seat.label, seat.section), seat.row.name) }
end
