--- Runs the blocks that a person types in the console. It asks for missing arguments, keeps the history, and handles
--- `edit`.
local block_mistakes = require "console.prompt.block_mistakes"
local blocks = require "console.prompt.blocks"
local command_test = require "console.prompt.command_test"
local gate = require "console.gate"
local keys = require "console.editor.keys"
local line_editor = require "console.editor.line_editor"
local line_help = require "console.prompt.line_help"
local lost_session = require "console.prompt.lost_session"
local lua_source = require "base.lua_source"
local native = require "console.native"
local own_lines = require "console.prompt.own_lines"
local program = require "console.program"
local shell_habits = require "console.prompt.shell_habits"
local typed_lines = require "console.prompt.typed_lines"

local CANCELED = "canceled; nothing was done"
local DEFINING_WORDS = require("base.collections").set_of "function local policy rule rules command"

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

--- Users of SQL end a line with a semicolon, which would become part of a customer's ID or another value.
local function refuse_semicolon(line)
    local word = line_help.command_of(line) and typed_lines.with_semicolon(line)
    if not word then return end
    program.fail("BADARG", ("`%s` ends with a semicolon, which a command does not need"):format(word),
        "remove it, or put the word in quotes if the semicolon belongs to it")
end

--- Tells whether a statement has succeeded. The answers to its questions are added to its text, for the history.
local function run_statement(session, editor, statement)
    editor:follow(session.connection)
    if statement.code or statement.problem then return session:run(statement) end
    local line = line_help.without_semicolon(statement.text)
    refuse_semicolon(line)
    local mistake = shell_habits.mistake(line)
    if mistake then error(mistake, 0) end
    local completed, canceled = complete_arguments(editor, line)
    statement.text = line_help.amended(completed, {}) -- A line from the history asks again.
    if not canceled then return session:run { text = shell_habits.with_redirection_first(completed) } end
    session:give_up(line)
    return false
end

--- Adds statements to the history as one block, and returns that. It is kept only where each of them may be.
local function remember(editor, statements, is_private)
    local texts, saved, is_kept, is_saved = {}, {}, true, true
    for i, statement in ipairs(statements) do
        local indent, text = statement.text:match "^(%s*)(.*)"
        local where, masked = line_help.keep(text)
        texts[i], saved[i] = statement.text, indent .. (masked or "")
        is_kept, is_saved = is_kept and where ~= nil, is_saved and where == "file"
    end
    local block = table.concat(texts, "\n")
    if is_private then return block end
    if is_kept then editor:remember(block, is_saved and table.concat(saved, "\n") or nil) end
    if not is_saved then
        program.note(("note: this may hold a secret or personal data, so the history %s")
            :format(is_kept and "file leaves it out" or "leaves it out"))
    end
    return block
end

--- Runs statements until one fails or returns. The result is the position of the first that remains to be done.
---@return integer?
local function run_statements(session, editor, statements)
    for i, statement in ipairs(statements) do
        local succeeded, following = is_blank(statement.text), statements[i + 1]
        local function run() succeeded = run_statement(session, editor, statement) end
        if not succeeded and program.status_of(run) ~= program.DONE then session:give_up(statement.text) end
        if session.leave then return nil end
        local has_returned = succeeded and session:has_returned(statement)
        if not succeeded or has_returned or following and native.was_interrupted() then
            if following then
                program.note(("%s at line %d; no later line was run")
                    :format(has_returned and "returned" or "stopped", statement.line))
            end
            if keys.discard_burst() then program.say "the rest of the pasted text was discarded" end
            if has_returned then return nil end
            return succeeded and i + 1 or i
        end
    end
    return nil
end

--- Runs a block, and returns what Up offers next. That leaves out what has run before a failure, because Enter would
--- repeat its writes.
local function run_block(session, editor, block)
    local statements = blocks.statements(block, command_test(session.connection))
    local is_private = block:find "^ "
    local mistake = block_mistakes(statements, session.scratch ~= nil)
    if mistake then
        program.report(mistake)
        program.note "nothing was run, and Up brings the block back"
        session:give_up(block)
        keys.discard_burst()
        return remember(editor, statements, is_private)
    end
    local rest = run_statements(session, editor, statements)
    local warning = not session.scratch and line_help.forgotten(block)
    if warning then program.note(warning) end
    if rest and rest > 1 then
        local last = statements[rest].line - 1
        program.note(last == 1 and "line 1 has run, so Up offers only the rest"
            or ("lines 1 to %d have run, so Up offers only the rest"):format(last))
        remember(editor, table.move(statements, 1, rest - 1, 1, {}), is_private)
    end
    local failed = rest and statements[rest]
    if failed and failed.code then
        program.note(("the Lua from line %d on shares a local, so it ran as one statement; check what it did before "
            .. "the failure"):format(failed.line))
    end
    return remember(editor, table.move(statements, rest or 1, #statements, 1, {}), is_private)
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

--- Definitions are meant for the session, or for the policy of a scratch copy.
local function is_definition(statement)
    local code = lua_source.without_comments(statement.text):gsub("^%s*return%s", "")
    local word = code:match "^%s*([%w_]*)"
    return is_blank(code) or DEFINING_WORDS[word] or code:find "^%s*[%w_.]+%s*=%s*function%W"
end

--- Tells whether a file is a script, which `run` previews. The name or the first line must say so, and the file must
--- do more than define things. Console lines have commands.
local function is_script(session, path, text)
    if text:find "^#!" then return true end
    if not path:find "%.lua$" then return false end
    local acts = false
    for _, statement in ipairs(blocks.split(text, command_test(session.connection))) do
        if statement.kind == "command" and not load(statement.text, "", "t") then return false end
        acts = acts or not is_definition(statement)
    end
    return acts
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
    if is_script(session, word, text) then text = line_help.add("usher:run", (word:gsub("^%-", "./-"))) end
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
    gate.editor = editor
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
