-- Labels: slow
-- Tests `usher policy explore --cluster`, which takes the plugins and price lists of a running cluster.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"

local PLUGIN = [[return plugin { name = "youth", settings = { type = { "string", default = "none" } },
    rules = { rule { name = "not-in-box", on = "take", seat = function(tx, _, seat, place)
        return seat.category ~= "box" or not place or place.type ~= tx.plugin.settings.type
    end } } }]]
local EVENING = [[{"currency":"GBP","prices":{"aisle":"20","box":"50"},
    "types":[{"name":"Under 26","prices":{"default":"5"}}],"codes":[{"code":"SPRING","percent":10}]}]]

it("the explorer searches a cluster's price lists with its plugins and their settings", function()
    local c = cluster.new { n = 1 }
    finally(function() c:close() end)
    local leader, policy = c:leader(), c.dir .. "/policy.lua"
    files.write(policy, "return policy {}")
    c:must(leader, "install-plugin", json.encode { ["plugin.lua"] = PLUGIN }, "--set", "type=under-26", "--yes")
    c:must(leader, "set-price-list", "evening", EVENING)

    local status, out = c:run("policy", "explore", policy, "--cluster", "--depth", "2", "--walks", "0")
    assert.equal(1, status, out)
    local own, evening = out:match "^== The policy's own prices\n(.*)== The price list evening\n(.*)"
    assert.matches("No loophole found", own)
    assert.matches("A rule can be evaded: [%w/]*not%-in%-box", evening)
    assert.matches("Ticket types: under%-26. Codes: SPRING.", evening)

    local missing, _, problem = c:run("policy", "explore", policy, "--price-list", "matinee")
    assert.equal(1, missing)
    assert.matches("NOTFOUND", problem)
end)
