--- Reads the chart reports of seats.io, grouped by any key, or a plain list of their objects:
---
---     {"A-1": [{"label": "A-1", "labels": {"own": {"label": "1"}, "parent": {"label": "A", "type": "row"},
---         "section":}, "categoryLabel":, "objectType": "seat", ...}]}
---
--- Each seat keeps its seats.io label, which is its ID in bookings there. The seats of a row are ordered by
--- `leftNeighbour` and `rightNeighbour`, or else by their labels.
local report = require "base.cells.report"
local words = require "base.cells.words"

local M = {}

local clean = words.clean

--- Returns true if `value` looks like a bookable object in a seats.io report.
local function is_object(value)
    if type(value) ~= "table" or type(value.label) ~= "string" then return false end
    return value.objectType ~= nil or type(value.labels) == "table" or value.categoryLabel ~= nil
end

--- Returns whether decoded JSON is a seats.io chart report.
---@param source table
---@return boolean
function M.is_report(source)
    -- A report is a list of seats.io objects, or a map whose values are such objects or lists of them.
    if is_object(source[1]) then return true end
    local _, first = next(source)
    return is_object(first) or type(first) == "table" and is_object(first[1])
end

--- Returns the text of a label that is given as a string, as a number, or as an object with the field `label`. Returns
--- "" for any other value.
local function text_of(value)
    if type(value) == "table" then value = value.label end
    return (type(value) == "string" or type(value) == "number") and words.normalize(tostring(value)) or ""
end

