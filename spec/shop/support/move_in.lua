--- Moves a venue into three nodes while they sell, kills the leader halfway through the tickets, and checks the
--- outcome.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local node_cpu = require "tests.bench.node_cpu"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local files = require "spec.support.files"

local ROW_SEATS, EVENT_SEATS, DATES, PIPELINE, SHOP_SAMPLES = 50, 2000, 4, 200, 5

local function decimal(cents) return ("%d,%02d"):format(cents // 100, cents % 100) end
local function row_and_seat(i) return ("%d;%d"):format(i // ROW_SEATS + 1, i % ROW_SEATS + 1) end

--- Returns the four exports, what each adds up to, and the barcodes of each event.
local function exports(size)
    local barcodes, lists = {}, {}
    local function list(kind, heading, count, row)
        local one = { kind = kind, lines = { heading }, count = 0, amount = 0 }
        for i = 0, count - 1 do
            local line, cents, tickets = row(i)
            one.lines[i + 2], one.count, one.amount = line, one.count + (tickets or 1), one.amount + cents
        end
        lists[#lists + 1], lists[kind] = one, one
    end
    local function barcode(event, code)
        barcodes[event] = barcodes[event] or {}
        table.insert(barcodes[event], code)
    end
    list("bookings", "Bestellnummer;Veranstaltung;Reihe;Platz;Preis;Barcode;Name;E-Mail;Bestelldatum;Status",
        size.tickets,
        function(i)
            local event, order, cents, code = "e" .. i // EVENT_SEATS, i // 2, 1999 + i % 7 * 501,
                tostring(400000000 + i)
            barcode(event, code)
            return ("B%d;%s;%s;%s;%s;Käufer %d;k%d@example.org;24.03.2025 10:15;bezahlt"):format(order, event,
                row_and_seat(i % EVENT_SEATS), decimal(cents), code, order, order), cents
        end)
    list("members", "Mitgliedsnummer;Name;E-Mail;Gültig bis", size.members,
        function(i) return ("%d;Mitglied %d;m%d@example.org;31.12.2098"):format(i, i, i), 0 end)
    list("subscribers", "Abo;Abonummer;Name;Reihe;Platz;Preis;Barcode", size.subscribers, function(i)
        for date = 1, DATES do barcode("s" .. date, "ABO-" .. i) end
        return ("Freitag;%d;Abonnent %d;%s;%s;ABO-%d"):format(i, i, row_and_seat(i), decimal(12001 + i), i), 12001 + i,
            DATES
    end)
    list("gift-cards", "Gutscheincode;Guthaben", size.cards,
        function(i) return ("G%05d;%s"):format(i, decimal(1001 + i)), 1001 + i end)
    return lists, barcodes
end

local function set_up(c, size)
    local rows, dates = {}, {}
    for i = 1, EVENT_SEATS // ROW_SEATS do rows[i] = { row = tostring(i), seats = ROW_SEATS } end
    c:must(1, "add-chart", "hall", json.encode(rows))
    local function add(id)
        c:must(1, "add-event", id, "hall", "--currency", "EUR", "--attributes", '{"start":"2098-05-01T19:30Z"}')
        return id
    end
    for i = 0, (size.tickets - 1) // EVENT_SEATS do add("e" .. i) end
    for i = 1, DATES do dates[i] = add("s" .. i) end
    c:must(1, "add-event", "live", '{"areas":[{"name":"PIT","capacity":1000000}]}', "--currency", "EUR")
    c:must(1, "set-price-list", "usual", '{"currency":"EUR","prices":{"default":"25"}}')
    for _, name in ipairs { "members", "subscriptions" } do
        process.wait_for(name .. " is installed", 60, function() return c:call(1, "install-plugin", name, "--yes") end)
    end
    for i = 1, c.n do
        process.wait_for("the plugins run", 60, function()
            return c:call(i, "importer-members") and c:call(i, "importer-subscribers")
        end)
    end
    c:must(1, "set-series", "friday", "Freitag", "140", table.unpack(dates))
end

--- Makes the import wait at this number of tickets until the key `killed` is set.
local function stop_at(c, tickets)
    local source, count = files.read "lua/shop/features/imports/commands/import_step.lua":gsub("run = step,", ([[
        run = function(tx, req)
            local must_wait = tx:event "e0".counts.booked >= %d and not tx:get "killed"
            if must_wait then deny { code = "BUSY", message = "the leader is still alive" } end
            return step(tx, req)
        end,]]):format(tickets))
    assert(count == 1)
    c:must(1, "deploy-policy", json.encode { ["steps.lua"] = source,
        ["policy.lua"] = 'return policy { commands = { require "steps" } }' })
end

local function booked_at_events(c, node)
    local count = 0
    for _, event in ipairs(c:json(node, "events") or {}) do count = count + event.counts.booked end
    return count
end

--- Imports a list through `node`, and sells there until that is done. `meanwhile` runs after each sale.
local function import(c, node, list, sales, meanwhile)
    local path = ("%s/%s.csv"):format(c.dir, list.kind)
    files.write(path, table.concat(list.lines, "\r\n"))
    local client = process.start({ cluster.usher, "import", list.kind, "@" .. path, "--write", "--yes", "-w", "json" },
        { env = { USHER_ADDR = c.nodes[node].address }, out = path .. ".out", err = path .. ".err" })
    while not client:ended() do
        local started = process.now()
        local order = c:json(node, "book", "live", "walk-in", "PIT")
        sales[#sales + 1] = order and order.order
        if not sales.killed_at then sales.slowest = math.max(sales.slowest, process.now() - started) end
        if meanwhile then meanwhile() end
        process.poll(0.02, function() return client:ended() end)
    end
    local output, errors = client:output(), files.read(path .. ".err")
    assert(client:ended() == 0, output .. errors)
    local report = json.decode(output:match "[^\n]+\n?$")
    assert(not report.problems[1], json.encode(report.problems))
    for _, total in ipairs(report.totals) do
        if type(total.title) == "table" and total.title.en:find "imported so far" then
            assert(total.count == list.count and (total.amount or 0) == list.amount, json.encode(total))
            return output .. errors
        end
    end
    error("there is no closing total: " .. output)
end

local function sum(rows, field, is_wanted)
    local total = 0
    for _, row in ipairs(rows) do total = total + ((not is_wanted or is_wanted(row)) and row[field] or 0) end
    return total
end

local function check_money(c, node, lists)
    local function report(name, ...) return c:must(node, name, "--from", "2025-01-01", ...) end
    local function is_imported(row) return row.event ~= "live" end
    local sold = report("sales", "--by", "event")
    assert(sum(sold, "total", is_imported) == lists.bookings.amount + lists.subscribers.amount, "the sales differ")
    assert(sum(sold, "tickets", is_imported) == lists.bookings.count + lists.subscribers.count, "the tickets differ")
    assert(sum(report("takings", "--by", "event"), "received", is_imported) == 0, "imports count as takings")
    assert(sum(report("tax", "--by", "event"), "gross", is_imported) == 0, "imports are in the tax report")
    assert(not report("journal")[1], "imports are in the journal")
    assert(sum(c:must(node, "liabilities"), "gift_cards") == lists["gift-cards"].amount, "the liabilities differ")
end

--- Scans every code, and checks that each is admitted, or else that each has been used.
local function scan_all(link, event, codes, is_first)
    for first = 1, #codes, PIPELINE do
        local last = math.min(first + PIPELINE - 1, #codes)
        for i = first, last do assert(link:send("scan", codes[i], "--event", event)) end
        for i = first, last do
            local admitted, message = link:receive()
            assert(is_first and admitted or not is_first and tostring(message):find "^CONFLICT",
                ("%s at %s: %s"):format(codes[i], event, admitted or message))
        end
    end
end

--- Runs the door page's own device, which admits the codes without a network.
local function scan_offline(c, node, event, codes)
    local status, out, err = process.run({ "node", "spec/shop/support/offline_door.mjs", ("http://localhost:%d")
        :format(c.port + node - 1), event }, { input = table.concat(codes, "\n"), seconds = 300 })
    assert(status == 0, out .. err)
end

local function check_shop(c, node, event, codes)
    local own = c:must(node, "tickets", c:must(node, "ticket", codes[1], "--event", event).order).tickets[1].code
    assert(c.web:get(node, "/shop/ticket?code=" .. own) == 200, "the shop does not find a ticket")
    for i = 1, #codes, math.max(1, #codes // SHOP_SAMPLES) do
        for _, path in ipairs { "/shop/ticket?code=%s", "/shop/orders/%s", "/t/%s/qr.svg" } do
            assert(c.web:get(node, path:format(codes[i])) == 404, path:format(codes[i]) .. " is found")
        end
    end
end

local function cpu_of(c, except)
    local seconds = 0
    for i, node in ipairs(c.nodes) do
        seconds = seconds + (i ~= except and node_cpu.process_seconds(node.process.pid) or 0)
    end
    return seconds
end

local function move_in(c, size)
    set_up(c, size)
    -- A small import could otherwise end before the leader is killed.
    if size.tickets <= EVENT_SEATS then stop_at(c, size.tickets * 2 // 3) end
    local lists, barcodes = exports(size)
    local leader, sales = c:leader(), { slowest = 0 }
    local node, started, cpu_seconds = leader % c.n + 1, process.now(), -cpu_of(c)
    local shown = import(c, node, lists.bookings, sales, function()
        local booked = not sales.killed_at and booked_at_events(c, node)
        if booked and booked >= size.tickets * 0.4 then
            cpu_seconds = cpu_seconds + node_cpu.process_seconds(c.nodes[leader].process.pid)
            c:kill(leader)
            sales.killed_at = booked
            process.wait_for("a new leader", 60, function() return c:call(node, "set", "killed", "true") end)
        end
    end)
    assert(shown:find "wrote %d+ of %d+", "the import showed no progress")
    for i = 2, #lists do import(c, node, lists[i], sales) end
    local seconds = process.now() - started
    cpu_seconds = cpu_seconds + cpu_of(c, leader)
    for _, order in ipairs(sales) do assert(c:must(node, "order", order).status == "booked") end
    check_money(c, node, lists)
    check_shop(c, node, "e0", barcodes.e0)
    local link = assert(c:connect(node, 60))
    for event, codes in pairs(barcodes) do
        if event == "e0" or event == "s1" then
            scan_offline(c, node, event, codes) else scan_all(link, event, codes, true)
        end
        scan_all(link, event, codes, false)
    end
    link:close()
    return { seconds = seconds, cpu_seconds = cpu_seconds, killed_at = sales.killed_at, sales = #sales,
        slowest_sale_ms = sales.slowest * 1000 }
end

--- Raises an error if anything is lost, doubled or miscounted. `killed_at` is how many tickets had been imported when
--- the leader was killed, and `slowest_sale_ms` covers the sales before that. `cpu_seconds` is what all nodes used.
---@param size { tickets: integer, members: integer, subscribers: integer, cards: integer }
---@return { seconds: number, cpu_seconds: number, killed_at?: integer, sales: integer, slowest_sale_ms: number }
return function(size)
    local c = plugin_cluster.new {}
    local done, result = pcall(move_in, c, size)
    c:close()
    return done and result or error(result, 0)
end
