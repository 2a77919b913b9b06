--- Tells a script's client how many writes the script has made (the frame `writes` in docs/reference/resp.md). A frame
--- also precedes each write, so that the client knows of it even if this node dies.
local Run = require "node.scripts.runs.run"
local pipeline = require "node.scripts.pipeline"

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

---@type WriteCount
local count
local later

local function report() later.emit("writes", json.encode(count)) end

local function add(name, outcome)
    if outcome.code == "UNKNOWN" then return end
    count.open = count.open - 1
    if outcome.code and not Run.is_stop(outcome.message) then
        count.rejected = (count.rejected or 0) + 1
        count.rejection = count.rejection or ("`%s`: %s %s"):format(name, outcome.code, Run.as_utf8(outcome.message))
    end
    local fields = type(outcome.response) == "table" and outcome.response or {}
    if outcome.code or rawget(fields, "dry_run") then return end
    local order = rawget(fields, "order")
    count.made, count.last, count.order = count.made + 1, name, type(order) == "string" and order or nil
end

---@param commands ScriptCommands
local function send(commands)
    if commands.kind ~= "write" then
        if commands.kind and commands.kind ~= "read" and commands.in_dry_run ~= "run" then
            count.node_command = commands[1][1]
            report()
        end
        return later.send(commands)
    end
    count.open = count.open + #commands
    report()
    local outcomes = later.send(commands)
    for i = 1, #outcomes do add(commands[i][1], outcomes[i]) end
    report()
    return outcomes
end

function M.reach_limit()
    if not count then return end
    count.at_limit = true
    report()
end

--- Starts to count for a script. The scripts of one console share this module.
---@param host table
function M.start(host)
    count, later = { made = 0, open = 0 }, pipeline.use(host, "count", { send = send })
    report()
end

return M