--- Returns all objects of a seats.io report, such as seats and tables, sorted by label, so that the report's grouping
--- does not matter. Of several objects with the same label, only the first is kept.
local function objects_of(source, notes)
    local out, seen = {}, {}
    -- Adds one object or a list of objects to `out`. `where` is their location in the report, for messages.
    local function add(list, where)
        if type(list) ~= "table" then
            return notes:note(where, nil, "this is not an object of the report and was ignored")
        end
        for i, object in ipairs(is_object(list) and { list } or list) do
            if not is_object(object) then
                report.reject(where, nil, "download the report again", "object %d has no label", i)
            elseif seen[object.label] then
                notes:note(where, nil, "a second object with the label %s was ignored", report.quote(object.label))
            else
                out[#out + 1], seen[object.label] = object, true
            end
        end
    end
    if #source > 0 then
        add(source)
    else
        for key, list in pairs(source) do add(list, "member " .. report.quote(tostring(key))) end
    end
    -- Pad the numbers in each label with zeros, so that "A-2" sorts before "A-10".
    local function key(object) return object.label:gsub("%d+", function(n) return ("0"):rep(9 - #n) .. n end) end
    local keys = {}
    for _, object in ipairs(out) do keys[object] = key(object) end
    table.sort(out, function(a, b) return keys[a] < keys[b] end)
    return out
end

--- Returns a row's seats from left to right, following their links to neighbouring seats. It marks an aisle wherever
--- two consecutive seats are not linked.
local function arrange(seats)
    local by_label, out, done = {}, {}, {}
    for _, seat in ipairs(seats) do by_label[seat.id] = seat end -- `id` is the seat's label in seats.io.
    -- Appends `seat` and the chain of seats to its right, and marks an aisle after the chain. `seat` can be nil.
    local function follow(seat)
        while seat and not done[seat] do
            done[seat], out[#out + 1] = true, seat
            seat = seat.right and by_label[seat.right]
        end
        if #out > 0 then out[#out].aisle_after = true end
    end
    for _, seat in ipairs(seats) do -- Start at each seat that has no left neighbour.
        if not (seat.left and by_label[seat.left]) then follow(seat) end
    end
    -- Add the seats whose links form a circle, as at a round table. The loop above missed them, because each has a left
    -- neighbour.
    for _, seat in ipairs(seats) do follow(not done[seat] and seat or nil) end
    out[#out].aisle_after = nil -- The end of the row is not an aisle.
    return out
end

--- Converts a seats.io object to a seat. `parent` is the label of its row or table.
local function read_seat(object, parent)
    local labels = type(object.labels) == "table" and object.labels or {}
    local is_at_table = type(labels.parent) == "table" and labels.parent.type == "table"
    return {
        id = object.label, label = clean(object.label), number = text_of(labels.own),
        category = text_of(object.categoryLabel) ~= "" and text_of(object.categoryLabel) or "default",
        table = is_at_table and parent or nil,
        accessible = object.isAccessible == true or nil, companion = object.isCompanionSeat == true or nil,
        restricted = object.hasRestrictedView == true or nil,
        left = type(object.leftNeighbour) == "string" and object.leftNeighbour or nil,
        right = type(object.rightNeighbour) == "string" and object.rightNeighbour or nil,
    }
end

--- Returns the rows and areas of a seats.io chart report.
---@param source table
---@param notes PlanReport
---@return LabelRow[] rows
---@return table[] areas
function M.read(source, notes)
    -- `has_seats` is the set of the labels of all rows and dining tables that have seats.
    local rows, areas, row_by_key, non_seats, has_seats = {}, {}, {}, {}, {}
    for _, object in ipairs(objects_of(source, notes)) do
        local labels = type(object.labels) == "table" and object.labels or {}
        local kind = object.objectType or "seat"
        local parent = text_of(labels.parent) -- The label of the seat's row or dining table.
        local section = clean(text_of(labels.section) ~= "" and text_of(labels.section) or text_of(object.section))
        if kind == "seat" then
            notes:count(1)
            local key = section .. "\0" .. parent
            local row = row_by_key[key]
            if not row then
                row = { name = clean(parent), section = section, seats = {},
                    where = "object " .. report.quote(object.label) }
                row_by_key[key] = row
                rows[#rows + 1] = row
                has_seats[parent] = true
            end
            row.seats[#row.seats + 1] = read_seat(object, parent)
        else
            non_seats[#non_seats + 1] = { object = object, kind = kind }
        end
    end
    -- Skip a dining table if the file also lists its individual seats. It would otherwise be sold twice, as seats and
    -- as an area.
    for _, other in ipairs(non_seats) do
        local object = other.object
        local is_table_with_seats = other.kind == "table"
            and has_seats[text_of(type(object.labels) == "table" and object.labels.own)]
        if not is_table_with_seats then
            if other.kind == "generalAdmission" and not math.tointeger(object.capacity) then
                notes:note("object " .. report.quote(object.label), nil,
                    "the area has no capacity, so it has one place")
            end
            areas[#areas + 1] = { name = clean(object.label), capacity = math.tointeger(object.capacity) or 1,
                category = text_of(object.categoryLabel) ~= "" and text_of(object.categoryLabel) or "default" }
        end
    end
    local unlinked, unsectioned = 0, 0
    for _, row in ipairs(rows) do
        local linked = false -- Whether any seat names its left or right neighbour.
        for _, seat in ipairs(row.seats) do linked = linked or seat.left ~= nil or seat.right ~= nil end
        if linked then row.seats = arrange(row.seats) end
        for _, seat in ipairs(row.seats) do
            if seat.aisle_after then
                notes:note("object " .. report.quote(seat.id), nil,
                    "the next seat of the row is not its neighbour, so an aisle was assumed")
            end
        end
        if row.name == "" then notes:note(row.where, nil, "the seat has no row, so it was put in row 1") end
        unlinked = unlinked + (not linked and row.seats[2] and 1 or 0)
        unsectioned = unsectioned + (row.section == "" and 1 or 0)
        -- Remove the fields that are no longer needed.
        for _, seat in ipairs(row.seats) do seat.id, seat.left, seat.right, seat.number = nil, nil, nil, nil end
        row.name, row.section = row.name ~= "" and row.name or "1", row.section ~= "" and row.section or "main"
    end
    if unlinked > 0 then
        notes:note(nil, nil, "%d of %d rows name no neighbours, so their seats were ordered by label, without aisles",
            unlinked, #rows)
    end
    if unsectioned > 0 then
        notes:note(nil, nil, "%d of %d rows have no section, so they were put in the section main", unsectioned, #rows)
    end
    return rows, areas
end

return M
