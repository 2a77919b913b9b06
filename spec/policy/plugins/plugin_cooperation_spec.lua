-- Tests dependencies, exported functions and events between plugins.
local test = require "usher.test"

local function source(name, parts)
    return ('return plugin { name = %q, %s }'):format(name, parts or "")
end

local function bundle(text) return require "cjson".encode { ["plugin.lua"] = text } end

local function command(name, body)
    return ("commands = { command { name = %q, run = function(tx) %s end } }"):format(name, body)
end

describe("plugins", function()
    local house
    before_each(function()
        house = test.house { policy = "return policy { price = function() return 1000 end }", rows = { "A: ......" } }
    end)

    local function refused(text, code, message)
        house:refuses({ "install-plugin", bundle(text), "--yes" }, { code = code, message = message })
    end

    it("name the version of Usher that they need", function()
        refused('return plugin { name = "a", usher = "9.9", future = true }', "BADARG", "upgrade it")
    end)

    it("run in the order that they declare, and otherwise by name", function()
        local function pricing(formula, more)
            return ("price = function(_, _, _, p) return %s end, "):format(formula) .. more
        end
        house:install(source("b", pricing("p * 2", "")))
        house:install(source("a", pricing("p + 1", 'after = { "b", "absent" }')))
        house:install(source("c", pricing("p + 10", 'before = { "b" }')))
        house:grants("book 1 ann A1", { price = 2021 })
        local names = {}
        for i, plugin in ipairs(house:grants "plugins") do names[i] = plugin.name end
        assert.same({ "c", "b", "a" }, names)
        refused(source("d", 'after = { "a" }, before = { "c" }'), "CONFLICT", "no order satisfies")
    end)

    it("keep their dependencies met through every change", function()
        local user = source("user", 'needs = { calls = { "base.f" } }')
        refused(user, "CONFLICT", "needs the plugin base")
        house:install(source "base")
        refused(user, "CONFLICT", "does not export")
        house:install(source("base", "exports = { f = function() end }"))
        house:install(user)
        refused(source("base", 'version = "3"'), "CONFLICT", "does not export")
        for _, verb in ipairs { "rollback", "disable", "remove" } do
            house:refuses("change-plugin base " .. verb, { code = "CONFLICT" })
        end
        house:grants "change-plugin user disable"
        house:grants "change-plugin base remove"
        house:refuses("change-plugin user enable", { code = "CONFLICT" })
    end)

    it("are refused without a plugin in `depends`, which gives them no access to it", function()
        local user = source("user", 'depends = { "base" }, ' .. command("go", 'tx:call "base.f"'))
        refused(user, "CONFLICT", "needs the plugin base")
        house:install(source("base", "exports = { f = function() end }"))
        house:install(user)
        house:refuses("go", { code = "INTERNAL", message = "declare it with" })
        house:refuses("change-plugin base disable", { code = "CONFLICT" })
        refused(source("base", 'depends = { "user" }, exports = { f = function() end }'), "CONFLICT", "no order")
    end)

    it("get the cause and the line of an endless recursion", function()
        house:install(source("deep", [[needs = { calls = { "deep.a", "deep.b" } },
            exports = { a = function(tx) tx:call "deep.b" end, b = function(tx) return tx:call "deep.a" end },]]
            .. command("go", 'tx:call "deep.a"')))
        local message = house:refuses("go", { code = "INTERNAL" }).message
        assert.equal(1, select(2, message:gsub("export a", "")), message)
        assert.matches("deep/plugin.lua:%d+: ", message)
    end)

    it("keep the events that others listen to, and lend a listener no permission", function()
        local say = 'publishes = { "hello" }, needs = { tx = { "block" } }, ' .. command("go", 'tx:publish "hello"')
        house:install(source "say")
        house:install(source("say", say))
        house:install(source("hear",
            'listens = { ["say.hello"] = function(tx) tx:block { { event = "1", seat = "A1" } } end }'))
        house:refuses("go", { code = "INTERNAL", message = "tx:block is not permitted" })
        house:refuses("change-plugin say rollback", { code = "CONFLICT", message = "does not publish" })
    end)

    it("may not share a name", function()
        local question = 'questions = { { "extra", "string" } }'
        house:install(source("a", question
            .. ', commands = { command { name = "x", aliases = { "y" }, run = print } }'))
        refused(source("b", question), "CONFLICT", "the question 'extra'")
        refused(source("b", command("y", "")), "CONFLICT", "the command 'y'")
    end)

    describe("that call each other", function()
        before_each(function()
            house:install(source("bank", [[needs = { tx = { "block" } }, exports = {
                add = function(tx, n) tx:set("sum", (tx:get "sum" or 0) + n) return tx:get "sum" end,
                block = function(tx) tx:block({ { event = "1", seat = "A1" } }) end,
                leak = function(tx) return { tx } end,
                change = function(_, t) t.changed = true end }]]))
        end)

        local function caller(body, needs)
            house:install(source("caller", ('needs = { calls = { %s }, %s }, '):format(
                '"bank.add", "bank.block", "bank.leak", "bank.change"', needs or "") .. command("go", body)))
        end

        it("run the function on its own plugin's data, with copies of the arguments", function()
            caller [[local t = {} tx:call("bank.change", t)
                return { sum = tx:call("bank.add", 2), changed = t.changed }]]
            house:grants "go"
            assert.is_nil(house:grants("go", { sum = 4 }).changed)
            assert.equal(4, house:plugin_data("bank", "sum"))
            assert.is_nil(house:plugin_data("caller", "sum"))
        end)

        it("must declare the call, which the admin sees", function()
            local response = house:install(source("caller", 'needs = { calls = { "bank.add" } }, '
                .. command("go", 'tx:call "bank.block"')))
            assert.matches("other plugins: bank.add", table.concat(response.permissions, "\n"))
            house:refuses("go", { code = "INTERNAL", message = "declare it with" })
        end)

        it("gain no permission by a call", function()
            caller 'tx:call "bank.block" return {}'
            house:refuses("go", { code = "INTERNAL", message = "the calling plugin does not declare it" })
            caller('tx:call "bank.block" return {}', 'tx = { "block" }')
            house:grants "go"
            assert.equal(1, house:count "blocked")
        end)

        it("gain none through a third plugin either", function()
            house:install(source("middle", [[needs = { tx = { "block" }, calls = { "bank.block" } },
                exports = { relay = function(tx) tx:call "bank.block" end }]]))
            house:install(source("caller", 'needs = { calls = { "middle.relay" } }, '
                .. command("go", 'tx:call "middle.relay"')))
            house:refuses("go", { code = "INTERNAL", message = "the calling plugin does not declare it" })
        end)

        it("cannot pass a tx or a function", function()
            for _, body in ipairs { 'tx:call "bank.leak"', 'tx:call("bank.change", { f = print })' } do
                caller(body)
                house:refuses("go", { code = "INTERNAL", message = "cannot pass each other" })
            end
        end)
    end)

    it("receive the events that another publishes, in the same transaction", function()
        house:install(source("hear", [[listens = { ["say.hello"] = function(tx, data)
            tx:set("heard", data.word)
            if data.word == "no" then deny "not that" end
            return "thanks"
        end }]]))
        local function speaker(word, event)
            return source("say", ('publishes = { %q }, '):format(event or "hello")
                .. command("go", ('return tx:publish("hello", { word = %q })'):format(word)))
        end
        refused(speaker("hi", "other"), "CONFLICT", "does not publish")
        house:install(speaker "hi")
        assert.same({ "thanks" }, house:grants "go")
        house:install(speaker "no")
        house:refuses("go", { code = "DENIED" })
        assert.equal("hi", house:plugin_data("hear", "heard"))
        house:install(source("spy", command("fake", 'tx:publish "hello"')))
        house:refuses("fake", { code = "INTERNAL", message = "`publishes`" })
    end)
end)
