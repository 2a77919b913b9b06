-- Labels: slow
--- What a rebuild gets from an off-site store after a clean stop, and after the store has lost objects.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local machines = require "spec.support.machines"
local process = require "spec.support.process"
local stores = require "spec.support.store"
local terminal = require "spec.support.terminal"

describe("a rebuild from the off-site store", function()
    local c, store, key_file, sold

    local function upload(...)
        c:catch_up()
        for _, i in ipairs { ... } do c:must(i, "backup-offsite") end
    end

    local function start(n, ...)
        store, sold = stores.start(...), 0
        key_file = assert(require("luv").fs_realpath(store.dir)) .. "/key"
        files.write(key_file, select(3, process.run { cluster.usher, "config", "recovery-key" }):match ": (%S+)\n")
        local master = select(2, process.run { cluster.usher, "config", "recovery-key", key_file }):match "%x+"
        local profile = 'master_key = %q, archive = { dir = %q, offsite_wait = "10m" }'
        c = cluster.new { n = n, profile = profile:format(master, store.dir .. "/a") }
        process.wait_for("the settings", 30, function() return c:json(1, "settings-set", store:settings()) end)
        c:must(1, "add-event", "1", "A 1-50")
        upload(1)
    end

    local function sell()
        sold = sold + 1
        c:must(1, "book", "1", "c" .. sold, "A" .. sold)
    end

    --- Sells seats in each of three parts of a log file.
    local function sell_in_three_parts()
        for i = 1, 10 do
            sell()
            c:must(1, "set", "key" .. i, json.encode(("x"):rep(30000)))
        end
    end

    local function run(...)
        local status, out, err = process.run({ cluster.usher, ... }, { env = stores.ENV })
        return status .. " " .. err .. out
    end

    local function dry_run() return run("init", "--restore", store.url, "--recovery-key", key_file, "--dry-run") end

    --- Returns the path of the last object of node i that matches.
    local function object(i, pattern)
        local last
        for path in store:objects():gmatch "(%S+) %d+" do
            last = path:find(("_%d/.*%s$"):format(c.nodes[i].port, pattern)) and path or last
        end
        return (assert(last, store:objects()))
    end

    local function new_machine()
        local m = machines.new(2, cluster.free_port())
        for name, value in pairs(stores.ENV) do m.env[name] = value end
        return m
    end

    after_each(function()
        machines.close()
        for i = 1, c.n do
            if c:running(i) then c:kill(i) end
        end
        c:close()
        store:close()
    end)

    it("has the last sales after a clean stop, or the node says that the store is behind", function()
        start(1)
        sell()
        assert.equal(0, c:stop(1))
        assert.matches("^0 .*restore 1 order", dry_run())
        assert.not_matches("is behind", c:logs())
        c:start(1)
        c:ready()
        upload(1)
        store:switch("full", true)
        sell()
        assert.equal(0, c:stop(1))
        assert.matches("store is behind: it has the entries up to %d+.*507", c:logs())
    end)

    it("passes over what a removed node's folder has lost, and so does the daily test", function()
        start(3)
        c:lead(1)
        sell_in_three_parts()
        upload(1, 2, 3)
        c:must(1, "remove-node", c.nodes[3].address)
        c:kill(3)
        sell()
        upload(1, 2)
        for _, part in ipairs { "000001", "000000" } do
            local path = object(3, "%.log/" .. part)
            local bytes, name = files.read(path), path:match "/([^/]+)/%d+$":gsub("%p", "%%%0")
            for _, damage in ipairs { os.remove, function() files.write(path, bytes:reverse()) end } do
                damage(path)
                assert.matches("^0 .*Passed over: [^\n]*" .. name .. ".*restore 11 orders", dry_run())
            end
            assert.matches(name, c:must(1, "backup-verify").passed_over[1])
            files.write(path, bytes)
        end
    end)

    it("passes over the damaged log of a lost machine whose successor has the same address", function()
        start(3)
        c:lead(1)
        sell_in_three_parts()
        upload(1, 2, 3)
        local address, path = c.nodes[3].address, object(3, "%.log/000000")
        c:kill(3)
        files.write(path, files.read(path):reverse())
        assert.equal(0, (process.run { "rm", "-r", c.dir .. "/default/" .. address, store.dir .. "/a/" .. address }))
        c:start(3)
        process.wait_for("the replacement", 30, function() return c:json(1, "replace-node", address, address) end)
        sell()
        process.wait_for("the new node's upload", 30, function() return c:json(3, "backup-offsite") end)
        upload(1, 2, 3)
        assert.matches("^0 .*Passed over: .*restore 11 orders", dry_run())
    end)

    it("starts from an older full backup if the newest is damaged", function()
        start(1)
        sell()
        c:must(1, "encrypt-again")
        sell()
        upload(1)
        c:kill(1)
        files.write(object(1, "%.usher/000000"), "damaged")
        assert.matches("^0 .*Passed over: [^\n]*%.usher.*restore 2 orders", dry_run())
    end)

    it("says what is missing if the only copy has a hole, and restores what precedes it", function()
        start(1)
        for _ = 1, 2 do
            sell()
            upload(1)
        end
        sell_in_three_parts()
        upload(1)
        c:kill(1)
        os.remove(object(1, "%.log/000001"))
        assert.matches("^1 .*has lost .*would lack the changes after", dry_run())
        assert.matches("^1 .*%-%-until %d+", run("restore", "--offsite", store.url, "--dry-run", "--file", c.config))
        assert.matches("has lost .*Restored %d orders.*Later changes may be missing",
            (new_machine():init("--restore", store.url, "--recovery-key", key_file)))
    end)

    it("uses the newest files although a lost archive has numbered them from 1 again", function()
        start(1)
        for _ = 1, 2 do
            sell()
            c:must(1, "encrypt-again")
        end
        c:kill(1)
        assert.equal(0, (process.run { "rm", "-r", store.dir .. "/a" }))
        c:start(1)
        c:ready()
        upload(1)
        sell()
        upload(1)
        assert.matches("^0 .*restore 3 orders", dry_run())
    end)

    it("continues the newest of several clusters, and offers at a terminal to start with sales closed", function()
        start(1)
        sell()
        c:stop(1)
        assert.matches("^0 ", run("recover", ("%s/default/%s"):format(c.dir, c.nodes[1].address), "--address",
            c.nodes[1].address))
        c:start(1)
        c:ready()
        sell()
        upload(1)
        c:kill(1)
        local m = new_machine()
        local t = terminal.start({ "env", "-C", m.dir, machines.usher, "init", "--address", m.address, "--web", m.web,
            "--restore", store.url, "--recovery-key", key_file }, { dir = store.dir, env = m.env, width = 250 })
        finally(function() t:close() end)
        local function wait_for(text)
            process.wait_for(text, 120, function() return t:screen():find(text), t:screen() end)
        end
        wait_for "Start with sales closed"
        t:line "y"
        wait_for "holds 2 clusters.*Restored 2 orders.*runs until"
        assert.equal("closed", m:must("event", "1").status)
        t:interrupt "[ended"
    end)

    describe("that has later sales than the restored state", function()
        local function finding(pattern)
            return process.wait_for(pattern, 60, function()
                local text = json.encode(c:json(1, "doctor") or {})
                return text:find(pattern) and text, text
            end)
        end

        local function lose_disk_and_restore(...)
            assert.equal(0, c:stop(1))
            assert.equal(0, (process.run { "rm", "-r", c.dir .. "/default", store.dir .. "/a" }))
            assert.matches("^0 ", run("restore", "--id", "0", "--closed", "--file", c.config, ...))
            c:start(1)
            c:ready()
        end

        local function copy(from, to) assert.equal(0, (process.run { "cp", "-a", from, to })) end

        local function move_store()
            c:must(1, "settings-set", store:settings(store.url .. "-new"))
            local moved = c:must(1, "status").applied
            process.wait_for("the last entries in the former store", 30, function()
                local said = run("restore", "--offsite", store.url, "--dry-run", "-w", "json", "--file", c.config)
                return tonumber(said:match '"index":(%d+)' or 0) >= moved, said
            end)
        end

        local function assert_carries_over(count)
            finding("that this one lacks; the changes are: [^\"]*order")
            local result = c:must(1, "carry-over")
            assert.same({ count, {}, {} }, { result.carried, result.conflicts, result.left_out })
            assert.equal(0, c:must(1, "carry-over").carried)
            assert.not_matches("lacks", json.encode(c:json(1, "doctor")))
            c:must(1, "reopen-sales")
            assert.matches("^TAKEN", select(2, c:call(1, "book", "1", "other", "A" .. sold)))
        end

        it("brings them after the restore of a backup file, also the cancellation that follows it", function()
            start(1)
            local order = c:must(1, "book", "1", "ann", "A50").order
            assert.matches("^0 ", run("backup", store.dir .. "/night.usher", "--file", c.config))
            c:must(1, "cancel", order)
            sell()
            sell()
            lose_disk_and_restore(store.dir .. "/night.usher")
            assert_carries_over(3)
            c:must(1, "book", "1", "other", "A50")
        end)

        it("leaves out the mistake after a chosen point, until it is taken", function()
            start(1)
            local booked = c:must(1, "book", "1", "ann", "A50")
            c:must(1, "cancel", booked.order)
            sell()
            lose_disk_and_restore("--yes", "--offsite", store.url, "--until", ("%d"):format(booked.index))
            c:must(1, "reopen-sales")
            local result = c:must(1, "carry-over")
            assert.same({ 1, { booked.order } }, { result.carried, result.left_out })
            assert.equal(1, c:must(1, "carry-over", "--take", booked.order).carried)
        end)

        it("brings them after the way back from an image that names the former store", function()
            start(1)
            c:pause(1)
            copy(c.dir .. "/default", store.dir .. "/data-image")
            copy(store.dir .. "/a", store.dir .. "/archive-image")
            c:resume(1)
            sell()
            move_store()
            sell()
            upload(1)
            assert.equal(0, c:stop(1))
            assert.equal(0, (process.run { "rm", "-r", c.dir .. "/default", store.dir .. "/a" }))
            copy(store.dir .. "/data-image", c.dir .. "/default")
            copy(store.dir .. "/archive-image", store.dir .. "/a")
            c:start(1)
            finding "restore %-%-put%-back"
            assert.matches("^0 ", run("restore", "--put-back", "--yes", "--file", c.config))
            c.nodes[1].process:wait(60)
            c:start(1)
            c:ready()
            assert.same({}, c:must(1, "carry-over").conflicts)
            c:must(1, "reopen-sales")
            for _, seat in ipairs { "A1", "A2" } do
                assert.matches("^TAKEN", select(2, c:call(1, "book", "1", "other", seat)))
            end
        end)

        it("brings them after the recovery of a survivor that was behind", function()
            start(1)
            c:pause(1)
            copy(c.dir .. "/default", store.dir .. "/survivor")
            c:resume(1)
            sell()
            assert.equal(0, c:stop(1))
            assert.equal(0, (process.run { "rm", "-r", c.dir .. "/default", store.dir .. "/a" }))
            copy(store.dir .. "/survivor", c.dir .. "/default")
            local address = c.nodes[1].address
            assert.matches("^0 ", run("recover", c.dir .. "/default/" .. address, "--address", address))
            c:start(1)
            c:ready()
            assert_carries_over(1)
        end)

        it("brings them after a restore from the former store, whose retired seasons it has too", function()
            start(1)
            local season = store.dir .. "/past.db"
            c:must(1, "add-event", "old", "A 1-3", "--attributes", '{"start":"2020-01-01T20:00Z"}')
            assert.matches("^0 ", run("retire", season, "--before", "2021-01-01", "--yes", "--file", c.config))
            sell()
            move_store()
            sell()
            sell()
            upload(1)
            lose_disk_and_restore("--yes", "--offsite", store.url)
            assert_carries_over(2)
            os.remove(season)
            assert.matches("^0 ", run("retired", season, "fetch", "--file", c.config))
            os.remove(store:objects():match "(%S+%-new/seasons/%x+/current) ")
            upload(1)
            finding "no copy of these retired seasons: past.db"
        end)
    end)

    it("keeps a season's file until another upload is complete, in a store that only names versions", function()
        start(1, "r2")
        local season = store.dir .. "/past.db"
        c:must(1, "add-event", "old", "A 1-3", "--attributes", '{"start":"2020-01-01T20:00Z"}')
        assert.matches("^0 ", run("retire", season, "--before", "2021-01-01", "--yes", "--file", c.config))
        local contents = store:contents()
        local id, first = store:objects():match "/seasons/(%x+)/(%x+)/1 "
        local function error_of(...) return select(2, c:call(1, "retire-copy", ...)) or "none" end
        assert.matches("^CONFLICT", error_of("put", id, "1", "--upload", first, "--data=AAAA"))
        assert.matches("^CONFLICT", error_of("commit", id, "1", "--upload", "abc"))
        assert.is_nil(store:lost_since(contents))
        c:must(1, "retire-copy", "put", id, "1", "--upload", "abc", "--data=AAAA")
        assert.is_nil(c:must(1, "retire-copy", "commit", id, "1", "--upload", "abc").undeleted)
        assert.not_matches(first .. "/1 ", store:objects(), 1, true)
    end)
end)
