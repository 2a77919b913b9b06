--- Finds the seats, sections and categories that a policy's built-in rules name, but that none of its events has. Such
--- a rule silently applies to nothing. It also knows which categories they keep behind a code.
local M = {}

---@alias NamedPlaces { seats?: string[], sections?: string[], categories?: string[], keys?: string[],
--- release?: fun(event: Event): integer }

--- What each rule names, by the rule's `check`.
---@type table<function, NamedPlaces[]>
local named = setmetatable({}, { __mode = "k" })

--- With more events, nothing is reported, because one that was not examined might have the name.
local EVENTS_MAX = 20000

--- Records what a rule names, and returns the rule.
---@param rule Rule
---@param lists NamedPlaces[]
---@return Rule
function M.of_rule(rule, lists)
    named[rule.check] = lists
    return rule
end

--- Records that a function which wraps a rule's `check` names the same.
---@param wrapper function
---@param check function
function M.inherit(wrapper, check) named[wrapper] = named[check] end

local function contains(list, name)
    for _, entry in ipairs(list) do
        if entry == name or type(entry) ~= "string" and entry.name == name then return true end
    end
    return false
end

--- Returns whether a rule's sales channels open a category with a code, and none has released it.
local function needs_code(tx, event, channels, category)
    local has_key = false
    for _, channel in ipairs(channels) do
        if contains(channel.categories or {}, category) then
            if channel.release and tx.now >= channel.release(event) then return false end
            has_key = has_key or channel.keys ~= nil
        end
    end
    return has_key
end

--- Returns the categories of an event that the rule `channels` keeps behind a code, or nil if there are none.
---@param tx Tx
---@param event Event
---@return string[]?
function M.code_categories(tx, event)
    local found = {}
    for _, rule in ipairs(tx:settings(event).rules) do
        local channels = not rule.observe and named[rule.check or false]
        for _, category in ipairs(channels and event:categories() or {}) do
            if needs_code(tx, event, channels, category) and not contains(found, category) then
                found[#found + 1] = category
            end
        end
    end
    return found[1] and found
end

local KINDS = {
    { key = "seats", noun = "seat, area or range within a row", has = function(event, word)
        local from, to = word:match "^(.-)%.%.(.+)$"
        if not from then return event:seat(word) or event:area(word) end
        local first, last = event:seat(from), event:seat(to)
        return first and last and first.row == last.row
    end },
    { key = "sections", noun = "section", has = function(event, name) return contains(event:sections(), name) end },
    { key = "categories", noun = "category",
        has = function(event, name) return contains(event:categories(), name) end },
}

--- Returns, for the `check` of each rule that names something, the rule and one of its events for each chart.
local function events_by_rule(tx, candidate)
    local uses, seen, count, page = {}, {}, 0, tx:events()
    while page[1] do
        for _, event in ipairs(page) do
            local set = candidate.rulesets[event.ruleset] or candidate
            seen[set] = seen[set] or {}
            for _, rule in ipairs(not seen[set][event.chart] and set.rules or {}) do
                if named[rule.check or false] then
                    local use = uses[rule.check]
                    if not use then
                        use = { rule = rule, events = {} }
                        uses[rule.check], uses[#uses + 1] = use, use
                    end
                    table.insert(use.events, event)
                end
            end
            seen[set][event.chart] = true
        end
        count = count + #page
        if count > EVENTS_MAX then return {} end
        page = tx:events(page[#page])
    end
    return uses
end

local function exists(events, kind, name)
    for _, event in ipairs(events) do
        if kind.has(event, name) then return true end
    end
    return false
end

--- Appends a warning for each rule and kind of name that matches nothing.
---@param warnings string[]
---@param tx Tx
---@param candidate table The policy, as engine/policy.lua has normalized it.
function M.add_warnings(warnings, tx, candidate)
    for _, use in ipairs(events_by_rule(tx, candidate)) do
        for _, kind in ipairs(KINDS) do
            local missing = {}
            for _, list in ipairs(named[use.rule.check]) do
                for _, name in ipairs(list[kind.key] or {}) do
                    missing[#missing + 1] = not exists(use.events, kind, name) and name or nil
                end
            end
            warnings[#warnings + 1] = missing[1] and ("the rule %s has no effect for %s: no event has such a %s")
                :format(use.rule.name, table.concat(missing, ", ", 1, math.min(#missing, 8)), kind.noun) or nil
        end
    end
end

return M
