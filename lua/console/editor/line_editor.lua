--- The console's line editor. libedit does the editing, and this file adds completion, pastes and the history.
---
--- Text typed while a statement runs is not echoed, and is read after the statement ends. A single pasted line is
--- inserted at the cursor, while several lines run one after another until one fails.
local history_file = require "console.editor.history_file"
local host = require "base.host"
local keys = require "console.editor.keys"
local line_help = require "console.prompt.line_help"
local native = require "console.native"
local program = require "console.program"
local prompt = require "console.editor.prompt"
local tab_key = require "console.prompt.tab_key"

local M = {}

local IDLE_MS = 200 -- How often to check for a new role, terminal size or connection state.
local FIRST_STATUS_MS = 1000
local BURST_GAP_MS = 20
local MARK_PASTES, UNMARK_PASTES = "\27[?2004h", "\27[?2004l"
local END_LINE, REFRESH, REDISPLAY = 2, 4, 8 -- CC_EOF, CC_REFRESH and CC_REDISPLAY of histedit.h.
local INTERRUPTED = -1

--- A line editor, which a `<close>` variable can hold.
---@class Editor
---@field libedit Libedit
---@field connection Connection
---@field profile string The profile to show in the prompt, or "".
---@field is_read_only? boolean Whether the prompt says so.
---@field shell_mode? userdata The terminal's mode before the console started.
---@field unfinished string The earlier lines of the statement.
---@field question? string A question that replaces the prompt.
---@field context string The text that precedes the line, for completion.
---@field idle_interrupts? integer How often Ctrl-C was pressed at an empty prompt since the last other key.
---@field prompt string The prompt on the screen.
---@field hint string The hint on the screen.
---@field is_painted? boolean Whether the line on the screen has its colors.
---@field status_due_ms number
---@field seen table<string, any> The last values of what the prompt reacts to.
---@field queued integer[] The characters that libedit reads next.
---@field pasted string The pasted text that has not run yet.
---@field burst string[] The unread bytes, last first, of input that has arrived at once, as an unmarked paste does.
---@field is_connection_busy? boolean Whether a statement may be waiting for the line.
---@field history string[]
---@field history_path? string
local Editor = {}
Editor.__index = Editor

local function write(...)
    io.stdout:write(...)
    io.stdout:flush()
end

--- Tells whether a node in this process has been asked to stop.
---@return boolean
function Editor:node_stopping() return (self.libedit:events()) end

local function is_interrupted(editor) return native.was_interrupted() or editor:node_stopping() end

local function is_empty(editor)
    local before_cursor, after_cursor = editor.libedit:typed()
    return editor.context .. before_cursor .. after_cursor == ""
end

