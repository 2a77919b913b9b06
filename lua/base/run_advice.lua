--- The advice about an interrupted run, for the refusal of a start, a failed resume, `doctor` and `--again`. Its reader
--- may be a colleague on another machine. Each `run` has the response type `Run`. A hint must fit 240 bytes.
local M = {}

M.REPEATABLE = "if starting again never does harm, call script.repeatable() before the first write"

---@param run table
---@return string
function M.writes(run) return ("%d write%s"):format(run.writes, run.writes == 1 and "" or "s") end

--- Returns the run's ID, user and command line, as they follow the word "run".
---@param run table
---@return string
function M.named(run)
    return ("%d%s, `%s`"):format(run.run, run.user ~= "" and " by " .. run.user or "", run.script)
end

--- Tells whether the cluster has left out one of the run's arguments.
---@param run table
---@return boolean
function M.hides_argument(run) return tostring(run.script):find "[ =]%?" ~= nil end

--- Returns who can finish the run, and how.
---@param run table
---@return string
function M.finish(run)
    if run.job then return ("its next attempt resumes it; `usher jobs retry %s` starts that now"):format(run.job) end
    if run.outcome == "finished" then return "it is already finished" end
    if run.outcome == "replaced" then return "a later run has started its work again; see `usher runs`" end
    local command = "usher run --resume " .. run.run
    local hidden = M.hides_argument(run) and ", and ask for each `?`" or ""
    if run.script:match "^%S*" == "stdin" then -- No machine keeps a script from standard input.
        return ("`%s -` finishes it, with the same script and arguments%s"):format(command, hidden)
    end
    return ("`%s` finishes it on the machine where %s started it; elsewhere, add the script and its arguments%s")
        :format(command, run.user ~= "" and run.user or "someone", hidden)
end

--- Returns the choices of somebody whose start the run blocks.
---@param run table
---@return string
function M.finish_or_repeat(run)
    return ("%s; --again starts anew, and may repeat its %s"):format(M.finish(run), M.writes(run))
end

--- Returns the warning for a start that `--again` has let pass the run.
---@param run table
---@return string
function M.repetition(run)
    return ("warning: --again starts from the beginning, and may repeat the %s of run %s")
        :format(M.writes(run), M.named(run))
end

return M
