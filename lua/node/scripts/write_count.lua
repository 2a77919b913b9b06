--- Tells a script's client how many writes the script has made (the frame `writes` in docs/reference/resp.md). A frame
--- also precedes each write, so that the client knows of it even if this node dies.
local Run = require "node.scripts.runs.run"

local M = {}

---@class WriteCount
---@field made integer
---@field open integer The writes that were sent, and whose outcome is not known.
---@field rejected? integer
---@field rejection? string The first rejected write, and its error.
---@field last? string The command of the last write.
---@field order? string Its order.
---@field node_command? string The last node command that may have written.
---@field at_limit? boolean Whether the run has stopped at a limit on its writes or money, or at what was approved.

---@type WriteCount?
local count
local emit

function M.report()
    if count then emit("writes", json.encode(count)) end
end

--- Announces writes that are about to be sent.
---@param writes integer
function M.sending(writes)
    if not count then return end
    count.open = count.open + writes
    M.report()
end

--- Counts the outcome of an announced write.
---@param name string
---@param response any
---@param code? string
---@param message? string
function M.finished(name, response, code, message)
    if not count or code == "UNKNOWN" then return end
    count.open = count.open - 1
    if code and not Run.is_stop(message) then
        count.rejected = (count.rejected or 0) + 1
        count.rejection = count.rejection or ("`%s`: %s %s"):format(name, code, Run.as_utf8(message))
    end
    local fields = type(response) == "table" and response or {}
    if code or rawget(fields, "dry_run") then return end
    local order = rawget(fields, "order")
    count.made, count.last, count.order = count.made + 1, name, type(order) == "string" and order or nil
end

function M.reach_limit()
    if count then count.at_limit = true end
    M.report()
end

local function reported(name, ...)
    local response, message, code = ...
    M.finished(name, response, response == nil and code or nil, message)
    M.report()
    return ...
end

local function count_calls(context)
    local call = context.host.call
    function context.host.call(name, ...)
        local kind, in_dry_run = context.command_kind(name)
        if kind == "write" then
            M.sending(1)
            return reported(name, call(name, ...))
        elseif count and kind and kind ~= "read" and in_dry_run ~= "run" then
            count.node_command = name
            M.report()
        end
        return call(name, ...)
    end
end

--- Starts to count for a script. The scripts of one console share this module.
---@param context ClientScriptContext
function M.start(context)
    if not emit then count_calls(context) end
    count, emit = { made = 0, open = 0 }, context.host.emit
    M.report()
end

return M
