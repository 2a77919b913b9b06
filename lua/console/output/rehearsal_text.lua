--- The rehearsal with which `policy deploy` and `plugin install` begin: its summary, and what stops them.
local host = require "base.host"
local program = require "console.program"
local verdict = require "node.rehearsal.verdict"

local M = {}

local EXAMPLES = 3

--- The kinds of difference. With `has_seats`, the number of seats follows.
local DIFFERENT = {
    { "refused_now", "now rejected", has_seats = true }, { "granted_now", "now accepted", has_seats = true },
    { "other_refusal", "rejected with a different code" }, { "other_seats", "with different seats", has_seats = true },
    { "other_price", "with a different price", has_seats = true },
    { "other_hold", "held for a different time", has_seats = true },
    { "other_ledger", "with different amounts in the ledger" }, { "other_data", "with different stored data" },
    { "other_jobs", "with different jobs" }, { "other_messages", "with different messages" },
}

local function counted(n, what) return ("%d %s%s"):format(n, what, n == 1 and "" or "s") end

-- Formats the rejections by rule, such as " (max_per_customer 2, no_orphans 1)".
local function rules_of(report)
    local out = {}
    for i, one in ipairs(report.rules or {}) do out[i] = ("%s %d"):format(one.rule, one.count) end
    return #out > 0 and " (" .. table.concat(out, ", ") .. ")" or ""
end

local function prices_of(report)
    local before = report.price_before
    return before and (", which would cost %d instead of %d in total (minor units)")
        :format(before + report.other_price.money, before) or ""
end

local function is_repriced(example) return example.was == example.now and example.money ~= 0 end

