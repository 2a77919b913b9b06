--- Loads a plugin's files and validates its `plugin{...}`. The policy VM and the script VMs both use this module, so
--- they agree on what a plugin is (docs/program/plugins.md).
local any_next = require("base.codecs").any_next
local bundle = require "engine.bundle"
local cluster_hooks = require "features.plugins.cluster_hooks"
local did_you_mean = require "base.did_you_mean"
local grants = require "engine.plugin_grants"
local hook_list = require "engine.hook_list"
local manifests = require "features.plugins.manifest"
local methods = require "features.plugins.methods"
local monitoring = require "features.plugins.monitoring"
local policy = require "engine.policy"
local routes = require "features.plugins.routes"
local settings = require "features.plugins.settings"
local shapes = require "base.shapes"
local version_error = require("base.release").problem
local wrappers = require "engine.wrappers"

local M = {}

local NAME_BYTES_MAX = 32 -- The same as PLUGIN_NAME_BYTES_MAX in src/base/limits.h.
local COMMANDS_MAX = 32 -- The same as PLUGIN_COMMANDS_MAX.
local TEXT_BYTES_MAX = 200
local JOB_NAME_BYTES_MAX <const> = 64
local DEPTH_MAX = 16
local KINDS_MAX, INDEXES_MAX, INDEX_FIELDS_MAX, INDEX_BYTES_MAX = 32, 8, 3, 100
local RESERVED_NAMES = { policy = true, usher = true }

local function extensions() return require "engine.plugin_extensions" end

local function fail(text, ...) error(text:format(...), 0) end

local function check_type(what, value, wanted) return shapes.need(shapes.of(wanted), what, value) end

--- Returns a checked copy of the table `t`, whose keys are those of `fields`.
local function read_table(what, t, fields) return shapes.need(shapes.record(fields, { inherits = true }), what, t) end

local FUNCTION, FLAG = shapes.of "function", shapes.or_false(shapes.of "boolean")

--- Returns `list` if it is a table without gaps or named keys. Otherwise raises an error that refers to it as `what`.
local function check_list(what, list)
    local fault = shapes.list_fault(check_type(what, list, "table"))
    if fault then fail("%s%s", what, fault) end
    return list
end

--- Validates a list of names that match `pattern`, and returns a sorted copy.
local function name_list(what, list, pattern)
    local out = json.list {}
    for i, name in ipairs(check_list(what, list or {})) do
        if type(name) ~= "string" or not name:find(pattern) then fail("%s[%d] is not a valid name", what, i) end
        out[i] = name
    end
    table.sort(out)
    return out
end

--- Returns a deep copy of `value` without metatables. Each function `f` in it becomes replace(f), or is omitted if
--- `replace` is nil.
---@param value any
---@param replace? fun(f: function): function
---@param depth? integer Only the recursive calls pass it.
---@return any
function M.copy(value, replace, depth)
    local kind = type(value)
    if kind == "function" then return replace and replace(value) or nil end
    if kind ~= "table" then return value end
    depth = depth or 1
    if depth > DEPTH_MAX then fail("a table is nested more than %d deep", DEPTH_MAX) end
    local out = json.is_list(value) and json.list {} or {}
    for key, member in replace and next or any_next, value do
        out[key] = type(member) == "string" and member or M.copy(member, replace, depth + 1)
    end
    return out
end

local function unchanged(value) return value end

local function snapshot(value) return M.copy(value, unchanged) end

M.NAME_BYTES_MAX = NAME_BYTES_MAX

--- Returns whether `name` is a valid name for a plugin.
---@param name any
---@return boolean
function M.is_name(name)
    return type(name) == "string" and #name <= NAME_BYTES_MAX and name:find "^%l[%l%d_%-]*$" ~= nil
        and not RESERVED_NAMES[name]
end

--- Returns `text` if it is one short line of UTF-8, and raises an error about `what` otherwise.
local function one_line(what, text)
    if #check_type(what, text, "string") > TEXT_BYTES_MAX or text:find "%c" or not utf8.len(text) then
        fail("%s must be one line of at most %d bytes", what, TEXT_BYTES_MAX)
    end
    return text
