-- Labels: slow
-- Tests that typical mistakes get a message with a remedy, from `check` or at their first run, and that correct code
-- gets none.
local core = require "usher.house.core"
local files = require "spec.support.files"

local function paths(pattern)
    local out, listing = {}, assert(io.popen("find " .. pattern .. " -type f"))
    for path in listing:lines() do out[#out + 1] = path end
    listing:close()
    return out
end

-- Only the binary provides this module.
package.loaded["base.host"] = { source = core.source, json = core.json, names = function()
    return require("base.source_tree").names ""
end }
local mistakes = require "checker.mistakes"

local function policy(body, head)
    return { kind = "policy", source = ('local rules = require "usher.rules" %s\nreturn policy { %s }')
        :format(head or "", body) }
end
local function check(code, head)
    return policy(("rules = { rule { check = function(tx, ask) %s return true end } }"):format(code), head)
end

local function warnings(case) return mistakes(case.kind, { [case.kind .. ".lua"] = case.source }) end

describe("check warns about", function()
    for name, case in pairs {
        ["a library call without tx"] = { check('codes.get("A")', 'local codes = require "usher.codes"'),
            "write codes.get(tx, ...)" },
        ["a fraction as a voucher's percent"] = { policy 'codes = { TEN = { kind = "voucher", percent = 0.1 } }',
            "for 10%, write percent = 10" },
    } do
        it(name, function()
            local found = warnings(case[1])
            assert.equal(1, #found, table.concat(found, "\n"))
            assert.matches("^" .. case[1].kind .. "%.lua:2: ", found[1])
            assert.matches(case[2], found[1], 1, true)
        end)
    end
end)

describe("check has no warning about", function()
    local mains = paths("lua/policy/*/policy.lua lua/*/policy/*/policy.lua lua/plugins/*/plugin.lua "
        .. "lua/templates/p*/p*[yn].lua")
    assert(#mains > 30)
    for _, main in ipairs(mains) do
        local folder, kind = main:match "^(.*)/(%a+)%.lua$"
        it(folder, function()
            local bundle = {}
            for _, path in ipairs(paths(folder)) do
                if not path:find "_spec%.lua$" then bundle[path:sub(#folder + 2)] = files.read(path) end
            end
            assert.same({}, mistakes(kind, bundle))
        end)
    end
end)
