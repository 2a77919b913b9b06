-- Labels: slow sanitized
--- Tests membership changes while nodes crash: the leader at each step of add, remove and replace, a joining node
--- halfway through, and a minority permanently. It also resizes a cluster from 3 to 5 to 7 to 3 nodes under load while
--- the leader is killed during every other change. Every command must finish within its timeout, no acknowledged
--- booking may be lost, and the next change must be accepted.
local cluster = require "spec.support.cluster"
local members = require "spec.support.members"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local TIMEOUT_S = 40

--- Sends a membership change through node i. Returns a function that waits for the result and returns the response, or
--- nil and the error. An error must arrive within the timeout and include a hint.
local function start_change(c, i, ...)
    local client = assert(c:connect(i, TIMEOUT_S + 25))
    local command = { ... }
    local words = table.concat(command, " ")
    table.insert(command, "--timeout")
    table.insert(command, tostring(TIMEOUT_S))
    assert(client:send(table.unpack(command)))
    return function()
        local reply, why = client:receive()
        client:close()
        assert.truthy(reply or tostring(why):find("^%u+ .*;"), words .. ": " .. tostring(why) .. "\n" .. c:logs())
        return reply, why
    end
end

--- Counts the occurrences of the text in the log of node i.
local function count(c, i, text)
    local n, at = 0, 1
    local log = c.nodes[i].process:output()
    while true do
        local from, to = log:find(text, at, true)
        if not from then return n end
        n, at = n + 1, to + 1
    end
end

--- Waits until node i has logged the text more than `seen` times.
local function logged(c, i, text, seen)
    process.wait_for(("node %d logs `%s`"):format(i - 1, text), 30, function()
        return count(c, i, text) > seen
    end)
end

--- Returns one of the first three nodes other than a and b.
local function third(a, b)
    for i = 1, 3 do
        if i ~= a and i ~= b then return i end
    end
end

--- Waits until every current member serves requests.
local function ready(c)
    process.wait_for("all members are ready", 40, function()
        for i in ipairs(c.nodes) do
            local reply, why = c:call(i, "events", "--linearizable")
            local outside = why and (why:find("removed", 1, true) or why:find("not joined a cluster", 1, true))
            if not reply and not outside then return nil, why end
        end
        return true
    end)
end

local function wipe(c, i)
    local dir = ("%s/default/%s"):format(c.dir, c.nodes[i].address)
    assert(os.execute(("test -d '%s' && rm -rf '%s'"):format(dir, dir)))
end

describe("a leader that crashes during a membership change", function()
    local c, load, four
    setup(function()
        c = cluster.new()
        four = members.another(c)
        members.stage(c)
        load = members.load(c)
        c:start(four)
    end)
    teardown(function() c:close() end)

    --- Waits until the leader logs the text, then kills and restarts it.
    local function kill_after(leader, text, seen)
        logged(c, leader, text, seen)
        c:kill(leader)
        c:start(leader)
    end

    --- Checks that the interrupted change left no learner, whatever its outcome. Then adds node 4 if `inside` is true,
    --- or removes it otherwise.
    local function settle(inside)
        ready(c)
        local by = third(c:leader(), four)
        process.wait_for("no learner is left", 30, function()
            local ok, _, learners = pcall(members.voters, c, by)
            return ok and learners == 0
        end)
        local reply, why = members.ask(c, by, inside and "add-node" or "remove-node", c.nodes[four].address)
        assert.truthy(reply or why:find("already a member") or why:find("not a member"), why)
        for i = 1, 3 do members.wait_voters(c, i, inside and { 1, 2, 3, 4 } or { 1, 2, 3 }) end
    end

    for _, step in ipairs { "started", "is a learner", "is a voter" } do
        it("recovers after add-node logs `" .. step .. "`", function()
            local leader = c:leader()
            local text = step == "started" and ("add-node %s started"):format(c.nodes[four].address)
                or ("%s %s"):format(c.nodes[four].address, step)
            local seen = count(c, leader, text)
            local ended = start_change(c, leader % 3 + 1, "add-node", c.nodes[four].address)
            kill_after(leader, text, seen)
            ended()
            settle(true)
            settle(false)
        end)
    end

    for _, step in ipairs { "started", "is no longer a member" } do
        it("recovers after remove-node logs `" .. step .. "`", function()
            settle(true)
            local leader = c:leader()
            if leader == four then
                members.must(c, 1, "transfer-leader", c.nodes[1].address)
                leader = c:leader()
            end
            local text = step == "started" and ("remove-node %s started"):format(c.nodes[four].address)
                or ("%s %s"):format(c.nodes[four].address, step)
            local seen = count(c, leader, text)
            local ended = start_change(c, third(leader, four), "remove-node", c.nodes[four].address)
            kill_after(leader, text, seen)
            ended()
            settle(false)
        end)
    end

    it("recovers when the leader itself is being removed", function()
        settle(true)
        members.must(c, 1, "transfer-leader", c.nodes[four].address)
        local text = ("remove-node %s started"):format(c.nodes[four].address)
        local ended = start_change(c, 1, "remove-node", c.nodes[four].address)
        kill_after(four, text, 0)
        ended()
        settle(false)
    end)

    for _, step in ipairs { "started", "is a learner", "is a voter", "is no longer a member" } do
        it("recovers after replace-node logs `" .. step .. "`", function()
            local leader = c:leader()
            local old = third(leader)
            local by = third(leader, old)
            local address = c.nodes[step == "is no longer a member" and old or four].address
            local text = step == "started" and ("%s started"):format(c.nodes[four].address) or address .. " " .. step
            local seen = count(c, leader, text)
            local ended = start_change(c, by, "replace-node", c.nodes[old].address, c.nodes[four].address)
            kill_after(leader, text, seen)
            ended()
            ready(c)
            local reply, why = members.ask(c, by, "add-node", c.nodes[old].address)
            assert.truthy(reply or why:find("already a member"), why)
            settle(false)
        end)
    end

    it("loses no acknowledged booking", function()
        local n = load:check()
        assert.is_true(n > 50, ("only %d bookings"):format(n))
    end)
end)

