--- Lets a console confirm the writes of a Lua statement (the frame `confirm` in docs/reference/resp.md).
local empty_lists = require "node.scripts.empty_lists"
local globals = require "node.scripts.globals"
local pipeline = require "node.scripts.pipeline"
local reject = require("base.errors").reject
local request_words = require "base.request_words"
local selectors = require "node.scripts.selectors"

local M = {}

local NAMES_MAX, REJECTIONS_MAX = 10, 10

--- `unreported` has the undefined names that the running statement has read since the last frame.
---@type { unreported: string[], seen: table<string, true>, is_confirmed?: boolean, widened?: string,
--- emptied?: string, rejections: integer }
local statement

local function note_undefined(name)
    if type(name) ~= "string" or statement.seen[name] or #statement.unreported == NAMES_MAX then return end
    statement.seen[name] = true
    table.insert(statement.unreported, name)
end

local function note_nil(text)
    if not statement.seen[text] then statement.seen[text], statement.widened = true, text end
end

--- The statement may drop the rejection of a write, so the console hears of it too.
---@param line ConsoleLine
local function report(line, command, outcome)
    if not outcome.code or statement.rejections == REJECTIONS_MAX then return end
    statement.rejections = statement.rejections + 1
    local more = statement.rejections == REJECTIONS_MAX and " (further rejections are not shown)" or ""
    line.ask_client("confirm", json.encode { command = command, writes = false, undefined = json.list(),
        rejected = ("%s %s%s"):format(outcome.code, utf8.len(outcome.message) and outcome.message or "", more) })
end

--- Returns whether the command is a write.
---@param line ConsoleLine
local function check(line, host, words)
    local definition = host.define(words[1])
    if not definition then return end
    local is_write, names = request_words.may_write(definition, words), statement.unreported
    local has_news = names[1] or statement.widened or statement.emptied
    -- A refusal is final, because the statement may catch the error and go on.
    if statement.is_confirmed ~= false and (has_news or is_write and not statement.is_confirmed) then
        statement.unreported = {}
        local answer = line.ask_client("confirm", json.encode { command = definition.name, writes = is_write,
            undefined = json.list(names), widened = statement.widened, emptied = statement.emptied })
        statement.is_confirmed, statement.widened, statement.emptied = nil, nil, nil
        if is_write then statement.is_confirmed = type(answer) == "table" and answer.confirmed == true end
    end
    if is_write and not statement.is_confirmed then
        reject("DENIED", ("`%s` was not confirmed"):format(definition.name))
    end
    return is_write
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
        globals.on_undefined, selectors.on_nil = note_undefined, note_nil
        function empty_lists.on_empty(text)
            if not line.needs_confirmation() then return false end
            if not statement.seen[text] then statement.seen[text], statement.emptied = true, text end
            return true
        end
    end
    statement = { unreported = {}, seen = {}, rejections = 0 }
end

return M
