--- The commands that implement ctx:get, ctx:set, ctx:keys and ctx:records. Plugin code that runs outside a transaction
--- uses them to access the plugin's part of the key-value store.
local failed_hooks = require "features.plugins.failed_hooks"
local migration = require "features.plugins.migration"
local records = require "features.plugins.records"
local replaced = require "features.plugins.replaced"
local runner = require "features.plugins.runner"
local stored = require "features.plugins.stored"
local undo = require "features.plugins.undo"

local KEY_BYTES_MAX, KEYS_MAX = 400, 1000

--- Returns the prefix of a plugin's keys. Rejects the request unless the user is an admin or that plugin itself.
local function prefix_of(tx, plugin)
    if tx.user.access ~= "admin" and tx.user.name ~= "plugin:" .. plugin then
        deny { code = "NOPERM", message = "a plugin can reach only its own keys" }
    end
    if plugin:find "/" then deny { code = "BADARG", message = "a plugin's name cannot contain a slash" } end
    return records.prefix(plugin)
end

--- Returns `key`, or rejects the request if the key is too short or too long. `shortest` is the minimum length in
--- bytes. It is normally 1, but is 0 for a search prefix or a cursor.
local function checked_key(key, shortest)
    if #key < shortest or #key > KEY_BYTES_MAX then
        deny { code = "BADARG", message = ("a key must have 1 to %d bytes"):format(KEY_BYTES_MAX) }
    end
    return key
end

--- Returns the value of one of a plugin's own keys.
local function get(tx, req)
    records.await_keys(tx, req.plugin)
    return { key = req.key, value = tx:get(prefix_of(tx, req.plugin) .. req.key) }
end

--- Calls a method of a plugin's records of one kind. A mistake in the arguments rejects the request.
local function on_records(tx, req, method, ...)
    prefix_of(tx, req.plugin)
    local set = records.set(tx, req.plugin, req.kind)
    local done, result, after = pcall(set[method], set, ...)
    if done then return result, after end
    if type(result) == "string" then deny { code = "BADARG", message = result } end
    error(result, 0)
end

local function list_records(tx, req)
    if req.id then return { records = json.list { (on_records(tx, req, "get", req.id)) } } end
    local found, after = on_records(tx, req, "find", req.where and json.decode(req.where),
        { by = req.by, from = req.from, to = req.to, after = req.after, limit = req.limit })
    return { records = found, after = after }
end

local function list_changes(tx, req)
    prefix_of(tx, req.plugin)
    local store = records.open(tx, req.plugin)
    local undone = replaced.undone(tx, req.plugin)
    local kept = replaced.current(tx, req.plugin) or table.remove(undone)
    if not (store and kept) then
        deny { code = "NOTFOUND", message = ("nothing is kept of a migration of the plugin '%s'"):format(req.plugin),
            hint = ("the data that a migration replaces is kept for %d days"):format(replaced.KEEP_DAYS) }
    end
    ---@cast store -nil
    ---@cast kept -nil
    local changes, after = undo.changes(store, kept, undone, req.after)
    return { changes = changes, after = after, kept_until = math.min(kept.expires_at, (undone[1] or kept).expires_at) }
end

local function retry_hook(tx, req)
    prefix_of(tx, req.plugin)
    if not runner.is_running(req.plugin) then
        deny { code = "NOTFOUND", message = ("the plugin '%s' is not running"):format(req.plugin),
            hint = "`plugin list` shows whether it is enabled" }
    end
    return { retried = failed_hooks.retry(tx, req.plugin, req.job, runner.native) }
end

local function migrate(tx, req)
    prefix_of(tx, req.plugin)
    if not records.migrations[req.plugin] then
        deny { code = "NOTFOUND", message = ("the plugin '%s' is not running"):format(req.plugin),
            hint = "`plugin list` shows whether it is enabled, and `doctor` whether it loads" }
    end
    if req.restart then
        local record = tx:get(stored.plugin.prefix .. req.plugin)
        if record then migration.begin(tx, record.manifest) end
        return { done = not select(2, migration.status(tx, req.plugin)) }
    end
    return { done = migration.step(tx, req.plugin) }
end

--- Stores a value under one of a plugin's own keys, or deletes the key if the request has no value. Only an installed
--- plugin can store a value.
local function set(tx, req)
    local key = prefix_of(tx, req.plugin) .. (req.kind and req.key or checked_key(req.key, 1))
    local value = req.value and json.decode(req.value)
    records.await_keys(tx, req.plugin)
    -- This internal key exists while the plugin is installed.
    local plugin_record_key = stored.plugin.prefix .. req.plugin
    if value ~= nil and tx:get(plugin_record_key) == nil then
        deny { code = "NOTFOUND", message = ("the plugin '%s' is not installed"):format(req.plugin) }
    end
    if req.kind then
        on_records(tx, req, value == nil and "delete" or "put", req.key, value)
    elseif records.owner(tx, key) then
        deny { code = "BADARG", message = "keys that start with the byte 2 belong to the plugin's records" }
    elseif value ~= nil or tx:get(key) ~= nil then -- Deleting a key that does not exist needs no write.
        tx:set(key, value)
    end
    if tx.user.name ~= "plugin:" .. req.plugin then
        replaced.note_repair(tx, req.plugin, req.kind and records.short_key(req.kind, req.key) or req.key)
    end
    return { key = req.key }
end

