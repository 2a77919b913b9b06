-- Labels: slow
--- Tests the time limit of a preview.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local shim = require "spec.support.shim"
local terminal = require "spec.support.terminal"
local uv = require "luv"

describe("a preview", function()
    it("has 20 seconds from the moment when the state is copied", function()
        local c, t = shim.new { n = 1 }, nil
        finally(function()
            c:faults(1)
            if t then t:close() end
            shim.close(c)
        end)
        c:must(1, "snapshot")
        local dir = uv.cwd() .. "/" .. c.dir
        files.write(dir .. "/endless.lua", 'while true do assert(usher.set { "n", 1 }) end')
        c:faults(1, "read HANG snapshot")
        t = terminal.start({ cluster.usher, "run", dir .. "/endless.lua" },
            { dir = dir, env = { USHER_ADDR = c:addresses() }, width = 170, height = 50 })
        local function await(what, is_shown)
            process.wait_for(what, 120, function()
                local screen = t:screen()
                return screen:find "%[y/N%]" or is_shown(screen), screen
            end)
            return t:screen()
        end
        local copying = await("a slow copy", function(screen)
            return tonumber(screen:match "copying the state[^\n]*: (%d+)" or 0) > 20
        end)
        assert.not_matches("incomplete", copying)
        c:faults(1)
        assert.not_matches("incomplete", await("writes", function(screen) return screen:find "making a preview" end))
        c:pause(1)
        assert.matches("incomplete: it takes longer than 20 seconds", await("the limit", function() end))
        c:resume(1)
    end)
end)
