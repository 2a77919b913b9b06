-- Checks the declarations of our own commands, subcommands and words (docs/internals/command-lines.md).
local definitions = require "lib.definitions"
local markdown = require "lib.markdown"

local M = {}

local forms = definitions.require "console.forms"
local is_selector = definitions.require("node.scripts.selectors").is_selector
local MASKED_NAMES = markdown.read "src/command/command_secret.c":match "secret_names%[%] = (%b{})"

local CLASH = "the shell's `usher` takes this option for its own; choose another name"

--- Returns what is wrong with an argument of a command, or nil.
---@param command table As `definitions.all` returns it.
---@param argument table
---@return string?
function M.problem(command, argument)
    if argument.option and forms.CLIENT_OPTIONS["--" .. argument.name] then return CLASH end
    if argument.selects == nil and is_selector(command, argument) then
        return "declare `selects = true` if omitting it widens the command, and otherwise `selects = false`"
    end
    if not argument.secret and MASKED_NAMES:find('"' .. argument.name .. '"', 1, true) then
        return "declare `secret = true` or `personal = true`"
    end
end

--- Raises an error that lists all problems.
function M.check()
    local problems = {}
    local function add(owner, argument, problem)
        problems[#problems + 1] = problem and ("%s, argument %s: %s"):format(owner.name, argument.name, problem)
    end
    for _, command in ipairs(definitions.all()) do
        for _, argument in ipairs(command.args) do add(command, argument, M.problem(command, argument)) end
    end
    for _, form in ipairs(definitions.require("console.subcommands").forms()) do
        for _, option in ipairs(forms.arguments(form.options, true)) do
            add(form, option, forms.CLIENT_OPTIONS[option.flag] and CLASH)
        end
    end
    if problems[1] then error(table.concat(problems, "\n"), 0) end
end

return M
