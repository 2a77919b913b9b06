--- Runs a script on a node, serves its input and files, and follows its writes.
local cluster = require "console.connection.cluster"
local gate = require "console.gate"
local json = require("base.host").json
local kept_runs = require "console.scripts.kept_runs"
local native = require "console.native"
local new_copies = require "console.scripts.file_copies"
local options = require "console.scripts.options"
local program = require "console.program"
local review = require "console.scripts.review"
local samples = require "console.scripts.samples"
local script_queries = require "features.export.script_queries"
local script_streams = require "console.scripts.streams"

local QUIET_MS, PROGRESS_INTERVAL_MS = 1000, 200
local RECORD_TIMEOUT_MS = 2000

local function has_no_writes(count) return count.made + count.open == 0 and not count.node_command end

--- A run keeps the limits that were options, also those of earlier attempts. Only a person's approval lifts them.
local function needs_approval(line, is_at_limit)
    if not is_at_limit then return false end
    return (line.max_writes or line.max_money or line.resume) ~= nil or not line.yes and gate.has_script_person()
end

--- Returns the options with which the rest of a run is allowed.
local function bounds_of(line, is_at_limit)
    if needs_approval(line, is_at_limit) then return "--review" end
    if line.review then return line.yes and "--review --yes" or "--review" end
    -- Raising script.limit changes the text, with which a run is resumed only after --yes.
    return (line.yes or is_at_limit) and "--yes" or nil
end

