--- Reads all pages of a list for a console line that sorts or filters it, or that writes it to a file.
local line_amounts = require "console.prompt.line_amounts"
local line_help = require "console.prompt.line_help"
local list_query = require "console.lists.query"
local paging = require "console.lists.paging"
local program = require "console.program"
local request_words = require "base.request_words"

local M = {}

local RESULT_BYTES_MAX = 4 * 1024 * 1024 -- A session's memory is limited.

--- Gives `_` the rows as they are shown, so that `$_[1].order` is the first on the screen.
local function set_result(session, json)
    local fits = #json <= RESULT_BYTES_MAX
    local function send(text)
        return session.connection:run_line("--usher:result " .. text, {}) == program.DONE
    end
    if fits and send(json) then return end
    send "null"
    program.note "`_` is nil, because this list is too long for it"
end

local function show(session, statement, query, first, columns)
    local lookup = line_amounts.lookup_of(session)
    local request = { words = line_help.words(statement), first = first,
        fetch = function(words) return lookup:call(words) end,
        definition = function() return line_help.command_of(statement) end }
    if not query then
        session.printer:print(paging.whole(request), columns)
        return program.DONE
    end
    local json, note = require "console.lists.selection"(query, request, session.connection)
    set_result(session, json)
    session.printer:print(json, columns)
    if note then program.note(note) end
    return program.DONE
end

--- It stands in for the connection.
---@alias LineRunner { run_line: fun(self: any, line: string, hooks: ConnectionHooks): integer, Problem? }

--- Returns what runs a command, or nil if its first page will do.
---@param session ConsoleSession
---@param definition table The command, as `commands` lists it.
---@param query? ListQuery
---@return LineRunner?
function M.runner(session, definition, query)
    local may_have_pages = list_query.is_list(definition) or not request_words.may_write(definition, {})
    if not (query or session.output and may_have_pages) then return nil end
    return { run_line = function(_, statement, hooks)
        local holding, first, columns = setmetatable({}, { __index = hooks }), nil, nil
        function holding.on_frame(kind, text, names)
            if kind ~= "value" then return hooks.on_frame(kind, text, names) end
            if first then hooks.on_frame(kind, first, columns) end -- Only the last value is the response.
            first, columns = text, names
        end
        local status, problem = session.connection:run_line(statement, holding)
        if status ~= program.DONE or not first then return status, problem end
        session.running.has_result = true
        status, problem = program.try(show, session, statement, query, first, columns)
        return status or program.FAILED, problem
    end }
end

return M
