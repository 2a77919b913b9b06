--- Implements `usher COMMAND ARG...`, which sends one command to the cluster and prints its response.
local backup = require "console.machine.backup_download"
local cluster = require "console.connection.cluster"
local gate = require "console.gate"
local host = require "base.host"
local native = require "console.native"
local option_values = require "console.option_values"
local output_options = require "console.output_options"
local paging = require "console.lists.paging"
local printers = require "console.output.printer"
local program = require "console.program"
local remaining_steps = require "console.connection.remaining_steps"
local request_words = require "base.request_words"
local sure_definitions = require "console.connection.sure_definitions"
local time_notes = require "console.output.time_notes"
local typed_amounts = require "console.typed_amounts"

local M = {}

-- A node loads this module too, and has no use for line_help.
local function line_help() return require "console.prompt.line_help" end

--- Runs a command, and fetches its remaining steps or pages. Returns the response, and a note that follows it.
local function fetch_all(connection, words, query, hooks)
    local request = { words = words, first = connection:stream(words, hooks) }
    function request.fetch(following) return connection:stream(following, hooks) end
    function request.definition()
        line_help().define(sure_definitions(connection))
        return line_help().command_of(words[1])
    end
    if query then return require "console.lists.selection"(query, request, connection) end
    if request.first:find "^{" and not program.has_option(words, "--limit") then
        request.first = remaining_steps(connection, words, request.first)
    end
    return paging.whole(request)
end

-- ---- Running the command ---------------------------------------------------------------------

--- Asks what the command needs. Returns the words with the answers, and without the client's option --yes.
local function past_gate(printer, connection, words)
    if not (gate.may_ask(words[1]) or program.has_option(words, "--yes")) then return words end
    local definition = require "console.connection.definition_of"(connection, words[1]) or { name = "", args = {} }
    local function try_out()
        local trial = program.join({ words[1], "--dry-run" }, program.from(words, 2))
        printer:print(remaining_steps(connection, trial, connection:stream(trial, printer:hooks())))
    end
    local way = { connection = connection, printer = printer, try_out = try_out, refuses = not gate.has_person() }
    local answers = gate.pass(way, definition, words)
    local yes = request_words.client_yes(definition, words)
    if yes then table.remove(words, yes) end
    return program.join({ words[1] }, answers, program.from(words, 2))
end

--- Ctrl-C ends the process, except during a membership change. The user is then told what becomes of that change.
--- A sorted or filtered list ends in good order too. Returns the response, and a note that follows it.
local function run_on_node(printer, connection, words, query)
    local hooks, explanation = printer:hooks(), line_help().interrupted_words(words)
    if query then explanation = "interrupted" end
    local caught <close> = explanation and native.catch_interrupts()
    hooks.close_on_interrupt = caught ~= nil
    local json, note_or_problem = program.try(fetch_all, connection, words, query, hooks)
    local problem = not json and note_or_problem or nil
    time_notes(printer, connection, words, problem)
    if problem and caught and native.was_interrupted() then program.fail("CANCELED", explanation --[[@as string]]) end
    if problem then error(problem) end
    return json, note_or_problem
end

