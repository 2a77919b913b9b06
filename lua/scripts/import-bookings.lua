--- Imports another system's bookings from a CSV file or a workbook, with the buyers' details, the prices that were paid
--- and the dates of the sales. It checks all rows before it books. It can be run again, because the cluster remembers
--- what it has imported.
---
---     usher run lua/scripts/import-bookings.lua @bookings.csv --zone Europe/Berlin
local email = require "usher.email"
local script = require "usher.script"
local time = require "usher.time"

local FAILURES_SHOWN = 20
local CUSTOMER_BYTES_MAX = 128
local REQUIRED = { "event", "customer", "seats", "price", "booked_at" }
local OPTIONAL = { "status", "quantity", "currency", "method", "reference", "name", "first_name", "last_name", "email",
    "phone" }
local SYNONYMS = { status = { "order_status", "payment_status", "ticket_status" }, quantity = { "qty" },
    method = { "payment_method" }, name = { "full_name", "customer_name" }, last_name = { "surname" },
    email = { "e_mail", "email_address", "e_mail_address" }, phone = { "phone_number", "telephone", "mobile" } }

local request = script.arguments {
    summary = "Books the seats of each row. The optional columns are " .. table.concat(OPTIONAL, ", ") .. ".",
    args = { { "bookings", "file",
        help = "a list with the columns event, customer, seats (A1 A2), price (35.00) and booked_at" } },
    options = {
        { "zone", "string", default = "UTC", help = "the time zone of dates that have none" },
        { "date-order", "string", meta = "dmy|mdy|ymd", help = "how to read a date such as 01/05/2027" },
        { "columns", "string", meta = "NAME=COLUMN,...", help = "the file's own names, such as price=Total" },
        { "sheet", "string", help = "the sheet of a workbook" },
        { "valid", "string", meta = "STATUS,...", help = "further statuses of bookings to import" },
        { "skip", "string", meta = "STATUS,...", help = "further statuses of bookings to leave out" },
        { "ignore", "string", meta = "COLUMN,...", help = "columns that mention refunds, but do not matter" },
    },
}

--- Returns a function that tells whether a comma-separated list has a text, in any case.
local function member_of(list)
    list = "," .. (list or ""):lower():gsub("%s*,%s*", ",") .. ","
    return function(text) return list:find("," .. text:lower() .. ",", 1, true) ~= nil end
end

local rows, others = script.rows(request.bookings, REQUIRED,
    { optional = OPTIONAL, synonyms = SYNONYMS, columns = request.columns, sheet = request.sheet })
local date_order = request.date_order or script.date_order(rows, "booked_at")
local is_valid, is_skipped, is_ignored = member_of(request.valid), member_of(request.skip), member_of(request.ignore)
local events, seen, started = {}, {}, now()

--- Stops the import with a message about the current row.
local function reject(message, ...) error({ problem = message:format(...) }) end

local function must(value, message) return value or reject("%s", message) end

--- Returns whether a row was refunded or cancelled. Any other column that suggests so must be explained.
local function has_ended(row)
    if row.status and not is_valid(row.status) then
        if is_skipped(row.status) or script.status(row.status) == "ended" then return true end
        if not script.status(row.status) then
            reject("the status `%s` is unknown; name it in --valid or --skip", row.status)
        end
    end
    for _, name in ipairs(others) do
        local cell = not is_ignored(name) and row[name]
        local is_flag = cell and (name:find "refund" or name:find "cancel" or name:find "storn" or name:find "^void")
        local is_no = cell and is_flag and (not cell:find "[%a1-9]" or member_of "n,no,false,none,nein,non"(cell))
        if cell and (script.status(cell) == "ended" or is_flag and not is_no) then
            reject("the column `%s` says `%s`; use --columns status=%s, or --ignore %s", name, cell, name, name)
        end
    end
    return false
end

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
    local quantity = row.quantity and (math.tointeger(tonumber(row.quantity)) or 0)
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
    if row.currency and row.currency:upper() ~= event.currency then
        reject("the currency `%s` is not that of event %s", row.currency, event.event)
    end
    local price = must(script.amount(row.price, event.currency))
    if price < 0 then reject "the price is negative" end
    local has_zone = date:find "[%a%]]$" or date:find ":.*[+-]"
    local is_time, booked_at = pcall(time.ms, date, not has_zone and request.zone or nil)
    if not is_time then reject("`%s`: %s", row.booked_at, booked_at) end
    if booked_at > started then reject("`%s` is in the future", row.booked_at) end
    if row.email and not email.is_valid(row.email) then reject("`%s` is not an email address", row.email) end
    local name = row.name or row.first_name and row.last_name and row.first_name .. " " .. row.last_name
    local options = { "--price", price, "--booked-at", booked_at }
    for option, value in pairs { method = row.method and row.method:lower():gsub("[%s/]+", "-"), email = row.email,
        reference = row.reference, name = name or row.first_name or row.last_name, phone = row.phone } do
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
    local date, seats = must(script.iso_date(row.booked_at, date_order)), seats_of(row, event)
    local minute = date:sub(1, 16):gsub("T", " ") -- A spreadsheet drops the seconds when it saves the file.
    local words = { "--", row.event, row.customer, minute, table.unpack(seats) }
    local identity = table.concat({ row.event, row.customer, minute, labels_of(seats) }, " ")
    seen[identity] = (seen[identity] or 0) + 1
    local ended = has_ended(row)
    local command = { "usher:import-booking", "--nth", seen[identity], ended = ended,
        table.unpack(ended and { "--lookup" } or options_of(row, event, date)) }
    return table.move(words, 1, #words, #command + 1, command)
end

for number, row in ipairs(rows) do
    local ok, command = pcall(command_of, row)
    if not ok and type(command) == "table" and command.problem then
        return nil, ("data row %d: %s; nothing was imported"):format(number, command.problem), "BADARG"
    end
    rows[number] = ok and command or error(command, 0)
end

local imported, existing, ended, problems = 0, 0, 0, {}
script.batch(rows, function(number, booking, message, code)
    if not booking then
        problems[#problems + 1] = ("data row %d: %s %s"):format(number, code, message)
    elseif rows[number].ended and booking.status == "booked" then
        problems[#problems + 1] = ("data row %d is refunded or cancelled, but was imported before; run `cancel %s`")
            :format(number, booking.order)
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
if others[1] then print("columns that were not imported: " .. table.concat(others, ", ")) end
if ended > 0 then print(("refunded or cancelled, and left out: %d"):format(ended)) end
print(("bookings imported: %d, already there: %d, rejected: %d"):format(imported, existing, #problems))
if problems[1] then exit(1) end
