--- Checks scripts in the client, for `run`, `script check` and `config check`.
local json = require("base.host").json
local known_commands = require "checker.scripts.known_commands"
local mistakes = require "checker.scripts.mistakes"
local native = require "console.native"
local program = require "console.program"
local with_libraries = require "checker.scripts.with_libraries"

local M = {}

---@param connection? Connection
---@return CommandSource
local function commands_of(connection)
    if not connection then return { all = require "console.command_definitions", is_complete = false } end
    local is_answering, copy = true, (connection --[[@as ScratchLink]]).copy -- A scratch copy has its own policy.
    local function ask(...)
        local response = is_answering and program.try(connection.call, connection, { ... })
        return response and json.decode(response) or nil
    end
    local function named(name)
        if copy and copy:definition(name) then return { copy:definition(name) } end
        local definitions = ask("usher:commands", "--", name)
        is_answering = definitions ~= nil
        return definitions
    end
    local function wrappers()
        if not copy then return ask("usher:wrappers", "--local") end
        local is_done, response = copy:run { "wrappers" }
        return is_done and json.decode(response) or nil
    end
    return { is_complete = not copy, named = named, wrappers = wrappers,
        all = function() return ask "usher:commands" end }
end

---@param scripts ScriptFile[]
---@param kind? "client"|"node"
---@param connection? Connection Without it, only the built-in commands are known.
---@return ScriptFinding[], fun(): boolean may_write
function M.findings(scripts, kind, connection)
    local sources = {}
    for i, script in ipairs(scripts) do
        sources[i] = with_libraries { name = script.name, text = script.text, kind = kind,
            modules = native.files(script.modules) }
    end
    return mistakes(sources, known_commands(commands_of(connection)))
end

--- Prints the findings, and raises a Problem if one of them is an error.
---@param findings ScriptFinding[]
---@param outcome string What an error means for the user.
---@param warn? fun(line: string) By default, warnings go to standard error.
function M.report(findings, outcome, warn)
    local errors = 0
    warn = warn or program.note
    for _, finding in ipairs(findings) do
        if finding.is_error then
            errors = errors + 1
            program.note("error: " .. finding.text)
        else
            warn("warning: " .. finding.text)
        end
    end
    if errors == 0 then return end
    error({ code = "BADARG", status = program.FAILED,
        message = ("%s, because the check found %s"):format(outcome, program.counted(errors, "error")) }, 0)
end

--- For each script that has passed, the function that tells whether it may write.
local passed = setmetatable({}, { __mode = "k" })

--- Raises a Problem if a client script must not run. After its dry run, a script is not checked again.
---@param connection Connection
---@param script ScriptFile
---@return fun(): boolean may_write Tells whether the script is seen to call a command that writes.
function M.before_run(connection, script)
    if passed[script] then return passed[script] end
    local findings, may_write = M.findings({ script }, "client", connection)
    M.report(findings, script.name .. " was not run")
    passed[script] = may_write
    return may_write
end

return M
