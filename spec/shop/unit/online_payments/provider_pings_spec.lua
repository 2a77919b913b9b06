-- Labels: slow
--- Counts how often the nodes of an idle shop ask a provider whether its key works.
local MINUTE_MS, MONTH_MINUTES = 60000, 30 * 24 * 60

local time_ms, count, works

--- Loads the module for a new node. Returns a function that lets a caller ask, and returns the problem.
local function new_node()
    local globals = setmetatable({ now = function() return time_ms end, json = { encode = table.concat },
        require = function(name) return dofile("lua/" .. name:gsub("%.", "/") .. ".lua") end }, { __index = _G })
    local pings = assert(loadfile("lua/shop/features/shop_checks/node/provider_pings.lua", "t", globals))()
    local node = { config = function() return {} end, stored = function() return 1 end, try_job = function()
        count = count + 1
        return works, "invalid key"
    end }
    function node.gate() return "open" end
    pings.use { { plugin = "stripe" } }
    return function(asker)
        pings.refresh(node, asker)
        return pings.last("stripe").problem
    end
end

before_each(function() time_ms, count, works = 1800000000000, 0, true end)

for _, state in ipairs { "works", "fails" } do
    it("three nodes, each with a monitor, use under half of Stripe's allowance if the key " .. state, function()
        local nodes = { new_node(), new_node(), new_node() }
        works = state == "works"
        for _ = 1, MONTH_MINUTES do
            time_ms = time_ms + MINUTE_MS
            for i, ask in ipairs(nodes) do
                ask(i == 1 and "speaker" or "member")
                ask "doctor"
            end
        end
        assert.is_true(count > 1440 and count < 4000, count)
    end)
end

it("a person's `doctor` sees at once that a key was revoked, and that it works again", function()
    local ask = new_node()
    assert.is_nil(ask "doctor")
    time_ms, works = time_ms + 15000, false
    assert.equal("invalid key", ask "doctor")
    for _ = 1, 5 do
        time_ms = time_ms + 15000
        ask "doctor"
    end
    time_ms, works = time_ms + MINUTE_MS, true
    assert.is_nil(ask "doctor")
end)

it("the alarms find a revoked key within half an hour, and a drill at once", function()
    local speaker, drilled = new_node(), new_node()
    speaker "speaker"
    drilled "speaker"
    works = false
    assert.equal("invalid key", drilled "drill")
    time_ms = time_ms + 30 * MINUTE_MS
    assert.equal("invalid key", speaker "speaker")
end)
