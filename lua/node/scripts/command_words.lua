--- Converts the Lua arguments of a call such as `usher.hold{...}` to the words of a command line.
local copy = require("base.collections").copy
local count = require("base.codecs").count
local request_words = require "base.request_words"
local selectors = require "node.scripts.selectors"
local set_of = require("base.collections").set_of
local sorted_keys = require("base.collections").sorted_keys
local text_of = require "base.argument_text"

local M = {}

--- A command's name and arguments.
---@alias CommandWords string[]

local COMMON_OPTIONS = request_words.COMMON_OPTIONS

local NAMES = set_of "string customer event order chart seat"
local EXACT_MAX = 2 ^ 53 -- A larger float has lost digits.

local is_list = json.is_list

--- Converts a Lua value to the text of an argument. A table becomes JSON.
local function of_value(value, argument)
    local kind = type(value)
    if kind == "table" or kind == "userdata" then return json.encode(value) end -- The userdata is cjson.null.
    return kind == "string" and value or text_of(value, argument)
end

--- Describes a value whose text would pass for a name, or a table of which only a part would be sent.
local function flaw(value, argument)
    local kind = type(value)
    if kind == "nil" or kind == "boolean" and argument.type == "customer" then return "is " .. tostring(value) end
    if kind == "function" then return "is a function" end
    if argument.type == "json" or argument.means == "any" then return nil end
    if kind == "userdata" then return "is null" end
    if math.type(value) == "float" and NAMES[argument.type] and (value ~= value or math.abs(value) > EXACT_MAX) then
        return ("is %s, which is not an exact number"):format(value)
    end
    if kind ~= "table" or not (argument.many or argument.has_commas) then return nil end
    for key, item in pairs(value) do
        local is_item = math.type(key) == "integer"
        if is_item and key > 1 and value[key - 1] == nil then return "has a nil in its list" end
        local is_dropped = not is_item and key ~= "n" and value[1] ~= nil
        if is_dropped then return ("is a list, so it cannot have the key `%s`"):format(key) end
        local problem = (is_item or argument.has_pairs) and type(item) ~= "table" and flaw(item, argument)
        if problem then return "has a value that " .. problem end
    end
end

--- Returns the values of an option that may be repeated, or nil and what is wrong with the table.
local function repeated_values(value, argument)
    if next(value) == nil or is_list(value) then return value end
    if argument.type == "json" then return { value } end
    if not argument.has_pairs then return nil, "must be a list, without named keys" end
    for key, item in pairs(value) do
        if type(key) ~= "string" or key:find("=", 1, true) or type(item) == "table" then
            return nil, 'must be a list such as { "NAME=VALUE" }, or a table of plain values such as { NAME = VALUE }'
        end
    end
    local words = {}
    for i, key in ipairs(sorted_keys(value)) do words[i] = key .. "=" .. of_value(value[key]) end
    return words
end

--- `usher.set` stores a value with its type, whereas on a command line "4711" becomes a number.
local function keeps_type(name, argument) return name == "set" and argument.means == "any" end

