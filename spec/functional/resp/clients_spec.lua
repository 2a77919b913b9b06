--- Tests the protocol behavior that Redis clients rely on, against real nodes. The client libraries themselves are
--- tested in clients_table_spec.lua.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local json = require "cjson"

describe("a Redis client", function()
    local c
    setup(function()
        c = cluster.new {}
        c:must(1, "add-event", "1", '[{"row":"A","seats":40},{"row":"B","seats":400}]')
    end)
    teardown(function() c:close() end)

    local function seat_of(message) return json.decode(message[3]).changes[1].seat end

    -- Sends several requests in one write, so that the node has them all before it responds to the first.
    local function together(client, ...)
        local bytes = {}
        for _, words in ipairs { ... } do
            bytes[#bytes + 1] = "*" .. #words .. "\r\n"
            for _, word in ipairs(words) do bytes[#bytes + 1] = ("$%d\r\n%s\r\n"):format(#word, word) end
        end
        client:write(table.concat(bytes))
    end

    it("receives pipelined responses first, and changes only after the subscription is confirmed", function()
        for i = 1, 3 do
            local client = c:connect(i)
            together(client, { "HOLD", "1", "ann", "A" .. i }, { "SUBSCRIBE", "event:1" })
            assert.equal("held", json.decode(client:receive()).status)
            assert.same({ "subscribe", "event:1", 1 }, client:receive())
            c:must(i, "hold", "1", "bob", "A" .. 10 + i)
            local seat -- A follower may still deliver earlier changes.
            repeat seat = seat_of(assert(client:receive())) until seat == "A" .. 10 + i
            client:close()
        end
    end)

    it("never receives a change inside an EXEC array, even with RESP3 push messages", function()
        local client = c:connect(1)
        -- A lagging node would push the previous test's changes just before the array.
        local index = client:json("seats", "1", "--linearizable").index
        assert(client:call("seats", "1", "--min-index", math.tointeger(index)))
        client:write("HELLO 3\r\nSUBSCRIBE event:1\r\nMULTI\r\nhold 1 three A4\r\nhold 1 three A5\r\nEXEC\r\n")
        process.wait_for("responses and changes arrive", 30, function()
            client:fill(process.now() + 0.1)
            return client.buffer:find("message.*A5.*\r\n$"), client.buffer
        end)
        local array = client.buffer:match("%+QUEUED\r\n%+QUEUED\r\n(%*2.*)")
        assert.matches("^%*2\r\n%$%d+\r\n{[^\r]*A4[^\r]*}\r\n%$%d+\r\n{[^\r]*A5[^\r]*}\r\n", array)
        client:close()
    end)

    it("reads on one connection what it wrote on another connection to the same follower", function()
        local i = c:follower()
        local writer, reader, missed = c:connect(i), c:connect(i), 0
        for n = 1, 200 do
            assert(writer:call("HOLD", "1", "pool", "B" .. n))
            if not reader:json("SEATS", "1").taken["B" .. n] then missed = missed + 1 end
        end
        writer:close()
        reader:close()
        assert.equal(0, missed)
    end)

    it("runs a MULTI in order: reads see earlier writes, and a rejection does not abort the rest", function()
        for i = 1, 3 do
            local client, seat = c:connect(i), "A" .. 20 + i
            together(client, { "MULTI" }, { "HOLD", "1", "m" .. i, seat }, { "HOLD", "1", "x", seat },
                { "ORDERS", "--customer", "m" .. i }, { "HOLD", "1", "m" .. i, "A" .. 30 + i }, { "EXEC" })
            assert.equal("OK", client:receive())
            for _ = 1, 4 do assert.equal("QUEUED", client:receive()) end
            local answers = client:receive()
            assert.equal("held", json.decode(answers[1]).status)
            assert.matches("^TAKEN ", answers[2].error)
            assert.equal(1, #json.decode(answers[3]))
            assert.equal("held", json.decode(answers[4]).status)
            client:close()
        end
    end)

    it("gets null from EXEC if the event has changed since WATCH", function()
        local client = c:connect(1)
        assert.equal("OK", client:call("WATCH", "event:1"))
        c:must(1, "hold", "1", "quick", "A14")
        assert.equal("held", client:json("SEATS", "1").taken.A14) -- The node has applied the change.
        client:call("MULTI")
        client:call("HOLD", "1", "slow", "A15")
        assert.equal(require("spec.support.resp").null, client:call("EXEC"))
        assert.equal("OK", client:call("WATCH", "event:1"))
        client:call("MULTI")
        client:call("HOLD", "1", "slow", "A15")
        assert.equal("held", json.decode(client:call("EXEC")[1]).status)
        client:close()
    end)

    it("sends many requests as one BATCH, and can repeat it without a second effect", function()
        local requests = {}
        for n = 1, 50 do
            requests[n] = json.encode { "hold", "1", "batch", "B" .. 200 + n, "--request", "batch-" .. n }
        end
        requests[51] = "hold 1 other B201"
        local first = c:connect(1):call("BATCH", table.unpack(requests))
        local again = c:connect(2):call("BATCH", table.unpack(requests))
        for n = 1, 50 do
            assert.equal(json.decode(first[n]).order, json.decode(again[n]).order)
        end
        assert.matches("^TAKEN ", first[51].error)
        assert.equal(51, #first)
    end)

    it("learns which nodes are up through the Sentinel commands", function()
        local function addresses(list)
            local ports = {}
            for i, node in ipairs(list) do
                for k = 1, #node, 2 do
                    if node[k] == "port" then ports[i] = math.tointeger(node[k + 1]) end
                end
            end
            table.sort(ports)
            return ports
        end
        local function others(...)
            local ports = {}
            for n, i in ipairs { ... } do ports[n] = c.nodes[i].port end
            table.sort(ports)
            return ports
        end
        assert.same({ "localhost", tostring(c.nodes[2].port) }, c:call(2, "SENTINEL", "get-master-addr-by-name", "x"))
        assert.same(others(1, 3), addresses(c:call(2, "SENTINEL", "sentinels", "x")))
        assert.same({}, c:call(2, "SENTINEL", "replicas", "x")) -- Their ROLE would be "master".
        assert.same(others(2), addresses(c:call(2, "SENTINEL", "masters")))
        assert.equal("master", c:call(2, "ROLE")[1])
        local listener = c:connect(2)
        assert(listener:call("SUBSCRIBE", "+switch-master"))
        local by_pattern = c:connect(2)
        assert.is_nil((by_pattern:call("PSUBSCRIBE", "event:*")))
        assert.same({ "psubscribe", "*", 1 }, (by_pattern:call("PSUBSCRIBE", "*")))
        assert.same({ "psubscribe", "-*", 2 }, (by_pattern:call("PSUBSCRIBE", "-*")))
        c:kill(3)
        -- Jedis queries once and then only listens for this message.
        local switch = ("usher localhost %d localhost %d"):format(c.nodes[3].port, c.nodes[2].port)
        assert.same({ "message", "+switch-master", switch }, (listener:receive(20)))
        listener:close()
        assert.same({ "pmessage", "*", "+switch-master", switch }, (by_pattern:receive(20)))
        assert.same({ "punsubscribe", "*", 1 }, (by_pattern:call("PUNSUBSCRIBE", "*")))
        by_pattern:close()
        process.wait_for("the dead node is no longer listed", 20, function()
            return #c:call(2, "SENTINEL", "sentinels", "x") == 1
        end)
        c:start(3)
        c:ready()
        for i = 1, 3 do
            process.wait_for("it is listed", 20, function() return #c:call(i, "SENTINEL", "sentinels", "x") == 2 end)
        end
    end)

    it("finds the INFO fields that redis-cli and exporters read", function()
        local function fields(...)
            local found = {}
            for name, value in c:call(1, "INFO", ...):gmatch("([%w_]+):([^\r\n]*)") do found[name] = value end
            return found
        end
        assert.same({ role = "master", connected_slaves = "2", master_repl_offset = fields().commit },
            fields("replication"))
        assert.equal("master", fields().role)
        assert.is_nil(fields("server", "clients").role)
        assert.equal("0", fields("persistence").loading)
        local command = "timeout 3 stdbuf -oL redis-cli -p %d --stat -i 0.2 | head -n 4"
        local stat = io.popen(command:format(c.nodes[1].port)):read "a"
        local keys, memory, clients, blocked, requests = stat:match("\n(%d+)%s+([%d.]+%a)%s+(%d+)%s+(%d+)%s+(%d+)")
        assert.truthy(keys, stat)
        assert.truthy(tonumber(keys) > 200 and tonumber(requests) > 20, stat)
        assert.truthy(memory and clients and blocked)
    end)

    it("has TCP keepalive set, so that a dead connection closes within minutes", function()
        local client = c:connect(1)
        assert.equal("PONG", client:call("PING"))
        local _, port = client.tcp:getsockname()
        local line = io.popen("ss -tno"):read("a"):match(("[^\n]*127.0.0.1:%d +127.0.0.1:%d[^\n]*"):format(
            c.nodes[1].port, port))
        client:close()
        assert.truthy(line:match("keepalive,%d+sec") or line:match("keepalive,1min,"), line)
    end)
end)

describe("clients that retry automatically", function()
    local c
    setup(function()
        c = cluster.new { profile = [[users = {
            boss = { password = "boss", access = "admin" },
            desk = { password = "desk", access = "client", resends = "10s" },
            plain = { password = "plain", access = "client" } }]] }
        local boss = c:connect(1, 30)
        boss:call("AUTH", "boss", "boss")
        assert(boss:call("add-event", "1", '[{"row":"A","seats":200}]'))
        boss:close()
    end)
    teardown(function() c:close() end)

    local function login(i, user)
        local client = c:connect(i)
        assert(client:call("AUTH", user, user))
        return client
    end

    it("cause one effect per request through any node if their user has `resends`", function()
        local orders, client = {}, login(1, "desk")
        local function best() return client:json("BEST", "1", "walkin", "2").order end
        for n = 1, 5 do orders[n] = best() end
        for i = 1, 3 do
            client:close() -- Simulate a lost response: repeat the last request, then send a new one.
            client = login(i, "desk")
            assert.equal(orders[#orders], best())
            orders[#orders + 1] = best()
        end
        client:close()
        client = login(2, "boss")
        assert.equal(8, #client:json("orders", "--customer", "walkin", "--linearizable"))
        client:close()
        table.sort(orders)
        for n = 2, #orders do assert.not_equal(orders[n - 1], orders[n]) end
    end)

    it("cause one effect if they separate the values with `--`", function()
        local function best()
            local client = login(1, "desk")
            local order = assert(client:json("BEST", "1", "--", "dashes", "2")).order
            client:close()
            return order
        end
        assert.equal(best(), best())
    end)

    it("are refused at any node if a library's first write would repeat a sale", function()
        local function library(i)
            local client = login(i, "plain")
            assert(client:call("CLIENT", "SETINFO", "LIB-NAME", "redis-py"))
            finally(function() client:close() end)
            return client
        end
        local first, second, other = library(1), library(2), library(1)
        assert(first:json("BEST", "1", "twice", "2"))
        assert(other:json("BEST", "1", "next", "1"))
        assert.matches("^CONFLICT .*%-%-request", (select(2, second:call("BEST", "1", "twice", "2"))))
        assert.matches("^CONFLICT .*%-%-request", (select(2, second:call("BEST", "1", "next", "1"))))
        assert(first:json("RELEASE", assert(first:json("BEST", "1", "twice", "2")).order))
        assert(library(3):json("BEST", "1", "twice", "2"))
    end)

    it("are refused if they repeat a write whose connection was lost", function()
        local leader = process.wait_for("there is a leader", 20, function()
            for i = 1, 3 do
                local boss = login(i, "boss")
                local role = boss:json("status").role
                boss:close()
                if role == "leader" then return i end
            end
        end)
        local boss, client = login(leader, "boss"), login(leader, "plain")
        for i = 1, 3 do if i ~= leader then c:pause(i) end end -- Without a majority, no write completes.
        local function blocked_clients() return tonumber(boss:call("INFO", "clients"):match "blocked_clients:(%d+)") end
        client:send("BEST", "1", "lost", "2")
        process.wait_for("the node has read it", 30, function() return blocked_clients() == 1 end)
        client:close()
        process.wait_for("the node has lost the client", 30, function() return blocked_clients() == 0 end)
        client = login(leader, "plain")
        client:send("BEST", "1", "lost", "2")
        process.wait_for("the node has read it again", 30, function() return blocked_clients() == 1 end)
        for i = 1, 3 do if i ~= leader then c:resume(i) end end
        assert.is_nil((client:receive()))
        client:close()
        assert.is_true(#boss:json("orders", "--customer", "lost", "--linearizable") <= 1)
        boss:close()
    end)
end)
