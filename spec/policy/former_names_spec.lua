-- Tests that stored policies can still require Lua modules by their former names. The lists below are deliberately
-- independent of lua/engine/former_names.lua: they record what released versions allowed.
local test = require "usher.test"

local MODULES = { "assist", "complete", "config", "elsewhere", "live", "near", "plan", "policy", "policy_runtime",
    "queue", "render", "rules", "rules.common", "scores", "script_runtime", "seat_map", "shared", "waiting", "width",
    "zone" }

-- For each module that can run in the policy VM, one function that it had in a release.
local FUNCTIONS = { elsewhere = "find", near = "hint", plan = "read", policy = "duration", policy_runtime = "judge",
    queue = "new", rules = "party", scores = "tight", shared = "list", waiting = "join", ["rules.common"] = "start_of" }

local function policy_with(source) return source .. "\nreturn policy { name = 'copy' }" end

describe("a module that has moved", function()
    for _, name in ipairs(MODULES) do
        it(("is found as usher.%s"):format(name), function()
            local check = ('local _, why = pcall(require, "usher.%s"); assert(not tostring(why):find "not found", why)')
            if FUNCTIONS[name] then check = 'assert(require("usher.%s").' .. FUNCTIONS[name] .. ")" end
            test.house { policy = policy_with(check:format(name)), rows = { "A: ...." } }
        end)
    end

    it("is the same module under both names", function()
        test.house { policy = policy_with 'assert(require "usher.shared" == require "engine.order_helpers")',
            rows = { "A: ...." } }
    end)

    it("is overridden by a policy's file of the same name, except under usher/", function()
        local dir = os.tmpname()
        os.remove(dir)
        assert(os.execute(("mkdir -p '%s/engine' '%s/usher'"):format(dir, dir)))
        finally(function() os.execute(("rm -r '%s'"):format(dir)) end)
        local function write(name, text)
            local file = assert(io.open(dir .. "/" .. name, "w"))
            file:write(text)
            file:close()
        end
        write("engine/order_helpers.lua", "return 'mine'")
        write("usher/shared.lua", "return 'never'")
        write("policy.lua", policy_with [[
            assert(require "engine.order_helpers" == "mine")
            assert(type(require "usher.shared") == "table")
            assert(type(require "engine.waiting_list") == "table")
            assert(require "usher.rules")]])
        test.house { policy = dir, rows = { "A: ...." } }
    end)
end)

describe("the default commands as files to copy", function()
    local house = test.house { rows = { "A: ...." } }
    local answer = house:run "policies 0"

    it("can be read one at a time", function()
        assert.same({ ["book.lua"] = answer.files["book.lua"] }, house:run("policies 0 --only book.lua").files)
        house:refuses("policies 0 --only none.lua", { code = "NOTFOUND" })
        house:refuses("policies --only book.lua", { code = "BADARG" })
    end)

    it("require only the former module names, so that they load on older nodes", function()
        local known, n = {}, 0
        for _, name in ipairs(MODULES) do known["usher." .. name] = true end
        for file, text in pairs(answer.files) do
            for name in ("\n" .. text):gmatch '\nlocal [%w_]+ = require "([^"]+)"' do
                assert.truthy(known[name], file .. ": " .. name)
                n = n + 1
            end
        end
        assert.truthy(n > 10, n)
    end)

    it("use only the keys that the first release accepts in a definition", function()
        local known, count = {}, 0
        for key in ("name aliases group kind access summary example args options read run again"):gmatch "%S+" do
            known[key] = true
        end
        local function check(definition)
            for key in pairs(definition) do assert.is_true(known[key], definition.name .. ": " .. key) end
            count = count + 1
        end
        local function stub() return { wrap = function(run) return run end } end
        for file, text in pairs(answer.files) do
            local globals = setmetatable({ command = check, policy = stub, require = stub }, { __index = _G })
            assert(load(text, file, "t", globals))()
        end
        assert.truthy(count > 40, count)
    end)

    it("are also available under their former file names", function()
        for old, new in pairs { take = "book", give = "release", change = "move" } do
            assert.truthy(answer.files[new .. ".lua"])
            assert.equal(answer.files[new .. ".lua"], answer.files[old .. ".lua"])
        end
    end)
end)
