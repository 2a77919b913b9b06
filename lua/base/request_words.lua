--- Tells which word of a request belongs to which argument of its command. It does not validate the request.
local M = {}

--- The options that every command has, by their keys in Lua.
M.COMMON_OPTIONS = { "request", "dry_run", "min_index", "local", "linearizable" }

---@class RequestValue
---@field position integer The position of its word.
---@field prefix string "--NAME=" if the word has that form, and otherwise "".
---@field text string The rest of the word.
---@field argument? table The argument's definition, or nil if the command has no such argument.

local FLAG, WITH_VALUE = { type = "bool" }, { type = "string" }
local SHARED_OPTIONS = { request = WITH_VALUE, ["min-index"] = WITH_VALUE, ["dry-run"] = FLAG, ["local"] = FLAG,
    linearizable = FLAG, yes = FLAG, help = FLAG }

--- Returns a command's options by their names, and its positional arguments.
local function options_of(definition)
    local options, positionals = setmetatable({}, { __index = SHARED_OPTIONS }), {}
    for _, argument in ipairs(definition.args) do
        if argument.option then
            options[argument.name:gsub("_", "-")] = argument
        else
            positionals[#positionals + 1] = argument
        end
    end
    return options, positionals
end

--- Returns the values in a request. The word after an unknown option counts as that option's value.
---@param definition table The command, as `commands` lists it.
---@param words string[] The command's name and its arguments.
---@return RequestValue[]
function M.values(definition, words)
    local values, options, positionals = {}, options_of(definition)
    local function add(position, prefix, argument)
        values[#values + 1] = { position = position, prefix = prefix, text = words[position]:sub(#prefix + 1),
            argument = argument }
    end
    local i, options_ended = 2, false
    while words[i] do
        local name, equals = words[i]:match "^%-%-([^=]*)(=?)"
        if name and name:find "[ \n]" and words[i]:find "\n" then name = nil end -- A file's text is no option.
        local option = name and options[name:gsub("_", "-")]
        if not name or options_ended then
            add(i, "", positionals[1])
            if positionals[1] and not positionals[1].many then table.remove(positionals, 1) end
        elseif words[i] == "--" then
            options_ended = true
        elseif equals == "=" then
            add(i, "--" .. name .. "=", option)
        elseif words[i + 1] and not (option and option.type == "bool") then
            i = i + 1
            add(i, "", option)
        end
        i = i + 1
    end
    return values
end

--- Returns the message and the hint for an option whose value is missing, because another option follows it.
---@param option string
---@param following string
---@return string message, string hint
function M.lacks_value(option, following)
    following = following:match "^[^=]*"
    return ("%s needs a value, but the option %s follows it"):format(option, following),
        ("check for an empty variable; if that is the value, write %s=%s"):format(option, following)
end

--- Finds an option of a typed line that would take another option of its command as its value. An empty variable would
--- otherwise turn `--reason $WHY --dry-run` into a real write.
---@param definition table The command, as `commands` lists it.
---@param words string[]
---@param is_quoted? fun(position: integer): boolean
---@return string? message, string? hint
function M.swallowed_option(definition, words, is_quoted)
    local options = options_of(definition)
    for _, value in ipairs(M.values(definition, words)) do
        local name = value.argument and value.argument.option and value.prefix == "" and value.text:match "^%-%-([^=]+)"
        if name and options[name:gsub("_", "-")] and not (is_quoted and is_quoted(value.position)) then
            return M.lacks_value(words[value.position - 1], value.text)
        end
    end
end

--- Tells whether a request may change anything.
---@param definition table The command, as `commands` lists it.
---@param words string[]
---@return boolean
function M.may_write(definition, words)
    if definition.read or definition.read_only then return false end
    for _, word in ipairs(words) do
        if word == "--" then break end
        if word == "--dry-run" then return false end
    end
    return true
end

return M
