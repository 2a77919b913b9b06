--- Runs the user's start-up files, whose lines are what could be typed at the prompt.
local blocks = require "console.prompt.blocks"
local command_test = require "console.prompt.command_test"
local json = require("base.host").json
local native = require "console.native"
local program = require "console.program"
local read_only = require "console.prompt.read_only"
local way_out = require "base.read_only_advice"

local PROFILE_MS = 10000

local function find(name)
    local folder, home = os.getenv "XDG_CONFIG_HOME" or "", os.getenv "HOME" or ""
    if not folder:find "^/" then folder = home .. "/.config" end
    local path = folder .. "/usher/" .. name
    return native.file_kind(path) and path or nil
end

--- Returns the number of the line that has failed, if any.
local function run_lines(session, text)
    for _, statement in ipairs(blocks.statements(text, command_test(session.connection))) do
        if not session:run(statement) then return statement.line end
        if statement.kind == "statement" and not session.scratch then
            table.insert(session.helpers, statement.code or statement.text)
        end
        if session.leave or session:has_returned(statement) then return nil end
    end
end

local function run_path(session, path)
    local text = native.read_text(path):gsub("\r\n?", "\n")
    local failed = run_lines(session, text)
    if not failed then return program.DONE end
    program.note(("%s stopped at line %d; no later line was run"):format(path, failed))
    return program.FAILED
end

--- A line that has not run may be `read-only`, or may lead to it.
local function run_file(session, name)
    local path = find(name)
    if not path or program.status_of(run_path, session, path) == program.DONE then return end
    read_only.switch(session, "on")
    program.note("to be safe, this session is read-only; " .. way_out(session.o.read_only))
end

--- A profile's file may protect live data, so it runs even if the common one fails, and however the node was named.
---@param session ConsoleSession
return function(session)
    local status = json.decode(session.connection:ask("USHER.PROMPT", PROFILE_MS).text or "{}")
    local chosen, of_node = session.o.profile_name, status and status.profile
    session.is_starting, session.helpers = true, {}
    run_file(session, "consolerc")
    if chosen then run_file(session, "consolerc-" .. chosen) end
    if of_node and of_node ~= chosen then run_file(session, "consolerc-" .. of_node) end
    session.is_starting = false
end