local function resume_command(o, script, run, is_at_limit)
    local words = program.join({ "usher run --resume", run }, cluster.typed_options(o))
    local line = script.line
    words[#words + 1] = bounds_of(line, is_at_limit)
    for i, word in ipairs(line.recalled and {} or line.words) do
        if i == line.literal_from then words[#words + 1] = "--" end
        words[#words + 1] = word:find "^@[%w_./-]+$" and word or program.shell_word(word)
    end
    return table.concat(words, " ")
end

--- Returns the invocation for finishing a run whose node is lost. If the user has named only that node, it has all.
local function with_all_nodes(o, connection)
    if not connection.addresses or connection.addresses[2] then return o end
    local scheme, own = connection:address():match "^(%a+://)(.*)"
    local addresses, is_member = {}, false
    for i, node in ipairs(json.decode(program.try(connection.call, connection, { "usher:nodes" }) or "[]")) do
        addresses[i] = (scheme or "") .. node.address
        is_member = is_member or node.address == (own or connection:address())
    end
    if not (is_member and addresses[2]) then return o end
    return setmetatable({ at = table.concat(addresses, ",") }, { __index = o })
end

--- A script that has failed or was killed cannot record that itself. If this fails too, the run stays unfinished.
--- Returns false if the run has been resumed elsewhere.
local function record_failure(connection, details)
    local timeout_ms = connection.timeout_ms
    connection.timeout_ms = RECORD_TIMEOUT_MS
    local _, problem = program.try(connection.call, connection, { "usher:record-run", "fail", details })
    connection.timeout_ms = timeout_ms
    return not problem or problem.code ~= "CONFLICT"
end

--- Returns what a script that has failed leaves behind, and how to go on.
---@param script ScriptFile
---@param count WriteCount
---@param is_lost boolean Whether the last frames may be missing.
---@param run? integer
---@param o Invocation
local function aftermath(script, count, is_lost, run, o)
    local is_at_limit = count.at_limit
    local parts = { ("%s%s %s made"):format(is_lost and "at least " or "", program.counted(count.made, "write"),
        count.made == 1 and "was" or "were") }
    if has_no_writes(count) and not is_lost and not script.line.resume then
        return "no writes were made, so you can run the script again"
    end
    if count.last then
        parts[2] = ("the last by `%s`%s"):format(count.last, count.order and " for order " .. count.order or "")
    end
    if count.open > 0 then parts[#parts + 1] = ("%d more may have been"):format(count.open) end
    if count.node_command then parts[#parts + 1] = ("`%s` may have made others"):format(count.node_command) end
    local has_typed_user = o.user and not o.is_profile_login and not script.line.recalled
    local login = has_typed_user and ", with your --user" or ""
    if not script.line.word then login = ", in the shell" .. login end
    if run and needs_approval(script.line, is_at_limit) and not gate.has_script_person() then
        return ("%s; nothing is undone\nto see the rest and finish it, run this at a terminal%s: %s\n"
            .. "without a terminal, put a higher --max-writes or --max-money in place of --review")
            :format(table.concat(parts, ", "), login, resume_command(o, script, run, is_at_limit))
    elseif run then
        return ("%s; nothing is undone\nto finish the run without repeating a write%s: %s")
            :format(table.concat(parts, ", "), login, resume_command(o, script, run, is_at_limit))
    end
    return ("%s; nothing is undone, so check `usher log`, and what `usher run --dry-run %s ...` would do, before you "
        .. "run it again"):format(table.concat(parts, ", "), script.name == "stdin" and "-" or script.name)
end

--- A scratch copy runs one script at a time, and can undo it, so there a review comes before the start.
local function pauses(connection) return not (connection --[[@as ScratchLink]]).copy end

--- Keeps the command line of a run that can be resumed, and forgets that of a finished one.
local function note_run(o, connection, streams, frame, is_finished)
    if not frame or (connection --[[@as ScratchLink]]).copy then return end
    local line, run = streams.script.line, json.decode(frame).run
    if is_finished then return kept_runs.forget(o, line, run) end
    kept_runs.keep(o, line, run, streams:has_read_input())
end

--- Says how a script has ended, if the user has approved it or may have expected writes.
local function note_success(script, count, is_approved, has_output)
    if script.dry_run then return end
    if is_approved or script.line.review then
        local made = count and not count.node_command and program.counted(count.made, "write")
        program.note("the script has finished" .. (made and ", and made " .. made or ""))
    elseif count and has_no_writes(count) and not script.line.resume and native.is_terminal(io.stderr) then
        local is_report = has_output and not script.line.may_write()
        if not is_report then program.note "the script has finished, and made no write" end
    end
end

local function run_once(o, connection, script, hooks, printer, input, shared)
    local on_frame = assert(hooks.on_frame)
    local count ---@type WriteCount?
    local run ---@type string? The frame `run`.
    local streams <close> = script_streams.new(script, printer, input, shared)
    if script.line.recalled and script.line.recalled.has_input and not streams:has_input() then
        program.fail("BADARG", ("run %d has read standard input, and now there is none"):format(script.line.resume),
            "give it the same input, in the shell")
    end
    local is_declined, is_approved, has_output = false, false, false
    local amounts, titles, has_listed = {}, {}, false
    streams.shares_input = script.dry_run and script.line.review or pauses(connection)
    local progress_due_ms = native.is_terminal(io.stderr) and native.now_ms() + QUIET_MS or math.huge
    hooks.activity = script.dry_run and "running on a copy of the state" or nil
    function hooks.on_frame(kind, text, columns)
        if kind ~= "node" then hooks.activity = nil end -- It would overwrite the script's output.
        if kind == "writes" then
            count = json.decode(text) --[[@as WriteCount]]
            if count.made > 0 then streams.shares_input = false end
            if count.made > 0 and shared.copies.state == "following" then shared.copies.state = nil end
            if native.now_ms() < progress_due_ms or printer.has_open_line then return end
            progress_due_ms = native.now_ms() + PROGRESS_INTERVAL_MS
            printer:frame("progress", program.counted(count.made, "write") .. " so far")
        elseif kind == "run" then
            run = text
            note_run(o, connection, streams, run)
        elseif kind == "started" then
            script.line.started_at = program.integer(text)
        elseif kind == "amounts" and script.line.dry_run then
            review.add(amounts, text)
        elseif kind == "title" then
            review.add_title(titles, text)
        elseif kind == "sample" then
            local list = program.fitted(samples.listed(json.decode(text), not has_listed), printer.out)
            on_frame("out", (printer.has_open_line and "\n" or "") .. list .. "\n")
            has_listed = true
        elseif kind == "confirm" then
            printer:end_progress()
            script_queries.send_answer(connection, function()
                return json.encode { yes = gate.confirm_script(connection, json.decode(text).text) }
            end)
        elseif kind == "approve" then
            printer:end_progress()
            script_queries.send_answer(connection, function()
                shared.copies.state = "fixed"
                local answer = require "console.scripts.preview"(o, connection, script, shared, json.decode(text))
                if not answer.agreed then shared.copies.state = nil end
                is_declined, is_approved = not answer.yes, answer.yes
                return json.encode(answer)
            end)
        elseif not streams:serve(connection, kind, text) then
            if kind == "progress" then progress_due_ms = math.huge end -- The script shows its own.
            has_output = has_output or review.OUTPUT_FRAMES[kind] == true
            on_frame(kind, text, columns)
        end
    end
    local elsewhere = script.dry_run and o or with_all_nodes(o, connection)
    local status, problem = script_queries.run_script(o, connection, script, hooks)
    if progress_due_ms < math.huge then printer:end_progress() end
    local unwritten = streams:close(problem)
    if unwritten and not problem then status, problem = math.max(status, program.FAILED), unwritten end
    if next(amounts) then program.note(program.fitted(review.summary(amounts, "The dry run", titles), io.stderr)) end
    if script.dry_run and not script.line.review then program.note "dry run: nothing was changed" end
    local rejected = count and count.rejected or 0
    if count and rejected > (problem and 1 or 0) then
        program.note(("%s rejected%s %s"):format(rejected == 1 and "1 write was" or rejected .. " writes were",
            rejected == 1 and "," or ", the first", count.rejection))
    end
    if status == program.DONE then note_success(script, count, is_approved, has_output) end
    note_run(o, connection, streams, run, status == program.DONE)
    if run and status > 0 and not record_failure(connection, run) then return status, problem end
    if is_declined then return program.FAILED, nil, "nothing was changed" end
    if status == program.DONE or not count then return status, problem end
    -- A script that only rejects its input, or answers with its status as grep does, has said all.
    local is_deliberate = not problem or problem.code == "BADARG" and (problem.traceback or "") == ""
    local is_refused = problem and (problem.code == "CONFLICT" or not run and script.line.resume)
    if (is_deliberate or is_refused) and has_no_writes(count) then return status, problem end
    local advise = connection.aftermath or aftermath -- A scratch copy has its own advice.
    return status, problem, advise(script, count, status < 0, run and json.decode(run).run,
        status < 0 and elsewhere or o)
end

--- Ctrl-C must be caught. The third result is a note to print after the error.
---@param o Invocation
---@param connection Connection
---@param script ScriptFile
---@param hooks ConnectionHooks
---@param printer Printer
---@param input? file* The script's standard input.
---@return integer status, Problem? problem, string? note
return function(o, connection, script, hooks, printer, input)
    local may_write = require("console.scripts.check").before_run(connection, script)
    local line, on_frame = assert(script.line), assert(hooks.on_frame)
    local can_approve = pauses(connection) and gate.has_script_person()
    local may_preview = line.review or can_approve and not line.yes
    local agreed, shared = nil, { tapes = {}, copies = new_copies(may_preview and "following" or nil) }
    line.seed, line.started_at, line.may_write = native.random_id(), nil, may_write
    line.needs_declaration = options.needs_declaration(connection, script)
    if line.review and not pauses(connection) then
        local trial = options.attach(line, script)
        shared.copies.state = "fixed"
        trial.dry_run, hooks.on_frame, agreed = true, review.collector(on_frame)
        local status, problem = run_once(o, connection, trial, hooks, printer, input, shared)
        if status == program.DONE or next(agreed) then gate.tell(review.summary(agreed, "The dry run")) end
        if status ~= program.DONE then return status, problem, "the dry run has failed, so nothing was changed" end
        if not line.yes then review.ask(connection) end
        hooks.on_frame = on_frame
    end
    local is_for_person = printer.on_terminal and printer.format == "table"
    local more = { agreed = agreed, can_approve = can_approve, wants_samples = is_for_person and line.dry_run }
    return run_once(o, connection, options.attach(line, script, more), hooks, printer, input, shared)
end