end

local PLUGIN, PART, FIELD = "^%l[%l%d_%-]*$", "^%a[%w_]*$", "^%l[%w_]*$"
local PART_OF_PLUGIN = "^%l[%l%d_%-]*%.%a[%w_]*$"
local NEEDS = { commands = true, tx = true, http = FLAG, mail = FLAG, calls = true, cluster = FLAG }

--- Validates a plugin's `needs`, which declares its permissions, and returns it with defaults filled in.
local function read_needs(needs)
    read_table("needs", needs, NEEDS)
    local out = { commands = name_list("needs.commands", needs.commands, "^%a[%w_:%-]*$"),
        tx = name_list("needs.tx", needs.tx, "^[%w_]+$"),
        calls = needs.calls and name_list("needs.calls", needs.calls, PART_OF_PLUGIN),
        http = needs.http or false, mail = needs.mail or false, cluster = needs.cluster or nil }
    for _, name in ipairs(out.tx) do
        if not methods.declared[name] then
            fail("needs.tx: '%s' is not a method that a plugin can declare%s", name,
                did_you_mean.hint(name, methods.declared))
        end
        local kind = methods.declared[name]
        if methods.of_features[kind] and not extensions().permits[kind] then
            extensions().refuse("needs.tx: " .. name)
        end
    end
    return out
end

--- Checks that a plugin's `hooks` maps known hook names to functions, and returns a copy.
local function read_hooks(hooks)
    local known, out = hook_list.SCOPES, {}
    for name, hook in pairs(hooks) do
        if not known[name] then
            fail("hooks: unknown hook '%s'%s", tostring(name), did_you_mean.hint(name, known))
        end
        out[name] = check_type("hooks." .. name, hook, "function")
    end
    return out
end

--- Validates a plugin's `rules`, and returns them in normalized form, each with a name.
local function read_rules(list)
    -- A table with the field `check` or `seat` is a single rule. Its author forgot to put it in a list.
    if rawget(list, "check") or rawget(list, "seat") then fail "rules is a rule, not a list of rules" end
    local out = {}
    for i, entry in ipairs(check_list("rules", list)) do
        local ok, rule_or_error = pcall(policy.rule, entry)
        if not ok then fail("rules[%d]: %s", i, tostring(rule_or_error)) end
        local rule = rule_or_error
        if rule.overbook then fail("rules[%d]: only a policy's rule can allow overbooking", i) end
        rule.name = rule.name or ("rule " .. i)
        out[i] = rule
    end
    return out
end

