--- The parser of subcommands and of the console's words. It reads a line by its Form.
local forms = require "console.forms"
local program = require "console.program"
local request_words = require "base.request_words"

local M = {}

local NUMBERS = { int = true, number = true, money = true }

--- Returns the value of a word, or nil if it is invalid. The second result says what is valid.
local function value_of(argument, text)
    if argument.choices then
        return require("base.collections").set_of(argument.choices)[text] and text,
            (table.concat(argument.choices, ", "):gsub(", (%S+)$", " or %1"))
    end
    if not NUMBERS[argument.type] then
        return #text >= (argument.min or 0) and text, "a value"
    end
    local number = program.integer((text:gsub("%.0+$", ""))) -- A node takes 5.0 for an integer too.
        or argument.type == "number" and math.tointeger(tonumber(text) or 0.5)
    local range = (argument.min and " from " .. argument.min or "") .. (argument.max and " to " .. argument.max or "")
    local is_in_range = number and number >= (argument.min or number) and number <= (argument.max or number)
    return is_in_range and number, "a whole number" .. range
end

local function checked(o, item, label)
    if item.argument.type == "money" then require("console.typed_amounts").word(label, item.text) end
    local value, expected = value_of(item.argument, item.text)
    if value and not item.is_bare then return value end
    return program.usage_error(o, ("%s needs %s%s"):format(label, item.argument.expects or expected,
        item.text ~= "" and (", not %s"):format(item.text) or ""))
end

--- Stores an option's value in `o`.
local function store(o, item, is_option)
    local option, message, hint = item.argument, request_words.swallowed(item, is_option)
    if message then program.fail("BADARG", message, hint) end
    if option.type == "bool" and not (item.is_bare or o.form.has_lax_flags) then
        program.usage_error(o, item.option .. " takes no value")
    end
    local value = option.type == "bool" or checked(o, item, item.option) ---@type any
    if option.many then
        value = program.join(o[option.key] or {}, { value })
    elseif (o[option.key] or value) ~= value and item.option ~= "-w" then -- The format shows by itself.
        program.note(("warning: %s is given twice, and the last one counts"):format(item.option))
    end
    o[option.key] = value
end

--- Stores the client's options in `o`, and returns the other words. The command is not known yet, so these options take
--- no word that could be one of its own.
---@param o Invocation
---@param words string[]
---@return string[]
function M.take_client_options(o, words)
    local others, line = request_words.without(words, forms.CLIENT_OPTIONS)
    local function is_option(name) return name:find "^%-%-" or forms.CLIENT_OPTIONS[name] end
    for _, item in ipairs(line.items) do
        if item.option then store(o, item, is_option) end
    end
    return others
end

--- Any name counts, because `run` passes options on to a script.
local function refuse_long_dash(item)
    local message, hint = request_words.swallowed(item, function() return true end)
    if message then program.fail("BADARG", message, hint) end
end

local function refuse_option(o, name, options, client)
    local known = {}
    for _, option in ipairs(program.join(options, client)) do known[option.name] = option.help and #option.name > 1 end
    local near = require("base.did_you_mean").nearest(name:gsub("^%-+", ""), known)
    program.usage_error(o, ("%s has no option %s%s")
        :format(o.form.name, name, near and ("; did you mean --%s?"):format(near) or ""))
end

--- Reads a command line into `o`, or raises a Problem. For --help, that is the help with the status 0.
---@param form Form
---@param words string[] Without the form's name.
---@param o? table With `word`, it is a line of the shell, from which `take_client_options` has read the client's.
---@return Invocation o
function M.parse(form, words, o)
    o = o or {}
    local client = o.word and forms.client_options(form) or {}
    local line, options = forms.match(form, words, client)
    if line.options["--help"] or #words == 1 and words[1] == "-h" then
        error({ text = require("console.help.usage").help(form, o.word ~= nil), status = program.DONE }, 0)
    end
    o.form, o.args, o.given, o.sent, o.literal_from = form, line.given, {}, {}, line.literal_from
    local function is_option(name) return options[name] or client[name] or name == "--help" end
    for _, item in ipairs(line.items) do
        if not item.option then refuse_long_dash(item) end
        if not item.argument and item.option then
            refuse_option(o, item.option, options, client)
        elseif not item.argument then
            program.usage_error(o, ("%s does not accept the argument %s"):format(form.name, item.text))
        elseif not item.option then
            checked(o, item, form.name)
        elseif not client[item.option] then
            store(o, item, is_option)
            local option = { item.prefix == "" and item.option or item.option .. "=" .. item.text,
                item.position > item.from and item.text or nil }
            o.given = program.join(o.given, option)
            if not item.argument.many then o.sent = request_words.without(o.sent, { [item.option] = item.argument }) end
            if not (item.argument.for_client and item.is_bare) then o.sent = program.join(o.sent, option) end
        end
    end
    for i, argument in ipairs(program.join(forms.arguments(form.args), options)) do
        if argument.flag and o[argument.key] == nil then o[argument.key] = argument.default end
        if argument.required and not (argument.flag and o[argument.key] or not argument.flag and o.args[i]) then
            program.usage_error(o, ("%s needs %s"):format(form.name, require("console.help.usage").label(argument)))
        end
    end
    if form.keeps_dashes and (o.literal_from or 1) > 1 then table.insert(o.args, o.literal_from, "--") end
    return o
end

return M