--- Returns one page of a plugin's own keys, without their internal prefix.
local function keys(tx, req)
    local prefix = prefix_of(tx, req.plugin)
    records.await_keys(tx, req.plugin)
    local min_length = 0 -- Unlike a key, --prefix and --after may be empty.
    local list = migration.plain_keys(tx, req.plugin, checked_key(req.prefix or "", min_length),
        req.after and checked_key(req.after, min_length), KEYS_MAX)
    for i, key in ipairs(list) do list[i] = key:sub(#prefix + 1) end
    return { keys = json.list(list), after = list[KEYS_MAX] }
end

local PLUGIN = { "plugin", "string", means = "plugin", help = "the plugin's name" }
local KEY = { "key", "string", means = "text", help = "one of the plugin's own keys" }

return {
    command {
        name = "plugin-get", group = "policy", kind = "transaction", access = "admin", read = "linearizable",
        since = "0.3.0", response = "PluginValue",
        summary = "Show a value that a plugin has stored",
        description = "Returns the value of one of a plugin's own keys. A plugin calls this command through `ctx:get`.",
        example = "plugin-get crm cursor",
        args = { PLUGIN, KEY },
        run = get,
    },
    command {
        name = "plugin-set", group = "policy", kind = "transaction", access = "admin",
        since = "0.3.0", response = "PluginValue",
        summary = "Change or delete a value that a plugin has stored",
        description = [[Stores a value under one of a plugin's own keys. Without a value, the command deletes the key. A
            plugin calls this command through `ctx:set`. To change a plugin's settings, use `plugin set` instead.]],
        example = "plugin-set crm cursor",
        args = { PLUGIN, KEY, { "value", "json", means = "any", optional = true, secret = true,
            help = "the new value" } },
        options = { { "kind", "string", means = "text", help = "store the record of this kind whose ID is KEY" } },
        errors = { NOTFOUND = "The plugin is not installed." },
        run = set,
    },
    command {
        name = "plugin-keys", group = "policy", kind = "transaction", access = "admin", read = "linearizable",
        since = "0.3.0", response = "PluginKeys",
        summary = "List the keys that a plugin has stored",
        description = "Returns up to 1,000 of a plugin's own keys in order. A plugin calls this command through "
            .. "`ctx:keys`.",
        example = "plugin-keys crm",
        args = { PLUGIN, { "prefix", "string", selects = true, means = "text", optional = true,
            help = "list only keys that start with this text" } },
        options = { { "after", "string", means = "cursor", help = "continue after this key" } },
        run = keys,
    },
    command {
        name = "plugin-records", group = "policy", kind = "transaction", access = "admin", read = "linearizable",
        since = "0.4.0", response = "PluginRecords",
        summary = "List the records of a plugin",
        description = "Returns one page of a plugin's records. A plugin calls this command through `ctx:records`.",
        example = "plugin-records club member",
        args = { PLUGIN, { "kind", "string", means = "text", help = "the kind of record" } },
        options = {
            { "id", "string", selects = true, means = "text", help = "only the record with this ID" },
            { "where", "json", means = "object", secret = true,
                help = "only records with these values of indexed fields" },
            { "by", "string", selects = true, means = "text", meta = "FIELD", help = "sort by this indexed integer" },
            { "from", "int", help = "its smallest value" },
            { "to", "int", help = "its largest value" },
            { "after", "string", means = "cursor", meta = "CURSOR", help = "continue after an earlier page" },
            { "limit", "int", help = "the most records to return, from 1 to 1,000; 100 by default" },
        },
        errors = { BADARG = "The plugin has no such kind or index.", BUSY = "The index is still being built." },
        run = list_records,
    },
    command {
        name = "plugin-changes", group = "policy", kind = "transaction", access = "admin", read = "linearizable",
        since = "0.5.0", response = "PluginDataChanges",
        summary = "List a plugin's data that has changed since its migration",
        description = [[Returns one page of the records and keys that a rollback does not restore, with their values
            before the migration and now. It also lists those that earlier rollbacks have left.]],
        example = "plugin-changes club",
        args = { PLUGIN },
        options = { { "after", "string", means = "cursor", meta = "CURSOR", help = "continue after an earlier page" } },
        errors = { NOTFOUND = "Nothing is kept of a migration." },
        run = list_changes,
    },
    command {
        name = "plugin-migrate", group = "policy", kind = "transaction", access = "admin",
        since = "0.4.0", response = "PluginMigrationStep", audience = "usher",
        summary = "Run one step of a plugin's migration",
        description = "The plugin's job `usher.migrate` repeats this command after an upgrade until it is done.",
        example = "plugin-migrate club",
        args = { PLUGIN },
        options = { { "restart", "bool", help = "prepare the data as an installation does, and run no step" } },
        errors = { NOTFOUND = "The plugin is not installed, is disabled or does not load." },
        run = migrate,
    },
    command {
        name = "plugin-retry-hook", group = "policy", kind = "transaction", access = "admin",
        since = "0.5.0", response = "PluginHookRetry", audience = "usher",
        summary = "Repeat the hooks of a plugin that have failed for an order",
        description = "The plugin's job `usher.hook` runs this command until it succeeds, which deletes the job.",
        example = "plugin-retry-hook club 01KD7Q2M8X0000001200000000",
        args = { PLUGIN, { "job", "string", means = "text", help = "the job's ID" } },
        errors = { NOTFOUND = "The plugin is not running, or what the hook needs no longer exists." },
        run = retry_hook,
    },
}
