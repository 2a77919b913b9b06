--- Finds the advice for a rule that was evaded. Before it advises a change of the rule, it plays the finding with it.
local copy = require("base.collections").copy
local World = require "usher.house.explorer.world"

local ALWAYS = 'To hold it on every path, add on = "always".'
local RESEAT = 'To check a move too, add "reseat" to the rule\'s `on`.'
local HOOK = "Reject the last change with a hook."
local HAS_ALWAYS = 'The rule has on = "always", but that checks a booking only as it stands, and only after a '
    .. "change at its own event. Reject the last change with a hook."
local SKIPPING = "The command %s does not run this rule. `rules = false` skips even a rule with on = \"always\"."

--- Precedes the author's code, and adds VERB to the rules called NAME. A built-in rule gets it as its parameter, which
--- it may refuse.
local PRELUDE = [[
local function explorer_changing(set)
    for i, given in ipairs(set.rules or {}) do
        local one = rule(given)
        if (one.name or "rule " .. i) == NAME then one.on[VERB], set.rules[i] = true, one end
    end
    for _, inner in pairs(set.rulesets or {}) do explorer_changing(inner) end
    if set.productions then explorer_changing(set.productions) end
    return set
end
local function explorer_built_in(make)
    return function(...)
        local given = { ... }
        if type(given[#given]) ~= "table" then given[#given + 1] = {} end
        given[#given].on = VERB
        return make(table.unpack(given))
    end
end
local policy = function(spec) return policy(explorer_changing(spec)) end
local plugin = function(spec) return plugin(explorer_changing(spec)) end;
]]

local function changed_files(files, name, verb)
    local prelude = PRELUDE:gsub("%u%u%u%u", { NAME = ("%q"):format(name), VERB = ("%q"):format(verb) })
    local changed = {}
    for path, text in pairs(files) do
        changed[path] = path:find "%.lua$"
            and prelude .. text:gsub("%f[%w_.](rules%." .. name:gsub("%p", "%%%0") .. ")(%s*[({])",
                "explorer_built_in(%1)%2") or text
    end
    return changed
end

--- Tells whether the rule stops a finding once it runs on `verb`, and still allows the purchases at its start.
---@param finding Finding
---@param search Search
local function helps(verb, finding, search, files)
    local venue = copy(search.moves.venue)
    local house = copy(venue.house)
    venue.house, venue.rejecting, house.plugins = house, {}, copy(house.plugins)
    if search.options.plugin then
        house.plugins[#house.plugins] = { changed_files(files, finding.name:match "[^/]*$", verb),
            search.options.settings }
    else
        house.policy = changed_files(files, finding.name, verb)
    end
    local has_loaded, world = pcall(World.new, venue)
    if not has_loaded then return false end
    world.has_guests = search.world.has_guests
    local is_direct = true
    for _, move in ipairs(finding.moves) do
        is_direct = is_direct and (not move.words or move.is_venue or move.words[1] == "book")
        local ok, code, _, rule = world:play(move)
        if ok and move.pay then ok, code, _, rule = world:play { words = { "confirm", "$" .. #world.state.orders } } end
        if not ok then return not is_direct and code ~= "INTERNAL" and rule == finding.name end
    end
    return false
end

---@param finding Finding
---@param search Search
---@param world World After the finding's moves.
---@param files table<string, string> Those of the policy or the plugin that is explored.
---@return string
return function(finding, search, world, files)
    local venue, rule, earlier = search.moves.venue, finding.name, { table.unpack(finding.moves) }
    local last = table.remove(earlier)
    if last.is_custom and venue.clues:mention "rules%s*=%s*false"
        and not search:runs_rule({ moves = earlier }, last, rule) then
        return SKIPPING:format(last.words[1])
    end
    for _, event in ipairs(venue.events) do
        local listed = world.house:run { "usher:broken-rules", "--event", event }
        for _, name in ipairs(listed and listed.rules or {}) do
            if name == rule then return HAS_ALWAYS end
        end
    end
    if finding.is_closed_sale and helps("reseat", finding, search, files) then return RESEAT end
    return helps("always", finding, search, files) and ALWAYS or HOOK
end
