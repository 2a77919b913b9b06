-- Labels: slow
-- Long form: USHER_STEPS=6
-- Plays every sequence of chores and mistakes on two machines, and checks laws 16 and 17 after each.
package.path = "lua/?.lua;" .. package.path
local worlds = require "spec.unit.backups.clone_world"

local STEPS = tonumber(os.getenv "USHER_STEPS" or 4)

local function acts(node) return node.runs and node.mandate == "live" and not (node.is_closed or node.is_restored) end

--- Returns the law that a world breaks once its store is up, and its nodes have seen each other.
local function broken_law(w)
    local real, other = w[w.real], w[w.real == "a" and "b" or "a"]
    local is_declared = w.is_declared or w.has_lost_declaration
    if w.a.is_copy then return "data on its unchanged machine has become a copy" end
    if acts(real) and acts(other) then return "both act as live" end
    for _, node in ipairs { real, other } do
        if node.runs and node.is_closed and not (is_declared or worlds.lacks(node, w.sold)) then
            return "law 17: a cluster that lacks nothing has closed"
        end
    end
    -- The facts cannot tell in these cases, which docs/operate/copies.md lists.
    if w.looks_moved or w.has_lost_declaration or not real.runs or worlds.lacks(real, w.real_sales) then return nil end
    -- A process that goes back overwrites its own sign, which was all that said whose sales the store has.
    if w.has_lost_sign and real.is_closed and worlds.lacks(real, w.stored[real.cluster] or {}) then return nil end
    if not worlds.sells(real) or real.is_copy then return "law 16: the live cluster has stopped selling" end
    if acts(other) then return "law 16: the other one acts beside the live cluster" end
    if not acts(real) and (w.is_declared or not w.is_container) then
        return "law 16: the live cluster holds its jobs"
    end
end

local function text_of(value)
    if type(value) ~= "table" then return tostring(value) end
    local parts = {}
    for key, member in pairs(value) do parts[#parts + 1] = member and key .. "=" .. text_of(member) or nil end
    table.sort(parts)
    return "{" .. table.concat(parts, ",") .. "}"
end

--- The outcome must not depend on who looks first.
local function check(w, story, failures)
    for _, first in ipairs { "a", w.a.runs and w.b.runs and "b" or nil } do
        local settled = worlds.copy(w)
        settled.is_down = false
        worlds.wait(settled, first)
        local law = broken_law(settled)
        if law and #failures < 12 then
            failures[#failures + 1] = ("%s (%s, %s) after%s"):format(law, settled.a.mandate, settled.b.mandate, story)
        end
        if law then return false end
    end
    return true
end

--- Sequences that lead to the same world are continued once.
local function explore(first)
    local level, is_known, failures = { { first, "" } }, {}, {}
    for depth = 1, STEPS do
        local next_level = {}
        for _, from in ipairs(level) do
            for _, step in ipairs(worlds.STEPS) do
                local w, story = step[2](from[1]) and worlds.copy(from[1]), ("%s; %s"):format(from[2], step[1])
                if w then step[3](w) end
                local key = w and (depth < STEPS and text_of(w) or story)
                if key and not is_known[key] and check(w, story, failures) and depth < STEPS then
                    next_level[#next_level + 1], is_known[key] = { w, story }, true
                end
            end
        end
        level = next_level
    end
    return failures
end

for _, kind in ipairs { "machines", "containers" } do
    it(("the mandate of %s obeys the laws after any %d steps"):format(kind, STEPS), function()
        local reached = {}
        local failures = explore(worlds.new(kind == "containers", function(mandate) reached[mandate] = true end))
        assert(not failures[1], table.concat(failures, "\n"))
        for _, mandate in ipairs { "live", "copy", "waiting", "unsure", "contested", "behind", "replaced" } do
            assert(reached[mandate], "no node was ever " .. mandate)
        end
    end)
end
