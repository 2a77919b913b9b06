--- The rehearsal with which `policy deploy` and `plugin install` begin: its summary, and what stops them.
local host = require "base.host"
local program = require "console.program"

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
    lines[#lines + 1] = ("`usher %s rehearse PATH` shows the full report"):format(kind)
    return table.concat(lines, "\n")
end

--- A policy or a plugin must not send escape sequences to the terminal.
local function printable(text) return (text:gsub("[^\n%C]", "?")) end

--- Returns the message and the hint for a report that must stop a deployment, or nil.
---@param report table The response of `policy rehearse` or `plugin rehearse`.
---@return string? message
---@return string? hint
function M.failure(report)
    if report.migration and report.migration.error then
        return "the migration fails: " .. printable(report.migration.error), "correct it before you install the plugin"
    end
    local count, first = report.new_failures, report.first_failure
    if not count then -- An older node reports no more than its examples.
        count = 0
        for _, example in ipairs(report.examples or {}) do
            if example.now == "INTERNAL" then count, first = count + 1, first or example end
        end
    end
    if count == 0 then return nil end
    return printable(("%s%s would fail with INTERNAL, first `%s`: %s")
        :format(report.stopped and "at least " or "", counted(count, "request"), first.command, first.message)),
        "to debug it, add that request to a spec and run `usher policy debug SPEC`"
end

--- Rehearses a policy or a plugin and prints the summary. Fails if the candidate raises new errors, unless `args` has
--- --force. Returns the number of accepted requests that the candidate would reject.
---@param connection table
---@param kind "policy"|"plugin"
---@param words string[] The arguments of the verb `rehearse`.
---@param args string[] The user's arguments.
---@return integer
function M.run(connection, kind, words, args)
    local function send(...) -- A stream has no time limit.
        local request = program.join({ "usher:" .. kind, "rehearse" }, words, { ... })
        return program.try(connection.stream, connection, request, {})
    end
    local json, problem = send "--quick"
    if problem and problem.code == "BADARG" then json, problem = send() end -- An older node lacks the option.
    if not json then
        program.note("the rehearsal was skipped: " .. problem.message)
        return 0
    end
    local report = host.json.decode(json)
    if not report.stopped then program.note(printable(summary(report, kind))) end
    if report.not_rebuilt > 0 then program.note(counted(report.not_rebuilt, "request") .. " could not be replayed") end
    if report.sample and report.sample.code then
        program.note(printable(("warning: a sample purchase fails: %s %s")
            :format(report.sample.code, report.sample.message)))
    end
    local message, hint = M.failure(report)
    -- If all holds are rejected, their confirmations may still be replayed successfully, so half of the sales suffice.
    if not message and (report.sales or 0) > 0 and report.sales_refused * 2 >= report.sales then
        program.note(("warning: this %s may stop all sales: it would have rejected %d of the last %s")
            :format(kind, report.sales_refused, counted(report.sales, "sale")))
    end
    if message and program.has_option(args, "--force") then
        program.note("warning: " .. message)
    elseif message then
        program.fail("DENIED", ("nothing was %s, because %s"):format(kind == "policy" and "deployed" or "installed",
            message), hint .. "; --force overrides this check")
    end
    return report.refused_now.count
end

return M
