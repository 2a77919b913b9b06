--- Tests that a script's values reach a command whole, or not at all.
local files = require "spec.support.files"
local test = require "usher.test"

describe("a script's arguments to a command", function()
    local house, path
    before_each(function()
        path = os.tmpname()
        house = test.house { rows = { "A: ......" } }
        house:grants [[add-event north 'A 1-2' --attributes '{"route":"north","bus":7}']]
        house:grants [[add-event south 'A 1-2' --attributes '{"route":"south","bus":7}']]
    end)
    after_each(function() os.remove(path) end)

    local function run(code)
        files.write(path, 'local null, none = require("cjson").null, arg[1]\n' .. code)
        return house:run_script(path)
    end

    it("filter by a table of names and values", function()
        assert.same({ status = 0, output = "north\n2\n" }, run [[
            for e in usher.each("events", { where = { route = "north", bus = 14 / 2 } }) do print(e.event) end
            print(#usher.events { where = { bus = 7 } })]])
    end)

    it("are refused if a part would be lost", function()
        for call, message in pairs {
            ['events { where = { "bus=7", route = "north" } }'] = "cannot have the key `route`",
            ['events { where = { route = { "north" } } }'] = "`where` must be a list",
            ["events { where = { route = null } }"] = "is null",
            ['book { "1", "ann", "A1", code = { name = "X" } }'] = "`code` must be a list",
            ['book { "1", null, "A1" }'] = "`customer` is null",
            ['book("1", null, "A1")'] = "argument 2 is null",
            ['book { "1", "ann", { "A1", null } }'] = "is null",
            ['book { "1", "ann", "A1", dry_run = null }'] = "is null",
            ['book { "1", 12345678901234567890, "A1" }'] = "not an exact number",
            ['book { "1", 0 / 0, "A1" }'] = "not an exact number",
        } do
            assert.matches(message, run("usher." .. call).message or call, 1, true)
        end
        assert.matches("the key `type`", run('usher.book { "1", "ann", { "A1", type = "child" } }').message)
        assert.equal("free", house:status "A1")
    end)

    it("book nothing as paid by a nil", function()
        assert.matches("`method` of book is nil", run('assert(usher.book { "1", "ann", "A1", method = none })').message)
    end)

    it("delete no key by a nil", function()
        for _, code in ipairs { '"k", none', '"k", tonumber "4,5"', 'key = "k", value = none' } do
            assert.matches("`value` of set is nil", run(("assert(usher.set { %s })"):format(code)).message)
        end
        assert.same({ status = 0, output = "false\nnil\n" }, run [[
            assert(usher.set { "k", value = false }) print(usher.get("k").value)
            assert(usher.set { "k" }) print((usher.get "k"))]])
    end)

    it("lose no filter to a nil, however and wherever the table is written", function()
        local module = path:match "[^/]*$" .. "_filter"
        files.write(path .. "_filter.lua", "return function(e) return { event = e } end")
        finally(function() os.remove(path .. "_filter.lua") end)
        for _, code in ipairs { 'assert(usher.orders { ["event"] = none })',
            ("assert(usher.orders(require %q(none)))"):format(module) } do
            assert.matches("`event` of orders is nil", run(code).message)
        end
        assert.matches("`where` of events is nil", run("usher.events { where = { bus = 7, route = none } }").message)
    end)

    it("name a whole float without a fraction", function()
        assert.same({ status = 0, output = "4711\t4711\t4711000000000000\n" }, run [[
            print(usher.book { "1", 4711.0, "A1" }.customer, usher.book(1.0, 4711.0, "A2").customer,
                usher.book("1", 4711e12, "A3").customer)
            assert(usher.set("k", null))]])
    end)
end)
