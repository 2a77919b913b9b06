--- Helps the user to type a console line. It provides hints, prompts for missing arguments, and keeps secrets out of
--- the history. This module runs in the client. The node parses each line again, so the parsing here does not determine
--- how a command is executed.
local command_line = require "base.command_line"
local home_folder = require "console.prompt.home_folder"
local line_masking = require "console.prompt.line_masking"
local line_values = require "console.prompt.line_values"
local request_words = require "base.request_words"
local typed_lines = require "console.prompt.typed_lines"

local M = { forgotten = typed_lines.forgotten }

local by_name = {}

--- Stores the command definitions from a response of `commands`.
---@param list table[]
function M.define(list)
    by_name = {}
    for _, definition in ipairs(list) do
        by_name[definition.name] = definition
        for _, alias in ipairs(definition.aliases or {}) do by_name[alias] = definition end
    end
end

--- Returns the definitions by their names and aliases.
---@return table<string, table>
function M.commands() return by_name end

-- ---- Words ------------------------------------------------------------------------------

local word_at = command_line.word_at

--- Splits a line into words as a shell would. The second result, `open`, is true if the user may still be typing the
--- last word. The third, `broken`, is true if that word has an unclosed quote or bracket.
---@return string[] words, boolean open, boolean broken
function M.words(line)
    local words, closed = command_line.split(line)
    return words, not closed or not line:find "%s$", not closed
end

--- Returns the definition of the command that a line runs, or nil if the line is Lua.
local function command_of(line)
    local word, rest = line:gsub("^%s*usher:", ""):match("^%s*([%w_-]+)(.*)$")
    local definition = word and by_name[word:lower()]
    if not definition then return nil end
    local space, first_char, second_char = rest:match("^(%s*)(.?)(.?)")
    if first_char == "" then return definition end
    -- After a space, `[[`, `[{` or `["` starts a JSON argument. Any other `[` is a Lua index, as in `order[1]`.
    local is_json_list = space ~= "" and first_char == "[" and second_char:find('^[%[{"]')
    if is_json_list then return definition end
    -- Lines such as `order = 1`, `order(...)` and `order.id` are Lua.
    if first_char:find("^[=(%[.:,]") then return nil end
    return definition
end
M.command_of = command_of

-- ---- Arguments of a line ---------------------------------------------------------------

