--- Tests the HTTP interface of three real nodes, using only curl.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"
local json = require "cjson"
local read = require("spec.support.files").read

describe("HTTP", function()
    local c, web
    setup(function()
        local port = cluster.free_port(3) -- Nodes on one machine use consecutive ports.
        web = curl.new(port)
        c = cluster.new { profile = ('web = { listen = "localhost:%d" }'):format(port) }
        c:must(1, "add-event", "1", '[{"row":"C","seats":8}]')
    end)
    teardown(function() c:close() end)

    it("sells a seat through each node, even when the leader is killed", function()
        for i = 1, 3 do
            local own, other = "C" .. i, "C" .. i % 3 + 1
            local status, events = web:get(i, "/v1/events")
            assert.equal(200, status)
            assert.equal("1", events[1].event)
            local key = "Idempotency-Key: \"sale-" .. i .. "\""
            local hold = { event = "1", customer = "ann" .. i, seats = { own }, ttl = "10m" }
            local order, again, refused
            status, order = web:post(i, "/v1/hold", hold, "-H", key)
            assert.equal(200, status, json.encode(order))
            status, again = web:post(i % 3 + 1, "/v1/hold", hold, "-H", "Idempotency-Key: sale-" .. i)
            assert.equal(200, status)
            assert.equal(order.order, again.order)
            hold.seats = { other }
            status, refused = web:post(i, "/v1/hold", hold, "-H", key)
            assert.same({ 422, "request_id_reused" }, { status, refused.reason })
            status, refused = web:post(i, "/v1/hold", { event = "1", customer = "bob", seats = { own } })
            assert.equal(409, status)
            assert.equal("TAKEN", refused.code)
            assert.equal("/errors/TAKEN", refused.type)
            assert.equal(own, refused.seat)
            assert.same({ "seat_taken", { seat = own, event = "1", status = "held" } },
                { refused.reason, refused.values })
            assert.truthy(#refused.free_nearby > 0)
            local began = process.now()
            if i == 2 then c:kill(c:leader()) end
            for node = 1, 3 do -- Confirm through every running node.
                if c:running(node) then
                    process.wait_for("there is a leader", 20, function()
                        status, again = web:post(node, "/v1/confirm", { order = order.order }, "-H", key .. "c")
                        -- A request must wait for an election, but only for 1.5 s.
                        return again.code ~= "NOQUORUM" or process.now() - began < 1.5
                    end)
                    assert.equal(200, status, json.encode(again))
                    assert.equal("booked", again.status)
                    local _, map = web:get(node, "/v1/events/1/seats")
                    assert.equal("booked", map.taken[own])
                    local _, found = web:get(node, "/v1/orders/" .. order.order)
                    assert.equal("booked", found.status)
                end
            end
            for node = 1, 3 do
                if not c:running(node) then c:start(node) end
            end
            c:ready()
        end
    end)

    it("creates one order for concurrent requests with the same key, through all nodes", function()
        local files = {}
        for i = 1, 12 do files[i] = ("%s/same-%d"):format(c.dir, i) end
        local argv = { "curl", "-sS", "-Z", "--json", '{"event":"1","customer":"ivy","seats":["C7"]}', "-H",
            "Idempotency-Key: one" }
        for i, file in ipairs(files) do
            for _, word in ipairs { web:address(i % 3 + 1, "/v1/hold"), "-o", file } do argv[#argv + 1] = word end
        end
        local status, _, err = process.run(argv)
        assert.equal(0, status, err)
        local orders = {}
        for _, file in ipairs(files) do
            local answer = json.decode(read(file))
            assert.truthy(answer.order, read(file))
            orders[answer.order] = true
        end
        local order = next(orders)
        assert.is_nil(next(orders, order), "one request, two orders")
    end)

    it("returns 304 while the client's ETag is current", function()
        local status, _, headers = web:get(1, "/v1/events/1/seats")
        assert.equal(200, status)
        local tag = "If-None-Match: " .. headers.etag
        c:must(1, "set", "something", "else") -- The log advances, but the seat map does not change.
        local body
        status, body = web:get(1, "/v1/events/1/seats", "-H", tag)
        assert.same({ 304, "" }, { status, body })
        c:must(1, "book", "1", "cleo", "C8")
        assert.equal(200, (web:get(1, "/v1/events/1/seats", "-H", tag)))
    end)

    it("returns a separate response for each request of a batch", function()
        local batch = {
            { command = "book", arguments = { event = "1", customer = "dora", seats = { "C5" } } },
            { command = "book", arguments = { event = "1", customer = "emil", seats = { "C5" } } },
            { command = "bock", arguments = {} },
            { command = "book", arguments = { event = "1", customer = "dora", seats = { "C6" } }, key = "six" },
            { command = "book", arguments = { seat = "C7" } },
        }
        local _, first = web:post(2, "/v1/batch", batch, "-H", "Idempotency-Key: day")
        local function statuses(answers)
            local out = {}
            for i, answer in ipairs(answers) do out[i] = answer.status end
            return out
        end
        assert.same({ 200, 409, 404, 200, 400 }, statuses(first))
        assert.equal("TAKEN", first[2].problem.code)
        local _, again = web:post(1, "/v1/batch", batch, "-H", "Idempotency-Key: day")
        assert.same({ 200, 409, 404, 200, 400 }, statuses(again))
        assert.equal(first[1].answer.order, again[1].answer.order)
        local _, six = web:post(3, "/v1/book", batch[4].arguments, "-H", "Idempotency-Key: six")
        assert.equal(first[4].answer.order, six.order)
        assert.equal(400, (web:post(1, "/v1/batch", { command = "book" })))
    end)

    it("pages through a long list from one consistent state", function()
        local batch = {}
        for i = 1, 2020 do
            batch[#batch + 1] = { command = "add-event", arguments = { id = ("many%04d"):format(i), chart = "1" } }
            if #batch == 505 then
                local status, answers = web:post(1, "/v1/batch", batch)
                assert.same({ 200, 505, 200 }, { status, #answers, answers[505].status })
                batch = {}
            end
        end
        local second = select(3, web:get(1, "/v1/events")).link:match("^<(/[^>]+)>")
        local sold = c:must(1, "book", "many2020", "finn", "C1")
        c:must(2, "events", "--min-index", tostring(math.tointeger(sold.index)))
        assert.truthy(select(3, web:get(2, second))["usher-changed-since"], "another node has the newer state alone")
        c:must(1, "remove-event", "many0999") -- The cursor points at this event.
        local _, middle, behind = web:get(1, second)
        assert.equal("many1000", middle[1].event)
        local _, last, ended = web:get(1, behind.link:match("^<(/[^>]+)>"))
        assert.same({ "many2020", 0 }, { last[#last].event, last[#last].counts.booked })
        assert.same({}, { behind["usher-changed-since"], ended["usher-changed-since"], ended.link })
        for _, wrong in ipairs { second .. "0", second .. "zz", second .. ("61"):rep(300), second .. "&after=1",
            "/v1/events?cursor=", (second:gsub("%?", "/1?")) } do
            local status, problem = web:get(1, wrong)
            assert.same({ 400, "the cursor is not valid for this list" }, { status, problem.detail })
        end
        math.randomseed(19)
        for _ = 1, 40 do -- Try truncated cursors, and cursors with random bytes as the ID.
            local cursor = second:sub(1, math.random(#"/v1/events?cursor=", #second - 1))
            for _ = 1, #cursor > 50 and math.random(0, 140) or 0 do
                cursor = cursor .. ("%02x"):format(math.random(0, 255))
            end
            local status = web:get(1, cursor)
            assert.truthy(status == 400 or status == 404, cursor)
        end
        local seen, path, pages = {}, "/v1/events?min_index=1", 0
        while path do
            local status, list, headers = web:get(pages % 3 + 1, path)
            assert.equal(200, status)
            for _, event in ipairs(list) do
                if event.event then
                    assert.is_nil(seen[event.event], event.event)
                    seen[event.event] = true
                    seen[#seen + 1] = event.event
                end
            end
            pages = pages + 1
            path = headers.link and headers.link:match('^<(/[^>]+)>; rel="next"$')
        end
        assert.same({ 2020, 3 }, { #seen, pages })

        -- Later pages show a draft to an operator, but never to the public, although both read the same state.
        c:must(1, "add-event", "unannounced", "1", "--draft")
        local function count_events(...)
            local next_path, count = "/v1/events", 0
            while next_path do
                local status, list, headers = web:get(1, next_path, ...)
                assert.equal(200, status)
                for _, event in ipairs(list) do count = count + (event.event and 1 or 0) end
                next_path = headers.link and headers.link:match("^<(/[^>]+)>")
            end
            return count
        end
        assert.equal(2021, count_events())
        assert.equal(2020, count_events("--http1.0")) -- HTTP/1.0 does not get local admin access.
    end)

    it("accepts API keys until they are revoked", function()
        local stranger = { "--http1.0" } -- HTTP/1.0 does not get local admin access.
        local function ask(i, key, command, arguments)
            return web:post(i, "/v1/" .. command, arguments or {}, "-H", "Authorization: Bearer " .. key,
                table.unpack(stranger))
        end
        assert.equal(401, (web:post(1, "/v1/orders", {}, table.unpack(stranger))))
        local status, made = web:post(1, "/v1/key", { action = "create", name = "shop", access = "operator" })
        assert.equal(200, status)
        assert.equal(409, (web:post(2, "/v1/key", { action = "create", name = "shop" })))
        c:must(3, "events", "--linearizable")
        for i = 1, 3 do
            assert.equal(200, (ask(i, made.key, "orders", { min_index = made.index })))
            assert.equal(403, (ask(i, made.key, "key")))
        end
        assert.equal(401, (ask(1, made.key .. "0", "orders")))
        local in_turn = { "curl" } -- Each request on one connection has its own key.
        for _, key in ipairs { made.key, made.key:sub(1, -2) .. "x", made.key } do
            for _, word in ipairs { "-s", "-o", "/dev/null", "-w", "%{http_code}:%{num_connects} ", "--noproxy", "*",
                "-H", "Authorization: Bearer " .. key, web:address(1, "/v1/events"), "--next" } do
                table.insert(in_turn, word)
            end
        end
        table.remove(in_turn)
        assert.equal("200:1 401:0 200:0 ", (select(2, process.run(in_turn))))
        local _, listed = web:post(2, "/v1/key", { action = "list" })
        assert.same({ "shop", "operator" }, { listed[1].name, listed[1].access })
        assert.is_nil(json.encode(listed):find(made.key, 1, true))
        assert.is_nil((c:must(1, "log", "1..") and c:call(1, "log", "1..")):find(made.key, 1, true))
        assert.equal("BADARG", (select(2, c:call(1, "set", "\1key:x", "{}"))):match("^%u+"))
        web:post(1, "/v1/key", { action = "revoke", name = "shop" })
        assert.equal(401, (ask(1, made.key, "orders")))
    end)

    it("reports a port that is in use, with a hint", function()
        local other = ("%s/taken.lua"):format(c.dir)
        cluster.write(other, ('return { default = { nodes = { "localhost:%d" }, web = { listen = "localhost:%d" } } }')
            :format(cluster.free_port(), web.port))
        local status, _, err = process.run { cluster.usher, "node", "--id", "0", "--file", other, "--no-console",
            "--data", c.dir .. "/taken" }
        assert.equal(1, status)
        local message = ("port %d of localhost is in use; another program is using it"):format(web.port)
        assert.truthy(err:find(message, 1, true), err)
    end)

    it("reports errors in the profile's `web` table by key", function()
        local file = c.dir .. "/web.lua"
        local function check(web_table)
            cluster.write(file, ('return { default = { nodes = { "localhost:1" }, web = %s } }'):format(web_table))
            local _, out, err = process.run { cluster.usher, "config", "check", "--file", file }
            return out .. err
        end
        for given, wanted in pairs {
            ['{ listen = "8000" }'] = "default.web.listen: `8000` is not a valid address",
            ['{ names = { "a" } }'] = "default.web.listen: is missing",
            ['{ listn = "localhost:8000" }'] = "default.web.listn: unknown key; did you mean `listen`?",
            ['{ listen = "a:1", origins = { "https://a/" } }'] =
                "default.web.origins[1]: `https://a/` is not a valid origin",
            ['{ listen = "a:1", names = { "a:80" } }'] = "default.web.names[1]: `a:80` is not a valid host name",
            ['"localhost:8000"'] = "default.web: must be a table",
        } do
            local said = check(given)
            assert.truthy(said:find(wanted, 1, true), given .. ": " .. said)
        end
        local said = check '{ listen = "a:1", names = { "t.example" }, origins = { "https://s.example:8443" } }'
        assert.is_nil(said:find("BADARG", 1, true), said)
    end)

    it("responds on the node's own port with 421 and the correct URL", function()
        local status, text = web:get(1, "/", "--connect-to", ("::localhost:%d"):format(c.nodes[1].port))
        assert.equal(421, status)
        assert.truthy(text:find(web:address(1, ""), 1, true))
    end)
end)
