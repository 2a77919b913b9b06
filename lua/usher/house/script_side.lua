--- Drives the script host of one test fixture. That is a node's own host (src/script/trial/spec_host.h), which runs
--- everything outside transactions. This module answers its messages with the fixture's store, clock and fakes.
local core = require "usher.house.core"
local unbundled = require "usher.house.unbundled"
local url = require "usher.url"
local words = require "usher.house.words"

local json = core.json

local M = {}

--- If the debugger has set this, it collects the text of the files that hosts run, by their names in a trace.
---@type table<string, string>?
M.sources = nil
--- The debugger's function that reports a complete trace, and ends the process.
---@type fun()?
M.on_traced = nil

--- A stream or a loop with `sleep` may never end, and must fail the test instead of hanging it.
local MESSAGES_MAX = 1000000

--- What the host has reported about one route, job, check, node command or client script.
---@class ScriptWork
---@field output { kind: string, text: string }[]
---@field on_frame? fun(kind: string, text: string, columns: string) Gets the output instead.
---@field head? { status: integer, type: string, lines: string }
---@field outcome table The last value of the message "done".

---@class ScriptSide
---@field house House The test fixture.
---@field host any
---@field work table<integer, ScriptWork>
---@field failures { label: string, error: string }[] The timers and hooks that have failed, until they are reported.
---@field secrets table<string, table<string, string>> The secrets of each plugin.
---@field hosts table<string, table|function> The fake HTTP hosts, by URL prefix.
---@field fake_commands table<string, function>
---@field relay? function The fake mail relay.
---@field mail_fields table What was passed to the latest call of `mail`.
---@field requests SentRequest[]
---@field mail SentMail[]
---@field lines { level: string, text: string }[]
---@field files table<string, string>
---@field writes integer How many of the scripts' commands have changed anything.
---@field scripts ScriptFile[] The node scripts.
---@field declared? any The argument of the latest call `usher "VERSION"`.
---@field fires_hooks? boolean Whether commands fire the node scripts' hooks.
---@field is_settling? boolean
---@field handlers table<string, function> They replace the handlers of these kinds of messages.
---@field on_message? fun() It is called for each message, and their number is then not limited.
local Side = {}
Side.__index = Side

local function default_of(name)
    for _, key in ipairs(require "node.config.keys") do
        if key[1] == name then return key.default end
    end
end

--- Returns the fixture's script side, which is created on first use.
---@param house House The test fixture.
---@param seed? integer For the random numbers and request IDs of a new one.
---@return ScriptSide
function M.of(house, seed)
    house.script_side = house.script_side or setmetatable({ house = house, work = {}, failures = {}, hosts = {},
        secrets = {}, fake_commands = {}, mail_fields = {}, requests = {}, mail = {}, lines = {}, files = {},
        writes = 0, scripts = {}, handlers = {},
        host = core.script_host { site = "https://tickets.example", sender = "tickets@tickets.example",
            seed = seed or 0,
            memory_bytes = default_of "script_memory_bytes", instructions = default_of "script_instructions" } }, Side)
    return house.script_side
end

---@param script ScriptFile
local function note_sources(script)
    if not M.sources or M.sources[script.name] == script.text then return end
    M.sources[script.name] = script.text
    for name, text in pairs(unbundled(script.modules or "")) do
        M.sources[(script.name:match "^.*/" or "") .. name] = text
    end
end

--- Returns the host, with the fixture's current store, policy and time.
function Side:current()
    local house = self.house
    self.host:use(house.store, house.vm, house.now)
    for _, script in ipairs(self.scripts) do note_sources(script) end
    return self.host
end

--- Returns the host, once it runs the plugins that are enabled. Fails the test if one of them does not load.
function Side:ready()
    local problem = self:current():sync()
    if problem then words.fail("the plugin does not load in the script VM: " .. problem) end
    for _, plugin in ipairs(M.sources and self.house.store:plugins(true) or {}) do
        for name, text in pairs(plugin.files or {}) do
            if name:find "%.lua$" then M.sources[plugin.name .. "/" .. name] = text end
        end
    end
    return self.host
