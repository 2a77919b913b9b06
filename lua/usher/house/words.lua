--- Splits the command lines of tests into arguments. Also fails tests, with the calling line of the spec file as the
--- error's location.
local command_line = require "base.command_line"

local M = {}

--- Splits a line at whitespace. Quoted text is one argument, and so is JSON that starts with { or [.
---@param line string
---@return string[]
function M.split(line)
    local words, closed = command_line.split(line, true)
    if not closed then error("a quote or bracket is not closed: " .. line, 0) end
    return words
end

--- Tells whether a stack frame is in C, the house or usher.test, and not in a user's code.
---@param frame debuginfo
function M.is_helper(frame)
    return frame.what == "C" or frame.source:find "usher/house/" or frame.source:find "usher/test"
end

--- Finds the first stack frame outside the test helpers. Returns two values: the stack level to pass to error(), and
--- the path of the frame's source file.
---@return integer level, string|nil path
function M.caller()
    local level = 2
    while true do
        local info = debug.getinfo(level, "S")
        if not info then return 1, nil end
        -- Subtract 1 from the stack level, because this function's frame is gone by the time the caller uses the level.
        if not M.is_helper(info) then return level - 1, info.source:match("^@(.+)$") end
        level = level + 1
    end
end

--- Fails the current test, and reports the line in the spec as the location.
---@param message string
function M.fail(message)
    local level = M.caller()
    local luassert = package.loaded["luassert"]
    -- If luassert is loaded, raise the error through it, so that the test runner reports a failed assertion.
    if luassert then
        luassert(false, message, luassert:level(level))
    end
    error(message, level)
end

return M
