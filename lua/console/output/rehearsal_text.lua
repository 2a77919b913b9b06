--- The rehearsal with which `policy deploy` and `plugin install` begin: its summary, and what stops them.
local host = require "base.host"
local program = require "console.program"
local verdict = require "node.rehearsal.verdict"

local M = {}

local EXAMPLES = 3

local DIFFERENT = { { "refused_now", "now rejected" }, { "granted_now", "now accepted" },
    { "other_seats", "with different seats" }, { "other_price", "with a different price" },
    { "other_hold", "held for a different time" } }

local function counted(n, what) return ("%d %s%s"):format(n, what, n == 1 and "" or "s") end

-- Formats the rejections by rule, such as " (max_per_customer 2, no_orphans 1)".
local function rules_of(report)
    local out = {}
    for i, one in ipairs(report.rules or {}) do out[i] = ("%s %d"):format(one.rule, one.count) end
    return #out > 0 and " (" .. table.concat(out, ", ") .. ")" or ""
end

--- An older node does not report the original amounts.
local function prices_of(report)
    local before = report.price_before
    return before and (", which would cost %d instead of %d in total (minor units)")
        :format(before + report.other_price.money, before) or ""
end

local function is_repriced(example) return example.was == example.now and example.money ~= 0 end

--- Returns the first few examples, and the first with another price if that is not among them.
local function examples_of(report)
    local chosen, has_price = {}, false
    for i, example in ipairs(report.examples or {}) do
        if i <= EXAMPLES or is_repriced(example) and not has_price then chosen[#chosen + 1] = example end
        has_price = has_price or is_repriced(example)
    end
    return chosen
end

local function summary(report, kind)
    local requests = report.requests or 0
    if requests == 0 then return "there are no recorded requests to rehearse yet" end
    if report.same == requests then
        return ("rehearsed: the last %s would get the same result"):format(counted(requests, "request"))
    end
    local lines = { ("rehearsed: of the last %s, %d would get the same result"):format(
        counted(requests, "request"), report.same) }
    for _, difference in ipairs(DIFFERENT) do
        local field, description = difference[1], difference[2]
        local tally = report[field] or {}
        if (tally.count or 0) > 0 then
            lines[#lines + 1] = ("  %d %s: %s%s"):format(tally.count, description, counted(tally.seats, "seat"),
                field == "refused_now" and rules_of(report) or field == "other_price" and prices_of(report) or "")
        end
    end
    for _, example in ipairs(examples_of(report)) do
        local before = is_repriced(example) and example.money_before
        local result = example.message or before and ("%d instead of %d"):format(before + example.money, before)
        lines[#lines + 1] = ("  for example `%s`%s"):format(example.command or "?", result and ": " .. result or "")
    end
    if kind ~= "deployment" then lines[#lines + 1] = ("`usher %s rehearse PATH` shows the full report"):format(kind) end
    return table.concat(lines, "\n")
end

-- A rehearsal changes nothing, so another node can repeat it.
local ATTEMPTS, NODE_LOST = 3, { UNKNOWN = true, IO = true, NOTREADY = true }

--- Rehearses a policy or a plugin and prints the summary. Fails if the candidate raises new errors or the rehearsal
--- breaks, unless `args` has --force.
--- Returns the number of accepted requests that the candidate would reject, and whether a sample purchase
--- raises an error that --force does not cover.
---@param connection table
---@param kind "policy"|"plugin"
---@param words string[] The arguments of the verb `rehearse`.
---@param args string[] The user's arguments.
---@return integer rejected
---@return boolean? sample_fails
function M.run(connection, kind, words, args)
    local function send(...) -- A stream has no time limit.
        local request = program.join({ "usher:" .. kind, "rehearse" }, words, { ... })
        local json, problem
        for _ = 1, ATTEMPTS do
            json, problem = program.try(connection.stream, connection, request, { activity = "rehearsing" })
            if json or not NODE_LOST[problem.code] then break end
        end
        return json, problem
    end
    local json, problem = send "--quick"
    if problem and problem.code == "BADARG" then json, problem = send() end -- An older node lacks the option.
    if not json then
        -- The deployment says which permission it lacks.
        if problem.code == "NOPERM" or problem.code == "NOAUTH" then return 0 end
        if not program.has_option(args, "--force") then
            program.fail(problem.code, verdict.without_report(problem, kind))
        end
        program.note("the rehearsal was skipped: " .. problem.message)
        return 0
    end
    return M.judge(host.json.decode(json), kind, args)
end

--- Does for a report what `run` does after its rehearsal.
---@param report table
---@param kind "policy"|"plugin"|"deployment"
---@param args string[]
---@return integer rejected
---@return boolean? sample_fails
function M.judge(report, kind, args)
    if not report.stopped then program.note(verdict.printable(summary(report, kind))) end
    if report.not_rebuilt > 0 then
        program.note(counted(report.not_rebuilt, "request") .. " could not be replayed, as after a random choice or "
            .. "under an earlier policy, so the rehearsal says nothing about how this " .. kind .. " treats them")
    end
    for _, warning in ipairs(verdict.warnings(report, kind)) do program.note("warning: " .. warning) end
    if not program.has_option(args, "--force") then
        local message, hint = verdict.refusal(report, kind)
        if message then program.fail("DENIED", message, hint) end
    elseif verdict.failure(report) then
        program.note("warning: " .. verdict.failure(report))
    end
    return report.refused_now.count,
        not program.has_option(args, "--force") and verdict.sample_error(report, kind) ~= nil
end

--- Prints what a rehearsal has against a rollback, and then asks if there is a terminal.
---@param connection table
---@param kind "policy"|"plugin"
---@param args string[] The user's arguments after the verb.
function M.before_rollback(connection, kind, args)
    if program.has_option(args, "--no-test") or program.has_option(args, "--force") then return end
    local others = program.without(args, { ["--yes"] = true, ["--dry-run"] = true })
    local json = program.try(connection.call, connection,
        program.join({ "usher:" .. kind, "rollback", "--check" }, others))
    local warnings = json and host.json.decode(json).warnings or {}
    for _, warning in ipairs(warnings) do program.note("warning: " .. warning) end
    local may_ask = #others == #args and program.can_ask(io.stderr)
    if warnings[1] and may_ask and not program.confirm(io.stderr, "Roll back anyway? [y/N] ") then
        program.fail("DENIED", "nothing was rolled back")
    end
end

return M
