--- Finds what is probably wrong with a plugin that loads: misspelled names, and conflicts with the policy.
local did_you_mean = require "base.did_you_mean"
local lua_source = require "base.lua_source"
local records = require "features.plugins.records"

local M = {}

local function names_of(list)
    local set = {}
    for _, entry in ipairs(list or {}) do set[type(entry) == "table" and entry.name or entry] = true end
    return set
end

local function unknown(kind, name, known)
    local near = did_you_mean.nearest(tostring(name), known)
    return ("there is no %s '%s'%s"):format(kind, name, near and ("; did you mean '%s'?"):format(near) or "")
end

--- Returns a function that raises an error at its caller's caller if a plugin has no job of a name.
---@param definition table Not the stored manifest, which lacks the jobs that a built-in library has added since.
---@return fun(name: any)
function M.job_check(definition)
    local known = {}
    for name in pairs(definition.jobs) do known[name] = true end
    return function(name)
        if not known[name] then error(unknown("job", name, known), 3) end
    end
end

--- Returns a plugin's settings. Reading an undeclared one raises an error.
---@param definition table
---@param values table
---@return table
function M.checked_settings(definition, values)
    local known, checked = names_of(definition.settings), {}
    for name, value in pairs(values) do checked[name] = value end
    return setmetatable(checked, { __index = function(_, name)
        if not known[name] then error(unknown("setting", name, known), 2) end
    end })
end

--- Appends the jobs and settings that the plugin's source names, but does not declare.
---@param found string[]
---@param manifest PluginManifest
---@param files table<string, string>
function M.add_undeclared(found, manifest, files)
    local jobs, settings = names_of(manifest.jobs), names_of(manifest.settings)
    lua_source.search(found, files, "tx:enqueue *%(? *[\"']([%w_.%-]+)[\"'] *[^. ]", function(name)
        return not jobs[name] and unknown("job", name, jobs)
    end)
    for _, owner in ipairs { "tx%.plugin", "ctx" } do
        lua_source.search(found, files, owner .. "%.settings%.([%w_]+)", function(name)
            return not settings[name] and unknown("setting", name, settings)
        end)
    end
end

--- Returns the commands that a plugin may call: its own, and those in `needs.commands`. The result maps the name that
--- the plugin uses to the name that is sent, such as "order" to "usher:order".
---@return table<string, string>
function M.callable_commands(manifest)
    local names = {}
    for _, command in ipairs(manifest.commands) do names[command.name] = command.name end
    for _, name in ipairs(manifest.needs.commands) do
        names[name] = name
        names[name:gsub("^usher:", "")] = name -- The plugin may also call the command without "usher:".
    end
    return names
end

