--- The console. It sends lines from a terminal (typed_session.lua), from -c or from a pipe to the node one at a time,
--- and prints the output as it arrives.
---
--- The node decides whether a line is a command or Lua, and keeps the session's variables. The console sends an
--- incomplete statement again with the next line appended. It handles a few lines itself, in own_lines.lua.
---
--- The first Ctrl-C cancels the running statement on the node. The second prints what the console is waiting for, and
--- the third closes the connection. None of this affects the node's other work.
local backup = require "console.machine.backup_download"
local cluster = require "console.connection.cluster"
local doubts = require "console.prompt.doubts"
local gate = require "console.gate"
local home_folder = require "console.prompt.home_folder"
local host = require "base.host"
local line_amounts = require "console.prompt.line_amounts"
local line_help = require "console.prompt.line_help"
local line_lists = require "console.prompt.line_lists"
local local_lines = require "console.prompt.local_lines"
local lost_session = require "console.prompt.lost_session"
local lua_source = require "base.lua_source"
local native = require "console.native"
local output_options = require "console.output_options"
local own_lines = require "console.prompt.own_lines"
local own_node = require "console.connection.own_node"
local own_words = require "console.words"
local printers = require "console.output.printer"
local program = require "console.program"
local read_only = require "console.prompt.read_only"
local request_words = require "base.request_words"
local returns = require "console.prompt.returns"
local script_file = require "console.scripts.file"
local time_notes = require "console.output.time_notes"

local M = {}

local INCOMPLETE = 2 -- With this status and no error, the node reports an incomplete statement.
local DISCONNECTED = -1
local STATEMENT_BYTES_MAX = 16 * 1024 * 1024 -- The same as REQUEST_BYTES_MAX in src/base/limits.h.

---@class ConsoleSession
---@field o Invocation
---@field connection Connection
---@field printer Printer
---@field typed boolean Whether a person types the lines in a terminal.
---@field statement string The lines of an unfinished statement.
---@field sessions integer The number of the connection's session for which the lines are meant, or 0 at first.
---@field starts table<string, true> How the statements of that session have started.
---@field unread_rejection? { global: string, problem: Problem } A rejected write, and the variable with its nil.
---@field commands_of? Connection The one whose commands line_help has.
---@field failed? boolean Whether any statement has failed.
---@field running RunningStatement The current statement, or else the last one.
---@field has_stale_result? boolean Whether a line has failed since `_` got its value.
---@field doubtful table<string, Doubt> By the name of the variable.
---@field is_read_only? boolean
---@field read_only_session? integer The number of the connection's session that has been made read-only.
---@field is_telling? boolean Whether the line that is being sent is the one that does so.
---@field timing? boolean
---@field first_line? integer The line of the piped input in which the current statement starts.
---@field helpers? string[] The Lua statements of the start-up files.
---@field is_starting? boolean Whether a start-up file is running.
---@field usual_format? string The output format, while a line has chosen another.
---@field output? file* The file that `> FILE` redirects this statement to.
---@field appends? boolean Whether that was `>> FILE`.
---@field new_output? string Its path, if the redirection has created the file.
---@field leave? boolean
---@field exit_status? integer Set when a statement calls exit().
---@field editor? Editor
---@field scratch? ScratchLink It is also the `connection`, until the user leaves the scratch copy.
---@field done? string[] The statements that have succeeded on the cluster.
---@field has_forgotten? boolean Whether there were too many to keep.
---@field cached? { close: fun() } What a subcommand keeps of the cluster's state, until a line may have changed that.
local Session = {}
Session.__index = Session

function Session:drop_cached()
    if self.cached then self.cached.close() end
    self.cached = nil
end

local function print_over_line(text)
    io.stderr:write(program.erase_line())
    program.note(text)
end

--- Gives line_help the node's command definitions, and tells whether the node sent them.
local function load_commands(session, is_patient)
    local json = program.try(session.connection.definitions, session.connection, is_patient)
    if not json then return false end
    line_help.define(host.json.decode(json))
    session.commands_of = session.connection
    return true
end