describe("a membership change", function()
    local c
    setup(function()
        c = shim.new()
        c:must(1, "add-event", "1", '[{"row":"A","seats":50}]')
    end)
    teardown(function() shim.close(c) end)

    it("is rolled back if the new node crashes while catching up, and succeeds after its restart", function()
        local four = members.another(c)
        c:start(four)
        process.wait_for("the new node explains how to add it", 20, function()
            local _, why = c:call(four, "book", "1", "ann", "A1")
            why = tostring(why)
            return why:find("^NOTREADY this node has not joined a cluster yet: .*; to add it, run: usher add%-node "
                .. c.nodes[four].address .. " %-%-at ") and not why:find("start the missing", 1, true), why
        end)
        local leader = c:leader()
        local learner = c.nodes[four].address .. " is a learner"
        local client = assert(c:connect(leader % 3 + 1, 30))
        c:faults(four, "delay 600000 log-") -- It cannot catch up before it is killed.
        client:send("add-node", c.nodes[four].address, "--timeout", "6")
        logged(c, leader, learner, 0)
        logged(c, four, "joining the cluster", 0)
        c:kill(four)
        c:faults(four)
        local reply, why = client:receive(30)
        client:close()
        assert.is_nil(reply)
        assert.truthy(why:find("^LIMIT .*dropped again; the voters are as they were;"), why)
        members.wait_voters(c, 1, { 1, 2, 3 })
        c:must(1, "book", "1", "ann", "A1")
        c:start(four)
        members.must(c, 1, "add-node", c.nodes[four].address)
        for i = 1, 4 do members.wait_voters(c, i, { 1, 2, 3, 4 }) end
    end)

    it("adds a removed node again at the same address with an empty disk", function()
        members.must(c, 1, "remove-node", c.nodes[4].address)
        c:stop(4)
        wipe(c, 4)
        c:start(4)
        local reply = members.must(c, 2, "add-node", c.nodes[4].address)
        assert.equal(4, reply.voters)
        for i = 1, 4 do members.wait_voters(c, i, { 1, 2, 3, 4 }) end
    end)

    it("removes an unreachable minority one node at a time", function()
        local five = members.another(c)
        c:start(five)
        members.must(c, 1, "add-node", c.nodes[five].address)
        local leader, dead = c:leader(), {}
        for i = 5, 1, -1 do
            if i ~= leader and #dead < 2 then
                dead[#dead + 1] = i
                c:kill(i)
            end
        end
        local by = leader
        for k, i in ipairs(dead) do
            local reply = members.must(c, by, "remove-node", c.nodes[i].address)
            assert.equal(5 - k, reply.voters)
        end
        c:must(by, "book", "1", "ann", "A2")
        for _, i in ipairs(dead) do
            c:start(i)
            process.wait_for("the node learns that it was removed", 30, function()
                local status = c:json(i, "status")
                return status and status.role == "removed"
            end)
            assert.matches("was removed from the cluster", c:must(i, "doctor")[1].text)
            -- The removed node must not list itself as a member.
            for _, member in ipairs(c:must(i, "nodes")) do assert.not_equal(c.nodes[i].address, member.address) end
        end
    end)
end)

describe("a cluster that grows and shrinks", function()
    it("goes from 3 to 5 to 7 to 3 nodes under load while its leader is killed again and again", function()
        local c = cluster.new()
        finally(function() c:close() end)
        members.stage(c)
        local load = members.load(c)

        --- Returns how often any node has logged the text.
        local function count_all(text)
            local sum = 0
            for i in ipairs(c.nodes) do sum = sum + count(c, i, text) end
            return sum
        end

        --- Runs one membership change, and kills the leader once it has started if i is even. Retries as long as the
        --- error includes a hint.
        local function change(name, i)
            local address, is_kill_due = c.nodes[i].address, i % 2 == 0
            for _ = 1, 8 do
                local running = process.start({ cluster.usher,
                    table.unpack(cluster.agreed { name, address, "--timeout", "30", "--at", c:addresses() }) },
                    { out = c.dir .. "/change" })
                process.wait_for(name .. " finishes", 60, function()
                    local status = running:ended()
                    if is_kill_due and count_all(("%s %s started"):format(name, address)) > 0 then
                        local leader = c:leader()
                        c:kill(leader)
                        c:start(leader)
                        is_kill_due = false
                    end
                    return status
                end)
                local said = running:output()
                os.remove(c.dir .. "/change")
                if running:ended() == 0 or said:find("is already a member") or said:find("is not a member") then
                    assert.is_false(is_kill_due, "no leader has logged the change")
                    return ready(c)
                end
                assert.truthy(said:find("\n?%u+ [^\n]*;"), "the error has no hint: " .. said)
            end
            error(name .. " " .. address .. " never succeeded\n" .. c:logs())
        end

        for _, size in ipairs { 5, 7 } do
            while c.n < size do
                local i = members.another(c)
                c:start(i)
                change("add-node", i)
            end
        end
        assert.equal(7, #members.voters(c, c:leader()))
        for i = 7, 4, -1 do
            change("remove-node", i)
            c:stop(i)
            c.nodes[i], c.n = nil, i - 1
        end
        c:ready()
        members.wait_voters(c, 1, { 1, 2, 3 })
        assert.is_true(load:check() > 50)
    end)
end)
