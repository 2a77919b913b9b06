--- Writes a sales report to files/report-DATE.csv on the leader every night at HOUR. The command `report` produces the
--- report on demand. To enable this script, list it in the profile:
---     scripts = { "lua/hooks/nightly-report.lua" }
--- To also send the report over HTTP, allow the host under `outgoing` in the profile and store the URL:
---     set report/url https://reports.example/usher
--- With thousands of events, limit it to those that start within some days before or after now:
---     set report/days 7
local cell = require("usher.csv").cell
local money = require "usher.money"

local time = require "usher.time"

local HOUR = 2 -- The report's hour, in UTC. For local time, pass a zone such as "Europe/Helsinki" to time.date below.
local DAY_MS = 86400000

local COLUMNS = { "event", "status", "free", "held", "booked", "blocked", "orders", "revenue", "currency",
    "revenue_decimal" }

--- Returns the number of booked orders for an event, their revenue in minor units, and the currency. The revenue
--- includes orders that are not paid yet. The command `takings` reports the money that was received.
local function sales(event)
    local orders, revenue, currency = 0, 0, nil
    for order in usher.each("orders", { event = event, status = "booked", linearizable = true }) do
        orders = orders + 1
        currency = order.currency or currency
        for _, line in ipairs(order.lines) do
            if line.event == event then revenue = revenue + line.total end
        end
    end
    return orders, revenue, currency
end

--- Returns the value of a key in the key-value store, or nil if the key does not exist.
local function stored_value(key)
    local response, message, code = usher.get(key)
    if not response and code ~= "NOTFOUND" then error(message, 0) end
    return response and response.value
end

--- Returns the options of `events` that select the report's events.
local function selection()
    local days = stored_value "report/days"
    if not days then return { linearizable = true } end
    days = math.tointeger(tonumber(days)) or 0
    if days < 1 or days > 10000 then error("the key report/days must be a whole number from 1 to 10000", 0) end
    return { from = now() - days * DAY_MS, to = now() + days * DAY_MS, linearizable = true }
end

--- Returns one row per event, with its seat counts, orders and revenue.
local function report()
    local rows = json.list()
    for event in usher.each("events", selection()) do
        local orders, revenue, currency = sales(event.event)
        local counts = event.counts
        rows[#rows + 1] = { event = event.event, status = event.status, free = counts.free, held = counts.held,
            booked = counts.booked, blocked = counts.blocked, orders = orders, revenue = revenue, currency = currency,
            revenue_decimal = money.decimal(revenue, currency) }
    end
    return rows
end

--- Formats the report's rows as CSV with a header line.
local function csv(rows)
    local lines = { table.concat(COLUMNS, ",") }
    for _, row in ipairs(rows) do
        local cells = {}
        for i, column in ipairs(COLUMNS) do cells[i] = cell(row[column]) end
        lines[#lines + 1] = table.concat(cells, ",")
    end
    return table.concat(lines, "\n") .. "\n"
end

--- Appends the current report to the file report-DAY.csv.
local function write(day)
    local file = ("report-%s.csv"):format(day)
    local done, message, code = append(file, csv(report()))
    if not done then return nil, message, code end
    return { file = file }
end

--- Posts the current report as CSV to the URL that is stored under the key report/url.
local function send(day)
    local url = stored_value "report/url"
    if not url then
        return nil, "the key report/url is not set", "NOTFOUND", "set report/url https://reports.example/usher"
    end
    local response, message, code, hint = http { url = url, body = csv(report()),
        headers = { ["Content-Type"] = "text/csv; charset=utf-8", ["X-Report-Day"] = day } }
    if not response then return nil, message, code, hint end
    if response.status // 100 ~= 2 then
        return nil, ("%s responded with status %d"):format(url, response.status), "NOTREADY"
    end
    return { sent = url }
end

local written -- The date of the last report that was written to a file. A failed write is retried a minute later.
every("1m", function()
    local today = time.date(now())
    if today.hour ~= HOUR then return end
    if written ~= today.date then
        assert(write(today.date))
        written = today.date
    end
    -- The replicated key report/sent holds the date of the last report sent, so a new leader does not resend it.
    if stored_value "report/url" and stored_value "report/sent" ~= today.date then
        assert(send(today.date))
        assert(usher.set("report/sent", today.date))
    end
end, { where = "leader" })

return command {
    name = "report", kind = "node", group = "scripts", access = "operator",
    summary = "Report the sales of each event", example = "report --write",
    args = {}, options = {
        { "write", "bool", help = "also append it to files/report-DATE.csv" },
        { "send", "bool", help = "also send it to the URL in the key report/url" },
    },
    run = function(_, req)
        local day = time.date(now()).date
        if req.write then
            local done, message, code = write(day)
            if not done then return nil, message, code end
        end
        if req.send then
            local done, message, code, hint = send(day)
            if not done then return nil, message, code, hint end
        end
        return report(), { columns = COLUMNS }
    end,
}
