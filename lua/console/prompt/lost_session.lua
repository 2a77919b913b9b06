--- Keeps the console's lines from running in another session than the one for which they were written. A session's
--- variables end with its connection.
local doubts = require "console.prompt.doubts"
local line_help = require "console.prompt.line_help"
local program = require "console.program"

local M = {}

--- Notes a statement that was meant for the node. Its start suffices to tell Lua from a command later.
---@param session ConsoleSession
---@param statement string
function M.note(session, statement)
    if session.scratch or statement:find "^%s*%-%-[^\n]*$" and not statement:find "^%s*%-%-%[" then return end
    session.starts[statement:match "^%s*([%w_:-]*%s*.?.?)"] = true
end

local function has_lua_state(session)
    if session.sessions > 0 and doubts.uses_result(session, session.running.text) then return true end
    for start in pairs(session.starts) do
        if not (session:knows_commands() and line_help.command_of(start)) then return true end
    end
    return false
end

local function adopt(session)
    if session.sessions > 0 then
        program.note(("connected to %s in a new session; your variables were lost")
            :format(session.connection:address()))
    end
    session.sessions, session.starts, session.doubtful = session.connection:sessions(), {}, {}
    session.has_stale_result = false
end

--- Raises a Problem if the open session is a new one, unless only commands from a pipe or -c have preceded it.
---@param session ConsoleSession
function M.check(session)
    if session.scratch or session.connection:sessions() == session.sessions then return end
    if not session.typed and not has_lua_state(session) then return adopt(session) end
    program.fail("CONFLICT", "the connection was lost, and with it the session's Lua state; this line was not run",
        session.typed and "enter it again" or "check what the earlier lines have done before you run the rest")
end

--- Like `check`, before a line that does some of its work outside the session.
---@param session ConsoleSession
function M.check_ahead(session)
    if not next(session.starts) then return end
    program.try(session.connection.open_session, session.connection)
    M.check(session)
end

--- At a terminal, tells the user of a new session before the next line runs, and sets it up like the previous one.
---@param session ConsoleSession
function M.renew(session)
    local connection = session.connection
    if session.scratch or session.statement ~= "" then return end
    program.try(connection.open_session, connection, true)
    if connection:sessions() == session.sessions then return end
    adopt(session)
    require "console.prompt.startup_file"(session)
end

return M
