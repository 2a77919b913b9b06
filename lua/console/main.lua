--- Chooses the subcommand for a command line of `usher`, and runs it. Any other first word names a command of the
--- cluster.
local forms = require "console.forms"
local program = require "console.program"
local request_words = require "base.request_words"
local subcommands = require "console.subcommands"
local syntax = require "console.syntax"

local M = {}

--- Takes the command's name out of the words. Client options may precede it, as in `usher --user ann seats 1`.
---@return string name
---@return boolean? is_first
local function take_name(o, words)
    for _, item in ipairs(select(2, request_words.without(words, forms.CLIENT_OPTIONS)).items) do
        if not item.option then
            local word = words[item.from - 1] == "--" and "--" or item.text
            if not word:find "^%-" then return table.remove(words, item.from), item.from == 1 end
            local of_node = forms.arguments(assert(subcommands.find "node").options, true)
            if of_node[program.split_option(word)] and program.has_option(words, "--id") then return "node", true end
            program.usage_error(o, "unknown option " .. word)
        end
    end
    return program.usage_error(o, "expected a command after " .. words[1])
end

--- Tells whether the cluster's command of the same name gets the line of a subcommand.
local function is_for_cluster(o, definition, form)
    if form ~= definition and not form.run or definition.takes and not definition.takes(o, form) then return true end
    if o.qualified then return not (definition.takes or definition.yields) end
    return definition.yields and definition.yields(o, form)
end

local function show_help(form) io.stdout:write(subcommands.help(form)) end

local function run_subcommand(words, commit)
    local word, is_first = take_name({ word = "", form = subcommands.COMMAND }, words)
    local o = { word = word, form = subcommands.COMMAND, commit = commit, typed = words, args = {} }
    local name, prefixes = o.word:gsub("^usher:", "")
    local definition, rest = subcommands.find(name), words
    if definition and definition.only_first and not is_first then definition = nil end
    if definition then o.form, rest, words = subcommands.form_of(definition, words) end
    local form = o.form --[[@as Verb]]
    if definition and #rest == 1 and program.is_help(rest[1]) then return show_help(form) end
    o.qualified, o.words = prefixes > 0, syntax.take_client_options(o, words)
    if not definition or is_for_cluster(o, definition, form) then return require("console.command").run(o) end
    if not form.run then
        if program.has_option(o.words, "--help") then return show_help(form) end
        local verbs = form.args[1][2] --[[@as string[] ]]
        program.usage_error(o, ("%s needs one of the verbs %s"):format(name, table.concat(verbs, ", ")))
    end
    return form.run(form.is_raw and o or syntax.parse(form, rest, o))
end

local function run(words, commit)
    local first = words[1] or program.fail_with_usage(subcommands.help())
    if program.is_help(first) then
        show_help()
    elseif first == "--man" and #words == 1 then
        program.say(require("console.help.offline").manual())
    elseif first == "--complete" and #words == 2 then
        local lines = require("console.help.offline").complete(words[2])
        if lines ~= "" then program.say(lines) end
    else
        if first == "--version" then words[1] = "version" end
        return run_subcommand(words, commit)
    end
end

--- Runs `usher`, and returns the exit status.
---@param words string[] The arguments.
---@param commit string The commit that this binary was built from, or "".
---@return integer
function M.run(words, commit) return program.status_of(run, words, commit) end

--- Runs the console of `usher node`, on a thread of its own.
---@param o Invocation
---@return boolean? stops_node
function M.console_in_node(o)
    program.status_of(require("console.prompt.session").run, o)
    return o.stops_node
end

--- Makes a rebuilt node a member again, on a thread of its own.
---@param words string
function M.rejoin(words) require("console.machine.rebuild").rejoin(words) end

return M
