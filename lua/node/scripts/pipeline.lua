--- Passes what a script does through the stages that are in use in its VM. Only this module replaces the functions of
--- the host that act on the cluster or on the outside.
local M = {}

--- From the script to the node.
local STAGES = {
    "read_only", -- node/prompt/read_only.lua
    "confirmation", -- node/prompt/write_guard.lua
    "run", -- runs/calls.lua
    "count", -- write_count.lua
    "dry_run", -- dry_run.lua
}
local HOST_FUNCTIONS = { "ask", "http", "mail", "append", "emit", "exit" }

--- One command, or the writes of a batch. Each is a list of words.
---@class ScriptCommands
---@field [integer] string[]
---@field kind? "read"|"write"|"built-in"|"custom" The last two are node commands.
---@field in_dry_run? string As a built-in node command declares it.
---@field batch? fun(writes: string[][]): CommandOutcome[] Sends a batch to the node.

---@class CommandOutcome
---@field response? any
---@field message? string
---@field code? string Only a rejection has it.
---@field hint? string

--- A stage has some of these functions, and passes on to the same function of the later stages.
---@class PipelineStage
---@field send? fun(commands: ScriptCommands): CommandOutcome[]
---@field [string] function Those of HOST_FUNCTIONS.

local stages = {}
local node ---@type table<string, function> The host's own functions. The first use of a stage sets this and `first`.
local first ---@type table<string, function> All stages as one.

--- Runs a command past all stages, with the results of `host.call`. It is set once a stage is in use.
---@type function
M.call_node = nil

--- Takes the results of `host.call`.
---@return CommandOutcome
function M.outcome_of(response, message, code, hint)
    if not code then return { response = response } end
    return { response = response, message = message, code = code, hint = hint }
end

local function send_to_node(commands)
    if commands.batch then return commands.batch(commands) end
    return { M.outcome_of(M.call_node(table.unpack(commands[1]))) }
end

local function open(host)
    node, M.call_node = { send = send_to_node }, host.call
    for _, name in ipairs(HOST_FUNCTIONS) do node[name] = host[name] end
    function host.call(name, ...)
        local kind, in_dry_run = host.command_kind(name)
        local outcome = first.send({ { name, ... }, kind = kind, in_dry_run = in_dry_run })[1]
        if not outcome.code then return outcome.response end
        if not outcome.hint then return nil, outcome.message, outcome.code end -- `print` would show a fourth nil.
        return nil, outcome.message, outcome.code, outcome.hint
    end
end

--- Puts a stage in its place, and returns the later stages as one. That result stays valid when others are added.
---@param host table
---@param name string One of STAGES.
---@param stage PipelineStage
---@return table<string, function>
function M.use(host, name, stage)
    if not node then open(host) end
    stages[name], first = { own = stage, later = {} }, node
    for i = #STAGES, 1, -1 do
        local used = stages[STAGES[i]]
        if used then
            local joined = {}
            for key, f in pairs(first) do used.later[key], joined[key] = f, used.own[key] or f end
            first = joined
        end
    end
    for _, key in ipairs(HOST_FUNCTIONS) do host[key] = first[key] end
    return stages[name].later
end

--- Returns an outcome for each command, in order.
---@param commands ScriptCommands
---@return CommandOutcome[]
function M.send(commands) return first.send(commands) end

return M
