--- Compares bookings under a policy that has two rules, a price and a fee with Redis, Valkey, Tarantool, the
--- default policy and an empty round trip.
---
---     ./dev bench policies [SECONDS [ROUNDS [FOLDER]]]
---
--- The defaults are 3 seconds for each measurement, 3 rounds, and the programs in build/release.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local policies = require "tests.bench.policies"
local results = require "tests.bench.results"

local seconds, rounds = math.tointeger(tonumber(arg[1] or 3)), math.tointeger(tonumber(arg[2] or 3))
if not seconds or not rounds then
    io.stderr:write("usage: ./dev bench policies [SECONDS [ROUNDS [FOLDER]]]\n")
    os.exit(2)
end
cluster.usher = (arg[3] or "build/release") .. "/usher"

policies.verify()
print("Usher and its peers reject the same bookings and return the same orders.")
for _ = 1, rounds do policies.round(seconds) end
print(("\nmedians of %d round(s), %d s each"):format(rounds, seconds))
results.print_medians()
print("\nratios within a round, the median")
policies.print_ratios()
