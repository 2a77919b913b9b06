--- Compares the CPU time of the commands of a guest's paid purchase under a rule with and without `on = "always"`.
--- It leaves out HTTP and replication, which would hide a difference.
---
---     ./dev bench always [ROUNDS [FOLDER]]
---
--- The defaults are 21 rounds, and the programs in build/release.
package.path = "./?.lua;" .. package.path
local results = require "tests.bench.results"

local FIGURE = "a guest's purchase under "

results.lines_of({ (arg[2] or "build/release") .. "/bench_policy", arg[1] or "21", FIGURE }, function(line)
    results.record(line.figure .. ", us", line.us_each)
end)
results.print_medians()
results.print_ratio("speed with always, of that without", FIGURE .. "a rule, us", FIGURE .. "an always rule, us")
