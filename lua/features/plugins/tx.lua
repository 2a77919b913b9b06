--- Creates the restricted `tx` of a plugin, and carries the calls and events between plugins.
local any_next = require("base.codecs").any_next
local active_plugins = require "engine.active_plugins"
local granting = require "features.plugins.granting"
local kept_rules = require "engine.kept_rules"
local keyed_jobs = require "features.jobs.keyed_jobs"
local loader = require "features.plugins.loader"
local methods = require "features.plugins.methods"
local migration = require "features.plugins.migration"
local mistakes = require "features.plugins.mistakes"
local records = require "features.plugins.records"
local replaced = require "features.plugins.replaced"
local set_of = require("base.collections").set_of

local M = {}

local KEY_BYTES_MAX = 400
local DEPTH_MAX = 16
local copy = loader.copy

M.OUTSIDE = "%s is not available in hooks, rules and transaction commands, which run inside a transaction: "
    .. "use it in a job, which tx:enqueue starts"

---@class ActivePlugin
---@field record table The stored plugin.
---@field definition table Its `exports` are not yet guarded, because the `tx` that they get depends on the caller.
---@field hooks table<string, function> Guarded.
---@field callees table<string, Tx> Its `tx` for each set of permissions with which it has been called.
---@field retire? table<string, RecordRetirement> The guarded functions of each kind of record.
---@field counter? table The guarded functions of its section `counter`.

--- The enabled plugins, by name.
---@type table<string, ActivePlugin>
M.active = {}

--- The names of the plugins of `active_plugins.listeners`, in the same order.
---@type table<string, string[]>
M.listener_owners = {}

--- While a hook is retried, the time that its plugin sees as `tx.now`.
---@type { plugin: string, now: integer }?
M.past = nil

local is_tx = setmetatable({}, { __mode = "k" })

--- Copies a value that passes between plugins. A function or a `tx` would carry its owner's permissions along.
local function passed(value, depth)
    if type(value) == "function" or is_tx[value] then
        error("plugins cannot pass each other, or a command that they wrap, a function or a tx", 0)
    end
    if type(value) ~= "table" then return value end
    if depth > DEPTH_MAX then error(("a table is nested more than %d deep"):format(DEPTH_MAX), 0) end
    local out = json.is_list(value) and json.list {} or {}
    for key, member in any_next, value do out[passed(key, depth + 1)] = passed(member, depth + 1) end
    return out
end

local function all_passed(...)
    local values = table.pack(...)
    for i = 1, values.n do values[i] = passed(values[i], 1) end
    return table.unpack(values, 1, values.n)
end

--- Returns copies of values that pass between a plugin and other code, or raises an error.
M.passed = all_passed

