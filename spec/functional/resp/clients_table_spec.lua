-- Labels: slow tools
--- Tests Redis client libraries with their default settings against a cluster (see spec/support/clients.lua). `./dev
--- deps proof` installs them. All libraries run concurrently.
local cluster = require "spec.support.cluster"
local clients = require "spec.support.clients"
local files = require "spec.support.files"
local process = require "spec.support.process"
local proxy = require "spec.support.proxy"

describe("client libraries", function()
    local c, runs = nil, 0
    setup(function()
        local chart = {}
        for i, client in ipairs(clients) do
            client.row = string.char(64 + i)
            chart[i] = ('{"row":"%s","seats":100}'):format(client.row)
            local there, why = clients.installed(client)
            assert(there, ("%s is missing; `./dev deps proof`: %s"):format(client.name, why))
        end
        c = cluster.new {}
        c:must(1, "add-event", "1", "[" .. table.concat(chart, ",") .. "]")
    end)
    teardown(function() if c then c:close() end end)

    -- Starts the scenario with each library that has the capability `can`, or with all if `can` is nil. Each gets its
    -- own name and the ports that `ports()` returns.
    local function start(scenario, can, ports)
        local started = {}
        runs = runs + 1
        for _, client in ipairs(clients) do
            if not can or client[can] then
                local name = scenario == "talk" and client.row or client.who .. "-" .. runs
                started[#started + 1] = { client = client, name = name,
                    program = clients.start(client, c.dir, scenario, name, ports()) }
            end
        end
        return started
    end

    local function wait_for_line(started)
        for _, one in ipairs(started) do
            process.wait_for(one.client.name .. " has started", 60, function()
                return one.program:output():find("\n"), one.program:output()
            end)
        end
    end

    -- Asserts that each library's eight calls printed eight lines and created eight orders, as seen by node i.
    local function assert_one_effect_each(started, i)
        for _, one in ipairs(started) do
            assert.equal(0, one.program:wait(60), one.client.name .. ": " .. one.program:output())
            assert.equal(("held\n"):rep(8), one.program:output(), one.client.name)
            local orders = c:must(i, "orders", "--customer", one.name, "--linearizable")
            assert.equal(8, #orders, one.client.name)
        end
    end

    it("connect, hold, get a conflict, pipeline and run a transaction", function()
        for _, one in ipairs(start("talk", nil, function() return c.nodes[c:follower()].port end)) do
            assert.equal(0, one.program:wait(60), one.client.name .. ": " .. one.program:output())
            assert.equal("connect PONG\nhold held\nconflict TAKEN\npipeline held held\ntransaction " ..
                (one.client.transaction or "held held") .. "\n", one.program:output(), one.client.name)
        end
    end)

    it("subscribe to an event", function()
        local started = start("subscribe", nil, function() return c.nodes[1].port end)
        wait_for_line(started)
        c:must(2, "hold", "1", "seen", "A50")
        for _, one in ipairs(started) do
            assert.equal(0, one.program:wait(30), one.client.name)
            assert.equal("subscribed\nA50\n", one.program:output(), one.client.name)
        end
    end)

    -- Starts each library behind its own proxy, which drops the nth response to BEST if `lost[n]` is set.
    local function start_behind_proxies(scenario, can, port, lost)
        local proxies = {}
        local started = start(scenario, can, function()
            local answers = 0
            proxies[#proxies + 1] = proxy.start(port, function(request)
                if not request:upper():find("BEST", 1, true) then return end
                answers = answers + 1
                return lost[answers]
            end)
            return proxies[#proxies].port
        end)
        return started, function()
            for i, one in ipairs(started) do
                for _ in pairs(lost) do proxies[i].lost = proxies[i].lost - 1 end
                assert.equal(0, proxies[i].lost, one.client.name)
                proxies[i].close()
            end
        end
    end

    it("cause one effect per call when responses are lost", function()
        local started, finish = start_behind_proxies("again", nil, c.nodes[1].port,
            { [2] = true, [5] = true, [6] = true })
        assert_one_effect_each(started, 1)
        finish()
    end)

    it("cause one effect per call without request IDs if their user has `resends`", function()
        local own = cluster.new { n = 1, profile = [[users = { boss = { password = "boss", access = "admin" },
            desk = { password = "desk", access = "client", resends = "10s" } }]] }
        local boss = own:connect(1)
        boss:call("AUTH", "boss", "boss")
        assert(boss:call("add-event", "1", '[{"row":"A","seats":100}]'))
        local started, finish = start_behind_proxies("plain", "resends", own.nodes[1].port,
            { [2] = true, [5] = true })
        for _, one in ipairs(started) do
            assert.equal(0, one.program:wait(60), one.client.name .. ": " .. one.program:output())
            assert.equal(8, #boss:json("orders", "--customer", one.name, "--linearizable"), one.client.name)
        end
        finish()
        boss:close()
        own:close()
    end)

    it("continue after their node is killed and restarted", function()
        local i = c:follower()
        local started = start("again", nil, function() return c.nodes[i].port end)
        wait_for_line(started)
        c:kill(i)
        c:start(i)
        assert_one_effect_each(started, i % 3 + 1)
    end)

    it("fail over to another node automatically through Sentinel", function()
        local i = c:follower()
        local started = start("sentinel", "sentinel", function()
            return c.nodes[i].port, c.nodes[i % 3 + 1].port, c.nodes[(i + 1) % 3 + 1].port
        end)
        wait_for_line(started)
        c:kill(i)
        assert_one_effect_each(started, i % 3 + 1)
    end)
end)

describe("the manual's helpers for PHP", function()
    local CONNECT = {
        Predis = "require 'Predis/Autoloader.php'; Predis\\Autoloader::register();"
            .. "$redis = new Predis\\Client(['port' => %d]);",
        phpredis = "$redis = new Redis(); $redis->connect('localhost', %d);",
    }
    local CALL = [[try { $reply = $write('HOLD', '1', 'ann', '%s'); echo 'returned ', $reply; }
        catch (Exception $e) { echo 'threw ', $e->getMessage(); }]]

    local function hold(library, port, seat)
        local helper = files.read "docs/connect/redis-clients.md":match("| " .. library .. " | `(.-)` |")
        local _, out, err = process.run { "php", "-r", CONNECT[library]:format(port) .. helper .. CALL:format(seat) }
        return out .. err
    end

    it("throw an exception for every error reply", function()
        local c = cluster.new { n = 2 }
        finally(function() c:close() end)
        c:must(1, "add-event", "1", '[{"row":"A","seats":3}]')
        c:must(1, "book", "1", "bob", "A3")
        local port, outcomes = c.nodes[1].port, {}
        for library, seat in pairs { Predis = "A1", phpredis = "A2" } do
            assert.matches('^returned {.*"status":"held"', hold(library, port, seat))
            outcomes[library] = { hold(library, port, "A3"):match "^%a+ %u*" }
        end
        c:kill(2)
        process.wait_for("the node knows no leader", 30, function()
            local status = c:json(1, "status")
            return status and status.leader == ""
        end)
        for library, list in pairs(outcomes) do list[2] = hold(library, port, "A3"):match "^%a+ %u*" end
        local expected = { "threw TAKEN", "threw NOQUORUM" }
        assert.same({ Predis = expected, phpredis = expected }, outcomes)
    end)
end)
