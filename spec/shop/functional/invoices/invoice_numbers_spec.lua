-- Labels: slow
--- The numbers of the plugin `invoices` after a restore or a purge.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local restored = require "spec.support.restored"

it("a restored cluster reuses no number, and carry-over brings the later documents back", function()
    local c = restored.start()
    finally(function() c:close() end)
    c:must(1, "deploy-policy", json.encode { ["policy.lua"] = "return policy { price = function() return 900 end }" })
    c:must(1, "install-plugin", "usher:invoices", "--yes")
    assert.equal(0, (c:run("plugin", "set", "invoices", "--quota", "512")))
    c:must(1, "set-seller", "Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789", "--zone", "UTC")
    c:must(1, "add-event", "1", '[{"row":"A","seats":9}]', "--currency", "EUR")
    local function book(seat) return c:must(1, "book", "1", "ann", seat, "--method", "card").order end
    local function shown(...)
        local numbers = {}
        for i, row in ipairs(c:must(1, "invoices", ...).blocks[2].rows) do
            numbers[i] = json.encode(row[1]):match "INV[%d-]+"
        end
        return numbers
    end
    local first, point, lost = book "A1", restored.last_index(c), book "A2"
    restored.restore(c, point)
    local new = book "A3"
    local number = shown()[1]
    assert.matches("^INV%-20%d%d%d%d%d%d%-%d%d%d%d%d%d%-000001$", number)
    assert.same({ number }, shown("--number", number))
    assert.equal(number, c:must(1, "invoice-transfers", "paid " .. number:gsub("%-", "") .. " 9.00")[1].reference)
    assert.matches("512 MiB, and the next is " .. number:sub(1, -2) .. "2", json.encode(c:must(1, "doctor")), 1, true)

    c:must(1, "carry-over", "--mistake", "none", "--take", "plugin:invoices")
    assert.same({ number, "INV-000002", "INV-000001" }, shown())
    local list = c:must(1, "list-invoices")
    assert.same({ first, lost, new }, { list[1].order, list[2].order, list[3].order })
    assert.equal(number, c:must(1, "list-invoices", "--after", "2")[1].number)
    assert.equal(0, #c:must(1, "list-invoices", "--after", ("%d"):format(list[3].serial)))
end)

it("no number is used again after a purge", function()
    local c = cluster.new { n = 1 }
    finally(function() c:close() end)
    c:must(1, "deploy-policy", "return policy { price = function() return 900 end }")
    c:must(1, "add-event", "1", "A 1-3", "--currency", "EUR")
    local seen = {}
    for seat = 1, 3 do
        c:must(1, "install-plugin", "usher:invoices", "--yes")
        c:must(1, "set-seller", "Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789", "--zone", "UTC")
        c:must(1, "book", "1", "ann", "A" .. seat, "--method", "card")
        local number = c:must(1, "list-invoices")[1].number
        assert.is_nil(seen[number])
        seen[number] = true
        assert.equal(0, (c:run("plugin", "remove", "invoices", "--purge", "--yes")))
    end
end)

it("the seller of a venue without events has the venue's time zone", function()
    local c = plugin_cluster.new { n = 1, web = 'shop = { time_zone = "Asia/Tokyo" }' }
    finally(function() c:close() end)
    process.wait_for("the plugin", 30, function()
        return c:json(1, "install-plugin", "usher:invoices", "--yes")
    end)
    c:must(1, "set-seller", "Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789")
    assert.matches("Asia/Tokyo", assert(c:call(1, "plugin-get", "invoices", "seller")), 1, true)
end)

it("a statement names the command that records a reversal once", function()
    local c = plugin_cluster.new { n = 1 }
    finally(function() c:close() end)
    process.wait_for("the plugin", 30, function() return c:json(1, "install-plugin", "usher:invoices", "--yes") end)
    c:must(1, "set-seller", "Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789", "--zone", "UTC")
    c:must(1, "add-event", "1", '[{"row":"A","seats":9}]', "--currency", "EUR")
    local order = c:must(1, "book", "1", "ann", "A1", "--set-price", "7000", "--unpaid").order
    local function import(row) return c:must(1, "import-statement", "Datum;Text;Betrag\n" .. row, "--record")[1] end
    local DEBIT, words = "28.12.2026;Retoure INV-000001;-70,00", {}
    assert.equal("recorded", import("27.12.2026;INV-000001;70,00").status)
    assert.equal("2026-12-27", table.remove(c:must(1, "journal", "--order", order)).bank_day)
    for word in import(DEBIT).reason:match "`(.*)`":gmatch "%S+" do words[#words + 1] = word end
    c:must(1, table.unpack(words))
    assert.is_true(c:must(1, table.unpack(words)).already)
    assert.equal("already", import(DEBIT).status)
    assert.equal(7000, c:must(1, "order", order).balance)

    local said = c:must(1, "import", "statement",
        "Datum;Text;Betrag\n30.12.2026;INV-000001 a;50,00\n31.12.2026;INV-000001 b;20,00\n").consequences
    assert.matches("€50.00, .* still owes €20.00", said[1].message.en)
    assert.matches("€20.00, .* is fully paid", said[2].message.en)

    cluster.write(c.dir .. "/bank.csv", "Datum;Text;Betrag\n29.12.2026;INV-000001 neu;70,00\n")
    for _ = 1, 2 do
        local status, out, err = c:run("import", "statement", "@" .. c.dir .. "/bank.csv", "--write")
        assert.equal(0, status, out .. err)
        assert.equal(7000, c:must(1, "order", order).paid)
    end
end)