--- Validates a plugin's commands and returns them as one flat list. An element of `list` may itself be a list, because
--- a module can return several commands. Only the recursive calls pass `out`, the list to append to.
local function read_commands(list, out)
    if list.name ~= nil then fail "commands is a command, not a list of commands" end
    out = out or {}
    for i, entry in ipairs(check_list("commands", list)) do
        check_type(("commands[%d]"):format(i), entry, "table")
        local is_nested_list = entry.name == nil and entry[1] ~= nil
        if is_nested_list then
            read_commands(entry, out)
        else
            local command = snapshot(entry)
            local name = check_type(("commands[%d].name"):format(i), command.name, "string")
            check_type(("command '%s': run"):format(name), command.run, "function")
            out[#out + 1] = command
        end
    end
    return out
end

local JOB = { run = shapes.required(FUNCTION), where = shapes.one_of("any", "leader"), schedule = true }

--- Checks a plugin's `jobs`. Returns the function, the `where` and the `schedule` of each job, by name.
local function read_jobs(jobs)
    local out, places, schedules = {}, {}, {}
    for name, handler in pairs(jobs) do
        if type(name) ~= "string" or #name > JOB_NAME_BYTES_MAX or not name:find "^[%w_.%-]+$" then
            fail("jobs: '%s' is not a valid name for a job", tostring(name))
        end
        if type(handler) == "table" then
            local job = read_table("jobs." .. name, handler, JOB)
            handler, places[name], schedules[name] = job.run, job.where, job.schedule
            if not (job.where or job.schedule) then fail("jobs.%s needs `where` or `schedule`", name) end
            local problem = job.schedule ~= nil and select(2, require("features.jobs.timetable").read(job.schedule))
            if problem then fail("jobs.%s.schedule: %s", name, problem) end
        end
        out[name] = check_type("jobs." .. name, handler, "function")
    end
    return out, places, schedules
end

--- Returns a plugin's validated `questions`, or raises an error.
local function read_questions(list)
    local out, problem = require("engine.questions").read(list)
    return out or fail("%s", problem)
end

--- Returns a copy of a table that maps names which match `pattern` to functions.
local function functions_by_name(what, section, pattern)
    local functions = shapes.map(FUNCTION, function(name) return name:find(pattern) end, "it is not a valid name")
    return shapes.need(functions, what, section)
end

local function read_indexes(what, list)
    local indexes = {}
    for _, index in ipairs(check_list(what, list)) do
        local fields = type(index) == "table" and index or { index }
        name_list(what, fields, FIELD)
        local name = table.concat(fields, ",")
        if #fields < 1 or #fields > INDEX_FIELDS_MAX or #name > INDEX_BYTES_MAX or (name .. ","):find "%f[%w_]id," then
            fail("%s: an index has 1 to %d fields other than `id`, whose names have at most %d bytes together", what,
                INDEX_FIELDS_MAX, INDEX_BYTES_MAX)
        end
        indexes[name] = true
    end
    return indexes
end

local function read_export(what, export)
    local fields = {}
    for key, name in pairs(check_type(what, export, "table")) do fields[key] = key ~= "contacts" and name or nil end
    return { fields = name_list(what, fields, FIELD),
        contacts = name_list(what .. ".contacts", export.contacts or {}, FIELD) }
end

--- Returns a kind's `retire` without its functions, and adds the index that it needs.
local function read_retire(what, retire, indexes)
    local known = check_type(what, retire, "table").event and { event = true }
    read_table(what, retire, known or { order = true, keep = true, files = true, drop = true })
    local field = retire.order or retire.event
    if type(field) ~= "string" or not field:find(FIELD) then fail("%s: `order` or `event` must name a field", what) end
    if retire.keep and retire.keep ~= true then check_type(what .. ".keep", retire.keep, "function") end
    if retire.files then check_type(what .. ".files", retire.files, "function") end
    if retire.drop then check_type(what .. ".drop", retire.drop, "function") end
    local is_indexed = field == "id"
    for index in pairs(indexes) do is_indexed = is_indexed or index:match "^[^,]*" == field end
    if not is_indexed then indexes[next(read_indexes(what, { field }))] = true end
    return { order = retire.order, event = retire.event,
        code = (retire.keep or retire.files or retire.drop) and true or nil }
end

--- Validates `records`, and returns the kinds as the manifest lists them.
local function read_records(section)
    local kinds = json.list {}
    for name, spec in pairs(section) do
        local what = "records." .. tostring(name)
        if type(name) ~= "string" or #name > NAME_BYTES_MAX or not name:find(FIELD) then
            fail("%s: a kind's name has up to %d letters, digits and '_'", what, NAME_BYTES_MAX)
        end
        read_table(what, spec, { indexes = true, personal = true, expires = FLAG, export = true, retire = true })
        local indexes = read_indexes(what .. ".indexes", spec.indexes or {})
        local kind = { name = name, indexes = json.list {},
            export = spec.export and read_export(what .. ".export", spec.export),
            retire = spec.retire and read_retire(what .. ".retire", spec.retire, indexes),
            expires = spec.expires or nil,
            personal = spec.personal == true
                or spec.personal and name_list(what .. ".personal", spec.personal, FIELD) or nil }
        indexes.customer, indexes.expires_at = indexes.customer or kind.personal, indexes.expires_at or kind.expires
        for index in pairs(indexes) do table.insert(kind.indexes, index) end
        if #kind.indexes > INDEXES_MAX then fail("%s: the limit is %d indexes", what, INDEXES_MAX) end
        table.sort(kind.indexes)
        kinds[#kinds + 1] = kind
    end
    if #kinds > KINDS_MAX then fail("records: the limit is %d kinds", KINDS_MAX) end
    table.sort(kinds, function(a, b) return a.name < b.name end)
    return kinds
end

local function read_migrations(section)
    local out = {}
    for version, spec in pairs(section) do
        local what = ("migrations[%s]"):format(version)
        read_table(what, spec, { keys = shapes.or_false(FUNCTION), records = true })
        out[version] = { keys = spec.keys,
            records = functions_by_name(what .. ".records", spec.records or {}, FIELD) }
    end
    return out
end

--- Checks `data_version` against `migrations`, and those against `records`.
local function check_migrations(definition)
    local last, kinds = definition.data_version or 1, {}
    if math.type(last) ~= "integer" or last < 1 then fail "data_version must be a positive integer" end
    for _, kind in ipairs(definition.records) do kinds[kind.name] = true end
    for version, migration in pairs(definition.migrations) do
        if math.type(version) ~= "integer" or version < 2 or version > last then
            fail("migrations[%s]: the key must be a version from 2 to data_version, which is %d", version, last)
        end
        read_table(("migrations[%d].records"):format(version), migration.records, kinds)
    end
    for version = 2, last do
        if not definition.migrations[version] then fail("migrations[%d] is missing; it may be empty", version) end
    end
end

--- Returns the validator of a section that a feature implements.
local function of_feature(key)
    return function(section)
        local read = extensions().sections[key]
        if not read and next(section) then extensions().refuse(("the section `%s`"):format(key)) end
        return read and read(snapshot(section)) or {}
    end
end

--- The validator for each section of `plugin{...}`. A validator receives the section's table, which is empty if the
--- plugin omits the section. It returns the validated section or raises an error. The result is never the plugin's own
--- table, whose metatable could show one thing to the manifest and another to the code that runs the plugin.
---@type table<string, fun(section: table): table>
local SECTIONS = {
    settings = settings.schema,
    secrets = function(list) return name_list("secrets", list, "^%a[%w_]*%??$") end,
    needs = read_needs,
    hooks = read_hooks,
    rules = read_rules,
    commands = read_commands,
    wrappers = function(section) return wrappers.read(snapshot(section)) end,
    jobs = read_jobs,
    questions = read_questions,
    shop = of_feature "shop",
    on = cluster_hooks.read,
    timers = routes.read_timers,
    routes = routes.read_routes,
    depends = function(list) return name_list("depends", list, PLUGIN) end,
    before = function(list) return name_list("before", list, PLUGIN) end,
    after = function(list) return name_list("after", list, PLUGIN) end,
    exports = function(section) return functions_by_name("exports", section, PART) end,
    publishes = function(list) return name_list("publishes", list, PART) end,
    listens = function(section) return functions_by_name("listens", section, PART_OF_PLUGIN) end,
    grants = grants.read,
    records = read_records,
    checks = monitoring.read_checks,
    metrics = monitoring.read_metrics,
    migrations = read_migrations,
    page = of_feature "page",
    counter = of_feature "counter",
}

local KEYS = { name = true, version = true, summary = true, price = true, usher = true, data_version = true }
for key in pairs(SECTIONS) do KEYS[key] = true end

--- Adds the plugins whose functions the plugin calls to its `depends`.
local function complete_depends(definition)
    local listed = { [definition.name] = true }
    for _, name in ipairs(definition.depends) do listed[name] = true end
    for _, call in ipairs(definition.needs.calls or {}) do
        local name = call:match "^[^.]*"
        if not listed[name] then table.insert(definition.depends, name) end
        listed[name] = true
    end
end

--- Validates the argument of `plugin{...}`, and raises an error if it is invalid. Returns the plugin's definition, in
--- which every section is present. `commands` holds the transaction commands, and `node_commands` holds the commands
--- with `kind = "node"`.
---@param spec table
---@return table definition
function M.define(spec)
    -- This comes first, because a plugin for a later version may have unknown keys.
    local problem = spec.usher ~= nil and version_error(spec.usher, "plugin")
    if problem then fail("usher = %s", problem) end
    read_table("", spec, KEYS)
    if not M.is_name(spec.name) then
        fail("name must start with a lowercase letter, have at most %d lowercase letters, digits, '-' and '_', "
            .. "and be neither 'policy' nor 'usher'", NAME_BYTES_MAX)
    end
    local out = { name = spec.name, version = one_line("version", spec.version or "0"),
        summary = one_line("summary", spec.summary or ""), usher = spec.usher, data_version = spec.data_version,
        price = spec.price ~= nil and check_type("price", spec.price, "function") or nil }
    for key, read in pairs(SECTIONS) do
        out[key] = read(spec[key] == nil and {} or check_type(key, spec[key], "table"))
    end
    out.job_places, out.schedules = select(2, read_jobs(spec.jobs or {}))
    if next(out.on) and not out.needs.cluster then
        fail "on: the cluster's hooks need a permission; add cluster = true to needs"
    end
    out.retire = {}
    for name, kind in pairs(spec.records or {}) do
        local retire = kind.retire
        out.retire[name] = retire and { keep = retire.keep, files = retire.files, drop = retire.drop }
    end
    check_migrations(out)
    complete_depends(out)
    local commands, seen = out.commands, {}
    if #commands > COMMANDS_MAX then fail("commands: the limit is %d commands", COMMANDS_MAX) end
    extensions().run("define", out, commands)
    out.commands, out.node_commands = {}, {}
    for _, command in ipairs(commands) do
        if seen[command.name] then fail("commands: '%s' is defined twice", command.name) end
        if command.view ~= nil then extensions().refuse(("the view of '%s'"):format(command.name)) end
        seen[command.name] = true
        table.insert(command.kind == "node" and out.node_commands or out.commands, command)
    end
    return out
end

---@class PluginLoadOptions
---@field name? string The name under which the plugin is installed. It is nil before the installation.
---@field manifest? PluginManifest The manifest that was stored by the installation, if `name` is given.
---@field files table<string, string> The contents of each file, by its path.
---@field chunks table The functions of src/sandbox/chunks.h.
---@field builtin fun(name: string): any Returns a built-in module, or raises an error.
---@field globals? table Globals in addition to those of the VM. The value false hides one.

--- Runs the plugin's main file, plugin.lua, in its own environment, and returns the plugin's validated definition.
--- Raises an error if the file fails, or if the definition is invalid or differs from the stored manifest.
---@param options PluginLoadOptions
---@return table definition
function M.load(options)
    local prefix = options.name and options.name .. "/" or ""
    if not options.files["plugin.lua"] then fail "there is no plugin.lua in the bundle" end
    local declared -- The table that the plugin's code has passed to plugin{...}.
    -- These are the globals that the plugin's code sees. `policy = false` hides the global `policy`. The function
    -- `command` returns its argument unchanged. Command definitions are validated later, after the plugin has loaded.
    local globals = { policy = false, command = unchanged, rule = policy.rule, deny = policy.deny,
        plugin = function(spec)
            declared = spec
            return spec
        end }
    for name, value in pairs(options.globals or {}) do globals[name] = value end
    local spec = bundle.run({ files = options.files, chunks = options.chunks, builtin = options.builtin,
        prefix = prefix, globals = globals }, "plugin.lua")
    if type(spec) ~= "table" or not rawequal(spec, declared) then
        fail("%splugin.lua must return plugin{...}", prefix)
    end
    local ok, result = pcall(function()
        local defined = M.define(spec)
        require "features.plugins.page_files"(defined.routes, options.files)
        extensions().run("complete", defined, options.files)
        return defined
    end)
    if not ok then fail("%splugin.lua: %s", prefix, tostring(result)) end
    local definition = result
    if options.name and definition.name ~= options.name then
        fail("%splugin.lua: the name is now '%s'", prefix, definition.name)
    end
    local difference = options.name and manifests.difference(options.manifest, manifests.of(definition))
    if difference then fail("%splugin.lua: %s", prefix, difference) end
    -- The checks before an installation need the plugin's own functions.
    if options.name then extensions().run("install", definition) end
    return definition
end

return M
