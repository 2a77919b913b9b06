--- Imports another system's bookings from a CSV file or a workbook, with the buyers' details, the prices that were paid
--- and the dates of the sales. It checks all rows before it books. It can be run again, because the cluster remembers
--- what it has imported.
---
---     usher run lua/scripts/import-bookings.lua @bookings.csv --zone Europe/Berlin
local script = require "usher.script"
local tables = require "usher.tables"
local time = require "usher.time"

script.repeatable()

local FAILURES_SHOWN = 20
local CUSTOMER_BYTES_MAX = 128
local FIELDS = {
    { "event", required = true }, { "customer", required = true }, { "seats", required = true },
    { "price", required = true }, { "booked_at", required = true }, { "status" }, { "quantity" }, { "currency" },
    { "method" }, { "reference" }, { "name" }, { "first_name" }, { "last_name" }, { "email" }, { "phone" },
}

local request = script.arguments {
    summary = "Books the seats of each row. Optional columns are status, quantity, currency, method, reference, "
        .. "name, first_name, last_name, email and phone.",
    args = { { "bookings", "file",
        help = "a list with the columns event, customer, seats (A1 A2), price (35.00) and booked_at" } },
    options = {
        { "zone", "string", default = "UTC", help = "the time zone of dates that have none" },
        { "date-order", "string", meta = "dmy|mdy|ymd", help = "how to read a date such as 01/05/2027" },
        { "columns", "string", meta = "NAME=COLUMN,...", help = "the file's own names, such as price=Total" },
        { "sheet", "string", help = "the sheet of a workbook" },
        { "valid", "string", meta = "STATUS,...", help = "further statuses of bookings to import" },
        { "skip", "string", meta = "STATUS,...", help = "further statuses of bookings to leave out" },
        { "ignore", "string", meta = "COLUMN,...", help = "columns that do not matter" },
        { "decimal", "string", meta = "point|comma", help = "the decimal mark in an amount such as 1.200" },
        { "encoding", "string", meta = "NAME", help = "the code page, such as windows-1250" },
        { "header", "int", meta = "LINE", help = "the line with the headings, or 0 if there is none" },
    },
}

local function items_of(list) return (list or ""):gmatch "%s*([^,]*[^,%s])" end

local choices = { columns = {}, ignore = {}, values = { status = {} }, date_order = request.date_order,
    decimal = request.decimal, encoding = request.encoding, sheet = request.sheet, header = request.header }
for item in items_of(request.columns) do
    local field, column = item:match "^(.-)%s*=%s*(.+)$"
    if not field then return nil, ("--columns: `%s` lacks ="):format(item), "BADARG", "write it like price=Total" end
    choices.columns[field:lower():gsub("[ -]", "_")] = column
end
for column in items_of(request.ignore) do table.insert(choices.ignore, column) end
for cell in items_of(request.skip) do choices.values.status[cell] = "ended" end
for cell in items_of(request.valid) do choices.values.status[cell] = "valid" end

local reading, rows = tables.read(request.bookings, { fields = FIELDS, lax = true }, choices)
if not rows then
    local lines = {}
    for i, question in ipairs(reading.questions) do
        local hint = question.about == "value" and "name it in --valid or --skip" or question.hint
        lines[i] = question.message .. "; " .. hint:gsub("%-%-column ", "--columns "):gsub(", or %-%-set .*", "")
    end
    local problem = reading.problems[1]
    lines[1] = lines[1] or ("line %d: %s"):format(problem.line, problem.message)
    return nil, table.concat(lines, "; ") .. "; nothing was imported", "BADARG"
end

local events, seen, started = {}, {}, now()

--- Stops the import with a message about the current row.
local function reject(message, ...) error({ problem = message:format(...) }) end

local function must(value, message) return value or reject("%s", message) end

local known_places = {}

local function is_place(event, word)
    local key = event.event .. " " .. word
    if known_places[key] == nil then
        local _, _, code = usher.call("usher:import-booking", "--lookup", "--", event.event, "anyone", "any", word)
        known_places[key] = code ~= "NOTFOUND"
    end
    return known_places[key]
end

