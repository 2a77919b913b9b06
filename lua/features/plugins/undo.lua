--- Undoes a plugin's migration with the values that replaced.lua has kept.
---
--- Like a migration, this takes effect at once: a record is restored when it is read, and the plugin's job restores
--- the rest in short transactions. A value that has changed since stays as it is. Such a record keeps its later
--- `_version`, so that a corrected migration does not convert it a second time.
local budget = require "engine.budget"
local crypto = require "usher.crypto"
local records = require "features.plugins.records"
local replaced = require "features.plugins.replaced"

local M = {}

local PAGE, LISTED_MAX, LISTED_BYTES_MAX = 100, 100, 256 * 1024

local function shown(value)
    if type(value) == "table" then value._version = nil end
    return value
end

--- Returns whether `key` is a record in the later shape that `migration` has not written.
local function is_new_record(store, migration, key)
    local record = key:find "^\2r/" and store.tx:get(records.prefix(store.name) .. key)
    return record and (record._version or 1) > migration.from
        and not replaced.has(store.tx, store.name, migration.id, key)
end

--- Returns a page of the values that have changed since a migration, and the cursor of the next page, if any.
---@param store RecordStore
---@param migration KeptMigration
---@param undone KeptMigration[] Other migrations. The values that their rollbacks have left are listed too.
---@param cursor? string
---@return table[] changes, string? after
function M.changes(store, migration, undone, cursor)
    local tx, name, found, bytes = store.tx, store.name, json.list {}, 0
    local prefix, sources = records.prefix(name), { migration, table.unpack(undone) }
    local number, hex = (cursor or "1-"):match "^([1-9]%d?%d?)%-(%x*)$"
    local after = number and hex ~= "" and crypto.from_hex(hex) or nil
    if not number or hex ~= "" and not after then deny { code = "BADARG", message = "--after is not a cursor" } end
    local function list(key, old, is_repaired, is_left)
        local kind, id = key:match "^\2r/([^/]+)/(.+)$"
        id = id or key
        found[#found + 1] = { kind = kind, id = utf8.len(id) and id or crypto.hex(id), before = shown(old),
            now = shown(tx:get(prefix .. key)), repaired = is_repaired, left = is_left or nil }
        bytes = bytes + #json.encode(found[#found])
    end
    local function visit_written(source, key)
        local is_unchanged, old, is_repaired = replaced.get(tx, name, source.id, key)
        if not is_unchanged and not is_new_record(store, migration, key) then
            list(key, old, is_repaired, source ~= migration)
        end
    end
    local function visit_record(key)
        if not is_new_record(store, migration, key) then return end
        for _, source in ipairs(undone) do
            local _, old, is_repaired = replaced.get(tx, name, source.id, key)
            if old ~= nil then return list(key, old, is_repaired) end
        end
        list(key)
    end
    -- First come the keys that each migration has written, and then all records.
    for phase = math.tointeger(number), #sources + 1 do
        local source = sources[phase]
        repeat
            local keys = source and replaced.keys(tx, name, source.id, after)
                or tx:keys(store.prefix .. "r/", after and prefix .. after, PAGE)
            for _, key in ipairs(keys) do
                after = source and key or key:sub(#prefix + 1)
                if source then visit_written(source, after) else visit_record(after) end
                if #found >= LISTED_MAX or bytes >= LISTED_BYTES_MAX or budget.is_spent(tx, "side") then
                    return found, ("%d-%s"):format(phase, crypto.hex(after))
                end
            end
        until not keys[1]
        after = nil
    end
    return found
end

local function repair_advice(name)
    return ("`plugin-changes %s` shows the earlier values, and `plugin-set` repairs them"):format(name)
end

--- Returns a warning for an installation if a rollback has left data that no admin has repaired.
---@param tx Tx
---@param name string
---@return string?
function M.warning_about_left(tx, name)
    for _, migration in ipairs(replaced.undone(tx, name)) do
        for _, key in ipairs(replaced.keys(tx, name, migration.id)) do
            local is_unchanged, _, is_repaired = replaced.get(tx, name, migration.id, key)
            if not (is_unchanged or is_repaired) then
                return "a rollback has left data that had changed after a migration, and a corrected migration does "
                    .. "not repair it: " .. repair_advice(name)
            end
        end
    end
end

--- Starts to undo the plugin's migration if its data is too new for `version`, and returns whether it did. Rejects the
--- request if the user has to confirm it first.
---@param tx Tx
---@param name string
---@param version integer The `data_version` of the revision that is about to be activated.
---@param is_confirmed? boolean
---@return boolean restores, string? warning
function M.begin(tx, name, version, is_confirmed)
    local store, migration = records.open(tx, name), replaced.current(tx, name)
    if not (store and migration) or migration.from ~= version then return false end
    local layout = store.layout
    if layout.restoring then store:reject_busy() end
    if math.max(layout.written, layout.complete) <= version then return false end
    local changes, more = M.changes(store, migration, {})
    if not is_confirmed and (changes[1] or more) then
        deny { code = "DENIED", message = ("some data of the plugin %s %s changed since its migration, and would "
            .. "not be restored"):format(name, changes[1] and "has" or "may have"),
            hint = ("`plugin-changes %s` lists it; add --yes to restore the rest"):format(name) }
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
    return true, changes[1] and "some data stays in its new shape, so purchases and other requests that read it may "
        .. "fail: " .. repair_advice(name)
end

--- Restores one page of values. The caller saves the layout.
---@param store RecordStore
---@param is_spent fun(): boolean
function M.step(store, is_spent)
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
        if is_spent() then return end
    end
    if not keys[1] then store.layout.restoring = nil end
end

return M
