--- Notifies ticket holders when an event's start time has changed. A job visits the event's orders in short
--- transactions. Each transaction both stores the job's progress and queues the mails, so a retry never sends a mail
--- twice.
local content = require "content"
local triggers = require "triggers"

local M = {}

local DELAY_MS = 2 * 60 * 1000 -- A manager has this long to correct a mistyped date before any mail is sent.
local STEP_ORDERS = 200 -- One transaction visits at most this many orders, so that other requests need not wait long.
local STEP_PERCENT = 30 -- One batch of orders ends at this percentage of the transaction's budget.

--- The latest change of an event's start. requests.delete_outdated deletes it when the event has started.
---@class StartChange
---@field event string
---@field index integer The log index of the change.
---@field changed_at integer
---@field known_start? integer The start that was valid for all orders booked before the log index `known_before`.
---@field known_before integer
---@field after? string The last order that has been visited.
---@field done? true

--- The hook `reschedule`. It records that an event's start has changed, and queues the job that mails the ticket
--- holders. If the job for an earlier change has not begun, one mail covers both changes.
---@param tx Tx
---@param event Event
---@param previous? integer
function M.record(tx, event, previous)
    local key = content.start_change_key(event.id)
    local earlier = tx:get(key)
    local change = { event = event.id, index = tx.index, changed_at = tx.now, known_before = tx.index }
    -- Record which start time (`known_start`) was told to everyone who booked before the log index `known_before`.
    if not earlier or earlier.done then
        change.known_start = previous
    elseif not earlier.after then -- The job for the earlier change has not visited any order yet.
        change.known_start, change.known_before = earlier.known_start, earlier.known_before
    end -- Otherwise that job is half done, so there is no start time that all buyers know.
    tx:set(key, change)
    tx:enqueue("rescheduled", { event = event.id }, { delay = DELAY_MS })
end

--- Returns whether an order's buyer must be told about a change of the event's start time. No mail is needed if the
--- order was booked after the change, or if the start was changed back to the time that the buyer already knows.
---@param change StartChange
local function needs_mail(order, event, change)
    if order.booked_at > change.changed_at then return false end
    -- If the start was changed back, only orders that were written in between may have seen the other time.
    return event.starts_at ~= change.known_start or order.index >= change.known_before
end

--- Implements the command `mail-rescheduled`, which queues the mails and new reminders for the next batch of orders.
---@param tx Tx
---@return { done: boolean }
function M.step(tx, req)
    local key, event = content.start_change_key(req.event), tx:event(req.event)
    local change = tx:get(key)
    -- If the start time was changed less than DELAY_MS ago, that change came after this job was queued. A later job
    -- will handle it.
    if not change or change.done or change.changed_at + DELAY_MS > tx.now then return { done = true } end
    local orders, more = {}, nil
    if event and (event.starts_at or 0) > tx.now and event.attributes.cancelled ~= true then
        orders, more = tx:orders { event = event, status = "booked", after = change.after, limit = STEP_ORDERS }
    end
    for i, order in ipairs(orders) do
        if i > 1 and tx:used() >= STEP_PERCENT then
            more = true
            break
        elseif content.address(order) then
            if needs_mail(order, event, change) then
                triggers.enqueue(tx, order, "rescheduled", { event = req.event })
            end
            triggers.schedule_reminders(tx, order)
        end
        change.after = order.id
    end
    change.done = not more or nil
    tx:set(key, change)
    return { done = not more }
end

--- The job `rescheduled`. It runs one step, and repeats until all orders have been visited.
---@param job RunningJob
function M.run_job(_, job)
    if not assert(usher.mail_rescheduled { job.data.event }).done then job:repeat_after(0) end
end

return M
