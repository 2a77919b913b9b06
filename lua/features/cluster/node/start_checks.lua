--- The check of `doctor` that the nodes would start again (src/node/next_start.h).
-- luacheck: read globals json sleep
local row = require("base.health").row

local M = {}

local POLLS_MAX, POLL_SECONDS = 1000, 0.004

--- Returns the findings of a trial that begins now. If a disk or a resolver hangs, they are those of the last one.
---@return table[]? rows Nil if no trial has ever finished.
local function try_start(node)
    local finished, is_running, rows = node.try_start(0)
    if not finished then return nil end
    local wanted = finished + (is_running and 2 or 1)
    for _ = 1, POLLS_MAX do
        finished, _, rows = node.try_start(wanted)
        if finished >= wanted then break end
        sleep(POLL_SECONDS)
    end
    return finished > 0 and rows or nil
end

--- The trial only compiles the node scripts. A finding is a warning, because its line may never run.
local function check_scripts(node, rows)
    local paths = {}
    for i, script in ipairs(node.scripts()) do paths[i] = script.script end
    for _, text in ipairs(paths[1] and node.on_worker("checker.scripts.for_doctor", json.encode(paths)) or {}) do
        rows[#rows + 1] = row("start", "warn", text, "correct the script before the node starts again")
    end
end

--- The rows `profile` name missing variables, which the running node lacks too.
local function would_start(rows)
    for _, finding in ipairs(rows) do
        if finding.check ~= "profile" then return false end
    end
    return true
end

---@type HealthCheck
function M.check(view)
    local rows = try_start(view.node)
    if rows and would_start(rows) then check_scripts(view.node, rows) end
    if rows and would_start(rows) then
        rows[#rows + 1] = row("start", "ok", "the profile and its files would load again")
    end
    rows = rows or {}
    for _, member in ipairs(view.fresh) do
        if member.vitals.start_fails and not member.self then
            -- The member itself tells first, because it knows the cause.
            rows[#rows + 1] = { check = "start", status = "error", text = member.address .. " would not start again",
                advice = "`doctor` on that node shows why", grace_minutes = 24 * 60 }
        end
    end
    return rows
end

return M
