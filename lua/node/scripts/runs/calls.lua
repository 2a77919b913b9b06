--- Makes the calls of a client script or a scheduled job part of its run: it tags the writes, and replays what a
--- half-done unit has seen.
local Journal = require "node.scripts.runs.journal"
local Run = require "node.scripts.runs.run"
local version = require "node.scripts.version"
local write_count = require "node.scripts.write_count"

local M = {}

local TEMPORARY = { UNKNOWN = true, NOQUORUM = true, NOTREADY = true, BUSY = true, NOSPACE = true }
--- The node commands of these groups must also work in a cluster that cannot write.
local UNRECORDED_GROUPS = { cluster = true, session = true, scripts = true }

local host, send, command_kind

--- The journal of each task that makes a run. A task that is killed cannot remove its own.
---@type table<integer, RunJournal>
local journals = setmetatable({}, { __mode = "v" })

local function results_of(saved)
    if saved.code then return nil, saved.message, saved.code, saved.hint end
    return saved.response
end

--- For each definition, the set of the options that take a value.
local valued_options = setmetatable({}, { __mode = "k", __index = function(known, definition)
    local valued = { ["--request"] = true }
    for _, argument in ipairs(definition.args) do
        if argument.option and argument.type ~= "bool" then
            valued["--" .. argument.name:gsub("_", "-")], valued["--" .. argument.name:gsub("-", "_")] = true, true
        end
    end
    known[definition] = valued
    return valued
end })

--- Returns a write's first positional argument, or nil for a dry run, and whether it has a request ID.
--- With `is_brief`, it reads no further than that argument.
local function inspect(definition, words, is_brief)
    local valued, sub = valued_options[definition], string.sub
    local subject, has_request, i = nil, false, 2
    while words[i] do
        local word = words[i]
        if word == "--" then return subject or words[i + 1] or "", has_request end
        if word == "--dry-run" or word == "--dry_run" then return nil end
        if valued[word] then
            has_request, i = has_request or word == "--request", i + 1
        elseif sub(word, 1, 2) == "--" then
            has_request = has_request or word:find "^%-%-request=" ~= nil
        elseif is_brief then
            return word
        else
            subject = subject or word
        end
        i = i + 1
    end
    return subject or "", has_request
end

--- A unit must not count as finished if one of its calls had no definite outcome.
local function stop_if_fatal(journal, message, code, hint)
    if code == "LIMIT" and Run.is_stop(message) then
        local run = journal.run
        if run.script_limits then hint = hint .. "; if that limit is script.limit, first raise it in the file" end
        if run.context.dry_run then message, hint = message:gsub("^run %d+ is stopped", "it would stop"), nil end
        write_count.reach_limit()
        run:stop(message, code, hint)
    end
    if Run.is_stop(message) or journal.unit and TEMPORARY[code] then journal.run:stop(message, code, hint) end
end

local function after_write(journal, step, ...)
    local response, message, code, hint = ...
    if response ~= nil or not code then
        journal:saved()
        host.progress()
    else
        stop_if_fatal(journal, message, code, hint)
        local rejection = { message = Run.as_utf8(message), code = code, hint = Run.as_utf8(hint) }
        if step then journal:remember(step, json.encode(rejection)) end
    end
    return ...
end

--- Begins the run, and returns whether it is recorded. On failure, it returns nil and the error.
local function begin(journal, definition)
    local run = journal.run
    local ok, message, code, hint = run:begin()
    if ok then return run.id ~= nil end
    -- While the policy fails to load, the leader accepts only the commands that replace it.
    if definition.group == "policy" and not run:is_bounded() then return false end
    stop_if_fatal(journal, message, code, hint)
    return nil, message, code, hint
end

--- Nobody watches a job, so it must not get stuck on a time or an amount that differs in its next attempt. Returns a
--- write's subject, and whether that is one order or key, for which the write cannot be mistaken for another.
local function subject_in_job(definition, words, subject)
    local positional = {}
    for _, value in ipairs(require("base.request_words").values(definition, words)) do
        if value.argument and not value.argument.option then table.insert(positional, value) end
    end
    if definition.name == "plugin-set" and positional[2] then return positional[2].text, true end
    return subject, definition.name == "set" or positional[1] ~= nil and positional[1].argument.type == "order"
end

local function write(journal, name, ...)
    local definition = host.define(name)
    local subject, has_request = inspect(definition, { name, ... })
    if not subject then return send(name, ...) end
    local is_recorded, message, code, hint = begin(journal, definition)
    if code then return nil, message, code, hint end
    if not is_recorded then return send(name, ...) end
    if has_request then journal:flush() end -- The leader ignores the tag of a request that it knows.
    local is_once = false
    if journal.run.context.job and not journal.unit then
        subject, is_once = subject_in_job(definition, { name, ... }, subject)
    end
    local tag, step = journal:next_write(definition.name, subject, is_once)
    if not tag then return results_of(step) end
    return after_write(journal, step, send(name, Run.OPTION, tag, ...))
end

local function read_in_unit(journal, name, ...)
    local call, earlier = Run.hash(table.concat({ name, ... }, "\0")), journal.unit.earlier
    call = call .. journal:count(call)
    local saved = earlier and earlier.seen[call]
    if saved then return results_of(saved) end
    if saved == false then journal.run:note(("warning: the half-done unit reads `%s` anew"):format(name)) end
    local response, message, code, hint = send(name, ...)
    stop_if_fatal(journal, message, code, hint)
    saved = { response = response, message = message, code = code, hint = hint }
    local is_encoded, text = pcall(json.encode, saved)
    local may_keep = journal.run.context.job or host.define(name).access ~= "admin"
    local is_kept = is_encoded and may_keep and journal:remember(call, text)
    if not is_kept then journal:remember(call, "false") end
    return results_of(saved)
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
local function send_unobserved(journal, ...)
    local task = host.task()
    local _ <close> = setmetatable({}, { __close = function() journals[task] = journal end })
    journals[task] = nil
    return send(...)
