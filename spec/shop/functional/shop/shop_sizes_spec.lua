--- Tests the limits on the size of a guest's requests. spec/shop/policy/guests/guest_limits_spec.lua has those for
--- single values.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"

local KIB = 1024
local POLICY = [[local questions = {}
for i = 1, 15 do
    table.insert(questions, { "order" .. i, "string", label = "Text", max = 2000 })
    table.insert(questions, { "ticket" .. i, "string", label = "Text", max = 2000, per = "ticket" })
end
return policy { questions = questions }]]

describe("a request without a login", function()
    local c

    -- Posts `text` from an address. curl would print an interim response if it sent the header Expect.
    local function post(address, path, text, ...)
        cluster.write(c.dir .. "/body", text)
        return c.web:get(1, path, "--json", "@" .. c.dir .. "/body", "-H", "Expect:",
            "-H", "X-Forwarded-For: " .. address, ...)
    end

    local function padded(bytes, seat) return ('{"event":"1","seats":["%s"]%s}'):format(seat, (" "):rep(bytes)) end

    setup(function()
        c = plugin_cluster.new { n = 1, web = 'proxies = { "127.0.0.1", "::1" }' }
        c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
        plugin_cluster.install(c, "echo", [[return plugin { name = "echo", version = "1", summary = "Echoes",
            routes = { { "POST", "/size", access = "guest", run = function(_, req) return { body = req.body } end },
        } }]])
        c:must(1, "deploy-policy", POLICY)
    end)
    teardown(function() c:close() end)

    it("gets status 413 for a large body, on every kind of path", function()
        for _, path in ipairs { "/shop/hold", "/shop/join", "/shop/key", "/x/echo/size", "/v1/seats", "/events/1" } do
            -- The node responds to the announced length, without waiting for the body.
            assert.equal(413, (post("203.0.113.1", path, "{", "-H", "Content-Length: " .. 513 * KIB)), path)
        end
        assert.equal(413, (post("203.0.113.1", "/shop/hold", padded(513 * KIB, "A1"),
            "-H", "Transfer-Encoding: chunked")))
    end)

    it("can carry the longest answers, even with every character escaped", function()
        local order, ticket = {}, {}
        for i = 1, 15 do
            order[i] = ('"order%d":"%s"'):format(i, ("\\u00e9"):rep(2000))
            ticket[i] = ('"ticket%d":"%s"'):format(i, ("\\u00e9"):rep(2000))
        end
        local status, held = post("203.0.113.2", "/shop/hold",
            ('{"event":"1","seats":["A2"],"answers":{%s,"tickets":[{%s}]}}')
                :format(table.concat(order, ","), table.concat(ticket, ",")))
        assert.equal(200, status, held.detail)
        assert.equal(("é"):rep(2000), held.ticket_answers[1].ticket15)
    end)

    it("counts as one change for each KiB", function()
        local status, _, headers = post("203.0.113.3", "/shop/hold", padded(400 * KIB, "A3"))
        assert.equal(200, status)
        assert.matches('"changes";r=199', headers.ratelimit)
        assert.equal(429, (post("203.0.113.3", "/shop/hold", padded(400 * KIB, "A4"))))
        assert.equal(200, (post("203.0.113.3", "/shop/hold", padded(0, "A4"))))
    end)

    it("uses the same quota on a plugin's guest route", function()
        for _ = 1, 10 do assert.equal(200, (post("203.0.113.5", "/x/echo/size", padded(59 * KIB, "A5")))) end
        assert.equal(429, (post("203.0.113.5", "/shop/hold", padded(0, "A5"))))
    end)

    it("lists the possible arguments if it has one that guests cannot pass", function()
        local status, problem = post("203.0.113.4", "/shop/hold", json.encode { event = "1", customer = "ann" })
        assert.same({ 400, { "event", "seats", "code", "answers" } }, { status, problem.possible })
    end)
end)
