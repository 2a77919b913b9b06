-- Labels: slow sanitized
--- Tests observing a running cluster with SUBSCRIBE, `watch`, `log` and `monitor`, and commands whose node or leader is
--- killed while they run.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local resp = require "spec.support.resp"
local json = require "cjson"

local ROWS = '[{"row":"A","seats":20},{"row":"B","seats":20},{"row":"C","seats":20}]'

--- Returns a reader of event 1 that follows docs/reference/resp.md: it subscribes, reads `seats`, and applies changes
--- with a higher index. If the connection fails, it starts over on the next node. It fails on a duplicate change or on
--- older state.
local function reader(c, at)
    local self = { at = at, index = 0, status = {}, seen = {}, resumed = 0 }

    local function open()
        local push = c:running(self.at) and resp.connect(c.nodes[self.at].port)
        if not push then return false end
        local query = resp.connect(c.nodes[self.at].port)
        local reply, why = push:call("SUBSCRIBE", "event:1")
        if reply and query then reply, why = query:json("seats", "1", "--min-index", ("%d"):format(self.index)) end
        if query then query:close() end
        if type(reply) ~= "table" or not reply.taken then
            push:close()
            return false, why
        end
        assert(reply.index >= self.index, "the seats are older than what was seen")
        for seat, status in pairs(reply.taken) do self.status[seat] = status end
        for seat in pairs(self.status) do self.status[seat] = reply.taken[seat] end
        self.index, self.push = reply.index, push
        self.resumed = self.resumed + 1
        return true
    end

    local function take(message)
        local change = json.decode(message[3])
        if change.index <= self.index then return end -- The `seats` response already included this change.
        for _, item in ipairs(change.changes) do
            local key = change.index .. ":" .. item.seat
            assert(not self.seen[key], "a change came twice: " .. key)
            assert(self.status[item.seat] ~= item.status, item.seat .. " changed to what it was: " .. item.status)
            self.seen[key] = true
            self.status[item.seat] = item.status ~= "free" and item.status or nil
        end
        self.index = change.index
    end

    --- Reconnects if necessary, and waits briefly for one message.
    function self.step()
        if not self.push and not open() then
            self.at = self.at % c.n + 1
            return
        end
        local message, why = self.push:receive(0.05)
        if type(message) == "table" and message[1] == "message" then
            take(message)
        elseif not message and why ~= "timeout" then
            self.push:close()
            self.push = nil
        end
    end

    function self.close() if self.push then self.push:close() end end
    return self
end