--- A node of an earlier release takes its own level for the highest, so `feature-level raise` would only end the hold
--- there, and the upgrade would later become final by itself.
local function check_raise(connection, words)
    if words[1]:gsub("^usher:", "") ~= "feature-level" or words[#words] ~= "raise" then return end
    local state = host.json.decode(program.try(connection.call, connection, { "usher:feature-level" }) or "{}")
    if not state.held or state.level < state.supported then return end
    local function release(version)
        local major, minor = version:match "(%d+)%.(%d+)"
        return tonumber(major) * 1000 + tonumber(minor)
    end
    local status = host.json.decode(connection:call { "usher:status" })
    if release(status.version) < release(native.version) then
        program.fail("CONFLICT", ("%s runs an older version; nothing was changed"):format(status.address),
            "upgrade and start every node first")
    end
end

--- Returns the words without the client's options for the output, and the query among those. A list is shortened only
--- if running the command again can show the rest.
local function choose_output(printer, connection, words)
    local definition = (printer.on_terminal or output_options.may_have(words))
        and require "console.connection.definition_of"(connection, words[1])
    if not definition then return words end
    local is_repeatable = not require("base.request_words").may_write(definition, words)
        or require("base.console_declarations").command(definition.name).columns
    printer.expand = is_repeatable and "--columns all" or nil
    local rest, options = output_options.from_words(definition, words)
    local flag = printer:expect(definition, rest, options, connection)
    return program.join({ rest[1], flag }, program.from(rest, 2)), options.query
end

--- Converts the decimal amounts among the words that were typed, and not read from a file.
local function convert_amounts(connection, words, typed)
    local definition = typed_amounts.may_have(table.concat(typed, " "))
        and require "console.connection.definition_of"(connection, words[1])
    if not definition then return end
    local function is_literal(position) return words[position] == typed[position] end
    for position, word in pairs(typed_amounts.convert(definition, words, connection, is_literal)) do
        words[position] = word
    end
end

local function amounts_note(connection, words)
    local may_have_amount = native.is_terminal(io.stderr) and table.concat(words, " "):find "%d"
    local definition = may_have_amount and require "console.connection.definition_of"(connection, words[1])
    return definition and typed_amounts.note(definition, words, connection) or nil
end

--- Returns the response, and a note that follows it.
local function response_to(o, printer, typed)
    local words = {}
    for i, word in ipairs(typed) do words[i] = require "console.argument"(typed[1], word) end
    local connection <close> = cluster.connect_for(o, words)
    option_values.check(o, connection, typed[1])
    convert_amounts(connection, words, typed)
    local rest, query = choose_output(printer, connection, words)
    words = past_gate(printer, connection, rest)
    check_raise(connection, words)
    local file = program.has_option(words, "--csv") and require "console.output.csv_parts"(printer, connection, words)
    if file then return file end
    if not backup.is_local(words) then
        local json, note = run_on_node(printer, connection, words, query)
        return json, note or amounts_note(connection, words)
    end
    local _ <close> = native.catch_interrupts()
    local json, note = backup.run(connection, words, o)
    program.note(note)
    return json
end

--- Tells whether a response reports a problem, so that monitoring tools get the exit status 1.
local function reports_problem(name, json)
    local has_problem = require("base.console_declarations").command(name).has_problem
    local response = has_problem and host.json.decode(json)
    return has_problem and type(response) == "table" and has_problem(response) or false
end

local function print_offline_help(topic) program.say(require("console.help.offline").help(topic)) end

local function print_more_help(o, topic, problem)
    local function definitions()
        local connection <close> = cluster.connect(o)
        return require("console.help.offline").listed_on(connection)
    end
    program.say(require("console.help.offline").beyond_commands(topic, definitions, problem))
end

--- Sends a command to the cluster, prints the response, and returns the exit status. `@FILE` stands for a file's text.
---@param o Invocation
---@param words string[]
---@return integer?
function M.send(o, words)
    local is_search = words[1] == "help" and #words > 2 and not (" " .. table.concat(words, " ")):find " %-"
    if is_search then words = { "help", table.concat(words, " ", 2) } end
    -- `usher help [TOPIC]` must work even if the configuration is invalid.
    if words[1] == "help" and #words <= 2 and select(2, program.try(cluster.find, o)) then
        return program.amending(program.as_wrong_name, print_offline_help, words[2])
    end
    cluster.resolve(o)
    local printer = printers.new(o.format)
    if #words == 2 and program.is_help(words[2]) then words = { "help", words[1] } end
    local json, note_or_problem = program.try(response_to, o, printer, words)
    if json == true then return program.DONE end -- The response has been written.
    if not json then
        local problem = note_or_problem
        local may_know = problem.code == "UNREACHABLE" or problem.code == "NOTFOUND"
        if words[1] ~= "help" or #words > 2 or not may_know then error(problem) end
        if problem.code == "NOTFOUND" then print_more_help(o, words[2], problem) else print_offline_help(words[2]) end
        return program.DONE
    end
    local caught <close> = native.catch_interrupts() -- So that the pager can restore the terminal.
    printer.command, printer.paged = words[1], caught and native.is_terminal(io.stdin)
    printer.line, printer.login = table.concat(words, " "), o.user
    local preface = words[1] == "help" and printer.format == "table"
        and require("console.help.topics").preface(words[2])
    if preface then printer:page(preface) end
    printer:print(json)
    if note_or_problem then program.note(note_or_problem) end
    return reports_problem(words[1], json) and program.FAILED or program.DONE
end

--- Sends the whole command line to the cluster.
---@param o Invocation
function M.run(o) return M.send(o, program.join({ o.word }, o.words)) end

--- Tells whether a cluster that answers at once has a user's command with the name of a subcommand. It asks the cluster
--- that the user has named, or else that of the default profile.
---@param o Invocation
---@return boolean
function M.is_users(o)
    if not (cluster.is_named(o) or program.try(native.load_profile)) then return false end
    cluster.resolve(o)
    local connection <close> = program.try(cluster.connect, o, cluster.PROBE_MS)
    return connection ~= nil and cluster.defines(connection, o.word)
end

--- Tells whether the cluster has any command with the name of a subcommand, and waits for the answer.
---@param o Invocation
---@return boolean
function M.is_known(o)
    cluster.resolve(o)
    local connection <close> = program.try(cluster.connect, o)
    return connection ~= nil and program.try(connection.call, connection, { "help", o.word }) ~= nil
end

return M
