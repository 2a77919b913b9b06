--- Runs the blocks that a person types in the console. It asks for missing arguments and for confirmation, keeps the
--- history, and handles `edit`.
local blocks = require "console.prompt.blocks"
local command_test = require "console.prompt.command_test"
local dialogue = require "console.dialogue"
local keys = require "console.editor.keys"
local line_editor = require "console.editor.line_editor"
local line_help = require "console.prompt.line_help"
local local_lines = require "console.prompt.local_lines"
local lost_session = require "console.prompt.lost_session"
local native = require "console.native"
local own_lines = require "console.prompt.own_lines"
local program = require "console.program"

local CANCELED = "canceled; nothing was done"

local function is_blank(text) return not text:find "[^ \t\r\n]" end

--- Asks for the missing arguments, and returns the line with the answers. The second result is true if the user
--- cancels, which includes the answer "cancel" and a blank answer to a question without a default.
local function complete_arguments(editor, line)
    local question, default = line_help.ask(line)
    if not question then return line end
    while question do
        local answer = editor:ask(question .. ": ", line)
        if answer and is_blank(answer) then answer = default end
        if not answer or answer == "" or answer == "cancel" then
            program.say(CANCELED)
            return line, true
        end
        line = line_help.add(line, answer, line_help.asks_many(line))
        question, default = line_help.ask(line, true)
    end
    program.say(line)
    return line
end

--- Asks the user to confirm a dangerous command, and returns the line without --yes. Returns nil if the user declines,
--- or if the dry run of a membership change fails.
local function confirm(session, editor, line)
    local mode = line_help.before(line)
    if mode == "none" or local_lines.subcommand(line) then return line end -- A subcommand asks its own questions.
    if session.is_read_only and not session.scratch then return (select(2, line_help.confirm(line))) end
    if mode == "show" and not session:feed(line .. " --dry-run") then return nil end
    local question, without_yes = line_help.confirm(line)
    if not question then return without_yes or line end
    if (editor:ask(question) or ""):find "^[yY]" then return line end
    program.say(CANCELED)
end

--- Returns a line with the options that the dialogue of its command adds.
local function with_answers(session, editor, line)
    local command = select(2, line_help.redirection(line)) or line
    local name = command:match "^%s*([%w:_-]+)%s+[%w-]"
    if not (name and dialogue.of(name)) or session.scratch or session.is_read_only then return line end
    local options = dialogue.run(session.printer, session.connection, (line_help.words(session:expanded(command))),
        function(prompt) return editor:ask(prompt) end)
    if not options[1] then return line end
    local _, last = line:find(command:match "^%s*%S+%s+%S", 1, true)
    return line:sub(1, last - 1) .. table.concat(options, " ") .. " " .. line:sub(last)
end

--- Tells whether a statement has succeeded. The answers to its questions are added to its text, for the history.
local function run_statement(session, editor, statement)
    editor:follow(session.connection)
    if statement.code or statement.problem then return session:run(statement) end
    local line = line_help.without_semicolon(statement.text)
    local completed, canceled = complete_arguments(editor, line)
    local answered = not canceled and with_answers(session, editor, completed)
    local confirmed = answered and confirm(session, editor, answered)
    statement.text = answered == completed and confirmed or completed
    if confirmed then return session:run { text = confirmed } end
    session:give_up(line)
    return false
end

--- A block is kept only where each of its statements may be, and nowhere if it starts with a space.
local function remember(editor, statements)
    local texts, saved, is_kept, is_saved = {}, {}, not statements[1].text:find "^ ", true
    for i, statement in ipairs(statements) do
        local indent, text = statement.text:match "^(%s*)(.*)"
        local where, masked = line_help.keep(text)
        texts[i], saved[i] = statement.text, indent .. (masked or "")
        is_kept, is_saved = is_kept and where ~= nil, is_saved and where == "file"
    end
    local block = table.concat(texts, "\n")
    if is_kept then editor:remember(block, is_saved and table.concat(saved, "\n") or nil) end
    return block
end

