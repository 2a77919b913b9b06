--- Tells which word of a command line belongs to which argument, for everything that is written in Lua: subcommands,
--- the console's words, hints, Tab and masking. It validates nothing. A node reads requests by the same rules, in
--- src/command/command_parse.c.
local M = {}

--- The options that every command has, by their keys in Lua.
M.COMMON_OPTIONS = { "request", "dry_run", "min_index", "local", "linearizable" }

---@class RequestValue A positional value, or an option with its value.
---@field from integer The position of its first word.
---@field position integer The position of its last word.
---@field option? string The option's name with its dashes, and with "-" for each "_".
---@field prefix string "--NAME=" if the last word has that form, and otherwise "".
---@field text string The rest of that word, or "" for an option without a value.
---@field is_bare? boolean Whether it is an option without a value.
---@field is_literal? boolean Whether it follows `--`.
---@field argument? table The argument's definition, or nil if the command has no such argument.

---@class MatchedLine
---@field items RequestValue[]
---@field given string[] The positional values.
---@field options table<string, string> The last `text` of each `option`.
---@field literal_from? integer The position in `given` of the first word after `--`.
---@field open? table The definition of a final option that lacks its value.
---@field next? table The definition of the positional argument that a further word would belong to.

--- Stand-ins for the definition of an option that the command does not declare.
M.FLAG, M.WITH_VALUE = { type = "bool" }, { type = "string" }

--- Returns the name of the option in `word`, and its value if it has the form --NAME=VALUE.
---@param word string
---@return string name, string? value
function M.split_option(word)
    local name, value = word:match "^(%-%-[^=]*)=(.*)$"
    return name or word, value
end

--- Returns the position of `--NAME` or `--NAME=VALUE` before any `--`. It is for a line whose command is not known, so
--- it may find another option's value.
---@param words string[]
---@param option string With its dashes.
---@return integer?
function M.find_option(words, option)
    local with_value = option .. "="
    for i = 1, #words do
        local word = words[i]
        if word == "--" then break end
        if word == option or string.find(word, with_value, 1, true) == 1 then return i end
    end
    return nil
end

