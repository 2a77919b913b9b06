-- Labels: slow sanitized
--- Tests what a wrong clock does to a cluster, and how `cluster-time` corrects it.
local cluster = require "spec.support.cluster"
local payments = require "spec.shop.support.payments"
local process = require "spec.support.process"
local shared = require "spec.functional.time.wrong_clock_setup"
local shim = require "spec.support.shim"
local uv = require "luv"

local step, restart, wait_for_doctor = shared.step, shared.restart, shared.wait_for_doctor

local DAY, YEAR = 86400, 365 * 86400

local function start(options)
    local c = shim.new(options)
    finally(function()
        shim.close(c)
        if options.store then options.store:close() end
        if options.folder then os.execute(("rm -rf '%s'"):format(options.folder)) end
    end)
    process.wait_for("feature level 5", 60, function() return c:must(1, "status").feature_level >= 5 end)
    c:must(1, "add-chart", "hall", '[{"row":"A","seats":9}]')
    c:must(1, "set-price-list", "all", '{"currency":"EUR","prices":{"default":"10"}}')
    c:must(1, "add-production", "show", "--title", "Show", "--chart", "hall", "--zone", "UTC", "--price-list", "all")
    local day = os.date("!%Y-%m-%d", os.time() + DAY)
    c:must(1, "add-dates", "show", "--from", day, "--to", day, "--times", "19:30")
    c:must(1, "set-production", "show", "--status", "published")
    c:must(1, "add-event", "undated", "hall")
    return c
end

--- Returns how many days a time in ms is ahead of the real time.
local function days_ahead(ms) return math.floor((ms / 1000 - os.time()) / DAY + 0.5) end

local function is_over(c, i) return assert(c:call(i, "production", "show")):find '"over"' ~= nil end

local function hold(c, i, event, seat, ...)
    local words = { "hold", event, "ann", seat, "--request", event .. seat, ... }
    return process.wait_for("a hold", 30, function() return c:json(i, table.unpack(words)) end)
end

--- Reuses a request ID with other arguments. Repeating the same booking would succeed even if the ID were forgotten.
local function assert_known(c, id)
    local _, why = c:call(1, "book", "undated", "zoe", "A9", "--request", id)
    assert.matches("^CONFLICT", why or "forgotten")
end

describe("a clock that jumps while a node runs", function()
    it("is ignored, and sales continue", function()
        local c = start { n = 1 }
        local held = hold(c, 1, "show-1", "A1")
        step(c, 1, 3 * DAY)
        assert.equal(0, days_ahead(c:must(1, "hold", "show-1", "bob", "A2").expires_at))
        assert.equal("held", c:must(1, "order", held.order).status)
        assert.is_false(is_over(c, 1))
        wait_for_doctor(c, 1, "^error: .* has jumped 3 days ahead.*cluster%-time accept")
        assert.matches("^CONFLICT", select(2, c:call(1, "cluster-time", "set-back")))
        step(c, 1, -YEAR) -- Undoing a backward jump needs no consent.
        wait_for_doctor(c, 1, "^error: .*365 days ahead.*cluster%-time set%-back")
        step(c, 1, 0)
        wait_for_doctor(c, 1, "^ok")
        assert.matches("^CONFLICT", select(2, c:call(1, "cluster-time", "accept")))
    end)

    it("is followed by every node after one consent", function()
        local c = start { n = 3 }
        step(c, 2, 3 * DAY)
        wait_for_doctor(c, 1, "^error: the clock of " .. c.nodes[2].address:gsub("%p", "%%%0"))
        step(c, 1, 3 * DAY)
        step(c, 3, 3 * DAY)
        assert.equal(0, days_ahead(hold(c, 1, "undated", "A1").expires_at))
        assert.equal(3, days_ahead(c:must(c:follower(), "cluster-time", "accept").time))
        for i = 1, 3 do wait_for_doctor(c, i, "^ok") end
        assert.equal(3, days_ahead(hold(c, 1, "undated", "A2").expires_at))

        for i = 1, 3 do step(c, i, 0) end
        process.wait_for("set-back", 30, function() return c:json(c:follower(), "cluster-time", "set-back") end)
        c:kill(c:leader())
        assert.equal(0, days_ahead(hold(c, c:leader(), "show-1", "A3").expires_at))
    end)
end)

local function finding(c, check)
    for _, row in ipairs(c:must(1, "doctor")) do
        if row.check == check then return ("%s: %s: %s"):format(row.status, row.text, row.advice) end
    end
end

describe("a node that was started with its clock an hour back", function()
    it("reports the clock, but neither stopped sales nor a missing backup", function()
        local c = start { n = 1 }
        c:must(1, "backup", "first")
        process.wait_for("the time of the backup is saved", 30, function()
            return select(2, process.run { "find", c.dir, "-name", "last-backup", "-size", "+0" }) ~= ""
        end)
        restart(c, -3600)
        assert.matches("^error: .*60 minutes ahead", finding(c, "clock"))
        assert.matches("^ok", finding(c, "sales"))
        assert.matches("^ok", finding(c, "backup"))
        step(c, 1, -YEAR)
        assert.matches("^warn: .*later than this node's clock", finding(c, "backup"))
    end)
end)

