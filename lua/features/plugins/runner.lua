--- Runs the hooks, rules and transaction commands of plugins in the policy VM, beside the policy.
---
--- A plugin's code never receives anything that the policy or another plugin also uses. Each plugin has its own `tx`,
--- its own instances of the built-in modules, and copies of all tables. A plugin can therefore do only what its `tx`
--- allows. The `tx` gets its permissions from the plugin's stored manifest, which the operator has approved.
local any_next = require("base.codecs").any_next
local active = require "engine.active_plugins"
local dependencies = require "features.plugins.dependencies"
local disabled_plugins = require "features.plugins.disabled"
local ended_holds = require "features.plugins.ended_holds"
local failed_hooks = require "features.plugins.failed_hooks"
local grants = require "engine.plugin_grants"
local manifests = require "features.plugins.manifest"
local monitoring = require "features.plugins.monitoring"
local plugin = require "features.plugins.loader"
local plugin_records = require "features.plugins.records"
local plugin_tx = require "features.plugins.tx"
local wrappers = require "engine.wrappers"
local wrapping = require "features.plugins.wrapping"

local M = {}

--- The C functions that src/policy/engine/loading/plugin_load.c provides to this module. The VM sets this field.
---@type table
M.native = nil

--- For each loaded plugin whose stored manifest has no `format` or may lack a language, the manifest as it is today,
--- by the hash of the plugin's files. It only serves to describe the plugin and its settings.
---@type table<string, PluginManifest>
M.completed_manifests = {}

--- The error of each enabled plugin that has failed to load, by its name.
---@type table<string, string>
M.failures = {}

local copy = plugin.copy

-- ---- What a plugin sees -----------------------------------------------------------------

--- Returns a placeholder for a global, such as `http`, that exists in the script VM but not in the policy VM. A plugin
--- may refer to the placeholder, but calling it raises an error. Each field, such as `http.get`, is another
--- placeholder.
local function script_global(name)
    return setmetatable({}, { __metatable = false,
        __call = function() error(plugin_tx.OUTSIDE:format(name), 2) end,
        __index = function(_, key) return script_global(("%s.%s"):format(name, tostring(key))) end })
end

local SCRIPT_GLOBALS = { "usher", "http", "mail", "now", "time", "date", "sleep", "log", "show", "append" }

--- Runs a plugin's files, and returns its validated definition. The files get the policy's globals `rule`, `deny` and
--- `print`, and placeholders for the globals that only scripts may call. `name` and `manifest` are nil before the
--- installation. The second result is the set of the built-in modules that the files required.
local function load_definition(files, name, manifest)
    local require_builtin, required = M.native.new_require(), {}
    local function builtin(module)
        required[module] = true
        local make = require("features.plugins.libraries").makers[module]
        return make and make(M.native.tx) or require_builtin(module)
    end
    ---@type table<string, any>
    local globals = { rule = rule, deny = deny, print = print }
    for _, global in ipairs(SCRIPT_GLOBALS) do globals[global] = script_global(global) end
    local definition = plugin.load { name = name, manifest = manifest, files = files, chunks = M.native.chunks,
        globals = globals, builtin = builtin }
    local refund = definition.hooks.refund -- The plugin's libraries have marked it in their own copy of the module.
    if refund then active.needs_no_order[refund] = require_builtin("engine.active_plugins").needs_no_order[refund] end
    return definition, required
end

--- Returns a deep copy of one field of a booking request, for a plugin's rule. If a table inherits from its field
--- `seat` through a metatable, the copy inherits from the same seat.
local function copy_field(value)
    if type(value) ~= "table" then return value end
    local out = {}
    for key, member in any_next, value do out[key] = copy_field(member) end
    local seat = getmetatable(value) and rawget(value, "seat")
    return seat and setmetatable(out, { __index = function(_, key) return seat[key] end }) or out
end

--- Returns a proxy for the booking request `ask`. The proxy copies each field when it is first read, so a plugin cannot
--- change the request that other rules see. pairs() on the proxy iterates over a new copy of the request.
local function view_of(ask)
    local function all_fields() return pairs(copy_field(ask)) end
    return setmetatable({}, { __metatable = false, __pairs = all_fields, __index = function(view, key)
        local value = copy_field(ask[key])
        rawset(view, key, value)
        return value
    end })
end

-- ---- Preparing a plugin's parts -----------------------------------------------------------

--- Does for a plugin what `filter` in engine/rule_runner.lua does, before `guard` would report the error as a fault.
local function tolerating_no_place(f)
    return function(tx, ask, seat, place)
        if place then return f(tx, ask, seat, place) end
        local ok, result = pcall(f, tx, ask, seat)
        if not ok and type(result) == "table" then error(result, 0) end
        return not ok or result
    end
