-- Tests that a plugin is rejected if it expects its two VMs to share a variable.
local test = require "usher.test"
local json = require("usher.house.core").json

local TEMPLATE = [[
%s
return plugin { name = "a",
    hooks = { booked = function(tx, order)
        %s
    end },
    jobs = { send = function(ctx, job)
        %s
    end },
}]]

local function install(case)
    local files = { ["plugin.lua"] = TEMPLATE:format(table.unpack(case)) }
    return test.house { rows = { "A: .." } }:run { "install-plugin", json.encode(files), "--yes" }
end

describe("a variable that hooks and jobs both use", function()
    for title, case in pairs {
        ["a counter"] = { "local n = 0", "n = n + 1", "return n", line = 4 },
        ["a flag that the job sets"] = { "local a, n", "return a, n", "n = true", line = 7 },
        ["a table"] = { "local n = {}", "n[order.id] = true", "return n[job.id]", line = 4 },
        ["a list"] = { "local n = {}", "table.insert(n, order.id)", "return #n", line = 4 },
        ["a nested field"] = { "local n = { a = {} }", "return n", "n.a.b = 1", line = 7 },
        ["changed by a helper"] = { "local n = 0\nlocal function add() n = n + 1 end", "add()", "return n", line = 2 },
    } do
        it("is rejected if it is " .. title, function()
            local _, rejection = install(case)
            assert.equal("BADARG", rejection.code)
            assert.truthy(rejection.message:find(("plugin.lua:%d: 'n' is changed"):format(case.line), 1, true),
                rejection.message)
        end)
    end

    for title, case in pairs {
        ["a constant"] = { "local n = 5", "tx:set('k', { n = n })", "return { n = n == 5 }" },
        ["a table that is filled while loading"] = { "local n = {}\nn.a = 1", "return n.a == 1", "job.n.a = n.a" },
        ["assigned only while loading"] = { "local n\nn = 1", "return n", "return n" },
        ["a module"] = { "local n = require 'usher.crypto'", "return n.hex 'a'", "return n.hex 'b'" },
        ["hidden in the job by its own variable"] = { "local n = 0", "n = n + 1", "local n = 1 n = 2" },
    } do
        it("is accepted if it is " .. title, function()
            local response, rejection = install(case)
            assert.truthy(response, rejection and rejection.message)
        end)
    end
end)
