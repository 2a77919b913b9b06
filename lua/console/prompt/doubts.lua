--- Keeps a line from writing something that the user did not mean: with an unexpected nil, or with a variable that
--- a failed line has not replaced (docs/program/console.md#after-a-mistake).
local bytecode = require "checker.bytecode"
local dropped_results = require "console.prompt.dropped_results"
local gate = require "console.gate"
local json = require("base.host").json
local line_help = require "console.prompt.line_help"
local program = require "console.program"
local variables = require "console.prompt.doubtful_variables"

local M = {}

local STALE = "a line has failed, so `_` is still the result of an earlier one"

---@param f Prototype
---@param op "GETTABUP"|"SETTABUP"
local function touches_result(f, op)
    for _, instruction in ipairs(f.code) do
        local name = instruction.op == op and f.constants[(op == "GETTABUP" and instruction.c or instruction.b) + 1]
        if name and name.value:find "^_[123]?$" then return true end
    end
    for _, inner in ipairs(f.functions) do
        if touches_result(inner, op) then return true end
    end
    return false
end

--- Tells whether a statement reads the global `_`, and whether it sets it. In `for _, order in`, the name is a local.
local function uses_result(session, statement)
    if not statement:find "%f[%w_]_%d?%f[^%w_]" then return false, false end
    local text = select(2, line_help.redirection(statement)) or statement
    local code = line_help.values_query(text, session.typed) or text:gsub("^%s*=", "")
    local main = bytecode.compile("return " .. code) or bytecode.compile(code)
    if not main then return text:find "%s%$_" ~= nil, false end -- A misspelled command.
    return touches_result(main, "GETTABUP"), touches_result(main, "SETTABUP")
end
M.uses_result = uses_result

local function nil_text(running)
    local names = running.undefined
    if not names[1] then return running.widened end
    return ("`%s` %s not defined"):format(table.concat(names, "`, `"), names[2] and "are" or "is")
end

--- What is known about the statement that the console is running.
---@class RunningStatement
---@field text string As it was typed.
---@field saved? string That text with its amounts in minor units, as a script needs them.
---@field undefined string[] The undefined names that it has read, and that the user has not been asked about.
---@field widened? string Describes a selector that was nil, unless the user has been asked about it.
---@field rejections? string[] The warnings about its rejected writes.
---@field dropped? Problem The first rejection whose result it drops, if there is no terminal.
---@field answers? string[] The options that its questions have added, if it has passed the gate.
---@field has_returned? boolean Whether it has ended at a `return` inside a statement.
---@field has_result? boolean
---@field refusal? Problem Why the console has not confirmed its write.

--- Returns the rejection that is in a variable which no statement has read, not even the running one.
---@return Problem?
local function unread_rejection(session)
    local unread = session.unread_rejection
    if unread and dropped_results.reads(session.running.text, unread.global) then session.unread_rejection = nil end
    return session.unread_rejection and unread.problem
end

--- Notes a rejected write that nobody would notice, because there is no terminal and the code does not look at it.
local function note_rejection(session, text, command)
    if session.typed or session.scratch then return end
    local is_unread, global = dropped_results.find(session.running.text, command)
    if not is_unread then return end
    local problem = { code = "CONFLICT", message = text .. ", and the code does not look at that",
        hint = "test the result, or write `local _ =` before the call if it does not matter" }
    if global then
        session.unread_rejection = { global = global, problem = problem }
    else
        session.running.dropped = session.running.dropped or problem
    end
end

--- Raises an unread rejection before a line that may write, unless it is Lua, whose writes the node announces.
---@param session ConsoleSession
---@param line string
function M.check_unread(session, line)
    local code = line:gsub("^%s*=", "")
    local chunk, mistake = load(code, "", "t")
    local is_lua = chunk or load("return " .. code, "", "t") or tostring(mistake):find "<eof>$"
    if is_lua and not line_help.command_of(line) then return end
    local problem = unread_rejection(session)
    if problem then program.fail(problem.code, problem.message, problem.hint) end
end

--- Raises a Problem if a write of the running statement is doubtful, unless a person confirms it.
---@param session ConsoleSession
---@param command string
function M.check_write(session, command)
    if session.scratch then return end -- A copy has `undo`, and a `_` of its own.
    local running, doubts = session.running, {}
    local unread = running.dropped or unread_rejection(session)
    if unread then program.fail(unread.code, unread.message, unread.hint) end
    local is_stale = session.has_stale_result and uses_result(session, running.text)
    local inherited = variables.find(session)
    doubts[1] = is_stale and STALE or nil
    doubts[#doubts + 1] = inherited and inherited.text
    doubts[#doubts + 1] = nil_text(running)
    if doubts[1] and not session.typed then
        program.fail("CONFLICT", ("%s; `%s` was not sent"):format(table.concat(doubts, ", and "), command),
            "define what the line uses; an argument in quotes is text")
    end
    if not doubts[1] or not session.editor then return end
    program.note("warning: " .. table.concat(doubts, ", and "))
    if not gate.confirm(session.connection, ("Send `%s` anyway?"):format(command)) then
        program.fail("DENIED", ("canceled; `%s` was not sent"):format(command))
    end
    running.undefined, running.widened = {}, nil
    if inherited then variables.dismiss(session, inherited) end
    if is_stale then session.has_stale_result = false end
end

--- Answers the node's frame `confirm`.
---@param session ConsoleSession
---@param text string
function M.answer(session, text)
    local asked, running = json.decode(text), session.running
    -- A node of 0.9.0 reports these two, because they are no errors there.
    running.undefined = program.join(running.undefined, asked.undefined)
    running.widened = running.widened or asked.widened
    if asked.rejected then
        running.rejections = running.rejections or {}
        local rejection = ("`%s` was rejected: %s"):format(asked.command, asked.rejected)
        table.insert(running.rejections, "warning: " .. rejection)
        note_rejection(session, rejection, asked.command)
    end
    if asked.writes then running.refusal = select(2, program.try(M.check_write, session, asked.command)) end
    session.connection:answer(json.encode { confirmed = not running.refusal })
end

--- Notes how the running statement has ended.
---@param session ConsoleSession
---@param succeeded boolean
function M.finish(session, succeeded)
    local running = session.running
    local slip = session.typed and nil_text(running)
    if succeeded and slip then program.note("warning: " .. slip) end
    for _, warning in ipairs(succeeded and running.rejections or {}) do program.note(warning) end
    if session.scratch then return end
    unread_rejection(session)
    if succeeded then
        local copies_stale = session.has_stale_result and not running.has_result and uses_result(session, running.text)
        variables.succeeded(session, slip and { text = "this uses the result of a line in which " .. slip }
            or copies_stale and { text = "this uses a copy of the `_` that a failed line has left" } or nil)
    else
        variables.failed(session)
    end
    if succeeded and not session.has_stale_result then return end
    local reads, sets = uses_result(session, running.text)
    if reads then return end -- What follows from `_` is as doubtful, or as sound, as `_` was.
    local is_replaced = sets or running.has_result and not running.text:find "%f[%w_.]show%s*[({]"
    session.has_stale_result = not (succeeded and is_replaced)
end

return M