end

--- Returns a plugin's rule in the form that engine/rule_runner.lua runs. `name` is the plugin's name.
--- `guard(what, f)` wraps the function `f` so that it runs with the plugin's own `tx`. The text `what` identifies `f`
--- in error messages.
local function prepare_rule(original, name, guard)
    local what = ("rule '%s'"):format(original.name)
    local out = copy(original) ---@type any
    out.name, out.plugin, out.where = name .. "/" .. original.name, name, {}
    -- `fail` raises an error that is attributed to the plugin. engine/rule_runner.lua uses it to report a faulty rule.
    out.fail = guard(what, function(message) error(message, 0) end)
    -- `ask` is the booking request. The rule receives `view`, a proxy for `ask`. The proxy is reused until `ask` or its
    -- event changes, so that the rule can cache values in the proxy between calls.
    local last = {}
    for _, member in ipairs { "check", "seat" } do
        local f = original[member]
        if f then
            local guarded = guard(what, member == "seat" and tolerating_no_place(f) or f)
            out.where[member] = M.native.where(f) -- The function's location in the plugin's source.
            -- Only the rule's `seat` function gets the last two arguments. `seat` is the seat to evaluate.
            -- `place` is the request's item for that seat, with details such as the ticket type. It may be nil.
            out[member] = function(tx, ask, seat, place)
                if ask ~= last.ask or rawget(ask, "event") ~= last.event then
                    last.ask, last.event, last.view = ask, rawget(ask, "event"), view_of(ask)
                end
                return guarded(tx, last.view, seat, copy_field(place))
            end
        end
    end
    return out
end

local PRICE_MAX = math.maxinteger // 1000000 -- src/policy/rules/rules.c limits policy prices to this too.

--- Wraps a plugin's `price` function `f`. The wrapper passes copies of the arguments, and raises an error unless the
--- result is a valid price.
local function prepare_price(f, guard)
    return guard("price", function(tx, ask, place, price)
        ask = require("engine.asks").for_place(ask, place)
        local result = f(tx, view_of(ask), copy_field(place), price)
        local exact = type(result) == "number" and math.tointeger(result)
        if not exact or exact < 0 or exact > PRICE_MAX then
            error(("it must return a nonnegative integer in minor units, not %s"):format(tostring(result)), 0)
        end
        return exact
    end)
end

--- Returns one function that applies the given `price` functions in order, or nil if there are none.
local function chain_prices(prices)
    return prices[1] and function(tx, ask, place, price)
        for _, f in ipairs(prices) do price = f(tx, ask, place, price) end
        return price
    end
end

--- Returns a copy of a plugin's command definition in which each function is wrapped by `guard`.
local function prepare_command(original, guard)
    local what = ("command %s"):format(original.name)
    local out = copy(original, function(f) return guard(what, f) end)
    out.since = nil -- The field `since` marks a command as built-in, so a plugin must not set it.
    return out
end

--- Returns a plugin's migrations with each function wrapped by `guard`, or nil if the plugin failed to load.
local function prepare_migrations(migrations, guard)
    local out = migrations and {}
    for version, migration in pairs(migrations or {}) do
        local what = ("migration %d"):format(version)
        out[version] = { keys = migration.keys and guard(what, migration.keys), records = {} }
        for kind, migrate in pairs(migration.records) do
            out[version].records[kind] = guard(what, function(record)
                local new = migrate(record)
                return type(new) == "table" and new or error(("it must return the %s"):format(kind), 0)
            end)
        end
    end
    return out
end

--- Returns a plugin's hooks, rules, commands, questions, shop section and price function. Each function is wrapped so
--- that it receives the plugin's restricted `tx`. `record` is the stored plugin, and `definition` is what its code
--- defines.
local function prepare(record, definition)
    local tx = plugin_tx.new(record, definition, M)
    local function guard(what, f, is_hook) return M.native.guard(f, tx, what, is_hook) end
    local out = { name = record.name, hooks = {}, rules = {}, commands = {}, listens = {}, shop = {},
        active = { record = record, definition = definition, callees = {} },
        migrations = prepare_migrations(definition.migrations, guard) }
    out.active.hooks = out.hooks
    for event, f in next, definition.listens do out.listens[event] = guard("listener " .. event, f, true) end
    for hook, f in next, definition.hooks do out.hooks[hook] = guard("hook " .. hook, f, true) end
    out.refund_without_order = active.needs_no_order[definition.hooks.refund] and out.hooks.refund
    for i, one in ipairs(definition.rules) do out.rules[i] = prepare_rule(one, record.name, guard) end
    for i, one in ipairs(definition.commands) do
        out.commands[i] = prepare_command(one, guard)
        M.native.check_command(out.commands[i], "transaction")
    end
    out.wrappers = wrapping.prepare(record.name, definition.wrappers or {}, guard, M.native)
    -- copy() makes a deep copy, and replaces each function with the result of the callback.
    out.questions = copy(definition.questions, function(f) return guard("question", f) end)
    out.active.retire = copy(definition.retire or {}, function(f) return guard("retire", f) end)
    out.monitoring = monitoring.prepare(record.name, definition, guard)
    require("engine.plugin_extensions").run("prepare", out, definition, guard)
    out.price = definition.price and prepare_price(definition.price, guard)
    out.grants = grants.prepare(record.name, definition.grants, guard, function(f) return prepare_price(f, guard) end)
    return out
