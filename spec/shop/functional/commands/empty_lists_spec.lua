--- Law 22 for lists: no empty list widens a request.
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"

--- The lists that do not mean "all" when they are empty, and what they mean instead.
local NOT_ALL = {
    ["add-codes codes"] = "generated codes", ["add-dates dates"] = "the pattern's dates",
    ["add-guests also"] = "no further event", ["add-seats seats"] = "no seat", ["add-seats same-at"] = "no event",
    ["best tickets"] = "no further ticket", ["wait tickets"] = "no further ticket", ["sell seats"] = "no seat",
    ["confirm others"] = "no further order", ["set-gates gates"] = "no gate",
    ["set-policy-settings assignments"] = "no change", ["events where"] = "no condition",
    ["lookup-orders orders"] = "no order", ["overlaps dates"] = "no new date", ["preview-prices tickets"] = "no order",
}

describe("an empty list", function()
    local c, declared
    local count = 0
    setup(function()
        c, declared = plugin_cluster.new { n = 1 }, {}
        c:must(1, "policy", "deploy", "return policy { codes = {}, price = function() return 1000 end }")
        c:must(1, "add-event", "1", "A 1-400", "--currency", "EUR", "--attributes", '{"start":"2099-01-01T20:00Z"}')
        for _, command in ipairs(c:must(1, "commands")) do
            for _, argument in ipairs(command.args) do
                declared[#declared + 1] = argument.empty_is_all and { command = command, argument = argument } or nil
            end
        end
    end)
    teardown(function() c:close() end)

    local function new_order(command, ...)
        count = count + 2
        return c:must(1, command, "1", "ann", "A" .. count - 1, "A" .. count, ...).order
    end

    --- Returns the other arguments with which a command succeeds.
    local function request_for(name)
        local booked = new_order("book", "--unpaid")
        if name == "correct-tax" then
            c:must(1, "set-item", "book", '{"name":"Book","price":900,"currency":"EUR",'
                .. '"taxes":[{"name":"VAT","percent":19,"included":true}]}')
            c:must(1, "add-items", booked, "book")
        end
        local requests = {
            cancel = { order = booked }, admit = { order = booked }, release = { order = new_order "hold" },
            ["set-price"] = { order = booked, amount = 500, reason = "r" },
            ["waive-price"] = { order = booked, reason = "r" },
            ["correct-tax"] = { order = booked, tax = "VAT", percent = "7", item = "book", reason = "r" },
            ["release-house-seats"] = { event = "1" }, ["start-payment"] = { orders = { booked }, provider = "bank" },
            ["set-code"] = { code = "RAIN" .. count, kind = "access" },
            ["add-codes"] = { list = "rain", kind = "access", count = 1 },
            agenda = { limit = 1 }, ["guest-list"] = { event = "1" },
        }
        return requests[name] or error("add a request for " .. name)
    end

    local function post(path, body)
        local status, response = c.web:get(1, path, "--json", body)
        assert.equal(200, status, path .. " " .. json.encode(response))
        return response
    end

    local function with_list(request, key, list)
        return ('{"%s":%s,%s'):format(key, list, json.encode(request):sub(2))
    end

    it("is declared wherever it widens a request", function()
        local undecided = {}
        for _, command in ipairs(c:must(1, "commands")) do
            for _, argument in ipairs(command.kind == "transaction" and command.args or {}) do
                local name = command.name .. " " .. argument.name
                local is_decided = (argument.empty_is_all or false) ~= (NOT_ALL[name] ~= nil)
                undecided[#undecided + 1] = argument.many and argument.selects and not is_decided and name or nil
            end
        end
        assert.same({}, undecided)
    end)

    it("is refused over HTTP, in a batch, in Lua and by OpenAPI, and the request works without it", function()
        local paths = select(2, c.web:get(1, "/openapi.json")).paths
        for _, one in ipairs(declared) do
            local name, key = one.command.name, one.argument.name
            local request, advice = request_for(name), ("`%s` is an empty list; omit the argument"):format(key)
            local body = with_list(request, key, "[]")
            local status, problem = c.web:get(1, "/v1/" .. name, "--json", body)
            assert.same({ 400, "BADARG" }, { status, problem.code }, name)
            assert.matches(advice, problem.detail, 1, true)
            local batch = ('[{"command":"%s","arguments":%s}]'):format(name, body)
            assert.equal("BADARG", post("/v1/batch", batch)[1].problem.code, name)
            local _, _, err = c:run("console", "-c", ("usher.call(%q, json.decode %q)"):format(name, body))
            assert.matches("^BADARG ", err)
            assert.matches(advice, err, 1, true)
            post("/v1/" .. name, json.encode(request))
            local schema = paths["/v1/" .. name].post.requestBody.content["application/json"].schema
            assert.equal(1, schema.properties[key].minItems)
        end
        assert.is_true(#declared >= 10)
    end)

    it("cancels nothing, with or without its name, while a list with a seat cancels that", function()
        local order = new_order "book"
        for _, list in ipairs { "{}", "json.list {}", "seats = {}" } do
            local status, _, err = c:run("console", "-c", ('usher.cancel { "%s", %s }'):format(order, list))
            assert.equal(1, status)
            assert.matches("^BADARG .*`seats` is an empty list", err)
        end
        assert.equal(2, #c:must(1, "order", order).seats)
        local partly = post("/v1/cancel", with_list({ order = order }, "seats", ('["A%d"]'):format(count)))
        assert.same({ "booked", 1 }, { partly.status, #partly.seats })
    end)
end)
