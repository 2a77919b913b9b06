--- Measures the explorer under the tutorial's rule: its default run, and all sequences up to a depth in a house of six
--- seats.
---
---     ./dev bench explorer [DEPTH [FOLDER]]
---
--- The defaults are four moves, and the programs in build/release.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

local depth, usher, folder = arg[1] or "4", (arg[2] or "build/release") .. "/usher", cluster.directory()
files.write(folder .. "/policy.lua", [[return policy {
    price = require "usher.rules".price_zones { default = { 3000, child = 1200 } },
    rules = { rule { name = "with-adult", on = "always", check = function(_, ask)
        for _, place in ipairs(ask.seats) do
            if place.type ~= "child" then return true end
        end
        return false
    end } },
}]])
files.write(folder .. "/measure_spec.lua", ([[local explorer = require "usher.house.explorer"
local function measure(what, options)
    local start = os.clock()
    local _, findings, search = explorer.run(options)
    local status <close> = assert(io.open "/proc/self/status")
    print(("\n%%s: %%.1f s of CPU, %%d requests, %%d states, %%d moves in each, %%d findings, a peak of %%d MiB")
        :format(what, os.clock() - start, search.tried, search.states, search.offered // search.expanded,
        #findings, tonumber(status:read "a":match "VmHWM:%%s*(%%d+)") // 1024))
end
it("measures", function()
    measure("the default run", {})
    measure("all sequences of %d", { rows = { "A: ......" }, events = { "1" }, depth = %d, walks = 0 })
end)]]):format(depth, depth))
local status, out, err = process.run({ usher, "policy", "test", folder }, { seconds = 7200 })
os.execute(("rm -rf '%s'"):format(folder))
io.write(out, err)
os.exit(status)
