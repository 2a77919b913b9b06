-- Labels: slow whole
-- Tests that the help of every public Lua function has an example, and runs those of console/help/examples.lua.
local core = require "usher.house.core"
local test = require "usher.test"

local names = {}
for _, name in ipairs(require("base.source_tree").names "") do names[#names + 1] = core.source(name) and name or nil end

-- Only the binary provides this module.
package.loaded["base.host"] = { source = core.source, json = core.json, names = function() return names end }
local topics = {}
require "console.help.lua_topics"(topics)

local function house_with(policy)
    return test.house { policy = policy or "return policy {}", rows = { "A: ........", "B: ........" },
        areas = { FLOOR = 10 } }
end

local PRICES = (core.source "usher/codes" and "codes = {}, " or "") .. "price = function() return 1000 end"
local COMMAND = 'command { name = "example-%d", run = function(tx)\n%s\nend }'
local IN_COMMAND = "in a command's `run`"

local functions, commands, command_of = {}, {}, {}
for _, topic in ipairs(topics) do
    if topic.item and topic.item.kind == "function" then
        local place, code = topic.page():match "\nexample,? ?([^\n]*):\n(.*)$"
        local is_stand_in = topic.name == "usher.COMMAND" or topic.about:find "^An %[older"
        functions[#functions + 1] = { name = topic.name, place = place, code = code, is_stand_in = is_stand_in }
        if place == IN_COMMAND then
            commands[#commands + 1], command_of[code] = COMMAND:format(#functions, code), "example-" .. #functions
        end
    end
end

-- One house has all of these commands, because making a house takes longer than running one.
local shared = house_with(("return policy { %s, commands = { %s } }"):format(PRICES, table.concat(commands, ",")))

local ALL_METHODS, methods = {}, require "features.plugins.methods"
for method, kind in pairs(methods.declared) do
    local is_offered = not methods.of_features[kind] or require("engine.plugin_extensions").permits[kind]
    ALL_METHODS[#ALL_METHODS + 1] = is_offered and ("%q"):format(method) or nil
end

local JOB_PLUGIN = [[return plugin { name = "p", records = { notes = {} }, secrets = { "private_key" },
    needs = { mail = true, http = true },
    hooks = { booked = function(tx) tx:enqueue("example", {}) end },
    jobs = { remind = function() end, example = function(ctx, job)
        %s
        ctx:set("ran", true)
    end } }]]

local function private_key()
    local openssl <close> = assert(io.popen "openssl genpkey -algorithm ed25519")
    return openssl:read "a"
end

--- Runs an example, by the place that its help names.
local RUN = {
    [IN_COMMAND] = function(code)
        local mark = shared.store:mark()
        local _, rejection = shared:run(command_of[code])
        shared.store:undo(mark)
        assert.is_nil(rejection)
    end,
    ["in a rule's `check`"] = function(code)
        house_with(("return policy { rules = { function(tx, ask)\n%s\nend } }"):format(code)):grants "book 1 ann A1"
    end,
    ["as policy.lua"] = function(code) house_with(code):grants "events" end,
    ["in a command of a plugin with records = { notes = {} }"] = function(code)
        local house = house_with()
        house:install(('return plugin { name = "p", records = { notes = {} }, commands = { %s } }')
            :format(COMMAND:format(1, code)))
        house:grants "example-1"
    end,
    ["as a node script"] = function(code)
        local house = house_with()
        house:script(code)
        assert.is_truthy(house:node_command "hello")
    end,
    ["in a spec"] = function(code) assert(load(code))() end,
    ["in a plugin's spec"] = function(code) assert(load(code))() end,
    ["in a plugin's command"] = function(code)
        local house = house_with(("return policy { %s }"):format(PRICES))
        house:install(('return plugin { name = "p", needs = { tx = { %s } }, commands = { %s } }')
            :format(table.concat(ALL_METHODS, ","), COMMAND:format(1, code)))
        house:grants "example-1"
    end,
    ["in a plugin's job"] = function(code)
        local house = house_with()
        house:install(JOB_PLUGIN:format(code), nil, { private_key = private_key() })
        house:fake_http("https://pay.example", { status = 200 })
        house:fake_mail(function() return true end)
        house:grants "book 1 ann A1"
        house:run_jobs()
        assert.is_true(house:plugin_data("p", "ran"))
    end,
    ["as plugin.lua"] = function(code)
        local house = house_with()
        house:install 'return plugin { name = "members", exports = { member_until = function() end } }'
        house:install(code)
        house:grants "book 1 ann A1"
    end,
}

describe("the help of a function", function()
    local seen = {}
    for _, one in ipairs(functions) do
        seen[one.name] = true
        it(one.name .. " has an example", function()
            assert.is_truthy(one.code)
            assert(one.is_stand_in or one.code:find(one.name:match "[%w_]+$", 1, true), one.code)
            if RUN[one.place] then RUN[one.place](one.code) end
        end)
    end

    it("exists for the functions of usher.test, and for each example", function()
        for name, value in pairs(test) do assert(type(value) ~= "function" or seen["test." .. name], name) end
        for place, examples in pairs(require "console.help.examples".BY_PLACE) do
            assert(RUN[place], place)
            for name in pairs(examples) do assert(seen[name], name) end
        end
    end)
end)

describe("help", function()
    local help = require "console.help.topics"

    it("has the fields of a type whose name is also that of a function or a command", function()
        assert.matches("^Date\n.*weekday", help.about "Date")
        assert.matches("^date%(", help.about "date")
        assert.matches("RuleSpec:.*always", help.about "rule")
        assert.matches("The Lua type PolicySpec\n.*wrappers", help.preface "Policy")
    end)

    it("has every type of the reference that this program has", function()
        local reference <close> = assert(io.open "docs/reference/lua-api.md")
        local is_listed, missing = {}, {}
        for name in reference:read "a":gmatch "\n### (%u%w+)\n" do is_listed[name] = true end
        for _, topic in ipairs(topics) do is_listed[topic.name] = nil end
        for _, file in ipairs(names) do
            for name in core.source(file):gmatch "\n%-%-%-@class (%w+)" do
                missing[#missing + 1] = is_listed[name] and name or nil
            end
        end
        assert.same({}, missing)
    end)

    it("leads from a cancellation fee to the terms, and its example charges an unpaid booking too", function()
        assert.matches("^ *refund%-terms", help.search("cancellation fee", {}))
        local house = house_with(help.about "refund-terms":match "\nexample[^\n]*\n(.*)")
        house:grants [[set-event 1 --merge '{"start":"2099-01-01 20:00"}']]
        local order = house:grants "book 1 ann A1 --unpaid".order
        house:grants({ "cancel", order }, { balance = 200 })
    end)
end)
