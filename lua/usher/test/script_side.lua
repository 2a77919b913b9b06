--- Simulates the scripting part of a node for one test fixture. It runs the node scripts and the plugins' routes, jobs
--- and timers, which all run outside transactions. Their commands go to the fixture's store, and their HTTP requests
--- and mail go to fakes.
local core = require "usher.test.core"
local plugin_keys = require "features.plugins.stored"
local script_vm = require "usher.test.script_vm"
local time_zone = require "base.time_zone"
local url = require "usher.url"

local json = core.json

local M = { SITE = "https://tickets.example" }

local SENDER = "tickets@tickets.example"
local SCRIPT_USER = { name = "script", access = "admin" }
local PLUGIN_ROLE = "plugin" -- The role of a plugin's requests, as in src/policy/plugins/plugin_access.h.
local SCRIPT_GLOBALS = "usher print show sleep exit now time date log on every check append on_job http mail require"
local DAY_MS = 86400000

--- A script VM and the handlers that were registered in it. Each plugin has its own, and all node scripts share one.
---@class ScriptOwner
---@field vm TestVm
---@field jobs table<string, function>
---@field timers { label: string, run: function, due: integer, after: fun(ms: integer): integer }[]
---@field commands table<string, table> Its node commands.
---@field hooks table<string, function[]> The handlers of `on`.
---@field checks table<string, function>
---@field instance? PluginInstance

--- The simulated script host of one test fixture, with its fakes and with the requests, mail and log lines that it has
--- recorded.
---@class ScriptSide
---@field house House The test fixture.
---@field plugins table<string, table> The ScriptOwner of each loaded plugin.
---@field secrets table<string, table<string, string>> The secrets of each plugin.
---@field hosts table<string, table|function> The fake HTTP hosts, by URL prefix.
---@field fake_commands table<string, function>
---@field relay? function The fake mail relay.
---@field responses table<string, table> The stored response for each request ID.
---@field requests SentRequest[]
---@field mail SentMail[]
---@field lines { level: string, text: string }[]
---@field files table<string, string>
local Side = {}
Side.__index = Side

--- Returns the fixture's simulated script host, which runs plugins and node scripts outside transactions. The host is
--- created on first use.
---@param house House The test fixture.
---@return ScriptSide
function M.of(house)
    house.script_side = house.script_side or setmetatable({ house = house, plugins = {}, secrets = {}, hosts = {},
        fake_commands = {}, responses = {}, requests = {}, mail = {}, lines = {}, files = {} }, Side)
    return house.script_side
end

--- Returns the text of an error value, which may be a rejection.
---@param problem any
---@return string
function M.message(problem) return core.redact(tostring(type(problem) == "table" and problem.message or problem)) end

local function raise_or_return(ok, ...)
    if not ok then error((...), 0) end
    return ...
end

--- Calls a function under one of a node's instruction budgets, and raises its errors.
---@param budget "load"|"hook"|"plugin"
---@param f function
function M.call(budget, f, ...) return raise_or_return(core.budgeted(budget, f, ...)) end

-- ---- Commands ----

--- Runs a transaction command on the test fixture's store. Returns the response as JSON, or nil followed by the error's
--- message, code and hint. As on a node, a repeated `--request` ID gets the first response again.
function Side:run(user, words)
    local house, request_key = self.house, nil
    for i, word in ipairs(words) do
        if word == "--request" then request_key = user.name .. " " .. tostring(words[i + 1]) end
    end
    -- A repeated request ID must come with the same arguments. They are joined into one string for the comparison.
    local earlier, line = self.responses[request_key], table.concat(words, "\0")
    if earlier and earlier.line == line then return earlier.text end
    if earlier then return nil, "the request ID was already used for another request", "CONFLICT" end
    -- `json_or_code` is the JSON response on success, and the error code otherwise.
    local ok, json_or_code, message, hint, _, is_unknown_command = house.store:run(house.vm, words, house.now, user)
    if is_unknown_command then hint = "if it is a node command, supply it with house:fake_command" end
    if not ok then return nil, message, json_or_code, hint ~= "" and hint or nil end
    if request_key then self.responses[request_key] = { line = line, text = json_or_code } end
    return json_or_code
end

--- Decodes a JSON response. If `text` is nil, it returns nil and the other arguments, which describe the error.
local function decoded(text, ...)
    if text == nil then return nil, ... end
    return (json.decode(text))
end

--- Returns a wrapper for the script global `usher`. If the test has faked a command with House:fake_command, the
--- wrapper calls the fake. Other commands run normally. This applies to usher.call(NAME), usher.each(NAME) and
--- usher.NAME(). `side` is the fixture's simulated script host.
local function with_fakes(side, usher, adapt)
    -- Returns the function that fakes a command, or nil. "usher:set-event" and "set_event" both mean "set-event".
    local function fake(name)
        local f = side.fake_commands[tostring(name):gsub("^usher:", ""):gsub("_", "-")]
        return f and function(...) return adapt(f(...)) end
    end
    return setmetatable({
        call = function(name, ...)
            if fake(name) then return fake(name)(...) end
            return usher.call(name, ...)
        end,
        each = function(name, arguments)
            if not fake(name) then return usher.each(name, arguments) end
            local rows, at = assert(fake(name)(arguments)), 0
            return function()
                at = at + 1
                return rows[at]
            end
        end,
    }, { __index = function(_, name) return fake(name) or usher[name] end,
        __call = function(_, version) return usher(version) end })
