--- The checks of `doctor` for the handlers of scripts.
local health = require "base.health"

local GRACE_MINUTES = 120 -- Catching up after maintenance, and work that enqueues its next step, usually end sooner.

--- By the kinds of src/script/hooks/commit_losses.h: the text, and the action of `scripts` that ends the warning.
local LOSSES = {
    gap = { "%s has missed the log entries %d to %d on this node", "reload" },
    failed = { "%s has failed to handle log entries from %d to %d on this node", "clear" },
    left = { "%s was moved or removed while the log entries %d to %d waited for it on this node", "clear" },
}

--- What another node can report, by the field of its vitals.
local REPORTS = {
    { "script_failed", "a script has failed" },
    { "commits_missed", "a script has missed log entries" },
    { "commits_late", "a commit handler is behind", GRACE_MINUTES },
    { "handler_loops", "a handler triggers itself", GRACE_MINUTES },
}

local function warning(text, advice, grace_minutes)
    return health.row("scripts", "warn", text, advice, grace_minutes)
end

local function problem_warning(problem)
    local loss = LOSSES[problem.kind]
    if loss then
        return warning(loss[1]:format(problem.script, problem.first, problem.last),
            ("bring what it writes up to date from the feed; `scripts %s` ends this warning"):format(loss[2]))
    elseif problem.job ~= "" then
        return warning(("the job %s of %s has enqueued itself %d times in a row on this node"):format(problem.job,
            problem.script, problem.calls), "unless it ends by itself, give it a delay or a schedule", GRACE_MINUTES)
    end
    return warning(("the commit handler at %s has triggered itself %d times in a row on this node"):format(problem.at,
        problem.calls), "each write is another commit, so write only for the commits that need it", GRACE_MINUTES)
end

local function check_this_node(view)
    local rows = {}
    for i, problem in ipairs(view.node.handler_problems()) do rows[i] = problem_warning(problem) end
    for _, script in ipairs(view.node.scripts()) do
        for _, handler in ipairs(script.handlers or {}) do
            if handler.late then
                rows[#rows + 1] = warning(("the commit handler at %s is %d entries behind on this node")
                    :format(handler.at, handler.behind), "`scripts hooks` shows its progress", GRACE_MINUTES)
            end
        end
    end
    return rows
end

local function check_other_nodes(view)
    local rows = {}
    for _, member in ipairs(view.fresh) do
        for _, report in ipairs(REPORTS) do
            if not member.self and member.vitals[report[1]] then
                rows[#rows + 1] = warning(("on %s, %s"):format(member.address, report[2]),
                    "`doctor` on that node shows the details", report[3])
            end
        end
    end
    return rows
end

return { order = 15, check_this_node, check_other_nodes }
