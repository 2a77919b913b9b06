--- Implements the globals of node scripts, console statements and node commands. script_types.lua documents them for
--- users. The globals are built on the following functions, which C provides in `host`. The results of a function come
--- after "->". A "|" separates its results on success from its results on failure.
---   host.call(arg, ...)              runs a command and yields -> response | nil, message, code, hint
---   host.ask(arg, ...)               is like host.call -> JSON text, decoded response | nil, message, code, hint
---   host.emit(kind, text, columns)   sends output to the client, and yields while the client is slow
---   host.extended()                  -> whether the client understands the extended frames
---   host.respond(text)               appends to the JSON response of a node command, which must then return nothing
---   host.define(name)                -> the command's definition, or nil
---   host.sleep(ms), host.exit(status), host.now(), host.log(level, text)
---   host.applied()                   -> the index of this node's last committed entry
---   host.orders_in_log(after, last, marks) -> the last index that it has read | nothing, if the log lacks an entry
---                                    It sets marks[ID] to what first happened to each order: "created" or "changed".
---   host.on(name, f, options), host.every(ms, f, options), host.check(name, f)
---   host.next(result)                -> event, dropped (a handler's next event as JSON, and a count of lost events)
---   host.guard(f, ...)               -> true, ... | false, the error value or {message, traceback}
---   host.failed(message)             counts and logs an error in a handler
---   host.append(file, text)          -> true | nil, message, code
---   host.http(method, url, timeout, body, header, ...) -> status, head, body | nil, message, code, hint
---   host.mail(message, user, password, sender, recipient, ...) -> true | nil, message, code, hint
---   host.mail_sender()               -> the profile's mail.from, or nil if it has no relay
---   host.spec                        is set only in a test, for usher/house/script_vm.lua
local host = ...
local cluster_support = require "node.scripts.cluster_support"
local command_words = require "node.scripts.command_words"
local dates = require "base.dates"
local globals = require "node.scripts.globals"
local nil_keys = require "node.scripts.nil_keys"
local order_fields = require "node.scripts.order_fields"
local page_reader = require "node.scripts.page_reader"
local stepping = require "node.api.stepping"

---@class (partial) HandlerOptions
---@field label? string The name under which `scripts` lists a timer of a plugin.

---@class (partial) Context
---@field resume function Sends the command with which the client can resume a stream.
---@field frame function Sends a part of a stream.

local M = { new_globals = globals.new, definition = host.define }

cluster_support.open(host)
page_reader.open(host)

--- Raises the failure of a command as an error. The error value is the table { code, message, hint }.
local function raise_rejection(message, code, hint)
    error({ code = code or "INTERNAL", message = message, hint = hint }, 0)
end

local COLON = "write usher.%s with a dot, not a colon"

local display -- node.value_display, once a client that needs it has sent code.
local last_rejection = {}

--- Prints the notes about an added or changed event, because a script rarely looks at that response.
local function warn_of_event(response)
    local id, notes = rawget(response, "event"), rawget(response, "notes")
    if type(id) ~= "string" or type(notes) ~= "table" or not rawget(response, "counts") then return end
    for _, note in ipairs(notes) do host.emit("progress", ("warning: event %s: %s\n"):format(id, note)) end
end

local function received(response, ...)
    if type(response) == "table" then warn_of_event(response) end
    if response == nil then last_rejection = { ... } elseif display then display.note_response(response) end
    return order_fields.adapt(response, ...)
end

local function send(...)
    page_reader.before_command((...))
    return received(host.call(...))
end

local function table_arguments(name, arguments) return command_words.of_table(name, host.define(name), arguments) end

local function is_list(value) return type(value) == "table" and json.is_list(value) end

--- Converts the arguments of a call such as `usher.hold(...)` to a list of strings that starts with the command's name,
--- or returns nil and a message. Keep the tail calls. Otherwise error messages would not point to the user's script.
local function call_arguments(is_line, name, ...)
    if type((...)) == "table" and select("#", ...) == 1 then return table_arguments(name, (...)) end -- usher.hold{...}
    return command_words.of_list(table.pack(name, ...), host.define, is_line)
end

--- Implements usher.call, which runs a command: usher.call("hold", "1", "ann", "A1").
---@param name string
---@return any|nil response The decoded response, or nil if the command was rejected.
---@return string? message
---@return string? code
---@return string? hint
local function call(name, ...)
    if name == M.usher then error(COLON:format "call", 2) end
    local words, problem = call_arguments(true, name, ...)
    if not words then error(problem, 2) end
    return send(table.unpack(words))
end

-- ---- Lists ---------------------------------------------------------------------------

local PAGE_MAX = 1000 -- The maximum number of rows that a list command returns.
local NO_ROWS = {}

local function with_marker(rows, name, after)
    rows[#rows + 1] = after and { more = true, next = name, after = after }
    return rows
end

--- Checks the results of the command `name`, and returns the rows of its response `page`, with a marker row if more
--- follow. Raises an error if the command failed or if the response has no list.
local function checked_page(name, page, message, code, hint)
    if page == nil then raise_rejection(message, code, hint) end
    local pages = require "node.api.pages"
    if is_list(page) then return with_marker(page, name, pages.take_row_cursor(page[#page])) end
    local paging = type(page) == "table" and pages.of(host.define(name), page, json.is_list) or {}
    if not paging.rows then
        raise_rejection(("%s does not return a list"):format(name), "BADARG",
            "usher.each is for commands such as orders and events")
    end
    return with_marker(page[paging.rows], name, pages.cursor(page))
end

--- Returns the value of --after in the command for a list's next page, without its quotes, or nil if it has none.
local function cursor_of(command)
    local after = command:match "^.* %-%-after (.*)$"
    local escaped = after and after:match '^"(.*)"$'
    return escaped and escaped:gsub("\\(.)", "%1") or after and after:match "^'(.*)'$" or after
end

--- Returns the words of the command for the next page of the list that the command `name` returns. `marker` is the last
--- row of the previous page, such as { more = true, next = "orders --after 7H2K" }.
local function next_page_words(name, arguments, marker)
    local after = marker.after or cursor_of(marker.next)
    if after then -- Repeat the original command with the new cursor.
        arguments.after = after
        return table_arguments(name, arguments)
    end
    -- `marker.next` has no --after option, as in "log 101..200". Run that command line unchanged.
    local words = {}
    for word in marker.next:gmatch "%S+" do words[#words + 1] = word end
    return words
end

--- Returns true if a command's arguments include the option --limit.
local function has_limit(words)
    for _, one in ipairs(words) do
        if one == "--" then return false end
        if one == "--limit" or one:find "^%-%-limit=" then return true end
    end
    return false
end

--- Returns a copy of a command's argument list with `--after` set to the given cursor.
local function with_cursor(words, after)
    local request_words = require "base.request_words"
    local rest = request_words.without(words, { ["--after"] = request_words.WITH_VALUE })
    return table.move(rest, 2, #rest, 4, { rest[1], "--after", after })
end

--- Sends the remaining steps of a write whose first response is `first`.
local function all_steps(steps, words, first, report)
    return stepping.finish(steps, words, first, function(following)
        return stepping.despite_failover(M.sleep, host.call, table.unpack(following))
    end, report)
end

--- Takes a command's results. If they are a truncated list and the command has no --limit, it fetches the remaining
--- pages and returns the whole list. It also finishes a write that works in steps.
local function all_pages(words, list, ...)
    local steps = stepping.may_continue(list) and stepping.of(host.define(words[1]))
    if steps then return received(all_steps(steps, words, list)) end
    local last = type(list) == "table" and rawget(list, #list)
    -- A truncated list ends with the marker row { more = true, next = COMMAND }.
    while type(last) == "table" and last.more == true and last.next and not has_limit(words) do
        local after, next_words = cursor_of(last.next), {}
        if after then -- Repeat the original command with this cursor.
            next_words = with_cursor(words, after)
        else -- The command for the next page has no --after option, as in "log 101..200". Run it unchanged.
            for word in last.next:gmatch "%S+" do next_words[#next_words + 1] = word end
        end
        local page, message, code, hint = send(table.unpack(next_words))
        if page == nil then return nil, message, code, hint end
        list[#list] = nil -- Remove the marker row at the end of the list, and then append the new page.
        table.move(page, 1, #page, #list + 1, list)
        last = list[#list]
    end
    return list, ...
end

--- Implements usher.each, which iterates over all pages of a list. Raises an error if a page fails. If
--- `arguments.limit` is set, the iteration stops after that many rows.
---@param name string A command that returns a list.
---@param arguments? table The command's arguments.
---@return fun(): any rows, nil, nil, PageReader? closed
local function each(name, arguments)
    if name == M.usher then error(COLON:format "each", 2) end
    if type(name) ~= "string" or type(arguments or {}) ~= "table" then
        error('usher.each takes a command and its arguments, such as usher.each("orders", { event = "1" })', 2)
    end
    local given = {}
    for key, value in pairs(arguments or {}) do given[key] = value end
    nil_keys.of[given] = nil_keys.of[arguments]
    local rows_left = math.tointeger(tonumber(given.limit)) or math.huge
    local accepts_limit = cluster_support.has_option(name, "limit")
    -- Sets the `limit` for the next page, if the caller limited the total number of rows. If the command has no
    -- --limit option, no limit is sent, and the iterator stops by counting the rows.
    local function set_page_limit()
        if given.limit then given.limit = accepts_limit and math.min(rows_left, PAGE_MAX) or nil end
    end
    set_page_limit()
    local words = table_arguments(name, given)
    local source = { command = name }
    function source.fetch(marker)
        set_page_limit()
        return host.call(table.unpack(next_page_words(name, given, marker)))
    end
    function source.split(...)
        local rows = checked_page(name, received(...))
        local last = rows[#rows]
        return rows, type(last) == "table" and last.more == true and last.next and table.remove(rows) or nil
    end
    page_reader.before_command(name)
    local page, marker = source.split(host.call(table.unpack(words)))
    local reader, at = marker and #page < rows_left and page_reader.new(source, marker, rows_left - #page), 0
    local function next_row()
        if rows_left <= 0 then return nil end
        while at == #page do
            page, at = NO_ROWS, 0 -- The collector need not keep two pages.
            page = reader and reader:next() or NO_ROWS
            if page == NO_ROWS then return nil end
        end
        at, rows_left = at + 1, rows_left - 1
        return page[at]
    end
    if reader then return next_row, nil, nil, reader end
    return next_row
end

--- Handles `usher.NAME(...)` if no definition of the command was found. Sends the command anyway and returns its
--- results. Unlike usher.call, raises an error on NOTFOUND, because a misspelled name is a bug in the script.
local function call_unknown(name, ...)
    local results = table.pack(call(name, ...))
    local response, message, code, hint = results[1], results[2], results[3], results[4]
    if response == nil and code == "NOTFOUND" then error(message .. (hint and "; " .. hint or ""), 3) end
    return table.unpack(results, 1, results.n)
end

local callers = {} -- The functions usher.NAME of the commands that have been called.

local function new_caller(key)
    local name = key:gsub("_", "-")
    local function caller(...)
        if (...) == M.usher then error(COLON:format(key), 2) end
        if host.define(name) then
            local words, problem = call_arguments(false, name, ...)
            if not words then error(problem, 2) end
            return all_pages(words, send(table.unpack(words)))
        end
        -- Avoid a tail call, because an error message would then lack the script's line number.
        local results = table.pack(call_unknown(name, ...))
        return table.unpack(results, 1, results.n)
    end
    callers[key] = host.define(name) and caller
    return caller
end

M.usher = setmetatable({ call = call }, {
    __index = function(_, key)
        if type(key) ~= "string" then return nil end
        -- `usher.each` is the list iterator, unless the user has defined a command named "each".
        if key == "each" and not host.define "each" then return each end
        return callers[key] or new_caller(key)
    end,
    __call = function(_, declared)
        local problem = require("base.release").problem(declared, "script")
        if problem then error("usher " .. problem, 2) end
    end,
    __newindex = function() error("usher is read-only", 2) end,
    __metatable = false,
})

--- Prints a line to the client that runs the script. In a handler, it writes to the node's log.
function M.print(...)
    local parts = table.pack(...)
    for i = 1, parts.n do
        local text = tostring(parts[i])
        parts[i] = type(parts[i]) == "table" and text == "table" and require "base.inspect"(parts[i]) or text
    end
    host.emit("out", table.concat(parts, "\t", 1, parts.n) .. "\n")
end

local function display_value(value, columns, is_result)
    local is_json, text = pcall(json.encode, value)
    local frame = display and not (columns and is_json) and display.frame(value, is_json and text or nil, is_result)
    if frame then return host.emit("lua", frame) end
    -- A value that cannot be encoded as JSON is printed as text.
    if not is_json then return host.emit("out", require "base.inspect"(value) .. "\n") end
    host.emit("value", text, columns and json.encode(json.list(columns)) or "")
end

--- Displays a value in the same way as the console displays a response.
---@param value any
---@param options? { columns: string[] } The columns of a table, in display order.
function M.show(value, options) return display_value(value, options and options.columns) end

--- Converts a duration to milliseconds. The duration is a number of seconds, or text such as "500ms" or "15m".
--- An invalid duration raises an error whose message starts with `caller_name`. `level` is the stack level for that
--- error, as the caller of this function would pass it to error().
local function milliseconds(duration, caller_name, level)
    local ms = type(duration) == "number" and duration * 1000 or require("base.codecs").duration(tostring(duration))
    if not ms or ms < 0 or ms ~= ms or ms > 1e15 then -- `ms ~= ms` detects NaN.
        error(caller_name .. " takes seconds or \"500ms\", \"15m\", \"2h\"", level + 1)
    end
    return math.tointeger(ms // 1)
end

--- Pauses the script without blocking the node.
---@param duration number|string Seconds, or a duration such as "500ms".
function M.sleep(duration) host.sleep(milliseconds(duration, "sleep", 2)) end

-- The functions below wrap their calls to `host` in parentheses, to prevent tail calls. A tail call would make an error
-- point at the wrong line of the user's script.

--- Registers `f` as a handler for a hook. Without `f`, it lists the hook's handlers.
---@param name string
---@param f? fun(event: table)
---@param options? HandlerOptions
function M.on(name, f, options) return (host.on(name, f, options)) end

--- Calls `f` periodically. Calls never overlap.
---@param duration number|string Seconds, "30s", or a time of day such as "24h at 03:00 Europe/Berlin".
---@param f fun()
---@param options? HandlerOptions
function M.every(duration, f, options)
    if not tostring(duration):find "^%w+ at %d%d?:%d%d" then
        return (host.every(milliseconds(duration, "every", 2), f, options))
    end
    local daily, problem = require("features.jobs.timetable").read_daily(tostring(duration))
    if not daily then error(problem, 2) end
    return (host.every(daily.period_ms, f, options, daily.time_ms, daily.zone))
end

local is_scheduled = {} -- By the name of a job.

--- Registers the handler for the durable jobs with this name.
---@param name string
---@param f fun(job: RunningJob)
---@param options? JobHandlerOptions
function M.on_job(name, f, options)
    local timer = type(options) == "table" and options.schedule ~= nil
        and require "features.jobs.node.schedule_timer"(host, name, options.schedule)
    host.on_job(name, f, options, timer)
    is_scheduled[name] = timer and true
end

--- Adds a check to `doctor`.
---@param name string
---@param f fun(): "ok"|"warn"|"error", string?, string? status, text, advice
function M.check(name, f) return (host.check(name, f)) end

--- Appends text to a file in the folder files/ of the node's data directory.
---@param file string A file name without a folder.
---@param text string
---@return true|nil done
---@return string? message
---@return string? code
function M.append(file, text) return host.append(file, text) end

M.http = require "node.scripts.http_request"(host, milliseconds)

--- Sends an e-mail. The implementation is loaded on first use, because most scripts send none.
function M.mail(request) return require "node.scripts.mail_request"(host)(request) end

local LIBRARIES = { "cjson", "cjson.safe", "usher.crypto", "usher.csv", "usher.email", "usher.html", "usher.money",
    "usher.time", "usher.url" }

--- Loads one of the built-in libraries that scripts may use. A feature lists further ones in node/libraries.lua.
--- client_script.lua adds a client script's own modules.
---@param name string
function M.require(name)
    local libraries = { table.unpack(LIBRARIES) }
    for _, more in ipairs(require("base.feature_files").load "node/libraries") do
        table.move(more, 1, #more, #libraries + 1, libraries)
    end
    table.sort(libraries)
    for _, library in ipairs(libraries) do
        if name == library then
            local is_cjson = name:find "^cjson" -- "cjson" and "cjson.safe" are in lua/base.
            return require(is_cjson and "base." .. name or name)
        end
    end
    error(("a script can require only %s, not `%s`"):format(table.concat(libraries, ", "), tostring(name)), 2)
end

-- ---- Dates ---------------------------------------------------------------------------

local ms_of, date_of = dates.new { now = host.now }

--- Converts a date and time, given as text or as a table, to milliseconds since 1970.
---@type fun(date: string|Date, zone?: string): integer
M.time = ms_of

--- Converts a timestamp to a local date and time. The default is the current time.
---@type fun(ms?: integer, zone?: string): Date
M.date = date_of

--- Ends the script.
---@param status? integer The exit status. The default is 0.
function M.exit(status) host.exit(status == nil and 0 or status) end
---@return integer ms since 1970
function M.now() return host.now() end

--- log.debug, log.info, log.warn and log.error write a line to the node's log.
M.log = {}
for _, level in ipairs { "debug", "info", "warn", "error" } do
    M.log[level] = function(...)
        local parts = table.pack(...)
        for i = 1, parts.n do parts[i] = tostring(parts[i]) end
        host.log(level, table.concat(parts, " ", 1, parts.n))
    end
end

--- Displays the results of a Lua chunk and returns the first one. If the results are `nil, message, code`, it raises
--- them as an error instead. Nil results are displayed for a console statement, but not for a script.
local function show_results(results, is_statement)
    if results[1] == nil and type(results[2]) == "string" and type(results[3]) == "string" then
        local message, code, hint = results[2], results[3], results[4]
        raise_rejection(message, code, hint)
    end
    local last = results.n -- Trailing nils are dropped, except in the first position.
    while last > 1 and results[last] == nil do last = last - 1 end
    for i = 1, last do
        local value = results[i]
        if value ~= nil or is_statement then display_value(value, nil, is_statement) end
    end
    return results[1]
end

local function prepare_display() display = host.extended() and require "node.prompt.value_display" end

--- Runs a compiled console statement, and displays its results. `remember` stores the first result in the console
--- variable `_`.
function M.statement(chunk, remember)
    prepare_display()
    local value = show_results(table.pack(chunk()), true)
    if value ~= nil then remember(value) end
end

---@param line ConsoleLine
function M.guard_writes(line) require("node.prompt.write_guard").start(line, host) end

---@param switch string
function M.set_read_only(switch) require("node.prompt.read_only").set(host, switch) end

--- Runs a script and displays the values that it returns.
function M.script(chunk)
    prepare_display()
    show_results(table.pack(chunk()))
end

--- Like `host.ask`, but skips the empty pages of a long search, which would look as if there were nothing to find.
local function ask_for_rows(words)
    local pages = require "node.api.pages"
    local text, page, code, hint = host.ask(table.unpack(words))
    local paging = text and stepping.may_continue(page) and pages.of(host.define(words[1]), page, json.is_list)
    local rows, cursor = paging and paging.rows, nil
    while text and rows and not (page[rows] or {})[1] and (pages.cursor(page) or cursor) ~= cursor do
        cursor = pages.cursor(page)
        text, page, code, hint = host.ask(table.unpack((stepping.next_words(words, cursor))))
    end
    return text, page, code, hint
end

--- Runs a command that was typed in the console, and displays the response. `remember` stores the response in the
--- console variable `_`.
function M.command(remember, ...)
    local json_text, response_or_message, code, hint = ask_for_rows { ... }
    if json_text == nil then raise_rejection(response_or_message, code, hint) end
    local steps = stepping.may_continue(response_or_message) and stepping.of(host.define((...)))
    if steps then
        local results = table.pack(all_steps(steps, { ... }, response_or_message, function(count)
            host.emit("progress", ("%s: %d"):format(steps.label, count), "")
        end))
        json_text = json.encode(results[1] or raise_rejection(table.unpack(results, 2, 4)))
    end
    host.emit("value", json_text, "")
    prepare_display()
    remember((received(response_or_message)))
end

local ERROR_VALUES_MAX = 50

--- Returns an error value as one line. `assert` raises only the message of a rejection, so this adds the code.
---@param failure any
---@return string
function M.error_text(failure)
    local text = tostring(failure)
    if type(failure) == "table" and text == "table" then
        return (require "base.inspect"(failure, ERROR_VALUES_MAX):gsub("\n *", " "))
    end
    text = globals.with_reason(text)
    local message, code, hint = table.unpack(last_rejection)
    if type(message) ~= "string" or message == "" or not code or text:sub(-#message) ~= message then return text end
    return ("%s (rejected with %s)%s"):format(text, code, hint and "; " .. hint or "")
end

--- Returns the message of an error value, and its traceback if it has one.
local function error_message(failure)
    if type(failure) ~= "table" then return tostring(failure) end
    -- host.guard reports a Lua error as the list { message, traceback }.
    if type(failure[1]) == "string" then return globals.with_reason(failure[1]), failure[2] end
    -- Any other table describes a rejected command, and has the fields `code`, `message` and `hint`.
    return tostring(failure.message or failure.code and "rejected" or M.error_text(failure))
end

--- Runs the event loop of a handler that a script has registered with on() or every(). It calls `f` for each event. An
--- error in `f` is logged and does not end the loop.
function M.handler(f)
    local ok, result
    while true do
        local text, missed = host.next(result) -- The event as JSON, if any, and the number of those dropped before it.
        local payload
        if text ~= "" then
            payload = json.decode(text)
            if missed > 0 then payload.missed = missed end
        end
        ok, result = host.guard(f, payload)
        if not ok then host.failed((error_message(result))) end
    end
end

--- Calls the handler `f` for one attempt of a job. `text` is the job as JSON. If the attempt fails, or if the handler
--- asks to repeat the job, this is reported to job_handlers.c. Nothing is reported for a plain success.
function M.run_job(f, text)
    local job = json.decode(text)
    local function guarded(running) -- Unlike pcall, host.guard attributes an error to the author's line.
        local ok, result, message = host.guard(f, running)
        if not ok then error((error_message(result)), 0) end
        return result, message
    end
    local outcome = {}
    local function attempt()
        outcome = require "features.jobs.attempt"(guarded,
            { id = job.id, queue = job.queue, name = job.name, data = job.data, attempt = job.failures + 1 })
        return not outcome.error
    end
    if is_scheduled[job.name] then
        local context = { host = host, options = {}, job = { queue = job.queue, id = job.id },
            source = require("node.scripts.modules").source or "" }
        require("node.scripts.runs.calls").run(context --[[@as ClientScriptContext]], nil, attempt)
    else
        attempt()
    end
    if outcome.error then -- `outcome.last` is true if the handler has called job:give_up() to prevent a retry.
        host.emit(outcome.last and "gave up" or "failed", outcome.error, "")
    elseif outcome.repeat_ms then
        host.emit("repeats", tostring(outcome.repeat_ms), "")
    end
end

--- Loads any built-in module. Built-in commands get it as `node.require`.
M.require_builtin = require

--- Loads a built-in module for a plugin. All `usher.*` modules are allowed, even those that are meant for booking
--- rules. The reason is that a plugin's files are loaded both in the script VM and in the policy VM.
local function require_for_plugin(name)
    if name:find "^usher%." or name == "base.cjson" or name == "base.cjson.safe" then return require(name) end
    error(("module '%s' is not available to plugins"):format(name), 0)
end

--- Returns a function that loads a plugin into this VM and registers its jobs and timers.
---@param installed table The plugin's record, with its files.
---@param native table The functions and values that src/script/plugins/plugin_host.c provides for this plugin.
function M.plugin_loader(installed, native)
    return function()
        -- The plugin's source also runs in the policy VM, so it may use the policy's globals `rule` and `deny`.
        for _, name in ipairs { "rule", "deny" } do native.set_global(name, require("engine.policy")[name]) end
        local instance = require("features.plugins.node.host").load(installed, {
            usher = M.usher, http = M.http, mail = M.mail, now = M.now, sleep = M.sleep, time = M.time, date = M.date,
            log = function(level, text) host.log(level, native.redact(text)) end,
            require = require_for_plugin, chunks = native.chunks, secrets = native.secrets, site = native.site,
            design = native.design,
        })
        if next(instance.definition.schedules) then
            require("node.scripts.modules").source = installed.files["plugin.lua"]
        end
        for name in pairs(instance.definition.jobs) do
            M.on_job(name, function(job) return instance.run_job(name, job) end,
                { where = instance.definition.job_places[name], schedule = instance.definition.schedules[name] })
        end
        for name, handler in pairs(instance.definition.on) do
            M.on(name, function(event) instance.run_hook(name, event) end,
                { where = handler.where, label = ("hook %s/%s"):format(installed.name, name) })
        end
        for name, timer in pairs(instance.definition.timers) do
            M.every(timer.every, function() instance.run_timer(name) end,
                { where = "leader", label = ("timer %s/%s"):format(installed.name, name), at_start = timer.at_start })
        end
        native.loaded(instance)
    end
end

--- Runs a script's check for `doctor`, and sends its status, text and advice as JSON.
function M.check_run(f)
    local status, text, advice = f()
    if not require("base.health").STATUSES[status] then
        error(("a check must return the status \"ok\", \"warn\" or \"error\" first, not %s"):format(
            tostring(status)), 0)
    end
    host.emit("value", json.encode { status = status, text = text and tostring(text) or nil,
        advice = tostring(advice or "") }, "")
end

--- Runs a command's `complete` function, and sends the candidates that start with `prefix` as JSON.
function M.complete_run(f, prefix, ctx)
    local words = json.list()
    for _, candidate in ipairs(f(ctx, prefix) or {}) do
        candidate = tostring(candidate)
        if candidate:sub(1, #prefix) == prefix then words[#words + 1] = candidate end
    end
    host.emit("value", json.encode(words), "")
end

--- Extracts the Lua functions from a script's command definition, and returns them as { run, complete }. `complete`
--- maps the name of an argument or option to its tab completion function. C code stores the rest of the definition.
function M.functions(definition)
    local complete = {}
    -- An argument's name is its key in the table or, if the arguments are a list, its first element.
    for key, argument in pairs(definition.args or {}) do
        if type(argument) == "table" and argument.complete then
            complete[type(key) == "string" and key or argument[1]] = argument.complete
        end
    end
    for key, option in pairs(definition.options or {}) do
        if type(option) == "table" and option.complete then
            complete[type(key) == "string" and key or option[1]] = option.complete
        end
    end
    if type(definition.run) ~= "function" then
        error(("command %s: `run` must be a function(ctx, req)"):format(tostring(definition.name)), 0)
    end
    return { run = definition.run, complete = complete }
end

local ITEMS_PER_ENCODE = 500

--- The command has returned by now, so no line of it can be blamed for a value that JSON lacks.
local function encode_for(name, value)
    local is_encoded, text = pcall(json.encode, value)
    if not is_encoded then error(("the response of `%s`: %s"):format(name, text), 0) end
    return text
end

--- Encodes a response as JSON. A long list is encoded in parts, because the node can pause a command only between calls
--- to the encoder.
local function encode_response(name, value)
    if not is_list(value) or #value <= ITEMS_PER_ENCODE then return encode_for(name, value) end
    local parts = {}
    for first = 1, #value, ITEMS_PER_ENCODE do
        local items = table.move(value, first, math.min(first + ITEMS_PER_ENCODE - 1, #value), 1, {})
        parts[#parts + 1] = encode_for(name, json.list(items)):sub(2, -2) -- Without the enclosing brackets.
    end
    return "[" .. table.concat(parts, ",") .. "]"
end

--- Responds with the string whose parts `next_part()` returns. Joining and encoding a large one would block the node.
local function respond_in_parts(name, next_part)
    host.respond '"'
    for part in next_part do host.respond(encode_for(name, part):sub(2, -2)) end
    host.respond '"'
end

--- Runs a node command and returns its response as JSON. If the command returns nothing, its printed output is used.
function M.node_command(run, ctx, req, name)
    local printed = {}
    function ctx.print(_, ...)
        local parts = table.pack(...)
        for i = 1, parts.n do parts[i] = tostring(parts[i]) end
        printed[#printed + 1] = table.concat(parts, "\t", 1, parts.n)
    end
    function ctx.progress(_, text) host.emit("progress", tostring(text), "") end
    function ctx.row(_, value) host.emit("row", json.encode(value), "") end
    function ctx.columns(_, list) host.emit("columns", json.encode(json.list(list)), "") end
    function ctx.frame(_, kind, text) host.emit(kind, text, "") end
    -- Sends a command line that the client can run on another node to continue this stream. The message also serves as
    -- a heartbeat, so a streaming command such as `watch` must call ctx:resume at least every 5 s.
    function ctx.resume(_, ...) host.emit("resume", table.concat({ ... }, "\n"), "") end
    ctx.streams = host.listens()
    -- On success, `run` returns a value and optionally { columns = { ... } }. On failure, it returns nil, a message, an
    -- error code and a hint.
    local value, options_or_message, code, hint = run(ctx, req)
    local columns = value ~= nil and type(options_or_message) == "table" and options_or_message.columns
    if columns and ctx.streams then ctx:columns(columns) end
    if value == nil and type(options_or_message) == "string" and type(code) == "string" then
        raise_rejection(options_or_message, code, hint)
    end
    if value == nil and #printed > 0 then value = table.concat(printed, "\n") end
    if value == nil then value = json.list() end
    if type(value) == "function" then return respond_in_parts(name, value) end
    return encode_response(name, value)
end

if host.spec then require "usher.house.script_vm"(M, host) end

return M
