--- What the subcommands of `usher` share: errors and exit statuses, options, and questions to the user.
---
--- A subcommand fails by raising a Problem. The exit status is then 2 for the code BADARG, and otherwise 1.
local native = require "console.native"

local M = { DONE = 0, FAILED = 1, USAGE = 2 }

--- Moves the terminal's cursor to the start of the line, and erases the line.
M.ERASE_LINE = "\r\27[K"

--- A subcommand. The file `console/programs/NAME.lua` or `features/FEATURE/programs/NAME.lua` returns the definition of
--- `usher NAME`. An underscore in the file's name stands for a hyphen.
---@class Program
---@field position integer Its place in `usher --help`.
---@field usage string Its lines in `usher --help` and in usage errors.
---@field help? string|fun() What `usher NAME --help` prints instead of `usage`.
---@field own_help? table<string, true> If set, so does `usher NAME VERB --help`, except for these verbs.
---@field options? ProgramOptions The default is CLIENT_OPTIONS.
--- Tells whether these arguments are for the subcommand. If not, they go to the cluster's command of the same name. By
--- default, the subcommand takes all arguments, unless its name has the prefix "usher:".
---@field takes? fun(o: Invocation): any
---@field only_first? boolean If true, the name means the cluster's command when an option precedes it.
--- Tells whether a line of the console with these arguments needs this machine's files. The console then runs the
--- subcommand in a child process. It is asked with the arguments as typed, and with paths without their quotes.
---@field in_console? fun(args: string[]): any
--- If true, the console leaves the line to a user's command or function of this name.
---@field yields_to_user? boolean
--- Runs such a line in the console's own process. `run_usher` starts a child that has the console's connection options.
---@field run_in_console? fun(session: ConsoleSession, words: string[], run_usher: function): integer
---@field run fun(o: Invocation): integer? Returns the exit status, where nil means success.

--- Maps each option to the field of the Invocation that receives its value. The field of a flag ends in "?", and the
--- field of an option that may be repeated in "*". Neither mark is part of the field's name.
---@alias ProgramOptions table<string, string>

--- A parsed command line.
---@class Invocation
---@field word string The name of the subcommand, as it was typed.
---@field qualified? boolean Whether `word` starts with "usher:".
---@field args string[] The arguments that are not options of the subcommand.
---@field usage string
---@field client_option_after? table<string, string> For a word, the client's option that was taken out right after it.
---@field addresses? string[] Set by `cluster.resolve`, like the next three.
---@field password? Password
---@field own? string[] The first addresses, which are this machine's. It is nil if the user has chosen the node.
---@field stops_node? boolean Set when the user of a node's own console asks to stop the node.
---@field profile_name? string The profile to show in the console's prompt.
---@field [string] any The values of the options.

---@type ProgramOptions
M.CLIENT_OPTIONS = { ["--at"] = "at", ["--config"] = "profile", ["--file"] = "file", ["-w"] = "format",
    ["--user"] = "user", ["--ca"] = "authority" }

-- ---- Errors ----------------------------------------------------------------------------------

--- Raises a Problem.
---@param code string
---@param message string
---@param hint? string
---@return any nothing It never returns.
function M.fail(code, message, hint) error({ code = code, message = message, hint = hint }, 0) end

--- Ends the subcommand with the status 2, and prints `text` on stderr as it is.
---@param text string
---@return any nothing It never returns.
function M.fail_with_usage(text) error({ text = text, status = M.USAGE }, 0) end

--- Ends the subcommand with the status 2, and prints `message` and the subcommand's usage.
---@param o { usage: string }
---@param message string
---@return any nothing It never returns.
function M.usage_error(o, message) M.fail_with_usage(("usher: %s; see usher --help\n%s"):format(message, o.usage)) end

local function add_traceback(problem) return type(problem) == "table" and problem or debug.traceback(problem, 2) end

local function catch_problem(ok, ...)
    if ok then return ... end
    if type(...) ~= "table" then error(..., 0) end
    return nil, ...
end

--- Calls `f`, and returns its results, or nil and the Problem that it raises. Any other error is a bug, and is raised.
---@param f function
---@return any, any
function M.try(f, ...) return catch_problem(xpcall(f, add_traceback, ...)) end

local function amend(change, ok, ...)
    if ok then return ... end
    if type(...) == "table" then change(...) end
    error(..., 0)
end

--- Calls `f`, and returns its results. If it raises a Problem, `change` may modify that before it is raised again.
---@param change fun(problem: Problem)
---@param f function
---@return any ...
function M.amending(change, f, ...) return amend(change, xpcall(f, add_traceback, ...)) end

--- For `amending`: the exit status is 1, even for BADARG.
---@param problem Problem
function M.as_failure(problem) problem.status = problem.status or M.FAILED end

--- For `amending`: the exit status is 2 for NOTFOUND too, because the user has named a file or profile that is missing.
---@param problem Problem
function M.as_wrong_name(problem) problem.status = problem.code == "NOTFOUND" and M.USAGE or problem.status end

--- For `amending`: the message starts with `prefix` and a colon.
---@param prefix string
---@return fun(problem: Problem)
function M.prefixed(prefix)
    return function(problem) problem.message = ("%s: %s"):format(prefix, problem.message) end
end

