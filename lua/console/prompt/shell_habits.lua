--- Handles the shell's syntax in a typed command, where it would otherwise become an argument unnoticed. Piped lines
--- keep it as arguments, because released files may rely on that.
local line_help = require "console.prompt.line_help"
local local_lines = require "console.prompt.local_lines"
local words = require "console.words"

local M = {}

--- Returns the words, as they were typed, of a line that the client runs. Returns nil for any other line.
local function client_words(line)
    if line:find "^%s*[%w_]+%s*[=({]" or line_help.command_of(line) and not local_lines.subcommand(line) then return end
    if not (words.find(line) or local_lines.subcommand(line)) then return end
    local _, closed, typed = local_lines.split(line)
    return closed and typed or nil
end

--- Moves a final `> FILE` to the start of a line that the client runs, such as `run` or `apply`.
---@param line string
---@return string
function M.with_redirection_first(line)
    local typed = line:find "%s>" and client_words(line)
    if not typed or #typed < 3 or not typed[#typed - 1]:find "^>>?$" then return line end
    return ("%s %s %s"):format(typed[#typed - 1], typed[#typed], table.concat(typed, " ", 1, #typed - 2))
end

--- Returns the problem of a command that uses syntax which the console does not have, or nil.
---@param line string
---@return Problem?
function M.mistake(line)
    local typed = line:find "%s[|\\]" and client_words(line)
    if line:find "%s\\%s*$" and (typed or line_help.command_of(line)) then
        return { code = "BADARG", message = "`\\` does not continue a command in the console",
            hint = "put the command on one line" }
    end
    if not (typed and require("base.collections").contains(typed, "|")) then return nil end
    return { code = "BADARG", message = "the console has no pipes",
        hint = "run this in the shell, use `> FILE`, or put `|` in quotes to pass it as text" }
end

return M
