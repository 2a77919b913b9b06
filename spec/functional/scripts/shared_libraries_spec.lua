-- Labels: slow
--- Policies, plugins and scripts use libraries from a folder, a local Git repository, and rocks that the real LuaRocks
--- installs from local rockspecs.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"

local TOTAL = 'require("fees").amount + require("tax").amount + require("round").amount'
local POLICY = ("local total = %s\nreturn policy { price = function() return total end }"):format(TOTAL)
local PLUGIN = ([[local total = %s
    local function run() return { total = total } end
    return plugin { name = "club", version = "1", commands = { command { name = "inside", read = "local", run = run },
        command { name = "outside", kind = "node", run = run } } }]]):format(TOTAL)
local SPEC = [[it("sells", function()
    assert.equal(100, require("fees").amount)
    assert.equal(%d, require("usher.test").house { rows = { "A: .." } }:grants("book 1 ann A1").price)
end)]]
local ROCKSPEC = 'package = %q; version = %q; source = { url = "." }; build = { type = "builtin", modules = { %s } }'

local function has(text, part) assert.truthy(text:find(part, 1, true), ("%q is not in:\n%s"):format(part, text)) end

describe("shared libraries", function()
    local c, dir, commit, list

    local function shell(line)
        local status, out, err = process.run({ "/bin/sh", "-ec", line }, { cwd = dir, env = { HOME = dir } })
        assert.equal(0, status, out .. err)
        return (out:gsub("\n$", ""))
    end

    local function write(texts)
        for path, text in pairs(texts) do
            shell(("mkdir -p \"$(dirname '%s')\""):format(path))
            files.write(dir .. "/" .. path, text)
        end
    end

    local function usher(expected, ...)
        local status, out, err = process.run({ cluster.usher, ... },
            { cwd = dir, env = { USHER_ADDR = c:addresses(), HOME = dir } })
        assert.equal(expected, status, out .. err)
        return out .. err
    end

    local function install_rock(tree, name, version, modules)
        local rockspec = ("%s-%s.rockspec"):format(name, version)
        write { ["rocks/" .. rockspec] = ROCKSPEC:format(name, version, modules) }
        shell(("cd rocks; luarocks --lua-version 5.4 --tree ../%s make --keep --deps-mode none %s")
            :format(tree, rockspec))
    end

    setup(function()
        c = cluster.new { n = 1 }
        dir = assert(require("luv").fs_realpath(cluster.directory()))
        write { ["common/fees.lua"] = 'return { amount = require "fees.base" }',
            ["common/fees/base.lua"] = "return 100",
            ["common/config.lua"] = "return 'a password'", ["repo/src/tax/init.lua"] = "return { amount = 20 }",
            ["rocks/three.lua"] = "return { amount = 3 }", ["rocks/four.lua"] = "return { amount = 4 }",
            ["rocks/core.c"] = "int unused;" }
        commit = shell [[cd repo; git init -qb main; ln -s /nowhere src/README; git add .
            as_ann="git -c user.name=a -c user.email=a@b.example"
            $as_ann commit -qm one; $as_ann tag -am one v1; git rev-parse HEAD
            echo 'return { amount = 90 }' >src/tax/init.lua; $as_ann commit -qam two]]
        install_rock(".luarocks", "round", "1.0-1", 'round = "three.lua"')
        install_rock("tree", "round", "1.0-1", 'round = "three.lua"')
        install_rock("tree", "round", "2.0-1", 'round = "four.lua"')
        install_rock("tree", "fast", "1.0-1", 'fast = "three.lua", ["fast.core"] = "core.c"')
        list = ([[return { { folder = "../common" }, { git = "../repo", commit = %q, folder = "src" },
            { rock = "round" } }]]):format(commit)
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
    end)
    teardown(function()
        c:close()
        os.execute(("rm -rf '%s'"):format(dir))
    end)

    local function project(name, texts)
        write { [name .. "/usher.libraries.lua"] = list }
        for path, text in pairs(texts) do write { [name .. "/" .. path] = text } end
        return name
    end

    it("reach a node as the plain files that a policy requires, and are fetched once", function()
        project("sale", { ["policy.lua"] = POLICY, ["policy_spec.lua"] = SPEC:format(123) })
        has(usher(0, "policy", "deploy", "sale", "--yes"), "1 success")
        assert.equal(123, c:must(1, "book", "1", "ann", "A1").price)
        assert.same({ "fees.lua", "fees/base.lua", "policy.lua", "round.lua", "tax/init.lua" },
            c:must(1, "policies")[1].files)
        shell "mv repo away"
        finally(function() shell "mv away repo" end)
        usher(0, "policy", "types", "sale")
        has(usher(0, "policy", "check", "sale/policy.lua"), "5 files")
    end)

    it("are in both VMs of a plugin, whose archive needs nothing else", function()
        usher(0, "plugin", "pack", project("club", { ["plugin.lua"] = PLUGIN }))
        shell "mv common away"
        finally(function() shell "mv away common" end)
        usher(0, "plugin", "install", "club-1.tar.gz", "--yes")
        for _, name in ipairs { "inside", "outside" } do
            assert.equal(123, process.wait_for(name, 30, function() return c:json(1, name) end).total)
        end
    end)

    it("are sent with a script", function()
        project("chores", { ["sum.lua"] = ("print(%s)"):format(TOTAL), ["old.lua"] = '\nrequire "engine.asks"',
            ["bad.lua"] = "print(" })
        has(usher(0, "run", "chores/sum.lua"), "123\n")
        assert.equal("chores/sum.lua is valid: 5 files\n", usher(0, "script", "check", "chores/sum.lua"))
        has(usher(1, "script", "check", "chores/old.lua"), "chores/old.lua:2: engine.asks is internal")
        has(usher(1, "script", "check", "chores/bad.lua"), "chores/bad.lua:1:")
    end)

    it("are found by the explorer and the debugger", function()
        usher(0, "policy", "explore", project("explored", { ["policy.lua"] = POLICY }), "--depth=1", "--walks=1")
        project("debugged", { ["policy.lua"] = POLICY, ["policy_spec.lua"] = SPEC:format(1) })
        has(usher(0, "policy", "debug", "debugged"), "book 1 ann A1")
    end)

    it("are shown to the editor, whose other settings stay", function()
        project("edited", { [".luarc.json"] = '// mine\n{ "workspace.library": [".usher"] }' })
        for _ = 1, 2 do usher(0, "script", "types", "edited") end
        assert.equal('// mine\n{ "workspace.library": ["../common", ".usher"] }', shell "cat edited/.luarc.json")
        has(shell "cat edited/.usher/rocks/round.lua edited/.usher/git/*/tax/init.lua", "3 }return { amount = 20")
    end)

    it("may lie inside the project, which then bundles only what it requires of them", function()
        project("whole", { ["policy.lua"] = 'require "near"; require "round"; return policy {}',
            ["lib/near.lua"] = "", ["lib/unused.lua"] = "",
            ["usher.libraries.lua"] = 'return { { folder = "lib" }, { rock = "round" } }' })
        shell "cp -r .luarocks whole/lua_modules; tar -cf whole.tar whole"
        has(usher(0, "policy", "check", "whole"), "3 files")
        has(usher(0, "policy", "check", "whole.tar"), "3 files")
    end)

    it("have the named version of a rock, also if LuaRocks has renamed its files", function()
        for version, amount in pairs { ["1.0-1"] = "3\n", ["2.0"] = "4\n" } do
            project("pinned", { ["s.lua"] = 'print(require("round").amount)',
                ["usher.libraries.lua"] = ('return { { rock = "round", tree = "../tree", version = %q } }')
                    :format(version) })
            assert.equal(amount, usher(0, "run", "pinned/s.lua"))
        end
    end)

    it("get a warning from a script's check if they cannot load", function()
        write { ["parts/tariff/init.lua"] = 'return require(... .. ".rates")', ["parts/tariff/rates.lua"] = "return 1",
            ["parts/lonely.lua"] = 'pcall(require, "optional")\nreturn require "absent"' }
        project("fares", { ["usher.libraries.lua"] = 'return { { folder = "../parts" } }',
            ["fare.lua"] = 'print(require "tariff", require "lonely")' })
        local text = usher(0, "script", "check", "fares/fare.lua")
        has(text, "warning: tariff/init.lua:1: the library may not load")
        has(text, "lonely.lua:2: the library may not load: there is no module 'absent'")
        assert.not_matches("optional", text)
    end)

    it("may compute the name of a module", function()
        write { ["kits/kit/init.lua"] = "", ["kits/kit/text.lua"] = 'return function(n) require("kit." .. n) end' }
        usher(0, "plugin", "check", project("miles", { ["usher.libraries.lua"] = 'return { { folder = "../kits" } }',
            ["plugin.lua"] = 'require "kit.text"; return plugin { name = "miles" }' }))
    end)

    it("of a project from Git may be other folders of its commit, and nothing beyond", function()
        write { ["line/common/fees.lua"] = "" }
        for name, folder in pairs { good = "../common", bad = "../../common" } do
            project("line/" .. name, { ["policy.lua"] = 'require "fees"; return policy {}',
                ["usher.libraries.lua"] = ("return { { folder = %q } }"):format(folder) })
        end
        shell "cd line; git init -qb main; git add .; git -c user.name=a -c user.email=a@b.example commit -qm 1"
        shell "rm -r line/*"
        has(usher(0, "policy", "check", "./line#main:good"), "2 files")
        has(usher(2, "policy", "check", "./line#main:bad"), "leaves the project's repository")
    end)

    it("of somebody else's project cannot be this machine's folders", function()
        shell(("tar -cf foreign.tar %s"):format(project("foreign", { ["policy.lua"] = POLICY })))
        has(usher(2, "policy", "check", "foreign.tar"), "the path ../common in usher.libraries.lua leaves")
    end)

    it("give one error for each kind of bad input, and deploy nothing", function()
        write { ["twin/fees.lua"] = "", ["shadow/usher/rules.lua"] = "", ["big/fees.lua"] = ("-"):rep(1100000),
            ["torn/lib/luarocks/rocks-5.4/manifest"] = "repository = { round = 1 }",
            ["linked/x"] = "", ["many/fees.lua"] = "" }
        shell [[ln -s ../common/config.lua linked/fees.lua
            for i in $(seq 256); do : >many/m$i.lua; echo "require 'm$i'" >>many/fees.lua; done]]
        local before = json.encode(c:must(1, "policies"))
        local function git(keys) return ('{ git = "../repo", %s }'):format(keys:gsub("HASH", commit)) end
        for entries, message in pairs {
            [git 'commit = "main"'] = "must be a full hash",
            [git 'branch = "main"'] = "a branch can move",
            [git 'commit = "HASH", folder = "../common"'] = "inside the repository",
            [git 'commit = "HASH", folder = "lib"'] = "the commit has no folder lib",
            [git(("commit = %q"):format(("0"):rep(40)))] = "does not name exactly one commit",
            [git(("commit = %q"):format(shell "git -C repo rev-parse v1"))] = "is the hash of a tag",
            ['{ rock = "fast", tree = "../tree" }'] = "has parts in C",
            ['{ rock = "round", tree = "../tree" }'] = "several versions",
            ['{ rock = "round", version = "3.0-1" }'] = "the rock round 3.0-1 is not installed",
            ['{ rock = "round", tree = "../torn" }'] = "is not a manifest of LuaRocks",
            ['{ folder = "../none" }'] = "the library ../none is not a folder",
            ['{ folder = "../common" }, { folder = "../twin" }'] = "../common and ../twin both have the module 'fees'",
            ['{ folder = "../common" }, { folder = "../rocks" }'] = "the policy and the library ../rocks both have",
            ['{ folder = "../shadow" }'] = "usher.* are built in",
            ['{ folder = "../linked" }'] = "a symbolic link that leaves",
            ['{ folder = "../big" }'] = "the limit is 1048576; this includes the modules of its libraries",
            ['{ folder = "../many" }'] = "more than 256 files; this includes",
            ['{ rock = "round", verison = "1" }'] = "did you mean 'version'?",
            ['{ folder = 1 }'] = "one line of text",
            ['"../common"'] = "names no folder",
            ['fees = { folder = "../common" }'] = "must return a list",
            ['{ folder = ("x"):rep(9) }'] = "without calls or loops",
            ['{ folder = '] = "usher.libraries.lua:1:",
        } do
            project("bad", { ["policy.lua"] = 'require "fees"; require "three"; return policy {}', ["three.lua"] = "",
                ["usher.libraries.lua"] = ("return { %s }"):format(entries) })
            local status, out, err = process.run({ cluster.usher, "--at", c:addresses(), "policy", "deploy", "bad" },
                { cwd = dir, env = { HOME = dir } })
            assert.same({ true, "" }, { status > 0, out })
            has(err:gsub("^fetching[^\n]*\n", ""):match "^%u+ [^\n]*\n$" or error(err), message)
        end
        assert.equal(before, json.encode(c:must(1, "policies")))
        assert.equal("", shell "ls -A bad/.usher/git 2>/dev/null || true")
    end)
end)