--- Like `load_commands`, but earlier definitions suffice unless `needs_current` is set.
---@param needs_current? boolean
---@return boolean
function Session:knows_commands(needs_current)
    if self.commands_of == self.connection and not needs_current then return true end
    return load_commands(self, true)
end

-- ---- Running a statement ---------------------------------------------------------------------

--- Prepares the output of a statement, and returns the hooks that print it.
local function begin(session, statement)
    native.clear_interrupts()
    session.printer:begin()
    return {
        on_frame = function(kind, text, columns)
            if kind == "confirm" then return doubts.answer(session, text) end
            if kind ~= "exit" then return session.printer:frame(kind, text, columns) end
            session.leave, session.exit_status = true, program.integer(text) or 0
        end,
        on_waiting = function()
            print_over_line(("waiting for %s to stop `%s`: it has not responded yet. Press Ctrl-C again to disconnect.")
                :format(session.connection:address(), statement:match "[^\n]*":sub(1, 60)))
        end,
    }
end

--- Lua counts the lines of each statement from 1. A function's lines stay so, because any earlier statement may have
--- defined it.
local function count_from(first_line, problem)
    local function in_input(line) return ("stdin:%d:"):format(first_line + tonumber(line) - 1) end
    local traceback = (problem.traceback or ""):gsub("\tconsole:(%d+): in main chunk",
        function(line) return ("\t%s in main chunk"):format(in_input(line)) end)
    problem.traceback = traceback
    if problem.message and not traceback:find "\tconsole:" then
        problem.message = problem.message:gsub("^console:(%d+):", in_input)
    end
end

--- Prints the error of a statement, if it has one, and tells whether the statement succeeded.
local function finish(statement, status, problem)
    if problem and native.was_interrupted() and problem.code ~= "IO" and problem.code ~= "UNREACHABLE" then
        local gave_up = problem.code == "CANCELED" and status == DISCONNECTED
        print_over_line(gave_up and problem.message or line_help.interrupted(statement) or "interrupted")
    elseif problem then
        program.report(problem)
    end
    return status == 0
end

local function connection_options(o)
    local addresses = {}
    -- Without the scheme, the child would use TLS only if the node required it.
    for i, address in ipairs(o.addresses) do addresses[i] = native.address_with_scheme(address) end
    local words = { "--at", table.concat(addresses, ",") }
    for option, value in pairs { ["-w"] = o.format, ["--user"] = o.user, ["--ca"] = o.authority, ["--file"] = o.file,
        ["--config"] = o.profile_name } do
        words = program.join(words, { option, value })
    end
    return words
end

--- Tells whether a statement is meant for a user's command, or for a function as in `apply "site"`.
local function is_users_own(session, name, statement)
    return cluster.defines(session.connection, name) or load(statement, "", "t")
        and program.try(session.query, session, ("do print(type(%s)) end"):format(name)) == "function\n"
end

--- Runs a subcommand that needs local files, and returns its exit status. Returns nil for any other statement.
local function run_subcommand(session, statement)
    local definition, words = local_lines.subcommand(statement)
    if session.scratch or not definition then return nil end
    if definition.yields_to_user and is_users_own(session, words[1], statement) then return nil end
    read_only.check_program(session, words)
    if definition.yields_to_user then
        local start = program.join({ "usher", "-w", session.printer.format }, connection_options(session.o))
        local function run_usher(more) return native.run_usher(program.join(start, more), session.output) end
        if definition.run_in_console then return definition.run_in_console(session, words, run_usher) end
        return run_usher(words)
    end
    local is_offline = (words[2] == "test" or words[2] == "check") and words[1] ~= "script"
    return native.run_usher(program.join({ "usher" }, words, is_offline and {} or connection_options(session.o)),
        session.output)
end

--- Returns the words of a statement that is `backup FILE`, and not Lua such as `backup = 3`.
local function backup_words(statement)
    local words = statement:find "^%s*backup%s+[^%s=(%[.:,]" and local_lines.split(statement)
    return words and backup.is_local(words) and words or nil
end