--- Runs the statements of a block until one fails, and returns the block as it belongs in the history.
local function run_block(session, editor, block)
    local statements = blocks.statements(block, command_test(session.connection))
    local mistake = statements[2] and blocks.syntax_error(statements)
    if mistake then
        program.report { code = "BADARG", message = mistake, hint = "nothing was run, and Up brings the block back" }
        session:give_up(block)
        keys.discard_burst()
        return remember(editor, statements)
    end
    for i, statement in ipairs(statements) do
        local succeeded = is_blank(statement.text)
        local function run() succeeded = run_statement(session, editor, statement) end
        if not succeeded and program.status_of(run) ~= program.DONE then session:give_up(statement.text) end
        if session.leave then break end
        if not succeeded or statements[i + 1] and native.was_interrupted() then
            if statements[i + 1] then
                program.note(("stopped at line %d; no later line was run"):format(statement.line))
            end
            if keys.discard_burst() then program.say "the rest of the pasted text was discarded" end
            break
        end
    end
    local warning = not session.scratch and line_help.forgotten(block)
    if warning then program.note(warning) end
    return remember(editor, statements)
end

--- Returns the latest statement that defines `name`, with the locals that it uses.
local function definition_of(session, editor, name, entered)
    local texts = program.join(editor.history, session.done or {}, entered)
    for i = #texts, 1, -1 do
        local has_name = texts[i]:find(name, 1, true)
        local definition = has_name and blocks.definition(texts[i], name, command_test(session.connection))
        if definition then return definition end
    end
end

--- Handles the line `edit [NAME|FILE]`, and returns the block to run instead. `entered` has the earlier blocks.
--- What was typed earlier may include a write, so it returns to the prompt, and only a file runs at once.
local function edited(session, editor, line, entered)
    if not line:find "^%s*[%a:]*edit%f[%s\0][^\n]*$" then return line end
    local form, rest, wants_help = own_lines.find(session, line)
    if not form or wants_help then return line end
    local word = own_lines.parse(form, rest).args[1]
    local draft = entered[#entered] or "" ---@type string|false|nil
    if word then draft = native.file_kind(word) ~= "file" and definition_of(session, editor, word, entered) end
    if not draft and not word:find "[./]" and not native.file_kind(word) then
        program.fail("NOTFOUND", ("`%s` is neither a function that was typed nor a file"):format(word),
            ("for a new file, type `edit ./%s`"):format(word))
    end
    local text = editor:edit(not draft and word or "", draft or ""):gsub("\r\n", "\n"):gsub("%f[%s]%s+$", "")
    if draft then
        editor.draft = keys.printable(text)
        keys.discard_burst()
        return ""
    end
    if text ~= "" then program.say(editor:colored(keys.printable(text))) end
    io.stdout:flush()
    return text
end

--- Reads and runs lines until the user exits or the node stops.
---@param session ConsoleSession
return function(session)
    local o, entered = session.o, {}
    local editor <close> = line_editor.open(session.connection, o.profile_name or "", o.node_stop)
    session.printer.paged, session.editor, editor.is_read_only = true, editor, session.is_read_only
    program.say(("usher %s, connected to %s.\nType `help` for commands, Tab to complete, Ctrl-D to exit%s.")
        :format(native.version, session.connection:address(), o.node_stop and " (node keeps running)" or ""))
    editor:connect()
    program.status_of(lost_session.renew, session)
    local function handle(typed)
        lost_session.renew(session)
        editor:follow(session.connection)
        local block = edited(session, editor, typed, entered)
        if not is_blank(block) then table.insert(entered, run_block(session, editor, block)) end
    end
    local warned -- The unsaved definitions that the user has heard about.
    local function may_exit()
        local unsaved = session.scratch and session.scratch:unsaved()
        if not unsaved or unsaved == warned then return true end
        program.note "your definitions are not saved; use `save FOLDER`, or exit again to drop them"
        warned, session.leave, session.exit_status = unsaved, nil, nil
        return false
    end
    while not (session.leave and may_exit()) and not editor:node_stopping() do
        editor:follow(session.connection)
        local block, has_ended = editor:read()
        if has_ended and may_exit() then return end
        local presses = o.node_stop and editor.idle_interrupts
        if presses == 1 then
            program.say "Press Ctrl-C again to stop the node, or Ctrl-D to close only the console."
        elseif presses and may_exit() then
            o.stops_node = true
            return
        end
        if block and program.status_of(handle, block) ~= program.DONE then
            session:give_up(block)
            keys.discard_burst()
        end
    end
end
