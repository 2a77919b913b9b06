-- Labels: slow
--- Off-site backups to stores with the rules of real services.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local stores = require "spec.support.store"

describe("an off-site store", function()
    local c, store

    local function start(url, ...)
        store = stores.start(...)
        c = cluster.new { n = 1, start = false, profile = ('master_key = %q, archive = ARCHIVE'):format(("k"):rep(32)) }
        local archive = ('{ dir = %q, keep = "14d" }'):format(c.dir .. "/archive")
        files.write(c.config, (files.read(c.config):gsub("ARCHIVE", archive)))
        c:start(1)
        c:ready()
        process.wait_for("the settings", 30, function()
            return c:json(1, "settings-set", store:settings(store.origin .. url))
        end)
        c:must(1, "add-event", "1", "A 1-50")
    end

    local function restore(url)
        local _, out, err = process.run({ cluster.usher, "restore", "--offsite", store.origin .. url, "--file",
            c.config, "--dry-run" }, { env = stores.ENV })
        return out .. err
    end

    after_each(function()
        c:close()
        store:close()
    end)

    for _, path in ipairs { "", "/jazz/2027" } do
        it(("may have the bucket in its host name, with the path '%s'"):format(path), function()
            start(path, "in-host")
            c:must(1, "book", "1", "ann", "A1")
            c:must(1, "backup-offsite")
            assert.matches("/store" .. path .. "/localhost_", store:objects(), 1, true)
            assert.matches("orders_live +1", restore(path))
        end)
    end

    it("is quoted when it refuses, and must have a bucket", function()
        start("/backups", "full")
        assert.matches("507 (InsufficientStorage: The quota of 10 GB is used up. Buy more.)",
            select(2, c:call(1, "backup-offsite")), 1, true)
        assert.matches("names the bucket", restore "")
    end)

    it("may be busy for a moment", function()
        start("/backups", "busy")
        c:must(1, "book", "1", "ann", "A1")
        c:must(1, "backup-offsite")
        assert.matches("orders_live +1", restore "/backups")
        assert.not_matches("off-site backups fail", c:logs(), 1, true)
    end)

    it("may deny the access to a missing object, and swap two uploads of one second", function()
        start("/backups/jazz", "ceph", "swapping")
        c:must(1, "book", "1", "ann", "A1")
        c:must(1, "backup-offsite")
        c:must(1, "book", "1", "bob", "A2")
        c:stop(1)
        assert.matches("orders_live +2", restore "/backups/jazz")
    end)

    it("may name versions that it does not keep", function()
        start("/backups", "r2")
        for _ = 1, 2 do c:must(1, "backup-offsite") end
        local _, out = c:run "doctor"
        assert.matches("offsite +ok", out)
        assert.not_matches("old versions", out)
    end)

    it("loses the versions of expired files, unless they are locked", function()
        start("/backups/jazz", "versioned", "locked")
        for i = 1, 3 do
            c:must(1, "book", "1", "c" .. i, "A" .. i)
            c:must(1, "backup-offsite")
        end
        local oldest = store:objects():match "/(%d+%-%x+%-%d+%-%d+%.log)/"
        local first_sign = store:objects():match "%.versions/jazz/alive/%S+"
        local misdated = oldest:gsub("^%d+(%-%x+%-%d+)%-%d+", "00000000%1-99999999999999") -- By a wrong clock.
        local folder = store:objects():match "(%S*/store/jazz/localhost[^/]+/)"
        assert.equal(0, (process.run { "cp", "-r", folder .. oldest, folder .. misdated }))
        files.write(c.config, (files.read(c.config):gsub('"14d"', '"1s"')))
        c:stop(1)
        c:start(1)
        c:ready()
        process.wait_for("the warning", 60, function()
            c:must(1, "backup-offsite")
            return select(2, c:run "doctor"):find "offsite +warn +the bucket keeps old versions.*AccessDenied"
        end)
        assert.matches(oldest, store:objects(), 1, true)
        store:switch("locked", false)
        process.wait_for("no version is left", 60, function()
            c:must(1, "backup-offsite")
            local objects = store:objects()
            return not objects:find(oldest, 1, true) and not objects:find(misdated, 1, true)
                and not objects:find(first_sign, 1, true), objects
        end)
        c:stop(1)
        assert.matches("orders_live +3", restore "/backups/jazz")
    end)
end)
