--- What this feature brings to a generated season (usher/test/season/parts.lua).
local Copy = require "features.feed.test_copy"

local PAGE = 3 -- Most steps that change several orders then need several pages.

--- A copy that follows the feed equals the house, and never has to start again.
---@type SeasonLaw
local function copy(season, step, memory)
    if step.wrote == false then return nil end
    local function read(name, ...) return assert(season:read("usher:" .. name, ...)) end
    memory.copy = memory.copy or Copy.new()
    memory.copy:follow(read, PAGE)
    if memory.copy.resets > 0 then return "the feed has told the copy to start again" end
    return memory.copy:difference(read)
end

---@type SeasonPart
return { always = true, laws = { copy = copy } }
