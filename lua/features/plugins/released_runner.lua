--- Returns features.plugins.runner. A profile's `lua` folder may replace that with a copy from a release, which is
--- adapted here. That of version 0.5.0 or earlier knows no wrappers. That of version 0.4.0 also keeps in its own fields
--- what the engine now reads from engine.active_plugins.
local active = require "engine.active_plugins"
local dependencies = require "features.plugins.dependencies"
local ended_holds = require "features.plugins.ended_holds"
local plugin_tx = require "features.plugins.tx"
local runner = require "features.plugins.runner"

local copy = runner --[[@as table<string, any>]]
if rawget(copy, "runs_wrappers") then return runner end

local function refuse_wrappers()
    error("features/plugins/runner.lua in the profile's `lua` folder is too old for wrappers; update or remove it", 0)
end

-- A wrapper may be a check, so its command fails instead of running without it.
local begin_unwrapped, inspect = copy.begin, copy.inspect

---@diagnostic disable-next-line: duplicate-set-field
function copy.begin(installed)
    active.wrappers = {}
    for _, record in ipairs(installed) do
        for _, one in ipairs(record.enabled and record.manifest.wrappers or {}) do
            active.wrappers[one.command] = { { run = refuse_wrappers, options = {}, guest = {}, plugin = record.name } }
        end
    end
    return begin_unwrapped(installed)
end

function copy.inspect(files)
    local manifest, definition = inspect(files)
    if manifest.wrappers then refuse_wrappers() end
    return manifest, definition
end

if not rawget(copy, "add_rules") then return runner end

local begin, finish, records = copy.begin, copy.finish, {}

function copy.is_running(name) return plugin_tx.active[name] ~= nil end

---@diagnostic disable-next-line: duplicate-set-field
function copy.begin(installed)
    records, active.rules = {}, nil
    for _, record in ipairs(installed) do records[#records + 1] = record.enabled and record or nil end
    records = dependencies.order(records)
    return begin(installed)
end

--- Files the observing rules under their own verbs, because the copy would enforce them.
local function set_observers_apart(by_verb)
    local sorted = {}
    for verb, rules in pairs(by_verb) do
        for _, rule in ipairs(rules) do
            local key = rule.observe and "observe " .. verb or verb
            sorted[key] = sorted[key] or { after = setmetatable({}, { __mode = "k" }) }
            table.insert(sorted[key], rule)
        end
    end
    return sorted
end

function copy.finish()
    local hooks, rules, commands, price = finish()
    copy.rules = copy.rules and set_observers_apart(copy.rules)
    for name in ("rules seat_rules questions shop providers"):gmatch "%S+" do active[name] = copy[name] end
    active.set_hooks(hooks)
    active.hooks.notice = { copy.announce }
    local owners = {}
    for _, record in ipairs(records) do
        for _, event in ipairs(record.manifest.listens or {}) do
            owners[event] = owners[event] or {}
            table.insert(owners[event], record.name)
        end
    end
    active.listeners, plugin_tx.listener_owners = rawget(plugin_tx, "listeners"), owners
    local end_hold = ended_holds.hook(records)
    for _, name in ipairs(end_hold and { "release", "expire" } or {}) do
        hooks[name] = hooks[name] or {}
        table.insert(hooks[name], end_hold)
    end
    return hooks, rules, commands, price
end

return runner
