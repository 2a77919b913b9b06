--- Makes the calls of a client script or a scheduled job part of its run: it tags the writes, and replays what a
--- half-done unit has seen.
local Journal = require "node.scripts.runs.journal"
local Run = require "node.scripts.runs.run"
local input = require "node.scripts.runs.input"
local pipeline = require "node.scripts.pipeline"
local request_words = require "base.request_words"
local write_count = require "node.scripts.write_count"

local M = {}

local TEMPORARY = { UNKNOWN = true, NOQUORUM = true, NOTREADY = true, BUSY = true, NOSPACE = true }
--- The node commands of these groups must also work in a cluster that cannot write.
local UNRECORDED_GROUPS = { cluster = true, session = true, scripts = true }
local OUTPUT_FRAMES = { out = true, value = true, lua = true, write = true }

local host, later

--- The journal of each task that makes a run. A task that is killed cannot remove its own.
---@type table<integer, RunJournal>
local journals = setmetatable({}, { __mode = "v" })

--- Returns a write's first positional argument, or nil for a dry run, and whether it has a request ID.
--- With `is_brief`, it reads no further than that argument.
local function inspect(definition, words, is_brief)
    local line = request_words.read(definition, words, nil, is_brief)
    if line.options["--dry-run"] == "" then return nil end
    return line.given[1] or "", line.options["--request"] ~= nil
end

--- A unit must not count as finished if one of its calls had no definite outcome.
local function stop_if_fatal(journal, outcome)
    local message, code, hint = outcome.message, outcome.code, outcome.hint
    if code == "LIMIT" and Run.is_stop(message) then
        local run = journal.run
        if run.script_limits then hint = hint .. "; if that limit is script.limit, first raise it in the file" end
        if run.context.dry_run then message, hint = message:gsub("^run %d+ is stopped", "it would stop"), nil end
        write_count.reach_limit()
        run:stop(message, code, hint)
    end
    if Run.is_stop(message) or journal.unit and TEMPORARY[code] then journal.run:stop(message, code, hint) end
end

local function after_write(journal, step, outcome)
    if not outcome.code then
        journal:saved()
        host.progress()
    elseif step then
        journal:remember(step, json.encode { message = Run.as_utf8(outcome.message), code = outcome.code,
            hint = Run.as_utf8(outcome.hint) })
    end
end

--- Begins the run, and returns whether it is recorded. If it cannot begin, the second result is the outcome.
local function begin(journal, definition)
    local run = journal.run
    local outcome = pipeline.outcome_of(run:begin())
    if not outcome.code then return true end
    -- While the policy fails to load, the leader accepts only the commands that replace it.
    if definition.group == "policy" and not run:is_bounded() then return false end
    stop_if_fatal(journal, outcome)
    return false, outcome
end

--- Nobody watches a job, so it must not get stuck on a time or an amount that differs in its next attempt. Returns a
--- write's subject, and whether that is one order or key, for which the write cannot be mistaken for another.
local function subject_in_job(definition, words, subject)
    local positional = {}
    for _, value in ipairs(request_words.values(definition, words)) do
        if value.argument and not value.argument.option then table.insert(positional, value) end
    end
    if definition.name == "plugin-set" and positional[2] then return positional[2].text, true end
    return subject, definition.name == "set" or positional[1] ~= nil and positional[1].argument.type == "order"
end

