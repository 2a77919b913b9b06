-- Labels: slow
--- Time zones on real nodes: tzdata, the venue's zone, timers and the cinema import.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local tzdata = require "spec.support.tzdata"

local POLICY = [[return policy { commands = {
    command { name = "clock", args = { { "zone", "string" } },
        run = function(_, req) return require("usher.time").date(0, req.zone) end },
    command { name = "month-before", args = { { "event", "event" } },
        run = function(_, req) return { ms = require("usher.rules.common").moment "-30d"(req.event) } end },
} }]]

describe("a node", function()
    local dir, c
    before_each(function() dir = cluster.directory() end)
    after_each(function()
        if c then c:close() end
        c = nil
        os.execute(("rm -r '%s'"):format(dir))
    end)

    local function start(folders, profile)
        cluster.write(dir .. "/policy.lua", POLICY)
        c = cluster.new { n = #folders, env = function(i) return { TZDIR = folders[i] } end,
            profile = ("policy = %q, %s"):format(dir .. "/policy.lua", profile or "") }
        process.wait_for("the policy is active", 20, function() return c:json(1, "clock", "UTC") end)
    end
    local function script(text, ...)
        cluster.write(dir .. "/script.lua", text)
        local _, out, err = c:run("run", dir .. "/script.lua", ...)
        return out .. err
    end
    local function add(id, attributes)
        return c:json(1, "add-event", id, "A 1-4", "--attributes", json.encode(attributes))
    end
    local function wait_for_doctor(status, pattern)
        process.wait_for(pattern, 20, function()
            for _, row in ipairs(c:must(1, "doctor")) do
                if row.check == "tzdata" then return row.status == status and row.text:find(pattern), row.text end
            end
        end)
    end

    it("follows a modified zone file in policies, scripts and events, without a restart", function()
        start { tzdata.folder(dir .. "/tz", "2030a", { ["Europe/Berlin"] = "<+05>-5" }) }
        add("1", { start = "1970-01-02 00:00", zone = "Europe/Berlin" })
        local function hours()
            return ("%d %d %s"):format(c:must(1, "clock", "Europe/Berlin").hour,
                24 - (c:must(1, "event", "1").starts_at or 0) / 3600000, script 'print(date(0, "Europe/Berlin").hour)')
        end
        assert.equal("5 5 5\n", hours())
        tzdata.folder(dir .. "/tz", "2030b", { ["Europe/Berlin"] = "<+07>-7" })
        process.wait_for("the new file is used", 20, function() return hours() == "7 7 7\n" end)
        wait_for_doctor("ok", "2030b")
    end)

    it("finds a zone by an old name that has no file, and no zone outside the folder", function()
        tzdata.put(dir, "Outside", tzdata.file "<+01>-1")
        tzdata.folder(dir .. "/tz", "2030a", { ["Test/New"] = "<+03>-3" })
        tzdata.put(dir .. "/tz", "tzdata.zi", "L Test/New Test/Old\nL ../Outside Test/Link\n")
        tzdata.put(dir .. "/tz", "Test/Damaged", tzdata.file("<+03>-3"):sub(1, 70))
        start { dir .. "/tz" }
        assert.equal(3, c:must(1, "clock", "Test/Old").hour)
        for zone, pattern in pairs { ["../Outside"] = "no time zone", ["Test/Link"] = "no time zone",
            ["Test/Damaged"] = "not a valid time zone file" } do
            assert.matches(pattern, select(2, c:json(1, "clock", zone)))
        end
    end)

    it("says when tzdata is missing, and still sells events in UTC", function()
        start { dir .. "/nothing" }
        assert.matches("tzdata package", select(2, c:json(1, "clock", "Europe/Berlin")))
        assert.matches("tzdata package", select(2, add("1", { start = "2083-07-01 20:00", zone = "Europe/Berlin" })))
        assert(add("1", { start = "2083-07-01 20:00", zone = "UTC" }))
        c:must(1, "book", "1", "ann", "A1")
        wait_for_doctor("warn", "not installed")
    end)

    it("reports different tzdata versions in doctor", function()
        start { tzdata.folder(dir .. "/a", "2030a"), tzdata.folder(dir .. "/b", "2030b") }
        wait_for_doctor("warn", "2030a.*2030b")
        tzdata.folder(dir .. "/a", "2030b")
        wait_for_doctor("ok", "2030b on 2 of 2")
    end)

    it("shows an event without a zone in the venue's zone, but still reads its start as UTC", function()
        start({ tzdata.SYSTEM },
            ('web = { listen = "localhost:%d", shop = { time_zone = "Europe/Berlin" } }'):format(cluster.free_port()))
        for id, text in pairs { a = "2083-04-10 08:00", b = "2083-04-10T08:00Z" } do
            local event = assert(add(id, { start = text }))
            assert.same({ 3574569600000, "Europe/Berlin", 7200000 },
                { event.starts_at, event.time_zone, event.utc_offset_ms })
            assert.equal(3574569600000 - 719 * 3600000, c:must(1, "month-before", id).ms)
            local again = c:must(1, "set-event", id, "--attributes", json.encode { start = text })
            assert.equal(event.starts_at, again.starts_at)
        end
    end)

    it("does not accept an unknown venue zone", function()
        cluster.write(dir .. "/config.lua", [[return { default = { nodes = { "localhost:1" },
            web = { listen = "localhost:2", shop = { time_zone = "Europe/Berln" } } } }]])
        local status, _, err = process.run { cluster.usher, "config", "check", "--file", dir .. "/config.lua" }
        assert.not_equal(0, status)
        assert.matches("web.shop.time_zone: .*did you mean Europe/Berlin", err)
    end)

    it("imports no part of a cinema that has a bad time, and names the showtime in one line", function()
        start { tzdata.SYSTEM }
        local function import(time, ...)
            return c:run("run", "--yes", "lua/scripts/import-cinema.lua", json.encode {
                theaters = { { id = 1, seats = { rows = { { row = "A", seats = 4 } } } } },
                showtimes = { { id = 90, theaterId = 1, time = "2083-07-01 19:00" },
                    { id = 91, theaterId = 1, time = time } } }, ...)
        end
        for _, case in ipairs { { "01.07.2083 19:00" }, { "01.07.2083 19:00", "Europe/Berlin" }, { true },
            { "01.07.2083 19:00", "2083-05-01+03:00" }, { "2083-03-28 02:30", "Europe/Berlin" } } do
            local status, _, err = import(table.unpack(case))
            assert.equal(1, status)
            assert.matches("^[^\n]*showtime 91[^\n]*\n$", err)
            assert.truthy(err:find(tostring(case[1]), 1, true), err)
        end
        assert.matches("^[^\n]*Europe/Berln[^\n]*\n$", select(3, import("2083-07-01 21:00", "Europe/Berln")))
        assert.same({}, c:must(1, "charts"))
        assert.equal(0, (import("2083-07-01T21:00+02:00", "Europe/Berlin")))
        assert.equal("Europe/Berlin", c:must(1, "event", "90").time_zone)
        assert.equal(7200000, c:must(1, "event", "91").starts_at - c:must(1, "event", "90").starts_at)
    end)

    it("runs a daily timer by its zone's clock, also at a time that the clocks skip", function()
        -- Both zones reach 03:00 two seconds after they are written. In the second, the clocks jump to 04:00 then.
        local function write_zones()
            local soon = os.time() + 2
            local east = (3 * 3600 - soon) % 86400
            local offset = ("AAA-%d:%02d:%02d"):format(east // 3600, east // 60 % 60, east % 60)
            local day = os.date("!*t", soon + east).yday - 1
            return tzdata.folder(dir .. "/tz", "2030a", { ["Test/Plain"] = offset,
                ["Test/Gap"] = ("%sBBB,%d/3,%d"):format(offset, day, (day + 100) % 365) })
        end
        cluster.write(dir .. "/timers.lua", [[
            for _, zone in ipairs { "Test/Plain", "Test/Gap" } do
                every("24h at 03:00 " .. zone, function() assert(usher.set(zone, "ran")) end)
            end
            assert(not pcall(every, "24h at 03:00 Test/Unknown", print))]])
        start({ write_zones() }, ("scripts = { %q }"):format(dir .. "/timers.lua"))
        local function ran(zone) return (c:json(1, "get", zone) or {}).value == "ran" end
        process.wait_for("both timers have run", 60, function()
            if process.poll(4, function() return ran "Test/Plain" and ran "Test/Gap" end) then return true end
            write_zones() -- The node was too slow to see that moment.
            c:must(1, "scripts", "reload")
        end)
    end)
end)
