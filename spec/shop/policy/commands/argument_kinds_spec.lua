-- Labels: slow
--- Tests that every built-in argument says what it means, and that its kind lists the values that exist.
package.path = ".ci/docs/?.lua;" .. package.path
local core = require "usher.house.core"
local kinds = require "base.argument_kinds"
local schema = require "node.api.schema"
local split = require("usher.house.words").split
local test = require "usher.test"

local SETTINGS = { transfer = { "--set", "holder=The Playhouse", "--set", "iban=DE02120300000000202051" } }

local function definitions_of(house)
    local list = {}
    for i, text in ipairs(house.store:commands(house.vm)) do list[i] = core.json.decode(text) end
    return list
end

--- Returns a line for each argument that lacks a kind, or whose kind nobody lists or declares.
local function faults_of(commands)
    local faults = {}
    for _, command in ipairs(commands) do
        for _, argument in ipairs(command.args) do
            local means = argument.means
            local fault = not means and (argument.type == "string" or argument.type == "json")
                and 'needs `means`, which is "text" for free text'
                or means and not (kinds.all()[means] or argument.complete) and "has the unknown kind " .. means
            faults[#faults + 1] = fault and ("%s %s %s"):format(command.name, argument.name, fault) or nil
        end
    end
    return faults
end

describe("the kinds of arguments", function()
    it("are declared by every built-in command", function()
        assert.same({}, faults_of(dofile(".ci/docs/lib/definitions.lua").all()))
        assert.same({}, faults_of(definitions_of(test.house { rows = { "A: .." } })))
    end)

    it("are declared by every shipped plugin", function()
        local house, plugins = test.house { rows = { "A: .." } }, {}
        house:grants "install-plugin mail --yes"
        for _, name in ipairs(require("base.feature_files").shipped_plugins) do
            house:grants { "install-plugin", name, "--yes", table.unpack(SETTINGS[name] or {}) }
        end
        local commands = definitions_of(house)
        for _, command in ipairs(commands) do plugins[command.plugin or ""] = true end
        assert.is_true(plugins.subscriptions)
        -- The ballot has the files of version 0.5.0, so that a cluster can install it during its upgrade.
        assert.same({ 'enter-ballot contact needs `means`, which is "text" for free text' }, faults_of(commands))
    end)

    it("are missed in a command that has none", function()
        local house = test.house { rows = { "A: .." }, policy = [[return policy { commands = { command { name = "c",
            args = { { "a", "string" }, { "b", "json", means = "nothing" }, { "c", "int" } }, run = print } } }]] }
        assert.same({ 'c a needs `means`, which is "text" for free text', "c b has the unknown kind nothing" },
            faults_of(definitions_of(house)))
    end)

    it("have a description, a valid shape, and narrow only a kind", function()
        for name, kind in pairs(kinds.all()) do
            assert.is_string(kind.help, name)
            assert.is_table(schema.of(kind.shape or "string"), name)
            assert.is_table(kinds.all()[kind.narrows or name], name)
        end
    end)
end)

describe("the values of an argument", function()
    local house, by_name, held, booked = nil, {}, nil, nil

    local function argument_of(line)
        local command_name, name = table.unpack(split(line))
        for _, argument in ipairs(by_name[command_name].args) do
            if argument.name == name then return argument, by_name[command_name] end
        end
    end

    local function values(line, given)
        local argument, command = argument_of(line)
        local function call(...) return (house:run { ... }) end
        local texts = {}
        for i, value in ipairs(kinds.values(command, argument, call, given)) do texts[i] = value.text end
        table.sort(texts)
        return table.concat(texts, " ")
    end

    setup(function()
        house = test.house { rows = { "A: ...." },
            policy = "return policy { codes = {}, price = function() return 1000 end }" }
        house:grants "install-plugin subscriptions --yes"
        house:grants "set-event 1 --currency EUR"
        house:grants { "add-event", "2", house:grants "event 1".chart, "--currency", "EUR" }
        held, booked = house:grants "hold 1 ann A1".order, house:grants "book 1 bob A2 --method cash".order
        house:grants "block 1 A3"
        for _, command in ipairs(definitions_of(house)) do by_name[command.name] = command end
    end)

    it("follow the kind, while the type stays", function()
        assert.same({ "string", "order" }, { argument_of "refund order".type, kinds.of((argument_of "refund order")) })
        assert.matches(booked, values "refund order")
        assert.equal("1 2", values "best events")
        assert.equal("card cash transfer", values "pay method")
    end)

    it("are only those that suit the command", function()
        assert.equal("order", kinds.of((argument_of "confirm order")))
        assert.equal(held, values "confirm order")
        assert.equal("A4", values("hold seats", { event = "1" }))
        assert.equal("A3", values("unblock seats", { event = "1" }))
        assert.equal("A1 A2", values("cancel-seat seat", { event = "1" }))
        assert.equal("A2", values("cancel seats", { order = booked }))
        assert.equal("A2 A4", values("move seats", { order = booked }))
    end)

    it("include what the examples of a definition have made", function()
        for command, lister in pairs { ["set-item"] = "remove-item", ["set-package"] = "remove-package",
            ["set-price-list"] = "remove-price-list" } do
            for _, example in ipairs(kinds.examples((argument_of(command .. " definition")))) do
                house:grants { command, "made", example }
            end
            assert.equal("made", values(lister .. " id"))
        end
    end)

    it("come from a plugin for a kind of its own", function()
        house:grants "set-series autumn Autumn 20 1 2"
        assert.equal("autumn", values "remove-series series")
    end)

    it("can be listed for every argument", function()
        local given = { event = "1", order = booked, plugin = "subscriptions" }
        for _, command in pairs(by_name) do
            for _, argument in ipairs(command.args) do
                assert.is_string(values(command.name .. " " .. argument.name, given))
            end
        end
    end)
end)