local function run_backup(session, words)
    local json, note = program.try(backup.run, session.connection, words, session.o)
    if not json then return program.FAILED, note end
    session.printer:print(json)
    program.note(note)
    return program.DONE
end

--- Prints the help for a topic that the node does not know, or raises `problem`.
local function show_local_help(session, topic, problem)
    local connection = session.scratch and session.scratch.live or session.connection
    local function definitions() return require("console.help.offline").listed_on(connection) end
    session.printer:page(require("console.help.offline").beyond_commands(topic, definitions, problem))
    return program.DONE
end

local POLICY_GLOBALS = { deny = true, policy = true, rule = true, rules = true, tx = true }

--- Returns a hint if a statement has failed because it uses what only a policy has.
local function scratch_hint(statement, problem)
    local name = (problem.message or ""):match "global '(%a+)'" or statement:match "^%s*(policy)%s*{"
    return POLICY_GLOBALS[name]
        and ("`%s` belongs in a policy; type `scratch` to try it on a private copy"):format(name)
end

--- Shows the client's part of a topic that the node has too.
local function show_preface(session, topic)
    local page = session.printer.format == "table" and require("console.help.topics").preface(topic)
    local is_known = topic == "console" or page and load_commands(session) and line_help.command_of(topic)
    if page and is_known then session.printer:page(page) end
end

--- On a machine without a node, the prompt says which node a typed command is about.
local function check_node(session, statement)
    local o, connection = session.o, session.connection
    if session.scratch or not o.own or #o.own == #o.addresses or session.typed and not o.own[1] then return end
    connection:poll()
    if not (program.try(connection.connect, connection) and own_node.is_elsewhere(o, connection)) then return end
    local words = line_help.words(statement)
    if statement:find "^%s*[%w:-]+%f[%s\0]" and not statement:find "^%s*%S+%s+[=(%[.:,]" then
        own_node.check_elsewhere(o, connection, words[1], own_node.subject(connection, words))
    end
end

--- Tells whether a statement that the node has rejected looks like a command, but names none.
local function is_unknown_command(session, statement)
    local word, rest = statement:match "^%s*([%w_][%w_:-]*)(.*)$"
    if not word or not (rest:find "^%s*$" or rest:find "^%s+[^%s=({[.:,]") then return false end
    local is_name = lua_source.is_name(word)
    local is_keyword = not is_name and word:find "^%l+$"
    if is_keyword or load_commands(session) and line_help.command_of(statement) then return false end
    if not (is_name and (load(statement, "", "t") or load("return " .. statement, "", "t"))) then return true end
    if session.scratch and word == "tx" then return false end -- The copy defines it, but not as a variable.
    -- Lua takes `bok "x"` for a call.
    return program.try(session.query, session, ("do print(%s ~= nil) end"):format(word)) ~= "true\n"
end

--- Returns a better Problem than Lua's for a line that is meant for the shell or for a scratch copy.
local function wrong_place(session, statement, code)
    local rest = statement:match "^%s*usher%s+(%a[^\n]-)%s*$"
    local word = not (session.scratch or own_words.named(statement)) and own_words.find(statement, true)
    local name = word and not require("console.subcommands").find(word.name) and word.name
    if not (rest or name) or not is_unknown_command(session, statement) then return nil end
    if name then
        return { code = code, message = ("`%s` works only in a scratch copy"):format(name),
            hint = "type `scratch` first" }
    end
    return { code = code, message = "commands have no leading `usher` in the console",
        hint = own_lines.misplaced(rest) or ("type `%s`"):format(rest) }
end