--- Splits the word that Tab completes. Returns the words before it, the "--NAME=" that it starts with or "", and its
--- rest. Such an option is added to the words, so that `match` finds it `open`.
---@param words string[]
---@return string[] before, string prefix, string rest
function M.at_cursor(words)
    local before, name, value = table.move(words, 1, #words - 1, 1, {}), M.split_option(words[#words])
    if not value then return before, "", name end
    before[#before + 1] = name
    return before, name .. "=", value
end

--- Matches the words from position `first` on. `option_of` is asked about each word before `--` that starts with a dash
--- and is no option's value. It returns the option's definition, or nothing for a positional value.
---@param words string[]
---@param first integer
---@param positionals table[]
---@param option_of fun(name: string, line: MatchedLine, word: string): table|false|nil
---@param is_brief? boolean Stops after the first positional value.
---@return MatchedLine
function M.match(words, first, positionals, option_of, is_brief)
    local line, at = { items = {}, given = {}, options = {}, next = positionals[1] }, first
    while words[at] and not (is_brief and line.given[1]) do
        local word, name, value = words[at], nil, nil
        if not line.literal_from and word:find "^%-." then name, value = M.split_option(word) end
        if name and word == "--" then
            line.literal_from = #line.given + 1
        else
            local item = { from = at, position = at, prefix = "", text = word, argument = line.next }
            local dashed = name and name:gsub("_", "-")
            local option = dashed and option_of(dashed, line, word)
            if option then
                item.option = dashed
                item.argument = option.name and option -- A stand-in has no name.
                if value then
                    item.prefix = name .. "="
                elseif option.type ~= "bool" then
                    value = words[at + 1]
                    if value then at = at + 1 else line.open = item.argument end
                end
                item.position, item.text, item.is_bare = at, value or "", not value
                line.options[item.option] = item.text
            else
                item.is_literal = line.literal_from ~= nil
                line.given[#line.given + 1] = word
                if not (line.next and line.next.many) then line.next = positionals[#line.given + 1] end
            end
            line.items[#line.items + 1] = item
        end
        at = at + 1
    end
    return line
end

--- Returns the words without some options and their values, and what `match` has found of those.
---@param words string[]
---@param options table<string, table> Their definitions, by their names with dashes.
---@return string[], MatchedLine
function M.without(words, options)
    local line, is_dropped, kept = M.match(words, 1, {}, function(name) return options[name] end), {}, {}
    for _, item in ipairs(line.items) do is_dropped[item.from], is_dropped[item.position] = item.option, item.option end
    for i, word in ipairs(words) do kept[#kept + 1] = not is_dropped[i] and word or nil end
    return kept, line
end

--- The client handles these options, and never sends them.
M.COLUMNS = { name = "columns", type = "string", option = true, value = "NAME,...",
    help = "show these fields or attributes, or `all`" }
M.SORT = { name = "sort", type = "string", option = true, value = "[-]COLUMN",
    help = "sort by this column; with -, the highest comes first" }
M.FILTER = { name = "filter", type = "string", option = true, many = true, value = "CONDITION",
    help = "show only the rows that meet a condition, such as balance>0" }
M.DAY = { name = "day", type = "string", option = true, value = "DAY", help = "show only the rows of this day" }

local SHARED_OPTIONS = { ["--dry-run"] = M.FLAG, ["--local"] = M.FLAG, ["--linearizable"] = M.FLAG, ["--yes"] = M.FLAG,
    ["--help"] = M.FLAG, ["--request"] = { name = "request", type = "id", option = true, value = "ID" },
    ["--min-index"] = { name = "min-index", type = "int", option = true, value = "N" }, ["--columns"] = M.COLUMNS,
    ["--sort"] = M.SORT, ["--filter"] = M.FILTER, ["--day"] = M.DAY }

--- Returns a command's options by their names with dashes, and its positional arguments.
---@param definition table The command, as `commands` lists it.
---@return table<string, table>, table[]
function M.arguments_of(definition)
    local options, positionals = setmetatable({}, { __index = SHARED_OPTIONS }), {}
    for _, argument in ipairs(definition.args) do
        if argument.option then
            options["--" .. argument.name:gsub("_", "-")] = argument
        else
            positionals[#positionals + 1] = argument
        end
    end
    return options, positionals
end

local known_arguments = setmetatable({}, { __mode = "k" }) -- The results of `arguments_of`, by definition.

--- Matches the words of a cluster's command.
---@param definition table The command, as `commands` lists it.
---@param words string[] The command's name and its arguments.
---@param unknown? table What an unknown option counts as. The default is FLAG.
---@param is_brief? boolean As for `match`.
---@return MatchedLine
function M.read(definition, words, unknown, is_brief)
    known_arguments[definition] = known_arguments[definition] or { M.arguments_of(definition) }
    local options, positionals = known_arguments[definition][1], known_arguments[definition][2]
    return M.match(words, 2, positionals, function(name, _, word)
        local is_file_text = name:find "[ \n]" and word:find "\n"
        if name:find "^%-%-" and not is_file_text then return options[name] or unknown or M.FLAG end
    end, is_brief)
end

--- Returns the position of the option --yes if it is the client's, which the command itself does not have.
---@param definition table The command, as `commands` lists it.
---@param words string[]
---@return integer?
function M.client_yes(definition, words)
    for _, item in ipairs(M.read(definition, words).items) do
        if item.option == "--yes" and item.is_bare and not item.argument then return item.position end
    end
    return nil
end

--- Returns the values in a request. The word after an unknown option counts as that option's value.
---@param definition table The command, as `commands` lists it.
---@param words string[] The command's name and its arguments.
---@return RequestValue[]
function M.values(definition, words)
    local values = {}
    for _, item in ipairs(M.read(definition, words, M.WITH_VALUE).items) do
        values[#values + 1] = not item.is_bare and item or nil
    end
    return values
end

--- Returns the option that a word was, before a mail or a word processor replaced its hyphens by long dashes.
local function with_hyphens(word)
    local name = word:match "^[-\xE2][^=]*" or ""
    local plain = name:gsub("\xE2\x80[\x90-\x95]", "-"):gsub("\u{2212}", "-")
    local bare = plain ~= name and plain:match "^%-+(%a[%w_-]*)$"
    return bare and "--" .. bare:gsub("_", "-")
end

--- Returns a message and a hint if an option has become a value. An empty variable would otherwise turn
--- `--reason $WHY --dry-run` into a real write, and so would a long dash in place of the hyphens.
---@param item RequestValue
---@param is_option fun(name: string): any
---@return string? message, string? hint
function M.swallowed(item, is_option)
    local meant = item.prefix == "" and not item.is_literal and with_hyphens(item.text)
    if meant and is_option(meant) then
        return ("%s has a long dash in place of hyphens"):format(item.text),
            ("type %s; if it is a value, put it after -- or ="):format(meant)
    end
    local name = item.argument and item.position > item.from and item.text:find "^%-" and M.split_option(item.text)
    if not (name and is_option((name:gsub("_", "-")))) then return nil end
    return ("%s needs a value, but the option %s follows it"):format(item.option, name),
        ("check for an empty variable; if that is the value, write %s=%s"):format(item.option, name)
end

--- Returns the first result of `swallowed` in a typed line of a cluster's command.
---@param definition table The command, as `commands` lists it.
---@param words string[]
---@param is_quoted? fun(position: integer): boolean
---@param others? table<string, table> Further options that the line may have.
---@return string? message, string? hint
function M.swallowed_option(definition, words, is_quoted, others)
    local options = M.arguments_of(definition)
    for _, value in ipairs(M.values(definition, words)) do
        local message, hint = M.swallowed(value, function(name) return options[name] or others and others[name] end)
        if message and not (is_quoted and is_quoted(value.position)) then return message, hint end
    end
end

--- Tells whether a request may change anything.
---@param definition table The command, as `commands` lists it.
---@param words string[]
---@return boolean
function M.may_write(definition, words)
    if definition.read or definition.read_only then return false end
    return words[M.find_option(words, "--dry-run")] ~= "--dry-run"
end

return M
