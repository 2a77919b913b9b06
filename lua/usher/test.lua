--- Helpers for testing a policy (docs/guides/write-policy.md). They run the real policy VM and the real store in this
--- process, without a cluster.
---
---     local test = require "usher.test"
---     local house = test.house { policy = "policy.lua", rows = { "A stalls: ....|......" } }
---     house:grants "hold 1 ann A1 A2"
---     house:refuses("book 1 bob A4", { rule = "no_orphans", seat = "A3" })
---     house:pass "16m"
---
--- `usher policy test DIR` runs a policy's *_spec.lua files. Plain `busted` can run them too, if it finds
--- usher_house.so through package.cpath or next to the binary that $USHER names.
local house = require "usher.test.house"
local property = require "usher.test.property"

-- The language server's own types for busted lack negations such as `assert.not_equal`.
---@class (partial) luassert
---@field [string] function

-- Lets specs require Usher's modules by the older names that engine/former_names.lua lists. `usher policy test` does
-- this in C, so only plain busted needs this searcher.
table.insert(package.searchers, function(module)
    local name = require("engine.former_names")[module:gsub("%.", "/")]
    if not name then return nil end
    return function() return require((name:gsub("/", "."))) end
end)

return {
    house = house.new,
    property = property.run,
    json = house.json,
}
