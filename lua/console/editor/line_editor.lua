--- The console's editor. It gives reader.lua the prompt, the colors, the hints, Tab and the history.
---
--- Text typed while a statement runs is not echoed, and is read after the statement ends.
local blocks = require "console.prompt.blocks"
local command_test = require "console.prompt.command_test"
local highlight = require "console.prompt.highlight"
local history_file = require "console.editor.history_file"
local host = require "base.host"
local keys = require "console.editor.keys"
local line_help = require "console.prompt.line_help"
local native = require "console.native"
local program = require "console.program"
local prompt = require "console.editor.prompt"
local reader = require "console.editor.reader"
local screens = require "console.editor.screen"
local tab_key = require "console.prompt.tab_key"
local words = require "console.words"

local M = {}

local FIRST_STATUS_MS = 1000
local SPLIT_BYTES_MAX = 4000 -- A longer block is colored as Lua, because splitting it for each key would be slow.

--- An editor, which a `<close>` variable can hold.
---@class Editor
---@field terminal SharedTerminal
---@field connection Connection
---@field profile string The profile to show in the prompt, or "".
---@field is_read_only? boolean Whether the prompt says so.
---@field shell_mode? userdata The terminal's mode before the console started.
---@field has_node boolean Whether a node runs in this process.
---@field idle_interrupts? integer How often Ctrl-C was pressed at an empty prompt since the last other key.
---@field draft? string The text with which the next block starts.
---@field status_due_ms number
---@field seen table<string, any> The last values of what the prompt reacts to.
---@field history string[]
---@field history_path? string
local Editor = {}
Editor.__index = Editor

--- Tells whether a node in this process has been asked to stop.
---@return boolean
function Editor:node_stopping() return (self.terminal:events()) end

--- Returns a block with its colors, if the terminal has any.
---@param text string
---@return string
function Editor:colored(text)
    if not (program.wants_color() and native.is_terminal(io.stdout)) then return text end
    if #text > SPLIT_BYTES_MAX then return highlight.lua(text) end
    local parts = {}
    for i, statement in ipairs(blocks.split(text, command_test(self.connection))) do
        parts[i] = (statement.kind == "command" and highlight.command or highlight.lua)(statement.text)
    end
    return table.concat(parts, "\n")
end

local function last_statement(editor, text) return table.remove(blocks.split(text, command_test(editor.connection))) end

local function completions(editor, typed)
    prompt.refresh(editor, true)
    local json = program.try(editor.connection.complete, editor.connection, typed)
    if not json then return "", "" end
    local answer = require "console.prompt.own_completions"(host.json.decode(json), typed, editor.connection)
    return tab_key.tab(answer, typed, (native.terminal_size(io.stdout, 0)))
end

--- Reads a block, which is nil after Ctrl-C or at the end of the input.
---@return string? block, boolean has_ended
function Editor:read()
    self.status_due_ms = 0 -- The last statement may have changed the status.
    local text, outcome, has_keys = reader.read(self.terminal, {
        history = self.history,
        text = self.draft,
        prompt = function() return prompt.text(self) end,
        colored = function(text) return self:colored(text) end,
        hint = function(text)
            return text:find "\n" and "" or words.hint(text, self.connection.verbs) or line_help.hint(text)
        end,
        complete = function(typed) return completions(self, last_statement(self, typed).text) end,
        is_complete = function(text) return last_statement(self, text).kind ~= "unfinished" end,
        on_idle = function(text)
            prompt.refresh(self, text == "")
            return self.connection.socket and self.connection.socket:descriptor()
        end,
    })
    self.draft = nil
    local earlier_interrupts = not has_keys and self.idle_interrupts or 0
    self.idle_interrupts = outcome == "interrupted" and text == "" and earlier_interrupts + 1 or nil
    return outcome == "entered" and text or nil, outcome == "ended" or self:node_stopping()
end

--- Turns to the connection that the next statement uses, and learns its commands.
---@param connection Connection
function Editor:follow(connection)
    if self.connection ~= connection then self.connection, self.seen.status = connection, nil end
    if connection:poll() then prompt.load_commands(self) end
end

--- With `usher console > FILE`, a question must still reach the person.
---@return SharedTerminal
local function terminal_for_questions(terminal)
    if native.is_terminal(io.stdout) or not native.is_terminal(io.stderr) then return terminal end
    io.stdout:flush()
    return { write = function(_, text) io.stderr:write(text) end, events = function() return terminal:events() end }
end

--- Reads a line with `question` as the prompt.
---@param question string
---@param typed? string If it is given, Tab completes what follows it.
---@return string?
function Editor:ask(question, typed)
    local answer, outcome = reader.read(terminal_for_questions(self.terminal), {
        prompt = function() return question end,
        complete = typed and function(more) return completions(self, typed .. " " .. more) end or nil })
    return outcome == "entered" and answer or nil
end

--- Like `ask`, but no line of an unmarked paste can be the answer.
---@param question string
---@return string?
function Editor:ask_anew(question)
    local burst = keys.swap_burst ""
    local answer = self:ask(question)
    keys.swap_burst(burst)
    return answer
end

--- Opens `file` in the user's editor, or `draft` if `file` is "". Returns the saved text, or "".
---@param file string
---@param draft string
---@return string
function Editor:edit(file, draft)
    native.restore_terminal(self.shell_mode)
    local text, problem = program.try(require "console.editor.external", file, draft, self.has_node)
    native.disable_echo()
    return text or error(problem)
end

--- Adds a statement to the history, and `masked` to the history file.
---@param statement string
---@param masked? string
function Editor:remember(statement, masked)
    if masked and self.history_path then history_file.append(self.history_path, masked) end
    statement = keys.printable(statement)
    if statement == self.history[#self.history] then return end
    if #self.history == history_file.LINES then table.remove(self.history, 1) end
    table.insert(self.history, statement)
end

---@param count? integer
function Editor:print_history(count)
    local skipped = count and math.max(#self.history - math.max(count, 1), 0) or 0
    for i = skipped + 1, #self.history do program.say(self:colored(self.history[i])) end
end

--- Opens a session on the node, and waits briefly for its name and role, so that the first prompt can show them.
function Editor:connect()
    if program.status_of(prompt.connect, self) == program.DONE and not self.connection.status then
        self.connection:poll(false, FIRST_STATUS_MS)
    end
end

function Editor:__close()
    self.terminal:close()
    native.restore_terminal(self.shell_mode)
end

---@param connection Connection
---@param profile string
---@param node_stop? lightuserdata
---@return Editor
function M.open(connection, profile, node_stop)
    local shell_mode, has_echo = native.terminal_mode()
    screens.shows_input = not has_echo
    local editor = setmetatable({ connection = connection, profile = profile, shell_mode = shell_mode,
        terminal = native.open_terminal(node_stop), status_due_ms = 0, seen = {}, history = {},
        history_path = history_file.find(), has_node = node_stop ~= nil }, Editor)
    for _, statement in ipairs(editor.history_path and history_file.load(editor.history_path) or {}) do
        editor:remember(statement)
    end
    return editor
end

return M
