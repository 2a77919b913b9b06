--- Repeats a write that works in steps until it is done, and joins the responses. The command line, the console and
--- `usher.COMMAND` in scripts share it. A response with `next` or `after` is not the last one.
local M = {}

--- What the type of such a response declares as `steps`. Its lists are appended, and other fields are replaced.
---@class Stepping
---@field count string The field that counts a step's work. The field `total`, if present, counts that of all steps.
---@field label string What is counted, such as "orders cancelled".
---@field done? string The field that the last step sets to true. Repeating that step fails with NOTFOUND.
---@field hint? string What to do if a later step fails or is interrupted.
---@field add? fun(earlier: table, step: table) Adds further sums of the earlier steps to `step`.

local IS_OUTAGE = { UNKNOWN = true, NOQUORUM = true, NOTREADY = true, BUSY = true }
local TRIES, PAUSE_SECONDS = 50, 0.2

--- Calls `send` again while the cluster has no leader. The step must be safe to repeat.
---@param sleep fun(seconds: number)
---@param send fun(...: any): any, string?, string?, string?
---@return any response, string? message, string? code, string? hint
function M.despite_failover(sleep, send, ...)
    for _ = 2, TRIES do
        local response, message, code, hint = send(...)
        if response ~= nil or not IS_OUTAGE[code] then return response, message, code, hint end
        sleep(PAUSE_SECONDS)
    end
    return send(...)
end

--- A cheap test, which tells whether `of` is worth calling.
---@param response any
---@return any
function M.may_continue(response)
    return type(response) == "table" and (rawget(response, "next") or rawget(response, "after"))
end

---@param definition? table The command, as `commands` lists it.
---@return Stepping?
function M.of(definition)
    if not (definition and definition.response) or definition.read then return nil end
    for _, declared in ipairs(require "node.api.types") do
        if declared.name == definition.response then return declared.steps end
    end
end

--- Returns the words of the next step, which needs a request ID of its own, and whether they are a dry run.
---@param words string[]
---@param after? string
---@return string[], boolean
function M.next_words(words, after)
    local request_words = require "base.request_words"
    local rest = request_words.without(words,
        { ["--request"] = request_words.WITH_VALUE, ["--after"] = request_words.WITH_VALUE })
    if after then table.insert(rest, 2, "--after=" .. after) end
    return rest, #request_words.without(rest, { ["--dry-run"] = request_words.FLAG }) < #rest
end

local function join(steps, whole, step)
    if steps.add then steps.add(whole, step) end
    step[steps.count] = step.total or (whole[steps.count] or 0) + (step[steps.count] or 0)
    whole.next, whole.after, whole.total, step.total = nil, nil, nil, nil
    for field, value in pairs(step) do
        local list = type(whole[field]) == "table" and whole[field][1] and whole[field]
        whole[field] = list and table.move(value, 1, #value, #list + 1, list) or value
    end
end

--- Sends the remaining steps, and adds their responses to the first one.
---@param steps Stepping
---@param words string[] The first request.
---@param whole table Its response.
---@param send fun(words: string[]): table?, string?, string?, string?
---@param report? fun(count: integer)
---@return table? whole, string? message, string? code, string? hint
function M.finish(steps, words, whole, send, report)
    while M.may_continue(whole) do
        local following, is_dry_run = M.next_words(words, whole.after)
        if is_dry_run and not whole.after then break end -- It would do the same step again.
        if report then report(whole[steps.count] or 0) end
        local step, message, code, hint = send(following)
        -- The leader may have finished the work, or the response to the last step may be lost. Its repetition then has
        -- no count, or finds nothing to do.
        if steps.done and (code == "NOTFOUND" or step and step[steps.done] ~= false and not step[steps.count]) then
            step = { [steps.done] = true, incomplete = true }
        end
        if not step and is_dry_run then return nil, message, code, hint end
        if not step then
            return nil, ("%s (%s so far: %d)"):format(message, steps.label, whole[steps.count] or 0), code,
                steps.hint or "run the command again to continue"
        end
        join(steps, whole, step)
    end
    return whole
end

return M
