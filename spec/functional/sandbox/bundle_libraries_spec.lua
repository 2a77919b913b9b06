-- Tests that unchanged pure-Lua libraries from Debian's packages load from a bundle: in a policy, in both VMs of a
-- plugin, in scripts and in the console.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

--- Returns the installed files and folders of the libraries. Debian has inspect only for older versions of Lua.
local function libraries()
    local search = package.path .. ";" .. package.path:gsub("5%.4", "5.3")
    return (("dkjson pl inspect argparse say"):gsub("%S+", function(name)
        return (assert(package.searchpath(name, search)):gsub("/init%.lua$", ""))
    end))
end

local USES = [[
local dkjson, inspect, argparse = require "dkjson", require "inspect", require "argparse"
local say = require "say"
local List, class, stringx, tablex = require "pl.List", require "pl.class", require "pl.stringx", require "pl.tablex"
local Set, OrderedMap, pretty = require "pl.Set", require "pl.OrderedMap", require "pl.pretty"
local unpack = unpack or table.unpack
return function()
    local Seat = class()
    function Seat:_init(label) self.label = label end
    local parser = argparse "x"
    parser:option "--row"
    say:set("hello", "Hello, %s")
    return {
        dkjson = dkjson.encode((dkjson.decode '{"a":[1,2.5,"\\u00e9"]}')),
        penlight = List { 3, 1, 2 }:sort():join "," .. stringx.title " row a" .. Seat("A1").label
            .. tostring(tablex.deepcompare({ { 1 } }, { { 1 } })) .. #(Set { 1, 2 } * Set { 2 })
            .. tostring(OrderedMap { { b = 1 }, { a = 2 } }) .. pretty.write({ 1 }, ""),
        inspect = inspect { 1, "b" },
        argparse = parser:parse { "--row", "B" }.row,
        say = say("hello", { "Ann" }),
        globals = _G.select("#", unpack { 1, 2 }) == 2 and _G.nothing == nil,
        clock = not pcall(os.time),
    }
end
]]

local EXPECTED = { dkjson = '{"a":[1,2.5,"é"]}', penlight = "1,2,3 Row AA1true1{b=1,a=2}{1}", inspect = '{ 1, "b" }',
    argparse = "B", say = "Hello, Ann", globals = true, clock = true }

describe("pure-Lua libraries", function()
    local c, chores
    setup(function()
        chores = assert(require("luv").fs_realpath(cluster.directory()))
        files.write(chores .. "/usher.libraries.lua", [[return { { rock = "Penlight" }, { rock = "argparse" },
            { rock = "dkjson" }, { rock = "inspect" }, { rock = "say" } }]])
        files.write(chores .. "/uses.lua", USES)
        files.write(chores .. "/hook.lua",
            [[return command { name = "in-script", summary = "Use them", run = require "uses" }]])
        c = cluster.new { n = 1, profile = ("scripts = { %q },"):format(chores .. "/hook.lua") }
    end)
    teardown(function()
        c:close()
        os.execute(("rm -rf '%s'"):format(chores))
    end)

    local function usher(...)
        local status, out, err = process.run({ cluster.usher, ... },
            { cwd = chores, env = { USHER_ADDR = c:addresses() } })
        assert.equal(0, status, out .. err)
        return out
    end

    local function folder(main, text)
        local dir = c.dir .. "/" .. main
        assert(os.execute(("mkdir '%s' && cp -rL %s '%s'"):format(dir, libraries(), dir)))
        files.write(dir .. "/uses.lua", USES)
        files.write(dir .. "/" .. main .. ".lua", text)
        return dir
    end

    local function assert_works(name)
        local response = process.wait_for("the command works", 30, function() return c:json(1, name) end)
        response.index = nil
        assert.same(EXPECTED, response)
    end

    it("work in a node script, a client script and the console, from where Debian has installed them", function()
        assert_works "in-script"
        c:must(1, "scripts", "reload")
        assert_works "in-script"
        local code = 'print(json.encode(require "uses"()))'
        files.write(chores .. "/chore.lua", code)
        for _, words in ipairs { { "run", "chore.lua" }, { "console", "-c", code },
            { "console", "-c", "scratch", "-c", code } } do
            assert.same(EXPECTED, require("cjson").decode(usher(table.unpack(words)):match "{.*"))
        end
    end)

    it("leave a script's own modules their globals, their commands and their tests for `os`", function()
        files.write(chores .. "/own.lua", "total = given + #usher.events()\nreturn os and os.time() or 'none'")
        files.write(chores .. "/older.lua", "given = 2 print(require 'own', total)")
        assert.equal("none\t2\n", usher("run", "older.lua"))
    end)

    it("work in a policy", function()
        local status, _, err = c:run("policy", "deploy", folder("policy", [[return policy { commands = {
            command { name = "in-policy", summary = "Use them", run = require "uses" } } }]]), "--no-test")
        assert.equal(0, status, err)
        assert_works "in-policy"
    end)

    it("work in a plugin's transaction commands and node commands", function()
        local status, _, err = c:run("plugin", "install", folder("plugin", [[return plugin { name = "p", commands = {
            command { name = "inside", summary = "Use them", run = require "uses" },
            command { name = "outside", kind = "node", summary = "Use them", run = require "uses" } } }]]), "--yes")
        assert.equal(0, status, err)
        assert_works "inside"
        assert_works "outside"
    end)
end)
