--- Law 22 for lists: no empty list widens a request in silence.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"
local terminal = require "spec.support.terminal"
local uv = require "luv"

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
    local c, dir, declared
    local count = 0
    setup(function()
        c, dir, declared = plugin_cluster.new { n = 1 }, cluster.directory(), {}
        c:must(1, "policy", "deploy", "return policy { codes = {}, price = function() return 1000 end }")
        c:must(1, "add-event", "1", "A 1-400", "--currency", "EUR", "--attributes", '{"start":"2099-01-01T20:00Z"}')
        for _, command in ipairs(c:must(1, "commands")) do
            for _, argument in ipairs(command.args) do
                declared[#declared + 1] = argument.empty_is_all and { command = command, argument = argument } or nil
            end
        end
    end)
    teardown(function()
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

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

    it("works with a warning over HTTP and in Lua, and OpenAPI forbids it", function()
        local paths = select(2, c.web:get(1, "/openapi.json")).paths
        for _, one in ipairs(declared) do
            local name, key = one.command.name, one.argument.name
            local response = post("/v1/" .. name, with_list(request_for(name), key, "[]"))
            local is_object = response[1] == nil -- A list has no room for a warning.
            if is_object then assert.matches("empty list", response.warnings[1]) end
            assert.is_nil(post("/v1/" .. name, json.encode(request_for(name))).warnings, name)
            local batch = ('[{"command":"%s","arguments":%s}]'):format(name, with_list(request_for(name), key, "[]"))
            assert.equal(is_object, post("/v1/batch", batch)[1].answer.warnings ~= nil, name)
            cluster.write(dir .. "/empty.lua", ("print(json.encode(assert(usher.call(%q, json.decode %q))))")
                :format(name, with_list(request_for(name), key, "[]")))
            local status, out, err = c:run("run", "--again", dir .. "/empty.lua")
            assert.equal(0, status, err)
            assert.equal(is_object, out:find "an empty list was read as all" ~= nil, name)
            assert.matches(("warning: `%s` of %s is an empty list"):format(key, name), err, 1, true)
            local schema = paths["/v1/" .. name].post.requestBody.content["application/json"].schema
            assert.equal(1, schema.properties[key].minItems)
        end
        assert.is_true(#declared >= 10)
    end)

    it("makes a terminal ask, and only warns in lines that nobody types", function()
        local function line_for(order) return ('usher.cancel { "%s", json.list {} }'):format(order) end
        local typed, piped = new_order "book", new_order "book"
        local state = uv.cwd() .. "/" .. dir
        local t = terminal.start({ cluster.usher, "console" },
            { dir = state, env = { XDG_STATE_HOME = state, USHER_ADDR = c:addresses() }, height = 100 })
        finally(function() t:close() end)
        for _, step in ipairs { { "n", "booked" }, { "y", "cancelled" } } do
            t:wait_last(function(last) return last:find "@default>$" end)
            t:line(line_for(typed))
            t:wait_last(function(last) return last:find "Send `cancel` anyway" end)
            t:line(step[1])
            t:wait_last(function(last) return last:find "@default>$" end)
            assert.equal(step[2], c:must(1, "order", typed).status)
        end
        local status, _, err = c:run("console", "-c", 'usher "0.8"', "-c", line_for(piped))
        assert.equal(0, status, err)
        assert.matches("warning: `seats` of cancel is an empty list", err, 1, true)
        assert.equal("cancelled", c:must(1, "order", piped).status)
    end)

    it("still cancels the whole order, while a list with a seat has no warning", function()
        local first, second = new_order "book", new_order "book"
        assert.equal("cancelled", post("/v1/cancel", with_list({ order = first }, "seats", "[]")).status)
        local partly = post("/v1/cancel", with_list({ order = second }, "seats", ('["A%d"]'):format(count)))
        assert.same({ "booked" }, { partly.status, partly.warnings })
    end)
end)
