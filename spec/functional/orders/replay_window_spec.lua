-- Labels: slow
--- Tests which requests a node keeps for the debugger, and that they replay to their original decisions.
local cluster = require "spec.support.cluster"
local debugger = require "spec.support.debugger"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local uv = require "luv"

local function policy(most, price)
    return ([[local rules = require "usher.rules"
        return policy { hold_ttl = "%dm", rules = { rules.max_per_customer(%d) },
            price = function(_, ask, place) return %d + place.position + #ask.customer end }]])
        :format(most, most, price)
end

local EVENTS = 150

local PLUGIN = [[return plugin { name = "closed-seat", version = "1.0.0", rules = { rule { name = "thirteen",
    seat = function(_, _, seat) return seat.position % 13 ~= 0 end } } }]]

local function count_snapshots(c)
    local _, out = process.run { "find", c.dir, "-name", "snapshot-*", "-not", "-name", "*.part" }
    return select(2, out:gsub("\n", ""))
end

describe("the replay window", function()
    local c
    after_each(function() c:close() end)

    it("replays 10,000 requests to their original decisions", function()
        c = plugin_cluster.new {}
        local random, responses, sent = require("lua.usher.house.random").new(1), {}, {}
        c:must(1, "policy", "deploy", policy(4, 500))
        c:must(1, "add-chart", "hall", '[{"row":"A","seats":30},{"row":"B","seats":30},{"row":"C","seats":30}]')
        for event = 1, EVENTS do c:must(1, "add-event", tostring(event), "hall") end

        --- Returns a random request. A repeated one might succeed without changing anything, and so not be recorded.
        local function new_request(number)
            local row, first = random:pick { "A", "B", "C" }, random:int(1, 28)
            local words = { random:pick { "book", "hold" }, tostring(random:int(1, EVENTS)), "c" .. random:int(1, 12),
                ("%s%d..%s%d"):format(row, first, row, first + random:pick { 0, 0, 0, 2 }) }
            local key = ("%s %s %s%d"):format(words[2], words[3], row, first)
            if sent[key] then return new_request(number) end
            sent[key] = number
            return words
        end

        --- Sends 2,500 requests, 50 at a time so that log entries mix accepted and rejected ones. Half have an ID.
        local function send_requests()
            local client = c:connect(c:leader(), 60)
            for _ = 1, 50 do
                for i = 1, 50 do
                    local number = #responses + i
                    local words = new_request(number)
                    table.move({ "--metadata", ('{"n":%d}'):format(number) }, 1, 2, #words + 1, words)
                    if number % 2 == 0 then table.move({ "--request", "r" .. number }, 1, 2, #words + 1, words) end
                    client:send(table.unpack(words))
                end
                for _ = 1, 50 do
                    local reply, problem = client:receive()
                    responses[#responses + 1] = reply and "OK" or problem:match "^%u+"
                end
            end
            client:close()
        end
        send_requests()
        for i = 1, 3 do c:must(i, "backup", "first") end
        c:must(1, "policy", "deploy", policy(2, 700))
        send_requests()
        plugin_cluster.install(c, "closed-seat", PLUGIN)
        send_requests()
        c:must(c:leader(), "transfer-leader")
        for i = 1, 3 do c:must(i, "backup", "second") end
        send_requests()

        local status, out, err = process.run({ cluster.usher, "policy", "requests", '"n":', "--replay",
            "--last", "20000", "-w", "json", "--at", c:addresses() }, { seconds = 300 })
        assert.equal(0, status, err)
        local rows, counts = require("cjson").decode(out), {}
        assert.equal(10000, #rows)
        for _, row in ipairs(rows) do
            local number = sent[row.command:match "^%a+ (%d+ c%d+ %u%d+)"] -- The metadata is masked.
            assert.same({ responses[number], true }, { row.result, row.reproduced }, row.request)
            assert.is_true(row.result == "TAKEN" or row.steps > 0, row.request)
            local kind = row.rule or row.result
            counts[kind] = (counts[kind] or 0) + 1
        end
        for _, kind in ipairs { "OK", "TAKEN", "max_per_customer", "closed-seat/thirteen" } do
            assert.is_true((counts[kind] or 0) > 20, require("cjson").encode(counts))
        end

        -- A single session starts from the nearest snapshot, and steps into the plugin of that moment.
        local last_by_plugin
        for _, row in ipairs(rows) do
            if row.rule == "closed-seat/thirteen" then last_by_plugin = row.request end
        end
        out = select(2, process.run({ cluster.usher, "policy", "debug", last_by_plugin, "--at", c:addresses() },
            { input = "decision\nprint seat.position % 13\n" }))
        assert.matches("reproduces the recorded.*closed%-seat/plugin.lua:2.*seat.position %% 13 ~= 0.*\n0\n$", out)
    end)

    --- Starts one node with an event, and returns the ID of a booking and of a rejection.
    local function start_with_requests(profile)
        c = cluster.new { n = 1, profile = profile }
        c:must(1, "add-event", "1", '[{"row":"A","seats":900}]')
        c:must(1, "book", "1", "ann", "A1")
        assert.is_nil(c:call(1, "book", "1", "bob", "A1"))
        local rows = debugger.requests(c, "book")
        return rows[1].request, rows[2].request
    end

    local function can_debug(request)
        local status, out, err = c:run("policy", "debug", request)
        assert(out:find "reproduces the recorded" or err:find "^NOTFOUND .* older than", out .. err)
        return status == 0
    end

    it("survives many backups and a restart, with at most four snapshots", function()
        local booking, rejection = start_with_requests()
        for i = 2, 8 do
            c:must(1, "book", "1", "cid", "A" .. i)
            c:must(1, "backup", "b" .. i)
            if i == 5 then
                assert.equal(0, c:stop(1))
                c:start(1)
                c:ready()
            end
        end
        assert.is_true(count_snapshots(c) <= 4)
        assert.same({ true, true }, { can_debug(booking), can_debug(rejection) })
        for _, row in ipairs(debugger.requests(c, "cid")) do assert.is_true(can_debug(row.request), row.request) end
    end)

    it("drops requests that are older than replay_window, and keeps the younger ones", function()
        local booking, rejection = start_with_requests 'replay_window = "1s"'
        local seat, times = 1, {}
        process.wait_for("the first requests leave the window", 60, function()
            seat = seat + 1
            times[seat] = uv.hrtime() / 1e9
            c:must(1, "book", "1", "cid", "A" .. seat)
            local listed = #debugger.requests(c, "cid", "--last", "1000")
            local oldest_missing = times[seat - listed]
            assert(not oldest_missing or uv.hrtime() / 1e9 - oldest_missing > 1, "a young request was dropped")
            return seat - listed > 3
        end)
        assert.same({ false, false }, { can_debug(booking), can_debug(rejection) })
        assert.equal(1, c:must(1, "policy", "rehearse", "0").not_rebuilt)
    end)

    it("keeps no more than replay_bytes from before the newest snapshot", function()
        local booking = start_with_requests "replay_bytes = 65536"
        c:must(1, "snapshot")
        assert.is_true(can_debug(booking))
        for i = 1, 10 do c:must(1, "set", "k" .. i, '"' .. ("x"):rep(4000) .. '"') end
        c:must(1, "snapshot")
        assert.is_false(can_debug(booking))
    end)
end)
