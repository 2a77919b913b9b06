--- Expands `~/` in the paths of a console line, because no shell has seen them.
local command_line = require "base.command_line"

local M = {}

--- Expands a path, or the one in `@FILE`.
---@param word string
---@return string
function M.expand(word)
    local home, mark, rest = os.getenv "HOME" or "", word:match "^(@?)~(/.*)$"
    return rest and home ~= "" and mark .. home .. rest or word
end

--- Splits a line whose words may be paths or text. As in a shell, a word that starts with a quote is not expanded.
---@param line string
---@return string[] words, boolean closed
function M.split(line)
    local words, closed, starts = command_line.split(line)
    for i, word in ipairs(words) do
        if line:find("^[@~]", starts[i]) then words[i] = M.expand(word) end
    end
    return words, closed
end

return M