end

--- Reads a script with its modules, or fails the test.
---@param path string It is looked up next to the spec first.
---@return ScriptFile
function Side:read_script(path)
    local _, spec = words.caller()
    for _, name in ipairs { (spec and spec:match "^(.*)/[^/]*$" or ".") .. "/" .. path, path } do
        local file <close> = io.open(name)
        local text = file and file:read "a"
        if text then
            local modules, problem = self:current():modules(name, text)
            if not modules then words.fail("the script does not start: " .. problem) end
            return { name = name, text = text, modules = modules, args = {} }
        end
    end
    return words.fail(("there is no script %s"):format(path)) --[[@as ScriptFile]]
end

-- ---- The host's messages ----

local on = {}

function on.run(self, id, command, user)
    local house = self.house
    user.remembers_requests = true
    house.store:run(house.vm, command, house.now, user)
    if select(2, house.store:written()) then self.writes = self.writes + 1 end
    self.host:ran(id)
end

local function message_of(problem) return tostring(type(problem) == "table" and problem.message or problem) end

function on.command(self, id, name, ...)
    local ok, response, message, code, hint = pcall(self.fake_commands[name], ...)
    self.host:reply(id, nil, json.encode(ok and { response = response, message = message, code = code, hint = hint }
        or { raised = message_of(response) }))
end

--- Answers with the results of `f`. If it raises an error, so does the script's call (script_vm.lua).
local function reply_with(self, id, f, ...)
    local ok, code, text, status, head = pcall(f, self, ...)
    if not ok then code, text = "INTERNAL", message_of(code) end
    self.host:reply(id, code, text, status, head)
end

