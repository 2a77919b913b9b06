--- The check of scripts accepts valid Lua, and looks at the scripts of a node together.
local core = require "usher.house.core"

package.loaded["base.host"] = { source = core.source, json = core.json } -- Only the binary provides this module.
local known_commands = require "checker.scripts.known_commands"
local mistakes = require "checker.scripts.mistakes"

local function findings(kind, ...)
    local sources, texts = {}, {}
    for i, text in ipairs { ... } do sources[i] = { name = i .. ".lua", kind = kind, text = text } end
    for i, found in ipairs(mistakes(sources, known_commands { is_complete = false, all = function() return {} end })) do
        texts[i] = found.text
    end
    return texts
end

it("accepts a script's own operators, and a parameter named self", function()
    assert.same({}, findings("client", [[local Money = {}
        Money.__mul = function(a, n) return setmetatable({ cents = a.cents * n }, Money) end
        print((setmetatable({ cents = 1 }, Money) * 2).cents)
        local v = setmetatable({ x = 1 }, { __div = function(a) return a end })
        print((v / 2).x)
        local M = {}
        function M.join(self, other) return self .. other end
        print(M.join("a", "b"))]]))
end)

it("finds a job or a command that two node scripts define", function()
    local job = 'on_job("%s", function() end)'
    assert.same({ "3.lua:1: the job 'tidy' already has a handler at 1.lua:1" },
        findings("node", job:format "tidy", job:format "other", job:format "tidy"))
    local command = 'return command { name = "tidy", kind = "node", summary = "Tidy", run = function() end }'
    assert.same({ "3.lua:1: the command 'tidy' is already defined by 1.lua:1" },
        findings("node", command, job:format "tidy", command))
end)

it("explains that a standard library is read-only", function()
    assert.matches("`string` is read%-only", findings("client", "function string.trim(s) return s end")[1])
end)

it("only warns of what a portable module uses in another Lua", function()
    local found = mistakes({ { name = "1.lua", text = 'require "compat"',
        modules = { ["compat.lua"] = 'if _VERSION == "Lua 5.1" then loadstring "" end' } } },
        known_commands { is_complete = false, all = function() return {} end })
    assert.same({ 1, false }, { #found, found[1].is_error })
end)