describe("following the cluster", function()
    local c
    setup(function()
        c = cluster.new()
        c:must(1, "add-event", "1", ROWS)
        c:must(1, "add-event", "2", ROWS)
    end)
    teardown(function() c:close() end)

    before_each(function()
        for i = 1, 3 do
            if not c:running(i) then c:start(i) end
        end
        c:ready()
        c:catch_up()
    end)

    local function start(words, options)
        local out = c.dir .. "/out-" .. tostring(math.random(1 << 30))
        local p = process.start({ cluster.usher, table.unpack(words) }, { out = out, err = out .. ".err",
            env = { USHER_ADDR = options and options.addresses or c:addresses() }, stdin = options and options.stdin })
        p.text = function() return p:output() end
        return p
    end

    it("delivers every change exactly once when the subscriber's node, the leader, is killed", function()
        local leader = c:leader()
        local r = reader(c, leader)
        process.wait_for("the reader subscribes", 30, function()
            r.step()
            return r.push
        end)
        local other = leader % 3 + 1
        local through = other % 3 + 1
        local writer = assert(c:connect(through, 20))
        local expected, orders = {}, {}
        for i = 1, 60 do
            local seat = ("%s%d"):format(("ABC"):sub((i - 1) // 20 + 1, (i - 1) // 20 + 1), (i - 1) % 20 + 1)
            local order = process.wait_for("booked " .. seat, 30, function()
                local reply, why = writer:json("book", "1", "u" .. i, seat, "--request", "w" .. i)
                return reply, why
            end)
            expected[seat], orders[#orders + 1] = "booked", order.order
            if i % 10 == 0 then
                process.wait_for("cancelled", 30, function()
                    return writer:json("cancel", orders[1], "--request", "x" .. i)
                end)
                expected[("A%d"):format(i // 10)] = nil
                table.remove(orders, 1)
            end
            if i == 30 then c:kill(leader) end
            r.step()
        end
        writer:close()
        local truth = c:must(other, "seats", "1", "--linearizable")
        assert.same(expected, truth.taken)
        process.wait_for("the reader catches up", 30, function()
            r.step()
            return r.index >= truth.index or nil, r.index
        end)
        assert.same(truth.taken, r.status)
        assert.is_true(r.resumed >= 2, "the reader resumed on another node")
        r.close()
        c:start(leader)
        c:ready()
    end)

    it("sends a subscriber a response larger than its limit for unread changes", function()
        local rows = {}
        for i = 1, 200 do rows[i] = ('{"row":"R%d-","seats":1000}'):format(i) end
        local operator = assert(c:connect(1, 60))
        assert(operator:call("add-event", "big", "[" .. table.concat(rows, ",") .. "]"))
        -- Requests the seat map while a booking is made, and returns the number of bytes received.
        local function map_beside_a_change(seat)
            local client = assert(resp.connect(c.nodes[1].port, 60))
            assert(client:write "HELLO 3\r\nSUBSCRIBE event:big\r\n")
            -- The booking comes on another connection, and must not overtake the subscription.
            repeat assert(client:fill(process.now() + 60)) until client.buffer:find("event:big", 1, true)
            assert(client:write "SEATS big --full --linearizable\r\n")
            assert(operator:call("book", "big", "ann", seat))
            assert(client:write "ECHO the-end\r\n")
            local bytes, pushed, ended, deadline = 0, false, false, process.now() + 60
            while not (ended and pushed) do -- Read without pausing, because there are thousands of chunks.
                assert(client:fill(deadline))
                pushed = pushed or client.buffer:find(('"seat":"%s","status":"booked"}]}'):format(seat), 1, true)
                ended = ended or client.buffer:find("the-end", 1, true)
                bytes = bytes + #client.buffer
                client.buffer = client.buffer:sub(-100)
            end
            client:close()
            return bytes
        end
        assert.is_true(map_beside_a_change "R1-1" > 8 << 20)
        operator:close()
        c:must(1, "remove-event", "big", "--cancel-orders")
    end)

    it("prints changes as plain lines when piped, and as JSON with -w json", function()
        local lines, jsons = start { "watch" }, start { "watch", "2", "-w", "json" }
        process.wait_for("both watchers start", 30, function()
            local n = 0
            for i = 1, 3 do for _, task in ipairs(c:must(i, "ps")) do n = n + (task.name == "watch" and 1 or 0) end end
            return n == 2 and jsons.text():find("\n") -- The seat map must not include the booking.
        end)
        c:must(1, "book", "2", "secret-customer", "A1", "A2", "--code", "SESAME")
        process.wait_for("both print the booking", 30, function()
            return lines.text():find("A1 A2 booked", 1, true) and jsons.text():find('"changes"', 1, true)
        end)
        lines:signal("sigint")
        jsons:signal("sigint")
        lines:wait(10)
        jsons:wait(10)
        assert.truthy(lines.text():find("^%d%d%d%d%-%d%d%-%d%dT%d%d:%d%d:%d%dZ  event 2  index %d+  A1 A2 booked\n$"),
            lines.text())
        for _, text in ipairs { lines.text(), jsons.text() } do
            assert.is_nil(text:find("secret", 1, true))
            assert.is_nil(text:find("SESAME", 1, true))
            assert.is_nil(text:find("\27", 1, true))
        end
        local first, second = jsons.text():match("^([^\n]+)\n([^\n]+)\n$")
        assert.equal("2", json.decode(first).event)
        assert.is_table(json.decode(first).rows)
        assert.equal("booked", json.decode(second).changes[1].status)
        process.wait_for("the nodes stop both watchers", 30, function()
            return #c:must(1, "ps") + #c:must(2, "ps") + #c:must(3, "ps") == 0
        end)
    end)

    it("decodes the log by ranges, with codes hidden, and follows it", function()
        local order = c:must(1, "hold", "2", "ann", "B1", "--code", "SESAME", "--request", "log-1")
        local index = order.index
        local rows = process.wait_for("node 1 catches up", 30, function()
            return c:json(1, "log", tostring(math.tointeger(index)))
        end)
        assert.equal(index, rows[#rows].index)
        local found
        for _, row in ipairs(rows) do found = found or row.request == "log-1" and row end
        assert.equal("hold 2 ann B1 --code ***", found.what)
        assert.equal("take " .. order.order, found.effects[1])
        local joined = c:must(1, "hold", "2", "ann", "B2", "--code=SESAME").index
        rows = process.wait_for("node 1 catches up", 30, function()
            return c:json(1, "log", tostring(math.tointeger(joined)))
        end)
        assert.equal("hold 2 ann B2 --code=***", rows[#rows].what)
        assert.is_true(found.term >= 1)
        local status, out = process.run({ cluster.usher, "log", ("%d..%d"):format(index - 2, index) },
            { env = { USHER_ADDR = c.nodes[1].address } })
        assert.equal(0, status)
        -- There is no user column, because the cluster has no users.
        assert.truthy(out:find("^index%s+term%s+time%s+what\n"), out)
        local reply, why = c:call(1, "log", "999999")
        assert.is_nil(reply)
        assert.truthy(why:find("has not been committed", 1, true), why)
        reply, why = c:call(1, "log", "seven")
        assert.is_nil(reply)
        assert.truthy(why:find("is not a range of log indices; write an index, 7..12", 1, true), why)
        local following = start { "log", "--follow", "--limit", "1" }
        process.wait_for("the first row", 30, function() return following.text():find("\n%d") end)
        c:must(1, "release", order.order)
        process.wait_for("the release is printed", 30, function()
            return following.text():find("release " .. order.order, 1, true)
        end)
        following:signal("sigint")
        following:wait(10)
    end)

    it("truncates long arguments and argument lists in the log at character boundaries", function()
        local long = ("ä"):rep(150)
        local index = c:must(1, "set", "umlauts", "x" .. long).index
        local quoted = c:must(1, "set", "spaces", long .. " b").index
        c:must(1, "hold", "2", "ann", "B3")
        local many = { "hold", "2", "ann" }
        for i = 1, 70 do many[#many + 1] = "B3=" .. i end
        many[#many + 1] = "--request"
        many[#many + 1] = "many-words" -- With a request ID, the rejection is stored in the log.
        c:call(1, table.unpack(many))
        local what = process.wait_for("node 1 catches up", 30, function()
            local text = {}
            for _, row in ipairs(c:json(1, "log", ("%d.."):format(index)) or {}) do
                text[#text + 1] = ("%d: %s"):format(row.index, row.what)
            end
            text = table.concat(text, "\n")
            return text:find("B3=1 ", 1, true) and text
        end)
        assert.truthy(what:find(("%d: set umlauts x%s...\n"):format(index, ("ä"):rep(38)), 1, true), what)
        assert.truthy(what:find(("\n%d: set spaces [^\n]*ä%%.%%.%%.\n"):format(quoted)), what)
        assert.truthy(what:find(" B3=62 ... -> ", 1, true), what)
    end)

    it("ends a page of a long log range with the command for the next page", function()
        local writer = c:connect(1)
        for _ = 1, 3 do -- Pipelined requests share log entries.
            for i = 1, 500 do writer:send("set", "filler", ("%d"):format(i)) end
            for _ = 1, 500 do assert(writer:receive(60)) end
        end
        writer:close()
        local index = math.tointeger(c:must(1, "get", "filler").index)
        process.wait_for("node 1 catches up", 30, function() return c:must(1, "status").applied >= index end)
        local range = "1.." .. index
        local function output(...)
            return select(2, process.run({ cluster.usher, ... }, { env = { USHER_ADDR = c:addresses() } }))
        end
        local out, whole = output("console", "-c", "log " .. range), output("log", range)
        assert.equal(1500, select(2, whole:gsub("set filler", "")))
        assert.falsy(whole:find("more:", 1, true))
        local found, pages = 0, 0
        while range do
            local rows = c:must(1, "log", range)
            local rest = rows[#rows].more and rows[#rows].next:match("^log (.+)$")
            if pages == 0 then assert.truthy(out:find("\nmore: log " .. rest .. "\n", 1, true), out:sub(-200)) end
            for _, row in ipairs(rows) do
                if row.what and row.what:find("^set filler") then found = found + 1 end
            end
            range, pages = rest, pages + 1
        end
        assert.equal(1500, found)
        assert.truthy(pages > 1)
    end)

    it("monitors the requests of a node, with codes hidden", function()
        local monitor = start({ "monitor" }, { addresses = c.nodes[2].address })
        process.wait_for("the monitor starts", 30, function() return c:tasks(2, "monitor")[1] end)
        c:call(2, "hold", "2", "eve", "B7", "--code=SESAME")
        c:call(2, "hold", "2", "eve", "B8", "--code", "SESAME")
        c:call(2, "set", "monitored", "x" .. ("ä"):rep(150))
        process.wait_for("the request", 30, function() return monitor.text():find("set monitored", 1, true) end)
        monitor:signal("sigint")
        monitor:wait(10)
        assert.truthy(monitor.text():find("hold 2 eve B8 --code ***", 1, true), monitor.text())
        assert.truthy(monitor.text():find("--code=***", 1, true), monitor.text())
        assert.truthy(monitor.text():find(("x" .. ("ä"):rep(127) .. "...\n"), 1, true), monitor.text())
        assert.is_nil(monitor.text():find("SESAME", 1, true))
    end)

    it("rejects streaming commands on a connection that cannot stream", function()
        for _, words in ipairs { { "watch" }, { "monitor" }, { "log", "--follow" } } do
            local reply, why = c:call(1, table.unpack(words))
            assert.is_nil(reply)
            assert.truthy(why:find("^BADARG .*stream its output; "), why)
        end
    end)

    it("reports the actual outcome of console commands when their node, the leader, is killed", function()
        local leader = c:leader()
        local others = { c.nodes[leader % 3 + 1].address, c.nodes[(leader + 1) % 3 + 1].address }
        local input = c.dir .. "/input"
        os.execute(("rm -f '%s'; mkfifo '%s'"):format(input, input))
        -- The console reads its commands one at a time, and the leader is killed partway through.
        local feeder = process.start({ "/bin/sh", "-c", ([[
            for i in $(seq 1 20); do echo "book 2 console-$i C$i" ; done]]) .. " > '" .. input .. "'" })
        local console = start({ "console", "-w", "json" }, {
            stdin = input, addresses = c.nodes[leader].address .. "," .. table.concat(others, ",") })
        process.wait_for("a booking", 20, function() return console.text():find("console-", 1, true) end)
        c:kill(leader)
        local ended = console:wait(60)
        local file = io.open(console.out .. ".err")
        assert.equal(0, ended, console.text() .. file:read("a"))
        file:close()
        feeder:wait(10)
        local taken = c:must(leader % 3 + 1, "seats", "2", "--linearizable").taken
        local orders = {}
        for line in console.text():gmatch("[^\n]+") do
            local answer = json.decode(line)
            if answer.customer:find("console", 1, true) then orders[#orders + 1] = answer end
        end
        assert.equal(20, #orders, "every command has exactly one response")
        for i, order in ipairs(orders) do
            assert.equal("booked", order.status)
            assert.equal("booked", taken["C" .. i])
            assert.equal(order.order, c:must(leader % 3 + 1, "order", order.order).order)
        end
        c:start(leader)
        c:ready()
    end)

    it("reports UNKNOWN instead of rerunning Lua code whose connection was lost", function()
        local node = c:follower()
        local console = process.start({ cluster.usher, "console", "-c", "sleep '1h'" }, { out = c.dir .. "/lua-out",
            env = { USHER_ADDR = c.nodes[node].address .. "," .. c.nodes[c:leader()].address } })
        process.wait_for("the script starts", 30, function() return c:tasks(node, "console")[1] end)
        c:kill(node)
        assert.equal(1, console:wait(30))
        assert.truthy(console:output():find("UNKNOWN the connection was lost while this", 1, true), console:output())
        c:start(node)
        c:ready()
    end)
end)