--- Prints a Problem on stderr, and returns the exit status for it.
---@param problem Problem|string
---@return integer
function M.report(problem)
    if type(problem) ~= "table" then problem = { text = ("usher: %s\n"):format(problem) } end
    if problem.text then io.stderr:write(problem.text) else native.print_error(problem) end
    if (problem.traceback or "") ~= "" then M.note(problem.traceback) end
    return problem.status or problem.code == "BADARG" and M.USAGE or M.FAILED
end

--- Calls `f`, reports any error that it raises, and returns the exit status.
---@param f fun(...): integer?
---@return integer
function M.status_of(f, ...)
    local ok, result = xpcall(f, add_traceback, ...)
    return ok and (result or M.DONE) or M.report(result --[[@as Problem|string]])
end

-- ---- Arguments -------------------------------------------------------------------------------

--- Returns the name of the option in `word`, and its value if it has the form --NAME=VALUE.
---@param word string
---@return string name, string? value
function M.split_option(word)
    local name, value = word:match "^(%-%-[^=]*)=(.*)$"
    return name or word, value
end

--- Raises a Problem if the word after an option that takes a value is itself an option. The client's own options are
--- read before the command is known, so they take no word that could be one.
---@param o Invocation
---@param option string
---@param following? string
---@param options table<string, any> The command's options.
function M.check_value(o, option, following, options)
    following = o.client_option_after and o.client_option_after[option] or following or ""
    local name = M.split_option(following)
    if options[name] or M.CLIENT_OPTIONS[name] or M.CLIENT_OPTIONS[option] and name:find "^%-%-" then
        M.fail("BADARG", require("base.request_words").lacks_value(option, following))
    end
end

--- Stores the values of `options` in `o`. All other words, and everything from `--` on, become `o.args`.
---@param o Invocation
---@param words string[]
---@param options ProgramOptions
function M.parse_options(o, words, options)
    local args, given, client_option_after, at = {}, {}, {}, 1
    while words[at] and words[at] ~= "--" do
        local name, value = M.split_option(words[at])
        local field, mark = (options[name] or ""):match "^([%w_]+)(%p?)$"
        if not field or mark == "?" and value then
            args[#args + 1] = words[at]
        elseif mark == "?" then
            o[field] = true
        else
            if M.CLIENT_OPTIONS[name] and at > 1 then client_option_after[words[at - 1]] = name end
            if not value then
                M.check_value(o, name, words[at + 1], options)
                at, value = at + 1, words[at + 1] or M.usage_error(o, name .. " needs a value")
            end
            if mark == "" and (given[name] or value) ~= value and name ~= "-w" then -- The format shows by itself.
                M.note(("warning: %s is given twice, and the last one counts"):format(name))
            end
            given[name] = value
            o[field] = mark == "*" and M.join(o[field] or {}, { value }) or value
        end
        at = at + 1
    end
    o.args = table.move(words, at, #words, #args + 1, args)
    o.client_option_after = o.client_option_after or client_option_after
end

--- Tells whether an option is among `args`, as `--NAME` or as `--NAME=VALUE`.
---@param args string[]
---@param option string
function M.has_option(args, option)
    for _, word in ipairs(args) do
        if M.split_option(word) == option then return true end
    end
    return false
end

--- Returns a new list with the elements of all the given lists.
---@param ... string[]
---@return string[]
function M.join(...)
    local all = {}
    for _, list in ipairs { ... } do table.move(list, 1, #list, #all + 1, all) end
    return all
end

--- Returns the words from position `first` on.
---@param words string[]
---@param first integer
---@return string[]
function M.from(words, first) return table.move(words, first, #words, 1, {}) end

--- Returns the words that are not in the set `unwanted`.
---@param words string[]
---@param unwanted table<string, boolean>
---@return string[]
function M.without(words, unwanted)
    local kept = {}
    for _, word in ipairs(words) do
        if not unwanted[word] then kept[#kept + 1] = word end
    end
    return kept
end

--- Returns the value of a decimal integer, or nil for any other word.
---@param word? string
---@return integer?
function M.integer(word) return word and word:find "^%-?%d+$" and math.tointeger(tonumber(word)) or nil end

M.shell_word = require "base.shell_word"

--- Tells whether `word` is `--help` or `-h`.
---@param word? string
function M.is_help(word) return word == "--help" or word == "-h" end

-- ---- The user --------------------------------------------------------------------------------

--- Prints a line on stdout. Unlike `print`, it leaves a write error for the final flush to report.
---@param line string
function M.say(line) io.stdout:write(line, "\n") end

--- Prints a line on stderr.
---@param line string
function M.note(line) io.stderr:write(line .. "\n") end

--- Returns a count with its noun, such as "1 seat" or "2 seats".
---@param count integer
---@param noun string
function M.counted(count, noun) return ("%d %s%s"):format(count, noun, count == 1 and "" or "s") end

--- Tells whether output to a terminal may have colors.
---@return boolean
function M.wants_color() return not os.getenv "NO_COLOR" and (os.getenv "TERM" or "dumb") ~= "dumb" end

--- Tells whether a person can see a question on `out` and answer it.
---@param out file*
function M.can_ask(out) return native.is_terminal(io.stdin) and native.is_terminal(out) end

--- Prints a question on `out`, and tells whether the answer is yes.
---@param out file*
---@param question string
---@param input? file* The default is standard input.
function M.confirm(out, question, input)
    local mode = native.terminal_mode()
    native.enable_echo() -- The console turns it off while a statement runs.
    out:write(question)
    out:flush()
    local answer = (input or io.stdin):read "l" or ""
    native.restore_terminal(mode)
    return answer:find "^[yY]" ~= nil
end

return M
