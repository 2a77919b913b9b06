--- Implements the module `usher.script` for client scripts. script_types.lua documents it for users.
local adapt = require("node.scripts.order_fields").adapt
local amounts = require "base.cells.amounts"
local calls = require "node.scripts.runs.calls"
local dates = require "base.cells.dates"
local of_list = require("node.scripts.command_words").of_list
local reject = require("base.errors").reject
local rows = require "base.cells.rows"
local status = require "base.cells.status"
local write_count = require "node.scripts.write_count"

local BATCH_COMMANDS = 500 -- The maximum number of commands that are sent at once.
local RETRY_MS = 30000
local RETRY_PAUSE_MS = 50
local BAR_WIDTH = 30
local TEMPORARY = { UNKNOWN = true, NOQUORUM = true, NOTREADY = true, BUSY = true }

-- ---- Arguments ----

local TYPES = {
    string = tostring,
    int = function(text) return math.tointeger(tonumber(text:match "^%-?%d+$" or "")) end,
    file = function(text) return (text == "" or text:find "[\r\n]" or rows.is_workbook(text)) and text or nil end,
    bool = function() return true end,
}
local EXPECTED = { int = "a whole number", file = "the text of a file; write @FILE" }

--- Returns how a script's argument or option appears in its usage line, such as "@FILE" or "--limit N".
local function label(argument, is_option)
    local name, value_type = argument[1], argument[2]
    -- The placeholder stands for the value, like the N in "--limit N". A script can set it with the field `meta`.
    local placeholder = argument.meta or name:upper()
    if not is_option then return value_type == "file" and "@" .. placeholder or placeholder end
    return "--" .. name .. (value_type == "bool" and "" or " " .. placeholder)
end

