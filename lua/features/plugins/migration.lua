--- Brings a plugin's data to the version and the indexes that its active revision declares.
---
--- A record is migrated when it is read, so the plugin never sees an old shape. A job of the plugin also rewrites all
--- records in short transactions, whose cursor is stored. Migrations of plain keys run first, one version at a time.
--- The same job undoes a migration after a rollback (undo.lua).
local budget = require "engine.budget"
local crypto = require "usher.crypto"
local records = require "features.plugins.records"
local replaced = require "features.plugins.replaced"
local undo = require "features.plugins.undo"

local M = {}

local PAGE = 50

--- The name of the plugin whose migration of keys is running, if any.
---@type string?
M.running = nil

--- Lists the keys that the plugin has stored with `tx:set`, with their internal prefix.
---@param tx Tx
---@param name string
---@param start string
---@param after? string
---@param limit? integer
---@return string[]
function M.plain_keys(tx, name, start, after, limit)
    local prefix = records.prefix(name)
    local keys = tx:keys(prefix .. start, after and prefix .. after, limit)
    for i, key in ipairs(keys) do
        if key:sub(#prefix + 1, #prefix + 1) == records.RESERVED and records.open(tx, name) then
            local rest = tx:keys(prefix .. start, prefix .. records.RESERVED .. "\255", (limit or 1000) - i + 1)
            return table.move(rest, 1, #rest, i, table.move(keys, 1, i - 1, 1, {}))
        end
    end
    return keys
end

local function is_unfinished(layout)
    for _, kind in pairs(layout.kinds) do
        for _, state in pairs(kind.indexes) do
            if state ~= "ready" then return true end
        end
    end
    return layout.complete < layout.version or layout.restoring ~= nil
end

local function has_key_migration(manifest, after_version)
    for _, version in ipairs(manifest.key_migrations or {}) do
        if version > after_version then return true end
    end
end

local function declare_kinds(tx, layout, prefix, declared)
    local gets_old_shapes = layout.keys_pending and layout.keys_done + 1 < layout.version
    for _, stored in pairs(layout.kinds) do stored.retired = true end
    for _, kind in ipairs(declared) do
        local indexes = layout.kinds[kind.name] and layout.kinds[kind.name].indexes or {}
        local is_empty = not tx:keys(("%sr/%s/"):format(prefix, kind.name), nil, 1)[1] and not gets_old_shapes
        local new = {}
        for index in pairs(indexes) do new[index] = not is_empty and "retired" or nil end
        for _, index in ipairs(kind.indexes) do
            new[index] = (is_empty or indexes[index] == "ready") and "ready" or "building"
        end
        local personal = kind.personal
        if not personal and (layout.left_personal or {})[kind.name] then
            personal, new.customer = {}, (is_empty or indexes.customer == "ready") and "ready" or "building"
        end
        layout.kinds[kind.name] = { indexes = new, personal = personal, expires = kind.expires,
            export = kind.export, retire = kind.retire }
    end
end

--- Prepares the data for a revision that is being activated, or rejects the request if the data is too new for it.
---@param tx Tx
---@param manifest PluginManifest
function M.begin(tx, manifest)
    local name, version = manifest.name, manifest.data_version or 1
    local store, prefix = records.open(tx, name), records.prefix(name) .. records.RESERVED
    if not store and not manifest.records and version == 1 then return end
    local layout = store and store.layout or { kinds = {}, written = 1, complete = 1, keys_done = 1 }
    if not store and tx:keys(prefix, nil, 1)[1] then
        deny { code = "CONFLICT", message = ("the plugin %s has keys that start with the byte 2"):format(name),
            hint = "rename them before the plugin declares records or a data_version" }
    end
    local reached, kept = math.max(layout.written, layout.complete), replaced.current(tx, name)
    if layout.restoring then
        if store and version ~= layout.version then store:reject_busy() end
    elseif not (M.plain_keys(tx, name, "", nil, 1)[1] or tx:keys(prefix .. "r/", nil, 1)[1]) then
        layout.written, layout.complete, layout.keys_done, layout.after = 1, version, version, nil
    elseif version < reached then
        deny { code = "CONFLICT",
            message = ("the data of the plugin %s has version %d, but these files read version %d")
                :format(name, reached, version),
            hint = kept and ("`plugin rollback` to a revision of version %d restores the data"):format(kept.from)
                or "install a corrected plugin with that data_version, or restore a backup" }
    elseif version > reached and not (kept and kept.to == version) then
        layout.left_personal = nil
        replaced.close(tx, name, reached)
        replaced.start(tx, name, { from = reached, to = version,
            has_keys = has_key_migration(manifest, layout.keys_done),
            progress = { written = layout.written, complete = layout.complete, keys_done = layout.keys_done,
                keys_pending = layout.keys_pending, after = layout.keys_pending and layout.after or nil } })
    end
    replaced.close(tx, name, version)
    local resumes_keys = layout.keys_pending and layout.written > layout.keys_done
    layout.version, layout.after = version, resumes_keys and layout.after or nil
    layout.keys_pending = has_key_migration(manifest, layout.keys_done)
    declare_kinds(tx, layout, prefix, manifest.records or {})
    tx:set(prefix .. "layout", layout)
    if is_unfinished(layout) then tx:job_add(name .. "/usher.migrate") end
end

--- Migrates one page of plain keys. The caller saves the layout.
---@param store RecordStore
---@param migrations table<integer, PluginMigration>
---@param is_spent fun(): boolean
---@param observe? fun(key: string, value: any, written: table) Gets each key's writes, which are then not kept.
function M.migrate_keys(store, migrations, is_spent, observe)
    local tx, layout = store.tx, store.layout
    local migrate = (migrations[layout.keys_done + 1] or {}).keys
    local after = layout.after and crypto.from_hex(layout.after)
    local keys = migrate and M.plain_keys(tx, store.name, "", after, PAGE) or {}
    for _, full_key in ipairs(keys) do
        local key, value = full_key:sub(#records.prefix(store.name) + 1), tx:get(full_key)
        layout.after = crypto.hex(key)
        if layout.written <= layout.keys_done then
            layout.written = layout.keys_done + 1
            store:save_layout()
        end
        if migrate and value ~= nil then
            local written = {}
            M.running, replaced.journal = store.name, written
            local done, problem = pcall(migrate, tx, key, value)
            M.running, replaced.journal = nil, nil
            if not done then error(problem, 0) end
            if observe then observe(key, value, written) else replaced.keep(tx, store.name, written) end
        end
        if is_spent() then return end
    end
    if keys[1] then return end
    layout.keys_done, layout.after = layout.keys_done + 1, nil
    layout.keys_pending = layout.keys_done < layout.version or nil
end

---@param store RecordStore
local function rewrite_record(store, kind, id, key)
    local old = store.tx:get(key)
    local version = old._version or 1
    store:write(kind, id, store:read(kind, id), math.max(version, store.version))
    if version >= store.version then return end
    replaced.keep(store.tx, store.name, { [key:sub(#records.prefix(store.name) + 1)] = { old = old } })
end

---@param store RecordStore
local function rewrite_records(store)
    local tx, layout = store.tx, store.layout
    local keys = tx:keys(store.prefix .. "r/", layout.after and store.prefix .. crypto.from_hex(layout.after), PAGE)
    for _, key in ipairs(keys) do
        local kind, id = store:parse(key)
        local done, problem = pcall(rewrite_record, store, kind, id, key)
        if not done then
            -- The ID is personal data if the whole record is.
            local which = layout.kinds[kind].personal == true and "a record" or ("the record '%s'"):format(id)
            error(type(problem) == "string" and ("%s of the kind %s: %s"):format(which, kind, problem) or problem, 0)
        end
        layout.after = crypto.hex(key:sub(#store.prefix + 1))
        if budget.is_spent(tx, "background") then return end
    end
    if keys[1] then return end
    layout.complete, layout.keys_done, layout.after = layout.version, layout.version, nil
    for _, kind in pairs(layout.kinds) do
        for index, state in pairs(kind.indexes) do kind.indexes[index] = state ~= "retired" and "ready" or nil end
    end
end

--- Moves a plugin's keys into its first records during the installation, as far as the budget allows, so that requests
--- need not wait for the job. An error is left for the job to report.
---@param tx Tx
---@param name string
---@param load fun(): table<integer, PluginMigration> Returns the migrations of the new revision, which is not loaded.
function M.head_start(tx, name, load)
    local store = records.open(tx, name)
    if not store then return end
    if store.layout.restoring or not store.layout.keys_pending then return end
    if tx:keys(store.prefix .. "r/", nil, 1)[1] then return end
    local layout, migrations, first = store.layout, load(), store.layout.keys_done
    tx:attempt(function()
        while layout.keys_done == first and not budget.is_spent(tx, "atomic") do
            M.migrate_keys(store, migrations, budget.part(tx, "atomic"))
        end
        store:save_layout()
    end)
    M.running = nil
end

--- Restores data during a rollback, as far as the budget allows. An error is left for the job to report.
---@param tx Tx
---@param name string
function M.restore_some(tx, name)
    local store = assert(records.open(tx, name))
    tx:attempt(function()
        local is_spent = budget.part(tx, "step")
        while store.layout.restoring and not is_spent() do undo.step(store, is_spent) end
        store:save_layout()
    end)
end

--- Runs one bounded step of the migration of an enabled plugin.
---@param tx Tx
---@param name string
---@return boolean done
function M.step(tx, name)
    M.running = nil
    repeat
        local store = records.open(tx, name)
        if not store or not is_unfinished(store.layout) then return true end
        if store.layout.restoring then
            undo.step(store, budget.part(tx, "background"))
        elseif store.layout.keys_pending then
            M.migrate_keys(store, records.migrations[name], budget.part(tx, "background"))
        else
            rewrite_records(store)
        end
        store:save_layout()
    until budget.is_spent(tx, "background")
    return false
end

--- Returns the version that all of the plugin's data has reached, and whether a migration is under way.
---@param tx Tx
---@param name string
---@return integer version, boolean migrating
function M.status(tx, name)
    local store = records.open(tx, name)
    return store and store.layout.complete or 1, store ~= nil and is_unfinished(store.layout)
end

return M
