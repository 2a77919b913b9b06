-- Labels: slow
--- Lets the model of spec/shop/policy/bills/bill_model_spec.lua drive a real node, and compares the four reports after
--- each step.
local cluster = require "spec.support.cluster"
local episode = require "spec.shop.support.bill_model.episode"
local json = require("usher.house.core").json
local process = require "spec.support.process"
local reports = require "spec.shop.support.bill_model.reports"
local venue = require "spec.shop.support.bill_model.venue"
local words = require "usher.house.words"

local CHART = [[{"rows":[{"row":"A","seats":10,"category":"stalls"},{"row":"B","seats":8,"category":"circle"}],
    "areas":[{"name":"FLOOR","capacity":200}]}]]

--- Returns an object that sends the commands of the fixture's `raw` and `run` to the node.
local function house_on(client)
    local house = {}
    function house.raw(_, line)
        local reply, why = client:call(table.unpack(type(line) == "table" and line or words.split(line)))
        return reply ~= nil, reply, why
    end
    function house:run(line)
        local ok, reply, why = self:raw(line)
        if ok then return (json.decode(reply)) end
        return nil, { code = "", message = why }
    end
    return house
end

it("the reports are as the model's books say", function()
    local c = cluster.new { n = 1 }
    local client = assert(c:connect(1))
    finally(function()
        client:close()
        c:close()
    end)
    cluster.write(c.dir .. "/policy.lua", venue.POLICY)
    process.wait_for("bills", 20, function() return c:must(1, "status").feature_level >= 4 end)
    assert.equal(0, (c:run("policy", "deploy", c.dir .. "/policy.lua")))
    c:must(1, "add-chart", "house", CHART)
    for _, id in ipairs { "a", "b" } do c:must(1, "add-event", id, "house", "--currency", "EUR") end
    episode.run_on_node(house_on(client), tonumber(os.getenv "BILL_SEED" or 1), reports.check)
end)