--- Appends the entries of `needs.commands` that are neither in the set `commands` nor the plugin's own.
---@param found string[]
---@param manifest PluginManifest
---@param commands table<string, true>
function M.add_unknown_commands(found, manifest, commands)
    local own = names_of(manifest.commands)
    for _, name in ipairs(manifest.needs.commands) do
        if not own[name] and not commands[(name:gsub("^usher:", ""))] then
            found[#found + 1] = "needs.commands: " .. unknown("command", name, commands)
        end
    end
end

local function add_command_names(set, list)
    for _, entry in ipairs(list) do
        if entry.name then set[entry.name] = true else add_command_names(set, entry) end
    end
    return set
end

M.add_command_names = add_command_names

--- Appends the questions and commands that both a plugin and the policy have.
---@param found string[]
---@param manifest PluginManifest
---@param policy table
function M.add_shared_names(found, manifest, policy)
    local function add(kind, name)
        found[#found + 1] = ("the policy and the plugin %s both have the %s '%s'"):format(manifest.name, kind, name)
    end
    local questions, commands = names_of(policy.questions), add_command_names({}, policy.commands or {})
    for _, set in pairs(policy.rulesets or {}) do
        for name in pairs(names_of(set.questions)) do questions[name] = true end
    end
    for _, name in ipairs(manifest.question_names or {}) do
        if questions[name] then add("question", name) end
    end
    for _, command in ipairs(manifest.commands) do
        if commands[command.name] then add("command", command.name) end
    end
end

--- Appends the commands that a plugin wraps, but that do not exist.
---@param found string[]
---@param manifest PluginManifest
---@param policy table
function M.add_unknown_wrapped(found, manifest, policy)
    local wrappers, wrapped = require "engine.wrappers", {}
    for _, wrapper in ipairs(manifest.wrappers or {}) do wrapped[wrapper.command] = {} end
    local warnings = wrappers.unknown(wrapped, policy, manifest.commands)
    for _, name in ipairs(wrappers.names(warnings)) do found[#found + 1] = warnings[name] end
end

--- Returns a warning if a plugin has a price function, and a ruleset has no price for it to adjust.
---@param manifest PluginManifest
---@param policy table
---@return string?
function M.skipped_price(manifest, policy)
    local is_priced = policy.price
    for _, set in pairs(policy.rulesets or {}) do is_priced = is_priced and set.price end
    if is_priced or not manifest.price then return nil end
    return ("the price function of the plugin %s does not run where the policy sets no prices; only productions have "
        .. "prices without a `price` in the policy"):format(manifest.name)
end

--- Appends a warning for everything that a plugin needs and the venue lacks, and returns `found`.
---@param found string[]
---@param tx Tx
---@param manifest PluginManifest
---@param policy? table The default is the active policy.
---@param is_check? boolean Whether the plugin is only being checked, perhaps for another venue.
---@return string[]
function M.add_lacks(found, tx, manifest, policy, is_check)
    for _, requirement in pairs(require("engine.plugin_extensions").checks) do
        local text = requirement.lack(tx, manifest, policy)
        found[#found + 1] = text and (is_check and requirement.note or text .. ": " .. requirement.advice)
    end
    return found
end

local PARTS = { "commands", "hooks", "jobs", "timers", "rules", "settings", "question_names", "records", "exports",
    "listens" }

local function parts_of(manifest)
    local set = { price = manifest.price }
    for _, key in ipairs(PARTS) do
        for name in pairs(names_of(manifest[key])) do set[key .. " " .. name] = true end
    end
    for _, route in ipairs(manifest.routes) do set["routes " .. route.path] = true end
    return set
end

--- Appends a warning for each kind of record and each queue of jobs that has entries, and that the new version of an
--- installed plugin does not declare.
---@param found string[]
---@param tx Tx
---@param old PluginManifest
---@param new PluginManifest
function M.add_stranded(found, tx, old, new)
    local store, kinds, jobs = records.open(tx, old.name), names_of(new.records), names_of(new.jobs)
    for _, kind in ipairs(old.records or {}) do
        if store and not kinds[kind.name] and tx:keys(store:key(kind.name, ""), nil, 1)[1] then
            found[#found + 1] = ("this version does not declare the records '%s', so it cannot read those that are "
                .. "stored; to rename them, declare both kinds and copy the records"):format(kind.name)
        end
    end
    local old_jobs = names_of(old.jobs)
    for _, queue in ipairs(tx:job_queues()) do
        local owner, job = queue.queue:match "^([^/]*)/(.*)"
        if owner == old.name and old_jobs[job] and not jobs[job] and queue.waiting + queue.failing > 0 then
            found[#found + 1] = ("this version has no job '%s', so those that are waiting will not run; keep its "
                .. "handler until they are done"):format(job)
        end
    end
end

--- Returns whether two manifests of one name have different summaries and no part in common.
---@param old PluginManifest
---@param new PluginManifest
---@return boolean
function M.are_unrelated(old, new)
    local old_parts = parts_of(old)
    for part in pairs(parts_of(new)) do
        if old_parts[part] then return false end
    end
    return old.summary ~= new.summary and next(old_parts) ~= nil
end

return M
