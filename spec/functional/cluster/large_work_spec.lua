-- Labels: slow
--- Tests that a large chart causes no election, and that a restart needs no extra memory.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

-- The sanitizer keeps freed memory, and would bring the largest chart near the limit on a request's CPU time.
local IS_SANITIZED = cluster.is_sanitized

--- Returns the JSON of a plan with `count` rows of 1,000 seats.
local function plan(count)
    local rows = {}
    for i = 1, count do rows[i] = { row = ("R%d-"):format(i), seats = 1000 } end
    return json.encode(rows)
end

describe("a cluster", function()
    local c
    setup(function() c = cluster.new { profile = IS_SANITIZED and "election_timeout_ms = 1500" or nil } end)
    teardown(function() c:close() end)

    it("keeps its leader while it adds the largest chart", function()
        local leader = c:leader()
        local assert_no_election = c:watch_elections()
        local client = assert(c:connect(leader, 120))
        assert(client:call("add-chart", "stadium", plan(IS_SANITIZED and 250 or 1000)))
        client:close()
        for i = 1, 3 do
            client = assert(c:connect(i, 120))
            assert(client:call("add-event", "final-" .. i, "stadium"))
            assert(client:call("seats", "final-" .. i)) -- The node has applied the chart.
            client:close()
        end
        assert_no_election()
    end)

    if IS_SANITIZED then return end

    it("keeps its leader while it lists or replaces a large chart", function()
        local own = cluster.new() -- The response would add to the memory that the next tests compare.
        finally(function() own:close() end)
        local leader = own:leader()
        local assert_no_election, client = own:watch_elections(), assert(own:connect(leader, 120))
        assert(client:call("add-event", "final", plan(200)))
        assert(client:call("seats", "final", "--full"))
        assert(client:call("add-event", "replay", plan(500)))
        assert(client:call("add-chart", "rebuilt", plan(501)))
        assert(client:call("set-event", "replay", "--chart", "rebuilt"))
        client:close()
        assert_no_election()
    end)

    --- Asserts that node `restarted` has at most 1.2 times the `field` of /proc/PID/status that the others have.
    local function check_memory(restarted, field)
        local function kib(i)
            local file <close> = assert(io.open(("/proc/%d/status"):format(c.nodes[i].process.pid)))
            return tonumber(file:read "a":match(field .. ":%s*(%d+)"))
        end
        for i = 1, 3 do
            assert.is_true(kib(restarted) <= 1.2 * kib(i),
                ("%d KiB, and node %d has %d"):format(kib(restarted), i, kib(i)))
        end
    end

    it("restarts a node with at most 1.2 times the memory of the others", function()
        local restarted = c:follower()
        c:kill(restarted)
        c:start(restarted)
        c:ready()
        c:must(restarted, "events", "--linearizable")
        check_memory(restarted, "VmHWM")
    end)

    it("returns the memory of a node's old state after it has installed a snapshot", function()
        local leader, restarted = c:leader(), c:follower()
        local other = restarted % 3 + 1
        local client, value = assert(c:connect(leader, 120)), json.encode(("x"):rep(60000))
        for round = 1, 25 do
            for i = 1, 20 do assert(client:send("set", ("key-%d-%d"):format(round, i), value)) end
            for _ = 1, 20 do assert(client:receive(120)) end
        end
        c:catch_up()
        c:kill(restarted)
        assert(client:call("set", "missed", "1"))
        process.wait_for("the two other nodes have deleted their logs", 120, function()
            local response = assert(client:call "purge")
            return select(2, response:gsub('"status":"purged"', "")) == 2, response
        end)
        client:close()
        c:kill(other) -- Afterwards it has no memory that it has freed.
        c:start(other)
        c:start(restarted)
        process.wait_for("the node installs a snapshot", 120, function()
            return c.nodes[restarted].process:output():find "installed the snapshot", c:logs()
        end)
        c:ready(120)
        check_memory(restarted, "VmRSS")
    end)
end)
