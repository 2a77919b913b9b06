--- Trying a rebuild while the shop runs must not affect a later, real one.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local machines = require "spec.support.machines"
local process = require "spec.support.process"
local stores = require "spec.support.store"

describe("a rebuild on a spare machine", function()
    local store, shop, spare, recovery_key, shop_id
    local sold = 0

    local function sell()
        sold = sold + 1
        shop:must("book", "1", "c" .. sold, "A" .. sold)
        shop:must "backup-offsite"
    end

    local function new_machine()
        local m = machines.new(2, cluster.free_port())
        for name, value in pairs(stores.ENV) do m.env[name] = value end
        files.write(m.root .. "/key", recovery_key)
        return m
    end

    local function rebuild(m, ...) return (m:init("--restore", store.url, "--recovery-key", "../key", ...)) end

    local function clusters_in_store()
        local seen, count = {}, 0
        for id in store:objects():gmatch "/%d+%-(%x+)%-%d+%-%d+%." do
            if not seen[id] then count = count + 1 end
            seen[id] = true
        end
        return count
    end

    setup(function()
        store, shop = stores.start(), machines.new(1, cluster.free_port())
        recovery_key = shop:init():match(("%w%w%w%w"):rep(8, "%-"))
        shop:must("add-event", "1", "A 1-50")
        shop:must("settings-set", store:settings())
        sell()
        shop_id = shop:must "status".cluster
    end)
    teardown(function()
        machines.close()
        store:close()
    end)

    it("cannot reach the store without the shop's name, and can start with sales closed", function()
        local m = new_machine()
        assert.matches("Restored 1 order.*This trial.*reopen%-sales", rebuild(m, "--closed"))
        assert.matches("^DENIED .*closed", select(2, m:run("book", "1", "eve", "A9")))
        m:must "reopen-sales"
        m:must("book", "1", "eve", "A9")
        m:must("jobs", "resume")
        assert.matches("^CONFLICT there is no off%-site store", select(2, m:run "backup-offsite"))
        assert.equal(1, clusters_in_store())
        m:stop()
    end)

    it("writes nothing with the shop's own keys until its jobs are resumed", function()
        spare = new_machine()
        local profile = 'return { default = { nodes = { %q }, archive = "archive", master_key = %q } }'
        files.write(spare.dir .. "/config.lua", profile:format(spare.address,
            files.read(shop.dir .. "/secrets/master")))
        assert.equal(0, (spare:run("restore", "--offsite", store.url)))
        spare:start("node", "--id", "0", "--no-console")
        process.wait_for("the warning", 30, function()
            return select(2, spare:run "doctor"):find "offsite +warn .*another cluster.*jobs resume"
        end)
        assert.matches("^CONFLICT .*jobs resume", select(2, spare:run("retire-copy", "commit", "ab", "1")))
        assert.equal(1, clusters_in_store())
        spare:must("jobs", "resume")
        process.wait_for("its backup", 30, function() return clusters_in_store() == 2 end)
        spare:must "backup-offsite"
        spare:stop()
    end)

    it("that has written to the store is never taken for the shop", function()
        sell()
        shop:stop()
        assert.matches("CONFLICT .*at the same time.*%-%-cluster",
            select(2, spare:run("restore", "--offsite", store.url, "--dry-run")))
        local m = new_machine()
        local out = rebuild(m)
        assert.matches(shop_id .. "[^\n]* 2\n.*CONFLICT .*%-%-cluster", out)
        assert.is_true(m:is_empty())
        assert.matches("Restored 2 orders", rebuild(m, "--cluster", shop_id))
    end)
end)