--- Returns the usage line and the full help text of the script `name`, from the declaration of its arguments.
local function help_text(name, declaration)
    local usage, lines = { "usage: usher run [--dry-run]", name }, {}
    for _, group in ipairs { "args", "options" } do
        for _, argument in ipairs(declaration[group] or {}) do
            local shown = label(argument, group == "options")
            local optional = group == "options" or argument.optional or argument.default ~= nil
            usage[#usage + 1] = optional and "[" .. shown .. "]" or shown
            lines[#lines + 1] = ("  %-20s %s%s\n"):format(shown, argument.help or "",
                argument.default ~= nil and (" (default: %s)"):format(argument.default) or "")
        end
    end
    local line = table.concat(usage, " ")
    return line, ("%s\n%s\n%s"):format(line, declaration.summary or "", table.concat(lines))
end

--- Parses a script's command-line arguments (`words`) as the script has declared them. Returns their values by name,
--- with defaults filled in. Invalid input raises BADARG with `usage` as the hint.
local function parse_arguments(words, declaration, usage)
    -- In each declared argument or option, element 1 is the name and element 2 is the type.
    local values, options, positional_args = {}, {}, declaration.args or {}
    local position = 0 -- The number of positional arguments read so far.
    local i = 1 -- The index of the current word.
    for _, option in ipairs(declaration.options or {}) do options["--" .. option[1]] = option end
    while words[i] do
        local word = words[i]
        local name, text = word:match "^(%-%-%a[%w-]*)=(.*)$" -- "--name=text"
        name = name or word:match "^%-%-%a[%w-]*$" -- "--name"
        local argument = options[name]
        if name == "--dry-run" and not argument then
            reject("BADARG", "--dry-run must come before the script's name; nothing was done", usage)
        elseif name and not argument then
            reject("BADARG", ("the script has no option %s"):format(name), usage)
        elseif not name then
            position, text = position + 1, word
            argument = positional_args[position] or reject("BADARG", "the script got too many arguments", usage)
        elseif argument[2] == "bool" then
            if text then reject("BADARG", ("%s takes no value"):format(name), usage) end
        elseif not text then
            i = i + 1
            text = words[i] or reject("BADARG", ("%s needs a value"):format(name), usage)
        end
        ---@cast argument table
        local key, value_type = argument[1]:gsub("-", "_"), argument[2]
        values[key] = TYPES[value_type](text)
            or reject("BADARG", ("%s must be %s"):format(name or label(argument), EXPECTED[value_type]), usage)
        i = i + 1
    end
    local left_out = {}
    require("node.scripts.nil_keys").left_out[values] = left_out
    for _, group in ipairs { "args", "options" } do
        for _, argument in ipairs(declaration[group] or {}) do
            local key = argument[1]:gsub("-", "_")
            if values[key] == nil then values[key], left_out[key] = argument.default, true end
            if values[key] == nil and group == "args" and not argument.optional then
                reject("BADARG", ("the argument %s is missing"):format(label(argument)), usage)
            end
        end
    end
    return values
end

-- ---- Batches ----

local function has_request_id(words)
    for i = 2, #words do
        local word = words[i]
        if word == "--" then break end
        if word == "--request" or string.find(word, "--request=", 1, true) == 1 then return true end
    end
    return false
end

--- Returns a copy of a command's words. If `id` is given, it inserts `--request ID` after the name, unless the command
--- already has that option.
local function command_words(words, id)
    if not id or has_request_id(words) then return { table.unpack(words) } end
    return { words[1], "--request", id, table.unpack(words, 2) }
end

--- Packs the results of one command of a batch into a table.
local function to_outcome(response, message, code, hint)
    return { response = response, message = message, code = code, hint = hint }
end

--- Sends write commands in one batch and returns their outcomes in order. Commands that fail with a temporary error,
--- for example during an election, are sent again with the same request IDs for up to RETRY_MS.
local function send_writes(context, writes, is_brief)
    local outcomes, deadline = {}, context.host.now() + RETRY_MS
    -- A retry sends only some of the commands. This table maps a command's index in the retry to its original index.
    local positions = {} -- Empty during the first attempt, when each command still has its original index.
    while #writes > 0 do
        local responses, message, code = context.send_batch(writes, is_brief)
        if not responses then error({ code = code, message = message }, 0) end
        for _, outcome in ipairs(responses) do
            local at = positions[outcome.position] or outcome.position
            -- UNKNOWN means that the command may have been applied. Keep that outcome if the retry fails with a
            -- temporary error, because the new error could suggest that the command had no effect.
            local was_unknown = outcomes[at] and outcomes[at].code == "UNKNOWN"
            if not (was_unknown and TEMPORARY[outcome.code]) then outcomes[at] = outcome end
        end
        local again, again_positions = {}, {}
        if context.host.now() < deadline then -- Collect the commands to retry.
            for i = 1, #writes do
                local at = positions[i] or i
                if TEMPORARY[outcomes[at].code] then again[#again + 1], again_positions[#again + 1] = writes[i], at end
            end
        end
        writes, positions = again, again_positions
        if #writes > 0 then context.host.sleep(RETRY_PAUSE_MS) end
    end
    return outcomes
end

local function send_counted(context, writes, is_brief)
    write_count.sending(#writes)
    local outcomes = send_writes(context, writes, is_brief)
    for i, outcome in ipairs(outcomes) do
        write_count.finished(writes[i][1], outcome.response, outcome.code, outcome.message)
    end
    write_count.report()
    return outcomes
end

--- Implements script.batch: runs the commands in order, sending consecutive writes together, and returns the failures.
--- If `on_result` is given, it is called with each command's position and results.
local function run_batch(context, commands, on_result)
    local function send(tagged)
        if context.dry_run then return context.try_writes(tagged) end
        return send_counted(context, tagged, not on_result)
    end
    local prefix, failures = "", {}
    local position = 1 -- The index of the first command that has no result yet.
    -- A random prefix for the request IDs of this batch.
    for _ = 1, 4 do prefix = prefix .. ("%08x"):format(math.random(1 << 30)) end
    while position <= #commands do
        -- Consecutive writes are sent together. Other commands are sent one by one.
        local writes, kinds = {}, {}
        require("node.scripts.page_reader").before_command(commands[position][1])
        for i = position, math.min(position + BATCH_COMMANDS - 1, #commands) do
            local name = commands[i][1]
            kinds[name] = kinds[name] or context.command_kind(name)
            if kinds[name] ~= "write" then break end
            writes[#writes + 1] = command_words(commands[i], not context.dry_run and prefix .. i)
        end
        local outcomes
        if #writes > 0 then
            outcomes = calls.batch(writes, send)
        else
            local arguments = command_words(commands[position])
            outcomes = { to_outcome(context.host.call(table.unpack(arguments))) }
        end
        for _, outcome in ipairs(outcomes) do
            local hint = outcome.hint ~= "" and outcome.hint or nil
            if outcome.code then
                outcome.position, outcome.hint = position, hint
                failures[#failures + 1] = outcome
            end
            if on_result then on_result(position, adapt(outcome.response), outcome.message, outcome.code, hint) end
            position = position + 1
        end
    end
    return failures
end

-- ---- SQL ----

local SQL_OPTIONS = { from = "string", contacts = "boolean", fields = "table" }

--- Implements script.sql. The client runs the query (features/export/script_queries.lua).
local function run_query(context, given)
    local usage = 'script.sql { "SELECT ... ?", VALUE..., from = FILE, contacts = true, fields = { ... } }'
    if type(given) ~= "table" then given = { given } end
    if type(given[1]) ~= "string" then reject("BADARG", "script.sql needs a query", usage) end
    local asked = { query = given[1], values = json.list() }
    for key, value in pairs(given) do
        if math.type(key) ~= "integer" then
            if type(value) ~= SQL_OPTIONS[key] then
                reject("BADARG", ("script.sql got an invalid option `%s`"):format(key), usage)
            end
            asked[key] = value
        elseif key ~= 1 then
            if given[key - 1] == nil or type(value) ~= "string" and type(value) ~= "number" then
                reject("BADARG", "the values of a query must be strings or numbers", usage)
            end
            asked.values[key - 1] = value
        end
    end
    local answer = assert(context.ask_client("sql", json.encode(asked)))
    return answer.rows or error({ code = answer.code, message = answer.message, hint = answer.hint }, 0)
end

-- ---- The module ----

---@param context ClientScriptContext
---@return ScriptModule
return function(context)
    local host, words, shown = context.host, context.globals.arg, nil
    local M = { dry_run = context.dry_run and not context.options.preview, rows = rows.read, clock = dates.clock,
        amount = amounts.read, status = status.read }

    M.stdin, M.stdout, M.stderr, M.open = require "node.scripts.client_files"(context)

    function M.iso_date(text, order)
        dates.check_order(order)
        return dates.read(text, order)
    end

    function M.date_order(list, column)
        local texts = {}
        for _, row in ipairs(list) do texts[#texts + 1] = row[column] end
        return dates.order_of(texts)
    end

    function M.arguments(declaration)
        for _, group in ipairs { "args", "options" } do
            for _, argument in ipairs(declaration[group] or {}) do
                if type(argument) ~= "table" or type(argument[1]) ~= "string" or not TYPES[argument[2]] then
                    error('declare an argument as { "NAME", "string" }; the other types are int, bool and file', 2)
                end
            end
        end
        for _, option in ipairs(declaration.options or {}) do context.journal.run.declared["--" .. option[1]] = true end
        local usage, help = help_text(words[0], declaration)
        for _, word in ipairs(words) do
            if word == "--help" or word == "-h" then
                host.emit("out", help, "")
                host.exit(0)
            end
        end
        return parse_arguments(words, declaration, usage)
    end

    function M.batch(commands, on_result)
        local lines = {}
        for i = 1, #commands do
            if type(commands[i]) ~= "table" or type(commands[i][1]) ~= "string" then
                error(('command %d of the batch must be a list such as { "cancel", id }'):format(i), 2)
            end
            local line, problem = of_list(commands[i], host.define, true)
            lines[i] = line or error(("command %d of the batch: %s"):format(i, problem), 2)
        end
        return run_batch(context, lines, on_result)
    end

    function M.units(name, items, key) return require "node.scripts.runs.units"(context.journal, name, items, key) end

    function M.limit(limits) return context.journal.run:limit(limits) end

    function M.repeatable()
        local run = context.journal.run
        run.is_repeatable, run.details.again = true, true
    end

    function M.sql(query) return run_query(context, query) end

    function M.progress(done, total, text)
        local filled = total > 0 and math.floor(math.max(0, math.min(done, total)) * BAR_WIDTH / total) or BAR_WIDTH
        if filled == shown then return end
        shown = filled < BAR_WIDTH and filled or nil
        local bar = ("#"):rep(filled) .. ("."):rep(BAR_WIDTH - filled)
        local suffix = text and " " .. text or ""
        local ending = filled < BAR_WIDTH and "" or "\n"
        host.emit("progress", ("[%s] %s/%s%s%s"):format(bar, done, total, suffix, ending), "")
    end

    return M
end
