--- The checks of `doctor` for work that the leader delivers at least once: webhook messages and durable jobs.
-- luacheck: read globals now
local check_schedules = require "features.jobs.node.schedule_check"

--- `doctor` warns when a plugin or the policy has used at least this fraction of its limit for jobs.
local NEARLY_FULL = 0.8

--- Builds a warning for the `doctor` command about a stuck webhook or job queue. `waiting` is the number of undelivered
--- messages or jobs.
local function stuck_warning(check, queue, problem, waiting, last_error, advice)
    local text = ("%s %s, %d waiting%s"):format(queue, problem, waiting, last_error and ": " .. last_error or "")
    return { check = check, status = "warn", text = text, advice = advice }
end

--- Returns the `doctor` warning for a webhook that is failing or has stopped, or nil.
local function webhook_problem(webhook)
    -- Prefer the live status on this node (`webhook.here`) to the status that was last stored (`webhook.noted`).
    local name, status = webhook.webhook, webhook.here or webhook.noted or {}
    if status.state == "failing" then
        return stuck_warning("webhooks", name, "is not accepting messages", status.waiting, status.last,
            ("`webhooks --test %s` shows its response"):format(name))
    elseif status.state == "ended" then
        return stuck_warning("webhooks", name, "was stopped by its receiver (410)", status.waiting or 0, nil,
            ("`webhooks --retry %s`, or remove it from the profile"):format(name))
    end
end

--- They are not lost yet, because another node may have them.
local function lacking_messages(webhook)
    if not (webhook.here or webhook.noted or {}).lacking then return nil end
    return { check = "webhooks", status = "warn", text = "the leader lacks messages for " .. webhook.webhook,
        advice = "its receiver will get `missed` instead, unless a node that has them becomes the leader first" }
end

local function lost_messages(webhook)
    if not (webhook.here or webhook.noted or {}).missed_at then return nil end
    return { check = "webhooks", status = "warn", text = webhook.webhook .. " has lost messages",
        advice = ("let its receiver read the feed; `webhooks --retry %s` ends this warning")
            :format(webhook.webhook) }
end

--- Returns the `doctor` warning for a job queue that needs attention, or nil.
local function queue_problem(queue)
    local name, waiting = queue.queue, queue.waiting + queue.failing
    local owner = name:match "^[^/]*" -- A queue's name starts with "policy/" or with the name of a plugin.
    local function row(problem, advice) return stuck_warning("jobs", name, problem, waiting, queue.error, advice) end
    if waiting > 0 and queue.state == "paused" then
        return row("is paused", "`jobs resume` continues all queues")
    elseif waiting > 0 and not queue.handled then
        local remedy = owner == "policy" and "add a node script that calls on_job()"
            or ("check `plugin list`, and enable or upgrade %s"):format(owner)
        return row("has no handler on this node", remedy .. ", or run `jobs drop " .. name .. "`")
    elseif queue.dead > 0 then
        return row(("has %d dead jobs"):format(queue.dead),
            ("see `jobs list %s --state dead`, then use `jobs retry` or `jobs drop`"):format(name))
    elseif queue.failing > 0 then
        return row(("has %d failing jobs"):format(queue.failing),
            ("see `jobs list %s --state failing`; `jobs retry %s` skips the backoff"):format(name, name))
    elseif queue.state == "late" then
        return row(("is %d minutes late"):format((now() - queue.due_at) // 60000),
            "run `ps` and `doctor` on the leader: its handler is slow or missing")
    end
end

--- Returns each job owner (a plugin or the policy) with the share that it uses of the limit on the number or the total
--- size of its jobs. At the limit, transactions that add a job are rejected. `is_full` means more than 99%.
---@param queues table[] The first result of node.jobs().
---@param limits { jobs: integer, bytes: integer } Its second result.
---@return { name: string, share: number, is_full: boolean }[]
local function usage(queues, limits)
    local owners, by_name = {}, {}
    for _, queue in ipairs(queues) do
        local name = queue.queue:match "^[^/]*" -- A queue's name has the form OWNER/JOB.
        local owner = by_name[name] or { name = name, jobs = 0, bytes = 0 }
        if not by_name[name] then owners[#owners + 1], by_name[name] = owner, owner end
        owner.jobs, owner.bytes = owner.jobs + queue.waiting + queue.failing + queue.dead, owner.bytes + queue.bytes
        owner.share = math.max(owner.jobs / limits.jobs, owner.bytes / limits.bytes)
        owner.is_full = owner.share > 0.99
    end
    return owners
end

--- Appends a `doctor` row for each job owner that is near one of its limits.
local function add_full_owners(rows, queues, limits)
    for _, owner in ipairs(usage(queues, limits)) do
        if owner.share >= NEARLY_FULL then
            rows[#rows + 1] = { check = "jobs", status = owner.is_full and "error" or "warn",
                text = ("the job queue of %s is %.0f%% full; when it is full, requests that add a job are rejected")
                    :format(owner.name, owner.share * 100),
                advice = ("`jobs list %s` shows its queues, and `jobs drop` deletes jobs"):format(owner.name) }
        end
    end
end

local function check_webhooks(view)
    if view.is_copy then return end
    local rows = {}
    for _, webhook in ipairs(view.node.webhooks()) do
        rows[#rows + 1] = webhook_problem(webhook)
        rows[#rows + 1] = lacking_messages(webhook)
        rows[#rows + 1] = lost_messages(webhook)
    end
    return rows
end

--- Returns a warning for each stuck job queue. If jobs are waiting and no queue has a problem, the row is "ok".
local function check_jobs(view)
    if view.node.gate() ~= "open" then return end -- The check `copy` says why none runs.
    local rows, waiting = {}, 0
    local queues, limits = view.node.jobs()
    for _, queue in ipairs(queues) do
        local is_expected = view.is_copy and queue.failing + queue.dead > 0 -- Its mails and requests fail.
        local row = not is_expected and queue_problem(queue) or nil
        local effect = row and queue.failing + queue.dead > 0 and view.effect_of(queue.queue)
        if row and effect then row.text, row.grace_minutes = effect .. ": " .. row.text, 1 end
        rows[#rows + 1] = row
        waiting = waiting + queue.waiting
    end
    add_full_owners(rows, queues, limits)
    if rows[1] or waiting == 0 then return rows end
    return { check = "jobs", status = "ok", text = ("%d waiting"):format(waiting), advice = "" }
end

return { order = 40, check_webhooks, check_jobs, check_schedules, usage = usage }
