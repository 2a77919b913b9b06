--- A manifest describes a plugin as plain data. The installation shows it to the admin and stores it, and every later
--- load of the plugin must declare the same.
---
--- A built-in library that declares parts for a plugin, as usher.payments does, must therefore never declare other
--- parts for a plugin that is already installed.
local collections = require "base.collections"
local grants = require "engine.plugin_grants"

local M = {}

--- A manifest without `format` lacks the optional fields, apart from `price` and `page`.
---@class PluginManifest
---@field format? integer
---@field name string
---@field version string
---@field summary string
---@field settings table[] The schema of features/plugins/settings.lua.
---@field secrets string[] The name of an optional secret ends in "?".
---@field needs { commands: string[], tx: string[], http: boolean, mail: boolean, calls?: string[], cluster?: true }
---@field commands ManifestCommand[]
---@field hooks string[]
---@field jobs string[]
---@field timers string[]
---@field scheduled? string[] The jobs that have a schedule.
---@field rules { name: string, on: string[], observe?: true }[]
---@field routes { method: string, path: string, access: string, staff_role?: string }[]
---@field questions integer
---@field price? true
---@field page? { menu?: table[], shop?: table[], slots?: table<string, string> }
---@field shop? string[] The keys of the `shop` section.
---@field question_names? string[]
---@field usher? string The oldest version of Usher that may run the plugin.
---@field depends? string[] Includes the plugins whose functions it calls.
---@field before? string[]
---@field after? string[]
---@field exports? string[]
---@field publishes? string[]
---@field listens? string[]
---@field grants? string[] "admit", "early_access", and "types.KEY" for each ticket type.
---@field records? { name: string, indexes: string[], personal?: true|string[], expires?: true }[]
---@field views? ManifestView[]
---@field wrappers? { command: string, options: string[], guest: string[] }[]
---@field counter? string[]
---@field checks? string[]
---@field metrics? string[]
---@field data_version? integer
---@field key_migrations? integer[] The versions whose migration has a `keys` function.
---@field shipped? true Whether the files were those of a shipped plugin when they were installed.

---@class ManifestCommand
---@field name string
---@field kind "transaction"|"node"
---@field access? string "guest" if guests may call it.
---@field staff_role? string
---@field aliases? string[]
---@field route? string|false The `guest.route` that it declares.
---@field runs? string[] The commands that its options run instead.

local FORMAT = 2

local function sorted_names(t)
    local names = collections.sorted_keys(t)
    for i, key in ipairs(names) do names[i] = tostring(key) end
    return json.list(names)
end

local function map(list, f)
    local out = json.list {}
    for i, one in ipairs(list) do out[i] = f(one) end
    return out
end

-- The contents of a command are validated only after the plugin has loaded, so they may have any type here.
local function table_or_empty(value) return type(value) == "table" and value or {} end

local function name_of(entry) return entry.name end

local function describe_command(command, kind)
    local runs = {}
    for _, option in pairs(table_or_empty(command.options)) do
        local target = table_or_empty(option).runs
        if target ~= nil then runs[target] = true end
    end
    return { name = command.name, kind = kind, access = command.guest and "guest" or command.access,
        staff_role = command.staff_role, route = table_or_empty(command.guest).route,
        aliases = command.aliases and map(table_or_empty(command.aliases), tostring),
        runs = next(runs) and sorted_names(runs) }
end

local function describe_wrappers(wrappers)
    local out = json.list {}
    for _, name in ipairs(sorted_names(wrappers)) do
        for _, wrapper in ipairs(wrappers[name]) do
            out[#out + 1] = { command = name, options = map(wrapper.options, function(option) return option[1] end),
                guest = map(wrapper.guest, tostring) }
        end
    end
    return out
end

