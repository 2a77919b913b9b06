-- Labels: slow
--- The example policies have no loophole that the explorer finds. USHER_DEPTH makes it search deeper.
local test = require "usher.test"
local tree = require "base.source_tree"

local NIGHT = { attributes = { tour = "winter" } }
local SETUPS = {
    airline = { rows = { "1 economy: ..." }, areas = { { name = "ECONOMY", category = "economy", capacity = 4 } },
        types = { "child" }, accept = { ["check-in"] = "only check-in assigns seats" } },
    demand = { accept = { ["price:move"] = "a move within a category refunds the difference of today's prices" } },
    festival = { areas = { { name = "FIELD", category = "field", capacity = 20 },
        { name = "CAMP", category = "camp", capacity = 5 } } },
    restaurant = { charts = { room = { rows = { { name = "T", seats = { { label = "T1", table = "1" },
        { label = "T2", table = "1" }, { label = "T3", table = "2" }, { label = "T4", table = "2" } } } } } } },
    ["season-ticket"] = { events = { "2027-1", "2027-2", "2027-3" } },
    stadium = { setup = { "join 1 ann", "join 1 bob" }, now = "2026-03-10",
        events = { ["1"] = { attributes = { start = "2026-05-01 20:00" } } } },
    tour = { events = { ["1"] = NIGHT, ["2"] = NIGHT } },
    train = { events = { "ICE7-1", "ICE7-2", "ICE7-3" }, sizes = {} },
}

for _, main in ipairs(tree.names "^policy/[^/]+/policy$") do
    local name, folder = main:match "/(.*)/", tree.files[main].path:match "^(.*)/"
    it("the policy " .. name, function()
        local options = SETUPS[name] or {}
        options.policy, options.depth, options.walks = folder, tonumber(os.getenv "USHER_DEPTH") or 2, 10
        test.explore(options)
    end)
end
