--- The client's part of a read-only session. The node refuses the writes of lines (node/prompt/read_only.lua), and this
--- file refuses what would bypass the session.
local forms = require "console.forms"
local program = require "console.program"
local subcommands = require "console.subcommands"
local way_out = require "base.read_only_advice"

local M = {}

--- Tells the open session its mode, unless it has it. Raises a Problem if that fails.
---@param session ConsoleSession
function M.tell_node(session)
    local number = session.connection:sessions()
    local wanted = session.is_read_only and number or nil
    if session.scratch or session.read_only_session == wanted then return end
    if not wanted and session.read_only_session ~= number then return end
    local switch = wanted and "on" or "off"
    if session.o.read_only then switch = "fixed" end
    session.is_telling = true
    local answer, problem = program.try(session.query, session, "--usher:read-only " .. switch)
    session.is_telling = false
    if not answer then error(problem) end
    session.read_only_session = wanted and session.connection:sessions()
end

--- Implements the line `read-only [on|off]`.
---@param session ConsoleSession
---@param switch string
function M.switch(session, switch)
    if switch == "off" and session.o.read_only then
        program.fail("NOPERM", "this console was started with --read-only", way_out(true))
    end
    session.is_read_only = switch ~= "off"
    if session.editor then session.editor.is_read_only = session.is_read_only end
end

--- Raises a Problem if the session is read-only, and a script or a subcommand may change the cluster.
---@param session ConsoleSession
---@param words string[]
function M.check_program(session, words)
    if not session.is_read_only or session.scratch then return end
    local form, rest = subcommands.form_of(assert(subcommands.find(words[1])), program.from(words, 2))
    local line, options = forms.match(form, rest, forms.CLIENT_OPTIONS)
    if form.reads or options["--dry-run"] and line.options["--dry-run"] == "" then return end
    program.fail("NOPERM", ("this session is read-only, so `%s` was not run"):format(form.name),
        "run it in the shell, or " .. way_out(session.o.read_only))
end

return M
