--- Computes the indentation of a line of unfinished Lua.
local lua_source = require "base.lua_source"
local set_of = require("base.collections").set_of

local M = { STEP = "    " }

M.OPENERS, M.CLOSERS = set_of "function do if repeat ( { [", set_of "end until ) } ]"

--- Tells whether a line that starts with this token lines up with the start of its block.
---@param token string
---@return boolean
function M.steps_back(token) return M.CLOSERS[token] or token == "else" or token == "elseif" end

--- A line is one step deeper than the line that opened its block, however many blocks that line opened.
---@param above string The earlier lines, each with its newline.
---@param line string
---@return string? # Nil inside a long string or comment, whose spaces are the user's text.
function M.of(above, line)
    local open, indent, previous = {}, "", 1
    local source = "\n" .. above .. ";"
    for from, to in lua_source.tokens(source) do
        if to == #source and from < to then return nil end
        local token = source:sub(from, to)
        indent, previous = source:sub(previous, from - 1):match "\n([ \t]*)$" or indent, to + 1
        if M.OPENERS[token] then open[#open + 1] = indent end
        if M.CLOSERS[token] then indent = table.remove(open) or indent end
    end
    if not open[1] then return "" end
    local first = line:match "^%s*([%w_]+)" or line:match "%S" or ""
    return open[#open] .. (M.steps_back(first) and "" or M.STEP)
end

return M