describe("a node that was started with its clock a year ahead", function()
    it("says that nothing can be sold, if that has ended the dates", function()
        local c = start { n = 1 }
        c:must(1, "snapshot")
        restart(c, YEAR)
        assert.matches("^warn: some tickets cannot be sold.*show%-1", finding(c, "sales"))
        c:must(1, "close-event", "undated")
        assert.matches("^error: nothing can be sold.*leapt 365 days.*show%-1.*set%-back", finding(c, "sales"))
        step(c, 1, 0)
        assert.matches("^error: nothing can be sold.*365 days ahead.*show%-1.*set%-back", finding(c, "sales"))
        c:must(1, "cluster-time", "set-back")
        assert.matches("^ok", finding(c, "sales"))
    end)

    it("loses nothing that is stored before the time is set back", function()
        local shop = payments.shop("stripe", "1h")
        finally(function() shop:close() end)
        local c = shop.c
        c:must(1, "deploy-policy", [[return policy { price = function() return 2500 end, commands = {
            command { name = "all-keys", summary = "s", access = "admin", run = function(tx)
                local all = {}
                for _, prefix in ipairs { "", "\1" } do -- Usher's own keys are listed only on request.
                    for _, key in ipairs(tx:keys(prefix, nil, 1000)) do all[#all + 1] = ("%q"):format(key) end
                end
                return { keys = all }
            end } } }]])
        local order = shop:hold()
        local checkout, attempt = shop:check_out(order)
        shop:fake("finish", (shop:check_out(shop:hold())), "paid")
        local ended = c:must(1, "book", "1", "bob", "A50", "--request", "sale").order
        c:must(1, "cancel", ended)
        c:must(1, "remove-event", "2")
        process.wait_for("the payment is recorded", 30, function() return #c:must(1, "payments") == 2
            and c:must(1, "seats", "1").counts.booked == 2 end)
        local function stored()
            local all = {}
            for _, key in ipairs(c:must(1, "all-keys").keys) do
                -- A job's keys change whenever it runs. Of the guests' records, only the clocks of the unpaid seats
                -- are still needed at the right time.
                local is_passing = key:find '^"\\1job' or key:find '^"\\1guests/' and not key:find "clock seat A[12]"
                all[key] = not is_passing or nil
            end
            for _, row in ipairs(c:must(1, "orders", "--event", "1")) do all[row.order] = true end
            return all
        end
        local before = stored()
        assert.matches("clock seat A1", table.concat(c:must(1, "all-keys").keys))

        restart(c, 800 * DAY)
        for minute = 1, 5 do -- Sweeps take several steps.
            c:faults(1, ("clock %d wall"):format(800 * DAY + 60 * minute))
            c:must(1, "set", "wake", "1")
        end
        restart(c, 0)
        c:must(1, "cluster-time", "set-back")
        local after, missing = stored(), {}
        for name in pairs(before) do missing[#missing + 1] = not after[name] and name or nil end
        assert.same({}, missing)
        assert.equal(ended, c:must(1, "book", "1", "bob", "A50", "--request", "sale").order)
        shop:fake("finish", checkout, "paid")
        shop:wait_until("payment", attempt, { status = "paid" })
        shop:wait_until("order", order, { status = "booked" })
    end)

    it("sells again after the time is set back, and keeps what was sold", function()
        local archive = assert(uv.fs_realpath(cluster.directory()))
        local c = start { n = 1, profile = ("archive = %q"):format(archive), folder = archive }
        restart(c, YEAR)
        local held = hold(c, 1, "undated", "A1", "--ttl", "10m")
        local sold = c:must(1, "book", "undated", "bob", "A2", "--request", "sale")
        assert.equal(365, days_ahead(held.expires_at))
        step(c, 1, 0)
        assert.is_true(is_over(c, 1))
        wait_for_doctor(c, 1, "^error: .*365 days ahead.*cluster%-time set%-back")

        assert.equal(0, days_ahead(c:must(1, "cluster-time", "set-back").time))
        wait_for_doctor(c, 1, "^ok")
        assert.is_false(is_over(c, 1))
        assert.near(os.time() + 600, c:must(1, "order", held.order).expires_at / 1000, 120)
        local later = c:must(1, "book", "show-1", "cy", "A1")
        assert.equal(sold.order, c:must(1, "book", "undated", "bob", "A2", "--request", "sale").order)
        assert_known(c, "sale")
        process.wait_for("a restore to a time reaches past the wrong time", 30, function()
            local _, out, err = c:run("restore", "--file", c.config, "-w", "json", "--dry-run", "--until",
                os.date("!%Y-%m-%dT%H:%M:%SZ", os.time() + 600))
            return tonumber(out:match '"index":(%d+)' or 0) >= later.index, out .. err
        end)
        step(c, 1, YEAR) -- The same mistake again is a jump.
        assert.equal(0, days_ahead(c:must(1, "cluster-time").time))

        c:faults(1, ("clock %d wall"):format(DAY // 2 - 1200))
        c:must(1, "book", "undated", "eve", "A5", "--request", "older")
        c:faults(1, ("clock %d wall"):format(DAY // 2))
        c:must(1, "book", "undated", "dee", "A3", "--request", "recent")
        assert.equal("expired", c:must(1, "order", held.order).status)
        c:faults(1, ("clock %d wall"):format(DAY + 600))
        process.wait_for("the old request ID is forgotten", 30, function()
            c:must(1, "set", "wake", "1")
            return c:json(1, "book", "undated", "bob", "A4", "--request", "sale")
        end)
        assert_known(c, "recent")
        c:faults(1, ("clock %d wall"):format(DAY // 2 + DAY - 600)) -- `recent` is 10 minutes short of 24 hours.
        process.wait_for("an ID that is 20 minutes older is forgotten", 30, function()
            c:must(1, "set", "wake", "1")
            return c:json(1, "book", "undated", "eve", "A6", "--request", "older")
        end)
        for _ = 1, 3 do c:must(1, "set", "wake", "1") end -- Each log entry takes the sweep one step further.
        assert_known(c, "recent")

        c:must(1, "snapshot")
        c:stop(1)
        c:start(1)
        c:ready()
        assert.equal("booked", c:must(1, "order", later.order).status)
        c:must(1, "cancel", sold.order)
    end)
end)
