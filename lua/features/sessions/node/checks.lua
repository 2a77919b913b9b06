--- The checks of `doctor` for the handlers of scripts. For other nodes, only the kind of problem is known.
local health = require "base.health"

local GRACE_MINUTES = 5 -- Work that enqueues its own next step usually ends sooner.
local CLEAR = "bring what it writes up to date from the feed; `scripts clear` then ends this warning"

local function warning(text, advice, grace_minutes)
    return health.row("scripts", "warn", text, advice, grace_minutes)
end

local function entries(loss)
    if loss.first == loss.last then return ("the log entry %d"):format(loss.first) end
    return ("log entries from %d to %d"):format(loss.first, loss.last)
end

local function loop_warning(loop)
    if loop.job ~= "" then
        return warning(("the job %s of %s has enqueued itself %d times in a row on this node"):format(
            loop.job, loop.script, loop.calls),
            "unless it ends by itself, give it a delay or a schedule", GRACE_MINUTES)
    end
    return warning(("the commit handler at %s has triggered itself %d times in a row on this node"):format(
        loop.at, loop.calls), "each write is another commit, so write only for the commits that need it", GRACE_MINUTES)
end

local function check_this_node(view)
    local rows = {}
    for _, problem in ipairs(view.node.handler_problems()) do
        if problem.kind == "failed" then
            rows[#rows + 1] = warning(("%s has failed to handle %s on this node"):format(problem.script,
                entries(problem)), CLEAR)
        elseif problem.kind == "left" then
            rows[#rows + 1] = warning(("%s was moved or removed while %s waited for it on this node"):format(
                problem.script, entries(problem)), CLEAR)
        elseif problem.kind == "loop" then
            rows[#rows + 1] = loop_warning(problem)
        end
    end
    return rows
end

local function check_other_nodes(view)
    local rows = {}
    for _, member in ipairs(view.fresh) do
        local function warn(problem, grace_minutes)
            rows[#rows + 1] = warning(("on %s, %s"):format(member.address, problem),
                "`doctor` on that node shows the details", grace_minutes)
        end
        if not member.self and member.vitals.script_failed then warn "a script has failed" end
        if not member.self and member.vitals.handler_loops then warn("a handler triggers itself", GRACE_MINUTES) end
    end
    return rows
end

return { order = 15, check_this_node, check_other_nodes }
