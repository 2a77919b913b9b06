--- Measures searches, reports and a scan of all orders on one node while its store grows, and how searches and reports
--- affect concurrent bookings. All orders are booked today, so a day's or a month's report covers every one of them.
--- Each order has a fee and two taxes.
---
---     ./dev bench queries [ORDERS]
---
--- ORDERS is 1,000,000 by default. Searches and reports are measured at a tenth of that and at the end. The scan is
--- measured at three quarters of each of those sizes.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local json = require "cjson"
local socket = require "socket"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local ORDERS = math.tointeger(tonumber(arg[1] or 1000000)) or error "usage: ./dev bench queries [ORDERS]"
local ROWS, ROW_SEATS, BATCH = 200, 100, 1000
local EVENT_SEATS = ROWS * ROW_SEATS
local FIRST_NAMES = { "Ann", "Inés", "Jörg", "Seán", "Łucja", "Mohammed", "Yuki", "Olivia", "Pierre", "Chidi", "Noah" }
local SYLLABLES = { "ber", "mü", "son", "ka", "li", "gar", "o'", "ten", "vic", "ro", "man", "de", "sch", "an", "ez",
    "ol", "win" }
local METHODS = { "cash", "card", "transfer" }

local function surname(n)
    local parts = {}
    for i = 1, 4 do parts[i], n = SYLLABLES[n % #SYLLABLES + 1], n // #SYLLABLES end
    return table.concat(parts)
end

local function phone(n) return ("+49 30 %08d"):format(n * 7919 % 100000000) end

--- Returns the request that books order n, counted from 0, as a JSON array.
local function booking(n)
    local metadata = ([[{\"name\":\"%s %s\",\"email\":\"buyer%d@example.org\",\"phone\":\"%s\"}]])
        :format(FIRST_NAMES[n % #FIRST_NAMES + 1], surname(n), n, phone(n))
    return ('["book","e%d","customer-%d","R%d-%d","--method","%s","--metadata","%s"]'):format(n // EVENT_SEATS, n,
        n % EVENT_SEATS // ROW_SEATS + 1, n % ROW_SEATS + 1, METHODS[n % #METHODS + 1], metadata)
end

local c = cluster.new { n = 1 }
local client = assert(c:connect(1, 60))
local filled, others = 0, 0 -- The orders that fill() has booked, and those of the concurrent load.

--- Reads responses up to that of a PING. It does not decode them, which would take longer than the bookings.
local function skip_responses()
    local tail = ""
    repeat
        client.buffer = tail
        assert(client:fill(process.now() + 60))
        assert(not client.buffer:find("\r\n-", 1, true), client.buffer:match "\r\n%-[^\r]*")
        tail = client.buffer:sub(-7)
    until tail == "+PONG\r\n"
    client.buffer = ""
end

--- Books orders until the store has `total`.
local function fill(total)
    while filled + others < total do
        if filled % EVENT_SEATS == 0 then
            c:must(1, "add-event", "e" .. filled // EVENT_SEATS, "hall", "--currency", "EUR")
        end
        local batch = {}
        for i = 1, math.min(BATCH, total - filled - others, EVENT_SEATS - filled % EVENT_SEATS) do
            batch[i] = booking(filled + i - 1)
        end
        assert(client:send("BATCH", table.unpack(batch)) and client:send "PING")
        skip_responses()
        filled = filled + #batch
    end
end

local function milliseconds(words)
    local started = process.now()
    assert(client:call(table.unpack(words)))
    return (process.now() - started) * 1000
end

local function report(figure, values)
    values.figure, values.orders = figure, filled + others
    print(json.encode(values))
end

local function round(number) return math.floor(number * 100 + 0.5) / 100 end

local MONTH_AGO = os.date("!%Y-%m-%d", os.time() - 30 * 86400)
local QUERIES = {
    { "search by name", "search", "ines " .. surname(12) }, { "search by email", "search", "buyer77@example.org" },
    { "search by phone", "search", phone(77) }, { "search by seat", "search", "R7-7" },
    { "search for a common word", "search", "example" }, { "search without a match", "search", "xyz" },
    { "takings of the day", "takings" }, { "sales of the day", "sales" },
    { "tax of the month", "tax", "--from", MONTH_AGO }, { "liabilities", "liabilities" },
    { "page of the journal", "journal" },
}

--- Runs two seconds of bookings and returns their statistics. Meanwhile it calls `step` ten times per second.
local function load(step)
    local bench = process.start({ cluster.usher, "bench", "--at", c:addresses(), "--clients", "4", "--seconds", "2",
        "--requests", tostring(ORDERS // 25), "-w", "json", "--keep" }, { out = c.dir .. "/load-" .. others })
    local steps = 0
    while not bench:ended() do
        steps = steps + 1
        step(steps)
        socket.sleep(0.1)
    end
    local result = json.decode(bench:output():match "%b{}" or error(bench:output()))
    others = others + math.tointeger(result.requests)
    return { per_second = result.per_second, p50_us = result.p50_us, p99_us = result.p99_us }
end

local function measure_queries()
    -- The fill books far faster than the node indexes in the background, so the first queries do the remaining work.
    report("takings right after the fill", { ms = round(milliseconds { "takings" }) })
    report("search right after the fill", { ms = round(milliseconds { "search", "xyz" }) })
    socket.sleep(1)
    for _, query in ipairs(QUERIES) do
        local times = {}
        for i = 1, 9 do times[i] = milliseconds { table.unpack(query, 2) } end
        table.sort(times)
        report(query[1], { median_ms = round(times[5]), max_ms = round(times[9]) })
    end
    report("bookings alone", load(function() end))
    local slowest = 0
    local loaded = load(function(step)
        slowest = math.max(slowest, milliseconds { table.unpack(QUERIES[step % #QUERIES + 1], 2) })
    end)
    loaded.slowest_query_ms = round(slowest)
    report("bookings during 10 queries per second", loaded)
    slowest = 0
    loaded = load(function() slowest = math.max(slowest, milliseconds { "tax", "--from", MONTH_AGO }) end)
    loaded.slowest_query_ms = round(slowest)
    report("bookings during 10 tax reports per second", loaded)
end

--- Iterates over all orders with usher.each, and returns the milliseconds that it took.
local function time_scan()
    cluster.write(c.dir .. "/scan.lua", [[
        local started, count = now(), 0
        for _ in usher.each("orders", {}) do count = count + 1 end
        print(count, now() - started)]])
    local status, out, err = process.run({ cluster.usher, "--at", c:addresses(), "run", c.dir .. "/scan.lua" },
        { seconds = 120 })
    assert(status == 0, err)
    local count, ms = out:match "(%d+)%s+(%d+)"
    assert(tonumber(count) == filled + others, out)
    return tonumber(ms)
end

--- Reports three scans, and returns their median time in milliseconds.
local function measure_scan()
    local times = { time_scan(), time_scan(), time_scan() }
    table.sort(times)
    report("scan of all orders", { min_ms = times[1], median_ms = times[2], max_ms = times[3] })
    return times[2]
end

local ok, problem = pcall(function()
    local rows, scans = {}, {}
    for i = 1, ROWS do rows[i] = { row = ("R%d-"):format(i), seats = ROW_SEATS, category = "c" .. i % 4 } end
    cluster.write(c.dir .. "/policy.lua", [[return policy { name = "priced",
        price = require("usher.rules").price_zones { default = 2500 },
        charges = { { text = "Fee", per = "ticket", price = 150 }, { text = "VAT", percent = 7, included = true },
            { text = "City tax", percent = 2, tax = true } } }]])
    assert(c:run("policy", "deploy", c.dir .. "/policy.lua") == 0)
    c:must(1, "add-chart", "hall", json.encode(rows))
    for i, size in ipairs { ORDERS // 10, ORDERS } do
        fill(size * 3 // 4)
        scans[i] = measure_scan()
        fill(size)
        measure_queries()
    end
    report("scan of ten times the orders / first scan", { ratio = round(scans[2] / math.max(scans[1], 1)) })
end)
c:close()
assert(ok, problem)
