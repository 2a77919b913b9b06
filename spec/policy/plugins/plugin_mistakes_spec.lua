-- Tests that plugins can use the libraries of policies, and that likely mistakes in a plugin are reported.
local shared = require "spec.policy.plugins.plugin_mistakes_setup"

local FLAT = shared.FLAT
local new_house, source, go, install_line = shared.new_house, shared.source, shared.go, shared.install_line
local has, rejection = shared.has, shared.rejection

describe("a plugin", function()
    it("reads the policy's settings", function()
        local house = new_house 'hold_ttl = "2m"'
        house:install(source(go "return { ttl = tx:settings().hold_ttl }"))
        house:grants("go", { ttl = 120000 })
    end)

    it("is told the line of a mistake with its records", function()
        for call, text in pairs { ["find { b = 1 }"] = "no index", ["put('1', { a = {} })"] = "the indexed field" } do
            local house = new_house()
            house:install(source('records = { r = { indexes = { "a" } } }, ' .. go('\ntx:records "r":' .. call)))
            has(rejection(house, "go").message, "command go: p/plugin.lua:2: " .. text)
        end
    end)

    it("is told that its price function is skipped where the policy has none", function()
        local house = new_house ""
        has(house:install(source "price = function() return 999 end").warnings[1], "the policy sets no prices")
        has(house:grants { "deploy-policy", 'return policy { name = "b" }' }.warnings[1], "the policy sets no prices")
        assert.is_nil(house:grants { "deploy-policy", ("return policy { %s }"):format(FLAT) }.warnings)
    end)

    it("cannot give a job a delay without a unit", function()
        local house = new_house()
        house:install(source(go 'tx:enqueue "first"' .. [[, jobs = { later = function() end,
            first = function(ctx) ctx:enqueue("later", nil, { delay = 900 }) end }]]))
        house:grants "go"
        assert.matches("^p/plugin%.lua:2: delay must be a duration with a unit", house:run_jobs()[1].error)
    end)

    it("fails when it computes the name of a job or a setting that it lacks", function()
        for code, message in pairs { ['return { tx:enqueue(("x"):lower()) }'] = "there is no job 'x'",
            ['return { tx.plugin.settings["x"] }'] = "there is no setting 'x'" } do
            local house = new_house()
            house:install(source(go(code)))
            has(rejection(house, "go").message, message)
        end
    end)
end)

describe("the installation reports that", function()
    local POLICY = FLAT .. [[, questions = { { "extra", "string" } },
        commands = { command { name = "mine", run = function() return {} end } }]]
    for message, body in pairs {
        ["plugin.lua:1: there is no job 'thnak'; did you mean 'thank'?"] =
            "jobs = { thank = function() end }, " .. go 'tx:enqueue("thnak")',
        ["plugin.lua:1: there is no setting 'limt'; did you mean 'limit'?"] =
            'settings = { limit = { "int", default = 1 } }, ' .. go "return tx.plugin.settings.limt",
        ["needs.commands: there is no command 'ordres'; did you mean 'orders'?"] =
            'needs = { commands = { "mine", "usher:order", "ordres" } }',
        ["the policy and the plugin p both have the question 'extra'"] = 'questions = { { "extra", "money" } }',
        ["the policy and the plugin p both have the command 'mine'"] =
            'commands = { command { name = "mine", run = function() end } }',
    } do
        it(message, function()
            local house = new_house(POLICY)
            has(rejection(house, install_line(body)).message, message)
        end)
    end

    it("a new version has renamed a kind of record or a job that has entries", function()
        local house = new_house()
        local function version(kind, job)
            return ([[records = { %s = {} }, jobs = { %s = function() end }, hooks = { booked = function(tx, o)
                tx:records "%s":put(o.id, {}); tx:enqueue("%s", {}, { delay = "1d" }) end }]])
                :format(kind, job, kind, job)
        end
        local renamed = install_line(version("members", "reminder"), "--dry-run")
        house:install(source(version("member", "remind")))
        assert.is_nil(house:grants(renamed).warnings)
        house:grants "book 1 ann A1"
        local warnings = house:grants(renamed).warnings
        has(warnings[1], "does not declare the records 'member'")
        has(warnings[2], "has no job 'remind'")
    end)

    it("an unrelated plugin has the name of an installed one", function()
        local house = new_house()
        house:install(source('summary = "Count", ' .. go ""))
        local other = 'summary = "Greet", jobs = { greet = function() end }'
        has(rejection(house, install_line(other)).message, "nothing in common")
        has(rejection(house, install_line(other)).hint, "--expect 1")
        house:grants(install_line(other, "--expect", "1"))
    end)
end)

describe("a price function for an order with several events", function()
    local PRICE = "price = function(_, ask) return ask.event and 100 * ask.event.id + ask.size or 7 end"

    it("sees the ticket's event in a policy or a plugin", function()
        new_house(PRICE):grants("book 1 ann A1 A2 2:A1", { price = 102 + 102 + 201 })
        local house = new_house()
        house:install(source(PRICE))
        house:grants("book 1 ann A1 A2 2:A1", { price = 102 + 102 + 201 })
    end)
end)
