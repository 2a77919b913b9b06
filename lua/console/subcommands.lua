--- Finds the declarations of the subcommands of `usher` among the built-in files.
local contains = require("base.collections").contains
local forms = require "console.forms"
local host = require "base.host"
local program = require "console.program"

local M = {}

---@class Verb: Form
--- Returns the exit status, where nil means success. Without it, the cluster's command of that name gets the line.
---@field run? fun(o: Invocation): integer?
---@field is_raw? boolean `run` gets only `o.words`, because the node or a script has the last word on them.
---@field reads? boolean It changes nothing in the cluster, so a read-only console may run it.

--- What `console/programs/NAME.lua` or `features/FEATURE/programs/NAME.lua` returns for `usher NAME`. An underscore in
--- the file's name stands for a hyphen.
---@class Program: Verb
---@field position integer Its place in `usher --help`.
---@field verbs? Verb[] Each also accepts the program's `options`.
--- Tells whether `o.words` are for the subcommand, and not for the cluster's built-in command of the same name.
---@field takes? fun(o: Invocation, form: Verb): any
--- Tells whether a user's command has the name, and gets the line. It is not asked if the name has the prefix "usher:".
--- A new subcommand needs it, and `command.is_users` usually fits.
---@field yields? fun(o: Invocation, form: Verb): any
---@field only_first? boolean If true, the name means the cluster's command when an option precedes it.
--- Tells whether a line of the console with these arguments needs this machine's files. The console then runs the
--- subcommand in a child process. It is asked with the arguments as typed, and with paths without their quotes.
---@field in_console? fun(args: string[], form: Verb): any
--- If true, the console leaves the line to a user's command or function of this name.
---@field yields_to_user? boolean
--- Runs such a line in the console's own process. `run_usher` starts a child that has the console's connection options.
---@field run_in_console? fun(session: ConsoleSession, words: string[], run_usher: function): integer

--- The entry in `usher --help` for console/command.lua, which runs everything that is not a subcommand.
---@type Form
M.COMMAND = { name = "COMMAND [ARG...]", summary = "Run one command; `usher help` lists them" }

local found
--- Returns the module of each subcommand by its name.
local function modules()
    if found then return found end
    found = {}
    for _, file in ipairs(host.names()) do
        local name = file:find("/programs/", 1, true) and file:match "[^/]*$"
        if name then found[name:gsub("_", "-")] = file:gsub("/", ".") end
    end
    return found
end

--- Gives a declaration and its verbs their whole names, and the verbs their common options.
local function complete(definition, name)
    local common, verbs = {}, {}
    for i, option in ipairs(definition.verbs and definition.options or {}) do
        common[i] = definition.run and { option[1], option[2] } or option -- Those of its own form are only tolerated.
    end
    for i, verb in ipairs(definition.verbs or {}) do
        verbs[i], verb.name = verb.name, name .. " " .. verb.name
        verb.options = program.join(verb.options or {}, common)
    end
    definition.name = name
    if not definition.run then
        definition.args = { { "verb", verbs, meta = "VERB ...", help = "what to do" } }
    end
end

---@param name string
---@return Program?
function M.find(name)
    local definition = modules()[name] and require(modules()[name])
    if definition and not definition.name then complete(definition, name) end
    return definition
end

--- Returns all subcommands, in the order of `usher --help`.
---@return Program[]
function M.all()
    local list = {}
    for name in pairs(modules()) do list[#list + 1] = M.find(name) end
    table.sort(list, function(a, b) return a.position < b.position end)
    return list
end

--- Returns the forms of one subcommand, or of all.
---@param definition? Program
---@return Verb[]
function M.forms(definition)
    local list = {}
    for _, one in ipairs(definition and { definition } or M.all()) do
        list = program.join(list, { one.run and one }, one.verbs or {})
    end
    return list
end

--- Returns the verb that the words name and the other words, or else the subcommand itself and all words. The verb's
--- options may precede it, and the third result has the words with the verb first.
---@param definition Program
---@param words string[] What follows the subcommand's name.
---@return Verb, string[], string[]
function M.form_of(definition, words)
    for _, verb in ipairs(definition.verbs or {}) do
        local name = assert(verb.name):match "%S+$"
        local line = contains(words, name) and forms.match(verb, words, forms.CLIENT_OPTIONS)
        for _, item in ipairs(line and line.literal_from ~= 1 and line.items or {}) do
            if not item.option and item.text == name then
                local rest = program.join(words)
                table.remove(rest, item.from)
                return verb, rest, program.join({ name }, rest)
            end
            if not (item.option and item.argument) then break end
            if item.argument.type == "bool" and not item.is_bare then break end -- Only the cluster reads such a value.
        end
    end
    return definition, words, words
end

--- Returns the first argument of a verb and its position in `words`, wherever the options are.
---@param form Verb
---@param words string[] The verb and what follows it.
---@return string?, integer?
function M.first_argument(form, words)
    for _, item in ipairs(forms.match(form, program.from(words, 2)).items) do
        if not item.option then return item.text, item.from + 1 end
    end
end

--- Returns the text of `usher NAME [VERB] --help`, or of `usher --help`.
---@param form? Verb
---@return string
function M.help(form)
    local usage = require "console.help.usage"
    if not form then
        return usage.list(program.join({ M.COMMAND }, M.all()), "usher ")
            .. "\n`usher NAME --help` describes each. These options may stand anywhere:\n"
            .. usage.argument_table(forms.CLIENT_OPTIONS)
            .. "\nA list also takes `--columns`, `--sort` and `--filter`; see `usher help filter`.\n"
            .. "For Tab in your shell, see `usher help completion`.\n"
    end
    local verbs = (form --[[@as Program]]).verbs
    if not verbs then return usage.help(form, true) end
    return (form.run and usage.help(form, true) .. "\n" or "") .. usage.list(verbs, "usher ")
        .. ("\n`usher %s VERB --help` describes each, with its options.\n"):format(form.name)
end

--- Returns the results of `usage.candidates` for the words after a subcommand's name.
---@param definition Program
---@param words string[]
---@param is_in_shell? boolean
---@return { text: string, help: string? }[], boolean
function M.candidates(definition, words, is_in_shell)
    local last, form, before = words[#words], M.form_of(definition, table.move(words, 1, #words - 1, 1, {}))
    local items = {}
    local offers_verbs = #words == 1 and (last ~= "" or not definition.run)
    for _, verb in ipairs(offers_verbs and definition.verbs or {}) do
        local name = assert(verb.name):match "%S+$"
        items[#items + 1] = name:sub(1, #last) == last and { text = name, help = verb.summary } or nil
    end
    if items[1] then return items, false end
    return require("console.help.usage").candidates(form, program.join(before, { last }),
        is_in_shell and forms.client_options(form) or nil)
end

return M
