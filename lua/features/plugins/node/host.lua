--- Loads a plugin for the script VM, and calls its routes, jobs, timers and node commands. All access to the outside
--- world is passed in as `services`.
local mistakes = require "features.plugins.mistakes"
local plugin_http = require "features.plugins.node.http"
local plugin_loader = require "features.plugins.loader"
local plugin_records = require "features.plugins.records"
local plugin_routes = require "features.plugins.routes"

local M = {}

---@class PluginServices
---@field usher table The `usher` table of scripts. Its commands must run as the user plugin:NAME.
---@field http function
---@field mail function
---@field log fun(level: string, text: string)
---@field now function
---@field sleep function
---@field time function
---@field date function
---@field require fun(name: string): any Loads a built-in library, such as "usher.crypto".
---@field chunks table The native functions that compile the plugin's files.
---@field secrets table<string, Secret> The secrets that the profile has for this plugin.
---@field site? string The public URL of the cluster, from the profile.
---@field design? Design

---@class PluginInstance
---@field definition table
---@field ctx PluginContext
---@field routes CompiledRoute[]
---@field missing_secrets string The names of the required secrets that `services.secrets` lacks, or "".
---@field match fun(method: string, path: string): integer?, string? See features.plugins.routes.
---@field serve fun(position: integer, req: table, output: RouteOutput)
---@field run_job fun(name: string, job: table): any
---@field run_timer fun(name: string)
---@field run_hook fun(name: string, event: table) Runs a handler of the section `on`.
---@field commands table[] The definitions of its node commands, whose `run` receives the plugin's `ctx`.

--- Converts its arguments to strings, and joins them with spaces.
local function joined(...)
    local parts = table.pack(...)
    for i = 1, parts.n do parts[i] = tostring(parts[i]) end
    return table.concat(parts, " ", 1, parts.n)
end

local LOG_LINES_PER_SECOND = 100
local MIGRATION_PAUSE = "10ms"

--- Returns the plugin's `log` table. It drops lines beyond a limit, so that a loop cannot fill the node's disk.
local function new_log(services)
    local log, second, count = {}, 0, 0
    for _, level in ipairs { "debug", "info", "warn", "error" } do
        log[level] = function(...)
            local now = services.now() // 1000
            if now ~= second then second, count = now, 0 end
            count = count + 1
            if count <= LOG_LINES_PER_SECOND then
                services.log(level, joined(...))
            elseif count == LOG_LINES_PER_SECOND + 1 then
                services.log("warn", "the plugin logs too much, so further lines in this second are dropped")
            end
        end
    end
    return log
end

--- Returns the plugin's `usher` table, which calls only the commands that the plugin has declared. The node enforces
--- the same restriction. It is checked here too, so that the error names the offending line of the plugin.
local function new_usher(state, services)
    -- Returns the command name to send to the node. Raises an error if the plugin has not declared the command. Error
    -- level 3 makes the message show the line of the plugin that called the command.
    local function resolve_command(name)
        return state.callable[name] or error(("the plugin %s may not call `%s`; add it to needs.commands")
            :format(state.name, tostring(name)), 3)
    end
    local callers = {}
    return setmetatable({
        call = function(name, ...) return services.usher.call(resolve_command(name), ...) end,
        each = function(name, arguments) return services.usher.each(resolve_command(name), arguments) end,
    }, {
        __index = function(_, key)
            if callers[key] then return callers[key] end
            local name = tostring(key):gsub("_", "-")
            if not state.callable[name] then
                return function(...) return services.usher[resolve_command(name)](...) end
            end
            callers[key] = services.usher[state.callable[name]]
            return callers[key]
        end,
        __newindex = function() error("usher is read-only", 2) end,
        __metatable = false,
    })
end

--- A malformed mail is left as it is, for `mail` to report.
local function is_text_mail(message)
    return type(message) == "table" and type(message.text) == "string" and type(message.subject) == "string"
        and message.html == nil and not message.plain and type(message.attachments or {}) == "table"
        and type(message.button or "") == "string" and type(message.language or "") == "string"
end