---@param runner? LineRunner
local function run_on_node(session, statement, hooks, runner)
    check_node(session, statement)
    require "console.prompt.modules"(session, statement)
    local topic = line_help.topic(statement)
    if topic then show_preface(session, topic) end
    local running, on_frame = session.running, hooks.on_frame
    function hooks.on_frame(kind, ...)
        running.has_result = running.has_result or kind == "value" or kind == "lua"
        on_frame(kind, ...)
    end
    local status, problem = (runner or session.connection):run_line(statement, hooks)
    if status ~= INCOMPLETE then lost_session.note(session, statement) end
    if running.refusal then return program.FAILED, running.refusal end
    if running.dropped and status == program.DONE then return program.FAILED, running.dropped end
    if status == INCOMPLETE and not problem then return nil end
    if status == program.DONE then line_amounts.say(session, statement) end
    if status >= 0 then time_notes(session.printer, session.connection, line_help.words(statement), problem) end
    if not problem or problem.code ~= "BADARG" and problem.code ~= "NOTFOUND" then return status, problem end
    local better = wrong_place(session, statement, problem.code)
    if better then return status, better end
    -- The hint is computed again once the cluster's commands are known, because the word may be one of them.
    local hint = own_lines.misplaced(statement) and load_commands(session) and own_lines.misplaced(statement)
    if not hint and not session.scratch then hint = scratch_hint(statement, problem) end
    problem.hint = hint or problem.hint
    if not topic or problem.code == "BADARG" and not topic:find "%s" then return status, problem end
    local shown, help_problem = program.try(show_local_help, session, topic, problem)
    return shown or status, help_problem
end

--- Returns the line to send, and what runs it if the client must read all pages of its list.
---@return string line, LineRunner? runner
local function without_output_options(session, line)
    local printer, options = session.printer, {}
    local has_any = line:find "%s%-w%s" or line:find "%s%-%-" and output_options.may_have((line_help.words(line)))
    local is_known = has_any and load_commands(session, true)
    if not is_known and (printer.on_terminal or session.output) then
        is_known = session.typed or session:knows_commands() -- The editor keeps them current.
    end
    local definition = is_known and line_help.command_of(line)
    if not definition then return line end
    if has_any then
        local rest, format = output_options.format_of_line(definition, line, session.typed)
        if format then session.usual_format, printer.format = printer.format, printers.new(format).format end
        line, options = output_options.from_line(definition, rest)
    end
    local flag = printer:expect(definition, line_help.words(line), options, session.connection)
    return flag and line:gsub("%S+", function(name) return name .. " " .. flag end, 1) or line,
        line_lists.runner(session, definition, options.query)
end

--- Asks what a command needs, and returns the line to send.
local function past_gate(session, line, hooks)
    if not session:knows_commands() then
        session.connection:open_session()
        line_help.define(host.json.decode(session.connection:definitions()))
    end
    local definition = line_help.command_of(line)
    if not definition then return line end
    local function try_out()
        local trial = line_help.amended(line, { "--dry-run" })
        if not finish(trial, run_on_node(session, trial, hooks)) then error { text = "", status = program.FAILED } end
    end
    local way = { connection = session.connection, printer = session.printer, try_out = try_out,
        refuses = not session.typed }
    local can_write = session.scratch or not session.is_read_only
    session.running.answers = can_write and gate.pass(way, definition, (line_help.words(line))) or {}
    return line_help.amended(line, session.running.answers)
end

--- Runs a statement, and tells whether it succeeded. An incomplete one is kept until the next line arrives.
local function run_statement(session, statement)
    if #statement > STATEMENT_BYTES_MAX then
        program.fail("TOOBIG", ("the statement is larger than %d bytes"):format(STATEMENT_BYTES_MAX))
    end
    local hooks, words = begin(session, statement), backup_words(statement)
    if words or local_lines.subcommand(statement) then lost_session.check_ahead(session) end
    session.printer.command, session.printer.line = statement:match "^[^ ]*", statement
    session.printer.expand = session.typed and "expand" or nil
    local status, problem = run_subcommand(session, statement), nil
    if words then
        status, problem = run_backup(session, words)
    elseif not status then
        local rest, runner = without_output_options(session, statement)
        local line = past_gate(session, rest, hooks)
        status, problem = run_on_node(session, returns.watch(line, session.running, hooks), hooks, runner)
    end
    if problem and session.first_line then count_from(session.first_line, problem) end
    if status or session.exit_status then return finish(statement, status, problem) end
    session.statement = statement
    return true
end

