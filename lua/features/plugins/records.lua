--- The records of plugins: tables that are stored by kind and ID, with indexes, expiry and erasure.
---
--- Records are part of the plugin's data, under the keys that docs/internals/storage-formats.md lists. They are
--- described by the stored layout and not by the plugin's code, so they can be erased after the plugin is removed. An
--- index entry always matches the record as it is stored, which may be in the shape of an earlier version.
local any_next = require("base.codecs").any_next
local budget = require "engine.budget"
local crypto = require "usher.crypto"
local did_you_mean = require "base.did_you_mean"
local hold_records = require "features.plugins.hold_records"
local plugin_keys = require "features.plugins.stored"
local replaced = require "features.plugins.replaced"
local shapes = require "base.shapes"
local shared_values = require "engine.shared_values"

local M = {}

--- The first byte of all keys that Usher keeps in a plugin's data.
M.RESERVED = "\2"

local DATA = plugin_keys.data.prefix
local ID_BYTES_MAX, PAGE, PAGE_MAX = 200, 100, 1000

---@class StoredKind
---@field indexes table<string, "ready"|"building"|"retired"> By their fields, joined with commas.
---@field personal? true|string[]
---@field expires? true
---@field export? { fields: string[], contacts: string[] }
---@field retire? { order?: string, event?: string, code?: true } With `code`, only the running plugin can decide.
---@field retired? true The plugin no longer declares the kind.

---@class RecordLayout
---@field kinds table<string, StoredKind>
---@field version integer The version that the plugin's code reads and writes.
---@field written integer No data has a later version.
---@field complete integer No data has an earlier version.
---@field keys_done integer The last version whose migration of keys has ended.
---@field keys_pending? true Whether a migration of keys is still to run.
---@field after? string The last key that the migration has visited, in hexadecimal.
---@field left_personal? table<string, true|string[]> What was personal in the later version, whose changed records a
--- rollback has left.
---@field restoring? { id: integer, has_keys?: boolean, after?: string } The KeptMigration that a rollback is undoing.

--- The migrations of the enabled plugins, by the plugin's name and the version that they produce.
---@type table<string, table<integer, PluginMigration>>
M.migrations = {}

--- The records of one plugin, during one call.
---@class RecordStore
---@field tx Tx
---@field name string
---@field prefix string
---@field layout RecordLayout
---@field version integer The version in which records are read and written.
---@field is_migrating? fun(): boolean Whether the plugin's migration of keys is the caller.
local Store = {}
Store.__index = Store

---@param name string
---@return string prefix The prefix of all of the plugin's keys.
function M.prefix(name) return DATA .. name .. "/" end

local function new_store(tx, name, layout)
    return layout and setmetatable({ tx = tx, name = name, prefix = M.prefix(name) .. M.RESERVED, layout = layout,
        version = layout.keys_pending and layout.keys_done + 1 or layout.version }, Store)
end

local function layout_key(name) return M.prefix(name) .. M.RESERVED .. "layout" end

--- Returns nil if the plugin has never declared records or a version of its data.
---@param tx Tx
---@param name string
---@return RecordStore?
function M.open(tx, name) return new_store(tx, name, tx:get(layout_key(name))) end

function Store:save_layout() self.tx:set(self.prefix .. "layout", self.layout) end

function Store:reject_busy()
    deny { code = "BUSY", message = ("the plugin %s is still migrating its data"):format(self.name),
        hint = "try again soon; if this lasts, check that the plugin is enabled, and look for an error in `jobs`" }
end

--- Rejects the request while a rollback restores plain keys, which are not restored when they are read.
---@param tx Tx
---@param name string
function M.await_keys(tx, name)
    local layout = shared_values.get(tx, layout_key(name))
    if layout and layout.restoring and layout.restoring.has_keys then new_store(tx, name, layout):reject_busy() end
end

-- ---- Indexes ----

