-- Labels: slow
--- Off-site backups, against a store on loopback that checks signatures. To use another store that runs on this
--- machine, set USHER_S3_URL to an empty folder of a bucket, and USHER_S3_KEY_ID and USHER_S3_SECRET.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"

local OTHER_STORE = os.getenv "USHER_S3_URL"
local KEY_ID = os.getenv "USHER_S3_KEY_ID" or "test-key"
local SECRET = os.getenv "USHER_S3_SECRET" or "store/secret+0123456789"

describe("off-site backups", function()
    local c, dir, store, store_port, url, web, profile

    local function start_store()
        store = process.start({ "/usr/bin/python3", "spec/support/s3_store.py", tostring(store_port), dir .. "/store" },
            { out = ("%s/store-%f.out"):format(dir, process.now()) })
        store:await_ready()
    end

    --- Writes the profile. `keys` is Lua text with further keys.
    local function configure(keys, keep)
        files.write(c.config, (profile:gsub("KEYS", function()
            return ("archive = { dir = %q, keep = %q }, %s"):format(c.dir .. "/archive", keep or "14d", keys)
        end)))
    end

    --- Returns the profile's `master_key`, as the recovery key gives it.
    local function master_key()
        local status, out = process.run { cluster.usher, "config", "recovery-key", dir .. "/recovery-key" }
        assert.equal(0, status)
        return ("master_key = %q"):format(out:match "%x+")
    end

    local function start()
        c:start(1)
        c:ready()
        process.wait_for("level 4", 30, function() return c:must(1, "status").feature_level >= 4 end)
    end

    local function doctor(check)
        for _, row in ipairs(c:must(1, "doctor")) do
            if row.check == check then return row end
        end
    end

    local function copy()
        local status, out, err = c:run "backup-offsite"
        return status == 0, out .. err
    end

    local function restore(secret, ...)
        local status, out, err = process.run({ cluster.usher, "restore", "--yes", "--offsite", url,
            "--file", c.config, ... },
            { env = { AWS_ACCESS_KEY_ID = KEY_ID, AWS_SECRET_ACCESS_KEY = secret, AWS_REGION = "eu-test-1" } })
        return status == 0, out .. err
    end

    local function lose_the_machine()
        c:kill(1)
        assert.equal(0, (process.run { "rm", "-r", c.dir .. "/default", c.dir .. "/archive" }))
    end

    local sold = {}

    local function sell(count)
        for _ = 1, count do
            sold[#sold + 1] = c:must(1, "book", "1", "customer-annabel", "A" .. #sold + 1).order
        end
    end

    --- Stores enough for a file of several parts.
    local function add_bulk(name)
        for i = 1, 22 do c:must(1, "set", name .. i, json.encode(("x"):rep(60000))) end
    end

    setup(function()
        dir, store_port, web = cluster.directory(), cluster.free_port(), cluster.free_port()
        url = OTHER_STORE or ("http://127.0.0.1:%d/backups/playhouse"):format(store_port)
        files.write(dir .. "/recovery-key",
            select(3, process.run { cluster.usher, "config", "recovery-key" }):match ": (%S+)\n")
        start_store()
        c = cluster.new { n = 1, start = false, profile = ('web = { listen = "localhost:%d" }, KEYS'):format(web) }
        profile = files.read(c.config)
        configure ""
        start()
        c:must(1, "add-event", "1", "A 1-50")
        sell(2)
        add_bulk "first"
    end)

    teardown(function()
        store:kill()
        c:close()
    end)

    it("need a master key, and send nothing from before it in plain text", function()
        local settings = { "settings-set", "offsite.url=" .. url, "offsite.region=eu-test-1",
            "offsite.key_id=" .. KEY_ID, "offsite.secret=wrong" }
        assert.matches("^CONFLICT .*master_key", select(2, c:call(1, table.unpack(settings))))
        process.wait_for("the plain archive", 30, function() return c:must(1, "status").archive.index > 0 end)
        c:stop(1)
        configure(master_key())
        start()
        c:must(1, table.unpack(settings))
        assert.matches("SignatureDoesNotMatch", select(2, copy()))
        assert.same({ "warn", "warn" }, { doctor "offsite".status, doctor "quorum".status })
        c:must(1, "settings-set", "offsite.secret=" .. SECRET)
        sell(2)
        add_bulk "second"
        assert(copy())
        assert.same({ "ok", "ok" }, { doctor "offsite".status, doctor "quorum".status })
        for _, text in ipairs { "customer-annabel", SECRET } do
            assert.equal("", (select(2, process.run { "grep", "-rlaF", "-e", text, dir .. "/store" })))
        end
        assert.equal("", (select(2, process.run { "grep", "-rlaF", "-e", SECRET, c.dir })))
    end)

    if not OTHER_STORE then
        it("report a store that is full or down, and catch up", function()
            files.write(dir .. "/store.full", "")
            sell(2)
            assert.matches("InsufficientStorage", select(2, copy()))
            assert.matches("507", doctor "offsite".text)
            store:kill()
            store:wait(10)
            sell(2)
            assert.matches("cannot be reached", select(2, copy()))
            process.wait_for("the metric grows", 30, function()
                return select(2, curl.new(web):get(1, "/metrics")):find "\nusher_offsite_lag_seconds [1-9]"
            end)
            os.remove(dir .. "/store.full")
            start_store()
            process.wait_for("the copy", 30, copy)
        end)
    end

    it("rebuild a lost machine twice, with every ticket and the stored secret", function()
        for round = 1, 2 do
            sell(2)
            assert(copy())
            lose_the_machine()
            if round == 1 then
                assert.matches("SignatureDoesNotMatch", select(2, restore "wrong"))
                configure(("master_key = %q"):format(("x"):rep(32)))
                assert.matches("encrypted", select(2, restore(SECRET)))
                configure(master_key())
            end
            assert(restore(SECRET))
            start()
            assert.is_nil(doctor "restore")
        end
        for _, order in ipairs(sold) do assert.equal("booked", c:must(1, "order", order).status) end
        assert(copy())
    end)

    if not OTHER_STORE then
        it("delete what the archive no longer keeps", function()
            local function objects() return select(2, process.run { "find", dir .. "/store", "-type", "f" }) end
            local oldest = objects():match "/(%d+%-%x+%-%d+%-%d+%.usher)/"
            c:stop(1)
            configure(master_key(), "1s")
            start()
            process.wait_for("the old files are deleted", 30, function()
                return copy() and not objects():find(oldest, 1, true)
            end)
            assert(restore(SECRET, "--dry-run"))
        end)
    end
end)
