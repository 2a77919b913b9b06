--- What the features and plugins bring to a season. A feature declares it in `season.lua`, and a plugin as `season` in
--- its `explore.lua`. Neither needs to: commands get their moves from their own declarations.
local collections = require "base.collections"
local core = require "usher.house.core"
local feature_files = require "base.feature_files"
local shapes = require "base.shapes"

local M = {}

--- Returns what is wrong after a step, or nil. `memory` starts empty in each season, and belongs to this law.
---@alias SeasonLaw fun(season: Season, step: SeasonStep, memory: table): string?

--- Returns a request, as a line or as words, and optionally its sender.
---@alias SeasonRequest fun(draw: SeasonDraw, rejection: string?): string|string[]|nil, string|nil

--- Returns why a law does not apply to this step, or nil.
---@alias SeasonExcuse fun(season: Season, step: SeasonStep): string?

---@class SeasonPart
---@field name? string This module sets it, and `plugin`.
---@field plugin? string|table The plugin, as for `house:install`.
---@field order? number Parts with a lower number are set up and closed earlier.
---@field always? boolean It takes part in every season.
---@field absent? string Why the plugin takes part in none.
---@field needs? string[] The parts that take part whenever this one does.
---@field settings? table The plugin's settings.
---@field secrets? table<string, string> Its secrets.
---@field hosts? table<string, table|function> The fakes of the hosts that it calls, as for `house:fake_http`.
---@field setup? (string|string[]|SeasonRequest)[] The first moves, which an admin sends.
---@field tidying? (string|string[]|SeasonRequest)[] What staff must do before any part closes.
---@field closing? (string|string[]|SeasonRequest)[] The last ones.
---@field values? table<string, fun(draw: SeasonDraw): string|integer|nil> Likely values for a kind of argument.
---@field moves? table<string, SeasonRequest> Requests that chance would rarely put together.
---@field actions? table<string, fun(season: Season, ...: string): any> What someone does in several requests, each with
--- `season:send`. A move names it like a command. It returns whether it has succeeded.
---@field views? string[] Commands that read an order. The laws get their responses.
---@field undone_by? table<string, string> For a command, the one that undoes it when given the same first argument.
---@field sees_undoing? table<string, string|SeasonExcuse> Why a command may have another outcome after an undo than in
--- the twin.
---@field without_fee? table<string, string> Why a command may take tickets back without the policy's `return_fee`.
---@field laws? table<string, SeasonLaw>
---@field occasions? table<string, fun(step: SeasonStep): any> Tells whether an accepted step is one that must occur.
---@field shipped? table<string, SeasonPart> The parts of shipped plugins that have none in an `explore.lua`.
---@field left_out? table<string, string> Why a season does not send a command, or an option: `"cancel --keep"`.

M.KEYS = collections.set_of "order always absent needs settings secrets hosts setup tidying closing \z
    values moves actions views undone_by sees_undoing without_fee laws occasions shipped left_out"

local function checked(name, declared)
    local problem = shapes.unknown_key(declared, M.KEYS)
    for key, law in pairs(declared.laws or {}) do
        if type(key) ~= "string" or type(law) ~= "function" then
            problem = "`laws` must have functions by name, as in { no_debts = function(season, step) ... end }"
        end
    end
    if problem then error(("the season of %s: %s"):format(name, problem), 0) end
    local part = collections.copy(declared)
    part.name = name
    return part
end

--- Returns a plugin's part. By default, it has the `setup` and `settings` that the explorer uses.
---@param name string
---@param plugin string|table
---@param explored ExploreOptions What its `explore.lua` returns.
---@return SeasonPart
function M.of_plugin(name, plugin, explored)
    local part = checked(name, explored.season or {})
    part.plugin, part.setup, part.settings = plugin, part.setup or explored.setup, part.settings or explored.settings
    return part
end

--- Returns the parts of all features and shipped plugins, in the order of their set-up.
---@param own? SeasonPart A further plugin, which replaces a shipped one of its name.
---@param shipped? string[] Only these shipped plugins.
---@return SeasonPart[]
function M.all(own, shipped)
    local parts, is_declared = {}, {}
    for _, module in ipairs(feature_files.season) do
        local name = module:match "%.(.*)%."
        parts[#parts + 1], is_declared[name] = checked(name, require(module)), true
    end
    for _, name in ipairs(feature_files.names()) do
        parts[#parts + 1] = not is_declared[name] and { name = name } or nil
    end
    local kept_apart = M.merged(parts, "shipped")
    for _, name in ipairs(shipped or feature_files.shipped_plugins or {}) do
        local source = core.source(("plugins/%s/explore"):format(name))
        local part = M.of_plugin(name, name, source and assert(load(source, "@" .. name .. "/explore.lua"))()
            or { season = kept_apart[name] })
        parts[#parts + 1] = not part.absent and name ~= (own or {}).name and part or nil
    end
    parts[#parts + 1] = own
    return feature_files.in_order(parts)
end

--- Chooses the parts of one season. Leaving most out lets the others meet more often (swarm testing).
---@param parts SeasonPart[]
---@param random table
---@param wanted table<string, true> The parts that must be among them.
---@return SeasonPart[]
function M.choose(parts, random, wanted)
    local by_name, is_chosen, chosen, percent = {}, {}, {}, random:pick { 25, 40, 60 }
    for _, part in ipairs(parts) do by_name[part.name] = part end
    local function add(part)
        if is_chosen[part] then return end
        is_chosen[part] = true
        for _, name in ipairs(part.needs or {}) do
            if by_name[name] then
                add(by_name[name])
            elseif part.plugin then
                error(("%s needs %s, which takes part in no season"):format(part.name, name), 0)
            end
        end
    end
    for _, part in ipairs(parts) do
        if random:chance(percent) or part.always or wanted[part.name] then add(part) end
    end
    for _, part in ipairs(parts) do chosen[#chosen + 1] = is_chosen[part] and part or nil end
    return chosen
end

--- Merges one of the tables that the parts declare.
---@param parts SeasonPart[]
---@param field string
---@return table merged
---@return table<string, string> owners The name of the part that each key comes from.
function M.merged(parts, field)
    local merged, owners = {}, {}
    for _, part in ipairs(parts) do
        for key, value in pairs(part[field] or {}) do
            if owners[key] then error(("%s and %s both declare %s"):format(owners[key], part.name, key), 0) end
            merged[key], owners[key] = value, part.name
        end
    end
    return merged, owners
end

return M
