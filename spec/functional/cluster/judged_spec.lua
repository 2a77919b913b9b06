-- Labels: slow
-- Long form: USHER_SEEDS=10 USHER_ROUNDS=6
--- Judges the histories of real clients (judged_clients.lua) while nodes are killed, frozen, cut off, relieved as the
--- leader and replaced. spec/support/judge.lua has the laws. USHER_SEED is the first seed. A seed fixes the faults and
--- the clients' choices, but not the timing, so a failure keeps the history and the nodes' files.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local judge = require "spec.support.judge"
local members = require "spec.support.members"
local process = require "spec.support.process"
local shim = require "spec.support.shim"
local uv = require "luv"

local function setting(name, default) return math.tointeger(tonumber(os.getenv(name) or default)) end
local FIRST_SEED, SEEDS, ROUNDS = setting("USHER_SEED", 1), setting("USHER_SEEDS", 1), setting("USHER_ROUNDS", 3)
local NODES, SEATS = 4, 12 -- One node is the spare. The seats are few, so that buyers compete for them.

--- Waits until the cluster has granted some more writes.
local function sell(c)
    local function granted() return (uv.fs_stat(c.dir .. "/granted") or { size = 0 }).size end
    local goal = granted() + 20
    process.wait_for("the cluster sells", 60, function()
        assert(not c.clients:ended(), c.clients:output())
        return granted() >= goal
    end)
end

--- Waits until every voter serves.
local function recover(c)
    for _, i in ipairs(c.voters) do
        process.wait_for("node " .. i .. " serves", 60, function() return c:call(i, "events", "--linearizable") end)
    end
end

