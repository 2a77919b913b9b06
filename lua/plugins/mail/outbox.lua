--- Adds the jobs that send mails. A job's data contains the order's ID, but not the buyer's name or address.
local describe = require "describe"

local M = {}

local ATTEMPTS = 1000 -- With this many attempts, a failing mail is retried for about a week.
local SEND_MS, WAIT_MS_MAX = 500, 30000 -- How soon and how late a mail looks again whether the one before it has left.

--- A job's data. A job for a change has only `order`, `index` and `change`. changes.complete adds the rest.
---@class MailJob: MailChange
---@field index? integer The log index at which the job was added.
---@field change? string The ID of the MailChange that the mail reports.
---@field event? string For a reminder or a changed start, the event's ID.
---@field start_index? integer For a reminder, the result of M.start_index when the job was added.
---@field old_hall? string For a changed hall, the one that the buyer knew.
---@field old_seats? string The labels there, if they have changed.
---@field old_start? integer For a changed start, the one that buyers were last told.
---@field reason? string Why the start has changed.
---@field passed_by? string For tickets that were passed on, the ID of the giver's record.
---@field letter? string The key of the Letter to send.
---@field amount? integer The refund that is due, or for the kind "refund", the refund that was made.

--- Rejects the request unless the plugin itself has sent it.
---@param tx Tx
function M.require_plugin(tx)
    if tx.user.name ~= "plugin:" .. tx.plugin.name then
        deny { code = "NOPERM", message = "only the mail plugin can run this command" }
    end
end

--- Returns the key under which the StartChange of an event is stored.
---@param event_id string
---@return string
function M.start_change_key(event_id) return "start/" .. event_id end

--- Returns the log index at which an event's start was last changed, or 0 if it has not been changed.
---@param tx Tx
---@param event_id string
---@return integer
function M.start_index(tx, event_id) return (tx:get(M.start_change_key(event_id)) or {}).index or 0 end

--- The key, ORDER/INDEX/WHAT, prevents duplicates within a transaction, and lets later mails find the job.
local function add_job(tx, data, what)
    data.index = tx.index
    tx:enqueue("send", data, { attempts = ATTEMPTS, key = ("%s/%d/%s"):format(data.order, data.index, what) })
end

--- Adds a job that sends a mail of this `kind` to the order's buyer. `details` has extra data for the mail, such as an
--- event. Repeated calls in one transaction for the same order, kind and event add only one job.
---@param tx Tx
---@param order Order
---@param kind string
---@param details? table Further fields of the MailJob.
---@return string owner The result of describe.owner.
function M.enqueue(tx, order, kind, details)
    local data = details or {}
    data.kind, data.order, data.owner = kind, order.id, describe.owner(order)
    add_job(tx, data, kind .. "/" .. (data.event or data.letter or data.passed_by or ""))
    return data.owner
end

--- Adds the job that reports a MailChange.
---@param tx Tx
---@param order Order
---@param id string
function M.enqueue_change(tx, order, id) add_job(tx, { order = order.id, change = id }, "change/" .. id) end

--- Returns how long a mail must wait for earlier ones about its order, or nil. Jobs run at the same time, on several
--- nodes, and are retried separately, so it would otherwise overtake them.
---
--- An earlier mail that has put itself off is not waited for. One with the seats of an order that has ended does that
--- until the mail about the end has left (changes.wait_for_undo).
---@param tx Tx
---@param job MailJob
---@param order Order
---@return integer? wait_ms
function M.wait_for_earlier(tx, job, order)
    local wait_ms
    for _, other in ipairs(job.index and tx:jobs("send", order.id .. "/") or {}) do
        local index, what = other.key:match "^%w+/(%d+)/([%w_]+)"
        if index and tonumber(index) < job.index then
            local may_be_in_line = not job.ended and (what == "change" or describe.is_live(order))
            local due_ms = other.due_at - tx.now
            if other.state == "failing" or due_ms <= (may_be_in_line and WAIT_MS_MAX + SEND_MS or 0) then
                wait_ms = math.max(wait_ms or 0, math.min(math.max(due_ms, 0), WAIT_MS_MAX) + SEND_MS)
            end
        end
    end
    return wait_ms
end

--- Schedules a reminder for each of the order's events whose reminder time is still in the future. It does nothing if
--- the setting `remind` is off.
---@param tx Tx
---@param order Order
---@param owner? string The result of describe.owner, if the caller has it.
function M.schedule_reminders(tx, order, owner)
    local settings, previous_event = tx.plugin.settings, nil
    for _, place in ipairs(settings.remind and order.seats or {}) do
        local event = place.event
        local starts_at = event ~= previous_event and event.starts_at
        if starts_at and starts_at - settings.remind_before > tx.now then
            local id = event.id
            local index = M.start_index(tx, id)
            owner = owner or describe.owner(order)
            -- A job is not added if another job has the same `key`, which prevents duplicate reminders. `index` changes
            -- whenever the event's start time changes, so a rescheduled event gets a new reminder.
            tx:enqueue("remind",
                { kind = "reminder", order = order.id, owner = owner, event = id, start_index = index },
                { at = starts_at - settings.remind_before, attempts = ATTEMPTS,
                    key = ("%s/%s/%d"):format(owner, id, index) })
        end
        previous_event = event
    end
end

return M
