--- Sorts what a rehearsal has found into an error, which only --force passes, and advice. The client and the node both
--- use it. An error must be rare and certain.
local M = {}

--- A policy or a plugin must not send escape sequences to the terminal.
M.printable = require("base.safe_text").lines

--- The sample commands that stand for only a part of the sales.
local PARTS = { ["usher:prices"] = "some ticket types or categories", ["usher:book"] = "standing tickets",
    ["usher:best"] = "a customer who is already known", ["usher:cancel"] = "a cancellation" }

local NOT_DONE = { plugin = "installed", change = "changed" }

local function sample_text(sample)
    local command = sample.command or ""
    local part = PARTS[command] or require("base.console_declarations").command(command).sample
        or sample.guest and "a guest"
    return M.printable(("a sample purchase fails%s: %s %s")
        :format(part and " for " .. part or "", sample.code, sample.message))
end

--- A made-up event may lack what the code expects of real ones, such as an attribute.
local function is_certain(sample) return (sample.failed or sample.code == "INTERNAL") and not sample.made_up end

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
    if count > 0 then
        return M.printable(("%s%d request%s would fail with %s, first `%s`: %s")
            :format(report.stopped and "at least " or "", count, count == 1 and "" or "s", first.now, first.command,
                first.message)),
            "to debug it, add that request to a spec and run `usher policy debug SPEC`"
    end
    if is_certain(report.sample or {}) then return sample_text(report.sample), "correct the code or its settings" end
    if report.mistakes then return M.printable(table.concat(report.mistakes, "; ")), "correct the policy" end
end

--- Like `failure`, but as the error of a deployment that is refused.
---@param report table
---@param kind "policy"|"plugin"|"deployment"|"change"
---@return string? message
---@return string? hint
function M.refusal(report, kind)
    local message, hint = M.failure(report)
    if not message then return nil end
    return ("nothing was %s, because %s"):format(NOT_DONE[kind] or "deployed", message),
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
        :format(NOT_DONE[kind] or "deployed", problem.message),
        advice .. "--force overrides this check"
end

--- Returns a warning if at least half of the sales, or else of the holds, would have been rejected.
local function lost_sales(report, kind)
    for _, what in ipairs { "sale", "hold" } do
        local count, refused = report[what .. "s"] or 0, report[what .. "s_refused"]
        if count > 0 and refused * 2 >= count then
            return ("this %s would have rejected %d of the last %d %s%s")
                :format(kind, refused, count, what, count == 1 and "" or "s")
        end
    end
end

--- Returns what speaks against a deployment without stopping it.
---@param report table
---@param kind "policy"|"plugin"|"deployment"
---@return string[]
function M.warnings(report, kind)
    local warnings, sample = {}, report.sample or {}
    warnings[1] = sample.code and not is_certain(sample) and sample_text(sample) or nil
    warnings[#warnings + 1] = not M.failure(report) and lost_sales(report, kind) or nil
    warnings[#warnings + 1] = report.warning and M.printable(report.warning)
    return warnings
end

return M
