-- Labels: slow
--- Data whose feature level is held below 9 stays as it is, until the operator raises the level.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local machines = require "spec.support.machines"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"
local stores = require "spec.support.store"

local V0_9 = releases[9]

local function start_all(c, program, ...)
    for i, node in ipairs(c.nodes) do
        node.program = program
        c:start(i, ...)
    end
    c:ready(60)
end

local function stop_all(c)
    c:catch_up()
    for i = 1, c.n do assert.equal(0, c:stop(i)) end
end

local function sell(c, i, seat)
    process.wait_for("node " .. i .. " sells", 30, function()
        return c:call(i, "book", "1", "ann", seat, "--request", seat)
    end)
end

--- Returns the names and checksums of all files in the nodes' data directories.
local function checksums(c)
    local status, out = process.run { "sh", "-c", 'find "$0" -type f -exec cksum {} + | sort', c.dir .. "/default" }
    assert.equal(0, status)
    assert.matches("/identity", out)
    return out
end

local function assert_refused(c, level)
    local before = checksums(c)
    for i = 1, c.n do
        local status, _, err = process.run { cluster.usher, "node", "--id", tostring(i - 1), "--file", c.config,
            "--no-console" }
        assert.equal(1, status, err)
        assert.matches(("CONFLICT.* held at %d.*version 0.9.0.*%%-%%-raise%%-level"):format(level), err)
    end
    local status, _, err = process.run { (cluster.usher:gsub("[^/]*$", "usher-embed-example", 1)), c.config }
    assert.equal(1, status, err)
    assert.matches("CONFLICT.* held at .*`usher node %-%-raise%-level`.*cannot read the data\n", err)
    assert.equal(before, checksums(c))
end

local function assert_raised(c, earlier_bookings)
    start_all(c, nil, "--raise-level")
    sell(c, c.n, "A3")
    assert.same({ level = 9, supported = releases.current_level, held = true }, c:must(1, "feature-level"))
    assert.equal(earlier_bookings + 1, c:must(1, "seats", "1", "--linearizable").counts.booked)
end

--- Returns a stopped cluster with one booking, whose level `release` has held.
local function held_data(release)
    return (recordings.upgraded(release, "held", { n = 3, start = false }, function(old)
        old:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
        old:must(1, "set", "usher.hold-feature-level", "true")
        sell(old, 1, "A1")
        old:catch_up() -- A node that lacks the hold has no reason to refuse its data.
    end))
end

--- Returns a cluster that runs version 0.9.0, held at the lowest level at which that writes. Only its first node has
--- a snapshot.
local function held_cluster()
    local c = held_data(releases[4])
    start_all(c, V0_9.program, "--raise-level")
    sell(c, 1, "A2")
    c:catch_up()
    c:must(1, "snapshot")
    assert.equal(5, c:must(1, "status").feature_level)
    return c
end

for _, release in ipairs { releases[3], releases[4] } do
    it("opens the held data of version " .. release.version .. " only with --raise-level", function()
        local c = held_data(release)
        finally(function() c:close() end)
        assert_refused(c, release.feature_level)
        assert_raised(c, 1)
    end)
end

if not V0_9.is_live then return end

describe("a cluster of version 0.9.0 that is held at level 5", function()
    local c, restored
    before_each(function() c, restored = held_cluster(), nil end)
    after_each(function()
        c:close()
        if restored then restored:close() end
    end)

    it("opens only with --raise-level, also from a backup, and can then go back to 0.9.0", function()
        local backup = c.dir .. "/held.usherbackup"
        assert(os.execute(("%s --at %s backup %s >/dev/null 2>&1"):format(V0_9.program, c:addresses(), backup)))
        stop_all(c)
        assert_refused(c, 5)
        assert_raised(c, 2)
        stop_all(c)
        start_all(c) -- The option is needed only once.
        sell(c, 1, "A4")
        stop_all(c)
        start_all(c, V0_9.program)
        sell(c, 2, "A5")

        restored = cluster.new { n = 1, start = false }
        local status, _, err = process.run { cluster.usher, "restore", backup, "--file", restored.config, "--id",
            "0" }
        assert.equal(0, status, err)
        assert.matches("--raise-level", err, 1, true)
        assert_refused(restored, 5)
        assert_raised(restored, 2)
    end)

    it("opens without the option once that version has raised the level", function()
        process.wait_for("the raise", 30, function() return c:json(1, "feature-level", "raise") end)
        stop_all(c)
        start_all(c)
        recordings.wait_for_level(c, releases.current_level)
        sell(c, 3, "A3")
    end)
end)

it("raises the level after `init --restore` of a store that is held at level 5", function()
    local store, m, c = stores.start(), machines.new(1, cluster.free_port()), nil
    finally(function()
        machines.close()
        store:close()
        if c then c:close() end
    end)
    local key = m.root .. "/key"
    files.write(key, select(3, process.run { cluster.usher, "config", "recovery-key" }):match ": (%S+)\n")
    local master = select(2, process.run { cluster.usher, "config", "recovery-key", key }):match "%x+"
    c = held_cluster()
    stop_all(c)
    files.write(c.config, (files.read(c.config):gsub("nodes =", ("master_key = %q, archive = %q, %%0")
        :format(master, m.root .. "/archive"), 1)))
    start_all(c, V0_9.program)
    c:must(1, "settings-set", store:settings())
    process.wait_for("the upload", 30, function() return c:json(1, "backup-offsite") end)
    stop_all(c)
    for name, value in pairs(stores.ENV) do m.env[name] = value end
    local out = m:init("--restore", store.url, "--recovery-key", key)
    assert.matches("Restored 2 orders.*held at 5.*%-%-raise%-level", out)
    m:start("node", "--id", "0", "--no-console", "--raise-level")
    process.wait_for("open sales", 30, function() return m:run "reopen-sales" == 0 end)
    process.wait_for("a sale", 30, function() return m:run("book", "1", "ann", "A3", "--request", "A3") == 0 end)
    assert.same({ level = 9, supported = releases.current_level, held = true }, m:must "feature-level")
end)
