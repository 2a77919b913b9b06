-- Labels: slow
-- Long form: BILL_STEPS=30000
--- Runs random histories of buyers and staff against a model that keeps its own books (spec/shop/support/bill_model).
--- BILL_STEPS sets the number of steps, and BILL_SEED the seed of the first episode.
local episode = require "spec.shop.support.bill_model.episode"
local walk = require "spec.shop.support.bill_model.walk"

local STEPS, FIRST_SEED = tonumber(os.getenv "BILL_STEPS" or 2400), tonumber(os.getenv "BILL_SEED" or 1)

it("every line, tax and refund is as the model's books say", function()
    local mode = collectgarbage "generational" -- Nearly all of the model's tables are short-lived.
    finally(function() collectgarbage(mode) end)
    local counts = {}
    for seed = FIRST_SEED, FIRST_SEED + (STEPS - 1) // episode.STEPS do episode.run(seed, counts) end
    for name in pairs(STEPS >= 2400 and episode.actions or {}) do
        assert(counts[name], name .. " was never possible, so the test does not cover it")
    end
end)

it("each tax is a declared rate of its base, also after changes that the model does not know", function()
    local counts = {}
    for seed = FIRST_SEED, FIRST_SEED + (STEPS // 2 - 1) // walk.STEPS do walk.run(seed, counts) end
    for name in pairs(STEPS >= 2400 and walk.moves or {}) do
        assert(counts[name], name .. " was never accepted, so the test does not cover it")
    end
end)