end

-- ---- HTTP and mail ----

--- Returns the fake HTTP host whose URL prefix is the longest match for `address`, or nil.
local function host_for(side, address)
    local found
    for prefix in pairs(side.hosts) do
        if address:sub(1, #prefix) == prefix and #prefix > #(found or "") then found = prefix end
    end
    return side.hosts[found]
end

--- Returns an HTTP request as the fake remote host receives it, with secrets replaced by their values.
local function received_request(method, address, body, header_lines)
    local request = { method = method, url = address, path = address:match "^%a+://[^/]*([^?]*)", headers = {},
        query = url.parse_query(address:match "%?(.*)" or ""), body = body and core.reveal(body) or "" }
    for _, line in ipairs(header_lines) do
        local name, value = core.reveal(line):match "^([^:]*): (.*)$"
        request.headers[name:lower()] = value
    end
    if (request.headers["content-type"] or ""):find "json" then
        request.json = json.decode(request.body)
    else
        request.form = url.parse_query(request.body)
    end
    return request
end

--- Implements host.http for tests: records the request and returns the response of the matching fake host. The
--- ignored parameter is the timeout, and `...` are the request's header lines.
function Side:http(method, address, _, body, ...)
    local fake = host_for(self, address)
    if not fake then
        return nil, ("%s is not in `outgoing`; supply it with house:fake_http"):format(address), "NOPERM"
    end
    local request = received_request(method, address, body, { ... })
    self.requests[#self.requests + 1] = request
    local response, message, code = fake, nil, nil
    if type(fake) == "function" then response, message, code = fake(request) end
    if not response and message then return nil, message, code or "UNKNOWN" end
    response = response or {}
    local head, is_json = {}, type(response.body) == "table"
    local default_headers = is_json and { ["content-type"] = "application/json" } or {}
    for name, value in pairs(response.headers or default_headers) do
        head[#head + 1] = ("%s: %s\n"):format(name:lower(), value)
    end
    local response_body = response.body or ""
    if is_json then response_body = json.encode(response_body) end
    return response.status or 200, core.redact(table.concat(head)), core.redact(response_body)
end

--- Implements host.mail for tests: records the mail unless the fake relay rejects it. `fields` is the table that the
--- script passed to `mail`. The two ignored parameters are the relay's user and password, and `...` are the recipients.
function Side:deliver(fields, message, _, _, sender, ...)
    -- `to = ...` keeps only the first recipient.
    local mail = { from = sender, recipients = { ... }, to = ..., subject = fields.subject, text = fields.text,
        html = fields.html, attachments = fields.attachments or {}, id = fields.id, message = message }
    if self.relay then
        local accepted, problem, code = self.relay(mail)
        if not accepted then return nil, problem or "the relay rejected the mail", code or "UNKNOWN" end
    end
    self.mail[#self.mail + 1] = mail
    return true
end

-- ---- Loading plugins and node scripts ----

--- Returns a function that takes a time and returns the time of a timer's next run. If `time_of_day_ms` is given, the
--- timer runs daily at that local time in the time zone `zone`. Otherwise it runs every `period` ms.
local function schedule(period, time_of_day_ms, zone)
    if not time_of_day_ms then return function(ms) return ms + period end end
    return function(ms)
        local day = ms // DAY_MS - 1 -- Start a day early, because the local date may be behind UTC.
        while true do
            local local_seconds = (day * DAY_MS + time_of_day_ms) // 1000
            -- If daylight saving time skips this local time, use the time one hour later.
            local due = time_zone.utc(zone, local_seconds) or time_zone.utc(zone, local_seconds + 3600)
            if due * 1000 > ms then return due * 1000 end
            day = day + 1
        end
    end
end

--- Returns a table with the functions `on_job`, `check`, `on` and `every`, with which a script registers its handlers.
--- They store the handlers in `owner`, the record of one plugin or of the node scripts.
local function new_registrar(side, owner)
    local host = {}
    function host.on_job(name, f) owner.jobs[name] = f end
    function host.check(name, f) owner.checks[name] = f end
    function host.on(name, f)
        owner.hooks[name] = owner.hooks[name] or {}
        table.insert(owner.hooks[name], f)
    end
    function host.every(period, f, options, time_of_day_ms, zone)
        local next_time_after = schedule(period, time_of_day_ms, zone)
        owner.timers[#owner.timers + 1] = { label = options and options.label or "every", run = f,
            after = next_time_after, due = options and options.at_start and side.house.now
                or next_time_after(side.house.now) }
    end
    return host
end

--- Creates the script VM and the handler tables for one plugin, or for all node scripts. The `host` table gives the VM
--- test versions of the functions that C code provides on a real node. Commands that the VM sends run as `user`.
---@return ScriptOwner
function Side:new_owner(user)
    local owner = { jobs = {}, timers = {}, commands = {}, hooks = {}, checks = {} }
    local house, host, mail_fields = self.house, new_registrar(self, owner), nil
    function host.call(...) return decoded(self:run(user, { ... })) end
    function host.define(name) return (decoded(house.store:define(house.vm, name))) end
    function host.now() return house.now end
    function host.sleep(ms) house:at(house.now + ms) end
    function host.exit() error("exit() is not available in a handler", 3) end
    function host.listens() return false end
    function host.log(level, text) self.lines[#self.lines + 1] = { level = level, text = text } end
    function host.emit(_, text) host.log("info", (text:gsub("\n$", ""))) end
    function host.http(...) return self:http(...) end
    function host.mail(...) return self:deliver(mail_fields, ...) end
    function host.mail_sender() return SENDER end
    function host.append(file, text)
        self.files[file] = (self.files[file] or "") .. text
        return true
    end
    owner.host, owner.vm = host, script_vm.new(host)
    local runtime = owner.vm.runtime
    local send = runtime.mail
    runtime.usher = with_fakes(self, runtime.usher, owner.vm.require("node.order_fields").adapt)
    -- Save the table that the script passes to mail(). The test records its fields, but the runtime passes only the
    -- encoded message to host.mail.
    function runtime.mail(fields)
        mail_fields = fields
        return send(fields)
    end
    return owner
end

--- Registers one command definition, or a list of them, by name in owner.commands.
local function add_commands(owner, commands)
    local is_single = commands.name
    for _, command in ipairs(is_single and { commands } or commands) do owner.commands[command.name] = command end
end

--- Loads a plugin into a new script VM, as a node does. Returns a ScriptOwner, which holds the VM and the plugin's
--- handlers. `record` is the stored plugin, including its files.
function Side:load_plugin(record)
    local owner = self:new_owner { name = "plugin:" .. record.name, access = "operator", roles = { PLUGIN_ROLE } }
    local secrets = {}
    for name, value in pairs(self.secrets[record.name] or {}) do
        secrets[name] = core.codecs.crypto.secret(name, value)
    end
    local load_plugin = owner.vm.runtime.plugin_loader(record, { chunks = owner.vm.chunks, secrets = secrets,
        site = M.SITE,
        set_global = function(name, value) owner.vm.globals[name] = value end,
        redact = core.redact,
        loaded = function(instance) owner.instance = instance end,
    })
    M.call("load", load_plugin)
    add_commands(owner, owner.instance.commands)
    return owner
end

--- Loads the enabled plugins that are new or have changed since the last call, and drops those that were disabled or
--- removed.
function Side:refresh()
    local store, current = self.house.store, {}
    for i, record in ipairs(store:plugins()) do
        if record.enabled then
            local plugin, stored = self.plugins[record.name], store:value(plugin_keys.plugin.prefix .. record.name)
            if not plugin or plugin.stored ~= stored then -- The plugin is new, or its stored record has changed.
                local with_files = true
                plugin = self:load_plugin(store:plugins(with_files)[i])
            end
            plugin.stored, current[record.name] = stored, plugin
        end
    end
    self.plugins = current
end

--- Runs a node script in the VM that all of the fixture's scripts share. If the script returns command definitions,
--- they are registered as node commands.
function Side:load_script(text, name)
    if not self.scripts then
        self.scripts = self:new_owner(SCRIPT_USER)
        local vm = self.scripts.vm
        M.add_script_globals(vm)
        function vm.globals.command(definition) return definition end
    end
    local vm = self.scripts.vm
    local commands = M.call("load", vm.chunks.compile(text, name, setmetatable({}, { __index = vm.globals })))
    if type(commands) == "table" then add_commands(self.scripts, commands) end
end

--- Defines the globals that scripts use, such as `usher` and `http`, in a test VM.
---@param vm TestVm
function M.add_script_globals(vm)
    for global in SCRIPT_GLOBALS:gmatch "%S+" do vm.globals[global] = vm.runtime[global] end
end

--- Returns a list of the fixture's script VMs, each with its registered handlers. The VM of the node scripts comes
--- first, followed by those of the enabled plugins, sorted by name.
---@return ScriptOwner[]
function Side:owners()
    self:refresh()
    -- self.scripts is nil if no node script is loaded, and a disabled plugin has no VM. A nil adds nothing to the list.
    local owners = { self.scripts }
    for _, record in ipairs(self.house.store:plugins()) do owners[#owners + 1] = self.plugins[record.name] end
    return owners
end

--- Returns the job handler for a queue such as "crm/notify", or nil. The part before the slash is a plugin's name, or
--- "policy" for the policy's jobs, which node scripts handle.
function Side:job_handler(queue)
    self:refresh()
    local name, job = queue:match "^([^/]*)/(.*)$"
    local owner = name == "policy" and self.scripts or self.plugins[name]
    local handler = owner and owner.jobs[job]
    return handler and function(...) return M.call("hook", handler, ...) end
end

return M
