-- Labels: slow sanitized
-- Long form: RETIRE_KILLS=15
--- Interrupts retirements. Every order must stay in the cluster or be in the file, and no report may change.
--- RETIRE_KILLS sets the number of rounds in which the client or the leader is killed at a random moment.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local proxy = require "spec.support.proxy"
local retirement = require "spec.shop.support.retirement"
local uv = require "luv"

local ORDERS, KILLS = 120, tonumber(os.getenv "RETIRE_KILLS" or 2)

describe("an interrupted retirement", function()
    local c, file, before, reports, last, duration
    local year = 1971
    local function argv(at)
        return cluster.usher, "--at", at or c:addresses(), "retire", file, "--before", before, "--yes"
    end
    local function start(at) return process.start({ argv(at) }, { out = c.dir .. "/client.log" }) end
    local function current_reports() return c.reports("1971-01-01", before) end
    local function restart(i)
        c:kill(i)
        c:start(i)
        c:ready()
    end

    local function sell_season()
        year = year + 1
        file, before = ("%s/%d.db"):format(c.dir, year), year .. "-12-01"
        c.line('add-event e%d hall --currency EUR --attributes {"start":"%d-06-01T19:00:00Z"}', year, year)
        local link = assert(c:connect(c:leader()))
        for i = 1, ORDERS do
            last = assert(link:call("book", "e" .. year, "c" .. i, "A" .. i, "--set-price", tostring(i), "--method",
                "cash", "--booked-at", ("%d-05-%02dT10:00:00Z"):format(year, i % 5 + 1))):match '"order":"(%w+)"'
        end
        link:close()
        reports = current_reports()
    end

    --- Returns a client that is paused after the cluster has retired some of its orders, but not all.
    local function start_and_pause()
        local leader, client, is_paused = c:leader(), nil, false
        local link = assert(c:connect(leader))
        local relay = proxy.start(c.nodes[leader].port, function() -- The client has not got the response yet.
            if is_paused or not link:call "retirements":find '"finished":false' then return end
            client:pause()
            is_paused = true
        end)
        finally(relay.close)
        client = start(("127.0.0.1:%d,%s"):format(relay.port, c:addresses()))
        client:wait(120, function() return is_paused end)
        assert(is_paused, client:output())
        link:close()
        return client
    end

    local function complete(count)
        count = count or ORDERS
        assert.same(reports, current_reports())
        assert.equal(count, c.usher("retire", file, "--before", before, "--yes").orders)
        assert.same(reports, current_reports())
        assert.equal(count * (count + 1) / 2,
            c.value(file, "SELECT sum(amount) FROM payments JOIN orders USING (order_id)"))
        assert.equal(ORDERS - count, #c.line "orders")
    end

    setup(function()
        c = retirement.new { n = 3 }
        c.line('add-chart hall [{"row":"A","seats":%d}]', ORDERS)
    end)
    teardown(function() retirement.close(c) end)

    it("retires nothing if the file does not fit", function()
        sell_season()
        local status, _, problem = process.run { "sh", "-c", 'trap "" XFSZ; ulimit -f 200; exec "$@"', "sh", argv() }
        assert.equal(1, status, problem)
        assert.matches("disk", problem)
        assert.same({ ORDERS }, { #c.line "orders", (uv.fs_stat(file)) })
        local began = process.now()
        assert.equal(0, start():wait(120))
        duration = process.now() - began
        complete()
    end)

    it("continues after the leader's disk was full", function()
        sell_season()
        local leader, client = c:leader(), start_and_pause()
        c:faults(leader, "write ENOSPC log-\n")
        client:resume()
        client:wait(120)
        c:faults(leader)
        restart(leader)
        complete()
    end)

    it("survives kills at any moment", function()
        for round = 1, KILLS do
            sell_season()
            local leader, client = c:leader(), start()
            uv.sleep(math.floor(math.random() * duration * 1000))
            if round % 3 ~= 1 then client:kill() end
            if round % 3 ~= 2 then restart(leader) end
            client:wait(120)
            process.poll(20, function() return pcall(current_reports) end)
            complete()
        end
    end)

    it("leaves an order that has changed since the file was written, and allows no second retirement", function()
        sell_season()
        local client = start_and_pause()
        client:kill()
        client:wait(20)
        c.line("set-contact %s --name Ann", last)
        assert.matches("CONFLICT", (select(3, c:run("retire", file .. "2", "--before", before, "--yes"))))
        complete(ORDERS - 1)
    end)

    it("can be abandoned, and a new file then takes the remaining orders", function()
        sell_season()
        local all, client = #c.line "orders", start_and_pause()
        client:kill()
        client:wait(20)
        local rest = c.usher("retire", file .. "2", "--before", before, "--abandon", "--yes").orders
        assert.same({ reports, {} }, { current_reports(), c.line "orders" })
        assert.matches("abandoned.*db2", (select(3, c:run("retire", file))))
        assert.equal(all - rest, c.usher("retire", file).orders)
        local count = "SELECT count(*) FROM orders"
        assert.same({ all, rest }, { c.value(file, count), c.value(file .. "2", count) })
        -- The first file may be lost, so the second has the journal of its own orders.
        assert.equal(0, c.value(file .. "2", count .. (" WHERE booked_at > '%d-' AND "):format(year)
            .. "order_id NOT IN (SELECT order_id FROM journal)"))
    end)
end)
