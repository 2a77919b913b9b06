--- Cancels the booked orders of guests who did not arrive, so that the box office can sell their seats:
---     usher run lua/scripts/release-no-shows.lua EVENT [@arrived.csv] [--sure]
--- An order is kept whole if any of its tickets was checked in, or if the file lists the order as arrived.
--- The list has one of two forms:
---   - One order at the start of each line. Anything after a space, comma or semicolon is ignored.
---   - CSV with a column `order`, such as the staff page's door list. If it also has a column `admitted`, only the
---     rows with a number above 0 or a "yes" there have arrived.
--- If the script does not understand a line, or if nobody arrived at all, it cancels nothing unless --sure is given.
local script = require "usher.script"
script.repeatable()

local request = script.arguments {
    summary = "Cancels the booked orders of guests who did not arrive.",
    args = {
        { "event", "string", help = "the event's ID" },
        { "arrived", "string", optional = true, meta = "@arrived.csv", help = "further orders that have arrived" },
    },
    options = { { "sure", "bool", help = "cancel even if a line is not understood, or if nobody has arrived" } },
}
local event, list = request.event, request.arrived

-- ---- Reading the list

local HEADER_ROWS_MAX = 30 -- The CSV header is sought in this many rows, because titles may precede it.
local COLUMNS = { order = "order", orderid = "order", admitted = "admitted", checkedin = "admitted",
    arrived = "admitted" }
local MARKS = { [""] = false, ["-"] = false, no = false, n = false, ["false"] = false,
    yes = true, y = true, x = true, ["true"] = true }

--- Removes surrounding spaces, including non-breaking ones.
local function trim(text)
    text = text:gsub("\u{a0}", " ")
    return text:match "^.*%S" and text:match("^.*%S", (text:find "%S")) or "" -- From the first non-space to the last.
end

--- Reads the quoted cell that starts at `at`. Returns its text and the next position, or nil if it is not closed.
local function read_quoted(text, at)
    local from = at + 1
    while true do
        local quote = text:find('"', from, true)
        if not quote then return nil end
        if text:sub(quote + 1, quote + 1) ~= '"' then return text:sub(at + 1, quote - 1), quote + 1 end
        from = quote + 2
    end
end

