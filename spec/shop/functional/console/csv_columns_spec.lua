-- Labels: slow
--- What the command line prints for real responses: CSV columns that do not depend on the rows, and readable times.
local cluster = require "spec.support.cluster"
local receiver = require "spec.support.receiver"
local process = require "spec.support.process"
local shops = require "spec.support.shop"

describe("the command line", function()
    local c, shop
    setup(function()
        shop = receiver.start(function() return 503, { ["Retry-After"] = "300" } end)
        c = cluster.new { n = 1, profile = shops.profile(shop.port) }
    end)
    teardown(function()
        c:close()
        shop.close()
    end)

    local function run(line, format)
        local words = { "-w", format }
        for word in line:gmatch "%S+" do words[#words + 1] = word end
        local status, out, err = c:run(table.unpack(words))
        assert.equal(0, status, line .. ": " .. err)
        return out
    end
    local function header(line) return run(line, "csv"):match "^[^\n]*" end

    it("prints the same CSV columns for an empty list and a full one", function()
        local before = {}
        for _, line in ipairs { "events", "charts", "orders", "my-orders ann", "key list", "policies", "policy list",
            "webhooks" } do
            before[line] = header(line)
        end
        c:must(1, "add-event", "1", '[{"row":"A","seats":3,"category":"stalls"}]', "--currency", "EUR",
            "--attributes", '{"movie":"Dune","time":"20:00"}')
        for _, line in ipairs { "waits 1", "admissions 1", "event 1" } do before[line] = header(line) end
        local order = c:must(1, "book", "1", "ann", "A1", "A2").order
        c:must(1, "hold", "1", "bob", "A3")
        c:must(1, "admit", order, "A1")
        c:must(1, "wait", "1", "cy", "2", "1=child", "--category", "stalls")
        c:must(1, "key", "create", "shop")
        for line, columns in pairs(before) do
            assert.truthy(columns:find ",", line)
            assert.equal(columns, header(line), line)
        end
    end)

    it("prints the same CSV columns whichever optional fields a response has", function()
        c:must(1, "add-event", "2", '[{"row":"A","seats":4}]')
        assert.equal(header "hold 2 ann A1", header "hold 2 ann A1")
        assert.equal(header("order " .. c:must(1, "hold", "2", "bob", "A2").order),
            header("order " .. c:must(1, "book", "2", "cy", "A3").order))
        assert.equal(header "block 2 A4 --reason broken", header "unblock 2 A4")
        assert.equal(header "set k 1", header "set k --yes")
    end)

    it("prints times as dates, except in JSON", function()
        c:must(1, "add-event", "3", '[{"row":"A","seats":1}]')
        c:must(1, "key", "create", "app")
        local order = c:must(1, "hold", "3", "dan", "A1").order
        c:must(1, "wait", "3", "eve", "1")
        process.wait_for("the webhook pauses", 20, function() return shops.row(c, 1).next end)
        local MILLISECONDS = "%f[%w]" .. ("%d"):rep(13) .. "%f[%W]"
        for _, line in ipairs { "webhooks", "key list", "waits 3", "orders --event 3", "explain " .. order } do
            assert.truthy(run(line, "json"):find(MILLISECONDS), line)
            for _, format in ipairs { "table", "csv" } do
                local out = run(line, format)
                assert.is_nil(out:find(MILLISECONDS), out)
                assert.truthy(out:find "%d%d%d%d%-%d%d%-%d%dT", out)
            end
        end
    end)
end)