end

--- A node command makes any number of writes, which inherit its tag. It is recorded like a unit. One that has steps
--- for a dry run continues where it was interrupted.
local function node_command(journal, kind, has_steps, name, ...)
    local definition, run, unit = host.define(name), journal.run, journal.unit
    local is_wanted = kind == "custom" or not UNRECORDED_GROUPS[definition.group]
    local is_recorded, message, code, hint
    if is_wanted then is_recorded, message, code, hint = begin(journal, definition) end
    if code and run:is_bounded() then return nil, message, code, hint end
    local call = unit and unit.id .. definition.name or Run.hash(table.concat({ definition.name, ... }, "\0"))
    local id = Journal.COMMAND_MARK .. Run.hash(call .. "#" .. journal:count(call))
    if journal.done[id] then return { already = true } end
    if journal.half_done[id] and not has_steps then
        return nil, ("`%s` was interrupted after it had written, so it is not repeated"):format(name), "UNKNOWN",
            "check `usher log`, and make the script leave out this call"
    end
    if not has_steps then use_agreed(journal, definition.name) end
    if not is_recorded or run.context.dry_run then return send_unobserved(journal, name, ...) end
    journal:flush()
    local tag = ("%s%s  %s step "):format(run.tag_start, has_steps and "step" or "untried", id)
    local results = table.pack(send(name, Run.OPTION, tag, ...))
    if results[1] == nil then
        stop_if_fatal(journal, table.unpack(results, 2))
    else
        host.progress()
        journal.finished = id
        journal:flush()
    end
    return table.unpack(results, 1, results.n)
end

--- Returns whether a command that could write does not with these arguments. Older scripts keep their records.
---@param name string
---@return boolean
function M.only_reads(name, ...)
    return version.has "bounded_runs" and require "node.scripts.only_reads"(host, host.define(name), { name, ... })
end

local function call(name, ...)
    local journal = journals[host.task()]
    if not journal then return send(name, ...) end
    local kind, in_dry_run = command_kind(name)
    if kind and kind ~= "read" and M.only_reads(name, ...) then kind = "read" end
    if kind == "write" then return write(journal, name, ...) end
    local may_write = kind and kind ~= "read" and in_dry_run ~= "run" and inspect(host.define(name), { name, ... })
    if may_write then return node_command(journal, kind, in_dry_run ~= nil, name, ...) end
    if kind and journal.unit then return read_in_unit(journal, name, ...) end
    return send(name, ...)
end

local function finish(journal)
    for _, unit in pairs(journal.half_done) do
        if unit.seen.start then
            journal.run:stop("the script has ended without the loop of its half-done unit", "CONFLICT",
                "it must call script.units with the same name as before")
        end
    end
    journal.run:finish()
end

local function intercept(context)
    host, send, command_kind = context.host, context.host.call, context.host.command_kind
    host.call = call
    for _, name in ipairs { "http", "mail", "append" } do
        local original = host[name]
        host[name] = function(...)
            local journal, is_read = journals[host.task()], name == "http" and ... == "GET"
            if journal and not (is_read and version.has "bounded_runs") then
                use_agreed(journal, name)
                if journal.unit then journal.unit.has_sent = journal.run:must(journal.run:begin()) end
            end
            return original(...)
        end
    end
    local exit = host.exit
    function host.exit(status)
        local journal = journals[host.task()]
        if status == 0 and journal then finish(journal) end
        return exit(status)
    end
end

--- Sends writes together, as part of the run, and returns their outcomes in order.
---@param writes string[][] The words of each write, to which this adds the tag.
---@param send_all fun(writes: string[][]): table[]
---@return table[]
function M.batch(writes, send_all)
    local journal = journals[host.task()]
    if not journal or journal.run:must(journal.run:begin()) and not journal.run.id then return send_all(writes) end
    journal:flush() -- The writes may take effect in any order.
    local outcomes, sent, positions, definitions = {}, {}, {}, {}
    for i, words in ipairs(writes) do
        local definition = definitions[words[1]] or host.define(words[1])
        definitions[words[1]] = definition
        local subject, tag, earlier = inspect(definition, words, true), nil, nil
        if subject then tag, earlier = journal:next_write(definition.name, subject) end
        if subject and not tag then
            outcomes[i] = earlier
        else
            sent[#sent + 1] = tag and { words[1], Run.OPTION, tag, table.unpack(words, 2) } or words
            positions[#sent] = i
        end
    end
    for i, outcome in ipairs(send_all(sent)) do
        if outcome.code then stop_if_fatal(journal, outcome.message, outcome.code, outcome.hint) end
        outcomes[positions[i]] = outcome
    end
    return outcomes
end

--- Returns the journal of the running task, if that makes a run.
---@return RunJournal?
function M.journal() return host and journals[host.task()] end

--- Runs a script by calling `script(...)`, which returns false if it has failed without an error.
---@param context ClientScriptContext
---@param own_call? function Runs a command without counting or listing it as the script's.
---@param script function
function M.run(context, own_call, script, ...)
    if not host then intercept(context) end
    local run = Run.new(context, own_call or send)
    local journal = Journal.new(run)
    journals[host.task()], context.journal = journal, journal
    if run.options.resume or context.job and run.is_recorded then
        if not run:resume() then return end
        journal:load()
        journal:announce()
    end
    run:note_start()
    if script(...) ~= false then finish(journal) end
end

return M