--- Returns the first example of each kind, and further ones if those are few.
local function examples_of(report)
    local examples, is_first, seen, spare = report.examples or {}, {}, {}, EXAMPLES
    for i, example in ipairs(examples) do
        local kind = example.kind or ("%s %s %s"):format(example.was, example.now, is_repriced(example))
        is_first[i], seen[kind] = not seen[kind], true
        if is_first[i] then spare = spare - 1 end
    end
    local chosen = {}
    for i, example in ipairs(examples) do
        if is_first[i] or spare > 0 then chosen[#chosen + 1] = example end
        if not is_first[i] then spare = spare - 1 end
    end
    return chosen
end

local function result_of(example)
    if example.message or example.change then return example.message or example.change end
    if example.was ~= example.now then return "accepted instead of " .. example.was end
    local before = is_repriced(example) and example.money_before
    if before then return ("%d instead of %d"):format(before + example.money, before) end
    for _, difference in ipairs(DIFFERENT) do
        if difference[1] == example.kind then return difference[2] end
    end
end

local function difference_line(report, difference)
    local field, tally = difference[1], report[difference[1]]
    local count = type(tally) == "table" and tally.count or tally
    if (count or 0) == 0 then return nil end
    local line = ("  %d %s"):format(count, difference[2])
    if difference.has_seats and tally.seats > 0 then line = line .. ": " .. counted(tally.seats, "seat") end
    if field == "refused_now" then return line .. rules_of(report) end
    return field == "other_price" and line .. prices_of(report) or line
end

--- Says how much the replayed requests prove.
local function evidence(report)
    local sales = report.sales or 0
    if sales > 0 then return "the rehearsal covered " .. counted(sales, "sale") end
    if (report.holds or 0) > 0 then return "the rehearsal covered holds, but no sale" end
    return "none of them was a sale, so the rehearsal says nothing about sales"
end

local function summary(report)
    local requests, lines = report.requests or 0, {}
    if requests == 0 then
        lines[1] = (report.unaffected or 0) > 0 and "no recorded requests ran the policy, so nothing was rehearsed"
            or "there are no recorded requests to rehearse yet"
    elseif report.same == requests then
        lines[1] = ("rehearsed: no difference was found in the last %s; %s")
            :format(counted(requests, "request"), evidence(report))
    else
        lines[1] = ("rehearsed: of the last %s, %d would be decided differently; %s")
            :format(counted(requests, "request"), requests - report.same, evidence(report))
    end
    for _, difference in ipairs(DIFFERENT) do lines[#lines + 1] = difference_line(report, difference) end
    for _, example in ipairs(examples_of(report)) do
        local result = result_of(example)
        lines[#lines + 1] = ("  for example `%s`%s"):format(example.command or "?", result and ": " .. result or "")
    end
    return table.concat(lines, "\n")
end

local function gap(report, kind)
    if report.not_rebuilt == 0 then return nil end
    return counted(report.not_rebuilt, "request") .. " could not be replayed, so the rehearsal says nothing about "
        .. "how this " .. kind .. " treats them"
end

--- Returns the response of `policy rehearse` or `plugin rehearse` in sentences.
---@param report table
---@return string
function M.text(report)
    local kind = report.plugin and "plugin" or "policy"
    local lines = { summary(report) }
    lines[#lines + 1] = gap(report, kind)
    if report.nodes_missing > 0 then
        lines[#lines + 1] = ("%d of the nodes did not send the requests that they had rejected")
            :format(report.nodes_missing)
    end
    if report.migration and report.migration.steps > 0 and not report.migration.error then
        lines[#lines + 1] = ("the migration succeeds in %s"):format(counted(report.migration.steps, "step"))
    end
    local failure = verdict.failure(report)
    lines[#lines + 1] = failure and "error: " .. failure
    for _, warning in ipairs(verdict.warnings(report, kind)) do lines[#lines + 1] = "warning: " .. warning end
    lines[#lines + 1] = "`-w json` shows the full report"
    return verdict.printable(table.concat(lines, "\n"))
end

-- A rehearsal changes nothing, so another node can repeat it.
local ATTEMPTS, NODE_LOST = 3, { UNKNOWN = true, IO = true, NOTREADY = true }

--- Tells whether a deployment is rehearsed. Only --force passes an error, so --no-test alone does not skip that.
---@param o Invocation
---@return boolean
function M.is_wanted(o) return not (o.no_test and o.force) end

--- Rehearses a policy or a plugin and prints the summary. Fails if the rehearsal finds an error or breaks, unless
--- `is_forced` is set.
---@param connection table
---@param kind "policy"|"plugin"
---@param words string[] The arguments of the verb `rehearse`.
---@param is_forced? boolean Whether the user gave --force.
---@return table? report
function M.run(connection, kind, words, is_forced)
    local function send() -- A stream has no time limit.
        local request = program.join({ "usher:" .. kind, "rehearse" }, words, { "--quick" })
        local json, problem
        for _ = 1, ATTEMPTS do
            json, problem = program.try(connection.stream, connection, request, { activity = "rehearsing" })
            if json or not NODE_LOST[problem.code] then break end
        end
        return json, problem
    end
    local json, problem = send()
    if not json then
        -- The deployment says which permission it lacks.
        if problem.code == "NOPERM" or problem.code == "NOAUTH" then return nil end
        if not is_forced then program.fail(problem.code, verdict.without_report(problem, kind)) end
        program.note("the rehearsal was skipped: " .. problem.message)
        return nil
    end
    local report = host.json.decode(json)
    M.judge(report, kind, is_forced)
    return report
end

--- Does for a report what `run` does after its rehearsal.
---@param report table
---@param kind "policy"|"plugin"|"deployment"
---@param is_forced? boolean
function M.judge(report, kind, is_forced)
    if not report.stopped then program.note(program.fitted(verdict.printable(summary(report)), io.stderr)) end
    local gap_text = gap(report, kind)
    if gap_text then program.note(program.fitted(gap_text, io.stderr)) end
    for _, warning in ipairs(verdict.warnings(report, kind)) do program.note("warning: " .. warning) end
    if not is_forced then
        local message, hint = verdict.refusal(report, kind)
        if message then program.fail("DENIED", message, hint) end
    elseif verdict.failure(report) then
        program.note("warning: " .. verdict.failure(report))
    end
end

return M