--- Returns the area that a text such as `General Admission` names. An area's own name cannot have spaces.
local function area_named(event, text)
    local function plain(name) return (name:lower():gsub("[%s_-]", "")) end
    local names, matches = {}, {}
    for i, area in ipairs(event.areas) do
        names[i] = area.area
        if plain(area.area) == plain(text) then matches[#matches + 1] = area.area end
    end
    if #matches == 1 then return matches[1] end
    reject("event %s has no seat or area `%s`; write seats like `A1 A2`%s", event.event, text,
        names[1] and ", or one of the areas " .. table.concat(names, ", ") or "")
end

--- Returns a cell as a list of places. It is a single name if it has a word that is neither numbered nor a place.
local function places_of(event, cell)
    if not cell:find "%s" then return cell end
    for word in cell:gmatch "[^%s,;]+" do
        if not word:find "%d" and not is_place(event, word) then return area_named(event, cell) end
    end
    return cell
end

--- Returns a row's seats as arguments. A `quantity` multiplies one area, and must match any other list of seats.
local function seats_of(row, event)
    local seats, count = {}, 0
    for seat in places_of(event, row.seats):gmatch "[^%s,;]+" do
        local first, last = seat:match "(%d+)%.%.%D*(%d+)"
        seats[#seats + 1] = seat
        local in_range = first and math.abs(tonumber(last) - tonumber(first)) + 1
        count = count + (in_range or tonumber(seat:match "%*(%d+)" or 1))
    end
    local quantity = row.quantity
    if not quantity or quantity == count then return seats end
    if count ~= 1 or quantity < 1 then reject("the quantity `%s` does not match `%s`", row.quantity, row.seats) end
    return { (seats[1]:gsub("^([^=*]*)[^=]*", "%1*" .. quantity, 1)) }
end

--- Returns seats as `import-booking` compares them: in any order, and without counts and ticket types.
local function labels_of(seats)
    local labels = {}
    for i, seat in ipairs(seats) do labels[i] = seat:lower():match "^[^*=]*" end
    table.sort(labels)
    return table.concat(labels, " ")
end

--- Returns the options of `import-booking` for a row that is to be booked at `date`.
local function options_of(row, event, date)
    if row.currency and row.currency ~= event.currency then
        reject("the currency `%s` is not that of event %s", row.currency, event.event)
    end
    local price = must(tables.amount(row.price, event.currency))
    if price < 0 then reject "the price is negative" end
    local has_zone = date:find "[%a%]]$" or date:find ":.*[+-]"
    local is_time, booked_at = pcall(time.ms, date, not has_zone and request.zone or nil)
    if not is_time then reject("`%s`: %s", row.booked_at, booked_at) end
    if booked_at > started then reject("`%s` is in the future", row.booked_at) end
    local name = row.name or row.first_name and row.last_name and row.first_name .. " " .. row.last_name
    local method = row.method and row.method:lower():gsub("[%s/()]+", "-"):gsub("%-$", "")
    if method == "comp" then price, method = 0, nil end -- The file has the face value of a free ticket.
    local options = { "--price", price, "--booked-at", booked_at }
    for option, value in pairs { method = method, email = row.email, reference = row.reference,
        name = name or row.first_name or row.last_name, phone = row.phone } do
        options[#options + 1] = ("--%s=%s"):format(option, value)
    end
    return options
end

--- Returns the `import-booking` command for a row. For a row that has ended, it only looks for an earlier import.
local function command_of(row)
    local event = events[row.event] or must(usher.call("event", "--", row.event))
    events[row.event] = event
    if #row.customer > CUSTOMER_BYTES_MAX or not row.customer:find "^[^-%s%c:*=/,][^%s%c:*=/,]*$" then
        reject("`%s` is not a customer ID; use 1 to %d bytes without spaces, `: * = / ,` or a leading `-`",
            row.customer, CUSTOMER_BYTES_MAX)
    end
    local date, seats = row.booked_at, seats_of(row, event)
    local minute = date:sub(1, 16):gsub("T", " ") -- A spreadsheet drops the seconds when it saves the file.
    local words = { "--", row.event, row.customer, minute, table.unpack(seats) }
    local identity = table.concat({ row.event, row.customer, minute, labels_of(seats) }, " ")
    seen[identity] = (seen[identity] or 0) + 1
    local ended = (row.status or "valid") ~= "valid"
    local command = { "usher:import-booking", "--nth", seen[identity], ended = ended, line = row.line,
        table.unpack(ended and { "--lookup" } or options_of(row, event, date)) }
    return table.move(words, 1, #words, #command + 1, command)
end

for number, row in ipairs(rows) do
    local ok, command = pcall(command_of, row)
    if not ok and type(command) == "table" and command.problem then
        return nil, ("line %d: %s; nothing was imported"):format(row.line, command.problem), "BADARG"
    end
    rows[number] = ok and command or error(command, 0)
end

local imported, existing, ended, problems = 0, 0, 0, {}
script.batch(rows, function(number, booking, message, code)
    if not booking then
        problems[#problems + 1] = ("line %d: %s %s"):format(rows[number].line, code, message)
    elseif rows[number].ended and booking.status == "booked" then
        problems[#problems + 1] = ("line %d is refunded or cancelled, but was imported before; run `cancel %s`")
            :format(rows[number].line, booking.order)
    elseif rows[number].ended then
        ended = ended + 1
    elseif booking.already then
        existing = existing + 1
    else
        imported = imported + 1
    end
    script.progress(number, #rows, "bookings")
end)
for i = 1, math.min(#problems, FAILURES_SHOWN) do print(problems[i]) end
local others = {}
for _, column in ipairs(reading.columns) do
    others[#others + 1] = not column.field and column.examples[1] and column.word or nil
end
for _, part in ipairs(reading.left_out) do
    if part.reason == "total" or part.reason == "footer" then print(("not data: line %d"):format(part.line)) end
end
if others[1] then print("columns that were not imported: " .. table.concat(others, ", ")) end
if ended > 0 then print(("refunded, cancelled or unpaid, and left out: %d"):format(ended)) end
print(("bookings imported: %d, already there: %d, rejected: %d"):format(imported, existing, #problems))
if problems[1] then exit(1) end
