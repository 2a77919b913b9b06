--- What this feature brings to a generated season (usher/house/season/parts.lua).
local Copy = require "features.feed.test_copy"
local collections = require "base.collections"
local requests = require "usher.house.season.requests"
local script_side = require "usher.house.script_side"

local json = require("usher.house.core").json

local PAGE = 3 -- Most steps that change several orders then need several pages.
--- Comparing everything after each write would double a season's time.
local WRITES_PER_COMPARISON = 20

--- Returns the orders that the hook `commit` has named since the last call.
local function named_by_commits(season)
    local named = {}
    for _, text in ipairs(script_side.of(season.house):current():take_commits()) do
        local entry = json.decode(text)
        for _, id in ipairs(collections.join(entry.orders, entry.removed_orders or {})) do named[id] = true end
    end
    return named
end

--- Returns whether the copy differs from the orders that the season has seen change.
local function seems_wrong(step, copy)
    for _, change in ipairs(step.changed) do
        local order = change.now.order and collections.copy(change.now.order)
        if order then order.index = nil end
        if Copy.compare(copy.orders[change.id], order, change.id) then return true end
    end
end

--- A copy that follows the feed equals the house and never starts again, and `commit` names each order in the feed.
---@type SeasonLaw
local function copy(season, step, memory)
    if step.wrote == false then return nil end
    -- `season:read` may repeat an answer from before a failed action or another law changed something.
    local function read(name, ...)
        local ok, text = requests.command(season, { "usher:" .. name, ... }, requests.ADMIN)
        assert(ok, text)
        return json.decode(text)
    end
    local is_first, named = not memory.copy, named_by_commits(season)
    memory.copy, memory.writes = memory.copy or Copy.new(), (memory.writes or 0) + 1
    for _, id in ipairs(memory.copy:follow(read, PAGE)) do
        if not (named[id] or is_first) then return ("the feed lists order %s, which no commit has named"):format(id) end
    end
    if memory.copy.resets > 0 then return "the feed has told the copy to start again" end
    if memory.writes % WRITES_PER_COMPARISON == 0 or seems_wrong(step, memory.copy) then
        return memory.copy:difference(read)
    end
end

---@type SeasonPart
return { always = true, laws = { copy = copy } }