--- Appends `value`, or each of its items if it is a list.
local function append_values(list, value, argument)
    local kind = type(value)
    if kind == "table" and is_list(value) then
        for _, item in ipairs(value) do list[#list + 1] = of_value(item, argument) end
    else
        list[#list + 1] = kind == "string" and value or of_value(value, argument)
    end
    return list
end

--- Joins a list with commas, for an argument whose usage has the form "NAME[,NAME...]".
local function joined(value) return is_list(value) and table.concat(append_values({}, value), ",") or value end

--- The arguments of each definition, prepared once, because routes and jobs call many commands.
local prepared = setmetatable({}, { __mode = "k" })

local function prepare(definition)
    local list = { list_keys = {} } ---@type AcceptedArguments
    for i, argument in ipairs(definition.args) do
        list[i] = { key = (argument.name:gsub("-", "_")), flag = argument.option and "--" .. argument.name,
            type = argument.type, many = argument.many, required = argument.required, default = argument.default,
            means = argument.means, selects = selectors.is_selector(definition, argument),
            empty_is_all = argument.empty_is_all,
            has_pairs = argument.option and argument.many and argument.value:find "^%u+=%u+",
            has_commas = argument.type == "string" and not argument.many and argument.value:find("[,", 1, true) }
        if argument.many then table.insert(list.list_keys, list[i].key) end
    end
    for _, key in ipairs(COMMON_OPTIONS) do list[#list + 1] = { key = key, flag = "--" .. key:gsub("_", "-") } end
    prepared[definition] = list
    return list
end

local function append_option(line, argument, value)
    local last, kind = #line, argument.type
    line[last + 1] = argument.flag
    local is_switch = kind == "bool" or not kind and value == true
    if not is_switch then line[last + 2] = of_value(value, argument) end
end

--- Appends the positional values to a line, after `--` if one of them could be taken for an option.
local function with_values(line, values)
    for i = 1, #values do
        if values[i]:sub(1, 2) == "--" then
            line[#line + 1] = "--"
            break
        end
    end
    for i = 1, #values do line[#line + 1] = values[i] end
    return line
end

--- Keeps a positional value from taking the place of the `omitted` arguments before it, by appending their defaults.
--- Returns the first one that has no default.
local function fill_gap(values, omitted)
    for _, argument in ipairs(omitted) do
        if argument.default == nil then return argument end
        values[#values + 1] = argument.default
    end
end

--- Describes an entry that has not been used. `unnamed` is the first position that has not.
local function surplus(name, accepted, arguments, unnamed)
    local names, key = {}, nil
    for _, argument in ipairs(accepted) do names[argument.key] = true end
    for given in pairs(arguments) do
        local is_used = names[given] or math.type(given) == "integer" and given >= 1 and given < unnamed
        if key == nil and not is_used then key = given end
    end
    if math.type(key) and key > unnamed and arguments[unnamed] == nil then
        return ("%s: argument %d is nil"):format(name, unnamed)
    end
    local near = type(key) == "string" and require("base.did_you_mean").nearest(key, names)
    return ("%s takes no argument `%s`; %s"):format(name, tostring(key),
        near and ("did you mean `%s`?"):format(near) or ("see `help %s`"):format(name))
end

local EMPTY_LIST = "%s: `%s` is an empty list; omit the argument to mean all, and skip the call to mean none"

--- An empty list leaves no trace in the words, so the command would take it for "all".
local function is_empty_list(value, argument)
    return argument.empty_is_all and type(value) == "table" and next(value) == nil
end

--- Converts a table of positional and named arguments. Raises an error, for its caller's caller, if the table has an
--- entry that the command does not accept.
---@param name string
---@param definition? table Without it the command is sent anyway, so that the node's error can suggest another name.
---@param arguments table
---@return CommandWords
function M.of_table(name, definition, arguments)
    local line, values = { name, nil, nil, nil, nil, nil, nil, nil }, { nil } -- Growing them is slow.
    if not definition then
        for i, value in ipairs(arguments) do values[i] = of_value(value) end
        return with_values(line, values)
    end
    local given = getmetatable(arguments) == nil and arguments or copy(arguments)
    local left, unnamed = count(given), 1
    local omitted ---@type table[]?
    local accepted = prepared[definition] or prepare(definition)
    local widened = selectors.problem(name, accepted, arguments)
    if widened then error(widened, 3) end
    for i = 1, #accepted do
        if left == 0 then break end
        local argument = accepted[i]
        local value, before = given[argument.key], #values
        local is_omitted = value == false and argument.selects and argument.means ~= "any" -- As for an option.
        if is_omitted then value, left = nil, left - 1 end
        if omitted and not argument.flag and (value ~= nil or given[unnamed] ~= nil) then
            local missing = fill_gap(values, omitted)
            if missing and missing.required then return with_values(line, values) end -- The node names it.
            if missing then error(("%s needs `%s` with `%s`"):format(name, missing.key, argument.key), 3) end
            omitted, before = nil, #values
        end
        if value ~= nil then
            left = left - 1
            local problem = type(value) ~= "string" and (value or not argument.flag) and flaw(value, argument)
            if problem then error(("%s: `%s` %s"):format(name, argument.key, problem), 3) end
            if keeps_type(name, argument) then value = json.encode(value) end
            if argument.has_commas then value = joined(value) end
            if is_empty_list(value, argument) then error(EMPTY_LIST:format(name, argument.key), 3) end
            if not argument.flag then
                append_values(values, argument.type == "json" and of_value(value, argument) or value, argument)
            elseif argument.many and type(value) == "table" then
                local items, why = repeated_values(value, argument)
                if not items then error(("%s: `%s` %s"):format(name, argument.key, why), 3) end
                for _, item in ipairs(items) do append_option(line, argument, item) end
            elseif value then
                append_option(line, argument, value)
            end
        elseif not argument.flag then -- Use the next unnamed value, or all that remain if the argument accepts several.
            while given[unnamed] ~= nil do
                value = given[unnamed]
                local problem = type(value) ~= "string" and flaw(value, argument)
                if problem then error(("%s: `%s` %s"):format(name, argument.key, problem), 3) end
                if keeps_type(name, argument) then value = json.encode(value) end
                if argument.many and argument.type ~= "json" then
                    if #values == before and given[unnamed + 1] == nil and is_empty_list(value, argument) then
                        error(EMPTY_LIST:format(name, argument.key), 3)
                    end
                    append_values(values, value, argument)
                else
                    values[#values + 1] = of_value(argument.has_commas and joined(value) or value, argument)
                end
                unnamed, left = unnamed + 1, left - 1
                if not argument.many then break end
            end
        end
        if not argument.flag and #values == before then
            omitted = omitted or {}
            omitted[#omitted + 1] = argument
        end
    end
    if left > 0 then error(surplus(name, accepted, given, unnamed), 3) end
    return with_values(line, values)
end

--- Returns whether the value after `last` would begin the list of a write. Without a list, `cancel` takes all seats.
local function would_begin_list(definition, values, last)
    if not definition or definition.read then return false end
    local words = {}
    for i = 1, last + 1 do words[i] = of_value(values[i] or "") end
    for _, found in ipairs(request_words.values(definition, words)) do
        local argument = found.argument or {}
        if argument.many and not argument.option then return found.position > last end
    end
    return false
end

local function last_index(values)
    if getmetatable(values) == nil and count(values) == #values then return #values end
    local last = 0
    for key in pairs(values) do last = math.type(key) and key > last and key or last end
    return last
end

--- Converts the values of a call such as `usher.hold("1", "ann", "A1")`. A nil at the end is an omitted argument.
--- Returns nil and a message for any other value that has no text.
---@param values table The command's name and the values, perhaps with their number as `n`.
---@param define fun(name: string): table?
---@param is_line? boolean The strings are the words of a command line, as those of `usher.call` are.
---@return string[]?, string?
function M.of_list(values, define, is_line)
    local name, last, strings = values[1], values.n or 0, 0
    if not values.n then
        last = last_index(values)
        local written = selectors.last_position(values)
        if written > last then last = written end
    end
    local is_plain = is_line or name ~= "set"
    while last > 1 and values[last] == nil and not would_begin_list(define(name), values, last - 1) do
        last = last - 1
    end
    while type(values[strings + 1]) == "string" do strings = strings + 1 end
    if is_plain and strings == last then return values end -- A large batch is not copied.
    ---@type string[]
    local words = { nil, nil, nil, nil, nil, nil } -- Growing it is slow.
    for i = 1, last do
        local value = values[i]
        if value == nil then return nil, ("%s: argument %d is nil"):format(name, i - 1) end
        words[i] = i <= strings and value or of_value(value)
        is_plain = is_plain and (words[i] == value or math.type(value) == "integer")
    end
    local definition = not is_plain and define(words[1])
    if not definition then return words end
    local is_typed = not is_line and definition.args[2] and keeps_type(name, definition.args[2])
    if is_typed and last >= 3 and not words[2]:find "^%-%-" then words[3] = "" end -- A value may look like an option.
    for _, found in ipairs(request_words.values(definition, words)) do
        local value, argument = values[found.position], found.argument or {}
        local problem = flaw(value, argument)
        if problem then return nil, ("%s: argument %d %s"):format(name, found.position - 1, problem) end
        words[found.position] = is_typed and keeps_type(name, argument) and json.encode(value)
            or of_value(value, argument)
    end
    return words
end

return M
