--- Decides whether a script for a version before 0.8 may begin to write (docs/reference/older-forms.md). Released
--- scripts depend on these rules, so they must not change.
local advice = require "base.run_advice"
local version = require "node.scripts.version"

local M = {}

local function is_confirmed(run, question)
    local answer = run.options.can_ask and run.context.ask_client("confirm", json.encode { text = question })
    return answer and answer.yes
end

local function summary(earlier)
    return ("run %s, has made %s"):format(advice.named(earlier), advice.writes(earlier))
end

--- Returns only if the work of the run `earlier` is to start from the beginning.
local function allow_repetition(run, earlier)
    local is_finished = earlier.outcome == "finished"
    local message = ("%s with this script and these arguments, and %s"):format(summary(earlier),
        is_finished and "is already finished" or "has not finished")
    if run.context.dry_run or not (run.options.can_ask or version.has "unfinished_run_refuses" and not is_finished) then
        return run:note(("warning: %s; this run starts from the beginning"):format(message))
    end
    if is_confirmed(run, message .. ".\nStart from the beginning, and repeat its writes?") then return end
    if is_finished then run:stop(message, "CONFLICT", "nothing was done") end
    run:stop(("%s (%s)"):format(message, advice.REPEATABLE), "CONFLICT", advice.finish_or_repeat(earlier))
end

--- A script for an earlier version keeps its arguments, unless the user stops it.
local function allow_unknown_option(run)
    local message = "the script does not seem to have the option " .. run.options.unknown
    local hint = "options of `run`, such as --dry-run, come before the script's name; "
        .. "to pass this one to the script, put -- before it"
    run.options.unknown = nil
    if not version.has "unknown_option_refuses" then
        run:note(("warning: %s; %s"):format(message, hint))
        if run.context.dry_run or not run.options.can_ask then return end
        if is_confirmed(run, "Run the script, with real writes?") then return end
    end
    run:stop(message .. "; nothing was done", "BADARG", hint)
end

--- Stops the run for an option that console/scripts/older_options.lua has found.
---@param run ActiveRun
function M.check_options(run)
    if run.options.misplaced then
        run:stop(run.options.misplaced .. " must come before the script's name; nothing was done", "BADARG",
            "to pass it to the script, put -- before it")
    end
    if run.options.unknown then allow_unknown_option(run) end
end

--- Returns only if the script is to start in spite of these runs.
---@param run ActiveRun
---@param earlier? table One with the same arguments.
---@param related? table A failed one with other arguments.
function M.check_runs(run, earlier, related)
    if earlier and not run.options.again then
        allow_repetition(run, earlier)
    elseif earlier and earlier.outcome ~= "finished" then
        run:note(advice.repetition(earlier))
    end
    if not related then return end
    run:note(("warning: %s, and has not finished; this run may repeat its writes"):format(summary(related)))
end

return M
