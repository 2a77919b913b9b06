--- Handles the shell's syntax in a typed command, where it would otherwise become an argument unnoticed. Piped lines
--- keep it as arguments, because released files may rely on that.
local line_help = require "console.prompt.line_help"
local local_lines = require "console.prompt.local_lines"
local words = require "console.words"

local M = {}

--- Returns the words of a command as they were typed, and whether the cluster runs it. Returns nil for Lua.
local function typed_words(line)
    if line:find "^%s*[%w_]+%s*[=({]" then return nil end
    if line_help.command_of(line) and not local_lines.subcommand(line) then
        local typed = { line:match "%S+" }
        for i, word in ipairs(line_help.arguments_of(line)) do typed[i + 1] = word.source end
        return typed, true
    end
    if not (words.find(line) or local_lines.subcommand(line)) then return nil end
    local _, closed, typed = local_lines.split(line)
    return closed and typed or nil, false
end

local function ends_with_redirection(typed)
    return #typed >= 3 and typed[#typed - 1]:find "^>>?$" and not typed[#typed]:find "^%-%-"
end

--- Moves a command's final `> FILE` to the start of the line, where it cannot be an argument.
---@param line string
---@return string
function M.with_redirection_first(line)
    local typed = line:find "%s>" and typed_words(line)
    if not typed or not ends_with_redirection(typed) then return line end
    return ("%s %s %s"):format(typed[#typed - 1], typed[#typed], table.concat(typed, " ", 1, #typed - 2))
end

local function has_stray_arrow(typed)
    for i = 2, ends_with_redirection(typed) and #typed - 2 or #typed do
        if typed[i]:find "^>" then return true end
    end
    return false
end

--- Returns the problem of a command that uses syntax which the console does not have, or nil.
---@param line string
---@return Problem?
function M.mistake(line)
    if not line:find "%s[|>\\]" then return nil end
    local typed, is_for_cluster = typed_words(line)
    if line:find "%s\\%s*$" and (typed or line_help.command_of(line)) then
        return { code = "BADARG", message = "`\\` does not continue a command in the console",
            hint = "put the command on one line" }
    end
    if typed and require("base.collections").contains(typed, "|") then
        return { code = "BADARG", message = "the console has no pipes",
            hint = "run this in the shell, use `> FILE`, or put `|` in quotes to pass it as text" }
    end
    -- The client's own commands may be followed by Lua or SQL, where `>` compares.
    if not (is_for_cluster and has_stray_arrow(typed)) then return nil end
    return { code = "BADARG", message = "`> FILE` must be the last two words of a command",
        hint = "to pass `>` as text, put its argument in quotes" }
end

return M