--- Splits a command's usage line into its parts. Returns the text of each positional argument as a list, and the text
--- of each option, such as "[--ttl DURATION]", by name.
local function usage_parts(definition)
    local positionals, options = {}, {}
    local text, at = definition.usage, #definition.name + 1
    while true do
        -- A part is either in brackets and optionally followed by "...", or a single word.
        local from, to = text:find("^%s*%b[]%.*", at)
        if not from then from, to = text:find("^%s*%S+", at) end
        if not from then break end
        local part = text:sub(from, to):match("^%s*(.*)$")
        local name = part:match("^%[%-%-([%w-]+)")
        if name then options[name] = part else positionals[#positionals + 1] = part end
        at = to + 1
    end
    return positionals, options
end

--- Tells whether a line has the option --help, and neither its command nor a subcommand handles that itself.
local function has_help_option(line)
    local definition = line:find(" --help", 1, true) and command_of(line)
    if not definition or definition.usage:find "%-%-help[%s%]]" then return false end
    local words = M.words(line)
    return request_words.read(definition, words).options["--help"]
        and (#words == 2 or not require("console.subcommands").find(definition.name))
end

--- Returns the command's name if the line requests help, as in `hold ?` and `hold --help`.
local function help_of(line)
    return line:match("^%s*([%w_-]+)%s+%?%s*$") or has_help_option(line) and line:match "^%s*([%w_:-]+)" or nil
end

--- Returns the topic of a line such as `help bench`, which may be several words.
function M.topic(line) return line:match "^%s*[Hh][Ee][Ll][Pp]%s+([^%s=(%[.:,].-)%s*$" end

--- Returns the command that fetches the rest of a truncated list. The second result is the unquoted value of that
--- command's `--after` option, or nil.
---@param row { next: string }
function M.list_rest(row)
    local after = row.next:match "^.* %-%-after (.*)$"
    if after and after:find '^"' then return row.next, (word_at(after, 1)) end
    local unquoted = after and (after:match "^'(.*)'$" or after)
    return row.next, unquoted
end

--- Returns the definition of the argument that each word is the value of, by the word's position.
local function arguments_by_word(definition, words)
    local arguments = {}
    for _, item in ipairs(request_words.read(definition, words).items) do arguments[item.position] = item.argument end
    return arguments
end

--- Returns the `@FILE` arguments of a command line.
---@return FileWord[]
function M.files(line)
    local definition = command_of(line)
    if not definition or help_of(line) then return {} end
    local arguments = arguments_by_word(definition, (M.words(line)))
    return typed_lines.files(line, function(i) return arguments[i] end)
end

--- A LineWord describes one argument of a command line, as `arguments_of` returns it.
---@class LineWord
---@field source string The word as it was typed, with its quotes.
---@field text string The word without quotes and escapes.
---@field from integer The position of its first byte.
---@field argument table? The definition of the argument that it is the value of.

--- Returns the words after the name of a command. `$(...)` counts as one word. The list is empty if the line is Lua,
--- or if it has an unclosed quote or bracket.
---@return LineWord[]
local function arguments_of(line)
    local definition = command_of(line)
    if not definition then return {} end
    local texts, words = {}, {} -- `texts` has the text of each word so far, including the command's name.
    local at = line:find "%S" -- The start of the current word.
    while at do
        local text, after, closed = word_at(line, at)
        if not closed then return {} end
        after = line:match("^%$%b()()%f[%s\0]", at) or after -- A `$(...)` word ends at its closing parenthesis.
        -- The first word is the command's name. `texts` is still empty then, so the name is stored in words[0], and
        -- the arguments start at words[1].
        words[#texts] = { source = line:sub(at, after - 1), text = text, from = at }
        texts[#texts + 1] = text
        at = line:find("%S", after)
    end
    for i, argument in pairs(arguments_by_word(definition, texts)) do words[i - 1].argument = argument end
    return words
end
M.arguments_of = arguments_of

--- Returns a Lua statement that prints the values of a command line's expression arguments, such as `$_.order`, or nil
--- if there are none. `typed` is true if the line comes from a terminal.
function M.values_query(line, typed) return line_values.query(arguments_of(line), typed) end

--- Replaces a command line's expression arguments, such as `$_.order`, with their values. M.values_query returns a Lua
--- statement, and `results` is the output of that statement. `typed` is true if the line comes from a terminal.
--- Returns the results of `line_values.replace`.
function M.with_values(results, line, typed)
    return line_values.replace(line, arguments_of(line), typed, results, require("base.host").json.encode)
end

--- Returns the words of a piped command line that are text there, but would be expressions at a terminal.
---@param line string
---@return { source: string, variable: string? }[]
function M.unevaluated(line)
    local found = {}
    for _, word in ipairs(arguments_of(line)) do
        local expression, variable = line_values.expression(word.source, word.argument, true)
        if expression and not line_values.expression(word.source, word.argument, false) then
            found[#found + 1] = { source = word.source, variable = variable }
        end
    end
    return found
end

-- The argument types for which `>` is never a valid value. A `>` in the position of such an argument therefore
-- redirects the output.
local NEVER_ARROW = { seat = true, order = true, int = true, duration = true, time = true }

--- Parses the output redirection `> FILE`. Returns the file name and the rest of the line, or nil if there is no
--- redirection. Any line can start with a redirection. A line that runs a command can instead end with one, unless the
--- command accepts `>` and FILE as ordinary arguments.
--- `>>` appends.
---@return string? file, string? line, boolean? appends
function M.redirection(line)
    local leading, at = line:match "^%s*(>>?)%s*()[^%s>]"
    if at then
        local file, after, closed = word_at(line, at)
        -- The file name must have no unclosed quote or bracket, and more text must follow the name.
        if not (closed and line:find("%S", after)) then return nil end
        return home_folder.expand(file), line:match("^%s*(.*)$", after), leading == ">>"
    end
    local words = arguments_of(line)
    local arrow, file = words[#words - 1], words[#words]
    -- The line must end with ">" and one more word. A word that starts with "--" is an option, not a file name.
    if #words < 2 or not arrow.source:find "^>>?$" or file.source:find "^%-%-" then return nil end
    local argument = arrow.argument -- The command's parameter that would receive ">" as its value, if any.
    if argument and argument.option then return nil end -- The ">" is the value of an option.
    -- Do not redirect the output if ">" and the word after it can both be ordinary arguments of the command.
    if argument and file.argument and not NEVER_ARROW[argument.type] then return nil end
    return home_folder.expand(file.text), line:sub(1, arrow.from - 1), arrow.source == ">>"
end

--- Returns a hint that lists the arguments that the user can still add to the line, or "" if there is no hint.
---@param line string
---@return string
function M.hint(line)
    local definition = command_of(line)
    if not definition or help_of(line) then return "" end -- A request for help, such as `hold ?`, gets no hint.
    local words, open = M.words(line) -- `open` is true if the last word might be unfinished.
    -- Show no hint if the line is just an alias without a space after it. The user may be in the middle of typing a
    -- longer command name that starts with the same letters.
    if #words == 1 and open and not line:find("%s$") and words[1] ~= definition.name then return "" end
    local matched = request_words.read(definition, words)
    local given_count, open_option = #matched.given, matched.open
    local labels, options = usage_parts(definition)
    if open_option then -- The last option still needs a value. Show its placeholder: DURATION for "[--ttl DURATION]".
        return (options[open_option.name] or ""):match("%s([^%]]+)") or open_option.value or open_option.name:upper()
    end
    local parts, positionals = {}, select(2, request_words.arguments_of(definition))
    local first = given_count + 1
    -- If the last positional argument accepts several values, it stays in the hint after the user has typed one. It is
    -- then shown in brackets, because further values are optional.
    local last = positionals[#positionals]
    if given_count > 0 and last and last.many then first = math.min(first, #positionals) end
    for i = first, #positionals do
        local label = labels[i] or positionals[i].name:upper()
        local needs_brackets = i <= given_count and not label:find("^%[")
        parts[#parts + 1] = needs_brackets and "[" .. label .. "]" or label
    end
    -- Add the options that have not been used yet or that can be repeated.
    for _, argument in ipairs(definition.args) do
        if argument.option and (argument.many or not matched.options["--" .. argument.name:gsub("_", "-")]) then
            parts[#parts + 1] = options[argument.name]
        end
    end
    return table.concat(parts, " ")
end

local function first_missing(definition, words)
    return select(2, request_words.arguments_of(definition))[#request_words.read(definition, words).given + 1]
end

--- Returns the prompt for the first missing argument of a command line, and that argument's default. Returns nil if no
--- prompt is needed. An argument with a default gets a prompt only if `started` is true, which means that the console
--- has already prompted for an earlier argument.
---@return string? question, string? default
function M.ask(line, started)
    local definition = command_of(line)
    if not definition or help_of(line) then return nil end
    local words, _, broken = M.words(line)
    if broken then return nil end
    local argument = first_missing(definition, words)
    if not argument or not (argument.required or argument.default ~= nil) then return nil end
    if argument.default ~= nil and not started then return nil end
    local meaning = argument.help or ""
    if argument.type == "one_of" and argument.choices then
        meaning = (meaning ~= "" and meaning .. ": " or "") .. table.concat(argument.choices, ", ")
    elseif argument.type ~= "string" and argument.type ~= argument.name then
        meaning = meaning ~= "" and meaning .. " (" .. argument.type .. ")" or argument.type
    end
    local question = argument.name .. (argument.many and ", one or more" or "")
    if meaning ~= "" then question = question .. ": " .. meaning end
    if argument.default ~= nil then
        return ("%s [%s]"):format(question, tostring(argument.default)), tostring(argument.default)
    end
    return question
end

--- Appends a value to a command line, quoting it as one word if necessary. If `many` is set, the value is a
--- space-separated list of arguments, so its spaces do not cause quoting.
function M.add(line, value, many)
    value = value:match("^%s*(.-)%s*$")
    -- Quote a first argument that starts with punctuation such as "=" or "(". Without quotes, the line would be read
    -- as Lua. The line has no argument yet if it is a single word.
    local looks_like_lua = value:find("^[=%(%.:,]") and not line:find("%S%s+%S")
    local is_json = value:find("^[%[{]")
    local needs_quotes = not many and not is_json and value:find("[%s'\"\\]")
    if looks_like_lua or needs_quotes then
        value = '"' .. value:gsub('["\\]', "\\%0") .. '"'
    end
    return (line:gsub("%f[%s]%s+$", "")) .. " " .. value
end

--- Tells whether the first missing argument of a command line accepts several values.
function M.asks_many(line)
    local definition = command_of(line)
    if not definition then return nil end
    local argument = first_missing(definition, (M.words(line)))
    return argument and argument.many
end

--- Returns a line without the client's --yes, and with these options after its command's name.
---@param line string
---@param options string[]
---@return string
function M.amended(line, options)
    local command = line:find "^%s*>" and select(2, M.redirection(line)) or line
    local definition, words, _, starts = command_of(command), command_line.split(command)
    if not definition then return line end
    local redirection, yes = line:sub(1, #line - #command), request_words.client_yes(definition, words)
    if yes then
        local _, after = word_at(command, starts[yes])
        command = command:sub(1, starts[yes] - 1):gsub("%f[%s]%s+$", "") .. command:sub(after)
    end
    local name, rest = command:match "^(%s*%S+)(.*)$"
    return redirection .. table.concat({ name, table.unpack(options) }, " ") .. rest
end

-- ---- Membership changes ----------------------------------------------------------------------

--- Returns true if `word` is among the arguments, which follow the command name in `words`.
local function has_argument(words, word)
    for i = 2, #words do
        if words[i] == word then return true end
    end
    return false
end

local CHANGES = { ["add-node"] = true, ["remove-node"] = true, ["replace-node"] = true }

--- Returns the message to print if Ctrl-C interrupts a command that changes the cluster's membership. The message tells
--- the user what happens to the unfinished change. Returns nil for a dry run and for any other command.
function M.interrupted_words(words)
    local changes_membership = words[1] and CHANGES[words[1]:lower()]
    if not changes_membership or has_argument(words, "--dry-run") then return nil end
    return "interrupted: the leader finishes or undoes the current step within seconds and skips the "
        .. "rest; `nodes` shows the members"
end

--- Returns the message to print when Ctrl-C interrupts the command in `line`. Returns nil unless the command changes
--- the cluster's membership, or is a dry run, which the console also starts by itself before it asks.
function M.interrupted(line)
    local definition = command_of(line)
    if definition and has_argument(M.words(line), "--dry-run") then
        return "interrupted during the dry run; nothing was changed"
    end
    return definition and M.interrupted_words { definition.name, table.unpack(M.words(line), 2) }
end

--- Returns a command line with its secret arguments and contact details masked.
local function masked(line, definition)
    local masks, parts, at = line_masking.masks(definition, M.words(line)), {}, 1
    for i = 1, #M.words(line) do
        local from = line:find("%S", at) --[[@as integer]]
        local _, after = word_at(line, from)
        local space_before = line:sub(at, from - 1)
        parts[i] = space_before .. (masks[i] or line:sub(from, after - 1))
        at = after
    end
    return table.concat(parts) .. line:sub(at)
end

-- A printed ticket code has four groups of five characters.
local PRINTED_TICKET_CODE = "%f[%w]" .. ("%w%w%w%w%w"):rep(4, "%-") .. "%f[%W]"

--- Decides whether a line goes into the console's history. Returns "file" and the text to write if the line may be
--- saved in the history file. Returns "session" if it may be kept only in memory, and nil if it must not be kept.
function M.keep(line)
    if line:find "^%s" then return nil end -- As in a shell.
    local typed = line
    line = select(2, M.redirection(line)) or line
    local definition, code = command_of(line), line:gsub("^=", "return ")
    local is_lua = not definition and (load(code, "", "t") or load("return " .. code, "", "t"))
    local verdict = is_lua and line_masking.judge_lua(code, by_name)
    if verdict == "secret" or not is_lua and line_masking.mentions_secret(typed) then return nil end
    if verdict or line:find(PRINTED_TICKET_CODE) then return "session" end
    if is_lua then return "file", typed end
    -- Voucher and ticket codes follow --code, `code=`, the command `scan`, and commands such as `set-code`.
    if line:find "%-%-code" or line:find "codes?%s*=" or line:find "^[%w:]*scan%s" or line:find "^[%w:]+%-code%s" then
        return "session"
    end
    if definition then
        -- Masking counts words from the command's name, so a leading `> FILE` must not be passed to it.
        local prefix_length = typed:find "^>" and #typed - #line or 0
        return "file", typed:sub(1, prefix_length) .. masked(typed:sub(prefix_length + 1), definition)
    end
    if line_masking.looks_personal(line) or line_masking.judge_lua(line, by_name) then return "session" end
    return "file", typed
end

--- Returns a line that is a single word without the semicolon that users of SQL add. As Lua, `scratch;` would be nil.
---@param line string
---@return string
function M.without_semicolon(line) return line:match "^(%s*[%a_][%w_:-]*)%s*;[%s;]*$" or line end

--- Returns the command `help` that a line such as `hold ?` or `help usher.set_event` stands for, or nil.
---@param line string
---@return string?
function M.as_help(line)
    if line:find "^%s*%?%s*$" then return "help" end
    local word, name = help_of(line), (M.topic(line) or ""):match "^usher%.([%w_]+)$"
    -- The names usher.call and usher.each and those of libraries have no corresponding command.
    if name and name ~= "call" and name ~= "each" and not require("base.host").source("usher/" .. name) then
        word = name:gsub("_", "-")
    end
    return word and "help " .. word
end

-- ---- The prompt ------------------------------------------------------------------------------

--- Returns the prompt, such as `node0(leader)@default> `. `silent` is set if the node is not responding. `profile` is
--- the name of the client's configuration profile. If `profile` is "", the prompt shows the node's profile instead.
---@param status { node: string, role: string, profile: string, copy?: true }?
function M.prompt(status, profile, silent, is_read_only)
    if not status then return "not connected> " end
    local role = silent and "not responding" or status.role
    if is_read_only then role = ("%s, read-only"):format(role) end
    local profile_name = profile ~= "" and profile or status.profile or "usher"
    return ("%s%s(%s)@%s> "):format(status.copy and "COPY " or "", status.node, role, profile_name)
end

return M
