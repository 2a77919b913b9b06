-- Labels: slow sanitized
--- The drill for a shop from `usher init` whose operator does everything that has ever cost orders, and then loses the
--- server.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local machines = require "spec.support.machines"
local pebble = require "spec.support.pebble"
local process = require "spec.support.process"
local shim = require "spec.support.shim"
local stores = require "spec.support.store"
local uv = require "luv"

local NAME, YEAR = "tickets.usher.test", 365 * 86400

describe("a lost server", function()
    local ca, store, shop, node, web_port, http_port, recovery_key
    local sold = {}

    local function init(m, ...)
        return (m:init(NAME, "--dir=.", "--acme", ca.directory, "--acme-ca", uv.fs_realpath(ca.ca),
            "--http-port=" .. http_port, ...))
    end

    local function rebuild(number)
        local m = machines.new(number, web_port)
        for name, value in pairs(stores.ENV) do m.env[name] = value end
        files.write(m.root .. "/key", recovery_key)
        return m, init(m, "--restore", store.url, "--recovery-key", "../key")
    end

    local function sell(m)
        for _ = 1, 3 do sold[#sold + 1] = m:must("book", "jazz-1", "c" .. #sold, "A" .. #sold + 1).order end
    end

    local function set_clock(seconds)
        files.write(shop.root .. "/faults.new", ("clock %d step"):format(seconds))
        assert(os.rename(shop.root .. "/faults.new", shop.root .. "/faults"))
    end

    local function restart_shop()
        shop:stop()
        node = process.start({ machines.usher, "node", "--id", "0", "--no-console" },
            { cwd = shop.dir, env = shim.env(shop.root .. "/faults"), out = shop.root .. "/node-" .. #shop.children })
        table.insert(shop.children, node)
    end

    local function wait_for_doctor(m, pattern)
        process.wait_for(pattern, 60, function()
            local _, out = m:run("doctor", "-w", "csv")
            return out:find(pattern), out
        end)
    end

    setup(function()
        web_port, http_port = cluster.free_port(), cluster.free_port()
        ca, store, shop = pebble.start(http_port, 86400), stores.start "punctual", machines.new(1, web_port)
        init(shop)
        files.write(shop.dir .. "/config.lua", (files.read(shop.dir .. "/config.lua")
            :gsub("archive = ([^\n]*),", 'archive = { dir = %1, alive_for = "6s" },')))
        set_clock(0)
        restart_shop()
        wait_for_doctor(shop, "\ncertificate,ok")
        local start = os.time() + 3 * 3600
        local day = os.date("!%Y-%m-%d", start)
        shop:must("add-chart", "hall", '[{"row":"A","seats":50}]')
        shop:must("set-price-list", "all", '{"currency":"EUR","prices":{"default":"10"}}')
        shop:must("add-production", "jazz", "--title", "Jazz", "--chart", "hall", "--zone", "UTC",
            "--price-list", "all")
        shop:must("add-dates", "jazz", "--from", day, "--to", day, "--times", os.date("!%H:%M", start))
        shop:must("set-production", "jazz", "--status", "published")
        shop:must("settings-set", store:settings())
        sell(shop)
        shop:must "backup-offsite"
    end)
    teardown(function()
        machines.close()
        store:close()
        ca:close()
    end)

    it("has had its recovery key replaced", function()
        local _, out = shop:run "replace-recovery-key"
        assert.matches("Encrypted 3 secrets again", out) -- The store's, the certificate's and the authority's.
        recovery_key = out:match(("%w%w%w%w"):rep(8, "%-"))
        sell(shop)
        shop:must "backup-offsite"
    end)

    it("was rebuilt on a spare machine as a trial, and has sold more since", function()
        local spare, out = rebuild(2)
        assert.matches("Restored 6 orders.*is a copy", out)
        spare:must "reopen-sales"
        spare:must("book", "jazz-1", "eve", "A50")
        wait_for_doctor(spare, "\ncopy,warn,")
        spare:stop()
        sell(shop)
    end)

    it("had its clock a year ahead, both while it ran and when it started", function()
        set_clock(YEAR)
        sell(shop)
        shop:must "backup-offsite"
        restart_shop()
        process.wait_for("the store refuses", 60, function() return node:output():find "RequestTimeTooSkewed" end)
        set_clock(0)
        wait_for_doctor(shop, "cluster%-time set%-back")
        shop:must("cluster-time", "set-back")
        sell(shop)
        shop:must "backup-offsite"
    end)

    it("comes back with every order, and with tonight's date on sale", function()
        node:kill()
        node:wait(30)
        local m, out = rebuild(1)
        assert.matches(("Restored %d orders"):format(#sold), out)
        for _, order in ipairs(sold) do assert.equal("booked", m:must("order", order).status) end
        assert.not_matches('"over"', select(2, m:run("production", "jazz", "-w", "json")))
        assert.equal("closed", m:must("event", "jazz-1").status)
        m:must "reopen-sales"
        m:must("hold", "jazz-1", "zoe", "A50")
        m:must("jobs", "resume")
        for _, check in ipairs { "offsite", "certificate", "clock" } do wait_for_doctor(m, "\n" .. check .. ",ok") end
        assert.not_matches("\nsettings,", select(2, m:run("doctor", "-w", "csv")))
        m:stop()
    end)

    it("gets a staging copy with a banner, and a certificate that a refresh keeps", function()
        local m, certificates = machines.new(1, web_port), {}
        for name, value in pairs(stores.ENV) do m.env[name] = value end
        files.write(m.root .. "/key", recovery_key)
        for i = 1, 2 do
            assert.matches("This copy is at https://staging", (m:init("staging.usher.test", "--copy", store.url,
                "--recovery-key", "../key", "--dir=.", "--acme", ca.directory, "--acme-ca", uv.fs_realpath(ca.ca),
                "--http-port=" .. http_port)))
            wait_for_doctor(m, "\ncertificate,ok")
            certificates[i] = assert(m:must("store-certificate", "read", "{}").issued)
        end
        assert.equal(certificates[1], certificates[2])
        local host = "staging.usher.test:" .. web_port
        for _, path in ipairs { "/", "/staff" } do
            assert.matches("<html data%-copy", (select(2, process.run { "curl", "-sk", "--noproxy", "*", "--resolve",
                host .. ":127.0.0.1", "https://" .. host .. path })))
        end
    end)
end)
