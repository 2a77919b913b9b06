-- Labels: slow
--- Erasing a person from the files of real nodes. spec/policy/erasures/erasure_spec.lua tests what an erasure finds.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local shops = require "spec.support.shop"
local json = require "cjson"
local shared = require "spec.functional.erasures.erasure_setup"
local uv = require "luv"

local NAME, ADDRESS, METADATA = shared.NAME, shared.ADDRESS, shared.METADATA
local must, data_of, files_with, purge_all = shared.must, shared.data_of, shared.files_with, shared.purge_all

describe("erasure", function()
    local c, shop
    after_each(function()
        if c then c:close() end
        if shop then shop.close() end
        c, shop = nil, nil
    end)

    local function start(...) c = shared.start(...) end

    local function wait_for_file(i, pattern)
        process.wait_for(("node %d has the person in %s"):format(i, pattern), 30, function()
            return table.concat(files_with(i, NAME), " "):find(pattern)
        end)
    end

    local function reports()
        must(1, "events", "--linearizable")
        local result = { must(1, "sales"), must(1, "takings"), must(1, "ledger"), must(1, "event", "1").counts }
        for _, part in ipairs(result) do part.index = nil end
        return result
    end

    it("leaves neither name nor address on any node, including one that was down", function()
        shop = shops.start()
        shop.status = 503
        start { profile = shops.profile(shop.port) }
        must(1, "add-event", "1", '[{"row":"A","seats":6}]', "--currency", "EUR")
        local booked = must(1, "book", "1", "eri", "A1", "--metadata", METADATA, "--set-price", "1200",
            "--method", "cash")
        must(1, "reserve", "1", ADDRESS, "A2", "--name", NAME, "--email", ADDRESS, "--until",
            os.date("!%Y-%m-%d", os.time() + 30 * 86400))
        must(1, "book", "1", "bob", "A3", "--metadata", '{"name":"Bob Stays","email":"bob@example.org"}')
        must(1, "wait", "1", "eri", "6", "--name", NAME)
        must(1, "enqueue", "greet", METADATA, "--delay", "1h")
        process.wait_for("a leader has recorded a rejected request", 30, function()
            c:call(c:leader(), "book", "1", "eri", "A3", "--metadata", METADATA)
            return table.concat(files_with(c:leader(), NAME), " "):find "refused"
        end)
        for i = 1, 3 do
            wait_for_file(i, "log%-.*webhooks/")
            must(i, "snapshot")
            wait_for_file(i, "snapshot%-")
        end
        local backup = must(1, "backup", "monday.usher").file
        local before = reports()
        c:kill(3)
        c:ready()

        must(1, "forget", "--email", "Eri@Example.org")
        assert.same({}, files_with(c:leader(), "Eri@Example"))
        local result = process.wait_for("the running nodes have purged", 90, function()
            local exit, output = process.run({ cluster.usher, "purge", "--yes", "-w", "json",
                "--at", c.nodes[1].address }, { seconds = 90 })
            assert.are_not.equal(0, exit)
            local ok, result = pcall(json.decode, output)
            local status = {}
            for _, row in ipairs(ok and result.nodes or {}) do status[row.node] = row.status end
            return status[c.nodes[1].address] == "purged" and status[c.nodes[2].address] == "purged"
                and status[c.nodes[3].address] == "unreachable" and result
        end)
        assert.is_false(result.complete)
        for i = 1, 2 do assert.same({}, files_with(i, NAME, ADDRESS)) end

        c:start(3) -- It purges its files without another command.
        process.wait_for("the third node has purged", 60, function() return uv.fs_stat(data_of(3) .. "/purged") end)
        assert.same({}, files_with(3, NAME, ADDRESS))
        assert.same({ backup }, purge_all().kept)

        for i = 1, 3 do c:kill(i) end
        for i = 1, 3 do
            assert.equal(0, (process.run { cluster.usher, "check", data_of(i) }))
            c:start(i)
        end
        c:ready()
        assert.same(before, reports())
        assert.equal("booked", must(1, "order", booked.order).status)

        shop.status = 204
        must(1, "webhooks", "--retry", "shop")
        local bob = process.wait_for("the waiting messages arrive", 60, function()
            for _, message in ipairs(shops.taken(shop)) do
                if message.data.customer == "bob" then return message.data end
            end
        end)
        assert.equal("Bob Stays", bob.metadata.name)
        local delivered = json.encode(shops.taken(shop))
        assert.truthy(delivered:find(booked.order, 1, true))
        assert.falsy(delivered:find(NAME, 1, true) or delivered:find(ADDRESS, 1, true))
    end)

    it("redacts waiting webhooks before the purge, and masks the log", function()
        shop = shops.start()
        shop.status = 503
        start { n = 1, profile = shops.profile(shop.port, 'events = { "booked" }') }
        must(1, "add-event", "1", '[{"row":"A","seats":6}]')
        must(1, "book", "1", "erased-person", "A1", "--metadata", METADATA)
        must(1, "sell", "1", "c", "A2", "--name=" .. NAME, "--phone", "0123456", "--email", ADDRESS, "--method", "cash")
        must(1, "hold", "1", ADDRESS, ('{"seat":"A3","data":{"holder":"%s"}}'):format(NAME))
        local chart = must(1, "event", "1").chart
        must(1, "add-production", "hamlet", "--title", "Hamlet", "--chart", chart, "--currency", "EUR",
            "--zone", "UTC", "--presale_code", "EARLY", "--presale", "2099-01-01 10:00",
            "--on-sale", "2099-02-01 10:00")
        local log = json.encode(must(1, "log"))
        assert.truthy(log:find("book 1 erased-person A1 --metadata ***", 1, true), log)
        for _, text in ipairs { NAME, ADDRESS, "0123456", "EARLY" } do assert.falsy(log:find(text, 1, true), text) end

        process.wait_for("the shop has rejected a message", 30, function() return shop.requests[1] end)
        must(1, "forget", "erased-person")
        process.wait_for("an attempt after the erasure", 30, function()
            must(1, "webhooks", "--retry", "shop")
            return not shop.requests[#shop.requests].body:find(NAME, 1, true)
        end)
        local request = shop.requests[#shop.requests]
        local order = json.decode(request.body).data
        assert.same({ "*", json.null, "booked" }, { order.customer, order.metadata, order.status })
        assert.equal(shops.signature(request, shops.SECRET), request.headers["webhook-signature"])
    end)

    it("removes contact details after keep_contacts, and lists the archive", function()
        start { n = 1 }
        local orders = {}
        for i, time in ipairs { "2020-01-01T20:00:00Z", "2099-01-01T20:00:00Z" } do
            must(1, "add-event", i, '[{"row":"A","seats":6}]')
            orders[i] = must(1, "sell", i, "c", "A1", "--name", i == 1 and NAME or "Bob", "--method", "cash").order
            must(1, "set-event", i, "--attributes", json.encode { start = time })
        end
        local ledger = must(1, "ledger")
        c:stop(1)
        local settings = ('keep_contacts = "30d", archive = { dir = "%s/archive" }, '):format(c.dir)
        files.write(c.config, (files.read(c.config):gsub("nodes =", settings .. "%0")))
        c:start(1)
        c:ready()
        process.wait_for("the details are gone", 90, function() return not must(1, "order", orders[1]).contact end)
        assert.equal("Bob", must(1, "order", orders[2]).contact.name)
        assert.same(ledger, must(1, "ledger"))
        process.wait_for("a purge lists the archive", 90, function()
            return (purge_all().kept[1] or ""):find "archive/"
        end)
        assert.same({}, files_with(1, NAME))
    end)
end)