--- Runs a Lua statement in the session, and returns the last text that it prints instead of showing it.
---@param statement string
---@return string
function Session:query(statement)
    local printed = ""
    native.clear_interrupts()
    local status, problem = self.connection:run_line(statement, {
        on_frame = function(kind, text)
            if kind == "confirm" then doubts.answer(self, text) elseif kind == "out" then printed = text end
        end,
        on_waiting = function() print_over_line "the node has not responded yet. Press Ctrl-C again to disconnect." end,
    })
    if status ~= 0 then
        program.fail(problem and problem.code or "BADARG",
            problem and problem.message or "the Lua expression is incomplete", problem and problem.hint)
    end
    return printed
end

-- ---- Reading a line --------------------------------------------------------------------------

local function refuse_unevaluated(session, line)
    for _, word in ipairs(line:find(" $", 1, true) and load_commands(session) and line_help.unevaluated(line) or {}) do
        local test = word.variable and ("do print(rawget(_ENV, %q) ~= nil) end"):format(word.variable)
        if not test or session:query(test) == "true\n" then
            program.fail("BADARG", ("only a terminal evaluates `%s` in this argument"):format(word.source),
                "call the command from Lua, as usher.NAME(...), or put the argument in quotes to pass it as text")
        end
        table.insert(session.running.undefined, word.variable)
    end
end

--- Replaces arguments such as `$_.order` with the values that they have in the node's session.
local function with_values(session, line)
    if not session.typed then refuse_unevaluated(session, line) end
    local query = line:find(" $", 1, true) and load_commands(session) and line_help.values_query(line, session.typed)
    if not query then return line end
    local results = host.json.decode(session:query(query))
    local replaced, undefined_or_why
    if type(results) == "table" then
        replaced, undefined_or_why = line_help.with_values(results, line, session.typed)
    end
    if not replaced then
        return program.fail("BADARG", undefined_or_why or "a $ argument could not be evaluated",
            "put the argument in quotes to pass it as text")
    end
    session.running.undefined = program.join(session.running.undefined, undefined_or_why)
    return replaced
end

