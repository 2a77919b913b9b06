--- Implements `script.arguments`.
local reject = require("base.errors").reject
local request_words = require "base.request_words"
local rows = require "base.cells.rows"

local TYPES = {
    string = tostring,
    int = function(text) return math.tointeger(tonumber(text:match "^%-?%d+$" or "")) end,
    file = function(text) return (text == "" or text:find "[\r\n]" or rows.is_workbook(text)) and text or nil end,
    bool = function() return true end,
}
local EXPECTED = { int = "a whole number", file = "the text of a file; write @FILE" }
local MISSING = "the argument %s is missing"

--- Returns a definition for request_words.lua. Its `label` is how the usage shows it, such as "@FILE" or "--limit N".
---@param given ScriptArgument|table
local function definition_of(given, is_option)
    if type(given) ~= "table" or type(given[1]) ~= "string" or not TYPES[given[2]] then
        error('declare an argument as { "NAME", "string" }; the other types are int, bool and file', 3)
    end
    local name, value_type, placeholder = given[1], given[2], given.meta or given[1]:upper()
    local label = value_type == "file" and "@" .. placeholder or placeholder
    if is_option then label = "--" .. name .. (value_type == "bool" and "" or " " .. placeholder) end
    return { name = name, type = value_type, key = name:gsub("-", "_"), label = label, help = given.help,
        default = given.default, is_optional = is_option or given.optional or given.default ~= nil }
end

--- Returns the usage line and the full help text of the script `name`.
local function help_text(name, summary, arguments)
    local usage, lines = { "usage: usher run [--dry-run]", name }, {}
    for i, argument in ipairs(arguments) do
        usage[#usage + 1] = argument.is_optional and "[" .. argument.label .. "]" or argument.label
        lines[i] = ("  %-20s %s%s\n"):format(argument.label, argument.help or "",
            argument.default ~= nil and (" (default: %s)"):format(argument.default) or "")
    end
    local line = table.concat(usage, " ")
    return line, ("%s\n%s\n%s"):format(line, summary or "", table.concat(lines))
end

--- After the `--` that `run` has taken out before the word at `literal_from`, only the script's own options are
--- options, because that is how one such as --yes reaches it.
local function items_of(words, positionals, options, literal_from)
    return request_words.match(words, 1, positionals, function(name, line)
        local previous = line.items[#line.items]
        local may_be_unknown = (previous and previous.position or 0) + 1 < literal_from
        return options[name] or may_be_unknown and name:find "^%-%-%a[%w-]*$" and request_words.FLAG
    end).items
end

local function value_of(item, options, usage)
    local argument, name = item.argument, item.option
    local message, hint = request_words.swallowed(item, function(other) return options[other] end)
    if message then
        reject("BADARG", message, hint)
    elseif name == "--dry-run" and not argument then
        reject("BADARG", "--dry-run must come before the script's name; nothing was done", usage)
    elseif not argument then
        reject("BADARG", name and "the script has no option " .. name or "the script got too many arguments", usage)
    elseif name and item.is_bare ~= (argument.type == "bool") then
        reject("BADARG", name .. (item.is_bare and " needs a value" or " takes no value"), usage)
    end
    return TYPES[argument.type](item.text)
        or reject("BADARG", ("%s must be %s"):format(name or argument.label, EXPECTED[argument.type]), usage)
end

local function add_defaults(values, arguments, usage)
    local left_out = {}
    require("node.scripts.nil_keys").left_out[values] = left_out
    for _, argument in ipairs(arguments) do
        if values[argument.key] == nil then
            if not argument.is_optional then reject("BADARG", MISSING:format(argument.label), usage) end
            values[argument.key], left_out[argument.key] = argument.default, true
        end
    end
    return values
end

--- Call it in a tail call. Invalid words raise BADARG.
---@param context ClientScriptContext
---@param declaration ScriptDeclaration
---@return table<string, any>
return function(context, declaration)
    local positionals, options = {}, {}
    for i, given in ipairs(declaration.args or {}) do positionals[i] = definition_of(given, false) end
    local arguments = { table.unpack(positionals) }
    for _, given in ipairs(declaration.options or {}) do
        local option = definition_of(given, true)
        local name = "--" .. option.name:gsub("_", "-")
        arguments[#arguments + 1], options[name], context.journal.run.declared[name] = option, option, true
    end
    local words, values, literal_from = context.globals.arg, {}, context.options.literal_from or math.huge
    local usage, help = help_text(words[0], declaration.summary, arguments)
    for _, word in ipairs(words) do
        if word == "--help" or word == "-h" then
            context.host.emit("out", help, "")
            context.host.exit(0)
        end
    end
    for _, item in ipairs(items_of(words, positionals, options, literal_from)) do
        if item.position >= literal_from then item.is_literal = true end
        local value = value_of(item, options, usage)
        values[item.argument.key] = value
    end
    return add_defaults(values, arguments, usage)
end
