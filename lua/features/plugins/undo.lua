--- Undoes a plugin's migration with the values that replaced.lua has kept.
---
--- Like a migration, this takes effect at once: a record is restored when it is read, and the plugin's job restores
--- the rest in short transactions. A value that has changed since stays as it is. Such a record keeps its later
--- `_version`, so that a corrected migration does not convert it a second time.
local crypto = require "usher.crypto"
local records = require "features.plugins.records"
local replaced = require "features.plugins.replaced"

local M = {}

local PAGE, LISTED_MAX, LISTED_BYTES_MAX = 100, 100, 256 * 1024
local LIST_USED_MAX = 15

local function shown(value)
    if type(value) == "table" then value._version = nil end
    return value
end

--- Returns a page of the values that have changed since a migration, and the cursor of the next page, if any.
---@param store RecordStore
---@param migration KeptMigration
---@param cursor? string
---@return table[] changes, string? after
function M.changes(store, migration, cursor)
    local tx, name, found, bytes = store.tx, store.name, json.list {}, 0
    local prefix = records.prefix(name)
    local phase, hex = (cursor or "k"):match "^([kr])(%x*)$"
    local after = phase and hex ~= "" and crypto.from_hex(hex) or nil
    if not phase or hex ~= "" and not after then deny { code = "BADARG", message = "--after is not a cursor" } end
    local function list(key, old)
        local kind, id = key:match "^\2r/([^/]+)/(.+)$"
        local now = tx:get(prefix .. key)
        id = id or key
        found[#found + 1] = { kind = kind, id = utf8.len(id) and id or crypto.hex(id), before = shown(old),
            now = shown(now) }
        bytes = bytes + #json.encode(found[#found])
    end
    while true do -- First come the keys that the migration has written, and then the records that it has not.
        local keys = phase == "k" and replaced.keys(tx, name, migration.id, after)
            or tx:keys(store.prefix .. "r/", after and prefix .. after, PAGE)
        for _, key in ipairs(keys) do
            after = phase == "k" and key or key:sub(#prefix + 1)
            if phase == "k" then
                local is_unchanged, old = replaced.get(tx, name, migration.id, key)
                if not is_unchanged then list(key, old) end
            elseif not replaced.has(tx, name, migration.id, after) and (tx:get(key)._version or 1) > migration.from then
                list(after, nil)
            end
            if #found >= LISTED_MAX or bytes >= LISTED_BYTES_MAX or tx:used() >= LIST_USED_MAX then
                return found, phase .. crypto.hex(after)
            end
        end
        if not keys[1] and phase == "r" then return found end
        if not keys[1] then phase, after = "r", nil end
    end
end

--- Starts to undo the plugin's migration if its data is too new for `version`, and returns whether it did. Rejects the
--- request if the user has to confirm it first.
---@param tx Tx
---@param name string
---@param version integer The `data_version` of the revision that is about to be activated.
---@param is_confirmed? boolean
---@return boolean
function M.begin(tx, name, version, is_confirmed)
    local store, migration = records.open(tx, name), replaced.current(tx, name)
    if not (store and migration) or migration.from ~= version then return false end
    local layout = store.layout
    if layout.restoring then store:reject_busy() end
    if math.max(layout.written, layout.complete) <= version then return false end
    if not is_confirmed then
        local changes, more = M.changes(store, migration)
        if changes[1] or more then
            deny { code = "DENIED", message = ("some data of the plugin %s %s changed since its migration, and would "
                .. "not be restored"):format(name, changes[1] and "has" or "may have"),
                hint = ("`plugin-changes %s` lists it; add --yes to restore the rest"):format(name) }
        end
    end
    for _, field in ipairs { "written", "complete", "keys_done", "keys_pending", "after" } do
        layout[field] = migration.progress[field]
    end
    layout.left_personal = layout.left_personal or {}
    for kind, stored in pairs(layout.kinds) do
        local earlier = layout.left_personal[kind] or {}
        if earlier == true or stored.personal == true then
            layout.left_personal[kind] = true
        elseif stored.personal then
            local fields = stored.personal --[[@as string[] ]]
            layout.left_personal[kind] = table.move(fields, 1, #fields, #earlier + 1, earlier)
        end
    end
    layout.version, layout.restoring = version, { id = migration.id, has_keys = migration.has_keys }
    store:save_layout()
    return true
end

--- Restores one page of values. The caller saves the layout.
---@param store RecordStore
---@param used_max integer The percentage of the budget at which to stop.
function M.step(store, used_max)
    local tx, name, restoring = store.tx, store.name, assert(store.layout.restoring)
    local keys = replaced.keys(tx, name, restoring.id, restoring.after and crypto.from_hex(restoring.after))
    for _, key in ipairs(keys) do
        local is_unchanged, old = replaced.get(tx, name, restoring.id, key)
        if is_unchanged then
            local kind, id = key:match "^\2r/([^/]+)/(.+)$"
            if kind then
                store:write(kind, id, old, old and old._version or 1)
            elseif old ~= nil or tx:get(records.prefix(name) .. key) ~= nil then
                tx:set(records.prefix(name) .. key, old)
            end
            replaced.drop(tx, name, restoring.id, key)
        end
        restoring.after = crypto.hex(key)
        if tx:used() >= used_max then return end
    end
    if not keys[1] then store.layout.restoring = nil end
end

return M
