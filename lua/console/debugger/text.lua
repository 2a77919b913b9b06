--- Formats requests, outcomes and errors for the debugger.
local M = {}

local WORD_CHARACTERS_MAX = 80

--- Raises an error that the debugger reports to the user without a traceback.
---@param code string An error code such as "NOTFOUND".
---@param message string
---@param hint? string
---@return any nothing It never returns, so that `value or text.fail(...)` has the type of the value.
function M.fail(code, message, hint) error({ code = code, message = message, hint = hint }, 0) end

--- Formats an error as "CODE message; hint". An error value that is not a table gets the code INTERNAL.
---@return string
function M.error(problem)
    if type(problem) ~= "table" then return "INTERNAL " .. tostring(problem) end
    return ("%s %s%s"):format(problem.code, problem.message, (problem.hint or "") ~= "" and "; " .. problem.hint or "")
end

M.printable = require("base.safe_text").lines

--- Formats arguments as a command line. A long or binary argument is replaced by its size.
---@param words string[]
---@return string
function M.command(words)
    local parts = {}
    for i, word in ipairs(words) do
        if (utf8.len(word) or math.huge) > WORD_CHARACTERS_MAX then
            word = ("<%d bytes>"):format(#word)
        else
            word = require "base.shell_word"(word:gsub("%s", " "), true)
        end
        parts[i] = M.printable(word)
    end
    return table.concat(parts, " ")
end

--- Formats milliseconds since 1970 as a time in UTC.
---@param ms integer
---@return string
function M.time(ms) return tostring(os.date("!%Y-%m-%dT%H:%M:%SZ", ms // 1000)) end

--- Splits a text into lines.
---@param text string
---@return string[]
function M.lines(text)
    local lines = {}
    for line in (text:gsub("\r?\n$", "") .. "\n"):gmatch "(.-)\r?\n" do lines[#lines + 1] = line end
    return lines
end

return M
