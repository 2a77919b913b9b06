--- Keeps the values that a plugin's migration replaces, so that a rollback can restore them. They are outside the
--- plugin's data, and so outside its quota. docs/internals/storage-formats.md lists the keys.
---
--- A value counts as unchanged while it has the hash that the migration left. Here, `key` is always a key of the
--- plugin's data without the prefix that they share.
local any_next = require("base.codecs").any_next
local budget = require "engine.budget"
local crypto = require "usher.crypto"
local stored = require "features.plugins.stored"

local M = {}

M.KEEP_DAYS = 7

local PREFIX, DATA = stored.replaced.prefix, stored.data.prefix
local DAY_MS, PAGE, CUSTOMER_BYTES_MAX = 86400000, 100, 128

--- One change of `data_version`.
---@class KeptMigration
---@field id integer
---@field from integer
---@field to integer
---@field expires_at integer
---@field progress table The members of the RecordLayout that said how far earlier migrations had come.
---@field has_keys? boolean Whether it migrates plain keys.
---@field undone? true

--- While a migration of keys runs, the value that each key had before its first write. See M.note.
---@type table<string, { old: any }>?
M.journal = nil

---@param name string
---@return string prefix The prefix of everything that is kept for the plugin.
function M.prefix(name) return PREFIX .. name .. "/" end

local function key_of(name, part, id, key) return ("%s%s/%s/%d/"):format(PREFIX, name, part, id) .. key end

local function hash(text) return crypto.hex(crypto.sha256(text):sub(1, 12)) end

local function hash_of(value) return value ~= nil and hash(json.encode(value)) or "" end

local function name_prefix(name, customer_hash) return ("%s%s/name/%s/"):format(PREFIX, name, customer_hash) end

---@return KeptMigration[] migrations The oldest comes first.
local function migrations_of(tx, name) return tx:get(M.prefix(name) .. "state") or {} end

local function save(tx, name, migrations) tx:set(M.prefix(name) .. "state", migrations[1] and migrations or nil) end

--- Returns the migration that a rollback would undo.
---@param tx Tx
---@param name string
---@return KeptMigration?
function M.current(tx, name)
    local migrations = migrations_of(tx, name)
    for i = #migrations, 1, -1 do
        if not migrations[i].undone then return migrations[i].expires_at > tx.now and migrations[i] or nil end
    end
end

