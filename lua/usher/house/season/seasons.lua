--- Plays seasons by their seeds, and collects what they find and reach.
local collections = require "base.collections"
local explorer = require "usher.house.explorer"
local general_laws = require "usher.house.season.laws"
local houses = require "usher.house.house"
local moves = require "usher.house.season.moves"
local notation = require "usher.house.season.notation"
local parts_of = require "usher.house.season.parts"
local Random = require "usher.house.random"
local Reach = require "usher.house.season.reach"
local Season = require "usher.house.season.world"
local sequences = require "usher.house.sequences"
local shapes = require "base.shapes"
local shrink = require "usher.house.season.shrink"

local KEYS = collections.set_of "plugin setup_file seasons seed turns shipped steps"
local TURNS, FOCUSED_SEASONS = 200, 12

--- Seasons with the same parts, and what they have found and reached.
---@class Seasons
---@field parts SeasonPart[]
---@field laws table<string, SeasonLaw>
---@field own? SeasonPart
---@field accept? table<string, string>
---@field reach SeasonReach
---@field findings SeasonFinding[]
---@field known table<string, true> The kinds of the findings.
---@field note? fun(text: string) Receives a line after each season.
---@field accepts_comps? boolean Whether replayed moves may pay with the method `comp`, which stored orders have.
---@field turns integer
---@field seconds number
local Seasons = {}
Seasons.__index = Seasons

---@param options SeasonsOptions
---@return Seasons
function Seasons.new(options)
    local problem = shapes.unknown_key(options, KEYS, "option")
    if problem then error(problem, 0) end
    local own, explored
    if options.plugin then
        local plugin
        explored, plugin = explorer.setup_for(options.plugin, options.setup_file)
        own = parts_of.of_plugin("the plugin", plugin, explored)
        own.name = houses.new { rows = { "A: ." }, policy = "return policy {}" }
            :install(plugin, own.settings, own.secrets).name
        own.always = true
    end
    local parts = parts_of.all(own, options.shipped)
    local laws = parts_of.merged(collections.append({ { name = "usher", laws = general_laws } }, parts), "laws")
    return setmetatable({ parts = parts, laws = laws, own = own, accept = explored and explored.accept,
        reach = Reach.new(parts), findings = {}, known = {}, seconds = 0, turns = options.turns or TURNS }, Seasons)
end

--- Plays given moves. Returns the first law that they break, and the season.
---@param list SeasonMove[]
---@param law? string Checks only this one.
---@return SeasonFinding?, Season
function Seasons:replay(list, law)
    local season = Season.new { parts = self.parts, laws = law and { [law] = self.laws[law] } or self.laws,
        accept = self.accept }
    season.house.accepts_comps = self.accepts_comps
    return sequences.replay(season, list, season.play), season
end

--- Plays the season of a seed. Returns its finding, shrunk, if it is of a new kind.
---@param seed integer
---@param focus? table<string, string> The commands and occasions to concentrate on, with their owners.
---@return SeasonFinding?
function Seasons:play(seed, focus)
    local started = os.clock()
    local season = Season.new { parts = self.parts, laws = self.laws, accept = self.accept,
        on_step = function(step) self.reach:count(step) end }
    local next_move = moves.generator(season, Random.new(seed),
        { turns = self.turns, favourite = self.own and self.own.name, focus = focus })
    local finding = sequences.walk(season, math.maxinteger, function() return next_move() or {} end, function(_, move)
        if move.words then return season:play(move) end
    end)
    if not finding then season:check_reads() end
    if self.note then
        self.note(("Season %d: %s"):format(seed,
            finding and ("the law `%s` is broken"):format(finding.law) or "the laws hold"))
    end
    self.reach:add(season)
    self.seconds = self.seconds + os.clock() - started
    if not finding or self.known[finding.kind] then return nil end
    self.known[finding.kind] = true
    finding = shrink(finding, season.steps, function(list) return (self:replay(list, finding.law)) end)
    finding.seed = seed
    table.insert(self.findings, finding)
    return finding
end

--- Plays a few seasons that concentrate on what has not succeeded yet. Returns those that still have not.
---@param seed integer
---@return string[]
function Seasons:reach_the_rest(seed)
    local owner = self.own and self.own.name
    for round = 1, FOCUSED_SEASONS do
        local focus = {}
        for _, name in ipairs(self.reach:missed(owner)) do focus[name] = self.reach.owners[name] end
        if next(focus) then self:play(seed + 1000 * round, focus) end
    end
    return self.reach:missed(owner)
end

--- Returns a finding as a statement that can be pasted into a spec.
---@param finding SeasonFinding
---@return string
function Seasons:describe(finding)
    return ("The law `%s` is broken%s: %s\n  test.season { %ssteps = [=[\n%s\n  ]=] }\n"):format(finding.law,
        finding.seed and " in season " .. finding.seed or "", finding.text, self.own and 'plugin = ".", ' or "",
        notation.write(finding.moves))
end

return Seasons
