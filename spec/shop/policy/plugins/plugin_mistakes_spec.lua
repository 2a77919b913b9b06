-- Tests that plugins can use the libraries of policies, and that likely mistakes in a plugin are reported.
local json = require("usher.house.core").json
local shared = require "spec.policy.plugins.plugin_mistakes_setup"

local FLAT = shared.FLAT
local new_house, source, go, install_line = shared.new_house, shared.source, shared.go, shared.install_line
local has, rejection = shared.has, shared.rejection

describe("a plugin", function()
    it("creates and removes codes only with the permission", function()
        local house = new_house("codes = {}, " .. FLAT)
        local body = go [[local codes = require "usher.codes"
            codes.set(tx, "GIFT", { kind = "gift-card", amount = 1000 })
            return { left = codes.get(tx, "gift").left, removed = codes.remove(tx, "GIFT") }]]
        house:install(source(body))
        has(rejection(house, "go").message, "tx:set_code is not permitted")
        local response = house:install(source('needs = { tx = { "set_code", "remove_code" } }, ' .. body))
        has(response.adds[1], "gift cards")
        house:grants("go", { left = 1000, removed = true })
    end)

    it("that issues codes gets a warning wherever it meets a venue that accepts none", function()
        local body, bare = 'needs = { tx = { "issue_code" } }', "return policy { " .. FLAT .. " }"
        local house = new_house()
        has(house:grants(install_line(body, "--check")).warnings[1], "needs a price list")
        has(house:grants(install_line(body)).warnings[1], "no event accepts codes")
        house:grants "change-plugin p disable"
        has(house:grants("change-plugin p enable").warnings[1], "no event accepts codes")
        assert.equal("p/usher.codes", house:grants("plugin-checks")[1].check)
        house:deploy "return policy { codes = {} }"
        assert.same({}, house:grants "plugin-checks")
        has(house:grants { "deploy-policy", json.encode { ["policy.lua"] = bare } }.warnings[1], "no event accepts")
    end)

    it("is blamed for a library's error after a tail call", function()
        local house = new_house("codes = {}, " .. FLAT)
        house:install(source("\n" .. go 'return require("usher.codes").remove(tx, "GIFT")'))
        has(rejection(house, "go").message, "command go: p/plugin.lua:2: tx:remove_code is not permitted")
    end)

    it("reads price lists", function()
        local house = new_house()
        house:grants { "set-price-list", "x", '{"currency":"EUR","prices":{"default":"25"}}' }
        house:grants "add-production x --title X --chart hall --zone UTC"
        house:grants "add-dates x 2037-01-01T19:00"
        house:grants "set-production x --status published"
        house:install(source [[price = function(tx, ask, place) local lists = require "usher.price_lists"
            return 2 * lists.price(tx, ask, place) + #lists.charges(tx, ask, place.event) end]])
        house:grants("book x-1 ann A1", { price = 5000 })
    end)
end)
