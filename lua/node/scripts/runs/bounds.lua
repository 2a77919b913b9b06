--- Decides whether a client script may begin to write (docs/program/scripts.md#when-run-asks).
local advice = require "base.run_advice"
local changed_orders = require "node.scripts.runs.changed_orders"
local sources = require "node.scripts.runs.sources"
local time = require "usher.time"

local ROLL_CALL_MS, POLL_MS = 5000, 100
local NEW_DRAW = "The script has drawn other random numbers than before the interruption, so it may choose other work. "
    .. "Its earlier writes stay, and the new ones are added to them."

--- The frame `approve`.
---@class ApprovalRequest
---@field notes string[] Sentences about other runs of the script.
---@field may_repeat? boolean

local function has_silent_run(survey)
    for _, other in ipairs(survey.interrupted) do
        if other.outcome == "unfinished" then return true end
    end
    return false
end

--- Nothing else runs in a spec or in a scratch copy, so those need no roll call.
---@return RunSurvey
local function survey_of(run)
    local host, details = run.context.host, { work = run.details.work, names = run:names() }
    local survey = run:must(run:record("survey", details, "--dry-run")).survey
    if run.is_repeatable then survey.interrupted, survey.has_paid_same, survey.twin = {}, nil, nil end
    if host.spec or not has_silent_run(survey) then return survey end
    details.roll_call = run:must(run:record("roll-call", details)).survey.roll_call
    for _ = 1, ROLL_CALL_MS // POLL_MS do
        host.sleep(POLL_MS)
        survey = run:must(run:record("survey", details, "--dry-run")).survey
        if not has_silent_run(survey) then break end
    end
    return survey
end

local function interruption(other)
    return ("%s, was interrupted after %s"):format(advice.named(other), advice.writes(other))
end

local function notes_of(survey, had_other_input)
    local notes = {}
    if survey.paid then
        local at = time.date(survey.paid.active_at)
        notes[1] = ("Run %s, has already moved money, on %s at %02d:%02d UTC.%s"):format(advice.named(survey.paid),
            at.date, at.hour, at.minute, had_other_input and " It had other input." or "")
    end
    for _, other in ipairs(survey.going) do
        table.insert(notes, ("Run %s, is still going."):format(advice.named(other)))
    end
    for _, other in ipairs(survey.interrupted) do
        table.insert(notes, ("Run %s. %s."):format(interruption(other), advice.finish(other)))
    end
    return json.list(notes)
end

local function ids_of(runs)
    local ids = {}
    for i, other in ipairs(runs) do ids[i] = other.run end
    return ids[1] and ids
end

local function ask(run, survey, has_new_draw)
    local had_other_input, differences = sources.had_other_input(run, survey.paid_sources), sources.differences(run)
    local request = { notes = notes_of(survey, had_other_input), may_repeat = survey.has_paid_same }
    if had_other_input then request.may_repeat = nil end
    if survey.interrupted[1] or survey.twin then request.may_repeat = true end
    for _, sentence in ipairs(differences) do table.insert(request.notes, sentence) end
    if has_new_draw then table.insert(request.notes, NEW_DRAW) end
    local changed_since_start = changed_orders.watch(run)
    local answer = assert(run.context.ask_client("approve", json.encode(request)))
    if not answer.yes then run:stop(answer.message or "nothing was changed", answer.code or "CONFLICT", answer.hint) end
    run.options.agreed, run.details.agreed = answer.agreed, answer.agreed
    run.changed_orders = changed_since_start()
    if differences[1] then sources.accept(run) end
end

--- Returns only if the script may go on.
---@param run ActiveRun
return function(run)
    local options, details = run.options, run.details
    local is_private, can_ask = run.context.host.spec ~= nil, options.can_approve and not options.yes
    local is_bounded = options.yes or is_private or run:is_bounded() or run.has_kept_limit
    local wants_preview = not is_bounded or options.review and not options.agreed
    local survey = { interrupted = {}, going = {} }
    if not options.resume then survey, details.again = survey_of(run), true end
    local other = not options.again and survey.interrupted[1]
    if other and not can_ask then
        run:stop(("run %s; this start has changed nothing (%s)"):format(interruption(other), advice.REPEATABLE),
            "CONFLICT", advice.finish_or_repeat(other))
    elseif wants_preview and not (can_ask or options.yes) then
        run:stop("the script is about to write, and there is no terminal to ask at; nothing was changed", "CONFLICT",
            options.review and "add --yes" or "state a limit with --max-writes, --max-money or script.limit, "
            .. "or add --yes; --dry-run lists the writes")
    end
    local repeats_work = (survey.twin or survey.has_paid_same) and not (options.again or is_private)
    local has_new_draw = run.has_drawn and not run.is_repeatable
    local is_doubtful = repeats_work or has_new_draw or sources.differences(run)[1]
    if other or wants_preview or is_doubtful and can_ask then
        ask(run, survey, has_new_draw)
    elseif repeats_work and survey.twin then
        run:stop(("run %s, is still going with the same arguments; this start has changed nothing (%s)")
            :format(advice.named(survey.twin), advice.REPEATABLE), "CONFLICT",
            "wait for it; --again starts beside it, and may repeat its writes")
    elseif has_new_draw then
        run:note("warning: " .. NEW_DRAW)
    end
    for _, passed in ipairs(options.again and survey.interrupted or {}) do run:note(advice.repetition(passed)) end
    details.going, details.set_aside = ids_of(survey.going), options.again and ids_of(survey.interrupted) or nil
end