--- Returns the undone migrations that have not expired, oldest first. They keep what their rollback has not restored.
---@param tx Tx
---@param name string
---@return KeptMigration[]
function M.undone(tx, name)
    local list = {}
    for _, migration in ipairs(migrations_of(tx, name)) do
        if migration.undone and migration.expires_at > tx.now then list[#list + 1] = migration end
    end
    return list
end

--- Starts to keep what a migration replaces.
---@param tx Tx
---@param name string
---@param migration table A KeptMigration without `id` and `expires_at`.
function M.start(tx, name, migration)
    local migrations = migrations_of(tx, name)
    migration.id = migrations[1] and migrations[#migrations].id + 1 or 1
    migration.expires_at = tx.now + M.KEEP_DAYS * DAY_MS
    migrations[#migrations + 1] = migration
    save(tx, name, migrations)
end

--- Marks the migrations beyond `version` as undone.
---@param tx Tx
---@param name string
---@param version integer
function M.close(tx, name, version)
    local migrations = migrations_of(tx, name)
    for _, migration in ipairs(migrations) do migration.undone = migration.undone or migration.to > version or nil end
    if migrations[1] then save(tx, name, migrations) end
end

--- Adds what may be a customer's ID in a key and its value to the set `names`. With `takes_all`, that is every short
--- string, because the customer's orders may just have been erased.
local function add_names(tx, names, key, value, takes_all)
    local is_record = key:find "^\2r/" -- In other values, the name of a field is often a customer.
    local function visit(member, field)
        if type(member) == "table" then
            for inner_field, inner in any_next, member do
                visit(inner, inner_field)
                if not is_record then visit(inner_field) end
            end
        elseif type(member) == "string" and member ~= "" and #member <= CUSTOMER_BYTES_MAX then
            local is_valid, orders = pcall(tx.orders, tx, { customer = member, limit = 1 })
            if takes_all or field == "customer" or is_valid and orders[1] then names[hash(member)] = true end
        end
    end
    local id = key:match "^\2r/[^/]+/(.*)" or key
    -- The first of several words is usually the same in many keys.
    for word in id:gsub("^[^/: ]+[/: ]", ""):gmatch "[^/: ]+" do names[hash(word)] = true end
    visit { id, id:match "^[^/: ]+", value }
end

local function add(tx, name, id, key, old, new_hash, names)
    local list = json.list {}
    for customer_hash in pairs(names) do
        list[#list + 1] = customer_hash
        tx:set(name_prefix(name, customer_hash) .. id .. "/" .. key, true)
    end
    if old ~= nil then tx:set(key_of(name, "copy", id, key), old) end
    tx:set(key_of(name, "mark", id, key), { hash = new_hash, names = list })
end

--- Keeps the earlier values of the keys that one call of a migration has just written. They may all be about the same
--- person, so an erasure that concerns one of them deletes all.
---@param tx Tx
---@param name string
---@param written table<string, { old: any }>
function M.keep(tx, name, written)
    local migration, names, hashes = M.current(tx, name), {}, {}
    if not migration then return end
    for key, write in pairs(written) do
        local new = tx:get(DATA .. name .. "/" .. key)
        hashes[key] = hash_of(new)
        add_names(tx, names, key, write.old == nil and new or write.old)
    end
    for key, write in pairs(written) do
        local mark_key = key_of(name, "mark", migration.id, key)
        local mark = tx:get(mark_key)
        if not mark then
            add(tx, name, migration.id, key, write.old, hashes[key], names)
        elseif mark.hash == hash_of(write.old) then
            mark.hash = hashes[key]
            tx:set(mark_key, mark)
        end
    end
end

--- Keeps a record that the plugin changes or deletes before the migration has reached it. It counts as changed.
---@param tx Tx
---@param name string
---@param key string
---@param old table
function M.keep_overwritten(tx, name, key, old)
    local migration, names = M.current(tx, name), {}
    if not migration or M.has(tx, name, migration.id, key) then return end
    add_names(tx, names, key, old, true)
    add(tx, name, migration.id, key, old, hash_of(old), names)
end

--- Must be called before each write that a migration of keys can cause.
---@param tx Tx
---@param name string
---@param key string
function M.note(tx, name, key)
    if M.journal and not M.journal[key] then M.journal[key] = { old = tx:get(DATA .. name .. "/" .. key) } end
end

--- Returns whether a migration has written `key`.
---@param tx Tx
---@param name string
---@param id integer
---@param key string
---@return boolean
function M.has(tx, name, id, key) return tx:get(key_of(name, "mark", id, key)) ~= nil end

--- Returns nil if the migration has not written `key`. Otherwise returns whether the key still has the migration's
--- result, the value that it had before, and whether an admin has repaired it.
---@param tx Tx
---@param name string
---@param id integer
---@param key string
---@return boolean? is_unchanged, any old, true? is_repaired
function M.get(tx, name, id, key)
    local mark = tx:get(key_of(name, "mark", id, key))
    if not mark then return nil end
    return mark.hash == hash_of(tx:get(DATA .. name .. "/" .. key)), tx:get(key_of(name, "copy", id, key)),
        mark.repaired
end

--- Notes that an admin has set a key that a rollback has left. Its earlier value stays.
---@param tx Tx
---@param name string
---@param key string
function M.note_repair(tx, name, key)
    for _, migration in ipairs(M.undone(tx, name)) do
        local mark_key = key_of(name, "mark", migration.id, key)
        local mark = tx:get(mark_key)
        if mark then
            mark.repaired = true
            tx:set(mark_key, mark)
        end
    end
end

--- Returns one page of the keys that a migration has written.
---@param tx Tx
---@param name string
---@param id integer
---@param after? string
---@return string[]
function M.keys(tx, name, id, after)
    local prefix = key_of(name, "mark", id, "")
    local keys = tx:keys(prefix, after and prefix .. after, PAGE)
    for i, key in ipairs(keys) do keys[i] = key:sub(#prefix + 1) end
    return keys
end

--- Deletes what one migration has kept of a key.
---@param tx Tx
---@param name string
---@param id integer
---@param key string
function M.drop(tx, name, id, key)
    local mark, copy_key = tx:get(key_of(name, "mark", id, key)), key_of(name, "copy", id, key)
    if not mark then return end
    for _, customer_hash in ipairs(mark.names) do tx:set(name_prefix(name, customer_hash) .. id .. "/" .. key, nil) end
    if tx:get(copy_key) ~= nil then tx:set(copy_key, nil) end
    tx:set(key_of(name, "mark", id, key), nil)
end

--- Deletes every earlier value of a key.
---@param tx Tx
---@param name string
---@param key string
function M.erase(tx, name, key)
    for _, migration in ipairs(migrations_of(tx, name)) do M.drop(tx, name, migration.id, key) end
end

--- If `stored_key` is one of this module's, returns the plugin's name, and the key that it is about, if any.
---@param stored_key string
---@return string? name, string? key
function M.parse(stored_key)
    if stored_key:sub(1, #PREFIX) ~= PREFIX then return nil end
    local name, part, rest = stored_key:match("^([^/]+)/(%l+)/?(.*)$", #PREFIX + 1)
    return name, rest:match(part == "name" and "^%x+/%d+/(.+)$" or "^%d+/(.+)$")
end

--- Iterates over the names of the plugins for which something is kept.
local function each_plugin(tx)
    return function(_, name)
        local key = tx:keys(PREFIX, name and PREFIX .. name .. "0", 1)[1] -- "0" follows "/".
        return key and key:match("^[^/]*", #PREFIX + 1)
    end
end

--- Deletes the kept values that name a customer. Returns whether there were any.
---@param tx Tx
---@param customer string
---@return boolean
function M.forget(tx, customer)
    local found = false
    for name in each_plugin(tx) do
        local prefix, after = name_prefix(name, hash(customer)), nil
        repeat
            local keys = tx:keys(prefix, after, PAGE)
            for _, key in ipairs(keys) do M.erase(tx, name, key:match("^%d+/(.+)$", #prefix + 1)) end
            found, after = found or keys[1] ~= nil, keys[PAGE]
        until not after
    end
    return found
end

--- Deletes expired values, as far as a share of the budget allows.
---@param tx Tx
---@param is_restoring fun(name: string): any Whether a rollback still needs the plugin's values.
function M.delete_expired(tx, is_restoring)
    for name in each_plugin(tx) do
        local migrations = migrations_of(tx, name)
        while migrations[1] and migrations[1].expires_at <= tx.now and not is_restoring(name) do
            local keys = M.keys(tx, name, migrations[1].id)
            for _, key in ipairs(keys) do M.drop(tx, name, migrations[1].id, key) end
            if not keys[1] then
                table.remove(migrations, 1)
                save(tx, name, migrations)
            end
            if budget.is_spent(tx, "side") then return end
        end
    end
end

return M
