--- Shows how far long work in the client has come, on one line of standard error, and ends the work after Ctrl-C. It
--- shows nothing in the first second, or if standard error is no terminal.
---
---     local progress <close> = progress_line.start("exporting orders", #orders)
---     for done, order in ipairs(orders) do write(order) progress:update(done) end
local native = require "console.native"
local program = require "console.program"

local M = {}

local QUIET_MS, INTERVAL_MS = 1000, 200

---@class ProgressLine Closing it erases the line.
---@field label string
---@field total? integer
---@field due_ms number
---@field is_shown? boolean
local Line = {}
Line.__index = Line

--- Starts the next part of the same work.
---@param label string
---@param total? integer
function Line:stage(label, total)
    self.label, self.total = label, total
    self:update()
end

local function text_of(line, done)
    if not done then return line.label end
    if not line.total or line.total < math.max(done, 1) then return ("%s: %d"):format(line.label, done) end
    return ("%s: %d of %d (%d%%)"):format(line.label, done, line.total, done * 100 // line.total)
end

--- Call it as often as you like. It raises CANCELED after a Ctrl-C that the program catches.
---@param done? integer
function Line:update(done)
    if native.was_interrupted() then program.fail("CANCELED", "interrupted") end
    if native.now_ms() < self.due_ms then return end
    self.due_ms, self.is_shown = native.now_ms() + INTERVAL_MS, true
    -- The last column stays free, so that the line does not wrap.
    local columns = native.terminal_size(io.stderr) - 1
    io.stderr:write(program.erase_line() .. require("console.output.text_width").short(text_of(self, done), columns))
end

--- Makes room for other output. A later `update` shows the line again.
function Line:erase()
    if self.is_shown then io.stderr:write(program.erase_line()) end
    self.is_shown = false
end
Line.__close = Line.erase

---@param label string Such as "exporting orders".
---@param total? integer
---@return ProgressLine
function M.start(label, total)
    local due_ms = native.is_terminal(io.stderr) and native.now_ms() + QUIET_MS or math.huge
    return setmetatable({ label = label, total = total, due_ms = due_ms }, Line)
end

return M