--- Splits CSV text into at most `most` rows. Each row is a list of cells. `row.text` is the row's raw text up to
--- the first line break. `row.damaged` is true if the row seems to have a stray quote.
local function read_rows(text, separator, most)
    local rows, at = {}, 1
    while at <= #text and #rows < most do
        local row = { text = text:match("^[^\n]*", at) }
        repeat
            local start = text:match('^ *()"', at) -- The position of the cell's opening quote, if any.
            local quoted, after -- The text between the quotes, and the position after the closing quote.
            if start then quoted, after = read_quoted(text, start) end
            -- If a multi-line cell has text after its closing quote, a stray quote has probably merged several rows.
            if after and quoted and quoted:find "\n" then
                local following = text:match("^ *(.?)", after)
                if following ~= "" and following ~= "\n" and following ~= separator then row.damaged = true end
            end
            local rest, stop, next_at = text:match("^([^\n" .. separator .. "]*)(.?)()", after or at)
            row[#row + 1], at = trim((quoted or "") .. rest), next_at
        until stop ~= separator
        rows[#rows + 1] = row
    end
    return rows
end

--- If a CSV row is a header with an order column, returns the positions of the columns in COLUMNS. Otherwise nil.
local function header_columns(row)
    local columns = {}
    for i, cell in ipairs(row) do
        local name = COLUMNS[cell:lower():gsub("[%s_%-]", "")]
        if name then columns[name] = columns[name] or i end
    end
    return columns.order and columns or nil
end

--- Finds the header of CSV text. Returns the separator, the header's row number and the column positions, or nil.
local function find_header(text)
    for separator in (",;\t|"):gmatch "." do
        for i, row in ipairs(read_rows(text, separator, HEADER_ROWS_MAX)) do
            local columns = header_columns(row)
            if columns then return separator, i, columns end
        end
    end
end

--- Returns whether a cell of the `admitted` column means that a ticket was checked in, or nil if it is unclear.
local function has_arrived(cell)
    if not cell then return nil end
    if cell:find "^%d[%d.,]*$" then return cell:find "[1-9]" ~= nil end
    return MARKS[cell:lower()]
end

--- Returns the first word of a line, without any opening quote, or nil if there is none.
local function first_word(line) return trim(line):match '^"?([^%s,;"]+)' end

--- Parses the list of arrivals into one entry per row. Rows above a CSV header get `title`, but can still name orders.
---@return { order: string?, arrived: boolean?, title: boolean?, text: string }[]
local function read_list(text)
    local entries = {}
    local separator, header_row, columns = find_header(text)
    if not separator then
        for line in text:gmatch "[^\n]+" do
            if line:find '[^%s,;"]' then
                entries[#entries + 1] = { order = first_word(line), arrived = true, text = line }
            end
        end
        return entries
    end
    for i, row in ipairs(read_rows(text, separator, math.huge)) do
        if i < header_row then
            entries[#entries + 1] = { order = first_word(row.text), arrived = true, title = true, text = row.text }
        elseif table.concat(row) ~= "" and not header_columns(row) then -- Skip empty rows and header rows.
            entries[#entries + 1] = { order = not row.damaged and row[columns.order] or nil, text = row.text,
                arrived = not columns.admitted or has_arrived(row[columns.admitted]) }
        end
    end
    return entries
end

-- ---- Deciding who arrived

local orders, is_booked, arrived = {}, {}, {}
for order in usher.each("orders", { event = event, status = "booked", linearizable = true }) do
    orders[#orders + 1], is_booked[order.id] = order, true
end
for admission in usher.each("admissions", { event = event, linearizable = true }) do
    arrived[admission.order] = true
end

--- Returns the ID of the order that `word` names, or nil if there is none. It also finds cancelled orders and orders
--- for other events, so that the script does not report them as mistakes in the input file.
local function find_order(word)
    if not word or word == "" then return nil end
    if is_booked[word] then return word end
    local found, message, code = usher.order { order = word }
    if not found and code ~= "NOTFOUND" and code ~= "BADARG" then error(code .. " " .. message, 0) end
    return found and found.id
end

local unclear, rows, listed = {}, 0, 0
for _, entry in ipairs(read_list(((list or ""):gsub("\r\n?", "\n")))) do
    local id = find_order(entry.order)
    if id or not entry.title then rows = rows + 1 end
    if id and entry.arrived then
        arrived[id], listed = true, listed + 1
    elseif not entry.title and (not id or entry.arrived == nil) then
        unclear[#unclear + 1] = entry.text
    end
end

local no_shows = {}
for _, order in ipairs(orders) do
    if not arrived[order.id] then no_shows[#no_shows + 1] = order end
end
local came = #orders - #no_shows

if #unclear > 0 then
    print(("%d of %d lines are not understood:"):format(#unclear, rows))
    for i = 1, math.min(#unclear, 10) do print("    " .. unclear[i]) end
    if #unclear > 10 then print("    ...") end
end
if not request.sure and #no_shows > 0 then
    local doubt = #unclear > 0 and "those lines may be guests who arrived"
        or list and rows == 0 and "the list is empty"
        or came == 0 and ("nobody is known to have arrived at event %s"):format(event)
    if doubt then return nil, doubt .. ", so nothing was cancelled", "CONFLICT", "correct the list, or add --sure" end
end

-- ---- Cancelling

--- Returns the `cancel` arguments for the order's seats at this event, and the number of tickets at this event. If all
--- of the order's seats are at this event, there is no list, so that `cancel` ends the whole order.
local function places_here(order)
    local places, people = json.list(), 0
    for _, place in ipairs(order.seats) do
        if place.event == event then
            local word = ("%s:%s"):format(event, place.label)
            if place.area then word = ("%s*%d"):format(word, place.count) end
            if place.type then word = word .. "=" .. place.type end
            places[#places + 1], people = word, people + place.count
        end
    end
    return #places < #order.seats and places or nil, people
end

--- Cancels the seats, unless the guest was checked in while the script was running.
---@return table|false|nil order The changed order, or false if the guest has arrived, or nil on an error.
---@return string? message
---@return string? code
local function cancel(order, places)
    local admissions, message, code = usher.admissions { event = event, order = order.id, linearizable = true }
    if not admissions then return nil, message, code end
    if admissions[1].admitted > 0 then return false end
    return usher.cancel { order = order.id, seats = places or false }
end

local released, seats, failed = 0, 0, 0
for _, order in ipairs(no_shows) do
    local places, people = places_here(order)
    local done, message, code = cancel(order, places)
    if done then
        released, seats = released + 1, seats + people
    elseif done == false then
        came = came + 1
    else
        failed = failed + 1
        print(("%s: %s %s"):format(order.id, code, message))
    end
end

print(("%d orders arrived (%d on the list), %d were released, %d seats are free again")
    :format(came, listed, released, seats))
exit(failed > 0 and 1 or 0)
