-- Labels: slow
--- Tests the waiting room on a real cluster: polling, the secrecy of the seed, a change of leader, and `verify-draw`.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local members = require "spec.support.members"
local process = require "spec.support.process"
local json = require "cjson"

local POLICY = [[return policy { name = "sale", waiting_room = { opens = "-1d", rate = 600, claim = "1h" } }]]
local OPEN_NOW = '{"start":"2020-01-01T20:00Z"}'
local VISITORS = 1100 -- The list then has two pages.

describe("a waiting room", function()
    local c, web, node, ann
    local outputs = {} -- Everything that commands printed before the opening.

    local function must(...) return members.must(c, node, ...) end

    local function as_ann(path)
        local jar = c.dir .. "/ann"
        return process.wait_for(path .. " succeeds", 30, function()
            local status, body = web:post(node, "/shop/" .. path, { event = "1" }, "-b", jar, "-c", jar)
            return status == 200 and body, json.encode(body)
        end)
    end

    local function poll(what, is_reached)
        return process.wait_for(what, 30, function()
            local status, room = web:get(node, "/shop/waiting-room?event=1")
            return status == 200 and is_reached(room) and room, json.encode(room)
        end)
    end

    setup(function()
        local port = cluster.free_port(3)
        web, node = curl.new(port), 1
        c = cluster.new { profile = ('web = { listen = "localhost:%d" }'):format(port) }
        must("deploy-policy", POLICY)
        must("add-event", "1", '[{"row":"A","seats":40}]', "--attributes", '{"start":"2099-01-01T20:00Z"}')
    end)
    teardown(function() c:close() end)

    it("publishes a commitment before anyone has joined, and puts it in every token", function()
        local room = poll("the room is shown", function() return true end)
        assert.same({ "before", 0 }, { room.status, room.joined })
        ann = as_ann "join"
        assert.equal("joined", ann.status)
        assert.matches(room.commitment, ann.token, 1, true)
        cluster.write(c.dir .. "/join.lua", ([[for i = 2, %d do
            while not usher.join { "1", "c" .. i } do sleep(0.1) end
        end]]):format(VISITORS))
        assert.equal(0, (c:run("run", "--yes", c.dir .. "/join.lua")))
    end)

    it("serves one cacheable document from any node, without a cookie or a log entry", function()
        poll("everyone has joined", function(room) return room.joined == VISITORS end)
        local before = must("status").applied
        for i = 1, 30 do
            local status, _, headers = web:get(i % 3 + 1, "/shop/waiting-room?event=1")
            if status == 200 then
                assert.same({ "public, max-age=2" }, { headers["cache-control"], headers["set-cookie"] })
            end
        end
        assert.is_true(must("status").applied - before < 10) -- Elections and the room's schedule may add a few.
    end)

    it("shows the seed to no command before the opening", function()
        for _, words in ipairs { { "waiting-room", "1" }, { "draw", "1" }, { "verify-draw", "1" }, { "keys" },
            { "keys", "\1" }, { "get", "\1room:1" }, { "log", "1..30" },
            { "place", "1", "c2", "--dry-run" }, { "set-waiting-room", "1", "--resume", "--dry-run" } } do
            local _, out, err = c:run(table.unpack(words))
            outputs[#outputs + 1] = out .. err
        end
        assert.matches("has not been made yet", outputs[3])
        -- A dry run can move the opening in its copy of the state, but gets no further than fixing the list.
        cluster.write(c.dir .. "/peek.lua", ([[assert(usher.call("set-event", "1", "--merge", %q))
            for _ = 1, 3 do print(json.encode(assert(usher.call("set-waiting-room", "1", "--resume")))) end]])
            :format(OPEN_NOW))
        local _, peeked = c:run("run", "--dry-run", c.dir .. "/peek.lua")
        assert.matches('"draw"', peeked)
        assert.not_matches('"seed"', peeked)
        assert.equal("before", must("waiting-room", "1", "--linearizable").status)
        outputs[#outputs + 1] = select(2, process.run { "grep", "-rhaoE", "[0-9a-f]{64}", c.dir })
    end)

    it("makes the draw by itself, and keeps every position when the leader is killed", function()
        must("set-event", "1", "--merge", ('{"start":"%s"}'):format(os.date("!%Y-%m-%dT%H:%MZ", os.time() + 3600)))
        must("set-waiting-room", "1", "--resume")
        local room = poll("visitors are called", function(one) return one.called > 0 end)
        assert.is_nil(table.concat(outputs):find(room.draw.seed, 1, true))
        ann = as_ann "place"
        local leader = c:leader()
        c:kill(leader)
        node = leader % 3 + 1
        assert.equal(ann.position, as_ann "place".position)
        must("block", "1", "A1..A40") -- Once nothing is left, only the rate limits the queue.
        must("set-waiting-room", "1", "--rate", "60000")
        poll("the turn comes", function(one) return one.status == "sold_out" and one.called >= ann.position end)
        assert.equal("admitted", as_ann "place".status)
    end)

    it("is verified in the cluster, and from a saved list without one", function()
        local verified = must("verify-draw", "1", "--token", ann.token:upper() .. " ")
        assert.same({ VISITORS, ann.position }, { verified.entries, verified.position })
        local forged = ann.token:sub(1, -33) .. ("0"):rep(32)
        assert.matches("did not sign", select(3, c:run("verify-draw", "1", "--token", forged)))

        local list, path = must("draw", "1"), c.dir .. "/DRAW.JSON"
        local function verify_file()
            cluster.write(path, json.encode(list))
            return process.run { cluster.usher, "verify-draw", "--token", ann.token, path, "-w", "json" }
        end
        assert.matches("only one page", select(3, verify_file()))
        table.move(must("draw", "1", "--after", "1000").entries, 1, VISITORS - 1000, 1001, list.entries)
        list.more = nil
        local status, out = verify_file()
        assert.same({ 0, ann.position }, { status, json.decode(out).position })
        local text = json.encode(list)
        for _, size in ipairs { "%1.0", '"%1"', "null" } do
            cluster.write(path, (text:gsub('"size":(%d+)', '"size":' .. size)))
            assert.matches("BADARG .*`size`", (select(3, process.run { cluster.usher, "verify-draw", path })))
        end
        list.entries[500], list.entries[501] = list.entries[501], list.entries[500]
        local failed, _, err = verify_file()
        assert.equal(1, failed)
        assert.matches("CONFLICT the draw does not verify", err)
    end)
end)
