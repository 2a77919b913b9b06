--- Chooses the moves of one season: the set-up of its parts, random requests, and the closing moves.
local collections = require "base.collections"
local Draw = require "usher.house.season.draw"
local kinds = require "base.argument_kinds"
local notation = require "usher.house.season.notation"
local parts_of = require "usher.house.season.parts"
local plugin_keys = require "features.plugins.stored"
local json = require("usher.house.core").json

local M = {}

local TRIES, FIRST_TRIES = 6, 25 -- For a request, and for one whose command has not succeeded yet.
local OPENING_TURNS = 3
local PAUSES = { "1s", "1s", "1m", "2m", "11m", "11m", "20m", "2h", "5h", "25h", "25h", "4d" }
local LONG_PAUSES = { "12d", "35d", "100d", "400d" }
local ADMINISTRATION = collections.set_of "cluster session policy scripts"

--- Returns whether people send a command in the course of a season.
---@param command table
---@return boolean
function M.is_for_season(command)
    if command.audience == "usher" or command.console_only then return false end
    if not command.plugin and (command.access == "admin" or ADMINISTRATION[command.group]) then return false end
    return true
end

--- Returns the kinds of a command's arguments, without its options.
local function kinds_of(command)
    local has = {}
    for _, argument in ipairs(command.args) do
        if not argument.option then has[kinds.of(argument)] = true end
    end
    return has
end

--- Sales and changes to orders are frequent. What staff do to the programme is rare, or little would stay on sale.
local function weight_of(season, command)
    local has = kinds_of(command)
    if command.read then return 0.15 end
    if season.undone_by[command.name] then return 5 end
    return (has.order or has.customer) and (command.plugin and 5 or 3) or 1
end

--- One way to make a move.
---@class MoveSource
---@field name string
---@field weight number
---@field request SeasonRequest
---@field has_succeeded? boolean
---@field only_reads? boolean
---@field changes_order? boolean
---@field wanted? string The source is frequent until this command has succeeded.

local function add_routes(add, season, plugin)
    local record = season.house.store:value(plugin_keys.plugin.prefix .. plugin)
    for _, route in ipairs(record and json.decode(record).manifest.routes or {}) do
        local source = add(route.path, 0.3, function(draw) return draw:route(plugin, route) end)
        source.has_succeeded, source.only_reads = true, route.method == "GET"
    end
end

local function repeat_earlier(draw)
    local step = draw:pick(draw.season.steps)
    if step and step.ok and step.command and step.wrote ~= false then return draw:variant(step) end
end