--- Adds `call` and `publish`. A called function may use only the methods in `permitted` that its plugin declares too.
local function add_plugin_methods(members, record, permitted, runner)
    local native, manifest = runner.native, record.manifest
    local calls, publishes, allowed = set_of(manifest.needs.calls), set_of(manifest.publishes), set_of(permitted)
    function members.call(_, full_name, ...)
        if not calls[full_name] then
            error(("tx:call: declare it with needs = { calls = { %q } }"):format(tostring(full_name)), 2)
        end
        local owner, name = full_name:match "^(.-)%.(.*)$"
        -- Only the hook `forget` of a disabled plugin can find its dependency disabled.
        local callee, shared = M.active[owner] or runner.load_disabled(owner), {}
        for _, method in ipairs(callee.record.manifest.needs.tx) do shared[#shared + 1] = allowed[method] and method end
        local key = table.concat(shared, " ")
        callee.callees[key] = callee.callees[key] or M.new(callee.record, callee.definition, runner, shared)
        local guarded = native.guard(callee.definition.exports[name], callee.callees[key], "export " .. name)
        return all_passed(guarded(native.tx, all_passed(...)))
    end
    function members.publish(_, name, data, each)
        if not publishes[name] then error(("tx:publish: add %q to `publishes`"):format(tostring(name)), 2) end
        local answers, event = json.list {}, record.name .. "." .. name
        for i, listener in ipairs(active_plugins.listeners[event] or {}) do
            local function ask() return passed(listener(native.tx, passed(data, 1)), 1) end
            local function try()
                local done, answer = native.tx:attempt(ask)
                if done then return true, answer end
                return false, tostring(type(answer) == "table" and answer.message or answer)
            end
            if each then each(M.listener_owners[event][i], try) else answers[#answers + 1] = ask() end
        end
        return answers
    end
end

--- Wraps a function whose errors have no location, so that they name the line of its call.
local function blaming_caller(f)
    return function(...)
        local done, result, more = pcall(f, ...)
        if not done then error(result, 2) end
        return result, more
    end
end

--- Makes every method of an object atomic: one that raises an error has changed nothing.
local function make_atomic(object, atomic)
    for name, member in pairs(object) do
        if type(member) == "function" then object[name] = atomic(member) end
    end
end

--- Adds the methods `get`, `set`, `keys` and `records` to `own`, the table behind the `tx` of the plugin `name`. They
--- add the plugin's prefix to each key and call the real `tx`, so a plugin can reach only its own data.
local function add_data_methods(own, name, tx, atomic)
    local prefix = records.prefix(name)
    -- Validates a key and adds the prefix. `min_bytes` is 0 if the key may be empty. Error level 3 points to the
    -- plugin's call of the method.
    local function full_key(self, key, min_bytes)
        if type(key) == "number" then key = tostring(key) end
        if type(key) ~= "string" or #key < min_bytes or #key > KEY_BYTES_MAX then
            error(("a key must be a string of 1 to %d bytes%s"):format(KEY_BYTES_MAX,
                is_tx[self] and "" or "; call a method with a colon, as in tx:get(key)"), 3)
        end
        if key:sub(1, 1) == records.RESERVED and records.open(tx, name) then
            error("keys that start with the byte 2 belong to the plugin's records", 3)
        end
        records.await_keys(tx, name)
        return prefix .. key
    end
    function own.get(self, key)
        local cannot_exist = type(key) == "string" and (key == "" or #key > KEY_BYTES_MAX)
        if cannot_exist then return nil end
        return tx:get(full_key(self, key, 1))
    end
    function own.set(self, key, value)
        key = full_key(self, key, 1)
        if migration.running == name then replaced.note(tx, name, key:sub(#prefix + 1)) end
        return tx:set(key, value)
    end
    function own.keys(self, start, after, limit)
        local keys = migration.plain_keys(tx, name, full_key(self, start or "", 0):sub(#prefix + 1),
            after and full_key(self, after, 0):sub(#prefix + 1), limit)
        for i, key in ipairs(keys) do keys[i] = key:sub(#prefix + 1) end
        return keys
    end
    local function is_migrating() return migration.running == name end
    local sets = {}
    function own.records(_, kind)
        if sets[kind] then return sets[kind] end
        local set = records.set(tx, name, tostring(kind), is_migrating)
        make_atomic(set, atomic)
        set.find, set.put = blaming_caller(set.find), blaming_caller(set.put)
        local store = records.open(tx, name)
        if store and store.layout.kinds[kind] then sets[kind] = set end
        return set
    end
end

local SHARED_FIELDS = { now = true, index = true, dry_run = true, policy = true, feature_level = true }

--- Creates a plugin's restricted `tx`. It has the methods that all plugins get (`methods.granted`). It also has each
--- optional method (`methods.declared`) that the plugin's manifest lists in `needs.tx`.
---@param record table The stored plugin.
---@param definition table What its code defines.
---@param runner table The module features.plugins.runner.
---@param permitted? string[] Replaces `needs.tx`, for a function that another plugin calls.
---@return Tx
function M.new(record, definition, runner, permitted)
    local tx, name = runner.native.tx, record.name
    local members = {}
    for method in pairs(methods.granted) do members[method] = runner.native.method(method) end
    local function announce(_, order, notice, data)
        order = type(order) == "userdata" and tx:order(order.id)
        if not order or type(notice) ~= "string" or type(data or {}) ~= "table" then
            error("tx:announce expects an order, a name and optionally a table", 2)
        end
        active_plugins.announce(tx, order, notice, data, name)
    end
    local made = require("engine.plugin_extensions").add_methods(granting.methods(name, tx), { name = name, tx = tx,
        permitted = set_of(permitted or record.manifest.needs.tx), native = runner.native.method })
    made.announce = announce
    for method in pairs(methods.own) do members[method] = made[method] end
    for _, method in ipairs(permitted or record.manifest.needs.tx) do
        members[method] = made[method] or methods.declared[method] and runner.native.method(method) or nil
    end
    local enqueue, check_job = members.enqueue, mistakes.job_check(definition)
    function members.enqueue(self, job, ...)
        check_job(job)
        return enqueue(self, job, ...)
    end
    add_data_methods(members, name, tx, runner.native.atomic)
    add_plugin_methods(members, record, permitted or record.manifest.needs.tx, runner)
    for method, needed in pairs(methods.implied) do members[method] = members[needed] and made[method] end
    if members.waive then require("features.payments.deposits").add_methods(members, name, tx) end
    if members.confirm then
        function members.confirm_sale(_, order, method)
            order = type(order) == "userdata" and tx:order(order.id)
            if not order or method ~= nil and type(method) ~= "string" then
                error("tx:confirm_sale expects an order and optionally a payment method", 2)
            end
            return require("features.payments.own_confirm").confirm_sale(tx, order, method)
        end
    end
    if members.pay then
        function members.await_undo(_, order_id, f)
            if type(order_id) ~= "string" or type(f) ~= "function" then
                error("tx:await_undo expects an order's ID and a function", 2)
            end
            require("features.removals.removed_events").await_undo(tx, { order_id }, f)
            local order = tx:order(order_id)
            if order then require("engine.order_features").follow_payment(tx, order) end
        end
    end
    function members.jobs(_, job_name, key_prefix)
        if type(job_name) ~= "string" or not job_name:find "^[%w_.-]+$" or type(key_prefix) ~= "string" then
            error("tx:jobs expects the name of a job and the beginning of a key", 2)
        end
        return keyed_jobs(tx, name .. "/" .. job_name, key_prefix)
    end
    function members.is_suspended(_, order_id)
        if type(order_id) ~= "string" then error("tx:is_suspended expects an order's ID", 2) end
        return require("features.removals.removed_events").waiting_for(tx, { order_id }) ~= nil
    end
    function members.broken_rules(_, order, planned)
        order = type(order) == "userdata" and tx:order(order.id)
        if not order then error("tx:broken_rules expects an order", 2) end
        return kept_rules.messages(tx, order, planned)
    end
    function members.settings(_, event) return copy(event == nil and tx:settings() or tx:settings(event)) end
    make_atomic(members, runner.native.atomic)
    -- `tx.plugin` has the plugin's name and settings. Reading any other field of it raises an error.
    local function reject_plugin_field(_, key)
        error(key == "secrets" and M.OUTSIDE:format "a secret" or ("tx.plugin has no field '%s'"):format(key), 2)
    end
    local info = setmetatable({ name = name, settings = mistakes.checked_settings(definition, record.settings) },
        { __index = reject_plugin_field })
    members.plugin = runner.native.chunks.lock(info)
    -- Handles a key that is not in `members`. Reads a permitted field from the real `tx`, or raises an error.
    local function read_other_field(_, key)
        if key == "now" and M.past and M.past.plugin == name then return M.past.now end
        if SHARED_FIELDS[key] then return tx[key] end
        if key == "user" then return copy(tx.user) end
        if key == "secrets" then error(M.OUTSIDE:format "a secret", 2) end
        if permitted and set_of(record.manifest.needs.tx)[key] then
            error(("tx:%s is not permitted, because the calling plugin does not declare it"):format(key), 2)
        elseif methods.declared[key] then
            error(("tx:%s is not permitted; declare it with needs = { tx = { %q } }"):format(key, key), 2)
        elseif type(key) == "string" and runner.native.method(key) then
            error(("tx:%s is not available to plugins; only a policy has it"):format(key), 2)
        end
        error(("tx has no field '%s'; check the spelling, and that your function's first parameter is tx")
            :format(tostring(key)), 2)
    end
    local own = runner.native.new_tx(name, setmetatable(members, { __index = read_other_field }))
    is_tx[own], is_tx[tx] = true, true
    return own
end

return M
