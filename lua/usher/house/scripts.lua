--- The methods with which a test fixture runs routes, timers, node commands and node scripts, and fakes the systems
--- that they talk to (docs/program/plugins.md).
local core = require "usher.house.core"
local script_side = require "usher.house.script_side"
local shapes = require "base.shapes"
local url = require "usher.url"
local words = require "usher.house.words"

local json = core.json

--- House:advance stops after this many steps, so that a very frequent timer fails the test instead of hanging it.
local STEPS_MAX = 100000

---@class (partial) House
local House = {}

-- ---- Routes ----

--- The options of `house:request`.
---@class TestRequest
---@field body? string|table The body. A table is sent as JSON.
---@field form? table The fields of a URL-encoded form, instead of `body`.
---@field headers? table<string, string> The request's headers.
---@field user? table The caller, as for `house:as`: `{ access = "operator" }` or `{ guest = "ann" }`.

--- The response that `house:request` returns.
---@class TestResponse
---@field status integer The HTTP status.
---@field headers table<string, string> The headers by lowercase name.
---@field body string The body. A stream is read to its end.
---@field json? any The decoded body, if it is JSON.
---@field error? string The error that the route raised, which a node would only log.

local REQUEST_OPTIONS = { body = true, form = true, headers = true, user = true }

--- Returns the body and the header lines of the HTTP request that the options of House:request describe.
local function encode_request(options)
    local body, headers, lines = options.body or "", {}, {}
    if options.form then
        body, headers["content-type"] = url.query(options.form), "application/x-www-form-urlencoded"
    elseif type(body) == "table" then
        body, headers["content-type"] = json.encode(body), "application/json"
    end
    for name, value in pairs(options.headers or {}) do headers[name:lower()] = value end
    for name, value in pairs(headers) do lines[#lines + 1] = ("%s:%s\n"):format(name, value) end
    return body, table.concat(lines)
end

--- Returns what a route has sent as one table.
---@param work ScriptWork
---@return TestResponse
local function response_of(work, method)
    local head, outcome, parts = work.head, work.outcome, {}
    for i, part in ipairs(method ~= "HEAD" and work.output or {}) do parts[i] = part.text end
    local response = { status = head and head.status or outcome.status, headers = {}, body = table.concat(parts),
        error = outcome.message }
    if not head then return response end
    response.headers["content-type"] = head.type ~= "" and head.type or nil
    for name, value in head.lines:gmatch "([^:]+): ([^\r]*)\r\n" do response.headers[name:lower()] = value end
    if (response.headers["content-type"] or ""):find "json" then response.json = json.decode(response.body) end
    return response
end

--- Sends a request to a plugin's route. The caller is anonymous, unless you pass `user` or use `house:as`.
---@param line string The method and the path, such as `"GET /x/crm/orders?event=1"`. `$NAME` is an order's ID.
---@param options? TestRequest The body, the headers and the caller.
---@return TestResponse response The response. Its status is 500 if the route raised an error.
function House:request(line, options)
    options = options or {}
    local problem = shapes.unknown_key(options, REQUEST_OPTIONS)
    if problem then words.fail("house:request: " .. problem) end
    -- Replace $NAME with the ID of the order called NAME, or else of the newest order of the customer NAME.
    local expanded = line:gsub("%$([%w_]+)", function(who) return self.named[who] or self.newest[who] end)
    local method, name, path, query = expanded:match "^(%u+) /x/([^/]+)(/[^?]*)%??(.*)$" -- METHOD /x/NAME/PATH?QUERY
    if not method then words.fail(('house:request expects a line such as "GET /x/NAME/PATH", not %q'):format(line)) end
    local user -- The request is anonymous by default.
    if options.user then
        user = self:as(options.user).user
    elseif not rawget(self, "store") then
        -- house:as(user) returns a wrapper of the test fixture that has no `store` field of its own. Use its user.
        user = self.user
    end
    local side, body, headers = script_side.of(self), encode_request(options)
    local id, status, allowed_methods = side:ready():route({ plugin = name, method = method, path = path, query = query,
        headers = headers, body = body, address = "192.0.2.1", guest = user and user.guest or "guest" }, user)
    if id then return response_of(side:finish(id), method) end
    if allowed_methods == "" then return { status = status, body = "", headers = {} } end
    return { status = method == "OPTIONS" and 204 or 405, body = "", headers = { allow = allowed_methods } }
end

-- ---- Timers ----

--- Runs the timers that are due. Each timer runs only once, even if several of its periods have passed. Fails the test
--- if a timer raises an error.
---@return integer count The number of timers that ran.
function House:run_timers()
    local side, now, count = script_side.of(self), self.now, 0
    while side:ready():timer(now) do
        count = count + 1
        side:finish_handlers()
    end
    return count
end

--- Returns the next time at which a timer or a job is due, but no later than `limit` and no earlier than now.
local function next_due(self, limit)
    limit = math.min(limit, script_side.of(self):ready():timer_due() or limit)
    for _, job in ipairs(self:jobs()) do
        if job.due_at and job.due_at > self.now then limit = math.min(limit, job.due_at) end
    end
    return math.max(limit, self.now)
end

--- Advances the clock, and runs every timer and job at the moment when it is due, as the leader would.
---@param duration string|integer A duration such as `"2h"`, or seconds.
---@return table[] attempts The jobs that were run, as for `house:run_jobs`.
function House:advance(duration)
    local ms = core.codecs.duration(tostring(duration))
    if not ms then words.fail(("%s is not a duration such as 16m"):format(tostring(duration))) end
    local stop, attempts = self.now + ms, {}
    for _ = 1, STEPS_MAX do
        self:run_timers()
        local ran = self:run_jobs()
        table.move(ran, 1, #ran, #attempts + 1, attempts)
        if self.now >= stop then return attempts end
        self:at(next_due(self, stop))
    end
    words.fail(("house:advance needs more than %d steps; skip idle time with house:pass"):format(STEPS_MAX))
end

-- ---- Node scripts and node commands ----

--- Loads a [node script](../program/node-scripts.md#node-scripts), and fails the test if it raises an error. Its hook
--- `start` runs, and from then on the fixture's changes fire the hooks `commit` and `policy`. An error in a handler
--- fails the test.
---@param script string The path of a file, which is looked up next to the spec first, or Lua source.
---@param options? { hooks: boolean } With `hooks = false`, only `house:fire` fires those hooks.
function House:script(script, options)
    local side = script_side.of(self)
    local problem = options and shapes.unknown_key(options, { hooks = true }, "option")
    if problem then words.fail("house:script: " .. problem) end
    local source = { name = "script", text = script, args = {} }
    if script:find "^[^\n]*%.lua$" then
        source = side:read_script(script)
        source.name = script
    end
    side:ready()
    problem = side:load(source)
    if problem then words.fail("the script does not load: " .. problem) end
    if options and options.hooks == false then return end
    side:follow_commits()
    side.host:add_built_in()
    side.host:start_newest()
    side:finish_handlers()
end

--- Calls the handlers that node scripts have registered with `on`. Use it for what no command of a fixture causes,
--- such as a change of the leader.
---@param hook string The hook's name, such as `"commit"`.
---@param payload? table What the handlers receive.
function House:fire(hook, payload)
    local side = script_side.of(self)
    local is_handled = side:ready():fire(hook, next(payload or {}) and json.encode(payload) or "{}")
    if not is_handled then words.fail(("no script handles the hook '%s'"):format(hook)) end
    side:finish_handlers()
end

--- Runs a health check that a node script has registered for the `doctor` command.
---@param name string The check's name.
---@return "ok"|"warn"|"error" status The check's result.
---@return string? text Its text.
---@return string? advice What to do about it, if the check says.
function House:check(name)
    local side = script_side.of(self)
    local id = side:ready():check(name)
    if not id then words.fail(("no script has the check '%s'"):format(name)) end
    local work = side:finish(id)
    if work.outcome.message then words.fail(("the check '%s' failed: %s"):format(name, work.outcome.message)) end
    local result = json.decode(work.output[#work.output].text)
    if result.advice ~= "" then return result.status, result.text, result.advice end
    return result.status, result.text
end

--- Runs a node command as the test fixture's user. A node command runs on one node, outside a transaction. The command
--- must be defined by a plugin or a script.
---@param name string The command's name.
---@param req? table The arguments by name, as `run` receives them. They are not parsed, and get no defaults.
---@return any response The decoded response, or nil if the command was rejected.
---@return table|nil rejection The rejection, with `code`, `message` and `hint`.
function House:node_command(name, req)
    local side = script_side.of(self)
    local id = side:ready():command(name, json.encode(req or {}), self.user)
    if not id then words.fail(("no plugin or script has the node command '%s'"):format(name)) end
    local outcome = side:finish(id).outcome
    if not outcome.code then return (json.decode(outcome.json)) end
    local rejection = json.decode("{" .. outcome.json:gsub("^,", "") .. "}")
    rejection.code, rejection.message = outcome.code, outcome.message
    rejection.hint = outcome.hint ~= "" and outcome.hint or nil
    return nil, rejection
end

-- ---- Fakes ----

--- A request that a plugin or a script has sent with `http`. Secrets in the request appear as plain text.
---@class SentRequest
---@field method string The method.
---@field url string The whole URL.
---@field path string The URL's path.
---@field query table<string, string> The parameters of the URL's query.
---@field headers table<string, string> The headers by lowercase name.
---@field body string The body, which may be empty.
---@field json? any The decoded body, if it was sent as JSON.
---@field form? table<string, string> The fields of any other body, decoded as a form.

--- A mail that a plugin or a script has sent.
---@class SentMail
---@field from string The sender's address.
---@field to string The first recipient's address.
---@field recipients string[] The addresses of all recipients, including `cc` and `bcc`.
---@field subject string The subject.
---@field text? string The plain text.
---@field html? string The HTML.
---@field attachments table[] The attachments, as they were passed to `mail`.
---@field id? string The `id` that was passed to `mail`.
---@field message string The encoded message that the relay would receive.

--- Fakes a remote host for all URLs that start with `prefix`. A request that matches no fake host fails with `NOPERM`,
--- as if the profile's `outgoing` setting did not allow its URL.
---@param prefix string The start of the URLs, such as `"https://crm.example"`. The longest prefix wins.
---@param response? table|function A table with `status`, `headers` and `body`, or a function that receives a
--- [SentRequest](#sentrequest) and returns such a table. The function returns `nil, message` to simulate an unreachable
--- host. The default status is 200, and a `body` that is a table is sent as JSON.
function House:fake_http(prefix, response) script_side.of(self).hosts[prefix] = response or {} end

--- Fakes the mail relay, which otherwise accepts every mail.
---@param relay? function It receives a [SentMail](#sentmail), and returns true or `nil, message, code`.
function House:fake_mail(relay) script_side.of(self).relay = relay end

--- Defines a fake command that plugins and scripts can call. It replaces a built-in command of that name.
---@param name string The command's name.
---@param run function It receives the arguments of the call, and returns the response or `nil, message, code`.
function House:fake_command(name, run)
    local side = script_side.of(self)
    side.fake_commands[name] = run
    local names = {}
    for faked in pairs(side.fake_commands) do names[#names + 1] = faked end
    side:current():fake(table.concat(names, "\n"))
end

--- Lists the HTTP requests that have reached a fake host.
---@return SentRequest[] requests The requests, oldest first.
function House:sent_http() return script_side.of(self).requests end

--- Lists the mail that the relay has accepted.
---@return SentMail[] mail The mail, oldest first.
function House:sent_mail() return script_side.of(self).mail end

--- Lists what plugins and scripts have logged or printed.
---@return { level: string, text: string }[] lines The lines, oldest first.
function House:logged() return script_side.of(self).lines end

--- Reads a file that a script has written with `append`.
---@param file string The file's name.
---@return string|nil text The contents, or nil if nothing was written.
function House:appended(file) return script_side.of(self).files[file] end

return House