--- Integers keep their order. Other values are hashed, so that no key contains personal data.
local function encode(value, field)
    local integer = math.type(value) and math.tointeger(value)
    if integer then return ("i%016x"):format(integer ~ math.mininteger) end
    if type(value) == "boolean" then return value and "t" or "f" end
    if type(value) == "string" then return "s" .. crypto.hex(crypto.sha256(value):sub(1, 8)) end
    error(("the indexed field '%s' must be a string, an integer or a boolean"):format(field), 0)
end

function Store:index_prefix(kind, index) return self.prefix .. "i/" .. kind .. "/" .. index .. "/" end

--- Returns the key of a record's entry in an index, or nil if the record lacks one of the index's fields.
function Store:index_key(kind, index, id, record)
    if not record then return nil end
    local key = self:index_prefix(kind, index)
    for field in index:gmatch "[^,]+" do
        if record[field] == nil then return nil end
        key = key .. encode(record[field], field)
    end
    return key .. "/" .. id
end

-- ---- Reading and writing ----

function Store:key(kind, id) return self.prefix .. "r/" .. kind .. "/" .. id end

--- Returns a record's key without the plugin's prefix.
---@param kind string
---@param id string
---@return string
function M.short_key(kind, id) return M.RESERVED .. "r/" .. kind .. "/" .. id end
local short_key = M.short_key

