-- Labels: slow
-- Tests the verbs `new` and `types` of `usher policy` and `usher script`, and that a venue's own command takes
-- precedence over them. plugin_folder_spec.lua tests `plugin new`.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local uv = require "luv"

describe("a new folder", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-chart", "hall", '[{"row":"A","seats":4}]')
        c:must(1, "add-event", "1", "hall")
    end)
    teardown(function() c:close() end)

    local function run(want, ...)
        local status, out, err = c:run(...)
        assert.equal(want, status, out .. err)
        return out .. err
    end

    it("has a script that passes its specs and runs on a node", function()
        local dir = c.dir .. "/cleanup"
        run(0, "script", "new", dir)
        assert.matches("2 successes", run(0, "script", "test", dir))
        c:must(1, "hold", "1", "ann", "A1")
        assert.matches("holds released: 1", run(0, "run", dir .. "/script.lua", "1", "--yes"))
    end)

    it("is created even if the default profile needs a secret that the user does not have", function()
        local dir = c.dir .. "/installed"
        assert(uv.fs_mkdir(dir, 448))
        files.write(dir .. "/config.lua",
            'return { default = { nodes = { "localhost:1" }, secret = env "USHER_UNSET_SECRET" } }')
        for _, kind in ipairs { "plugin", "script" } do
            local status, out, err = process.run({ uv.fs_realpath(cluster.usher), kind, "new", "my-" .. kind },
                { cwd = dir })
            assert.equal(0, status, out .. err)
        end
    end)

    it("lets specs see a script's neighbors, exit status and errors", function()
        local dir = c.dir .. "/cleanup"
        files.write(dir .. "/neighbor.lua", "return 7")
        files.write(dir .. "/ends.lua", 'print "bye" if arg[1] then error(arg[1], 0) end exit(require "neighbor")')
        files.write(dir .. "/ends_spec.lua", [[it("ends", function()
            local house = require("usher.test").house { rows = { "A: .." } }
            assert.same({ status = 7, output = "bye\n" }, house:run_script "ends.lua")
            assert.same({ status = 1, output = "bye\n", message = "no", code = "BADARG" },
                house:run_script("ends.lua", "no"))
        end)]])
        assert.matches("3 successes", run(0, "script", "test", dir))
    end)

    it("has a policy that passes its specs and is deployed without the types", function()
        local dir = c.dir .. "/autumn"
        run(0, "policy", "new", dir)
        assert.matches("1 file,", run(0, "policy", "check", dir))
        assert.matches("3 successes", run(0, "policy", "deploy", dir))
        assert.equal(2500, c:must(1, "book", "1", "bob", "A2").price)
    end)

    it("is a copy of an example policy with its spec, which the example's deployment leaves out", function()
        local dir = c.dir .. "/coach"
        run(0, "policy", "new", "--from=train", dir)
        assert.equal(files.read "lua/policy/train/train_spec.lua", files.read(dir .. "/train_spec.lua"))
        assert.matches("2 files,", run(0, "policy", "check", dir))
        assert.matches("2 files,", select(2, process.run({ cluster.usher, "policy", "check", "lua/policy/train" },
            { cwd = dir })))
    end)

    it("gets current types, and keeps the user's settings", function()
        local dir = c.dir .. "/old"
        run(0, "policy", "new", dir)
        files.write(dir .. "/.luarc.json", "{}")
        files.write(dir .. "/.usher/outdated.lua", "")
        run(0, "script", "types", dir)
        assert.equal("{}", files.read(dir .. "/.luarc.json"))
        assert.is_nil(io.open(dir .. "/.usher/outdated.lua"))
        assert.matches('usher["hold"]', files.read(dir .. "/.usher/usher/types/commands.lua"), 1, true)
    end)

    it("is not created by a bad request", function()
        run(2, "policy", "new", c.dir)
        run(2, "script", "new")
        run(2, "policy", "new", c.dir .. "/copy", "--from")
        assert.matches("the examples are .*desks", run(1, "policy", "new", c.dir .. "/copy", "--from", "desk"))
        run(2, "script", "new", c.dir .. "/copy", "--from", "mail")
        run(2, "policy", "types", c.dir .. "/copy")
        assert.is_nil(io.open(c.dir .. "/copy"))
    end)

    it("is not created if the venue has a command with that name, unless the name is qualified", function()
        files.write(c.dir .. "/own.lua", [[
            local function own(name)
                return command { name = name, args = { { "words", "string", many = true } },
                    run = function(_, req) return { own = req.words[1] } end }
            end
            return policy { commands = { own "script", own "plugin" } }]])
        run(0, "policy", "deploy", c.dir .. "/own.lua", "--no-test", "--force")
        for _, name in ipairs { "script", "plugin" } do
            local dir = c.dir .. "/own-" .. name
            assert.matches('"own":"new"', run(0, name, "new", dir, "-w", "json"))
            assert.is_nil(io.open(dir))
            run(0, "usher:" .. name, "new", dir)
            assert.matches('"own":"test"', run(0, name, "test", dir, "-w", "json"))
            assert.matches(name == "script" and "2 successes" or "3 successes", run(0, "usher:" .. name, "test", dir))
        end
    end)
end)
