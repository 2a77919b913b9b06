-- Labels: slow first
--- Generated seasons with fixed seeds, and the steps of those that have failed before (docs/internals/testing.md).
require "usher.test"
local lfs = require "lfs"
local saved = require "spec.shop.policy.seasons.saved"
local Seasons = require "usher.house.season.seasons"

local SEEDS = 6

describe("generated seasons", function()
    local seasons = Seasons.new {}
    seasons.accepts_comps = true

    local function assert_lawful(finding) assert(not finding, finding and seasons:describe(finding)) end

    for name in lfs.dir(saved.FOLDER) do
        if name:find "%.txt$" then
            it("keep the law that " .. name .. " once broke", function()
                assert_lawful((seasons:replay(saved.read(name))))
            end)
        end
    end

    it("keep the laws, and reach every write command and occasion", function()
        seasons = Seasons.new {} -- What it concentrates on must not depend on the cases above.
        for seed = 1, SEEDS do assert_lawful(seasons:play(seed)) end
        local missed = seasons:reach_the_rest(1)
        assert_lawful(seasons.findings[1])
        assert(not missed[1], seasons.reach:report(seasons.seconds))
    end)
end)
