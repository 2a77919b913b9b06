--- The globals of node scripts, console statements and node commands (docs/lua.md), on top of the few functions
--- that C provides in `host`:
---   host.call(word, ...)      runs a command; yields; -> answer | nil, message, code, hint
---   host.ask(word, ...)       the same, but -> answer as JSON, answer | nil, message, code, hint
---   host.emit(kind, text, columns)   output of this task; yields while its reader is slow
---   host.define(name)         a command's definition as a table, or nil
---   host.sleep(ms), host.exit(status), host.now(), host.log(level, text)
---   host.on(name, f, options), host.every(ms, f, options), host.check(name, f)
---   host.next() -> payload of a handler as JSON, how many were missed before it
---   host.guard(f, ...) -> true, ... | false, error value or {message, traceback}
---   host.failed(message)        a handler raised: counted, logged
---   host.append(file, text) -> true | nil, message, code
---   host.http(method, url, timeout, body, header, ...) -> status, head, body | nil, message, code, hint
local host = ...
local dates = require "engine.dates"
local time_zone = require "engine.time_zone"

local M = {}

local function refuse(message, code, hint)
    error({ code = code or "INTERNAL", message = message, hint = hint }, 0)
end

local function word(value)
    if type(value) == "table" then return json.encode(value) end
    return tostring(value)
end

local function is_list(value) return type(value) == "table" and json.is_list(value) end

--- Joins a list for an argument that takes several values in one word, as its usage "NAME[,NAME...]" shows.
--- Returns any other value unchanged.
local function joined(argument, value)
    local commas = argument.type == "string" and not argument.many and argument.value:find("[,", 1, true)
    if not (commas and is_list(value)) then return value end
    local items = {}
    for i, item in ipairs(value) do items[i] = word(item) end
    return table.concat(items, ",")
end