---@param definition table The result of features.plugins.loader's `define`.
---@return PluginManifest
function M.of(definition)
    local commands = map(definition.commands, function(one) return describe_command(one, "transaction") end)
    for _, one in ipairs(definition.node_commands) do commands[#commands + 1] = describe_command(one, "node") end
    local key_migrations = json.list {}
    for version = 2, definition.data_version or 1 do
        key_migrations[#key_migrations + 1] = (definition.migrations[version] or {}).keys and version
    end
    local function unless_empty(list) return list[1] and list or nil end
    return {
        usher = definition.usher, depends = unless_empty(definition.depends), before = unless_empty(definition.before),
        after = unless_empty(definition.after), exports = unless_empty(sorted_names(definition.exports)),
        publishes = unless_empty(definition.publishes), listens = unless_empty(sorted_names(definition.listens)),
        records = unless_empty(definition.records), data_version = definition.data_version,
        key_migrations = unless_empty(key_migrations), grants = unless_empty(grants.names(definition.grants)),
        views = unless_empty(definition.views or {}), checks = unless_empty(map(definition.checks, name_of)),
        metrics = unless_empty(map(definition.metrics, name_of)),
        wrappers = unless_empty(describe_wrappers(definition.wrappers or {})),
        question_names = unless_empty(map(definition.questions, name_of)),
        counter = unless_empty(sorted_names(definition.counter or {})),
        scheduled = unless_empty(sorted_names(definition.schedules or {})),
        format = FORMAT, name = definition.name, version = definition.version, summary = definition.summary,
        settings = definition.settings, secrets = definition.secrets, needs = definition.needs, commands = commands,
        hooks = sorted_names(definition.hooks), jobs = sorted_names(definition.jobs),
        timers = sorted_names(definition.timers), shop = sorted_names(definition.shop),
        rules = map(definition.rules, function(entry)
            return { name = entry.name, on = sorted_names(entry.on), observe = entry.observe or nil }
        end),
        routes = map(definition.routes, function(entry)
            return { method = entry.method, path = entry.path, access = entry.access, staff_role = entry.staff_role }
        end),
        questions = #definition.questions,
        price = definition.price and true,
        page = next(definition.page) and definition.page or nil,
    }
end

--- Returns the set of a manifest's declarations, each as a phrase, as far as a manifest of this `format` records them.
--- Jobs and settings are left out: they permit nothing, and a built-in library may add some.
local function declarations(manifest, format)
    local set = {}
    local function add(text, ...) set[text:format(...)] = true end
    local function add_each(text, names, ...)
        for _, name in ipairs(names or {}) do add(text, name, ...) end
    end
    local function access(entry)
        return ("access %s, staff role %s"):format(entry.access or "client", entry.staff_role or "unset")
    end
    add_each("'%s' in needs.commands", manifest.needs.commands)
    add_each("'%s' in needs.tx", manifest.needs.tx)
    add_each("'%s' in needs.calls", manifest.needs.calls)
    for key in ("depends before after exports publishes listens key_migrations grants counter"):gmatch "%S+" do
        add_each("'%s' in %s", manifest[key], key)
    end
    for _, kind in ipairs(manifest.records or {}) do
        local personal = type(kind.personal) == "table" and table.concat(kind.personal, ", ") or kind.personal
        add("the records '%s' (indexes %s; personal %s; expires %s)", kind.name, table.concat(kind.indexes, " "),
            personal, kind.expires)
    end
    if manifest.usher then add("usher = %q", manifest.usher) end
    if manifest.data_version then add("data_version %d", manifest.data_version) end
    for _, view in ipairs(manifest.views or {}) do add("the view '%s' in the place '%s'", view.command, view.place) end
    for _, wrapper in ipairs(manifest.wrappers or {}) do
        add("a wrapper of '%s'", wrapper.command)
        add_each("the option '%s' in a wrapper of '%s'", wrapper.options, wrapper.command)
        add_each("the guests' option '%s' in a wrapper of '%s'", wrapper.guest, wrapper.command)
    end
    add_each("the check '%s'", manifest.checks)
    add_each("the metric '%s'", manifest.metrics)
    add_each("the secret '%s'", manifest.secrets)
    add_each("the hook '%s'", manifest.hooks)
    add_each("the timer '%s'", manifest.timers)
    add_each("a schedule of the job '%s'", manifest.scheduled)
    if manifest.needs.cluster then add "needs.cluster" end
    if manifest.needs.http then add "needs.http" end
    if manifest.needs.mail then add "needs.mail" end
    if manifest.price then add "a price function" end
    if manifest.questions > 0 then add("%d questions", manifest.questions) end
    for _, rule in ipairs(manifest.rules) do
        add("the %srule '%s' on %s", rule.observe and "observing " or "", rule.name, table.concat(rule.on, ", "))
    end
    for _, route in ipairs(manifest.routes) do add("the route %s %s (%s)", route.method, route.path, access(route)) end
    local page = manifest.page or {}
    for _, entry in ipairs(page.menu or {}) do add("the menu entry '%s' for %s", entry.label, entry.path) end
    for _, entry in ipairs(page.shop or {}) do add("the shop's page '%s'", entry.name) end
    for slot, file in pairs(page.slots or {}) do add("the script %s in the slot '%s'", file, slot) end
    for _, command in ipairs(manifest.commands) do
        add("the %s command '%s' (%s)", command.kind, command.name, access(command))
        if format then
            add_each("the alias '%s' of '%s'", command.aliases, command.name)
            add_each("that '%s' runs for an option of '%s'", command.runs, command.name)
            if command.route ~= nil then add("the guest route '%s' of '%s'", command.route, command.name) end
        end
    end
    if format then add_each("shop.%s", manifest.shop) end
    return set
end

--- Returns a message if `loaded` declares anything else than `stored`, in whatever order, and otherwise nil.
---@param stored PluginManifest
---@param loaded PluginManifest
---@return string?
function M.difference(stored, loaded)
    local approved, declared = declarations(stored, stored.format), declarations(loaded, stored.format)
    for _, phrase in ipairs(sorted_names(declared)) do
        if not approved[phrase] then return ("it declares %s, but did not when it was installed"):format(phrase) end
    end
    for _, phrase in ipairs(sorted_names(approved)) do
        if not declared[phrase] then return ("it lacks %s, which it declared when it was installed"):format(phrase) end
    end
end

return M