--- Returns the kind and ID of the record under `key`, or nil if the key is not that of a record.
function Store:parse(key) return key:match("^r/([^/]+)/(.+)$", #self.prefix + 1) end

--- Converts a record from `stored_version` to self.version.
function Store:migrated(kind, record, stored_version)
    for version = stored_version + 1, self.version do
        local migrations = M.migrations[self.name] or self:reject_busy()
        local migrate = ((migrations[version] or {}).records or {})[kind]
        if migrate then record = migrate(record) end
    end
    return record
end

--- Returns a record in the shape of self.version, or nil.
function Store:read(kind, id)
    local record = self.tx:get(self:key(kind, id))
    if record and self.layout.restoring then
        local is_unchanged, old = replaced.get(self.tx, self.name, self.layout.restoring.id, short_key(kind, id))
        if is_unchanged then record = old end
    end
    if not record then return nil end
    local stored_version = record._version or 1
    record.id, record._version = id, nil
    if stored_version >= self.version then return record end
    local entries = {}
    for index, state in pairs(self.layout.kinds[kind].indexes) do
        if state == "ready" then entries[index] = self:index_key(kind, index, id, record) or false end
    end
    record = self:migrated(kind, record, stored_version)
    for index, key in pairs(entries) do
        if (self:index_key(kind, index, id, record) or false) ~= key then
            error(("the migration of the plugin %s changes '%s' of a %s, which an index has; give the field a new name")
                :format(self.name, index, kind), 0)
        end
    end
    record.id = id
    return record
end

--- Stores a record with its index entries, or deletes it if `record` is nil. A migration and its undoing give the
--- record's `version`, and see to the replaced value themselves.
function Store:write(kind, id, record, version)
    local old = self.tx:get(self:key(kind, id))
    if not old and not record then return end
    if not version then self:keep_replaced(short_key(kind, id), old) end
    hold_records.account(self, kind, id, old, record,
        function() self:replace(kind, id, old, record, version or self.version) end)
end

function Store:keep_replaced(key, old)
    local old_version = old and (old._version or 1) or self.version
    if self.is_migrating and self.is_migrating() then
        replaced.note(self.tx, self.name, key)
    elseif old_version < self.version then
        replaced.keep_overwritten(self.tx, self.name, key, old)
    elseif self.layout.restoring and replaced.get(self.tx, self.name, self.layout.restoring.id, key) then
        replaced.drop(self.tx, self.name, self.layout.restoring.id, key) -- The writer has read the restored record.
    end
end

--- Deletes the values that a record had before any migration.
function Store:erase_replaced(kind, id) replaced.erase(self.tx, self.name, short_key(kind, id)) end

function Store:replace(kind, id, old, record, version)
    local tx, key = self.tx, self:key(kind, id)
    for index, state in pairs(self.layout.kinds[kind].indexes) do
        -- An old record may not fit an index that was declared later, and then has no entry.
        local fits, before = pcall(self.index_key, self, kind, index, id, old)
        local after = state ~= "retired" and self:index_key(kind, index, id, record) or nil
        if fits and before and before ~= after and tx:get(before) then tx:set(before, nil) end
        if after and not tx:get(after) then tx:set(after, true) end
    end
    local stored = record and {}
    for field, value in any_next, record or {} do stored[field] = value end
    if stored then stored.id, stored._version = nil, version end
    tx:set(key, stored)
    if record and version == self.version and self.layout.written < version then
        self.layout.written = self.version
        self:save_layout()
    end
end

function Store:is_live(kind, record)
    return record ~= nil
        and not (self.layout.kinds[kind].expires and record.expires_at and record.expires_at <= self.tx.now)
end

--- Returns the prefix of the keys in the index that starts with the fields of `where` and continues with `by`.
function Store:search_prefix(kind, where, by)
    local count, names = 0, {}
    for _ in pairs(where) do count = count + 1 end
    if count == 0 and not by then return self:key(kind, "") end
    local only = count == 1 and not by and next(where)
    if only and self.layout.kinds[kind].indexes[only] == "ready" and not only:find(",", 1, true) then
        return self:index_prefix(kind, only) .. encode(where[only], only)
    end
    for index, state in pairs(self.layout.kinds[kind].indexes) do
        if state ~= "retired" then names[#names + 1] = index end
    end
    -- The shortest index that fits has the most records, because a record needs all fields of an index.
    table.sort(names, function(a, b) return #a < #b or #a == #b and a < b end)
    for _, index in ipairs(names) do
        local prefix, matched, following = self:index_prefix(kind, index), 0, nil
        for field in index:gmatch "[^,]+" do
            if matched == count or where[field] == nil then
                following = field
                break
            end
            prefix, matched = prefix .. encode(where[field], field), matched + 1
        end
        if matched == count and (not by or by == following) then
            if self.layout.kinds[kind].indexes[index] ~= "ready" then self:reject_busy() end
            return prefix
        end
    end
    error(("no index of '%s' fits this search; it has: %s"):format(kind, table.concat(names, "; ")), 0)
end

--- Implements `find` of RecordSet.
---@param kind string
---@param where table
---@param options RecordSearch
---@param with_expired? boolean
---@return table[] records, string? after
function Store:find(kind, where, options, with_expired)
    local limit, by = options.limit or PAGE, options.by
    if math.type(limit) ~= "integer" or limit < 1 or limit > PAGE_MAX then
        error(("limit must be an integer from 1 to %d"):format(PAGE_MAX), 0)
    elseif (options.from or options.to) and not by then
        error("`from` and `to` need `by`, the field that they limit", 0)
    end
    local prefix, found = self:search_prefix(kind, where, by), json.list {}
    local is_index = by or next(where)
    local cursor = options.after and (crypto.from_hex(options.after) or error("`after` is not a cursor", 0))
    local start = cursor and prefix .. cursor or options.from and prefix .. encode(options.from, by)
    local last = options.to and encode(options.to, by)
    repeat
        local wanted = limit - #found
        local keys = self.tx:keys(prefix, start, wanted)
        for _, key in ipairs(keys) do
            if last and key:sub(#prefix + 1, #prefix + #last) > last then return found end
            local record = self:read(kind, is_index and key:match("/(.*)", #prefix + 1) or key:sub(#prefix + 1))
            local matches = record ~= nil and (with_expired or self:is_live(kind, record))
            for field, value in pairs(where) do matches = matches and (record or {})[field] == value end
            if matches then found[#found + 1] = record end
            start = key
        end
        if #keys < wanted then return found, nil end
    until #found == limit
    return found, self.tx:keys(prefix, start, 1)[1] and crypto.hex(start:sub(#prefix + 1)) or nil
end

-- ---- The interface for plugins ----

local SEARCH_KEYS = { by = true, from = true, to = true, after = true, limit = true }

--- Adds `each` and `after` to a table that has the method `find`.
function M.add_each(set)
    function set.after(_, id) return set:each({}, { after = crypto.hex(id) }) end
    function set.each(_, where, options)
        local search, page, at = {}, nil, 0
        for key, value in pairs(options or {}) do search[key] = value end
        return function()
            if not page or at == #page and search.after then
                at, page, search.after = 0, set:find(where, search)
            end
            at = math.min(at + 1, #page + 1)
            return page[at]
        end
    end
    return set
end

--- Returns the RecordSet of a kind. Its methods raise an error for a mistake of the caller. Looking for any string is
--- no mistake, because it may come from a request.
---@param tx Tx
---@param name string The plugin's name.
---@param kind string
---@param is_migrating? fun(): boolean Whether the plugin's migration of keys is the caller.
---@return RecordSet
function M.set(tx, name, kind, is_migrating)
    local stored_at, latest = layout_key(name), nil
    local function open(id, is_new)
        local layout = shared_values.get(tx, stored_at)
        local store = latest and latest.layout == layout and latest or new_store(tx, name, layout)
        latest = store
        if store then store.is_migrating = is_migrating end
        local kinds = store and store.layout.kinds or {}
        if not store or not kinds[kind] or kinds[kind].retired then
            local known = {}
            for other, stored in pairs(kinds) do known[other] = not stored.retired end
            error(("the plugin declares no records of the kind '%s'%s"):format(kind, did_you_mean.hint(kind, known)), 3)
        elseif id ~= true and (type(id) ~= "string" or is_new and (id == "" or #id > ID_BYTES_MAX)) then
            error(("a record's ID must be a string of 1 to %d bytes"):format(ID_BYTES_MAX), 3)
        end
        if store.layout.keys_pending and not (is_migrating and is_migrating()) then store:reject_busy() end
        if store.layout.restoring and store.layout.restoring.has_keys then store:reject_busy() end
        return store
    end
    local function id_of(id) return math.type(id) == "integer" and tostring(id) or id end
    local set = {}
    function set.get(_, id)
        id = id_of(id)
        local store = open(id)
        local record = store:read(kind, id)
        return store:is_live(kind, record) and record or nil
    end
    function set.put(_, id, record)
        if type(record) ~= "table" or record[1] ~= nil then error("a record must be a table with named fields", 2) end
        id = id_of(id)
        local opened = open(id, true)
        -- The first write of a version changes the layout, so it needs one that is not shared.
        if opened.layout.written < opened.version then
            opened = assert(M.open(tx, name))
            opened.is_migrating = is_migrating
        end
        opened:write(kind, id, record)
    end
    function set.delete(_, id)
        id = id_of(id)
        open(id):write(kind, id, nil)
    end
    function set.find(_, where, options)
        local problem = options and shapes.unknown_key(options, SEARCH_KEYS)
        if problem then error("find: " .. problem, 2) end
        return open(true):find(kind, where or {}, options or {})
    end
    return M.add_each(set)
end

-- ---- Expiry and erasure ----

--- Deletes a plugin's expired records, as far as a share of the budget allows.
---@param tx Tx
---@param name string
function M.delete_expired(tx, name)
    local store = M.open(tx, name)
    for kind, stored in pairs(store and not store.layout.keys_pending and store.layout.kinds or {}) do
        ---@cast store -nil
        while stored.expires and stored.indexes.expires_at == "ready" and not budget.is_spent(tx, "side") do
            local expired = store:find(kind, {}, { by = "expires_at", to = tx.now }, true)
            for _, record in ipairs(expired) do store:write(kind, record.id, nil) end
            if #expired < PAGE then break end
        end
    end
end

--- Deletes a record, or its personal fields, as its kind declares. `replacement` becomes its `customer`.
function Store:erase(kind, record, replacement)
    local personal = self.layout.kinds[kind].personal
    local id, left = record.id, (self.layout.left_personal or {})[kind]
    if left == true and ((self.tx:get(self:key(kind, id)) or {})._version or 1) > self.version then personal = true end
    for _, field in ipairs(left ~= true and left or {}) do record[field] = nil end
    for _, field in ipairs(type(personal) == "table" and personal or {}) do record[field] = nil end
    record.customer = record.customer and replacement
    self:write(kind, id, personal ~= true and record or nil)
    self:erase_replaced(kind, id)
end

--- Erases a customer in the records of all plugins, including disabled and removed ones.
---@param tx Tx
---@param customer string
---@param replacement string
---@return boolean found
function M.forget(tx, customer, replacement)
    local found, key = false, tx:keys(DATA, nil, 1)[1]
    while key do
        local name = key:match("^[^/]*", #DATA + 1)
        local store = M.open(tx, name)
        for kind, stored in pairs(store and store.layout.kinds or {}) do
            ---@cast store -nil
            if stored.personal and store.layout.keys_pending then store:reject_busy() end
            local more = stored.personal and customer ~= replacement
            while more do
                local page = store:find(kind, { customer = customer }, {}, true)
                for _, record in ipairs(page) do store:erase(kind, record, replacement) end
                found, more = found or page[1] ~= nil, #page == PAGE
            end
        end
        key = tx:keys(DATA, DATA .. name .. "0", 1)[1] -- "0" follows "/", so this skips the plugin's other keys.
    end
    return replaced.forget(tx, customer) or found
end

-- ---- Data about an order ----

--- Returns the keys of a kind's records that have an order's ID, or that an index finds by it. Some may be unused.
function Store:keys_about_order(kind, id)
    local stored, keys = self.layout.kinds[kind], { self:key(kind, id) }
    for index, state in pairs(stored.indexes) do
        local field = index:match "^[^,]*"
        if state ~= "retired" and (field == "order" or field == (stored.retire or {}).order) then
            local prefix = self:index_prefix(kind, index) .. encode(id, field)
            for _, key in ipairs(self.tx:keys(prefix, nil, PAGE_MAX)) do
                keys[#keys + 1] = self:key(kind, key:match("/(.*)", #prefix + 1))
            end
        end
    end
    return keys
end

--- Appends the keys and values that plugins, including disabled and removed ones, have stored about an order. The
--- values are as they are stored, so no migration needs to run.
---@param tx Tx
---@param id string
---@param found any[]
function M.add_about_order(tx, id, found)
    local keys, values, first = {}, {}, tx:keys(DATA, nil, 1)[1]
    local function add(key)
        local value = values[key] == nil and tx:get(key) or nil
        if value ~= nil then keys[#keys + 1], values[key] = key, value end
    end
    while first do
        local name = first:match("^[^/]*", #DATA + 1)
        local store = new_store(tx, name, shared_values.get(tx, layout_key(name)))
        add(M.prefix(name) .. id)
        for kind in pairs(store and store.layout.kinds or {}) do
            ---@cast store -nil
            for _, key in ipairs(store:keys_about_order(kind, id)) do add(key) end
        end
        first = tx:keys(DATA, DATA .. name .. "0", 1)[1]
    end
    table.sort(keys)
    for _, key in ipairs(keys) do found[#found + 1] = { key, values[key] } end
end

--- If Usher keeps `key` in a plugin's data, returns that plugin's store, and the kind and ID if it is a record's key.
---@param tx Tx
---@param key string
---@return RecordStore? store, string? kind, string? id
function M.owner(tx, key)
    local name = key:match("^" .. DATA:gsub("%-", "%%-") .. "([^/]+)/" .. M.RESERVED)
    local store = name and M.open(tx, name)
    if store then return store, store:parse(key) end
end

return M
