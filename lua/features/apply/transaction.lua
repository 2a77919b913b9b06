--- Implements `deploy-together` with the commands for single policies and plugins. Those leave the checks between the
--- parts until all are stored, so that two parts which need each other can change.
local audit = require "features.access.audit"
local budget = require "engine.budget"
local crypto = require "usher.crypto"
local dependencies = require "features.plugins.dependencies"
local origin = require "features.sharing.origin"
local plugin_keys = require "features.plugins.stored"
local reject = require("base.errors").reject
local shapes = require "base.shapes"
local shipped = require "features.plugins.shipped"
local stored = require "features.apply.stored"

local M = {}

--- The field `joint` of the request for each part.
---@class JointDeployment
---@field policy? table The new policy.
---@field plugin? { line?: string, lines?: table<string, string> } Where the file has the plugin and its settings.
---@field checks function[] They run when all parts are stored.
---@field migrations function[] They run last, because they use what is left of the budget.

local RECORD = plugin_keys.plugin.prefix

local TEXT = shapes.required(shapes.utf8)
local NAMES = shapes.list(shapes.utf8)
local MANAGED = shapes.record({ plugins = shapes.required(NAMES),
    settings = shapes.required(shapes.map(NAMES, utf8.len, "must be a name")) }, { json = true })
local CHANGES = shapes.record({ policy = shapes.utf8, force = shapes.boolean,
    plugins = shapes.list(shapes.record { name = TEXT, source = TEXT, sha256 = shapes.utf8,
        values = shapes.map(shapes.where("a value", function() return true end), utf8.len, "must be a setting"),
        line = shapes.utf8, lines = shapes.map(shapes.utf8, utf8.len, "must be a setting"),
        unset = NAMES, reset = NAMES, enabled = shapes.boolean }) }, { json = true })

local function run_command(commands, name, tx, req)
    for _, definition in ipairs(commands) do
        if definition.name == name then return definition.run(tx, req) end
    end
end

local function installed(tx)
    local records = {}
    for i, key in ipairs(tx:keys(RECORD)) do records[i] = tx:get(key) end
    return records
end

--- Returns a text that changes with the policy, a plugin or one of their settings.
---@param tx any
---@return string
function M.state(tx)
    local parts = { (tx:policy_record() or { version = 0 }).version } ---@type any[]
    for i, record in ipairs(installed(tx)) do
        parts[i + 1] = { record.name, record.revision, record.sha256, record.enabled, record.values }
    end
    return crypto.hex(crypto.sha256(json.encode(parts)))
end

--- Returns the stored revision with these files if it reads older data. Only a rollback undoes the migration.
local function revision_before_migration(tx, old, sha256)
    for _, key in ipairs(tx:keys(plugin_keys.revision.prefix .. old.name .. "/")) do
        local revision = tx:get(key)
        local is_older = (revision.manifest.data_version or 1) < (old.manifest.data_version or 1)
        if is_older and revision.sha256 == sha256 then return revision.revision end
    end
end

local function deploy_plugin(tx, wanted, request, is_forced)
    local commands, old = require "features.plugins.commands.plugins", tx:get(RECORD .. wanted.name)
    local function change(fields)
        fields.name, fields.reset = wanted.name, wanted.reset
        return run_command(commands, "change-plugin", tx, request(fields))
    end
    local sha256 = old and (wanted.sha256 or shipped.hash(tx, wanted.name))
    local revision = old and old.sha256 ~= sha256 and revision_before_migration(tx, old, sha256)
    local response
    if revision then
        response = change { verb = "rollback", revision = revision, values = wanted.values, yes = is_forced }
        change { verb = "set", unset = wanted.unset }
    elseif old and old.sha256 == sha256 then
        response = change { verb = "set", values = wanted.values, unset = wanted.unset }
    else
        response = run_command(commands, "install-plugin", tx, request { source = wanted.source, yes = true,
            values = wanted.values, unset = wanted.unset, reset = wanted.reset, expect = old and old.revision })
        if response.name ~= wanted.name then
            reject("BADARG", ("the files for the plugin %s are those of %s"):format(wanted.name, response.name))
        end
    end
    local switched = change { verb = wanted.enabled == false and "disable" or "enable" }
    response.enabled, response.already = switched.enabled, response.already and switched.already
    response.warnings = response.warnings or switched.warnings
    return response
end

--- Removes the next plugin from `waiting`, and returns it. Those come first that `previous` depends on.
local function take_next(tx, waiting, previous)
    for _, name in ipairs(previous and tx:get(RECORD .. previous.name).manifest.depends or {}) do
        for i, wanted in ipairs(waiting) do
            if wanted.name == name then return table.remove(waiting, i), true end
        end
    end
    return table.remove(waiting, 1), false
end

local function declared_secrets(tx)
    local secrets = {}
    for _, record in ipairs(installed(tx)) do
        local names = json.list {}
        for i, name in ipairs(record.manifest.secrets or {}) do names[i] = name:gsub("%?$", "") end
        secrets[record.name] = names
    end
    return next(secrets) and secrets
end

local function record_applied(tx, req)
    local author = tx.user.name ~= "" and tx.user.name or req.author or ""
    local details = { origin = req.origin, commit = req.commit, modified = req.modified or nil }
    audit.record(tx, "policy", "deployed", "installation", details, author)
    details.author, details.time, details.profile = author, tx.now, req.values_of
    details.managed = req.managed and shapes.accept(MANAGED, "", json.decode(req.managed), "managed")
    details.state, details.policy = M.state(tx), (tx:policy_record() or { version = 0 }).version
    tx:set(stored.applied.key, details)
end

---@param tx any
---@param req table
---@return table
function M.run(tx, req)
    origin.check(req)
    if req.later and not tx.dry_run then reject("BADARG", "--later needs --dry-run") end
    local changes = shapes.accept(CHANGES, "", json.decode(req.changes), "changes")
    local response = { state = M.state(tx), plugins = json.list {} }
    if req.expect and req.expect ~= response.state then
        reject("CONFLICT", "the policy or a plugin has changed meanwhile", "run `usher apply` again")
    end
    local joint = { checks = {}, migrations = {} } ---@type JointDeployment
    local function request(fields)
        fields.joint, fields.author, fields.origin = joint, req.author, req.origin
        fields.commit = not req.modified and req.commit or nil
        return fields
    end
    local waiting, done = changes.plugins or {}, response.plugins
    while waiting[1] do
        local wanted, is_needed = take_next(tx, waiting, done[#done])
        local is_full = tx.dry_run and done[1] and budget.is_spent(tx, "step")
        if is_full and not is_needed and (req.later or not dependencies.problem(installed(tx))) then break end
        joint.plugin = wanted
        done[#done + 1] = deploy_plugin(tx, wanted, request, changes.force)
    end
    if changes.policy then
        response.policy = run_command(require "features.policies.commands.policies", "deploy-policy", tx,
            request { source = changes.policy })
    end
    if joint.policy then
        response.policy_settings = json.list {}
        for i, field in ipairs((joint.policy.declared_settings or {}).schema or {}) do
            response.policy_settings[i] = field.name
        end
    end
    for _, check in ipairs(req.later and {} or joint.checks) do check() end
    response.secrets, response.managed = declared_secrets(tx), (tx:get(stored.applied.key) or {}).managed
    if req.last then record_applied(tx, req) end
    response.new_state = M.state(tx)
    for _, migrate in ipairs(joint.migrations) do migrate() end
    return response
end

return M
