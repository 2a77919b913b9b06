--- Finds a mistyped option in a command of the console, without running it.
local backup = require "console.machine.backup_download"
local command_line = require "base.command_line"
local did_you_mean = require "base.did_you_mean"
local forms = require "console.forms"
local line_help = require "console.prompt.line_help"
local local_lines = require "console.prompt.local_lines"
local program = require "console.program"
local request_words = require "base.request_words"
local subcommands = require "console.subcommands"
local words = require "console.words"

local function mistake(message, hint) return message and { code = "BADARG", message = message, hint = hint } end

local function unknown(name, option, names)
    local near = did_you_mean.nearest(option:gsub("^%-+", ""), names)
    return mistake(("%s has no option %s"):format(name, option), near and ("did you mean --%s?"):format(near))
end

local function of_command(definition, line)
    local typed, _, starts = command_line.split(line)
    local function is_quoted(position) return not line:find("^[-\xE2]", starts[position]) end
    local swallowed = mistake(request_words.swallowed_option(definition, typed, is_quoted))
    if swallowed then return swallowed end
    local options, names = request_words.arguments_of(definition), { ["dry-run"] = definition.kind ~= "node" or nil }
    for flag in pairs(options) do names[flag:sub(3)] = true end
    for _, item in ipairs(request_words.read(definition, typed).items) do
        local is_known = not item.option or options[item.option]
        if item.option == "--dry-run" then is_known = names["dry-run"] end
        if not is_known then return unknown(definition.name, item.option, names) end
    end
end

--- The node has the last word on the options of a raw subcommand.
local function of_form(form, typed, is_open)
    local line, options = forms.match(form, typed, forms.CLIENT_OPTIONS)
    local names = {}
    for _, option in ipairs(options) do names[option.name] = option.help end
    for _, item in ipairs(line.items) do
        local swallowed = mistake(request_words.swallowed(item, function(name) return options[name] end))
        if swallowed then return swallowed end
        local is_unknown = item.option and not item.argument and item.option ~= "--help"
        if is_unknown and not is_open then return unknown(form.name, item.option, names) end
    end
end

--- Returns the first such mistake, or nil.
---@param line string Without a leading `> FILE`.
---@return Problem?
return function(line)
    line = line_help.without_semicolon(line)
    if line_help.as_help(line) then return nil end
    local definition = line_help.command_of(line)
    if definition and not definition.since then return of_command(definition, line) end -- A user's command wins.
    local word, rest = words.find(line)
    if word then return of_form(word, (local_lines.split(rest))) end
    local subcommand, typed = local_lines.subcommand(line)
    if subcommand then
        local form, others = subcommands.form_of(subcommand, program.from(typed, 2))
        return of_form(form, others, form.is_raw)
    end
    typed = local_lines.split(line)
    if backup.is_local(typed) then return of_form(backup.FORM, program.from(typed, 2)) end
    return definition and of_command(definition, line)
end
