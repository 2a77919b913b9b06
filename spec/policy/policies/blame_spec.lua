--- An author's mistake is attributed to the author's line, and a dry run has the outcome of the real request.
local test = require "usher.test"

local function house_with(body, events)
    return test.house { policy = "return policy { price = function() return 4000 end,\n" .. body .. " }",
        rows = { "A: ......" }, events = events }
end

local function rejection(house, line)
    local response, problem = house:run(line)
    assert.is_nil(response)
    return problem
end

describe("a wrong call of tx in a hook", function()
    local FEE = 'tx:add_line(order, { text = "Fee", amount = 1000 })'

    it("keeps its code, and names its line", function()
        local house = house_with(("hooks = { cancel = function(tx, order)\n%s\nend }"):format(FEE))
        house:grants "book 1 ann A1"
        local problem = rejection(house, "cancel $ann")
        assert.equal("CONFLICT", problem.code)
        assert.matches("^policy.lua:3: ", problem.message)
    end)

    it("names the plugin that has made it", function()
        local house = house_with ""
        house:install(('return plugin { name = "fee", needs = { tx = { "add_line" } },\n'
            .. "hooks = { cancel = function(tx, order) %s end } }"):format(FEE))
        house:grants "book 1 ann A1"
        local problem = rejection(house, "cancel $ann")
        assert.matches("^fee/plugin.lua:2: ", problem.message)
        assert.matches("plugin disable fee", problem.hint)
    end)

    for what, code in pairs {
        ["a rejection on purpose"] = 'deny { code = "CONFLICT", message = "no" }',
        ["an error that the hook raises again"] = ("error(select(2, pcall(function() %s end)))"):format(FEE),
        ["a seat that is taken"] = 'tx:book { customer = "x", seats = { tx:event "1":seat "A2" } }',
    } do
        it("is not " .. what, function()
            local house = house_with(("hooks = { cancel = function(tx, order)\n%s\nend }"):format(code))
            house:grants "book 1 ann A1"
            house:grants "book 1 bob A2"
            assert.not_matches("%.lua", rejection(house, "cancel $ann").message)
        end)
    end

    it("is not a call that a command makes with its sender's arguments", function()
        local house = house_with(([[commands = { command { name = "fee", args = { { "order", "order" } },
            run = function(tx, req) local order = req.order %s end } }]]):format(FEE))
        house:grants "book 1 ann A1"
        house:grants "cancel $ann"
        assert.not_matches("%.lua", rejection(house, "fee $ann").message)
    end)
end)

describe("a wrapper that passes something else than the request to proceed", function()
    it("is named although its call is a tail call", function()
        local house = house_with "wrappers = { cancel = function(_, req, proceed) return proceed(req.order) end }"
        house:grants "book 1 ann A1"
        assert.matches("^policy.lua:2: the wrapper of cancel passed", rejection(house, "cancel $ann").message)
    end)

    it("is named if the command fails on what it has passed", function()
        local wrappers = "wrappers = { cancel = function(_, req, proceed) return proceed { order = req.order } end }"
        local house = house_with(wrappers)
        house:grants "book 1 ann A1"
        assert.matches("^policy.lua:2: .*%(in features/", rejection(house, "cancel $ann").message)
        house = house_with ""
        house:install(('return plugin { name = "own",\n%s }'):format(wrappers))
        house:grants "book 1 ann A1"
        assert.matches("^own/plugin.lua:2: ", rejection(house, "cancel $ann").message)
    end)
end)

describe("a dry run", function()
    local RULES = [[rules = { rule { name = "closed", check = function() return false end },
        rule { name = "relies", check = function() %s end }, rule { name = "last", check = function() end }, }]]

    for what, code in pairs { fails = "error 'closed has rejected this'", loops = "while true do end" } do
        it("has the real outcome if a rule after the rejection " .. what, function()
            local house = house_with(RULES:format(code), { "1", "2" })
            for _, seats in ipairs { "A1", "A1 2:A1" } do
                local problem = rejection(house, ("book 1 ann %s --dry-run"):format(seats))
                assert.same({ "DENIED", "closed" }, { problem.code, problem.rule })
            end
        end)
    end

    it("warns of a rule that returns 0", function()
        local house = house_with 'rules = { rule { name = "odd", seat = function() return 0 end } }'
        assert.matches("the seat of the rule 'odd' %(policy.lua:2%) returned 0",
            house:grants "book 1 ann A1 --dry-run".printed[1])
    end)
end)
