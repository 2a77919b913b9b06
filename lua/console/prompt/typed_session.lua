--- Runs the lines that a person types in the console. It asks for missing arguments and for confirmation, keeps the
--- history, and handles `history` and `edit`.
local dialogue = require "console.dialogue"
local line_editor = require "console.editor.line_editor"
local line_help = require "console.prompt.line_help"
local local_lines = require "console.prompt.local_lines"
local lost_session = require "console.prompt.lost_session"
local native = require "console.native"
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
    if mode == "show" and not session:feed(line .. " --dry-run") then return nil end
    local question, without_yes = line_help.confirm(line)
    if not question then return without_yes or line end
    if (editor:ask(question, "") or ""):find "^[yY]" then return line end
    program.say(CANCELED)
end

--- Returns a line with the options that the dialogue of its command adds.
local function with_answers(session, editor, line)
    local command = select(2, line_help.redirection(line)) or line
    local name = command:match "^%s*([%w:_-]+)%s+[%w-]"
    if not (name and dialogue.of(name)) or session.scratch or session.is_read_only then return line end
    local options = dialogue.run(session.printer, session.connection, (line_help.words(session:expanded(command))),
        function(prompt) return editor:ask(prompt, "") end)
    if not options[1] then return line end
    local _, last = line:find(command:match "^%s*%S+%s+%S", 1, true)
    return line:sub(1, last - 1) .. table.concat(options, " ") .. " " .. line:sub(last)
end

--- Runs a line, and returns the whole statement as it belongs in the history.
local function run_line(session, editor, line)
    local unfinished = session.statement
    if unfinished ~= "" or is_blank(line) then
        session:feed(line)
        return unfinished ~= "" and unfinished .. "\n" .. line or line
    end
    line = line_help.without_semicolon(line)
    local action, count = line_help.own(line)
    if action == "history" then
        editor:print_history(program.integer(count))
        return line
    end
    local completed, canceled = complete_arguments(editor, line)
    local answered = not canceled and with_answers(session, editor, completed)
    local confirmed = answered and confirm(session, editor, answered)
    if confirmed then session:feed(confirmed) else session:give_up(line) end
    return answered == completed and confirmed or completed
end

--- A statement that starts with a space is never remembered.
local function remember(session, editor, statement)
    local warning = not session.scratch and line_help.forgotten(statement)
    if warning then program.note(warning) end
    local where, masked = line_help.keep(statement)
    if where and not statement:find "^ " then editor:remember(statement, where == "file" and masked or nil) end
end

--- Handles the line `edit [FILE]`, and returns the line to run instead, if any. Saved Lua code runs as one statement,
--- and any other text runs line by line, like a paste.
local function edited(session, editor, line, previous)
    local action, file = line_help.own(line)
    if session.statement ~= "" or action ~= "edit" then return line end
    if program.try(session.query, session, "do print(edit ~= nil) end") == "true\n" then return line end
    local text = editor:edit(file or "", previous)
    if is_blank(text) then return nil end
    local chunk = line_help.chunk(text)
    if not chunk then return editor:paste(text:find "\n$" and text or text .. "\n") end
    program.say(chunk)
    io.stdout:flush()
    return chunk
end

--- Reads and runs lines until the user exits or the node stops.
---@param session ConsoleSession
return function(session)
    local o, previous = session.o, ""
    local editor <close> = line_editor.open(session.connection, o.profile_name or "", o.node_stop)
    session.printer.paged, session.editor, editor.is_read_only = true, editor, session.is_read_only
    program.say(("usher %s, connected to %s.\nType `help` for commands, Tab to complete, Ctrl-D to exit%s.")
        :format(native.version, session.connection:address(), o.node_stop and " (node keeps running)" or ""))
    editor:connect()
    program.status_of(lost_session.renew, session)
    local function handle(typed)
        lost_session.renew(session)
        local line = edited(session, editor, typed, previous)
        local statement = line and run_line(session, editor, line)
        if statement and session.statement == "" and not is_blank(statement) then
            previous = statement
            remember(session, editor, statement)
        end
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
        if editor.connection ~= session.connection then -- A scratch copy has other commands.
            editor.connection, editor.seen.status = session.connection, nil
        end
        local line, has_ended = editor:read(session.statement)
        if has_ended and session.statement == "" and may_exit() then return end
        local presses = o.node_stop and editor.idle_interrupts
        if presses == 1 then
            program.say "Press Ctrl-C again to stop the node, or Ctrl-D to close only the console."
        elseif presses and may_exit() then
            o.stops_node = true
            return
        end
        if not line then
            session:discard()
        elseif program.status_of(handle, line) ~= program.DONE then
            session:give_up(line)
        end
    end
end
