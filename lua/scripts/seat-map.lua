--- Prints an event's seat map as plain text, for example for an email:
---     usher run lua/scripts/seat-map.lua EVENT [--categories]
--- `.` is free, `w` free and accessible, `h` held, `X` booked and `#` blocked. A gap is an aisle. With --categories, a
--- free seat shows the letter of its category.
local request = require("usher.script").arguments {
    summary = "Prints an event's seat map as plain text.",
    args = { { "event", "string", help = "the event's ID" } },
    options = { { "categories", "bool", help = "show the category of each free seat" } },
}
local event, by_category = request.event, request.categories
local map, message, code, hint = usher.seats { event, full = true }
if not map then return nil, message, code, hint end

local MARKS = { held = "h", booked = "X", blocked = "#" }
local letters, categories = {}, {}

--- Returns the letter that represents a category, assigning the next one on first use.
local function letter_of(category)
    if not letters[category] then
        categories[#categories + 1] = category
        letters[category] = string.char(string.byte("a") + (#categories - 1) % 26)
    end
    return letters[category]
end

--- Returns the character that represents a seat on the map.
local function mark_of(seat)
    if seat.status ~= "free" then return MARKS[seat.status] end
    if by_category then return letter_of(seat.category) end
    return seat.accessible and "w" or "."
end

--- Returns one row of the seat map as text, with a gap at each aisle.
local function draw(row)
    local marks = {}
    for _, seat in ipairs(row.seats) do
        marks[#marks + 1] = mark_of(seat)
        if seat.aisle_after then marks[#marks + 1] = " " end
    end
    return table.concat(marks, " ")
end

local drawn, widest, name_width = {}, 0, 0
for i, row in ipairs(map.rows or {}) do
    drawn[i] = draw(row)
    widest = math.max(widest, #drawn[i])
    name_width = math.max(name_width, #row.row)
end

--- Indents text so that it is centred on the widest row of the map.
local function centred(text) return (" "):rep((widest - #text) // 2) .. text end

local chart = usher.chart { (usher.event { event } or {}).chart } or {} -- Only an operator may read it.
print((" "):rep(name_width + 2) .. centred(chart.front == "screen" and "[ SCREEN ]" or "[ STAGE ]"))
local section
for i, row in ipairs(map.rows or {}) do
    if row.section ~= section then
        section = row.section
        print("\n" .. section)
    end
    print(("%-" .. name_width .. "s  %s"):format(row.row, centred(drawn[i])))
end
for _, area in ipairs(map.areas or {}) do
    print(("%s: %d of %d places free"):format(area.area, area.free, area.capacity))
end
local counts = map.counts
print(("\nfree %d, held %d, booked %d, blocked %d"):format(counts.free, counts.held, counts.booked, counts.blocked))
for _, category in ipairs(categories) do print(("%s  %s"):format(letters[category], category)) end