--- Returns the bytes that have arrived with `byte`, last first. It leaves an escape sequence to `keys`.
local function burst_after(byte)
    local bytes = {}
    while byte and byte ~= "" and byte ~= "\27" do
        byte = native.read_byte(0)
        bytes[#bytes + 1] = byte
    end
    for i = 1, #bytes // 2 do bytes[i], bytes[#bytes + 1 - i] = bytes[#bytes + 1 - i], bytes[i] end
    return bytes
end

local function await_byte(editor)
    if not editor.is_connection_busy then prompt.refresh(editor) end
    local socket = not editor.is_connection_busy and editor.connection.socket or nil
    return native.read_byte(IDLE_MS, socket and socket:descriptor())
end

--- Returns nil after an interrupt or at the end of the input.
local function next_byte(editor)
    while not is_interrupted(editor) do
        local byte = table.remove(editor.burst)
        if not byte then
            byte = native.read_byte(0) or await_byte(editor)
            editor.burst = burst_after(byte)
        end
        if byte then return byte ~= "" and byte or nil end
    end
    prompt.remove_hint(editor)
end

-- ---- Callbacks of libedit --------------------------------------------------------------------

--- Returns the next code point, INTERRUPTED, or nil at the end of the input.
function Editor:on_key()
    if not self.queued[1] then
        -- A paste's last line remains if it has no newline. A simulated paste inserts it for editing.
        local key = self.pasted ~= "" and keys.PASTE or keys.read(function() return next_byte(self) end)
        local is_idle = not key and native.was_interrupted() and is_empty(self)
        self.idle_interrupts = is_idle and (self.idle_interrupts or 0) + 1 or nil
        if not key then return is_interrupted(self) and INTERRUPTED or nil end
        if key:find "[\r\n]" then
            prompt.remove_hint(self)
            prompt.paint(self)
        end
        self.is_painted = false
        self.queued = { utf8.codepoint(key, 1, -1) }
    end
    return table.remove(self.queued, 1)
end

--- Inserts the continuation or lists the candidates. Like `on_paste`, it tells libedit what to do, where nil is a beep.
function Editor:on_tab()
    if self.is_connection_busy then return nil end
    local typed = self.context .. self.libedit:typed()
    local json = program.try(self.connection.complete, self.connection, typed)
    if not json then return nil end
    local inserted, shown = tab_key.tab(host.json.decode(json), typed, (native.terminal_size(io.stdout, 0)))
    if inserted ~= "" and self.libedit:insert(inserted) then return REFRESH end
    if shown == "" then return nil end
    write("\n", shown, "\n")
    return REDISPLAY
end

function Editor:on_paste()
    local text = self.pasted ~= "" and self.pasted or keys.read_paste(function() return next_byte(self) end)
    self.pasted = ""
    if not text then return END_LINE end
    if not text:find "\n" then return (text == "" or self.libedit:insert(text)) and REFRESH or nil end
    local before_cursor, after_cursor = self.libedit:typed()
    self.pasted = before_cursor .. text .. after_cursor
    prompt.erase(self)
    return END_LINE
end

-- ---- Lines -----------------------------------------------------------------------------------

--- Drops the pasted lines that have not run.
function Editor:discard_paste()
    local has_burst = table.concat(self.burst):find "%S"
    while has_burst and (native.read_byte(BURST_GAP_MS) or "") ~= "" do end -- A long paste arrives in parts.
    if has_burst or self.pasted:find "%S" then program.say "the rest of the pasted text was discarded" end
    self.pasted, self.burst = "", {}
end

--- Echoes and returns the next complete pasted line. One that declares a `local` is joined with the following lines.
local function next_pasted(editor)
    local line = editor.pasted:match "^([^\n]*)\n"
    if native.was_interrupted() then return editor:discard_paste() end
    if not line then return nil end
    local chunk, bytes
    if editor.context == "" then chunk, bytes = line_help.pasted(editor.pasted) end
    local used = editor.pasted:sub(1, bytes or #line)
    local shown = prompt.colored(editor, (used:gsub("\n$", ""))):gsub("\n", "\n" .. line_help.more())
    if used ~= "" then program.say(prompt.text(editor) .. shown) end
    editor.pasted = editor.pasted:sub(#used + 2)
    return chunk or line
end

local function next_typed(editor)
    native.clear_interrupts()
    prompt.set(editor, prompt.text(editor), "")
    write(MARK_PASTES)
    local line = editor.libedit:read_line()
    write(UNMARK_PASTES)
    native.disable_echo()
    return line and line:gsub("[\r\n]+$", "") or next_pasted(editor)
end

local function next_line(editor, question, context)
    editor.question, editor.context = question, context
    local line = next_pasted(editor) or next_typed(editor)
    if line then return line, false end
    local was_interrupted = is_interrupted(editor)
    native.clear_interrupts()
    program.say(was_interrupted and "^C" or "")
    return nil, not was_interrupted or editor:node_stopping()
end

--- Reads the line after the `unfinished` lines of a statement. The line is nil after Ctrl-C or at the end of the input.
---@param unfinished string
---@return string? line, boolean has_ended
function Editor:read(unfinished)
    self.unfinished, self.status_due_ms = unfinished, 0 -- The last statement may have changed the status.
    return next_line(self, nil, unfinished ~= "" and unfinished .. "\n" or "")
end

--- Reads a line with `question` as the prompt. Tab completes what follows `typed`.
---@param question string
---@param typed string
---@return string?
function Editor:ask(question, typed) return (next_line(self, question, typed .. " ")) end

--- Asks a question that the user has not expected, so no pasted line can be its answer.
---@param question string
---@return boolean
function Editor:confirm(question)
    local pasted, burst = self.pasted, self.burst
    self.pasted, self.burst, self.is_connection_busy = "", {}, true
    local answer = (self:ask(question, "") or ""):lower():match "^%s*(.-)%s*$"
    self.pasted, self.burst, self.is_connection_busy = pasted, burst, false
    return answer == "y" or answer == "yes"
end

--- Queues lines, each with its newline, as if the user had pasted them.
---@param lines string
function Editor:paste(lines) self.pasted = lines end

--- Opens `file` in the user's editor, or `draft` if `file` is "". Returns the saved text, or "".
---@param file string
---@param draft string
---@return string
function Editor:edit(file, draft)
    native.restore_terminal(self.shell_mode)
    local text, problem = program.try(require "console.editor.external", file, draft)
    native.disable_echo()
    return text or error(problem)
end

--- Adds a statement to the history, and `masked` to the history file.
---@param statement string
---@param masked? string
function Editor:remember(statement, masked)
    if masked and self.history_path then history_file.append(self.history_path, masked) end
    if statement == self.history[#self.history] then return end
    if #self.history == history_file.LINES then table.remove(self.history, 1) end
    table.insert(self.history, statement)
    self.libedit:remember(statement)
end

---@param count? integer
function Editor:print_history(count)
    local skipped = count and math.max(#self.history - math.max(count, 1), 0) or 0
    for i = skipped + 1, #self.history do program.say(self.history[i]) end
end

--- Opens a session on the node, and waits briefly for its name and role, so that the first prompt can show them.
function Editor:connect()
    if program.status_of(prompt.connect, self) == program.DONE and not self.connection.status then
        self.connection:poll(false, FIRST_STATUS_MS)
    end
end

function Editor:__close()
    self.libedit:close()
    native.restore_terminal(self.shell_mode)
end

---@param connection Connection
---@param profile string
---@param node_stop? lightuserdata
---@return Editor
function M.open(connection, profile, node_stop)
    local editor = setmetatable({ connection = connection, profile = profile, shell_mode = native.terminal_mode(),
        unfinished = "", context = "", prompt = "", hint = "", status_due_ms = 0, queued = {}, pasted = "", burst = {},
        seen = { resumptions = 0, log_lines = 0, size = prompt.size() }, history = {},
        history_path = history_file.find() }, Editor)
    editor.libedit = native.open_editor(editor, history_file.LINES, node_stop)
    for action, sequences in pairs(keys.BINDINGS) do
        for _, sequence in ipairs(sequences) do editor.libedit:bind_key(sequence, action) end
    end
    for _, statement in ipairs(editor.history_path and history_file.load(editor.history_path) or {}) do
        editor:remember(statement)
    end
    return editor
end

return M
