--- Analyzes console input: finds the `@FILE` arguments of a line, and a `local` that no later line can use.
--- It has no side effects.
local command_line = require "base.command_line"

local M = {}

--- Returns a warning if the line only declares a `local`, which no later line can use. Otherwise returns nil.
---@param line string
function M.forgotten(line)
    local name, value = line:match "^%s*local%s+([%a_][%w_]*)%s*=(.+)$"
    -- Warn only if no other statement follows on the line. To check this, test whether "return VALUE" compiles.
    if name and load("return " .. value, "=line", "t") then
        return ("`%s` is local to that line; omit `local` to keep it"):format(name)
    end
end

--- Returns the first word of a command line that ends with a semicolon which is neither quoted nor escaped.
---@param line string
---@return string?
function M.with_semicolon(line)
    for _, from in ipairs((select(3, command_line.split(line)))) do
        local word, after, closed = command_line.word_at(line, from)
        local source = line:sub(from, after - 1)
        if closed and source:find ";$" and not source:find "\\;$" then return word end
    end
    return nil
end

-- The argument types that are IDs. An argument `@x` normally stands for the contents of the file x. But an ID may start
-- with @, so for these types the console sends the text `@x` itself if there is no such file.
local IDS = { customer = true, event = true, order = true, seat = true, node = true, chart = true, category = true }

--- A word that names a file, such as `@hall.csv`.
---@class FileWord
---@field text string The word with its @.
---@field from integer The position of its first byte.
---@field after integer The position after its last byte.
---@field may_be_id? boolean Whether the command expects an ID there.

---@param line string
---@param argument_at fun(i: integer): table? returns the definition of the argument for word i
---@return FileWord[]
function M.files(line, argument_at)
    local found = {}
    local words, _, starts = command_line.split(line)
    for i = 2, #words do
        if line:sub(starts[i], starts[i]) == "@" then
            local text, after, closed = command_line.word_at(line, starts[i])
            if closed and #text > 1 then
                local definition = argument_at(i)
                found[#found + 1] = { text = text, from = starts[i], after = after,
                    may_be_id = definition and IDS[definition.type] }
            end
        end
    end
    return found
end

return M
