--- The hooks that decide when a mail is due. Each hook adds a job that sends the mail. The job's data contains the
--- order's ID, but not the buyer's name or address.
local content = require "content"

local M = {}

local ATTEMPTS = 1000 -- With this many attempts, a failing mail is retried for about a week.

---@class MailJob
---@field kind string Selects the texts, such as "booked".
---@field order string
---@field owner string The result of content.owner when the job was added.
---@field event? string For a reminder or a changed start, the event's ID.
---@field start_index? integer For a reminder, the result of content.start_index when the job was added.
---@field gone? MailEvent[] For a cancellation, the cancelled seats. Their event may be removed before the job runs.
---@field amount? integer The amount of a refund.
---@field currency? string

--- Adds a job that sends a mail of this `kind` to the order's buyer. `details` has extra data for the mail, such as an
--- amount. If `details` is nil, repeated calls in one transaction for the same order and kind add only one job.
---@param tx Tx
---@param order Order
---@param kind string
---@param details? table Further fields of the MailJob.
function M.enqueue(tx, order, kind, details)
    local data = details or {}
    data.kind, data.order, data.owner = kind, order.id, content.owner(order)
    -- Only a mail without `details` gets a `key`, which prevents duplicate jobs. The key includes the log index, so a
    -- later log entry can send the same mail again.
    tx:enqueue("send", data,
        { attempts = ATTEMPTS, key = not details and ("%s/%s/%d"):format(kind, order.id, tx.index) or nil })
end

--- Schedules a reminder for each of the order's events whose reminder time is still in the future. It does nothing if
--- the setting `remind` is off.
---@param tx Tx
---@param order Order
function M.schedule_reminders(tx, order)
    local settings, owner, previous_event = tx.plugin.settings, content.owner(order), nil
    for _, place in ipairs(settings.remind and order.seats or {}) do
        local event = place.event
        if event ~= previous_event and event.starts_at and event.starts_at - settings.remind_before > tx.now then
            local index = content.start_index(tx, event.id)
            -- A job is not added if another job has the same `key`, which prevents duplicate reminders. `index` changes
            -- whenever the event's start time changes, so a rescheduled event gets a new reminder.
            tx:enqueue("remind",
                { kind = "reminder", order = order.id, owner = owner, event = event.id, start_index = index },
                { at = event.starts_at - settings.remind_before, key = ("%s/%s/%d"):format(owner, event.id, index) })
        end
        previous_event = event
    end
end

--- Queues a mail of this kind with the order's tickets, and schedules its reminders.
local function send_tickets(tx, order, kind)
    M.enqueue(tx, order, kind)
    M.schedule_reminders(tx, order)
end

local function is_booked_with_address(order) return order.status == "booked" and content.address(order) ~= nil end

--- The hook that mails the tickets of a new booking. It skips imported orders, because their buyers already have
--- tickets. An imported order is recognized by a booking time in the past.
function M.booked(tx, order)
    if is_booked_with_address(order) and order.booked_at >= tx.now then send_tickets(tx, order, "booked") end
end

--- The hook that mails the new tickets when a booked order's seats have changed.
function M.reseat(tx, order)
    if is_booked_with_address(order) then send_tickets(tx, order, "changed") end
end

--- The hook that queues a mail with the tickets when an order is given to another customer. The hook does not check
--- for an e-mail address, because the transfer has just erased the old one. The mail job looks for a new address later.
function M.give(tx, order)
    if order.status == "booked" then send_tickets(tx, order, "received") end
end

--- The hook that schedules reminders for the new order, `part`, after a split.
function M.split(tx, _, _, part)
    if is_booked_with_address(part) then M.schedule_reminders(tx, part) end
end

--- The hook that queues a mail about a cancellation, with the amount to be refunded. `gone` lists the cancelled seats
--- and standing tickets. If the event itself was cancelled, the mail has the kind "called_off".
function M.cancel(tx, order, gone)
    if not (order.booked_at and content.address(order)) then return end
    local called_off = gone[1] and gone[1].event and gone[1].event.attributes.cancelled == true
    M.enqueue(tx, order, called_off and "called_off" or "cancelled", { gone = content.describe_places(gone),
        amount = order.balance < 0 and -order.balance or nil, currency = order.currency })
end

--- The hook that mails the buyer once a refund has been made. It skips complimentary tickets, for which no money is
--- returned.
function M.refund(tx, order, entry)
    if entry.kind == "refund" and entry.method ~= "comp" and content.address(order) then
        M.enqueue(tx, order, "refund", { amount = entry.amount, currency = entry.currency })
    end
end

-- Visitors can have their tickets resent until this long after the event's start, in case they arrive late.
local PAST_AFTER_MS = 6 * 3600 * 1000

--- Returns true if all of the order's events started at least PAST_AFTER_MS ago. An event without a start time counts
--- as not started.
local function is_past(tx, order)
    for _, place in ipairs(order.seats) do
        if (place.event.starts_at or tx.now) + PAST_AFTER_MS > tx.now then return false end
    end
    return true
end

--- Implements the command `mail-tickets`, which queues another mail with the order's tickets. A request from a shop
--- visitor (`req.for_visitor`) is ignored in two cases: all of the order's events are past, or a visitor has recently
--- requested this mail.
function M.resend(tx, req)
    local order = req.order
    if not is_booked_with_address(order) then
        deny { code = "CONFLICT", message = "the order is not booked, or has no e-mail address" }
    end
    if req.for_visitor then
        if is_past(tx, order) then return { queued = false, past = true } end
        -- Resend an order's tickets at most once per `resend_every`. The job "cooldown" serves as the timer: as long as
        -- it is queued, another job with the same key cannot be added, and `is_first` is false.
        local _, is_first = tx:enqueue("cooldown", nil, { key = order.id, delay = tx.plugin.settings.resend_every })
        if not is_first then return { queued = false } end
    end
    M.enqueue(tx, order, "again")
    return { queued = true }
end

return M
