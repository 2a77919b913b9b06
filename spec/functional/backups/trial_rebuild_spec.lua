-- Labels: slow
--- Trying a rebuild while the shop runs must not affect a later, real one.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local machines = require "spec.support.machines"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local stores = require "spec.support.store"

local RECOVERY_KEY = ("%w%w%w%w"):rep(8, "%-")

describe("a rebuild on a spare machine", function()
    local store, relay, provider, shop, spare, recovery_key, shop_id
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
        recovery_key = shop:init():match(RECOVERY_KEY)
        shop:must("add-event", "1", "A 1-50")
        shop:must("settings-set", store:settings())
        local relay_port = cluster.free_port()
        relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) },
            { out = shop.root .. "/relay" })
        relay:await_ready()
        shop:must("settings-set", "mail.relay=smtp://127.0.0.1:" .. relay_port, "mail.from=a@venue.example",
            "mail.tls=none")
        provider = receiver.start(function() return 200 end)
        sell()
        shop_id = shop:must "status".cluster
    end)
    teardown(function()
        relay:kill()
        relay:wait(10)
        provider:close()
        machines.close()
        store:close()
    end)

    it("reaches nothing without the shop's name, and can start with sales closed", function()
        local m = new_machine()
        assert.matches("Restored 1 order.*This trial.*reopen%-sales", rebuild(m, "--closed"))
        assert.matches("^DENIED .*closed", select(2, m:run("book", "1", "eve", "A9")))
        m:must "reopen-sales"
        m:must("book", "1", "eve", "A9")
        m:must("jobs", "resume")
        local function assert_is_cut_off()
            assert.is_not.equal(0, (m:run("settings-test-mail", "ann@example.org")))
            assert.matches("^CONFLICT .*trial", select(2, m:run "backup-offsite"))
            assert.matches("^CONFLICT .*trial", select(2, m:run("retire-copy", "get", "ab", "1")))
            local status, out = m:run "doctor"
            assert.equal(0, status, out)
            assert.matches("trial +warn", out)
            assert.not_matches("master_key", out)
        end
        assert_is_cut_off()
        m:stop()

        local profile = files.read(m.dir .. "/config.lua"):gsub("backup_key =",
            ('outgoing = { %q }, webhooks = { crm = { url = %q, secret = %q } }, master_key =')
                :format(provider.url, provider.url, "whsec_" .. ("k"):rep(32)))
        files.write(m.dir .. "/config.lua", profile)
        local node = m:start("node", "--id", "0", "--no-console")
        process.wait_for("the node", 30, function() return m:run("book", "1", "eve", "A10") == 0, node:output() end)
        assert_is_cut_off()
        files.write(m.dir .. "/call.lua", ("return select(3, http { url = %q })"):format(provider.url))
        assert.matches("NOPERM", select(2, m:run("run", "call.lua")))
        m:stop()
        assert.same({}, provider.requests)
        assert.equal(1, clusters_in_store())
        assert.not_matches("ann@example.org", relay:output())
        shop:must("settings-test-mail", "ann@example.org")
    end)

    it("writes nothing with the shop's own keys until it is promoted", function()
        spare = new_machine()
        local profile = 'return { default = { nodes = { %q }, archive = "archive", master_key = %q } }'
        files.write(spare.dir .. "/config.lua", profile:format(spare.address,
            files.read(shop.dir .. "/secrets/master")))
        assert.equal(0, (spare:run("restore", "--yes", "--offsite", store.url)))
        spare:start("node", "--id", "0", "--no-console")
        process.wait_for("the warning", 30, function()
            return select(2, spare:run "doctor"):find "copy +warn .*is a copy of .*usher promote"
        end)
        assert.matches("^CONFLICT .*is a copy", select(2, spare:run("retire-copy", "commit", "ab", "1")))
        spare:must("jobs", "resume")
        assert.matches("CONFLICT .*is a copy", select(2, spare:run "backup-offsite"))
        assert.equal(1, clusters_in_store())
        assert.equal(0, (spare:run("promote", "--force")))
        process.wait_for("its backup", 30, function() return clusters_in_store() == 2 end)
        spare:must "backup-offsite"
    end)

    it("replaces the old server, until a person declares that one live again", function()
        shop:stop()
        shop:start("node", "--id", "0", "--no-console")
        local function await_closure(m)
            process.wait_for("the error", 60, function()
                local status, out = m:run "doctor"
                return status ~= 0 and out:find "restore +error .*promote %-%-force"
                    and m:must("event", "1").status == "closed", out
            end)
        end
        await_closure(shop)
        assert.equal(0, (shop:run("promote", "--force")))
        shop:must "reopen-sales"
        sell()
        spare:run "backup-offsite"
        await_closure(spare)
        spare:stop()
    end)

    it("that has written to the store is never taken for the shop", function()
        shop:stop()
        assert.matches("CONFLICT .*at the same time.*%-%-cluster",
            select(2, spare:run("restore", "--offsite", store.url, "--dry-run")))
        local m = new_machine()
        local out = rebuild(m)
        assert.matches(shop_id .. "[^\n]* 2\n.*CONFLICT .*%-%-cluster", out)
        assert.is_true(m:is_empty())
        assert.matches("Restored 2 orders, including any holds", rebuild(m, "--cluster", shop_id))
    end)

    it("lists a cluster whose backups need another key", function()
        local m = new_machine()
        files.write(m.root .. "/key", (select(2, m:run("config", "recovery-key")):match(RECOVERY_KEY)))
        local out = rebuild(m, "--cluster", "0123456789abcdef")
        assert.matches(shop_id .. "  %S+  %(encrypted with another key%)\n", out)
        assert.not_matches("usher%-restore%-", out)
    end)
end)

it("a rebuild says that it cannot check on an original whose profile named the store", function()
    local store, shop = stores.start(), machines.new(1, cluster.free_port())
    local m, keys = machines.new(2, cluster.free_port()), {}
    finally(function()
        machines.close()
        store:close()
    end)
    for name, value in pairs(stores.ENV) do m.env[name] = value end
    files.write(m.root .. "/key", shop:init():match(RECOVERY_KEY))
    shop:stop()
    for i, setting in ipairs { store:settings() } do
        keys[i] = ("%s = %q"):format(setting:match "^offsite%.(.-)=(.*)")
    end
    files.write(shop.dir .. "/config.lua", (files.read(shop.dir .. "/config.lua"):gsub("login =", function()
        return ("offsite = { %s }, login ="):format(table.concat(keys, ", "))
    end)))
    shop:start("node", "--id", "0", "--no-console")
    process.wait_for("the backup", 60, function() return shop:run "backup-offsite" == 0 end)

    local out = m:init("tickets.usher.test", "--dir", ".", "--proxy", "127.0.0.1", "--restore", store.url,
        "--recovery-key", "../key")
    assert.matches("cannot tell whether the old server still runs", out)
    assert.not_matches("is back", out)
    assert.matches("offsite +warn .*cannot tell whether", select(2, m:run "doctor"))
    m:must("settings-set", store:settings())
    process.wait_for("the verdict", 60, function() return m:must "status".copy end)
end)