--- Sends the writes with their tags, except for those that an earlier attempt has made.
---@param commands ScriptCommands
local function write(journal, commands)
    local run, batch = journal.run, commands.batch
    local outcomes, tagged, places = {}, { kind = "write", batch = batch }, {}
    local definition, is_recorded, step
    if batch then run:must(run:begin()) end
    for i = 1, #commands do
        local words, tag, is_once = commands[i], nil, false
        if i == 1 or words[1] ~= commands[i - 1][1] then definition = host.define(words[1]) end
        local subject, has_request = inspect(definition, words, batch)
        if subject and not is_recorded then
            is_recorded, outcomes[i] = begin(journal, definition)
            if not is_recorded then return outcomes[i] and outcomes or later.send(commands) end
            -- The leader ignores the tag of a request that it knows, and a batch may take effect in any order.
            if has_request or batch then journal:flush() end
        end
        if subject and run.context.job and not journal.unit then
            subject, is_once = subject_in_job(definition, words, subject)
        end
        if subject then tag, step, outcomes[i] = journal:next_write(definition.name, subject, is_once) end
        if not outcomes[i] then
            places[#places + 1] = i
            tagged[#places] = tag and { words[1], Run.OPTION, tag, table.unpack(words, 2) } or words
        end
    end
    if not places[1] then return outcomes end
    for n, outcome in ipairs(later.send(tagged)) do
        if outcome.code and is_recorded then stop_if_fatal(journal, outcome) end
        outcomes[places[n]] = outcome
    end
    if is_recorded and not batch then after_write(journal, step, outcomes[1]) end
    return outcomes
end

local function read(journal, commands)
    if journal.run.is_resumed then require "node.scripts.runs.start_day"(journal.run, commands[1]) end
    return later.send(commands)
end

local function read_in_unit(journal, commands)
    local name, call, earlier = commands[1][1], Run.hash(table.concat(commands[1], "\0")), journal.unit.earlier
    call = call .. journal:count(call)
    local saved = earlier and earlier.seen[call]
    if saved then return saved end
    if saved == false then journal.run:note(("warning: the half-done unit reads `%s` anew"):format(name)) end
    local outcome = read(journal, commands)[1]
    stop_if_fatal(journal, outcome)
    saved = pipeline.outcome_of(outcome.response, outcome.message, outcome.code, outcome.hint)
    local is_encoded, text = pcall(json.encode, saved)
    local may_keep = journal.run.context.job or host.define(name).access ~= "admin"
    local is_kept = is_encoded and may_keep and journal:remember(call, text)
    if not is_kept then journal:remember(call, "false") end
    return saved
end

--- Counts a call that a dry run skips against what the user has agreed to.
local function use_agreed(journal, name)
    local run, key = journal.run, "untried " .. name
    run:check()
    local agreed = run.options.agreed
    if not agreed then return end
    if (agreed[key] or 0) == 0 then
        write_count.reach_limit()
        run:stop(("the next `%s` would exceed what was agreed"):format(name), "LIMIT")
    end
    agreed[key] = agreed[key] - 1
end

--- A dry run makes the steps of a node command in this task, but they are not the script's own writes.
local function send_unobserved(journal, commands)
    local task = host.task()
    local _ <close> = setmetatable({}, { __close = function() journals[task] = journal end })
    journals[task] = nil
    return later.send(commands)[1]
end

--- A node command makes any number of writes, which inherit its tag. It is recorded like a unit. One that has steps
--- for a dry run continues where it was interrupted.
local function node_command(journal, commands)
    local words, has_steps = commands[1], commands.in_dry_run ~= nil
    local definition, run, unit = host.define(words[1]), journal.run, journal.unit
    local is_wanted = commands.kind == "custom" or not UNRECORDED_GROUPS[definition.group]
    local is_recorded, failure
    if is_wanted then is_recorded, failure = begin(journal, definition) end
    if failure and run:is_bounded() then return failure end
    local call = unit and unit.id .. definition.name
        or Run.hash(table.concat({ definition.name, table.unpack(words, 2) }, "\0"))
    local id = Journal.COMMAND_MARK .. Run.hash(call .. "#" .. journal:count(call))
    if journal.done[id] then return { response = { already = true } } end
    if journal.half_done[id] and not has_steps then
        return { code = "UNKNOWN", hint = "check `usher log`, and make the script leave out this call",
            message = ("`%s` was interrupted after it had written, so it is not repeated"):format(words[1]) }
    end
    if not has_steps then use_agreed(journal, definition.name) end
    if not is_recorded or run.context.dry_run then return send_unobserved(journal, commands) end
    journal:flush()
    local tag = ("%s%s  %s step "):format(run.tag_start, has_steps and "step" or "untried", id)
    commands[1] = { words[1], Run.OPTION, tag, table.unpack(words, 2) }
    local outcome = later.send(commands)[1]
    if outcome.response == nil then
        stop_if_fatal(journal, outcome)
    else
        host.progress()
        journal.finished = id
        journal:flush()
    end
    return outcome
end

--- Returns whether a command that could write does not with these arguments.
---@param words string[]
---@return boolean
function M.only_reads(words) return require "node.scripts.only_reads"(host, host.define(words[1]), words) end

local stage = {}

---@param commands ScriptCommands
function stage.send(commands)
    local journal, kind, words = journals[host.task()], commands.kind, commands[1]
    if not (journal and kind) then return later.send(commands) end
    if kind ~= "read" and (commands.batch or not M.only_reads(words)) then
        if kind == "write" then return write(journal, commands) end
        local may_write = commands.in_dry_run ~= "run" and inspect(host.define(words[1]), words)
        if may_write then return { node_command(journal, commands) } end
    end
    return journal.unit and { read_in_unit(journal, commands) } or read(journal, commands)
end

local function finish(journal)
    for _, unit in pairs(journal.half_done) do
        if unit.seen.start then
            journal.run:stop("the script has ended without the loop of its half-done unit", "CONFLICT",
                "it must call script.units with the same name as before; select by script.started_at, not by now()")
        end
    end
    journal.run:finish()
end

for _, name in ipairs { "http", "mail", "append" } do
    stage[name] = function(...)
        local journal, is_read = journals[host.task()], name == "http" and ... == "GET"
        if journal and not is_read then
            use_agreed(journal, name)
            if journal.unit then journal.unit.has_sent = journal.run:must(journal.run:begin()) end
        end
        return later[name](...)
    end
end

function stage.emit(kind, ...)
    local journal = OUTPUT_FRAMES[kind] and journals[host.task()]
    if journal and journal.unit then journal.unit.has_output = true end
    return later.emit(kind, ...)
end

function stage.exit(status)
    local journal = journals[host.task()]
    if status == 0 and journal then finish(journal) end
    return later.exit(status)
end

--- Returns the journal of the running task, if that makes a run.
---@return RunJournal?
function M.journal() return host and journals[host.task()] end

--- Runs a script by calling `script(...)`, which returns false if it has failed without an error.
---@param context ClientScriptContext
---@param call_copy? function In a dry run, it runs a command on the copy without listing it.
---@param script function
function M.run(context, call_copy, script, ...)
    if not host then host, later = context.host, pipeline.use(context.host, "run", stage) end
    local run = Run.new(context, call_copy or pipeline.call_node)
    local journal = Journal.new(run)
    journals[host.task()], context.journal = journal, journal
    if run.options.resume or context.job then
        if not run:resume() then return end
        journal:load()
        journal:announce()
    end
    if not context.job then input.add_arguments(context) end
    run:note_start()
    if script(...) ~= false then finish(journal) end
end

return M