--- Sends an operator's command to one voter after another, until it succeeds or its error says `done`.
local function insist(c, done, ...)
    local words, turn = { ... }, 0
    process.wait_for(table.concat(words, " "), 90, function()
        turn = turn + 1
        local reply, why = members.ask(c, c.voters[turn % #c.voters + 1], table.unpack(words))
        return reply or done and tostring(why):find(done, 1, true), why
    end)
end

local function others(c, i)
    local list = {}
    for _, voter in ipairs(c.voters) do
        if voter ~= i then list[#list + 1] = voter end
    end
    return list
end

local function cut(c, victim, can_send, can_receive)
    if not can_send then c:cut(victim, others(c, victim)) end
    for _, other in ipairs(can_receive and {} or others(c, victim)) do c:cut(other, { victim }) end
    sell(c)
    for i = 1, NODES do c:cut(i) end
end

local function remove(c, i)
    insist(c, "is not a member", "remove-node", c.nodes[i].address)
    c.voters, c.spare = others(c, i), i
end

local function add(c, i)
    insist(c, "is already a member", "add-node", c.nodes[i].address)
    table.insert(c.voters, i)
end

-- Each kind of fault has some forms, which take turns. A form strikes a voter, and repairs the damage.
local FAULTS = {
    { name = "kill",
        function(c, victim)
            c:kill(victim)
            sell(c)
            c:start(victim)
        end,
        function(c)
            for _, i in ipairs(c.voters) do c.nodes[i].process:kill() end
            for _, i in ipairs(c.voters) do
                c:kill(i)
                c:start(i)
            end
        end },
    { name = "freeze",
        function(c, victim)
            c:pause(victim)
            sell(c)
            c:resume(victim)
        end },
    { name = "partition",
        function(c, victim) cut(c, victim, false, false) end,
        function(c, victim) cut(c, victim, false, true) end,
        function(c, victim) cut(c, victim, true, false) end },
    { name = "handover",
        function(c) insist(c, nil, "transfer-leader") end,
        function(c, victim)
            members.must(c, victim, "drain")
            sell(c)
            members.must(c, victim, "drain", "off")
        end,
        function(c, victim)
            assert.equal(0, c:stop(victim))
            sell(c)
            c:start(victim)
        end },
    { name = "membership",
        function(c, victim)
            add(c, c.spare)
            sell(c)
            remove(c, victim)
        end,
        function(c, victim)
            local spare = c.spare
            remove(c, victim)
            sell(c)
            add(c, spare)
        end },
}

--- Applies each kind of fault once in every round, in a random order. The first round always strikes the leader.
local function misbehave(c, seed, diary)
    math.randomseed(seed)
    for round = 1, ROUNDS do
        local left = { table.unpack(FAULTS) }
        while #left > 0 do
            local fault = table.remove(left, math.random(#left))
            local form, victim = (seed + round) % #fault + 1, c:leader()
            if round > 1 and math.random(3) == 1 then victim = others(c, victim)[math.random(2)] end
            diary[#diary + 1] = ("%.3f s: %s %d, node %d"):format(process.now(), fault.name, form, victim - 1)
            fault[form](c, victim)
            sell(c)
            recover(c)
        end
    end
end

--- Starts three voters, a spare node and the clients. The log is short, so that some nodes need a snapshot.
local function start(seed)
    local web = cluster.free_port(NODES)
    local profile = ('snapshot_bytes = 65536, web = { listen = "localhost:%d", capacity = { lag_ms = 60000 } },')
        :format(web)
    local c = shim.new { profile = profile }
    c.extra, c.voters = profile, { 1, 2, 3 }
    c:must(1, "add-event", "1", '[{"row":"A","seats":100}]')
    c:catch_up()
    c.spare = members.another(c)
    c:start(c.spare)
    local argv = { uv.exepath(), "spec/functional/cluster/judged_clients.lua", c.dir, tostring(seed), tostring(SEATS) }
    for i, node in ipairs(c.nodes) do argv[#argv + 1] = ("%d:%d"):format(node.port, web + i - 1) end
    c.clients = process.start(argv, { out = c.dir .. "/clients.log" })
    return c
end

--- Plays one seed and judges it. Returns the history as text.
local function play(seed)
    local c, diary = nil, {}
    local ok, result = process.try(function()
        c = cluster.set_up(function() return start(seed) end)
        sell(c)
        misbehave(c, seed, diary)
        files.write(c.dir .. "/stop", "")
        assert.equal(0, c.clients:wait(60), c.clients:output())
        local text = files.read(c.dir .. "/history")
        for law, violation in pairs(judge.violations(judge.parse(text))) do error(law .. ": " .. violation, 0) end
        return text
    end)
    if not ok then
        error(("%s\nThe files are in %s.\n%s\n%s"):format(result, c and c.dir, table.concat(diary, "\n"),
            c and c:logs()), 0)
    end
    shim.close(c)
    return result
end

describe("the history of real clients", function()
    local recorded

    for seed = FIRST_SEED, FIRST_SEED + SEEDS - 1 do
        it("keeps the laws under every kind of fault, with seed " .. seed, function()
            recorded = play(seed)
            local seen = {}
            for _, record in ipairs(judge.parse(recorded)) do
                seen[("%s %s"):format(record.via, record.code or record.kind)] = true
                if record.index and (record.attempts or 1) > 1 then seen[record.via .. " retry"] = true end
            end
            for _, via in ipairs { "resp", "http" } do
                for _, what in ipairs { "book", "cancel", "TAKEN", "retry", "read", "local_read" } do
                    assert.is_true(seen[via .. " " .. what], via .. " " .. what)
                end
            end
            for _, via in ipairs { "subscribe", "stream", "watch" } do assert.is_true(seen[via .. " message"], via) end
        end)
    end

    describe("is rejected if it is given", function()
        local history, last_booking, last_read

        --- Returns the last record that passes the test, and its position.
        local function last(test)
            for i = #history, 1, -1 do
                if test(history[i]) then return history[i], i end
            end
            error "the history has no such record"
        end

        --- Returns a subscriber's change that is followed by another one, and its position.
        local function change_in_the_middle()
            local later = {}
            return last(function(record)
                if record.via ~= "subscribe" then return false end
                local is_followed = later[record.client]
                later[record.client] = record.changes
                return is_followed and record.changes
            end)
        end

        local function assert_breaks(law) assert.is_string(judge.violations(history)[law]) end

        before_each(function()
            history = judge.parse(assert(recorded, "no seed has passed"))
            last_booking = last(function(record) return record.kind == "book" end)
            last_read = last(function(record)
                return record.kind == "read" and record.called > last_booking.returned
            end)
        end)

        it("a double sale", function()
            local again = { order = "SECOND" }
            for key, value in pairs(last_booking) do again[key] = again[key] or value end
            table.insert(history, again)
            assert_breaks "linearizable"
        end)

        it("a lost booking", function()
            last_read.taken[last_booking.seats[1]] = nil
            assert_breaks "linearizable"
        end)

        it("a stale linearizable read, which is a true map of an earlier index", function()
            local old = last(function(record) return record.kind == "read" and record.index < last_booking.index end)
            last_read.index, last_read.taken = old.index, old.taken
            assert_breaks "linearizable"
            assert.is_nil(judge.violations(history).map)
        end)

        it("a local read that shows a booking too early", function()
            last(function(record) return record.kind == "local_read" and record.index < last_booking.index end)
                .taken[last_booking.seats[1]] = "booked"
            assert_breaks "map"
        end)

        it("a retry that ran again", function()
            last(function(record) return record.kind == "cancel" end).already = true
            assert_breaks "outcome"
        end)

        it("a skipped change", function()
            table.remove(history, (select(2, change_in_the_middle())))
            assert_breaks "skipped"
        end)

        it("a repeated change", function()
            local record, at = change_in_the_middle()
            table.insert(history, at, record)
            assert_breaks "rising"
        end)

        it("a change that nobody made", function()
            table.insert(history, { kind = "message", client = "late", index = last_read.index + 1000,
                changes = { { seat = "A1", status = "booked" } } })
            assert_breaks "made"
        end)
    end)
end)
