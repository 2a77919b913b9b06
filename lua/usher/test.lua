--- Helpers for testing a policy (docs/program/write-policy.md). They run the policy in this process, without a cluster,
--- using the server's real Lua VM and data store.
---
---     local test = require "usher.test"
---     local house = test.house { policy = "policy.lua", rows = { "A stalls: ....|......" } }
---     house:grants "hold 1 ann A1 A2"
---     house:refuses("book 1 bob A4", { rule = "no_orphans", seat = "A3" })
---     house:pass "16m"
---
--- `usher policy test DIR` runs a policy's *_spec.lua files. Plain `busted` can run them too, if it finds
--- usher_house.so through package.cpath or in the folder of the `usher` binary whose path is in $USHER.
require "base.feature_files" -- In a checkout, this adds every part to package.path.
local explorer = require "usher.house.explorer"
local house = require "usher.house.house"
local property = require "usher.test.property"
local season = require "usher.house.season"

-- Tells the Lua language server to accept any field of `assert`, because its types omit some, such as `not_equal`.
---@class (partial) luassert
---@field [string] function

return {
    house = house.new,
    property = property.run,
    explore = explorer.assert_clean,
    season = season.assert_clean,
    json = house.json,
}
