--- Makes the console's prompt, and polls the node to keep it and the commands' definitions current.
local host = require "base.host"
local line_help = require "console.prompt.line_help"
local native = require "console.native"
local program = require "console.program"

local M = {}

local STATUS_INTERVAL_MS = 500
local UNRESPONSIVE_MS = 2500
local PAUSE_PER_ATTEMPT = 4 -- An attempt to connect to a frozen node holds up the keyboard, so slow ones are rare.

---@param editor Editor
---@return string
function M.text(editor)
    local connection = editor.connection
    if connection.socket and not connection.status then return connection:address() .. "> " end
    local is_silent = connection.status_asked_ms and native.now_ms() - connection.status_asked_ms > UNRESPONSIVE_MS
    return line_help.prompt(connection.status and host.json.decode(connection.status), editor.profile, is_silent,
        editor.is_read_only and connection.verbs == nil)
end

--- Tells whether a value differs from the one that the editor last saw under this name.
local function has_changed(editor, name, value)
    local seen = editor.seen[name]
    editor.seen[name] = value
    return seen ~= value
end

--- Loads the command definitions in each new session, and whenever the status changes, as it does with the commands.
---@param editor Editor
function M.load_commands(editor)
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
    M.load_commands(editor)
    editor.connection:poll(true)
end

--- Maintains the connection between keys.
---@param editor Editor
---@param may_wait boolean Whether it may wait for a node. A scratch copy's poll does, when it is due.
function M.refresh(editor, may_wait)
    local start_ms = native.now_ms()
    local is_due = start_ms >= editor.status_due_ms and (may_wait or editor.connection.socket ~= nil)
    if is_due then editor.status_due_ms = start_ms + STATUS_INTERVAL_MS end
    local is_open = editor.connection:poll(is_due)
    if not may_wait then return end
    if is_open then return M.load_commands(editor) end
    if is_due and select(2, program.try(M.connect, editor)) then
        editor.status_due_ms = editor.status_due_ms + PAUSE_PER_ATTEMPT * (native.now_ms() - start_ms)
    end
end

return M
