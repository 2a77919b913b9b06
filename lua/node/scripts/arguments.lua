--- Implements `script.arguments`. In a declared argument or option, element 1 is the name and element 2 is the type.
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

--- Returns the items of the line, and the options. After the `--` that `run` has taken out before the word at
--- `literal_from`, only the script's own options are options, because that is how one such as --yes reaches it.
local function match(words, declaration, literal_from)
    local options = {}
    for _, option in ipairs(declaration.options or {}) do
        options["--" .. option[1]:gsub("_", "-")] = { name = option[1], type = option[2], table.unpack(option) }
    end
    return request_words.match(words, 1, declaration.args or {}, function(name, line)
        local previous = line.items[#line.items]
        local may_be_unknown = (previous and previous.position or 0) + 1 < literal_from
        return options[name] or may_be_unknown and name:find "^%-%-%a[%w-]*$" and request_words.FLAG
    end).items, options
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
    elseif name and item.is_bare ~= (argument[2] == "bool") then
        reject("BADARG", name .. (item.is_bare and " needs a value" or " takes no value"), usage)
    end
    return TYPES[argument[2]](item.text)
        or reject("BADARG", ("%s must be %s"):format(name or label(argument), EXPECTED[argument[2]]), usage)
end

local function add_defaults(values, declaration, usage)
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

--- Call it in a tail call. Invalid words raise BADARG.
---@param context ClientScriptContext
---@param declaration ScriptDeclaration
---@return table<string, any>
return function(context, declaration)
    for _, group in ipairs { "args", "options" } do
        for _, argument in ipairs(declaration[group] or {}) do
            if type(argument) ~= "table" or type(argument[1]) ~= "string" or not TYPES[argument[2]] then
                error('declare an argument as { "NAME", "string" }; the other types are int, bool and file', 2)
            end
        end
    end
    local words, values, literal_from = context.globals.arg, {}, context.options.literal_from or math.huge
    local usage, help = help_text(words[0], declaration)
    local items, options = match(words, declaration, literal_from)
    for name in pairs(options) do context.journal.run.declared[name] = true end
    for _, word in ipairs(words) do
        if word == "--help" or word == "-h" then
            context.host.emit("out", help, "")
            context.host.exit(0)
        end
    end
    for _, item in ipairs(items) do
        if item.position >= literal_from then item.is_literal = true end
        local value = value_of(item, options, usage)
        values[item.argument[1]:gsub("-", "_")] = value
    end
    return add_defaults(values, declaration, usage)
end
