--- Decides from a rehearsal's report whether a deployment would stop sales. The client and the node both use it.
local M = {}

--- A policy or a plugin must not send escape sequences to the terminal.
M.printable = require("base.safe_text").lines

--- Returns the message and the hint for a report that must stop a deployment, or nil.
---@param report table The response of `policy rehearse` or `plugin rehearse`.
---@return string? message
---@return string? hint
function M.failure(report)
    if report.migration and report.migration.error then
        return "the migration fails: " .. M.printable(report.migration.error),
            "correct it before you install the plugin"
    end
    local count, first = report.new_failures or 0, report.first_failure
    if count == 0 then return nil end
    return M.printable(("%s%d request%s would fail with %s, first `%s`: %s")
        :format(report.stopped and "at least " or "", count, count == 1 and "" or "s", first.now, first.command,
            first.message)),
        "to debug it, add that request to a spec and run `usher policy debug SPEC`"
end

--- Like `failure`, but as the error of a deployment that is refused.
---@param report table
---@param kind "policy"|"plugin"|"deployment"
---@return string? message
---@return string? hint
function M.refusal(report, kind)
    local message, hint = M.failure(report)
    if not message then return nil end
    return ("nothing was %s, because %s"):format(kind == "plugin" and "installed" or "deployed", message),
        hint .. "; --force overrides this check"
end

--- Returns the message and the hint for a deployment whose rehearsal has ended without a report.
---@param problem { code?: string, message: string, hint?: string }
---@param kind "policy"|"plugin"
---@return string message
---@return string? hint
function M.without_report(problem, kind)
    -- With these codes, the deployment itself would be rejected.
    if problem.code == "BADARG" or problem.code == "CONFLICT" then return problem.message, problem.hint end
    local advice = (problem.hint or "") ~= "" and problem.hint .. "; " or ""
    return ("nothing was %s, because the rehearsal failed: %s")
        :format(kind == "plugin" and "installed" or "deployed", problem.message),
        advice .. "--force overrides this check"
end

--- The sample commands that stand for only a part of the sales.
local PARTS = { ["usher:prices"] = "some ticket types or categories", ["usher:book"] = "standing tickets",
    ["usher:best"] = "a customer who is already known", ["usher:cancel"] = "a cancellation" }

local function has_failed(sample) return sample ~= nil and (sample.failed or sample.code == "INTERNAL") end

--- Returns a warning if a sample purchase has raised an error, or nil.
---@param report table
---@param what string What was tried, such as "policy".
---@return string?
function M.sample_error(report, what)
    local sample = report.sample
    if not has_failed(sample) then return nil end
    local part = PARTS[sample.command] or require("base.console_declarations").command(sample.command or "").sample
    if part then return M.printable(("this %s fails for %s: %s %s"):format(what, part, sample.code, sample.message)) end
    return M.printable(("this %s may STOP ALL SALES%s: a sample purchase fails: %s %s")
        :format(what, sample.guest and " TO GUESTS" or "", sample.code, sample.message))
end

--- Returns a warning if at least half of the sales, or else of the holds, would have been rejected.
local function lost_sales(report, kind)
    for _, what in ipairs { "sale", "hold" } do
        local count, refused = report[what .. "s"] or 0, report[what .. "s_refused"]
        if count > 0 and refused * 2 >= count then
            return ("this %s %swould have rejected %d of the last %d %s%s"):format(kind,
                report.sample_sold and "" or "may stop all sales: it ", refused, count, what, count == 1 and "" or "s")
        end
    end
end

--- Returns what speaks against a deployment without stopping it.
---@param report table
---@param kind "policy"|"plugin"|"deployment"
---@return string[]
function M.warnings(report, kind)
    local warnings, sample = {}, report.sample
    if has_failed(sample) then
        warnings[1] = not M.failure(report) and M.sample_error(report, kind) or nil
    elseif sample and sample.code then
        warnings[1] = M.printable(("a sample purchase fails: %s %s"):format(sample.code, sample.message))
    end
    warnings[#warnings + 1] = not M.failure(report) and lost_sales(report, kind) or nil
    warnings[#warnings + 1] = report.warning and M.printable(report.warning)
    return warnings
end

return M
