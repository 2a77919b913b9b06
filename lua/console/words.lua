--- Finds the console's own words. words/prompt.lua declares those that it has everywhere, and words/scratch.lua those
--- of a scratch copy. prompt/own_lines.lua runs them.
local command_line = require "base.command_line"
local forms = require "console.forms"
local join = require("base.collections").join
local usage = require "console.help.usage"

local M = {}

--- A user's command or variable of the same name wins over a word, and the prefix `usher:` always means the word.
---@class ConsoleWord: Form
---@field name string
--- A result of false means that it has failed. `link` is the scratch copy, if the console is in one.
---@field run? fun(session: ConsoleSession, o: Invocation, link: ScratchLink): boolean?
---@field begin? fun(session: ConsoleSession) Runs before the line is parsed.
---@field is_raw? boolean `o.args` has all its words, unparsed.
---@field patterns? string[] For a released word that wins over a variable: exactly what may follow its name.
---@field is_reserved? boolean With `patterns`: it also wins over a command, and the node has its help.
---@field is_guard? boolean It keeps later lines from changing live data, so nothing takes its name in silence.
---@field more_help? fun(): string

--- Returns the words of a place, in the order of the help.
---@param place "prompt"|"scratch"
---@return ConsoleWord[]
function M.of(place) return (require("console.words." .. place)) end

---@param is_in_scratch any
---@return ConsoleWord[]
function M.all(is_in_scratch) return join(is_in_scratch and M.of "scratch" or {}, M.of "prompt") end

--- Tells whether the rest of a line makes Lua of the name before it, as in `save = 1`.
---@param rest string
function M.continues_lua(rest) return rest:find "^%S" or rest:find "^%s*[=({[:,]" or rest:find "^%s*%.[%a_]" end

--- Returns the word whose name starts a line, and the rest of the line.
---@param line string
---@param is_in_scratch any
---@return ConsoleWord?, string
function M.named(line, is_in_scratch)
    local at = line:match "^%s*usher:()" or line:match "^%s*()"
    for _, word in ipairs(M.all(is_in_scratch)) do
        local after = line:match("^" .. word.name:gsub("%-", "%%-"):gsub(" ", "%%s+") .. "()%f[%s\0]", at)
        if after and not (word.is_reserved and line:find "^%s*usher:") then return word, line:sub(after) end
    end
    return nil, ""
end

--- Like `named`, unless the line is Lua. The third result tells whether the line asks for help.
---@param line string
---@param is_in_scratch any
---@return ConsoleWord?, string, boolean?
function M.find(line, is_in_scratch)
    local word, rest = M.named(line, is_in_scratch)
    if not word then return nil, "" end
    if not word.is_reserved and (rest:find "^%s+%-%-help%s*$" or rest:find "^%s+%?%s*$") then return word, "", true end
    for _, pattern in ipairs(word.patterns or {}) do
        if rest:find(pattern) then return word, rest end
    end
    return not (word.patterns or M.continues_lua(rest)) and word or nil, rest
end

--- Returns the help of a word, or nil if there is no such word.
---@param name string
---@param is_in_scratch any
---@return string?
function M.help(name, is_in_scratch)
    local word, rest = M.named(name, is_in_scratch)
    if not word or rest ~= "" then return nil end
    return usage.help(word, false) .. (word.more_help and word.more_help() or "")
end

--- Returns the argument that can follow a line, or nil if the line starts with no word.
---@param line string
---@param is_in_scratch any
---@return string?
function M.hint(line, is_in_scratch)
    local word, rest = M.named(line, is_in_scratch)
    if not word or M.continues_lua(rest) then return nil end
    local matched = forms.match(word, (command_line.split(rest)))
    if matched.open then return usage.label(matched.open):match " (.*)" end
    if not matched.next then return "" end
    return (matched.next.required and "%s" or "[%s]"):format(usage.label(matched.next))
end

return M
