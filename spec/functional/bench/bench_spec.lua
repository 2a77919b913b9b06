-- Labels: slow
--- Tests `usher bench`, the load generator. It must report what it did and leave the cluster unchanged.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local json = require "cjson"

describe("usher bench", function()
    local c
    setup(function()
        c = cluster.new { profile = [[secret = "s", users = {
            boss = { password = "boss-pw", access = "admin" }, app = { password = "app-pw", access = "client" } }]] }
        c.user = { USHER_ADDR = c:addresses(), USHER_PASSWORD = "boss-pw" }
    end)
    teardown(function() c:close() end)

    local function bench(...)
        return process.run({ cluster.usher, "bench", "--user", "boss", ... }, { env = c.user, seconds = 60 })
    end
    local function list_of(what)
        local status, out, err = process.run({ cluster.usher, what, "--user", "boss", "-w", "json",
            "--linearizable" }, { env = c.user })
        assert.equal(0, status, err)
        return json.decode(out)
    end

    it("books each seat once in every mode, and counts the responses", function()
        for _, mode in ipairs { "book", "hold", "hot", "seats" } do
            local status, out, err = bench("--mode", mode, "--clients", "3", "--pipeline", "4", "--requests", "300",
                "--seconds", "60", "-w", "json")
            assert.equal(0, status, err)
            local r = json.decode(out)
            assert.same({ mode, 3, 4, 300, 0 }, { r.mode, r.clients, r.pipeline, r.requests, r.failed })
            assert.equal(mode == "hot" and 290 or 0, r.refused)
            assert.is_true(0 < r.p50_us and r.p50_us <= r.p99_us and r.p99_us <= r.max_us)
            local n = 0
            for _, bar in ipairs(r.histogram_us) do n = n + bar[2] end
            assert.equal(300, n)
            assert.same({}, list_of "events")
            assert.same({}, list_of "charts")
        end
    end)

    it("sends requests in batches, with a shorter last batch", function()
        local status, out, err = bench("--clients", "2", "--pipeline", "3", "--batch", "7", "--requests", "300",
            "--seconds", "60", "-w", "json")
        assert.equal(0, status, err)
        local r = json.decode(out)
        assert.same({ 3, 7, 300, 0, 0 }, { r.pipeline, r.batch, r.requests, r.refused, r.failed })
        assert.same({}, list_of "events")
    end)

    it("reports each node's CPU time per stage, and where requests waited", function()
        local status, out, err = bench("--clients", "4", "--requests", "2000", "--seconds", "60", "--stages",
            "-w", "json")
        assert.equal(0, status, err)
        local stages = json.decode(out).stages
        assert.equal(3, #stages)
        local policy, applied = 0, 0
        for _, node in ipairs(stages) do
            assert.is_true(node.idle >= 0 and node.idle < 1)
            assert.is_true(node.read.cpu_us > 0 and node.journal.cpu_us > 0)
            policy = policy + (node.policy.cpu_us > 0 and 1 or 0)
            applied = applied + (node.apply.cpu_us > 0 and 1 or 0)
            if node.policy.cpu_us > 0 then
                assert.is_true(node.answer.cpu_us > 0)
                assert.is_true(node.wait_turn_us > 0 and node.wait_majority_us > 0)
            end
        end
        assert.same({ 1, 3 }, { policy, applied }) -- Only the leader runs the policy.
        status, out, err = bench("--clients", "1", "--requests", "100", "--stages")
        assert.equal(0, status, err)
        assert.truthy(out:find("\npolicy +%d+%.%d%d +%d+%.%d%d "), out)
    end)

    it("stops after --seconds and prints a table with a histogram", function()
        local status, out, err = bench("--clients", "1", "--seconds", "1")
        assert.equal(0, status, err)
        assert.truthy(out:find("^book: %d+ requests in %d%.%d+ s through localhost:%d+, 1 client x 1 pipe"), out)
        assert.truthy(out:find("p50 %d+ us   p99 %d+ us"), out)
        assert.truthy(out:find("\nunder +%d+ us +%d+  #+\n"), out)
    end)

    it("keeps its events with --keep", function()
        local status, _, err = bench("--requests", "20", "--clients", "2", "--keep")
        assert.equal(0, status, err)
        local list = list_of "events"
        assert.equal(1, #list)
        assert.same({ free = 19980, held = 0, booked = 20, blocked = 0 }, list[1].counts)
    end)

    it("shows progress on a terminal", function()
        -- `script` records what the terminal gets, including the line that is erased again.
        local line = cluster.usher .. " bench --user boss --clients 1 --seconds 2"
        local status, out = process.run({ "script", "-qec", line, "/dev/null" }, { env = c.user, seconds = 60 })
        assert.equal(0, status, out)
        assert.matches("%d+ s: %d+ responses, .*under ", out)
    end)

    it("reports a missing password, missing permissions, an unreachable node and bad options", function()
        local status, _, err = process.run({ cluster.usher, "bench" }, { env = { USHER_ADDR = c:addresses() } })
        assert.equal(1, status)
        assert.truthy(err:find("^NOAUTH") or err:find("^NOPERM"), err)
        status, _, err = process.run({ cluster.usher, "bench", "--user", "app" },
            { env = { USHER_ADDR = c:addresses(), USHER_PASSWORD = "app-pw" } })
        assert.equal(1, status)
        assert.truthy(err:find("^NOPERM"), err)
        status, _, err = process.run { cluster.usher, "bench", "--at", "localhost:" .. cluster.free_port() }
        assert.equal(1, status)
        assert.truthy(err:find("^NOTREADY cannot reach"), err)
        for _, words in ipairs { { "--mode", "fast" }, { "--clients", "0" }, { "--seconds" }, { "--bogus" } } do
            status, _, err = bench(table.unpack(words))
            assert.equal(2, status)
            assert.truthy(err:find(words[1], 1, true), err)
        end
    end)
end)

it("usher bench refuses to write payments into the ledger", function()
    local c = cluster.new { n = 1 }
    finally(function() c:close() end)
    c:must(1, "deploy-policy", "return policy { price = function() return 900 end }")
    for mode, status in pairs { book = 1, hot = 1, hold = 0 } do
        assert.equal(status, (c:run("bench", "--mode", mode, "--clients", "1", "--requests", "20")), mode)
    end
    assert.same({ {}, {} }, { c:must(1, "ledger"), c:must(1, "events") })
end)