--- Returns the fake HTTP host whose URL prefix is the longest match for `address`, or nil.
local function host_for(self, address)
    local found
    for prefix in pairs(self.hosts) do
        if address:sub(1, #prefix) == prefix and #prefix > #(found or "") then found = prefix end
    end
    return self.hosts[found]
end

local function received_request(method, address, body, header_lines)
    local request = { method = method, url = address, path = address:match "^%a+://[^/]*([^?]*)", headers = {},
        query = url.parse_query(address:match "%?(.*)" or ""), body = body }
    for _, line in ipairs(header_lines) do
        local name, value = line:match "^([^:]*): (.*)$"
        request.headers[name:lower()] = value
    end
    if (request.headers["content-type"] or ""):find "json" then
        request.json = json.decode(request.body)
    else
        request.form = url.parse_query(request.body)
    end
    return request
end

local function serve_http(self, method, address, body, ...)
    local fake = host_for(self, address)
    if not fake then return "NOPERM", ("%s is not in `outgoing`; supply it with house:fake_http"):format(address) end
    local request = received_request(method, address, body, { ... })
    self.requests[#self.requests + 1] = request
    local response, message, code = fake, nil, nil
    if type(fake) == "function" then response, message, code = fake(request) end
    if not response and message then return code or "UNKNOWN", message end
    response = response or {}
    local head, is_json = {}, type(response.body) == "table"
    local default_headers = is_json and { ["content-type"] = "application/json" } or {}
    for name, value in pairs(response.headers or default_headers) do
        head[#head + 1] = ("%s: %s\n"):format(name:lower(), value)
    end
    return nil, is_json and json.encode(response.body) or response.body or "", response.status or 200,
        table.concat(head)
end

function on.http(self, id, ...) reply_with(self, id, serve_http, ...) end

local function relay_mail(self, message, sender, ...)
    local fields = self.mail_fields
    local mail = { from = sender, recipients = { ... }, to = (...), subject = fields.subject, text = fields.text,
        html = fields.html, attachments = fields.attachments or {}, id = fields.id, message = message }
    if self.relay then
        local accepted, problem, code = self.relay(mail)
        if not accepted then return code or "UNKNOWN", problem or "the relay rejected the mail" end
    end
    self.mail[#self.mail + 1] = mail
    return nil, ""
end

function on.mail_fields(self, fields) self.mail_fields = fields end
function on.mail(self, id, ...) reply_with(self, id, relay_mail, ...) end

function on.busy() end
function on.traced() assert(M.on_traced)() end
function on.sleep(self, due) self.house:at(math.max(due, self.house.now)) end
function on.log(self, level, text) self.lines[#self.lines + 1] = { level = level, text = text } end
function on.failed(self, label, problem) self.failures[#self.failures + 1] = { label = label, error = problem } end

function on.append(self, path, text)
    local file = path:match "[^/]*$"
    self.files[file] = (self.files[file] or "") .. text
end

local function work_of(self, id)
    self.work[id] = self.work[id] or { output = {}, outcome = {} }
    return self.work[id]
end

function on.output(self, id, kind, text, columns)
    local work = work_of(self, id)
    if work.on_frame then return work.on_frame(kind, text, columns) end
    table.insert(work.output, { kind = kind, text = text })
end

function on.done(self, id, outcome) work_of(self, id).outcome = outcome end

function on.head(self, id, status, content_type, lines)
    work_of(self, id).head = { status = status, type = content_type, lines = lines }
end

local function handle(self, kind, ...)
    if kind then (self.handlers[kind] or on[kind])(self, ...) end
    return kind
end

--- Lets the host run until it has nothing left to do.
function Side:settle()
    local was_settling = self.is_settling
    local _ <close> = setmetatable({}, { __close = function() self.is_settling = was_settling end })
    self.is_settling = true
    for _ = 1, self.on_message and math.maxinteger or MESSAGES_MAX do
        if self.on_message then self.on_message() end
        if not handle(self, self:current():step()) then return end
    end
    words.fail(("a plugin or script has not ended after %d commands, writes and pauses"):format(MESSAGES_MAX))
end

--- Runs the work with this ID to its end, and returns what the host has reported about it.
---@param id integer
---@return ScriptWork
function Side:finish(id)
    self:settle()
    local work = work_of(self, id)
    self.work[id] = nil
    return work
end

--- Runs the timers or hooks that have been started to their end. Fails the test if one of them raises an error.
function Side:finish_handlers()
    self:settle()
    local failure = self.failures[1]
    self.failures = {}
    if failure then words.fail(("%s failed: %s"):format(failure.label, failure.error)) end
end

--- Loads a node script, and returns the error if that fails.
---@param script ScriptFile
---@return string?
function Side:load(script)
    note_sources(script)
    local problem = self:current():load(script.name, script.text, script.modules or "")
    self:settle()
    if not problem then table.insert(self.scripts, script) end
    return problem
end

--- Lets the store's next writes fire the hook `commit`.
function Side:follow_commits()
    self.fires_hooks = true
    self:current():follow_commits(true)
end

--- Runs a client script to its end, and returns the value of the message "done".
---@param script ScriptFile
---@param user table
---@param on_frame fun(kind: string, text: string, columns: string): string? Returns the answer to a question, as JSON.
---@return table
function Side:run_client(script, user, on_frame)
    note_sources(script)
    self:current():add_built_in()
    local id, problem = self.host:script(script.name, script.text, script.args, user, script.modules or "",
        script.dry_run)
    if not id then return { status = 1, code = "BUSY", message = problem } end
    work_of(self, id).on_frame = function(...)
        local answer = on_frame(...)
        if answer then self.host:answer(id, answer) end
    end
    return self:finish(id).outcome
end

--- Runs the hooks for what the fixture has just changed, if its commands fire hooks.
---@param house House The test fixture.
function M.run_hooks(house)
    local side = house.script_side
    if side and side.fires_hooks and not side.is_settling then side:finish_handlers() end
end

return M