end

-- ---- Loading the installed plugins ---------------------------------------------------------

local records, prepared = {}, {}

--- The disabled plugins, by name. Each has its `record`, and `loaded` once an erasure has needed its code.
local disabled = {}

--- Starts reloading the plugins by discarding the loaded ones. Returns the number of enabled plugins in `installed`.
---@param installed table[] The records of all installed plugins, from the C function plugins_push().
---@return integer
function M.begin(installed)
    records, prepared, disabled, M.failures = {}, {}, {}, {}
    active.set_hooks {}
    active.rules, active.seat_rules, active.commands, active.wrappers = nil, false, {}, {}
    active.questions, active.shop, active.providers, M.completed_manifests = {}, {}, {}, {}
    for _, record in ipairs(installed) do
        if record.enabled then records[#records + 1] = record else disabled[record.name] = { record = record } end
    end
    monitoring.active, active.refund_hooks_without_order = {}, {}
    records = dependencies.order(records)
    return #records
end

--- Loads the i-th enabled plugin, or raises an error.
---@param i integer
function M.load(i)
    local record = records[i]
    local definition, required = load_definition(record.files, record.name, record.manifest)
    record.files = nil
    prepared[i] = prepare(record, definition)
    if not record.manifest.format or required["usher.words"] then
        M.completed_manifests[record.sha256] = manifests.of(definition)
    end
end

--- Loads a disabled plugin within a transaction, without activating it.
---@param name string
---@return ActivePlugin
function M.load_disabled(name)
    local entry = disabled[name] or error(("the plugin %s is not installed"):format(name), 0)
    if not entry.loaded then
        local files = M.native.tx:plugin_files(name, entry.record.revision)
        entry.loaded = prepare(entry.record, (load_definition(files, name, entry.record.manifest))).active
    end
    return entry.loaded
end

--- Replaces a plugin that failed to load with a stub, so that no sale bypasses the plugin. The stub has the hooks,
--- rules, wrappers and price function that the manifest lists, and each of them always raises an error.
---@param i integer The plugin's position among the enabled plugins.
---@param message string The error that M.load raised.
---@return string name The plugin's name.
function M.replace_broken(i, message)
    local record = records[i]
    record.files = nil -- The stub does not need the source files.
    M.failures[record.name] = message
    local function fail() error("the plugin failed to load: " .. message, 0) end
    local definition = { hooks = {}, rules = {}, commands = {}, questions = {}, exports = {}, listens = {},
        jobs = {}, settings = {}, price = record.manifest.price and fail }
    for _, hook in ipairs(record.manifest.hooks) do definition.hooks[hook] = fail end
    for _, name in ipairs(record.manifest.exports or {}) do definition.exports[name] = fail end
    for _, event in ipairs(record.manifest.listens or {}) do definition.listens[event] = fail end
    definition.wrappers = {}
    for _, one in ipairs(record.manifest.wrappers or {}) do
        definition.wrappers[one.command] = { { run = fail, options = {}, guest = {} } }
    end
    for k, one in ipairs(record.manifest.rules) do
        definition.rules[k] = rule { name = one.name, on = one.on, observe = one.observe, check = fail }
    end
    prepared[i] = prepare(record, definition)
    return record.name
end

--- Activates the loaded plugins. Returns four values: a map from each hook's name to its functions, the list of rules,
--- the commands by name, and the function that adjusts a price.
---@return table<string, function[]> hooks, Rule[] rules, table<string, table> commands, function|nil price
function M.finish()
    local hooks, rules, commands, by_verb, prices = {}, {}, {}, {}, {}
    local function append(lists, name, f)
        lists[name] = lists[name] or {}
        table.insert(lists[name], f)
    end
    prices[1] = grants.activate(prepared) -- A plugin's ticket type gets its price before any plugin adjusts it.
    plugin_tx.active, active.listeners, plugin_records.migrations = {}, {}, {}
    failed_hooks.owners, plugin_tx.listener_owners = {}, {}
    for _, loaded in ipairs(prepared) do
        for name, f in pairs(loaded.hooks) do
            append(hooks, name, f)
            append(failed_hooks.owners, name, loaded.name)
        end
        for event, f in pairs(loaded.listens) do
            append(active.listeners, event, f)
            append(plugin_tx.listener_owners, event, loaded.name)
        end
        plugin_tx.active[loaded.name], plugin_records.migrations[loaded.name] = loaded.active, loaded.migrations
        if loaded.active.record.manifest.records then
            append(hooks, "tick", function(tx) plugin_records.delete_expired(tx, loaded.name) end)
        end
        table.insert(monitoring.active, loaded.monitoring)
        active.refund_hooks_without_order[#active.refund_hooks_without_order + 1] = loaded.refund_without_order
        prices[#prices + 1] = loaded.price
        table.move(loaded.rules, 1, #loaded.rules, #rules + 1, rules)
        table.move(loaded.questions, 1, #loaded.questions, #active.questions + 1, active.questions)
        if next(loaded.shop) then table.insert(active.shop, { plugin = loaded.name, section = loaded.shop }) end
        active.providers[loaded.name] = loaded.shop.payment and { refunds = loaded.hooks.refund ~= nil }
        for name, list in pairs(loaded.wrappers) do
            for _, wrapper in ipairs(list) do append(active.wrappers, name, wrapper) end
        end
        for _, definition in ipairs(loaded.commands) do
            -- If two plugins define the same command, the earlier plugin wins.
            commands[definition.name] = commands[definition.name] or definition
        end
    end
    for _, entry in pairs(disabled) do
        local forget = disabled_plugins.forget_hook(entry.record, M.load_disabled)
        if forget then append(hooks, "forget", forget) end
    end
    require("engine.plugin_extensions").run("replace_disabled", disabled, function(...) append(hooks, ...) end)
    -- These come last, so that the plugins' hooks still find their records.
    append(hooks, "forget", plugin_records.forget)
    local end_hold = ended_holds.hook(records)
    for _, hook in ipairs(end_hold and { "release", "expire" } or {}) do append(hooks, hook, end_hold) end
    for _, rule in ipairs(rules) do
        active.seat_rules = active.seat_rules or rule.seat ~= nil
        for verb in pairs(rule.on) do
            if rule.observe then verb = "observe " .. verb end
            -- Group the rules by the kind of request (`verb`) that they apply to. Each group also has the field
            -- `after`, a table with weak keys in which active.add_rules caches its results.
            by_verb[verb] = by_verb[verb] or { after = setmetatable({}, { __mode = "k" }) }
            table.insert(by_verb[verb], rule)
        end
    end
    records, prepared = {}, {} -- Free the data that was needed only while the plugins were loading.
    active.commands = commands
    active.rules = #rules > 0 and by_verb or nil
    active.set_hooks(hooks)
    active.hooks.notice = {}
    for i, hook in ipairs(hooks.notice or {}) do
        active.hooks.notice[i] = function(tx, order, name, details, source)
            hook(tx, order, { name = name, source = source, data = copy(details or {}) })
        end
    end
    return hooks, rules, commands, chain_prices(prices)
end

--- Returns whether a plugin is enabled, even if it has failed to load.
---@param name string
---@return boolean
function M.is_running(name) return plugin_tx.active[name] ~= nil end

--- Returns the migrations of a revision that is being installed.
---@param record table The stored plugin.
---@param files table<string, string>
---@return table<integer, PluginMigration>
function M.migrations_of(record, files)
    return prepare(record, (load_definition(files, record.name, record.manifest))).migrations or {}
end

local function check_wrappers(definition)
    local policy = M.native.tx:settings()
    wrappers.check(definition.wrappers, policy, definition.commands)
    for _, list in pairs(definition.wrappers) do
        for _, wrapper in ipairs(list) do wrapper.plugin = definition.name end
    end
    local conflict = wrappers.conflict(policy, definition)
    if conflict then error(conflict, 0) end
end

--- Loads a plugin without activating it, and returns its manifest and its definition. Raises an error if the plugin is
--- invalid.
---@param files table<string, string>
---@return table manifest, table definition
function M.inspect(files)
    local definition = load_definition(files)
    for kind, list in pairs { transaction = definition.commands, node = definition.node_commands } do
        for _, command in ipairs(list) do
            -- The last argument makes the check reject reserved names.
            M.native.check_command(command, kind, true)
        end
    end
    if next(definition.wrappers) then check_wrappers(definition) end
    -- Check that the plugin does not try to share variables between the policy VM and the script VM.
    require("features.plugins.sharing").check(definition, files["plugin.lua"], M.native)
    local manifest = json.decode(json.encode(manifests.of(definition))) -- The round trip leaves only plain data.
    return manifest, definition
end

return M
