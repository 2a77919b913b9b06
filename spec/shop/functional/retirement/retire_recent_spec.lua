-- Labels: slow
--- Tests the grace period of `usher retire`, what tells users about its file, and the file's off-site copy.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local retirement = require "spec.shop.support.retirement"

local DAY, DATES = 86400, 60

local function day(ago) return os.date("!%Y-%m-%d", os.time() - ago * DAY) end

describe("a retired season", function()
    local c, store, dir, file, old, recent, reports, keys_before

    local function sell(event, ago)
        c.line('add-event %s hall --currency EUR --attributes {"start":"%sT19:00:00Z"}', event, day(ago))
        local order
        for n = 1, 3 do
            order = c.line("book %s ann A%d --set-price %d --method card --booked-at %sT10:00:00Z", event, n,
                1000 + ago * n, day(ago + n)).order
        end
        return order
    end

    local function stored_objects()
        return (select(2, process.run { "grep", "-rl", "", dir .. "/store" }):gsub("[^\n]*\n", function(line)
            return line:find "seasons" and line or ""
        end))
    end

    setup(function()
        local port = cluster.free_port()
        dir = cluster.directory()
        store = process.start({ "/usr/bin/python3", "spec/support/s3_store.py", tostring(port), dir .. "/store" },
            { out = dir .. "/store.out" })
        store:await_ready()
        c = retirement.new { n = 1, profile = ([[master_key = %q, archive = %q, offsite = { region = "eu-test-1",
            url = "http://127.0.0.1:%d/backups/playhouse", key_id = "test-key", secret = "store/secret+0123456789" }]])
            :format(("6d"):rep(32), require("luv").fs_realpath(dir) .. "/archive", port) }
        file = c.dir .. "/past.db"
        c.line 'add-chart hall [{"row":"A","seats":3}]'
        for i = 1, DATES do old = sell("old-" .. i, 200 + i) end
        c.line("set-contact %s --name Lindqvist --email al@example.org", old)
        recent = sell("recent", 14)
        reports, keys_before = c.reports(day(400), day(1)), c.line "snapshot".counts.kv
        local done = c.usher("retire", file, "--before", day(2), "--contacts", "--yes", "--file", c.config)
        assert.equal(3 * DATES, done.orders)
    end)
    teardown(function()
        store:kill()
        retirement.close(c)
        process.run { "rm", "-r", dir }
    end)

    it("leaves the orders of two weeks ago in the cluster", function()
        assert.equal("booked", c.line("order %s", recent).status)
        assert.equal("open", c.line "event recent".status)
    end)

    it("is named by errors and by `usher sql`", function()
        assert.matches('^NOTFOUND.*may have been retired.*"past.db"', select(2, c:call(1, "cancel", old)))
        assert.matches('^NOTFOUND.*was retired.*"past.db"', select(2, c:call(1, "event", "old-1")))
        assert.not_matches("retired", select(2, c:call(1, "event", "typo")))
        assert.matches("180 in past.db", (select(3, c:run("sql", "SELECT count(*) FROM orders", "--file", c.config))))
        assert.equal("", (select(3, c:run("sql", "SELECT count(*) FROM orders", "--from", file))))
    end)

    it("keeps the same reports in few keys", function()
        assert.same(reports, c.reports(day(400), day(1)))
        assert.near(DATES, c.line "snapshot".counts.kv - keys_before, 25) -- One for each date, and a few for a month.
    end)

    it("comes back from the off-site store, which has no plain text and obeys erasures", function()
        local function fetch_again()
            local content = files.read(file)
            assert(os.remove(file))
            assert.equal(0, (c:run("retired", file, "fetch")))
            assert.is_true(content == files.read(file))
            return content
        end
        assert.truthy(fetch_again():find "Lindqvist")
        assert.matches("CONFLICT.*already exists", (select(3, c:run("retired", file, "fetch"))))
        assert.equal(1, (process.run { "grep", "-rqE", "Lindqvist|SQLite|H4sI", dir .. "/store" }))
        local before = stored_objects()
        assert.equal(1, c.usher("retired", file, "erase", "al@example.org", "--yes").contacts)
        assert.is_nil(fetch_again():find "Lindqvist")
        assert.equal(#before, #stored_objects())
        assert.not_equal(before, stored_objects())
    end)

    it("says so if the store is down, and can be repeated", function()
        store:kill()
        local status, _, err = c:run("retire", file .. "2", "--before", day(2), "--grace", "7d", "--yes", "--file",
            c.config)
        assert.equal(1, status)
        assert.matches("is retired, but its file is not off%-site.*repeat the command", err)
        assert.same(reports, c.reports(day(400), day(1)))
    end)
end)
