-- Labels: slow
--- Requests as browsers, old clients and gateways send them, and lists as arguments.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"

describe("the HTTP server", function()
    local c, web
    setup(function()
        local port = cluster.free_port()
        web = curl.new(port)
        c = cluster.new { n = 1, profile = ('web = { listen = "localhost:%d" }'):format(port) }
        c:must(1, "add-chart", "hall", '[{"row":"A","seats":40}]')
        for _, id in ipairs { "1", "2", "a|b^c", "100%" } do c:must(1, "add-event", id, "hall") end
    end)
    teardown(function() c:close() end)

    local function get(target, ...) return web:get(1, "/", "--request-target", target, ...) end

    it("still rejects characters that no browser sends", function()
        for _, target in ipairs { '/?a="b"', "/?a=<b>", "/?a#b", "/a\\b" } do
            assert.equal(400, (get(target)), target)
        end
    end)

    it("confirms keep-alive to an HTTP/1.0 client and otherwise closes the connection", function()
        assert.equal("keep-alive", select(3, get("/livez", "--http1.0", "-H", "Connection: Keep-Alive")).connection)
        assert.equal("close", select(3, get("/livez", "--http1.0")).connection)
        assert.is_nil(select(3, get "/livez").connection)
    end)

    it("treats an https target on an unencrypted connection as misdirected", function()
        assert.equal(421, (get(web:address(1, "/v1/events/1"):gsub("^http", "https") .. "")))
    end)

    it("accepts a list of events for `best`, also in a batch", function()
        for _, events in ipairs { { "2" }, { "1", "2" }, { 1, 2 } } do
            local best = { events = events, customer = "ann", count = 1 }
            local status, order = web:post(1, "/v1/best", best)
            assert.same({ 200, #events }, { status, #(order.seats or {}) })
            assert.equal(200, select(2, web:post(1, "/v1/batch", { { command = "best", arguments = best } }))[1].status)
        end
        for _, events in ipairs { "[]", '[["1"]]', '["1","1"]' } do
            local body = ('{"events":%s,"customer":"ann","count":1}'):format(events)
            assert.equal(400, (web:get(1, "/v1/best", "--json", body)), events)
        end
    end)

    it("never takes a named argument for an omitted one before it, in any command", function()
        local cases = {}
        for _, command in ipairs(c:must(1, "commands")) do
            local positional = {}
            for _, argument in ipairs(command.args) do
                if not argument.option then positional[#positional + 1] = argument end
            end
            for i = 1, #positional - 1 do
                local arguments = {}
                for k, argument in ipairs(positional) do arguments[argument.name] = k ~= i and "1" or nil end
                cases[#cases + 1] = { command = command, arguments = arguments, omitted = positional[i] }
            end
        end
        assert.is_true(#cases > 30)
        for _, case in ipairs(cases) do
            local name, omitted = case.command.name, case.omitted
            if not omitted.default then
                local status, problem = web:post(1, "/v1/" .. name, case.arguments)
                assert.same({ 400, name .. " needs " .. omitted.name }, { status, problem.detail })
            end
        end
        local script = c.dir .. "/gaps.lua"
        require("spec.support.files").write(script, [[
            local _, message, code = usher.book(json.decode '{"event":"1","seats":["A38","A39"]}')
            assert(code == "BADARG" and message:find "book needs customer", message)
            local request = json.decode '{"order":"1","percent":"7"}' -- The check would find a literal table's gaps.
            assert(select(2, pcall(usher.correct_tax, request)):find "needs `tax`")
            assert(#assert(usher.jobs { target = "none" }) == 0)
        ]])
        local status, _, err = c:run("run", "--yes", script)
        assert.equal(0, status, err)
    end)

    it("understands the text that a form sends for a flag, in a body and in a query", function()
        for text, is_on in pairs { ["true"] = true, ["1"] = true, on = true, ["false"] = false, ["0"] = false,
            No = false } do
            local best = { events = "1", customer = "ann", count = 1, dry_run = true, book = text }
            assert.equal(is_on and "booked" or "held", select(2, web:post(1, "/v1/best", best)).status, text)
            assert.equal(200, (get("/v1/events?local=" .. text)), text)
        end
    end)

    it("takes from the query of a POST what its body lacks", function()
        local function best(query, body)
            body.events, body.customer = "1", "query"
            return select(2, web:post(1, "/v1/best?" .. query, body))
        end
        assert.is_true(best("dry_run=true", { count = 1, book = true }).dry_run)
        assert.is_true(best("dry-run&_=17", { count = 1, dry_run = false }).dry_run)
        assert.equal(2, #best("dry_run=1&count=2", {}).seats)
        assert.equal(1, #best("dry_run=1&count=2", { count = 1, dry_run = true }).seats)
        assert.equal("BADARG", best("dry_run=maybe", { count = 1 }).code)
        for query, meant in pairs { ["dryRun=true"] = "dry-run", dryrun = "dry-run", DRY_RUN = "dry-run",
            ["ticket=1%3Dchild"] = "tickets" } do
            local problem = best(query, { count = 1 })
            assert.same({ "BADARG", ("did you mean '%s'?"):format(meant) }, { problem.code, problem.hint })
        end
        assert.is_true(best("dryRun=true&event=2&utm_source=x", { count = 1, dry_run = true }).dry_run)
        local part = { command = "best", arguments = { events = "1", customer = "query", count = 1 } }
        assert.is_true(select(2, web:post(1, "/v1/batch?dry_run=true", { part }))[1].answer.dry_run)
        assert.same({}, c:must(1, "orders", "--customer", "query"))
    end)

    it("understands a number for a flag, and null for metadata and a ticket type", function()
        for number, status in pairs { [0] = "held", [1] = "booked" } do
            local best = { events = "1", customer = "ann", count = 1, dry_run = true, book = number,
                metadata = require("cjson").null }
            assert.equal(status, select(2, web:post(1, "/v1/best", best)).status)
        end
        local seat = select(2, web:post(1, "/v1/best", { events = "1", customer = "ann", count = 1, dry_run = true }))
            .seats[1].seat
        local hold = { event = "1", customer = "ann", seats = { { seat = seat, type = require("cjson").null } },
            dry_run = true }
        assert.equal("held", select(2, web:post(1, "/v1/hold", hold)).status)
    end)

    it("rejects other text for any flag of any command", function()
        local cases, expected = {}, {}
        for _, command in ipairs(c:must(1, "commands")) do
            for _, argument in ipairs(command.args) do
                if argument.option and argument.type == "bool" then
                    cases[#cases + 1] = { command.name, { [argument.name] = #cases % 2 == 0 and "" or "never" } }
                    expected[#cases] = argument.name .. ": expected true or false"
                end
            end
        end
        assert.is_true(#cases > 30)
        for i, case in ipairs(cases) do
            local status, problem = web:post(1, "/v1/" .. case[1], case[2])
            assert.same({ 400, expected[i] }, { status, problem.detail }, case[1])
        end
    end)

    it("accepts lists from Lua, by name and by position", function()
        local script = c.dir .. "/lists.lua"
        require("spec.support.files").write(script, [[
            assert(#assert(usher.best { events = { "1", "2" }, customer = "bob", count = 1 }).seats == 2)
            assert(#assert(usher.best { { "1", "2" }, "bob", 1 }).seats == 2)
            assert(#assert(usher.best { "1", "bob", 0, { "1=adult", "1=child" } }).seats == 2)
            local one, two = assert(usher.hold { "1", "cy", { "A1", "A2" } }), assert(usher.hold { "1", "cy", "A3" })
            assert(#assert(usher.confirm { one.order, { two.order } }).orders == 2)
        ]])
        local status, _, err = c:run("run", "--yes", script)
        assert.equal(0, status, err)
    end)
end)

describe("the HTTP server behind a gateway that ends TLS", function()
    it("accepts an https target", function()
        local port = cluster.free_port()
        local c = cluster.new { n = 1,
            profile = ('web = { listen = "localhost:%d", proxies = { "127.0.0.1", "::1" } }'):format(port) }
        finally(function() c:close() end)
        local _, out = process.run { "curl", "-sS", "-i", "-H", "X-Forwarded-Proto: https", "--request-target",
            ("https://localhost:%d/livez"):format(port), ("http://localhost:%d/"):format(port) }
        assert.equal("200", out:match("^HTTP/1.1 (%d+)"))
    end)
end)
