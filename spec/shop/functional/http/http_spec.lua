--- Tests the HTTP interface of three real nodes, using only curl.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"

describe("HTTP", function()
    local c, web
    setup(function()
        local port = cluster.free_port(3) -- Nodes on one machine use consecutive ports.
        web = curl.new(port)
        c = cluster.new { profile = ('web = { listen = "localhost:%d" }'):format(port) }
        c:must(1, "add-event", "1", '[{"row":"C","seats":8}]')
    end)
    teardown(function() c:close() end)

    it("gives the shop page the other nodes' URLs, unless the request came through a proxy", function()
        local _, settings = web:get(2, "/shop/settings")
        local other = "http://localhost:%d"
        assert.same({ other:format(web.port), other:format(web.port + 2) }, settings.nodes)
        _, settings = web:get(2, "/shop/settings", "--http1.0")
        assert.same({}, settings.nodes)
    end)
end)
