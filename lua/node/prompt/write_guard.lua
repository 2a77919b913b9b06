--- Lets a console confirm the writes of a Lua statement (the frame `confirm` in docs/reference/resp.md).
local pipeline = require "node.scripts.pipeline"
local reject = require("base.errors").reject
local request_words = require "base.request_words"

local M = {}

local REJECTIONS_MAX = 10

---@type { is_confirmed?: boolean, rejections: integer, reported: table<string, true> }
local statement

--- The statement may drop the rejection of a write, so the console hears of it too.
---@param line ConsoleLine
local function report(line, command, outcome)
    if not outcome.code or statement.rejections >= REJECTIONS_MAX and statement.reported[command] then return end
    statement.rejections, statement.reported[command] = statement.rejections + 1, true
    statement.is_confirmed = nil -- The console decides again about the next write.
    local more = statement.rejections == REJECTIONS_MAX and " (further rejections are not shown)" or ""
    line.ask_client("confirm", json.encode { command = command, writes = false,
        rejected = ("%s %s%s"):format(outcome.code, utf8.len(outcome.message) and outcome.message or "", more) })
end

--- Returns whether the command is a write.
---@param line ConsoleLine
local function check(line, host, words)
    local definition = host.define(words[1])
    if not (definition and request_words.may_write(definition, words)) then return false end
    -- A refusal is final, because the statement may catch the error and go on.
    if statement.is_confirmed == nil then
        local answer = line.ask_client("confirm", json.encode { command = definition.name, writes = true })
        statement.is_confirmed = type(answer) == "table" and answer.confirmed == true
    end
    if not statement.is_confirmed then reject("DENIED", ("`%s` was not confirmed"):format(definition.name)) end
    return true
end

--- Starts to watch a statement that is about to run.
---@param line ConsoleLine
---@param host table
function M.start(line, host)
    if not statement then
        local later
        later = pipeline.use(host, "confirmation", { send = function(commands)
            -- The session's scripts share the host. Only they have batches.
            local is_write = line.needs_confirmation() and check(line, host, commands[1])
            local outcomes = later.send(commands)
            if is_write then report(line, commands[1][1], outcomes[1]) end
            return outcomes
        end })
    end
    statement = { rejections = 0, reported = {} }
end

return M
