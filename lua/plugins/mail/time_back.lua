--- Schedules reminders again after the cluster's time has been set back. A clock that was ahead has run their jobs,
--- which sent them too early or dropped them. The key `clock` has the last time at which reminders became due.
local budget = require "usher.budget"
local describe = require "describe"
local outbox = require "outbox"

local M = {}

local STEP_ORDERS = 200
local MARGIN_MS = 5 * 60000 -- Reminders may have become due between the last tick and the correction.

---@class (partial) usher.Functions
---@field mail_reminders function

--- Returns the first event that starts from `from` to `to`, and after the event `after` if that is given.
local function next_event(tx, from, to, after)
    local event = tx:events_by_start { from = not after and from or nil, after = after, limit = 1 }[1]
    return event and (event.starts_at or math.huge) <= to and event or nil
end

--- Part of the hook `tick`. It writes only when an event's reminders have become due, so an idle venue stays idle.
---@param tx Tx
function M.watch(tx)
    local last, before = tx:get "clock" or 0, tx.plugin.settings.remind_before
    if last > tx.now then
        tx:enqueue("reminders", { to = last + before + MARGIN_MS })
        tx:set("clock", tx.now)
    elseif tx.plugin.settings.remind and next_event(tx, last + before + 1, tx.now + before) then
        tx:set("clock", tx.now)
    end
end

--- Implements `mail-reminders`, which visits one page of an event's bookings and queues the job for the next page. A
--- reminder that is still queued is not added twice.
---@param tx Tx
---@return { done: boolean }
function M.step(tx, req)
    outbox.require_plugin(tx)
    local work = json.decode(req.work)
    local event = work.event and tx:event(work.event)
    if not (event and work.after) then
        event, work.after = next_event(tx, tx.now + tx.plugin.settings.remind_before, work.to, event), nil
    end
    if not event then return { done = true } end
    local orders, more = tx:orders { event = event, status = "live", after = work.after, limit = STEP_ORDERS }
    for i, order in ipairs(orders) do
        if order.status == "booked" and describe.address(order) then outbox.schedule_reminders(tx, order) end
        work.after = (more or orders[i + 1]) and order.id or nil
        if budget.is_spent(tx, "step") then break end
    end
    tx:enqueue("reminders", { to = work.to, event = event.id, after = orders[1] and work.after })
    return { done = false }
end

---@param job RunningJob
function M.run_job(_, job) assert(usher.mail_reminders { json.encode(job.data) }) end

return M
