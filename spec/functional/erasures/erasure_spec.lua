-- Labels: slow
--- Erasing a person from the files of real nodes. spec/policy/erasures/erasure_spec.lua tests what an erasure finds.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local shops = require "spec.support.shop"
local json = require "cjson"
local shared = require "spec.functional.erasures.erasure_setup"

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

    it("finds another spelling of an address, in orders and in waiting webhooks", function()
        shop = shops.start()
        shop.status = 503
        start { n = 1, profile = shops.profile(shop.port, 'events = { "booked" }') }
        must(1, "add-event", "1", '[{"row":"A","seats":6}]')
        local order = must(1, "book", "1", "ann", "A1", "--metadata",
            '{"email":"ann@example.org","friend":"Öla@BÜCHER.example"}').order
        local status, _, err = c:run("forget", "--email", "ann@exmaple.org", "-w", "table")
        assert.equal(0, status)
        assert.matches("^warning: nobody was found", err)
        assert.equal(1, must(1, "forget", "--email", "öla@xn--bcher-kva.example").orders)
        assert.equal("[erased]", must(1, "order", order).metadata.friend)
        process.wait_for("a redacted attempt", 30, function()
            must(1, "webhooks", "--retry", "shop")
            return shop.requests[1] and not shop.requests[#shop.requests].body:find "friend"
        end)
    end)

    it("counts what it would erase in a dry run, and erases nothing", function()
        start { n = 1 }
        must(1, "add-event", "1", '[{"row":"A","seats":6}]')
        for i, address in ipairs { ADDRESS, "o!dd@example.org" } do -- The second is found by a scan, not the index.
            local metadata = json.encode { email = address }
            local order = must(1, "book", "1", "c" .. i, "A" .. i, "--metadata", metadata).order
            must(1, "book", "1", "c" .. i, "A" .. i + 2, "--metadata", metadata)
            must(1, "set", "friend", json.encode(address))
            local before = must(1, "status").last
            local preview = must(1, "forget", "--email", address, "--dry-run")
            for _, entry in ipairs(must(1, "log", "--limit", "20")) do
                assert.is_falsy(entry.index > before and (entry.what or ""):find "^erase")
            end
            assert.same({ "c" .. i, address }, { must(1, "order", order).customer, must(1, "get", "friend").value })
            assert.same({ orders = 2, values = 1, waiting = 0, jobs = 0, dry_run = true }, preview)
            assert.same({ orders = 2, values = 1, waiting = 0, jobs = 0 }, must(1, "forget", "--email", address))
        end
    end)

    it("counts each order once if a customer's orders take several steps", function()
        start { n = 1 }
        must(1, "deploy-policy", [[return policy { hooks = { forget = function() for _ = 1, 1100000 do end end },
            commands = { command { name = "fill", access = "admin", args = { { "customer", "string" } },
                run = function(tx, req)
                    for _ = 1, 1100 do
                        tx:book { customer = req.customer, seats = { { area = tx:event "1":area "FLOOR" } },
                            metadata = '{"email":"ann@example.org"}' }
                    end
                    return {}
                end } } }]])
        must(1, "add-event", "1", '{"rows":[],"areas":[{"name":"FLOOR","capacity":9000}]}')
        must(1, "fill", "ann")
        must(1, "fill", "family")
        must(1, "book", "1", "family", "FLOOR*1", "--metadata", '{"email":"bob@example.org"}')
        assert.equal(2200, must(1, "forget", "--email", "ann@example.org", "--dry-run").orders)
        assert.equal(2200, must(1, "forget", "--email", "ann@example.org").orders)
        assert.same({ 0, 1 }, { #must(1, "orders", "--customer", "ann"), #must(1, "orders", "--customer", "family") })
    end)

    it("applies erasures and revoked keys again after a restore", function()
        start { n = 1 }
        must(1, "add-event", "1", '[{"row":"A","seats":6}]')
        must(1, "book", "1", "eri", "A1", "--metadata", METADATA)
        must(1, "book", "1", "finn", "A2", "--metadata", '{"name":"Finn Forgotten"}')
        for _, name in ipairs { "leaked", "shop" } do must(1, "key", "create", name) end
        local backup, list = c.dir .. "/monday.usher", c.dir .. "/erasures.json"
        assert.equal(0, (c:run("backup", backup)))
        must(1, "forget", "--email", ADDRESS)
        must(1, "forget", "finn")
        must(1, "key", "revoke", "leaked")
        files.write(list, (select(2, c:run("erasures", "-w", "json"))))
        assert.falsy(files.read(list):find "@" or files.read(list):find "finn")

        c:stop(1)
        os.execute(("rm -r '%s'"):format(data_of(1)))
        local status, _, problem = process.run { cluster.usher, "restore", backup, "--id", "0", "--file", c.config }
        assert.equal(0, status, problem)
        c:start(1)
        c:ready()
        local later = must(1, "book", "1", "eri2", "A3", "--metadata", json.encode { email = ADDRESS }).order
        local result = json.decode((select(2, c:run("apply-erasures", "@" .. list, "-w", "json"))))
        assert.same({ 2, 1 }, { result.orders, result.keys })
        assert.same({ "shop", 1 }, { must(1, "key")[1].name, #must(1, "key") })
        assert.equal(ADDRESS, must(1, "order", later).metadata.email) -- The person bought this after the erasure.
        purge_all()
        assert.same({}, files_with(1, NAME, "Finn Forgotten"))
    end)
end)