---@return MoveSource[]
local function sources_of(season, chosen, focus, favourite)
    local sources, is_chosen, total = {}, {}, 0
    local function add(name, weight, request)
        sources[#sources + 1], total = { name = name, weight = weight, request = request }, total + weight
        return sources[#sources]
    end
    for _, part in ipairs(chosen) do
        is_chosen[part.name] = true
        if part.plugin then add_routes(add, season, part.name) end
    end
    for _, name in ipairs(collections.sorted_keys(season.commands)) do
        local command = season.commands[name]
        if is_chosen[season.owner(command)] and M.is_for_season(command) and not season.left_out[name] then
            local weight = weight_of(season, command) * (command.plugin == favourite and 4 or 1)
            local source = add(name, weight, function(draw, rejection) return draw:command(command, rejection) end)
            source.wanted = focus[name] and name or focus[season.undone_by[name]] and season.undone_by[name]
            source.only_reads, source.changes_order = command.read, not command.read and kinds_of(command).order
        end
    end
    local share = total / 100
    for _, part in ipairs(chosen) do
        for _, name in ipairs(collections.sorted_keys(part.moves or {})) do
            add(name, 8 * share, part.moves[name]).has_succeeded = true
        end
    end
    add("again", 6 * share, repeat_earlier)
    add("pass", 7 * share, function(draw)
        return "pass " .. draw.random:pick(draw.random:chance(4) and LONG_PAUSES or PAUSES)
    end)
    return sources
end

local function pick_source(sources, random, has_written)
    local total, wanted = 0, {}
    for _, source in ipairs(sources) do
        wanted[#wanted + 1] = source.wanted and not has_written[source.wanted] and source or nil
    end
    if wanted[1] and random:chance(math.min(10 * #wanted, 50)) then return random:pick(wanted) end
    for _, source in ipairs(sources) do total = total + source.weight end
    local at = random:int(0, 999999) / 1e6 * total
    for _, source in ipairs(sources) do
        at = at - source.weight
        if at < 0 then return source end
    end
    return sources[#sources]
end

--- Returns a function that gives the next move, once the last one has been played. It gives nil at the end.
---@param season Season
---@param random table
---@param plan { turns: integer, favourite?: string, focus?: table<string, string> } The focus has the owners
--- of the commands and occasions to concentrate on.
---@return fun(): SeasonMove?
function M.generator(season, random, plan)
    local focus, wanted, has_written = plan.focus or {}, {}, {}
    for _, owner in pairs(focus) do wanted[owner] = true end
    local chosen, values, label = parts_of.choose(season.parts, random, wanted), {}, 0
    for _, part in ipairs(chosen) do
        for kind, source in pairs(part.values or {}) do
            values[kind] = collections.append(values[kind] or {}, { source })
            values[kind][part.name] = source
        end
    end

    local followed -- The order that the moves before or after an undo are about.

    --- Returns the step, or nil if there was no request.
    local function play(request, who, rejection)
        if type(request) == "function" then
            request, who = request(Draw.new(season, random, values, followed), rejection)
        end
        if not request then return nil end
        local words = {}
        for i, word in ipairs(notation.words(request)) do words[i] = season:named(word) end
        label = label + 1
        coroutine.yield { label = label, who = season:named(who or "admin"), words = words }
        local step = season.steps[#season.steps]
        if step.ok and step.wrote ~= false then has_written[step.words[1]] = true end
        return step
    end

    local take_turn
    local about_orders = {}

    --- Often changes an order that has lost or regained tickets in `step`, above all one that has tickets now.
    local function follow_up(step)
        local live, ended = {}, {}
        for _, change in ipairs(step.changed) do
            local status = (change.now.order or {}).status
            table.insert((status == "held" or status == "booked") and live or ended, change.id)
        end
        local ids = live[1] and live or ended
        if not (ids[1] and about_orders[1] and random:chance(live[1] and 60 or 15)) then return end
        followed = random:pick(ids)
        for _ = 1, random:int(1, 4) do take_turn(pick_source(about_orders, random, has_written)) end
        followed = nil
    end

    function take_turn(source)
        local step
        for _ = 1, source.has_succeeded and TRIES or FIRST_TRIES do
            step = play(source.request, nil, step and not step.ok and step.text or nil)
            if not step and source.has_succeeded then return end
            if step and step.ok and (step.wrote ~= false or not step.dry_run) then
                local undo = season.undone_by[step.words[1]]
                if undo and random:chance(70) then
                    follow_up(step)
                    follow_up(play({ undo, step.words[2] }, step.who))
                end
                source.has_succeeded = true
                return
            end
        end
    end

    local next_move = coroutine.wrap(function()
        local install = { "install" }
        for _, part in ipairs(chosen) do install[#install + 1] = part.plugin and part.name end
        play(install)
        for _, part in ipairs(chosen) do
            for _, request in ipairs(part.setup or {}) do play(request) end
        end
        for _, part in ipairs(chosen) do -- So that the first turns find orders.
            for _, name in ipairs(collections.sorted_keys(part.moves or {})) do
                for _ = 1, OPENING_TURNS do play(part.moves[name]) end
            end
        end
        local sources = sources_of(season, chosen, focus, plan.favourite or "")
        for _, source in ipairs(sources) do about_orders[#about_orders + 1] = source.changes_order and source or nil end
        for _ = 1, plan.turns do take_turn(pick_source(sources, random, has_written)) end
        for _, stage in ipairs { "tidying", "closing" } do
            for _, part in ipairs(chosen) do
                for _, request in ipairs(part[stage] or {}) do play(request) end
            end
            for _, source in ipairs(sources) do -- Reads are rare before, and now meet whatever has ended or is gone.
                if source.only_reads then play(source.request) end
            end
        end
        play "twin"
    end)
    return next_move
end

return M
