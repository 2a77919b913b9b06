--- Implements the module `usher.script` for client scripts. script_types.lua documents it for users.
local BATCH_COMMANDS = 500 -- The maximum number of commands that are sent at once.
local RETRY_MS = 30000
local RETRY_PAUSE_MS = 50
local HEADER_SEARCH_ROWS = 20 -- The header must be among this many rows at the start of a CSV file.
local SPACE = (" "):byte()
local BAR_WIDTH = 30
local TEMPORARY = { UNKNOWN = true, NOQUORUM = true, NOTREADY = true, BUSY = true }

local function reject(hint, message, ...) error({ code = "BADARG", message = message:format(...), hint = hint }, 0) end

-- ---- Arguments ----

local TYPES = {
    string = tostring,
    int = function(text) return math.tointeger(tonumber(text:match "^%-?%d+$" or "")) end,
    file = function(text) return (text == "" or text:find "[\r\n]") and text or nil end,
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
            reject(usage, "--dry-run must come before the script's name; nothing was done")
        elseif name and not argument then
            reject(usage, "the script has no option %s", name)
        elseif not name then
            position, text = position + 1, word
            argument = positional_args[position] or reject(usage, "the script got too many arguments")
        elseif argument[2] == "bool" then
            if text then reject(usage, "%s takes no value", name) end
        elseif not text then
            i = i + 1
            text = words[i] or reject(usage, "%s needs a value", name)
        end
        ---@cast argument table
        local key, value_type = argument[1]:gsub("-", "_"), argument[2]
        values[key] = TYPES[value_type](text)
            or reject(usage, "%s must be %s", name or label(argument), EXPECTED[value_type])
        i = i + 1
    end
    for _, group in ipairs { "args", "options" } do
        for _, argument in ipairs(declaration[group] or {}) do
            local key = argument[1]:gsub("-", "_")
            if values[key] == nil then values[key] = argument.default end
            if values[key] == nil and group == "args" and not argument.optional then
                reject(usage, "the argument %s is missing", label(argument))
            end
        end
    end
    return values
end

-- ---- Tables ----

--- Returns the text without the white space and NUL bytes that pad it, or nil if nothing is left.
local function trim(text)
    local first_byte = text:byte(1)
    -- Fast path: a byte greater than the space character is neither white space nor NUL.
    if first_byte and first_byte > SPACE and text:byte(-1) > SPACE then return text end
    local first = text:find "[^%s\0]"
    return first and text:match("^.*[^%s\0]", first)
end

--- Treats a CSV row as the header, and returns the position of each column by its normalized name. Returns nil if the
--- row lacks one of the `required` names. Raises an error if the header has all of them but repeats a name.
local function header_of(cells, required)
    local positions, repeated = {}, nil
    for i, cell in ipairs(cells) do
        local name = (trim(cell) or ""):lower():gsub("[ -]", "_")
        if name ~= "" and positions[name] then repeated = name end
        positions[name] = i
    end
    positions[""] = nil
    for _, name in ipairs(required) do
        if not positions[name] then return nil end
    end
    if repeated then reject("rename one of them", "two columns are named `%s`", repeated) end
    return positions
end

--- Parses CSV text and finds its header row, which may follow some title lines. Returns all rows, the header row's
--- number, and the position of each column by name.
---@return any[] rows
---@return integer header
---@return table<string, integer> columns
local function find_header(text, required)
    local decode_error
    for _, separator in ipairs { false, ",", ";", "\t" } do -- False lets the decoder detect the separator.
        local rows, message = require("usher.csv").decode(text, { separator = separator or nil })
        -- Keep only the error message of the first attempt, in which `separator` is false.
        decode_error = decode_error or not separator and message
        rows = rows or {}
        for i = 1, math.min(#rows, HEADER_SEARCH_ROWS) do
            local columns = header_of(rows[i], required)
            if columns then return rows, i, columns end
        end
    end
    reject(nil, "%s",
        decode_error or ("the file needs a header row with the columns " .. table.concat(required, ", ")))
end

--- Implements script.rows: parses CSV text into one table per row, keyed by column name. It raises BADARG if a cell in
--- one of the `required` columns is empty, or if a row has text beyond the header's last column.
local function read_rows(text, required)
    local rows, header, columns = find_header(text, required)
    local records, width = {}, #rows[header]
    for i = header + 1, #rows do
        local cells, record = rows[i], {}
        -- trim() returns nil for a blank cell, so `record` gets only the cells that have text.
        for name, position in pairs(columns) do record[name] = trim(cells[position] or "") end
        if #cells > width and table.concat(cells, "", width + 1):find "%S" then
            reject("put quotes around text that contains the separator", "data row %d has too many cells", #records + 1)
        end
        local is_empty = next(record) == nil -- Empty rows are skipped.
        local columns_to_check = not is_empty and required or {}
        for _, name in ipairs(columns_to_check) do
            if not record[name] then reject(nil, "data row %d: the cell `%s` is empty", #records + 1, name) end
        end
        if not is_empty then records[#records + 1] = record end
        rows[i] = false -- Free the row's memory.
    end
    return records
end

-- ---- Dates ----

--- Converts a time of day such as "7:30 PM" to the form "19:30". Returns any other text unchanged.
local function iso_clock(text)
    local hour, rest, am_or_pm = text:match "^(%d%d?)(:[%d:]+) ?([AaPp]?)[Mm]?$"
    hour = tonumber(hour)
    if not hour then return text end
    if am_or_pm ~= "" then -- The time uses the 12-hour clock.
        if hour < 1 or hour > 12 then return text end
        hour = hour % 12
        if am_or_pm:lower() == "p" then hour = hour + 12 end
    end
    return ("%02d%s"):format(hour, rest)
end

--- Implements script.iso_date, which converts a date as spreadsheets write it to the form "2027-05-01 19:30". `order`
--- says whether the day ("dmy") or the month ("mdy") comes first. Returns nil and a message on failure.
local function iso_date(text, order)
    if order ~= nil and order ~= "dmy" and order ~= "mdy" then
        reject(nil, "the order of dates must be dmy or mdy, not `%s`", order)
    end
    -- An ISO 8601 date and time, such as "2027-05-01T19:30Z", needs no conversion.
    if text:find "^%d%d%d%d%-%d%d%-%d%d[ T]%d%d:[%d:.Z+-]*$" then return text end
    -- Match three numbers with the same separator between them, followed by an optional time of day. The first or the
    -- third number must be a four-digit year.
    local first, separator, second, third, clock = text:match "^(%d+)([./-])(%d%d?)%2(%d+)[ ,Tt]*(.*)$"
    local year, month, day = first, second, third
    if not first or #first ~= 4 and #third ~= 4 then
        return nil, ("`%s` is not a date; write it like 2027-05-01 19:30"):format(text:sub(1, 64))
    elseif #first ~= 4 then
        if not order and separator == "." then order = "dmy" end -- By default, "1.5.2027" starts with the day.
        if not order then
            return nil, ("`%s` may start with the day or the month; use --date-order dmy or mdy")
                :format(text:sub(1, 64))
        end
        if order == "dmy" then
            day, month, year = first, second, third
        else
            month, day, year = first, second, third
        end
    end
    local function padded(digits) return #digits == 1 and "0" .. digits or digits end
    return ("%s-%s-%s%s"):format(year, padded(month), padded(day), clock ~= "" and " " .. iso_clock(clock) or "")
end

-- ---- Batches ----

--- Returns a command's name and arguments as a list of strings. If `id` is given, it inserts `--request ID` after the
--- name, unless the command already has a --request option.
local function command_words(command, id)
    local words = { command[1] }
    local inserted_count = 0 -- The number of words inserted after the command's name.
    if id then
        for i = 2, #command do -- If the command already has a --request option, do not add a second one.
            local word = command[i]
            if word == "--" then break end
            if type(word) == "string" and (word == "--request" or word:sub(1, 10) == "--request=") then id = nil end
        end
    end
    if id then
        words[2], words[3] = "--request", id
        inserted_count = 2
    end
    for i = 2, #command do
        local word = command[i]
        words[i + inserted_count] = type(word) == "table" and json.encode(word) or tostring(word)
    end
    return words
end

--- Packs the results of one command of a batch into a table.
local function to_outcome(response, message, code, hint)
    return { response = response, message = message, code = code, hint = hint }
end

--- Sends write commands in one batch and returns their outcomes in order. Commands that fail with a temporary error,
--- for example during an election, are sent again with the same request IDs for up to RETRY_MS.
local function send_writes(context, writes)
    local outcomes, deadline = {}, context.host.now() + RETRY_MS
    -- A retry sends only some of the commands. This table maps a command's index in the retry to its original index.
    local positions = {} -- Empty during the first attempt, when each command still has its original index.
    while #writes > 0 do
        local responses, message, code = context.send_batch(writes)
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

--- Implements script.batch: runs the commands in order, sending consecutive writes together, and returns the failures.
--- If `on_result` is given, it is called with each command's position and results.
local function run_batch(context, commands, on_result)
    local prefix, failures = "", {}
    local position = 1 -- The index of the first command that has no result yet.
    -- A random prefix for the request IDs of this batch.
    for _ = 1, 4 do prefix = prefix .. ("%08x"):format(math.random(1 << 30)) end
    while position <= #commands do
        -- Consecutive writes are sent together. Other commands, and all commands of a dry run, are sent one by one.
        local writes, kinds = {}, {}
        if not context.dry_run then
            for i = position, math.min(position + BATCH_COMMANDS - 1, #commands) do
                local name = commands[i][1]
                kinds[name] = kinds[name] or context.command_kind(name)
                if kinds[name] ~= "write" then break end
                writes[#writes + 1] = command_words(commands[i], prefix .. i)
            end
        end
        local outcomes
        if #writes > 0 then
            outcomes = send_writes(context, writes)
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
            if on_result then on_result(position, outcome.response, outcome.message, outcome.code, hint) end
            position = position + 1
        end
    end
    return failures
end

-- ---- The module ----

---@param context ClientScriptContext
---@return ScriptModule
return function(context)
    local host, words, shown = context.host, context.globals.arg, nil
    local M = { dry_run = context.dry_run, rows = read_rows, iso_date = iso_date }

    function M.arguments(declaration)
        for _, group in ipairs { "args", "options" } do
            for _, argument in ipairs(declaration[group] or {}) do
                if type(argument) ~= "table" or type(argument[1]) ~= "string" or not TYPES[argument[2]] then
                    error('declare an argument as { "NAME", "string" }; the other types are int, bool and file', 2)
                end
            end
        end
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
        for i = 1, #commands do
            if type(commands[i]) ~= "table" or type(commands[i][1]) ~= "string" then
                error(('command %d of the batch must be a list such as { "cancel", id }'):format(i), 2)
            end
        end
        return run_batch(context, commands, on_result)
    end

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
