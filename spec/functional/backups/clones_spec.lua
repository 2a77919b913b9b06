-- Labels: slow
--- Clones, moves and snapshots of a server with a store. spec/unit/backups/mandate has all short sequences of them.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local machines = require "spec.support.machines"
local process = require "spec.support.process"
local stores = require "spec.support.store"

local PROFILE = [[return { default = { nodes = { %q }, listen = %q, web = { listen = %q }, master_key = %q,
    archive = { dir = %q, alive_for = "8s", offsite_wait = "60s" } } }]]

describe("a server with an off-site store", function()
    local store, live

    local function shell(...) assert.equal(0, (process.run { ... })) end

    local function new_machine(address, archive)
        local m = machines.new(1, cluster.free_port())
        for name, value in pairs(stores.ENV) do m.env[name] = value end
        m.env.USHER_ADDR = m.address
        files.write(m.dir .. "/config.lua", PROFILE:format(address or m.address, m.address, m.web, ("k"):rep(32),
            archive or m.dir .. "/archive"))
        return m
    end

    local function await(m, pattern, ...)
        local words = { ... }
        process.wait_for(pattern, 60, function()
            local _, out = m:run(table.unpack(words))
            return out:find(pattern), out .. m.node:output()
        end)
    end

    local function start(m, ...)
        m.node = m:start("node", "--id", "0", "--no-console", ...)
        await(m, "^%[", "events", "--linearizable", "-w", "json")
    end

    local function sell(m, seat)
        m:must("book", "1", "ann", seat)
        await(m, '"index"', "backup-offsite", "-w", "json")
    end

    local function copy_disk(from, to)
        if live.node and not live.node:ended() then live.node:pause() end
        shell("cp", "-a", from.dir .. "/data", from.dir .. "/archive", to.dir)
        if live.node and not live.node:ended() then live.node:resume() end
    end

    local function clone(option, archive)
        local m = new_machine(nil, archive)
        copy_disk(live, m)
        assert.equal(0, (m:run("change-addresses", live.address .. "=" .. m.address, option)))
        return m
    end

    local function restorable(...)
        local _, out = live:run("restore", "--dry-run", ...)
        return tonumber(out:match "orders_live +(%d+)") or out
    end

    local function assert_whole(m, orders)
        await(m, '"bytes"', "backup-verify", "-w", "json")
        assert.same({ orders, orders }, { #m:must "orders", restorable("--offsite", store.url) })
        assert.equal("ok", m:must "health".status)
        assert.not_matches("\nrestore ", select(2, m:run "doctor"))
    end

    local function readiness(m)
        return (select(2, process.run { "curl", "-s", "--noproxy", "*", "http://" .. m.web .. "/readyz" }))
    end

    before_each(function()
        store, live = stores.start(), new_machine()
        start(live)
        live:must("add-event", "1", "A 1-9")
        live:must("settings-set", store:settings())
        sell(live, "A1")
    end)
    after_each(function()
        machines.close()
        store:close()
    end)

    it("sells on after it goes back to a snapshot that lacks only its own entries", function()
        for i, paths in ipairs { { "data", "archive" }, { "data" } } do
            local image = new_machine()
            live:must("hold", "1", "bob", "A9", "--ttl", "2s")
            copy_disk(live, image)
            process.wait_for("the expiry", 30, function() return not live:must("seats", "1").taken.A9 end)
            for _ = 1, 4 do live:must "health" end
            live:stop()
            for _, path in ipairs(paths) do
                shell("rm", "-r", live.dir .. "/" .. path)
                shell("mv", image.dir .. "/" .. path, live.dir)
            end
            start(live)
            sell(live, "A" .. i + 1)
            live:must "backup-verify"
            assert.same({ i + 1, i + 1 }, { restorable("--offsite", store.url), restorable("--until", "end") })
        end
    end)

    it("notices that it has lost the change of a user who is named like the node's own work", function()
        local image, path = new_machine(), live.dir .. "/config.lua"
        live:stop()
        local users = 'users = { jobs = { password = "pw", access = "admin" } }, '
        files.write(path, (files.read(path):gsub("master_key", users .. "%0")))
        live.env.USHER_PASSWORD = "pw"
        copy_disk(live, image)
        start(live)
        live:must("close-event", "1", "--user", "jobs")
        await(live, '"index"', "backup-offsite", "-w", "json", "--user", "jobs")
        live:stop()
        shell("rm", "-r", live.dir .. "/data", live.dir .. "/archive")
        copy_disk(image, live)
        start(live)
        await(live, "restore +error", "doctor", "--user", "jobs")
    end)

    it("lists the changes of a clone when it asks whether they were tests", function()
        live:stop()
        local m = clone()
        start(m)
        m:must("add-event", "trial", "A 1-2")
        local order = m:must("book", "1", "tester", "A9").order
        await(m, '"index"', "backup-offsite", "-w", "json")
        start(live)
        await(live, "restore +error .*the changes are: add%-event trial, order " .. order, "doctor")
    end)

    it("stays live if its clone has started first", function()
        live:stop()
        local m = clone()
        start(m)
        for _ = 1, 3 do m:must "health" end
        m:must "backup-offsite"
        start(live)
        sell(live, "A2")
        await(m, "copy +warn", "doctor")
        m:must("book", "1", "tester", "A9")
        await(m, "nobody has declared", "doctor")
        process.wait_for("the clone's files are aside", 60, function() return store:objects():find "/aside/left" end)
        assert_whole(live, 2)
    end)

    it("opens again once a clone with tests is declared a copy", function()
        live:stop()
        local m = clone()
        start(m)
        sell(m, "A9")
        start(live)
        assert.matches("DENIED", select(2, live:run("book", "1", "ann", "A9")))
        await(live, "restore +error .*or a clone of it.*decide which.*promote %-%-force", "doctor")
        assert.matches("CONFLICT .*decide which.*promote %-%-force", select(2, live:run "promote"))
        m:stop()
        start(m, "--copy")
        await(live, '"status":"open"', "event", "1", "-w", "json")
        sell(live, "A9")
        assert_whole(live, 2)
    end)

    it("gets the sales of a clone that it overrules", function()
        live:stop()
        local m = clone()
        start(m)
        sell(m, "A9")
        m:stop()
        start(live)
        local question = "only tests[^;]*promote %-%-force"
        await(live, "restore +error .*usher restore %-%-put%-back.*" .. question, "doctor")
        assert.matches("CONFLICT .*lacks changes.*" .. question, select(2, live:run "promote"))
        assert.matches('"ready":true', readiness(live))
        assert.matches("is live now", select(2, live:run("promote", "--force")))
        assert.equal(1, live:must "carry-over".carried)
        live:must "reopen-sales"
        assert_whole(live, 2)
    end)

    it("leaves abandoned tests behind, also in a later restore", function()
        local image = new_machine()
        copy_disk(live, image)
        sell(live, "A9")
        live:stop()
        shell("rm", "-r", live.dir .. "/data", live.dir .. "/archive")
        copy_disk(image, live)
        start(live)
        await(live, "restore +error", "doctor")
        assert.matches("is live now", select(2, live:run("promote", "--force")))
        live:must("carry-over", "--abandon")
        live:must "reopen-sales"
        sell(live, "A2")
        live:stop()
        local m = new_machine()
        assert.equal(0, (m:run("restore", "--yes", "--offsite", store.url)))
        start(m)
        await(m, '"carried":0', "carry-over", "-w", "json")
        assert.same({ A1 = "booked", A2 = "booked" }, m:must("seats", "1").taken)
    end)

    it("and an identical container both sell, until one command settles it", function()
        local twin = new_machine(live.address)
        copy_disk(live, twin)
        os.remove(("%s/data/default/%s/machine"):format(twin.dir, live.address)) -- Its other folder would tell.
        start(twin)
        for _, m in ipairs { live, twin } do await(m, "CONFLICT .*clone", "health") end
        live:must("book", "1", "ann", "A2")
        twin:must("book", "1", "bob", "A3")
        live:stop()
        start(live)
        assert.matches("CONFLICT .*clone", select(2, live:run "health"))
        assert.matches("is live now", select(2, live:run "promote"))
        await(twin, '"status":"closed"', "event", "1", "-w", "json")
        assert.matches("has replaced", readiness(twin))
        await(live, "restore +warn .*the changes are: order .*carry%-over", "doctor")
        assert.equal(1, live:must "carry-over".carried)
        assert_whole(live, 3)
    end)

    describe("that is frozen while another start of its data runs", function()
        local twin

        local function newest_sign()
            local at = 0
            for path in store:objects():gmatch "%S+/alive/%S+" do
                local is_read, text = pcall(files.read, path)
                at = math.max(at, is_read and tonumber(text:match '"at":(%d+)') or 0)
            end
            return at
        end

        before_each(function()
            twin = new_machine(live.address)
            live.node:pause()
            local frozen_at = newest_sign()
            shell("cp", "-a", live.dir .. "/data", live.dir .. "/archive", twin.dir)
            os.remove(("%s/data/default/%s/machine"):format(twin.dir, live.address))
            start(twin)
            process.wait_for("the twin's sign", 60, function() return newest_sign() > frozen_at + 6000 end)
        end)
        after_each(function() live.node:resume() end)

        local function go_back()
            twin.node:kill()
            twin.node:wait(30)
            live.node:resume()
        end

        it("has gone back to a snapshot with memory, and sells no seat again", function()
            sell(twin, "A2")
            go_back()
            process.wait_for("the doubt", 60, function() return not readiness(live):find '"ready":true' end)
            assert.matches("^DENIED", select(2, live:run("book", "1", "bob", "A2")))
            await(live, "restore +error .*the changes are: order %w+ ", "doctor")
            assert.equal(2, restorable("--offsite", store.url))
        end)

        it("needs no step after such a snapshot if nothing was sold", function()
            go_back()
            sell(live, "A2")
            await(live, '"status":"ok"', "health", "-w", "json")
            assert_whole(live, 2)
        end)

        it("sells on if that is a clone that still runs", function()
            sell(twin, "A2")
            live.node:resume()
            await(live, "CONFLICT .*clone of it at", "health")
            live:must("book", "1", "bob", "A3")
        end)
    end)

    it("is not ready on a new machine while its last sign is fresh, unless it was declared moved", function()
        live.node:kill()
        live.node:wait(30)
        local sign = store:objects():match "%S+/alive/%S+"
        files.write(sign, (files.read(sign):gsub('"lasts_ms":%d+', '"lasts_ms":600000')))
        local m = clone()
        start(m)
        await(m, "copy +warn +payments", "doctor")
        assert.matches('"ready":false.*payments wait', readiness(m))
        assert.equal("degraded", m:must "health".status)
        m:stop()
        start(m, "--moved")
        sell(m, "A2")
        assert.matches('"ready":true', readiness(m))
    end)

    it("is not replaced by its clone because --moved has stayed in the start command", function()
        live:stop()
        local address = live.address
        local moved = new_machine(address)
        copy_disk(live, moved)
        live = moved
        start(live, "--moved")
        sell(live, "A2")
        local m = new_machine(address)
        copy_disk(live, m)
        for _ = 1, 2 do
            m:stop()
            start(m, "--moved")
            await(m, "copy +warn +this node is a copy", "doctor")
        end
        sell(live, "A3")
        assert_whole(live, 3)
    end)

    it("is not ready while it takes no money, because its archive has later sales", function()
        local image = new_machine()
        copy_disk(live, image)
        sell(live, "A2")
        live:stop()
        shell("rm", "-r", live.dir .. "/data")
        shell("mv", image.dir .. "/data", live.dir)
        start(live)
        await(live, "restore +error", "doctor")
        assert.matches("^CONFLICT", select(2, live:run "health"))
        process.wait_for("/readyz", 30, function() return readiness(live):find '"ready":false.*takes no payments' end)
    end)

    it("takes money as a clone that has been live, then a copy, and is then promoted", function()
        files.write(live.dir .. "/policy.lua", "return policy { price = function() return 1000 end }")
        assert.equal(0, (live:run("policy", "deploy", "policy.lua")))
        live:stop()
        local m = clone()
        start(m)
        m:must "backup-offsite"
        start(live)
        await(m, "copy +warn +this node is a copy", "doctor")
        live:stop()
        assert.matches("is live now", select(2, m:run "promote"))
        sell(m, "A2")
        sell(m, "A3")
        assert.equal("ok", m:must "health".status)
    end)

    it("hands its last sales to the cluster that has replaced it", function()
        store:switch("denied", true)
        live:must("book", "1", "ann", "A2")
        live.node:kill()
        live.node:wait(30)
        store:switch("denied", false)
        local m = new_machine()
        assert.equal(0, (m:run("restore", "--yes", "--offsite", store.url)))
        start(m)
        assert.matches("CONFLICT .*does not write to the store yet",
            select(2, m:run("console", "--read-only", "-c", "backup-verify")))
        m:must("jobs", "resume")
        sell(m, "A3")
        start(live)
        await(m, "restore +warn .*carry%-over", "doctor")
        assert.equal(1, m:must "carry-over".carried)
        assert_whole(m, 3)
    end)

    it("restores nothing of a copy that shares its archive", function()
        live:stop()
        local m = clone("--copied", live.dir .. "/archive")
        start(m)
        m:must("book", "1", "tester", "A9")
        local folder = m:must "status".archive.folder
        m:stop()
        assert.equal(1, restorable("--until", "end"))
        assert.matches("CONFLICT .*staging copy", select(2, new_machine():run("restore", "--until", "end", "--archive",
            folder)))
    end)

    it("goes on with its backups if the store replaces no object, and reports the refused sign", function()
        store:switch("write-once", true)
        for seat = 2, 3 do sell(live, "A" .. seat) end
        assert.equal(3, restorable("--offsite", store.url))
        await(live, "offsite +error .*sign of life", "doctor")
    end)
end)
