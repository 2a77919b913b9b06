--- Refuses a piped command about which typed_session.lua would ask a person.
local dialogue = require "console.dialogue"
local line_help = require "console.prompt.line_help"
local local_lines = require "console.prompt.local_lines"
local program = require "console.program"

local M = {}

local function refuse(question)
    program.fail("CONFLICT", "nothing was done, because a terminal would ask: " .. question:gsub("%s*%[y/N%]%s*$", ""),
        "add --yes to the line")
end

--- Raises a Problem if the line needs an answer. Otherwise returns it without the console's option --yes.
---@param session ConsoleSession
---@param line string
---@return string
function M.refuse(session, line)
    if not session:knows_commands() then
        session.connection:open_session()
        line_help.define(require("base.host").json.decode(session.connection:definitions()))
    end
    if not line_help.command_of(line) or local_lines.subcommand(line) then return line end
    local question, without_yes = line_help.confirm(line)
    if question and line_help.before(line) ~= "none" then refuse(question) end
    if session.scratch or session.is_read_only then return without_yes end
    dialogue.run(session.printer, session.connection, (line_help.words(line)), refuse)
    return without_yes
end

return M
