-- Labels: slow
--- The drill for three nodes that are put back from an image while guests pay at a fake provider. The store refuses
--- them at first, so they sell seats and issue invoice numbers again. The operator does what Usher advises, and then
--- loses all servers.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local json = require "cjson"
local payments = require "spec.shop.support.payments"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local stores = require "spec.support.store"

local PRICE = 2500

describe("three nodes that were put back from an image while buyers paid", function()
    local c, store, control_port, under_way
    local programs, histories, at = {}, {}, 1

    local function run(...) return c:must(at, ...) end
    local function each(method) for i = 1, 3 do c[method](c, i) end end
    local function shell(command) assert.equal(0, (process.run({ "sh", "-c", command }, { cwd = c.dir }))) end

    local function start(argv)
        programs[#programs + 1] = process.start(argv, { out = ("%s/program-%d.out"):format(c.dir, #programs) })
        return programs[#programs]
    end

    local function start_buyers()
        os.remove(c.dir .. "/stop")
        return start { "node", "spec/shop/support/steady_buyers.mjs", tostring(c.port), tostring(control_port),
            c.dir .. "/stop", "1" }
    end

    local function wait_for_sales(buyers, count)
        local function sales() return select(2, buyers:output():gsub("}\n", "")) end
        local wanted = sales() + count
        process.wait_for("more sales", 120, function() return sales() >= wanted, buyers:output() .. c:logs() end)
    end

    --- Takes one guest as far as the provider's page. Returns the order's ID, and a function that pays.
    local function begin_checkout()
        local jar = c.dir .. "/cookies"
        local function post(path, fields) return select(2, c.web:post(1, path, fields, "-b", jar, "-c", jar)) end
        local order = post("/shop/hold", { event = "1", seats = { "A900" } }).order
        post("/shop/contact", { order = order, contact = { name = "Bo", email = "bo@example.org", consent = true } })
        local checkout = post("/x/stripe/pay", { orders = { order }, amount = PRICE }).url:match "[^/]*$"
        return order, function() curl.new(control_port):post(1, "/", { "finish", checkout, "paid" }) end
    end

    local function stop_buyers(buyers)
        files.write(c.dir .. "/stop", "")
        assert.equal(0, buyers:wait(60), buyers:output())
        process.wait_for("the payment that was under way in the image", 60,
            function() return run("order", under_way, "--linearizable").status == "booked", c:logs() end)
    end

    --- Notes the order of each seat and each invoice number, and the bookings.
    local function note_history()
        local history = { seats = {}, invoices = {}, booked = {} }
        for _, status in ipairs { "held", "booked" } do
            for _, order in ipairs(run("orders", "--status", status, "--linearizable")) do
                history.seats[order.seats[1].seat] = order.order
                history.booked[#history.booked + 1] = status == "booked" and order.order or nil
            end
        end
        for _, invoice in ipairs(run "list-invoices") do history.invoices[invoice.number] = invoice.order end
        histories[#histories + 1] = history
    end

    local function used_twice(kind)
        local names = {}
        for name, order in pairs(histories[2][kind]) do
            names[#names + 1] = (histories[1][kind][name] or order) ~= order and name or nil
        end
        table.sort(names)
        return names
    end

    local function restore_rows()
        local rows = {}
        for _, row in ipairs(run "doctor") do rows[#rows + 1] = row.check == "restore" and row or nil end
        return rows
    end

    local function assert_doctor_names_all()
        local text = json.encode(restore_rows())
        for kind, pattern in pairs { seats = "seat (%w+) of event", invoices = "number ([%w-]+)[^;)]*;" } do
            local names = {}
            for name in text:gmatch(pattern) do names[#names + 1] = name end
            table.sort(names)
            assert.truthy(names[1], text)
            assert.same(used_twice(kind), names, text)
        end
    end

    local function restore(words)
        local argv = { cluster.usher, "restore", "--file", c.config }
        for word in words:gmatch "%S+" do argv[#argv + 1] = word end
        local status, out, err = process.run(argv, { env = stores.ENV })
        assert.equal(0, status, out .. err)
        c:start(1)
        c:ready()
        process.wait_for("feature level 6", 30, function() return run "status".feature_level >= 6 end)
        return err
    end

    setup(function()
        local api_port, relay_port = cluster.free_port(), cluster.free_port()
        store, control_port = stores.start(), cluster.free_port()
        c = plugin_cluster.new { start = false, web = 'url = "https://tickets.example", proxies = { "127.0.0.1" }',
            profile = ('mail = { from = "t@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }, %s, %s')
                :format(relay_port, payments.profile(api_port), 'master_key = ("k"):rep(32), archive = ARCHIVE') }
        local archive = ('{ dir = %q, offsite_wait = "10m", alive_for = "8s" }'):format(c.dir .. "/archive")
        files.write(c.config, (files.read(c.config):gsub("ARCHIVE", archive)))
        local relay = start { "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) }
        local provider = start { "node", "spec/shop/support/payments/serve.mjs", "stripe", tostring(api_port),
            tostring(control_port), payments.KEY }
        each "start"
        c:ready()
        payments.install(c, "stripe", api_port, "1s")
        for _, name in ipairs { "mail", "invoices" } do
            assert.equal(0, (c:run("plugin", "install", "usher:" .. name, "--yes")))
        end
        run("settings-set", store:settings())
        run("deploy-policy", ("return policy { price = function() return %d end }"):format(PRICE))
        run("add-event", "1", "A 1-900", "--currency", "EUR", "--attributes", '{"start":"2099-07-01T20:00Z"}')
        process.wait_for("the seller", 30, function()
            return c:json(1, "set-seller", "Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789",
                "--zone", "UTC")
        end)
        provider:await_ready()
        relay:await_ready()

        local buyers = start_buyers()
        wait_for_sales(buyers, 3)
        local pay
        under_way, pay = begin_checkout()
        c:catch_up()
        each "pause"
        shell "mkdir image && cp -a default archive image"
        each "resume"
        pay()
        wait_for_sales(buyers, 9)
        stop_buyers(buyers)
        note_history()
        each "stop"
        shell "rm -r default archive && mv image/* ."
    end)

    teardown(function()
        for _, program in ipairs(programs) do program:kill() end
        for i = 1, 3 do
            if c:running(i) then c:kill(i) end
        end
        c:close()
        store:close()
    end)

    it("close their events once the store responds, and destroy nothing in it", function()
        local contents = store:contents()
        store:switch("denied", true)
        each "start"
        c:ready()
        local buyers = start_buyers()
        wait_for_sales(buyers, 4)
        stop_buyers(buyers)
        store:switch("denied", false)
        for i = 1, 3 do
            process.wait_for("the node notices", 60, function()
                return select(2, c:call(i, "backup-verify", "--repair")):find "put back from an image"
            end)
        end
        assert.equal("closed", run("event", "1", "--linearizable").status)
        assert.is_nil(store:lost_since(contents))
        assert.matches("^CONFLICT .*put back from an image", select(2, c:call(1, "reconcile", "--refund")))
    end)

    it("are restored as `doctor` advises, which then names each seat and invoice number that was used twice", function()
        local first, id = restore_rows()[1].advice:match "^run `usher restore %-%-put%-back` on the machine of ([^,]+)"
        for i, node in ipairs(c.nodes) do id = node.address == first and i or id end
        note_history()
        local status, out, err = process.run({ cluster.usher, "restore", "--put-back", "--yes", "--file", c.config,
            "--id",
            tostring(id - 1) }, { seconds = 120 })
        assert.equal(0, status, out .. err)
        each "kill"
        c:start(id)
        at = id
        process.wait_for("carry-over", 60, function() return (c:json(at, "restore-status") or {}).conflicts end)
        assert_doctor_names_all()
        for _, words in ipairs { { "jobs", "resume" }, { "reopen-sales" }, { "reconcile", "--refund" } } do
            assert.matches("^CONFLICT changes from the put%-back", select(2, c:call(at, table.unpack(words))))
        end
    end)

    it("have every order of both histories after all servers are lost", function()
        c:kill(at)
        shell "rm -r default archive"
        at = 1
        restore("--yes --offsite " .. store.url)
        process.wait_for("carry-over", 30, function() return c:json(1, "carry-over") end)
        assert_doctor_names_all()
        local decisions, is_refunded = {}, {}
        for _, conflict in ipairs(process.wait_for("carry-over", 30,
            function() return c:json(1, "carry-over") end).conflicts) do
            is_refunded[conflict.subject] = conflict.kind == "seat-taken"
            decisions[#decisions + 1] = (is_refunded[conflict.subject] and "--refund=" or "--keep=") .. conflict.subject
        end
        assert.same({}, run("carry-over", table.unpack(decisions)).conflicts)
        assert.same({}, restore_rows())
        run("jobs", "resume")
        for _, history in ipairs(histories) do
            for _, id in ipairs(history.booked) do
                local expected = is_refunded[id] and "cancelled 0" or "booked " .. PRICE
                process.wait_for(expected, 60, function()
                    local order = run("order", id)
                    return ("%s %d"):format(order.status, order.paid) == expected, json.encode(order)
                end)
            end
        end
        for _, invoice in ipairs(run "list-invoices") do
            assert.equal(histories[1].invoices[invoice.number] or invoice.order, invoice.order)
        end
    end)
end)
