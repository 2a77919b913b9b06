-- Tests Lua files that override the compiled-in ones.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local VERSION = require("base.release").VERSION

local function read(path)
    local file = assert(io.open(path))
    local text = file:read("a")
    file:close()
    return text
end

describe("a folder of Lua overrides", function()
    local dir

    before_each(function()
        dir = cluster.directory()
        os.execute(("mkdir '%s/lua'"):format(dir))
        cluster.write(dir .. "/lua/VERSION", VERSION .. "\n")
    end)
    after_each(function() os.execute("rm -rf '" .. dir .. "'") end)

    -- Copies lua/`source` to `name` in the override folder, replacing the pattern `from` with `to`.
    local function override(source, name, from, to)
        local text, n = read("lua/" .. source):gsub(from, to)
        assert.equal(1, n)
        os.execute(("mkdir -p '%s/lua/%s'"):format(dir, name:match "^(.*)/"))
        cluster.write(dir .. "/lua/" .. name, text)
    end

    local function passes(spec)
        cluster.write(dir .. "/policy.lua", "return policy { name = 'mine' }")
        cluster.write(dir .. "/mine_spec.lua", spec)
        local status, out, err = process.run({ cluster.usher, "policy", "test", dir },
            -- The path is absolute because specs run in their own folder.
            { env = { USHER_LUA = ("%s/%s/lua"):format(os.getenv "PWD", dir) } })
        assert.equal(0, status, out .. err)
    end

    local COUNT = [[
        local house = require("usher.test").house { policy = "policy.lua", rows = { "A: ...." } }
        it("runs ours", function() house:refuses("best 1 ann 0", { message = "how many are you?" }) end)]]

    it("replaces commands", function()
        override("features/orders/commands/book.lua", "features/orders/commands/book.lua",
            "the count must be at least 1", "how many are you?")
        passes(COUNT)
    end)

    it("is refused unless it names this version", function()
        local file = dir .. "/config.lua"
        cluster.write(file, ('return { default = { nodes = { "a:1" }, lua = %q } }'):format(dir .. "/lua"))
        local function check() return process.run { cluster.usher, "config", "check", "--file", file } end
        local function assert_refused(text)
            local status, _, err = check()
            assert.equal(1, status)
            assert.matches("default%.lua: .*" .. text .. ".*/lua/VERSION, or remove the key `lua`", err)
        end
        assert.equal(0, (check()))
        cluster.write(dir .. "/lua/VERSION", "0.9.0\n")
        assert_refused "was made for Usher 0%.9%.0"
        os.remove(dir .. "/lua/VERSION")
        assert_refused "names no version"
    end)

    it("may be the lua folder of a checkout", function()
        assert(os.execute(("cp -r lua '%s'"):format(dir)))
        passes [[
            local house = require("usher.test").house { rows = { "A: ...." }, policy = [=[
                assert(require("base.feature_files").stored[1])
                return policy {}]=] }
            it("sells", function() house:grants "book 1 ann A1" end)]]
    end)

    it("reports a file with a syntax error instead of ignoring it", function()
        override("usher/test.lua", "usher/test.lua", "\nreturn {", "\nreturn return {")
        assert.error_matches(function() passes 'require "usher.test" it("runs", function() end)' end,
            "usher/test%.lua:%d+: unexpected symbol")
    end)

    it("replaces modules in policies and in specs", function()
        override("engine/policy.lua", "engine/policy.lua", "function M.duration%(value%)",
            "%0 if value == '1week' then return 604800000 end")
        passes [[
            local test = require "usher.test"
            it("knows weeks", function()
                test.house { policy = "return policy { hold_ttl = '1week', hold_max = '1week' }", rows = { "A: ...." } }
                assert.equal(604800000, require("engine.policy").duration "1week")
            end)]]
    end)
end)

describe("usher policy test", function()
    it("uses built-in modules even if the spec's folder has files with the same names", function()
        local dir = cluster.directory()
        finally(function() os.execute("rm -rf '" .. dir .. "'") end)
        os.execute("mkdir -p '" .. dir .. "/engine'")
        cluster.write(dir .. "/engine/policy.lua", "return 'mine'")
        cluster.write(dir .. "/policy.lua", "return policy { name = 'mine' }")
        cluster.write(dir .. "/mine_spec.lua", [[
            it("has both", function()
                assert.equal("mine", require "engine.policy")
                assert.equal("function", type(require("usher.test").house))
                assert.equal("function", type(require("usher.rules").party))
            end)]])
        local status, out, err = process.run { cluster.usher, "policy", "test", dir }
        assert.equal(0, status, out .. err)
    end)
end)
