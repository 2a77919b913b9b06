--- Draws the prompt and the hint with a command's remaining arguments, and polls the node to keep both current. The
--- hint is at the right edge, because libedit has a prompt there, but no text next to the cursor.
local codecs = require "base.codecs"
local highlight = require "console.prompt.highlight"
local host = require "base.host"
local line_help = require "console.prompt.line_help"
local native = require "console.native"
local program = require "console.program"
local scratch_lines = require "console.scratch.lines"

local M = {}

local STATUS_INTERVAL_MS = 500
local UNRESPONSIVE_MS = 2500
local HINT_MARGIN, HINT_COLUMNS_MIN = 4, 8
local ERASE_FROM_ROW_START = "\r\27[J"
local SAVE_CURSOR, RESTORE_CURSOR = "\0277", "\0278"
-- The \1 bytes tell libedit that a sequence takes no space. It would drop one at the very end, hence the last space.
local DIM = "\1\27[2m\1%s\1\27[0m\1 "

--- Returns the prompt for the editor's next line.
---@param editor Editor
---@return string
function M.text(editor)
    local connection = editor.connection
    if editor.question or editor.unfinished ~= "" then return editor.question or line_help.more() end
    if connection.socket and not connection.status then return connection:address() .. "> " end
    local is_silent = connection.status_asked_ms and native.now_ms() - connection.status_asked_ms > UNRESPONSIVE_MS
    return line_help.prompt(connection.status and host.json.decode(connection.status), editor.profile, is_silent,
        editor.is_read_only and connection.verbs == nil)
end

--- There is a hint only while the cursor is at the end of a statement's first and only line.
local function hint_of(editor, prompt)
    local line, after_cursor = editor.libedit:typed()
    if editor.question or editor.unfinished ~= "" or after_cursor ~= "" or not line:find "^[^\n]+$" then return "" end
    local hint, free = line_help.hint(line), native.terminal_size(io.stdout, 0) - #prompt - #line - HINT_MARGIN
    if hint == "" or free < HINT_COLUMNS_MIN then return "" end
    if #hint > free then hint = hint:sub(1, free - 3) .. "..." end
    return os.getenv "NO_COLOR" and hint or DIM:format(hint)
end

--- Returns how many rows the cursor moves down when the text is printed, and its last column.
local function rows_of(text)
    local row, column, columns = 0, 0, native.terminal_size(io.stdout)
    for character in text:gmatch(utf8.charpattern) do
        local width = utf8.len(character) and codecs.columns(utf8.codepoint(character)) or #character
        if character:find "^%c" then width = character == "\n" and 0 or 2 end -- A control character is shown as ^X.
        if character == "\n" or column + width > columns then row, column = row + 1, 0 end
        column = column + width
    end
    return column >= columns and row + 1 or row, column
end

--- Erases the prompt and the line, and leaves the cursor where the prompt began.
---@param editor Editor
---@param is_below? boolean Whether other output has moved the cursor below the line, which then stays.
function M.erase(editor, is_below)
    local rows = is_below and 0 or rows_of(editor.prompt .. editor.libedit:typed())
    io.stdout:write(rows > 0 and ("\27[%dA"):format(rows) or "", ERASE_FROM_ROW_START)
    io.stdout:flush()
end

local function is_command(editor, line)
    return line_help.command_of(line) or line_help.own(line)
        or scratch_lines.is_command(line, editor.connection.verbs ~= nil)
end

--- Returns a line of input with its colors.
---@param editor Editor
---@param line string
---@return string
function M.colored(editor, line)
    if editor.question or not program.wants_color() then return line end
    if editor.context == "" and is_command(editor, line) then return highlight.command(line) end
    return (highlight.lua(editor.context .. line):gsub("[^\n]*\n", "", select(2, editor.context:gsub("\n", ""))))
end

--- libedit cannot color its line, so this writes the same characters over it. It leaves a line alone that libedit may
--- have laid out differently, or whose start has left the screen.
---@param editor Editor
function M.paint(editor)
    if editor.is_painted then return end
    editor.is_painted = true
    local before_cursor, after_cursor = editor.libedit:typed()
    local line, _, height = before_cursor .. after_cursor, native.terminal_size(io.stdout)
    if line == "" or line:find "%c" or editor.question or not program.wants_color() then return end
    if rows_of(editor.prompt .. line) >= height then return end
    local rows, columns = rows_of(editor.prompt .. before_cursor), select(2, rows_of(before_cursor))
    -- Other output may precede the prompt in its row.
    local to_start = rows > 0 and ("\27[%dA\r%s"):format(rows, editor.prompt) or ("\b"):rep(columns)
    io.stdout:write(SAVE_CURSOR, to_start, M.colored(editor, line), RESTORE_CURSOR)
    io.stdout:flush()
end

--- Chooses what libedit draws next.
---@param editor Editor
---@param prompt string
---@param hint string
function M.set(editor, prompt, hint)
    editor.prompt, editor.hint, editor.is_painted = prompt, hint, false
    editor.libedit:set_prompt(prompt, hint)
end

local function redraw(editor, prompt, hint, is_below)
    M.erase(editor, is_below)
    M.set(editor, prompt, hint)
    editor.libedit:draw()
end

--- Removes the hint, so that it does not remain next to a finished line.
---@param editor Editor
function M.remove_hint(editor)
    if editor.hint ~= "" then redraw(editor, editor.prompt, "") end
end

--- Tells whether a value differs from the one that the editor last saw under this name.
local function has_changed(editor, name, value)
    local seen = editor.seen[name]
    editor.seen[name] = value
    return seen ~= value
end

--- Loads the command definitions in each new session, and whenever the status changes, as it does with the commands.
local function load_commands(editor)
    local connection = editor.connection
    local is_new_session = has_changed(editor, "sessions", connection:sessions())
    if connection.status and has_changed(editor, "status", connection.status) or is_new_session then
        local json = program.try(connection.definitions, connection)
        if json then line_help.define(host.json.decode(json) or {}) end
    end
end

--- Opens a session and asks for the node's status.
---@param editor Editor
function M.connect(editor)
    editor.connection:open_session(true)
    load_commands(editor)
    editor.connection:poll(true)
end

--- Maintains the connection while the user types, and redraws the line if necessary.
---@param editor Editor
function M.refresh(editor)
    local is_due = native.now_ms() >= editor.status_due_ms
    if is_due then editor.status_due_ms = native.now_ms() + STATUS_INTERVAL_MS end
    if editor.connection:poll(is_due) then
        load_commands(editor)
    elseif is_due then
        program.try(M.connect, editor)
    end
    local _, resumptions, log_lines = editor.libedit:events()
    local was_resumed = has_changed(editor, "resumptions", resumptions)
    local was_resized = has_changed(editor, "size", M.size())
    local has_logged = has_changed(editor, "log_lines", log_lines)
    if was_resumed then editor.libedit:reset_mode() end -- The shell has used the terminal meanwhile.
    if was_resized then editor.libedit:resize() end
    local prompt = M.text(editor)
    local hint = hint_of(editor, prompt)
    if was_resumed or was_resized or has_logged or prompt ~= editor.prompt or hint ~= editor.hint then
        redraw(editor, prompt, hint, has_logged)
    end
    M.paint(editor)
end

--- Returns the terminal's size in a form that can be compared.
function M.size() return ("%dx%d"):format(native.terminal_size(io.stdout)) end

return M
