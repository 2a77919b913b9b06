--- The upgrade check of stored code, and what a cluster accepts until an upgrade is final. A house stores the code at
--- the current level, and then goes back to level 9. spec/released has the same with real data of that release.
local core = require "usher.house.core"
local test = require "usher.test"

local json = core.json

local function house_of(policy, options)
    options = options or {}
    options.policy, options.rows, options.events = policy, { "A: ......" }, { "1", "2" }
    local house = test.house(options)
    house.store:raise_level(9)
    return house
end

--- Returns the rows of one kind, each as "CODE FILE:LINE".
local function places(house, kind)
    local found = {}
    for _, row in ipairs(json.decode(house.store:findings(core.vm()))) do
        if row.kind == kind and row.file then found[#found + 1] = ("%s %s:%d"):format(row.code, row.file, row.line) end
    end
    return found
end

local function deploy(house, source) return house:run { "deploy-policy", source } end

local function with_command(body)
    return 'return policy { commands = { command { name = "go", summary = "Go", run = function(tx, req)\n'
        .. body .. "\nend } } }"
end

describe("a deleted form in a stored policy", function()
    for _, body in ipairs { "tx:take {}", 'tx:finish(req.order, "released")', "tx:reseat(req.order)",
        'tx:enqueue("j", {}, { delay = 60 * 1000 })', 'tx:pay(req.order, { method = "comp" })',
        'return require "engine.quotes"', 'return pcall(require, "base.errors")' } do
        it("is a finding with its line: " .. body, function()
            assert.same({ "policy 1 policy.lua:2" }, places(house_of(with_command(body)), "finding"))
        end)
    end

    for _, body in ipairs { "-- tx:take {}", 'return "tx:take"', "return req.queue:take()", "tx:takeover()",
        'tx:enqueue("j", {}, { delay = 5 .. "s" })', 'return require "usher.time"' } do
        it("is not seen in " .. body, function() assert.same({}, places(house_of(with_command(body)), "finding")) end)
    end

    it("is not looked for in what this release has stored", function()
        local house = test.house { policy = with_command "tx:take {}", rows = { "A: .." } }
        assert.same({}, places(house, "finding"))
    end)
end)

describe("a price that reads ask.size", function()
    local JOINT = { orders = { "book 1 ann A1 2:A1" } }
    local READS = "return policy { %s price = function(_, ask)\nreturn ask.size * 100\nend }"

    it("is a finding only if an order has several events", function()
        assert.same({ "policy 1 policy.lua:2" }, places(house_of(READS:format "", JOINT), "finding"))
        local single = house_of(READS:format "", { orders = { "book 1 ann A1 A2" } })
        assert.same({ {}, { "policy 1 policy.lua:2" } }, { places(single, "finding"), places(single, "notice") })
    end)

    it("is cleared by a declared version", function()
        assert.same({}, places(house_of(READS:format 'usher = "0.9",', JOINT), "finding"))
    end)

    it("is found under another name, in a ruleset, in a module and in charges", function()
        local house = house_of({ ["tariff.lua"] = "return {\nof = function(ask) return #ask.seats end }",
            ["policy.lua"] = [[local tariff = require "tariff"
                return policy { price = function(_, wish) return tariff.of(wish) end,
                    charges = function(_, wish) return { { text = wish.event.id, price = 1 } } end,
                    rulesets = { gala = { price = function(_, a) return a.size end } } }]] }, JOINT)
        local found = places(house, "finding")
        table.sort(found)
        assert.same({ "policy 1 policy.lua:3", "policy 1 policy.lua:4", "policy 1 tariff.lua:2" }, found)
    end)

    it("is not confused with a rule, or with a ticket's own event", function()
        local house = house_of([[return policy {
            rules = { rule { name = "few", check = function(_, ask) return ask.size <= 4 end } },
            price = function(_, _, place) return #place.event.id end }]], JOINT)
        assert.same({}, places(house, "finding"))
    end)
end)

describe("until an upgrade is final, a cluster", function()
    local FAULTY = with_command "tx:take {}"

    it("refuses a deployment and an installation", function()
        local house = house_of "return policy {}"
        for _, words in ipairs { { "deploy-policy", 'return policy { name = "new" }' },
            { "install-plugin", json.encode { ["plugin.lua"] = 'return plugin { name = "p" }' }, "--yes" } } do
            local _, rejection = house:run(words)
            assert.equal("CONFLICT", rejection.code)
            assert.matches("feature-level raise", rejection.hint, 1, true)
        end
        house:grants "rollback-policy 0"
    end)

    it("accepts the correction of a finding, but not half of one", function()
        local house = house_of(FAULTY)
        local _, rejection = deploy(house, with_command "tx:hold {} tx:reseat()")
        assert.matches("policy.lua:2: tx:reseat", rejection.message, 1, true)
        assert(deploy(house, with_command "tx:hold {}"))
        assert.same({}, places(house, "finding"))
    end)

    it("refuses a rollback to a version with a finding, which would stop all sales", function()
        local house = house_of(FAULTY)
        assert(deploy(house, "return policy {}"))
        local _, rejection = house:run "rollback-policy 1"
        assert.matches("policy.lua:2: tx:take", rejection.message, 1, true)
    end)
end)

describe("a plugin that an earlier release has stored", function()
    local SOURCE = 'return plugin { name = "p", hooks = { booked = function(tx, order)\n%s\nend } }'

    local function house_with_plugin()
        local house = test.house { rows = { "A: .." }, policy = [[return policy { commands = { command {
            name = "age", summary = "Forget the level at which the plugin was stored", run = function(tx)
                local record = tx:get "\1plugin/p"
                record.level = nil
                return tx:set("\1plugin/p", record) or true
            end } } }]] }
        house:install(SOURCE:format "if order.price < 0 then tx:finish(order) end")
        assert.same({}, places(house, "finding"))
        house:grants "age"
        return house
    end

    it("has its finding until it is corrected, also during the upgrade", function()
        local house = house_with_plugin()
        house.store:raise_level(9)
        assert.same({ "plugin p plugin.lua:2" }, places(house, "finding"))
        house:install(SOURCE:format "return order")
        assert.same({}, places(house, "finding"))
    end)

    it("has only a notice while it is disabled, and then cannot be enabled", function()
        local house = house_with_plugin()
        house:grants "change-plugin p disable"
        assert.same({ {}, { "plugin p plugin.lua:2" } }, { places(house, "finding"), places(house, "notice") })
        local _, rejection = house:run "change-plugin p enable"
        assert.matches("plugin.lua:2: tx:finish", rejection.message, 1, true)
    end)
end)
