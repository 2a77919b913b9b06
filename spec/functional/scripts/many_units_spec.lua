-- Labels: slow
--- Tests that a loop of units over a large state fits into a script's memory.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"

describe("a loop of units", function()
    local c
    setup(function() c = cluster.new { n = 1, profile = "script_memory_bytes = 6 << 20" } end)
    teardown(function() c:close() end)

    it("keeps little of each key, and still finds one that is repeated", function()
        files.write(c.dir .. "/units.lua", [[
            local count = 0
            local function next_key()
                count = count + 1
                return count <= 100000 and count or count == 100001 and 7 or nil
            end
            for _ in require("usher.script").units("all", next_key) do end]])
        local _, _, err = c:run("run", c.dir .. "/units.lua")
        assert.matches("^BADARG .*the key 7 occurs twice", err)
    end)

    it("says what to do if even the error has no room", function()
        files.write(c.dir .. "/full.lua", "local list while true do list = { list } end")
        local _, _, err = c:run("run", c.dir .. "/full.lua")
        assert.matches("^LIMIT not enough memory.*script_memory_bytes", err)
    end)
end)