--- The words of a command. A `--` keeps values that begin like options from being taken for some.
local function line_of(name, options, values)
    local line = { name, table.unpack(options) }
    for _, value in ipairs(values) do
        if value:sub(1, 2) == "--" then
            line[#line + 1] = "--"
            break
        end
    end
    return table.move(values, 1, #values, #line + 1, line)
end

--- Positional and named arguments of a call by table -> plain words.
local function words_of(name, arguments)
    local definition = host.define(name)
    local words = {}
    if not definition then -- the service says what is wrong, with the nearest name
        for _, value in ipairs(arguments) do words[#words + 1] = word(value) end
        return line_of(name, {}, words)
    end
    local given = {}
    for key, value in pairs(arguments) do given[key] = value end
    local options = {}
    local function add(list, value)
        if is_list(value) then
            for _, item in ipairs(value) do list[#list + 1] = word(item) end
        else
            list[#list + 1] = word(value)
        end
    end
    local at = 1
    for _, argument in ipairs(definition.args) do
        local key = argument.name:gsub("-", "_")
        local value = joined(argument, given[key])
        given[key] = nil
        if argument.option then
            if value ~= nil and value ~= false then
                for _, item in ipairs(argument.many and type(value) == "table" and value or { value }) do
                    options[#options + 1] = "--" .. argument.name
                    if argument.type ~= "bool" then options[#options + 1] = word(item) end
                end
            end
        elseif value ~= nil then
            if argument.type == "json" and type(value) == "table" then value = json.encode(value) end
            add(words, value)
        else
            while given[at] ~= nil do
                local one = joined(argument, given[at])
                if argument.many and argument.type ~= "json" then add(words, one) else words[#words + 1] = word(one) end
                given[at] = nil
                at = at + 1
                if not argument.many then break end
            end
        end
    end
    for _, common in ipairs { "request", "dry_run", "min_index", "local", "linearizable" } do
        local value = given[common]
        given[common] = nil
        if value then
            options[#options + 1] = "--" .. common:gsub("_", "-")
            if value ~= true then options[#options + 1] = word(value) end
        end
    end
    local unknown = next(given)
    if unknown ~= nil then
        error(("%s takes no argument `%s`"):format(name, tostring(unknown)), 3)
    end
    return line_of(name, options, words)
end

--- The words of a call. A tail call: the error of words_of names the line of whoever calls usher.
local function call_words(name, first, ...)
    if type(first) == "table" and select("#", ...) == 0 then return words_of(name, first) end
    if first == nil then return { name } end
    local words = table.pack(name, first, ...)
    for i = 1, words.n do words[i] = word(words[i]) end
    return words
end

--- Runs a command: usher.call("hold", "1", "ann", "A1"), or with names usher.call("hold", { event = "1", ... }).
---@param name string
---@return any|nil answer decoded; nil when it was refused
---@return string? message
---@return string? code
---@return string? hint
local function call(name, ...) return host.call(table.unpack(call_words(name, ...))) end

-- ---- Lists ---------------------------------------------------------------------------

local PAGE_MAX = 1000 -- rows that a list command gives at once

local function has_option(name, option)
    for _, argument in ipairs((host.define(name) or { args = {} }).args) do
        if argument.name == option then return true end
    end
    return false
end

--- What a command answered, as a page of a list; its refusal is raised.
local function page_of(name, page, message, code, hint)
    if page == nil then refuse(message, code, hint) end
    if type(page) ~= "table" or not json.is_list(page) then
        refuse(("%s gives no list"):format(name), "BADARG", "usher.each is for commands such as orders and events")
    end
    return page
end

--- The page behind a list's last row, { more = true, next = "orders --after 7H2K" }.
local function next_page(name, arguments, last)
    local after = last.next:match "^.* %-%-after (.*)$"
    if after then
        arguments.after = after:match "^'(.*)'$" or after
        return page_of(name, host.call(table.unpack(words_of(name, arguments))))
    end
    local words = {} -- log 101..200
    for one in last.next:gmatch "%S+" do words[#words + 1] = one end
    return page_of(name, host.call(table.unpack(words)))
end

local function has_limit(words)
    for _, one in ipairs(words) do
        if one == "--" then return false end
        if one == "--limit" or one:find "^%-%-limit=" then return true end
    end
    return false
end

--- The words of a command with another `--after`.
local function words_behind(words, after)
    local out, options, i = { words[1], "--after", after }, true, 2
    while i <= #words do
        options = options and words[i] ~= "--"
        if options and words[i] == "--after" then
            i = i + 1
        elseif not (options and words[i]:find "^%-%-after=") then
            out[#out + 1] = words[i]
        end
        i = i + 1
    end
    return out
end

--- Runs a command. A list that is too long for one answer comes whole, unless a limit was given.
local function call_whole(words)
    local results = table.pack(host.call(table.unpack(words)))
    local list = results[1]
    local last = type(list) == "table" and list[#list]
    while type(last) == "table" and last.more == true and last.next and not has_limit(words) do
        local after, rest = last.next:match "^.* %-%-after (.*)$", {}
        for one in last.next:gmatch "%S+" do rest[#rest + 1] = one end -- log 101..200
        local page, message, code, hint = host.call(table.unpack(
            after and words_behind(words, after:match "^'(.*)'$" or after) or rest))
        if page == nil then return nil, message, code, hint end
        list[#list] = nil
        table.move(page, 1, #page, #list + 1, list)
        last = list[#list]
    end
    return table.unpack(results, 1, results.n)
end

--- Walks a list of any length, row by row, and asks for the next page when it is needed:
---     for order in usher.each("orders", { event = "1", status = "booked" }) do print(order.order) end
--- Raises the refusal of a page. A `limit` ends the walk after so many rows.
---@param name string a command that gives a list: orders, events, charts, keys, waits, log ...
---@param arguments? table as usher.NAME{...} takes them
---@return fun(): any rows
local function each(name, arguments)
    if type(name) ~= "string" or type(arguments or {}) ~= "table" then
        error('usher.each takes a command and its arguments, such as usher.each("orders", { event = "1" })', 2)
    end
    local given = {}
    for key, value in pairs(arguments or {}) do given[key] = value end
    local left = math.tointeger(tonumber(given.limit)) or math.huge
    local limited = has_option(name, "limit")
    local function cut()
        if given.limit then given.limit = limited and math.min(left, PAGE_MAX) or nil end
    end
    cut()
    local words = words_of(name, given)
    local page, at = page_of(name, host.call(table.unpack(words))), 0
    return function()
        if left <= 0 then return nil end
        at = at + 1
        local row = page[at]
        if type(row) == "table" and row.more == true and row.next and at == #page then
            cut()
            page, at = next_page(name, given, row), 1
            row = page[at]
        end
        left = left - 1
        return row
    end
end

--- What `usher.NAME` gives where there is no such command. A refusal is for the program to look at, a misspelt name is
--- a mistake in it: that raises. usher.call, whose name may be data, returns it like any other refusal.
local function call_unknown(name, ...)
    local results = table.pack(call(name, ...))
    if results[1] == nil and results[3] == "NOTFOUND" then
        error(results[2] .. (results[4] and "; " .. results[4] or ""), 3)
    end
    return table.unpack(results, 1, results.n)
end

M.usher = setmetatable({ call = call }, {
    __index = function(_, key)
        if type(key) ~= "string" then return nil end
        if key == "each" and not host.define "each" then return each end -- a policy's command goes first
        local name = key:gsub("_", "-")
        return function(...)
            if host.define(name) then return call_whole(call_words(name, ...)) end
            local results = table.pack(call_unknown(name, ...)) -- no tail call: the error names the caller's line
            return table.unpack(results, 1, results.n)
        end
    end,
    __newindex = function() error("usher is read-only", 2) end,
    __metatable = false,
})

--- Prints to whoever runs the script; what a handler prints goes to the node's log.
function M.print(...)
    local parts = table.pack(...)
    for i = 1, parts.n do parts[i] = tostring(parts[i]) end
    host.emit("out", table.concat(parts, "\t", 1, parts.n) .. "\n")
end

--- Shows a value as the console shows an answer.
---@param value any
---@param options? { columns: string[] } the columns of a table, in order
function M.show(value, options)
    local columns = options and options.columns
    host.emit("value", json.encode(value), columns and json.encode(json.list(columns)) or "")
end

local UNITS = { ms = 1, s = 1000, m = 60000, h = 3600000, d = 86400000 }

--- Seconds as a number, or "500ms", "15m", "2h" -> ms. `level` says where the mistake is, as of `error`.
local function milliseconds(duration, what, level)
    local ms
    if type(duration) == "number" then
        ms = duration * 1000
    else
        local number, unit = tostring(duration):match("^(%d+)(%a*)$")
        ms = number and tonumber(number) * (unit == "" and 1000 or UNITS[unit] or -1)
    end
    if not ms or ms < 0 or ms ~= ms or ms > 1e15 then
        error(what .. " takes seconds or \"500ms\", \"15m\", \"2h\"", level + 1)
    end
    return math.tointeger(ms // 1)
end

--- Waits; everything else goes on.
---@param duration number|string seconds, or "500ms", "15m"
function M.sleep(duration) host.sleep(milliseconds(duration, "sleep", 2)) end

-- The parentheses prevent tail calls: host names the line that is two levels up.

--- Calls `f` with each event of a hook; without `f` it lists the hook's handlers.
---@param name "commit"|"leader"|"member"|"start"|"stop"|"snapshot"|"restore"|"policy"
---@param f? fun(event: table)
---@param options? { where: "each"|"leader" } on every node, unless given
function M.on(name, f, options) return (host.on(name, f, options)) end

--- Calls `f` again and again. It never overlaps itself.
---@param duration number|string seconds, or "30s", or a time of day: "24h at 03:00" (UTC) or
--- "24h at 03:00 Europe/Berlin"
---@param f fun()
---@param options? { where: "each"|"leader" }
function M.every(duration, f, options)
    local period, hour, minute, rest = tostring(duration):match "^(%w+) at (%d%d?):(%d%d)(.*)$"
    if not period then return (host.every(milliseconds(duration, "every", 2), f, options)) end
    local ms, at = milliseconds(period, "every", 2), (tonumber(hour) * 60 + tonumber(minute)) * 60000
    local zone = rest == "" and "UTC" or rest:match "^ +(%S+)$"
    if ms ~= 24 * 3600000 or tonumber(hour) > 23 or tonumber(minute) > 59 or not zone then
        error('every takes a time of the day as "24h at 03:00" (UTC) or "24h at 03:00 Europe/Berlin"', 2)
    end
    local known, message, _, hint = time_zone.check(zone)
    if not known then error("every: " .. message .. (hint and "; " .. hint or ""), 2) end
    return (host.every(ms, f, options, at, zone))
end

--- Adds a check to `doctor`.
---@param name string
---@param f fun(): "ok"|"warn"|"error", string?, string? status, text, advice
function M.check(name, f) return (host.check(name, f)) end

--- Appends to a file in the node's own files/ directory.
---@param file string a plain name
---@param text string
---@return true|nil done
---@return string? message
---@return string? code
function M.append(file, text) return host.append(file, text) end

M.http = require "node.http_request"(host, milliseconds)

--- Programs written for lua-cjson find it here; a script is one file.
---@param name "cjson"|"cjson.safe"|"usher.money"
function M.require(name)
    if name == "cjson" or name == "cjson.safe" then return require("engine." .. name) end
    if name == "usher.money" then return require(name) end
    error(('a script requires "cjson", "cjson.safe" or "usher.money", not `%s`: it is one file')
        :format(tostring(name)), 2)
end

-- ---- Dates ---------------------------------------------------------------------------

local ms_of, date_of = dates.new { now = host.now }

--- The moment of a date, in ms since 1970: of a text such as "2026-05-01 10:00" or "2026-05-01T10:00:00.000+03:00",
--- which may end with the zone's name, or of a table as date() gives it. What is beyond a month or a day counts
--- on: day 32 of May is the first of June.
--- A time that the clocks leap over is an error, one that comes twice is the first.
---@type fun(date: string|Date, zone?: string): integer
M.time = ms_of

--- What the calendar and the clock show at a moment; now when none is given.
---@type fun(ms?: integer, zone?: string): Date
M.date = date_of

--- Ends the script.
---@param status? integer 0 when not given
function M.exit(status) host.exit(status == nil and 0 or status) end
---@return integer ms since 1970
function M.now() return host.now() end

--- log.debug, log.info, log.warn and log.error write a line into the node's log.
M.log = {}
for _, level in ipairs { "debug", "info", "warn", "error" } do
    M.log[level] = function(...)
        local parts = table.pack(...)
        for i = 1, parts.n do parts[i] = tostring(parts[i]) end
        host.log(level, table.concat(parts, " ", 1, parts.n))
    end
end

--- Echoes values. `nil, message, CODE` is a refusal. With `whole` nil is shown as well: it is what
--- an expression came to.
local function echo(results, whole)
    if results[1] == nil and type(results[2]) == "string" and type(results[3]) == "string" then
        refuse(results[2], results[3], results[4])
    end
    local last = results.n
    while last > 1 and results[last] == nil do last = last - 1 end
    for i = 1, last do
        local value = results[i]
        if value ~= nil or whole then
            local ok, text = pcall(json.encode, value)
            if ok then
                host.emit("value", text, "")
            else
                local name = tostring(value)
                host.emit("out", name == "table" and ("table (not shown: %s)\n"):format(text) or name .. "\n")
            end
        end
    end
    return results[1]
end

--- Runs a compiled console line; `remember` gets its first value.
function M.statement(chunk, remember)
    local value = echo(table.pack(chunk()), true)
    if value ~= nil then remember(value) end
end

--- Runs a whole script; what it returns is shown as a console shows a statement's value.
function M.script(chunk) echo(table.pack(chunk())) end

--- Runs a console line that is a command.
function M.command(remember, ...)
    local text, answer, code, hint = host.ask(...)
    if text == nil then refuse(answer, code, hint) end
    host.emit("value", text, "")
    remember(answer)
end

--- The text of an error: a refusal's message, or the error with its place.
local function raised(what)
    if type(what) ~= "table" then return tostring(what) end
    if what[1] then return what[1], what[2] end
    return tostring(what.message or "refused")
end

--- The coroutine of on() and every(): one payload after the other, whatever one of them does.
function M.handler(f)
    while true do
        local text, missed = host.next()
        local payload
        if text ~= "" then
            payload = json.decode(text)
            if missed > 0 then payload.missed = missed end
        end
        local ok, what = host.guard(f, payload)
        if not ok then host.failed((raised(what))) end
    end
end

local CHECK_STATES = { ok = true, warn = true, error = true }

--- A doctor check: status, text, advice as JSON.
function M.check_run(f)
    local status, text, advice = f()
    if not CHECK_STATES[status] then
        error(("a check returns \"ok\", \"warn\" or \"error\", then a text and an advice, not %s"):format(
            tostring(status)), 0)
    end
    host.emit("value", json.encode { status = status, text = text and tostring(text) or nil,
        advice = advice and tostring(advice) or nil }, "")
end

--- A command's own completion: the words that may stand there.
function M.complete_run(f, prefix, ctx)
    local words = json.list()
    for _, candidate in ipairs(f(ctx, prefix) or {}) do
        candidate = tostring(candidate)
        if candidate:sub(1, #prefix) == prefix then words[#words + 1] = candidate end
    end
    host.emit("value", json.encode(words), "")
end

--- The functions of a command{...}: C keeps the rest.
function M.functions(definition)
    local complete = {}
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

--- Runs a node command; what it returns, or else what it printed, is the answer.
function M.node_command(run, ctx, req)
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
    -- For what never ends: the words with which a client goes on at the next node when this one is silent. Sent at
    -- least every 5 s, it is the sign of life.
    function ctx.resume(_, ...) host.emit("resume", table.concat({ ... }, "\n"), "") end
    ctx.streams = host.listens()
    local value, message, code, hint = run(ctx, req)
    if value ~= nil and type(message) == "table" and message.columns and ctx.streams then
        ctx:columns(message.columns)
    end
    if value == nil and type(message) == "string" and type(code) == "string" then
        refuse(message, code, hint)
    end
    if value == nil and #printed > 0 then value = table.concat(printed, "\n") end
    if value == nil then value = json.list() end
    return json.encode(value)
end

return M
