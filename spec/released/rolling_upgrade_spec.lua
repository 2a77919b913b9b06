--- A cluster of the previous release keeps selling while its nodes are upgraded one at a time. In CI, only this spec
--- runs a release's program.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"
local stored = require "spec.released.stored_code"

local release = releases.previous

local PROFILE = [[secret = "4f1c9a40b7e2d6538a90c1d7", snapshot_bytes = 70000, outgoing = { "https://crm.example" }]]
local FLOOR = '{"areas":[{"name":"FLOOR","capacity":100000}]}'

local c, seller

--- Starts three nodes of the release with a policy, and a client that buys two tickets of each of two events.
local function open_sale(policy)
    c = cluster.new { program = release.program, profile = PROFILE }
    recordings.wait_for_level(c, release.feature_level)
    for _, id in ipairs { "1", "2" } do c:must(1, "add-event", id, FLOOR, "--currency", "EUR") end
    stored.deploy(c, policy)
    local argv = { "lua5.4", "spec/released/seller.lua" }
    for i, node in ipairs(c.nodes) do argv[2 + i] = tostring(node.port) end
    seller = process.start(argv, { out = c.dir .. "/seller.log" })
end

local function close_sale()
    if seller then seller:kill() end
    if c then c:close() end
    c, seller = nil, nil
end

local function sales()
    local list = {}
    for order, price in seller:output():gmatch "sold (%w+) (%d+)\n" do
        list[#list + 1] = { order = order, price = tonumber(price) }
    end
    return list
end

local function await_sales()
    local wanted = #sales() + 6
    process.wait_for("the sale goes on", 30, function()
        return #sales() >= wanted, seller:output():sub(-600) .. c:logs()
    end)
end

--- Stops the client, and asserts that every node has each acknowledged booking once, and at this price.
local function assert_nothing_lost(price)
    seller:kill()
    seller:wait(10)
    c:catch_up()
    local acknowledged = sales()
    for n, sale in ipairs(acknowledged) do
        local order = c:must(n % 3 + 1, "order", sale.order)
        assert.same({ "booked", price, price }, { order.status, order.price, sale.price }, sale.order)
    end
    for i = 1, 3 do
        local count = 0
        for _, row in ipairs(c:must(i, "orders", "--limit", "1000")) do count = count + (row.order and 1 or 0) end
        assert.is_true(count - #acknowledged <= 1, count) -- The client may have been stopped during a request.
    end
end

local function restart(i, program)
    assert.equal(0, c:stop(i))
    c.nodes[i].program = program
    c:start(i)
end

local function upgrade(i)
    assert.equal(release.feature_level, c:must(i, "status").feature_level)
    restart(i, nil)
    c:ready()
end

local function await_level()
    process.wait_for("the level rises", 30, function()
        return c:must(c:leader(), "status").feature_level == releases.current_level, c:logs()
    end)
end

local function doctor_verdict(i, name)
    for _, row in ipairs(c:json(i, "doctor") or {}) do
        if row.check == name then return row.status end
    end
end

describe("a cluster of version " .. release.version .. " whose policy passes the check", function()
    setup(function() open_sale(stored.HARMLESS) end)
    teardown(close_sale)

    local function is_current(plugin) return c:must(1, "install-plugin", plugin, "--check").already end

    it("keeps selling under old and new leaders, and updates its shipped plugins at the end", function()
        c:must(1, "install-plugin", "withdrawal", "--yes")
        assert.same({}, (stored.check("--at", c:addresses())))
        await_sales()
        for i = 1, 2 do
            upgrade(i)
            await_sales()
            c:lead(i)
            await_sales()
            process.wait_for("an old node reports to the upgraded one", 20, function()
                return doctor_verdict(i, "binary") == "warn"
            end)
            assert.equal("ok", doctor_verdict(i, "profile"))
        end
        -- The old node must be able to run all stored code.
        assert.matches("^CONFLICT ", select(2, c:call(2, "deploy-policy", "return policy {}")))
        assert.equal(1, c:must(2, "plugins", "withdrawal").revision)

        upgrade(3)
        await_level()
        process.wait_for("the plugin is updated", 30, function() return is_current "withdrawal", c:logs() end)
        await_sales()
    end)

    it("does not let a node go back to that version once the feature level has risen", function()
        restart(3, release.program)
        process.wait_for("the old node logs why it cannot join", 20, function()
            return c.nodes[3].process:output():find("upgrade this node to the version", 1, true)
        end)
        assert.is_nil((c:call(3, "book", "1", "bob", "FLOOR*1")))
        c:kill(3)
        c.nodes[3].program = nil
        c:start(3)
        c:ready()
        await_sales()
    end)

    it("has lost no booking", function() assert_nothing_lost(2 * 3000 + 2 * 2000 + 150) end)
end)

describe("a cluster of version " .. release.version .. " whose policy has a finding", function()
    after_each(close_sale)

    local LINE = "policy.lua:3"

    it("sells while a member can run the policy, and again once the correction is deployed", function()
        open_sale(stored.READS_SIZE)
        await_sales()
        for i = 1, 2 do
            upgrade(i)
            await_sales()
            c:call(i, "transfer-leader", c.nodes[i].address)
            process.wait_for("an old node leads", 30, function() return c:leader() > i, c:logs() end)
            await_sales()
        end

        upgrade(3)
        process.wait_for("the client is told the line", 30, function()
            return seller:output():match "[^\n]*\n$":find(LINE, 1, true), seller:output():sub(-600)
        end)
        local sold = #sales()
        assert.equal("booked", c:must(1, "order", sales()[sold].order, "--linearizable").status)
        assert.same({ "policy 1 " .. LINE }, (stored.check("--at", c:addresses())))
        assert.equal(sold, #sales())

        stored.deploy(c, stored.COUNTS_ALL)
        await_sales()
        await_level()
        assert_nothing_lost(4 * 3000)
    end)

    it("learns the lines from the new program, and can correct them before the upgrade", function()
        c = recordings.open(release, "deleted-forms", {})
        c.nodes[1].program = release.program
        c:start(1)
        c:ready()
        local function findings() return (stored.check("--at", c:addresses())) end
        assert.same(stored.DELETED_FORMS, findings())
        stored.deploy(c, stored.CALLS_BOOK)
        stored.install(c, stored.CALLS_CANCEL)
        assert.same({}, findings())

        c:must(1, "book", "1", "cid", "A10", "2:A10")
        stored.deploy(c, stored.READS_SIZE)
        assert.same({ "policy 3 " .. LINE }, findings())
        stored.deploy(c, stored.COUNTS_ALL)
        assert.same({}, findings())
        assert.equal(12000, c:must(1, "book", "1", "dan", "A11", "A12", "2:A11", "2:A12").price)
        upgrade(1)
        assert.equal(12000, c:must(1, "book", "1", "eve", "A13", "A14", "2:A13", "2:A14").price)
    end)
end)
