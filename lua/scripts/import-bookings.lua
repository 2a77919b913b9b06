--- Imports another system's bookings from a CSV file, with the prices that were paid and the dates of the sales. It
--- checks the customers, prices and dates of all rows before it books. It can be run again, because a customer's
--- booking of the same seats is not repeated.
---
---     usher run lua/scripts/import-bookings.lua @bookings.csv --zone Europe/Berlin
local money = require "usher.money"
local script = require "usher.script"

local FAILURES_SHOWN = 20
local CUSTOMER_BYTES_MAX = 128

local request = script.arguments {
    summary = "Books the seats of each row. The columns method and reference are optional.",
    args = { { "bookings", "file",
        help = "a CSV file with the columns event, customer, seats (A1 A2), price (35.00) and booked_at" } },
    options = {
        { "zone", "string", default = "UTC", help = "the time zone of dates that have none" },
        { "date-order", "string", meta = "dmy|mdy", help = "how to read a date such as 01/05/2027" },
    },
}

local events, started = {}, now()

--- Returns the `book` command for one row of the input file, or nil and an error message.
local function command_of(row)
    local event, problem = events[row.event], nil
    if not event then event, problem = usher.call("event", "--", row.event) end
    if not event then return nil, problem end
    events[row.event] = event
    if #row.customer > CUSTOMER_BYTES_MAX or not row.customer:find "^[^-%s%c:*=/,][^%s%c:*=/,]*$" then
        return nil, ("`%s` is not a customer ID; use 1 to %d bytes without spaces, `: * = / ,` or a leading `-`")
            :format(row.customer, CUSTOMER_BYTES_MAX)
    end
    local price, price_problem = money.parse(row.price, event.currency)
    if not price or price < 0 then return nil, price_problem or "the price is negative" end
    local date_text, date_problem = script.iso_date(row.booked_at, request.date_order)
    if not date_text then return nil, date_problem end
    local is_time, booked_at = pcall(time, date_text, request.zone)
    if not is_time then return nil, ("`%s`: %s"):format(row.booked_at, booked_at) end
    if booked_at > started then return nil, ("`%s` is in the future"):format(row.booked_at) end
    local command = { "book", "--set-price", price, "--booked-at", booked_at }
    if row.method then command[6], command[7] = "--method", row.method:lower() end
    if row.reference then table.move({ "--reference", row.reference }, 1, 2, #command + 1, command) end
    local last = #command
    command[last + 1], command[last + 2], command[last + 3] = "--", row.event, row.customer
    for seat in row.seats:gmatch "[^%s,;]+" do command[#command + 1] = seat end
    return command
end

local commands = script.rows(request.bookings, { "event", "customer", "seats", "price", "booked_at" })
for number, row in ipairs(commands) do
    local command, problem = command_of(row)
    if not command then return nil, ("data row %d: %s; nothing was imported"):format(number, problem), "BADARG" end
    commands[number] = command
end

local existing = 0
local failures = script.batch(commands, function(number, order)
    if order and order.already then existing = existing + 1 end
    script.progress(number, #commands, "bookings")
end)
for i = 1, math.min(#failures, FAILURES_SHOWN) do
    print(("data row %d: %s %s"):format(failures[i].position, failures[i].code, failures[i].message))
end
print(("bookings imported: %d, already there: %d, rejected: %d")
    :format(#commands - existing - #failures, existing, #failures))
if #failures > 0 then exit(1) end