--- Replaces each `@FILE` argument with the file's text in quotes.
local function with_files(session, line)
    if not line:find(" @", 1, true) or not load_commands(session) then return line end
    local parts, at = {}, 1
    for _, file in ipairs(line_help.files(line)) do
        local text, problem = program.try(require "console.argument", line:match "%S+", home_folder.expand(file.text))
        if text then
            parts[#parts + 1] = line:sub(at, file.from - 1) .. '"' .. text:gsub('["\\]', "\\%0") .. '"'
            at = file.after
        elseif not file.may_be_id then
            error(problem)
        end
    end
    return table.concat(parts) .. line:sub(at)
end

--- Returns a command line with the values of its `$` and `@FILE` arguments.
---@param line string
---@return string
function Session:expanded(line) return with_files(self, with_values(self, line)) end

--- Implements the word `run`, and tells whether the script has succeeded.
---@param typed string[]
---@return boolean
function Session:run_script(typed)
    local line = require("console.scripts.options").parse(typed)
    line = require("console.scripts.kept_runs").recall(self.o, line, self.connection)
    lost_session.check_ahead(self)
    local words = line.words
    words[1] = home_folder.expand(words[1])
    local hooks = begin(self, words[1])
    local script = script_file.of_line(line, function() read_only.check_program(self, { "run" }) end)
    local status, problem, note = require "console.scripts.run"(self.o, self.connection, script, hooks, self.printer)
    local succeeded = finish(words[1], status, problem)
    if note then program.note(note) end
    return succeeded
end

--- A command is checked here and not on the node, because it is sent again if the connection breaks.
local function check_values(session, line)
    local definition = line_help.command_of(line)
    local is_write = definition and request_words.may_write(definition, (line_help.words(line)))
    if definition and is_write then doubts.check_write(session, definition.name) end
end

--- After `set output`, people expect `set timing on` and `set read-only on`. In a file, such a line stores a key.
local function without_set(session, line)
    local name, switch = line:match "^%s*set%s+([%l-]+)%s+(%a+)[%s;]*$"
    if name ~= "read-only" and not (name == "timing" and (switch == "on" or switch == "off")) then return line end
    program.note((session.typed and "this means `%s %s`; to store a key of that name, type `usher:set`"
        or "this stores a key; the console's own switch is `%s %s`"):format(name, switch))
    return session.typed and ("usher:%s %s"):format(name, switch) or line
end

local function may_write(session, line)
    local command = load_commands(session) and line_help.command_of(line)
    if command then return request_words.may_write(command, (line_help.words(line))) end
    local subcommand = local_lines.subcommand(line)
    return not (subcommand and subcommand.run_in_console)
end

--- Tells whether the line has succeeded, or raises a Problem.
local function run_line(session, line)
    local unfinished = session.statement
    session.statement = ""
    if unfinished ~= "" then return run_statement(session, unfinished .. "\n" .. line) end
    if not line:find "[^ \t\r\n]" then return true end
    line = line_help.without_semicolon(line)
    if own_lines.is_expression(session, line) then line = "= " .. line end
    if session.cached and may_write(session, line) then session:drop_cached() end
    if session.unread_rejection and may_write(session, line) then doubts.check_unread(session, line) end
    if line:find(" --help", 1, true) then load_commands(session) end -- A user's command may have this option.
    local succeeded = own_lines.run(session, without_set(session, line))
    if succeeded ~= nil then return succeeded end
    local expanded, convert_typed = line_amounts.convert(session, session:expanded(line_help.as_help(line) or line))
    if convert_typed then session.running.saved = convert_typed(session.running.text) end
    if line:find(" $", 1, true) then check_values(session, expanded) end
    return run_statement(session, expanded)
end

--- If the line has `> FILE`, redirects the output and returns the rest of the line. The file is not truncated yet, so
--- its old contents survive if the statement fails without output.
local function begin_redirection(session, line)
    if session.statement ~= "" or not line:find(">", 1, true) then return line end
    -- " > " is a redirection after a command, but a comparison in Lua code.
    if line:find " >>? " then load_commands(session) end
    local path, rest, appends = line_help.redirection(line)
    if not path then return line end
    session.new_output = not native.file_kind(path) and path or nil
    local file, why = native.open_output(path)
    session.output = file or program.fail("IO", ("cannot write %s: %s"):format(path, why), "nothing was run")
    session.appends = appends
    local format = session.typed and session.printer.format == "table" and path:match "%.(%l+)$"
    if (format == "csv" or format == "json") and not (line:find "%s%-w%s" or line:find "%s%-%-csv") then
        program.note(("the output format is table; add `-w %s` to a command for that format"):format(format))
    end
    if appends then session.output:seek "end" end
    session.printer:set_output(session.output)
    return rest
end

--- Closes the file of a redirection, and cuts off any old contents beyond the new output.
local function end_redirection(session, succeeded)
    local file <close> = session.output
    if not file then return end
    session.output = nil
    session.printer:set_output(io.stdout)
    local size = file:seek() -- A pipe has none.
    if size == 0 and session.new_output and not succeeded then os.remove(session.new_output) end
    if size and not session.appends and (size > 0 or succeeded) then
        local _, why = native.truncate(file, size)
        if why then
            program.note("IO cannot truncate the output file: " .. why)
            session.failed = true
        end
    end
end

--- Appends a line to the current statement, and runs the statement if it is complete.
---@param line string
---@return boolean succeeded
function Session:feed(line)
    local start_ms, was_timing = native.now_ms(), self.timing and not self.is_starting
    self.printer.paged_ms = 0
    local statement = self.statement ~= "" and self.statement .. "\n" .. line or line
    local was_scratch = self.scratch
    self.running = { text = statement, undefined = {} }
    self.printer:forget_command()
    local succeeded = program.status_of(function()
        return run_line(self, begin_redirection(self, line)) and program.DONE or program.FAILED
    end) == program.DONE
    self.printer.format, self.usual_format = self.usual_format or self.printer.format, nil
    if self.statement == "" then
        end_redirection(self, succeeded)
        doubts.finish(self, succeeded)
        local saved, answers = self.running.saved or statement, self.running.answers
        if answers then saved = line_help.amended(saved, answers) end
        if succeeded and not was_scratch then own_lines.remember(self, saved) end
        -- `timing on` and `timing off` are not timed themselves.
        if was_timing and self.timing and line:find "%S" then
            program.note(("time: %.1f ms"):format(native.now_ms() - start_ms - self.printer.paged_ms))
        end
    end
    self.failed = self.failed or not succeeded
    return succeeded
end

--- Notes that a typed line was canceled, or has failed, before it could run.
---@param line string
function Session:give_up(line)
    self.running = { text = line, undefined = {} }
    doubts.finish(self, false)
end

--- Discards the unfinished statement.
function Session:discard()
    self.statement = ""
    end_redirection(self, false)
end

--- Runs a statement of a block, which no later line can continue.
---@param statement BlockStatement|{ text: string }
---@return boolean succeeded
function Session:run(statement)
    local problem = not self.scratch and statement.problem -- A copy keeps locals in its policy.
    if not problem then
        local succeeded = self:feed(statement.code or statement.text)
        if self.statement == "" then return succeeded end
        problem = { code = "BADARG", message = "the statement is incomplete",
            hint = "close its quotes, brackets and blocks" }
        self:discard()
    end
    program.report(problem)
    self:give_up(statement.text)
    return false
end

--- Tells whether the statement of a block that has just succeeded has ended that block.
---@param statement BlockStatement
---@return boolean
function Session:has_returned(statement)
    if statement.kind ~= "statement" or not statement.text:find("return", 1, true) then return false end
    return self.running.has_returned or select(2, returns.find(statement.text)) ~= nil
end

-- ---- The input -------------------------------------------------------------------------------

local function end_input(session)
    if session.statement == "" then return end
    program.note("BADARG the input ends inside a statement: " .. session.statement:sub(1, 200))
    session.failed = true
end

local function run_commands(session, lines)
    for _, line in ipairs(lines) do
        session:feed(line)
        end_input(session)
        if session.failed or session.leave or session.running.has_returned then return end
    end
end

--- It stops at the first error, because a later line may rely on the one that has failed.
local function run_pipe(session)
    local number = 0
    while not session.leave do
        local line = io.stdin:read "l"
        if not line then break end
        number = number + 1
        if session.statement == "" then session.first_line = number end
        local succeeded = session:feed((line:gsub("^\u{FEFF}", ""):gsub("\r+$", "")))
        local warning = succeeded and not session.scratch and line_help.forgotten(session.running.text)
        if warning then program.note(("warning: line %d: %s"):format(number, warning)) end
        if not succeeded and not session.leave then
            return program.note(("stopped at line %d; no later line was run"):format(number))
        elseif session.running.has_returned then
            return program.note(("returned at line %d; no later line was run"):format(session.first_line))
        end
    end
    end_input(session)
end

--- Runs a console, and returns the exit status. It runs `o.commands`, or else the lines of standard input.
---@param o Invocation With its addresses and password. `o.node_stop` is set if a node runs in this process.
---@return integer
function M.run(o)
    local printer = printers.new(o.format)
    local connection <close> = native.connect(o)
    local caught <close>, why = native.catch_interrupts(o.node_stop ~= nil)
    if not caught then program.fail("INTERNAL", why --[[@as string]]) end
    local typed = not o.commands and native.is_terminal(io.stdin)
    local session = setmetatable({ o = o, connection = connection, printer = printer, typed = typed, statement = "",
        sessions = 0, starts = {}, doubtful = {}, running = { text = "", undefined = {} } }, Session)
    connection.confirms = true
    session.is_read_only = o.read_only
    function connection.before_sending(is_resent)
        if session.is_telling then return end
        read_only.tell_node(session)
        if not is_resent then lost_session.check(session) end
    end
    if typed then
        require "console.prompt.typed_session"(session)
    elseif o.commands then
        run_commands(session, o.commands)
    else
        run_pipe(session)
    end
    if session.unread_rejection and not session.failed then
        program.report(session.unread_rejection.problem)
        session.failed = true
    end
    session:discard()
    return session.exit_status or session.failed and not typed and program.FAILED or program.DONE
end

return M
