--- Implements `script.batch`, which runs commands in order, and sends consecutive writes together.
local adapt = require("node.scripts.order_fields").adapt
local find_option = require("base.request_words").find_option
local must = require("base.errors").must
local of_list = require("node.scripts.command_words").of_list
local page_reader = require "node.scripts.page_reader"
local pipeline = require "node.scripts.pipeline"

local BATCH_COMMANDS = 500 -- The maximum number of commands that are sent at once.
local RETRY_MS = 30000
local RETRY_PAUSE_MS = 50
local TEMPORARY = { UNKNOWN = true, NOQUORUM = true, NOTREADY = true, BUSY = true }

local function with_request_ids(host, writes)
    local prefix, named = ("%013x%013x-"):format(host.token(), host.token()), {}
    for i = 1, #writes do
        local words = writes[i]
        local has_id = find_option(words, "--request")
        named[i] = has_id and words or { words[1], "--request", prefix .. i, table.unpack(words, 2) }
    end
    return named
end

--- Sends write commands in one batch and returns their outcomes in order. Commands that fail with a temporary error,
--- for example during an election, are sent again with the same request IDs for up to RETRY_MS.
local function send_writes(context, writes, is_brief)
    local outcomes, deadline = {}, context.host.now() + RETRY_MS
    local sent, places = writes, {} -- A retry has only some of the writes, whose indexes are in `places`.
    while true do
        for _, outcome in ipairs(must(context.send_batch(sent, is_brief))) do
            local at = places[outcome.position] or outcome.position
            -- UNKNOWN means that the command may have been applied. Keep that outcome if the retry fails with a
            -- temporary error, because the new error could suggest that the command had no effect.
            local was_unknown = outcomes[at] and outcomes[at].code == "UNKNOWN"
            if not (was_unknown and TEMPORARY[outcome.code]) then outcomes[at] = outcome end
        end
        sent, places = {}, {}
        for i = 1, #writes do
            if TEMPORARY[outcomes[i].code] then sent[#sent + 1], places[#sent + 1] = writes[i], i end
        end
        if not sent[1] or context.host.now() >= deadline then return outcomes end
        context.host.sleep(RETRY_PAUSE_MS)
    end
end

--- Call it in a tail call. Returns the failures.
---@param context ClientScriptContext
---@param commands any[][]
---@param on_result? function
---@return BatchFailure[]
return function(context, commands, on_result)
    local host, lines, failures = context.host, {}, {}
    for i = 1, #commands do
        if type(commands[i]) ~= "table" or type(commands[i][1]) ~= "string" then
            error(('command %d of the batch must be a list such as { "cancel", id }'):format(i), 2)
        end
        local line, problem = of_list(commands[i], host.define, true)
        lines[i] = line or error(("command %d of the batch: %s"):format(i, problem), 2)
    end
    local function send(writes) return send_writes(context, with_request_ids(host, writes), not on_result) end
    local position = 1 -- The index of the first command that has no result yet.
    while position <= #lines do
        local writes, kinds = { kind = "write", batch = send }, {}
        page_reader.before_command(lines[position][1])
        for i = position, math.min(position + BATCH_COMMANDS - 1, #lines) do
            local name = lines[i][1]
            kinds[name] = kinds[name] or host.command_kind(name)
            if kinds[name] ~= "write" then break end
            writes[#writes + 1] = lines[i]
        end
        local outcomes = writes[1] and pipeline.send(writes)
            or { pipeline.outcome_of(host.call(table.unpack(lines[position]))) }
        for _, outcome in ipairs(outcomes) do
            local hint = outcome.hint ~= "" and outcome.hint or nil
            if outcome.code then
                local failure = outcome --[[@as BatchFailure]]
                failure.position, failure.hint = position, hint
                failures[#failures + 1] = failure
            end
            if on_result then on_result(position, adapt(outcome.response), outcome.message, outcome.code, hint) end
            position = position + 1
        end
    end
    return failures
end