--- Returns the plugin's `http` or `mail` function, as `name` selects. That function raises an error unless the plugin
--- declares `name` in its `needs`.
local function guarded_service(state, services, name)
    return function(request)
        if not state.needs[name] then
            error(("the plugin %s may not use %s; add %s = true to needs"):format(state.name, name, name), 2)
        end
        if name == "mail" and is_text_mail(request) and not services.secrets["usher.mailbox"] then
            request = require("node.presentation").mail(state.ctx, request)
        end
        if name ~= "http" or not state.http_watcher then return services[name](request) end
        local results = table.pack(services.http(request))
        state.http_watcher(request, results[1], results[3])
        return table.unpack(results, 1, results.n)
    end
end

--- Returns the table ctx.secrets, and a list of the required secrets that this node lacks. Reading a missing required
--- secret or an undeclared secret from the table raises an error.
local function new_secrets(manifest, services)
    local secrets, declared, missing = {}, {}, {}
    for _, declaration in ipairs(manifest.secrets) do
        local name, suffix = declaration:match "^([^?]+)(.?)$" -- A trailing "?" marks an optional secret.
        secrets[name] = services.secrets[name]
        declared[name] = suffix == "?" and "optional" or "required"
        if not secrets[name] and suffix == "" then missing[#missing + 1] = name end
    end
    return setmetatable(secrets, {
        __index = function(_, name)
            if declared[name] == "optional" then return nil end
            if not declared[name] then
                error(("the plugin does not declare the secret `%s`"):format(tostring(name)), 2)
            end
            error(("this node lacks the secret `%s`; set plugins.%s.secrets.%s in its profile")
                :format(name, manifest.name, name), 2)
        end,
    }), missing
end

--- Adds the methods enqueue, get, set, keys and records to a plugin's `ctx`. Each call runs one transaction, and raises
--- an error if the transaction fails.
local function add_storage(ctx, name, services, check_job)
    -- Runs a built-in command for one of the `ctx` methods below, and returns the response. Error level 3 makes an
    -- error message show the line of the plugin that called the method.
    local function run(self, command, arguments)
        if type(self) ~= "table" or self.name ~= name then error("use a colon, as in ctx:get(key)", 3) end
        local response, message = services.usher.call("usher:" .. command, arguments)
        if response == nil then error(message, 3) end
        return response
    end
    local function encoded(value) return value ~= nil and json.encode(value) or nil end
    function ctx:enqueue(job, data, options)
        check_job(job)
        local arguments = { job, encoded(data) }
        for key, value in pairs(options or {}) do arguments[key] = value end
        -- The command would take a bare number for seconds.
        if tonumber(arguments.delay) then error('delay must be a duration with a unit, such as "30s"', 2) end
        local added = run(self, "enqueue", arguments)
        return added.id, not added.already -- The second result is false if the job already existed.
    end
    function ctx:get(key) return run(self, "plugin-get", { name, key }).value end
    function ctx:set(key, value) run(self, "plugin-set", { name, key, encoded(value) }) end
    function ctx:keys(prefix, after) return run(self, "plugin-keys", { name, prefix or "", after = after }).keys end
    function ctx:records(kind)
        local set = {}
        function set.get(_, id) return run(self, "plugin-records", { name, kind, id = id }).records[1] end
        function set.put(_, id, record) run(self, "plugin-set", { name, id, json.encode(record), kind = kind }) end
        function set.delete(_, id) run(self, "plugin-set", { name, id, kind = kind }) end
        function set.find(_, where, options)
            local arguments = { name, kind, where = where and next(where) and json.encode(where) }
            for key, value in pairs(options or {}) do arguments[key] = value end
            local page = run(self, "plugin-records", arguments)
            return page.records, page.after
        end
        return plugin_records.add_each(set)
    end
end

M.add_storage = add_storage

--- Returns a copy of a plugin's node command with a wrapped `run` function. The wrapper makes the command's context
--- inherit the members of `plugin_ctx`, such as `settings` and `secrets`.
local function with_context(command, plugin_ctx)
    local copy, metatable = {}, { __index = plugin_ctx }
    for key, value in pairs(command) do copy[key] = value end
    copy.run = function(command_ctx, req) return command.run(setmetatable(command_ctx, metatable), req) end
    return copy
end

--- Returns the services for `usher demo`, which has no relay and needs no public URL. The text of each mail goes to
--- the mailbox of the plugin `mail`, where a link without a host works.
local function with_demo_mailbox(services)
    local function keep(message)
        local job, problem, code = services.usher.call("usher:enqueue",
            { "usher.mailbox", json.encode { to = message.to, subject = message.subject, text = message.text,
                button = message.button } })
        return job and true, problem, code
    end
    return setmetatable({ mail = keep, site = services.site or "" }, { __index = services })
end

local function raise_failure(done, message)
    if not done and message ~= nil then error(tostring(message), 0) end
end

--- Runs a plugin's file plugin.lua, and returns the loaded plugin. Raises an error if the file's code fails, or if the
--- plugin definition that it returns is invalid or differs from the stored manifest.
---@param installed { name: string, files: table<string, string>, settings: table, manifest: PluginManifest }
---@param services PluginServices
---@return PluginInstance
function M.load(installed, services)
    if services.secrets["usher.mailbox"] then services = with_demo_mailbox(services) end
    -- `callable` and `needs` start empty, so the plugin's top-level code cannot call commands or send requests.
    local state, log = { name = installed.name, callable = {}, needs = {} }, new_log(services)
    local commands_of_plugin = new_usher(state, services)
    local manifest = installed.manifest
    local definition = plugin_loader.load {
        name = installed.name, manifest = manifest, files = installed.files, chunks = services.chunks,
        builtin = services.require,
        globals = {
            usher = commands_of_plugin, http = guarded_service(state, services, "http"),
            mail = guarded_service(state, services, "mail"), log = log, print = log.info,
            now = services.now, sleep = services.sleep, time = services.time, date = services.date,
        },
    }
    state.callable, state.needs = mistakes.callable_commands(manifest), manifest.needs

    local secrets, missing = new_secrets(manifest, services)
    local venue = services.design or {}
    local ctx = { name = installed.name, settings = mistakes.checked_settings(definition, installed.settings),
        secrets = secrets, log = log,
        site = services.site, usher = commands_of_plugin,
        design = venue, venue = venue.name, venue_address = venue.address, venue_logo = venue.logo,
        now = services.now, sleep = services.sleep, watch_http = function(watcher) state.http_watcher = watcher end }
    state.ctx = ctx
    add_storage(ctx, installed.name, services, mistakes.job_check(definition))

    -- Every plugin has this job, because a rollback to a revision without records can leave it in the queue.
    definition.jobs["usher.migrate"] = definition.jobs["usher.migrate"] or function(_, job)
        local step = assert(services.usher.call("usher:plugin-migrate", { installed.name }))
        if not step.done then return job:repeat_after(MIGRATION_PAUSE) end
    end

    definition.jobs["usher.hook"] = definition.jobs["usher.hook"] or function(_, job)
        local done, problem = services.usher.call("usher:plugin-retry-hook", { installed.name, job.id })
        if not done then return nil, ("order %s: %s"):format(job.data.order, problem) end
    end

    local routes, commands = definition.routes, {}
    for _, route in ipairs(routes) do route.mails = route.mails or manifest.needs.mail == true end
    for _, command in pairs(definition.node_commands) do commands[#commands + 1] = with_context(command, ctx) end
    return {
        definition = definition, ctx = ctx, routes = routes, commands = commands,
        missing_secrets = table.concat(missing, ", "),
        match = function(method, path) return plugin_routes.match(routes, method, path) end,
        serve = function(position, req, output) return plugin_http.serve(routes[position], ctx, req, output) end,
        run_job = function(name, job) return definition.jobs[name](ctx, job) end,
        run_timer = function(name) raise_failure(definition.timers[name].run(ctx)) end,
        run_hook = function(name, event) raise_failure(definition.on[name].run(ctx, event)) end,
    }
end

return M
