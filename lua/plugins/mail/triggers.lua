--- The hooks that decide when a mail is due, and to whom.
local changes = require "changes"
local describe = require "describe"
local holds = require "holds"
local payers = require "payers"
local outbox = require "outbox"

local M = {}

--- Queues a mail of this kind with the order's tickets, and schedules its reminders.
local function send_tickets(tx, order, kind, details)
    local owner = outbox.enqueue(tx, order, kind, details)
    outbox.schedule_reminders(tx, order, owner)
end

local function is_booked_with_address(order) return order.status == "booked" and describe.address(order) ~= nil end

local function was_cancelled(tx, order)
    for _, entry in ipairs(tx:ledger(order)) do
        for _, line in ipairs(entry.lines or {}) do
            if line.count < 0 then return true end
        end
    end
    return false
end

--- The hook that mails the tickets of a new booking. A booking time in the past marks an imported order, whose buyer
--- already has tickets, or a restored one, whose buyer is told only if the mail about the cancellation has left.
function M.booked(tx, order)
    if not is_booked_with_address(order) then return end
    if order.booked_at >= tx.now then return send_tickets(tx, order, "booked") end
    if was_cancelled(tx, order) and not changes.withdraw_ending(tx, order) then send_tickets(tx, order, "restored") end
end

--- The hook that mails the gift cards of an order that is paid after it was booked. They had no codes until now.
function M.pay(tx, order)
    local item = describe.gift_card_item(order)
    if item and is_booked_with_address(order) and order.booked_at < tx.now and order.balance <= 0 then
        outbox.enqueue(tx, order, "cards")
    end
end

--- The hook that mails the new seats of a booking or a reservation.
function M.reseat(tx, order, gone)
    if is_booked_with_address(order) then
        changes.report(tx, order, "changed", { left = gone, about = gone })
        outbox.schedule_reminders(tx, order)
    elseif describe.address(order) and holds.promise(tx, order) then
        changes.report(tx, order, "changed", { is_choosing = tx.user.guest ~= nil })
    end
end

--- The hook that queues a mail with the tickets when an order is given to another customer. The hook does not check
--- for an e-mail address, because the transfer has just erased the old one. The mail job looks for a new address later.
function M.give(tx, order, _, giver)
    payers.mark_payments(tx, order, giver)
    holds.drop(tx, order)
    if order.status == "booked" then send_tickets(tx, order, "received", { passed_by = payers.id(giver, order) }) end
end

--- The hook that lets the new order, `part`, get the same later mails as the order that it was split from.
function M.split(tx, order, _, part)
    if is_booked_with_address(part) then outbox.schedule_reminders(tx, part) end
    if part.status == "held" and holds.promise(tx, order) then holds.keep(tx, part) end
end

--- Returns a hook that reports the loss of the seats in `gone`. If their event was cancelled, the mail has the kind
--- "called_off". Otherwise a hold gets a mail only if it was confirmed by one, so an abandoned basket gets none.
local function reports_loss(kind)
    return function(tx, order, gone, remaining)
        order = remaining or order
        if not describe.address(order) then return end
        local event = gone[1] and gone[1].event
        local called_off = kind == "cancelled" and event and event.attributes.cancelled == true
        local is_too_late = kind == "expired" and event and (event.starts_at or math.huge) <= tx.now
        if order.booked_at or called_off or holds.promise(tx, order) and not is_too_late then
            changes.report(tx, order, called_off and "called_off" or kind, { gone = gone, left = gone })
        end
        -- A hold that was cancelled with its event can be restored.
        if order.status == "released" or order.status == "expired" then holds.drop(tx, order) end
    end
end

M.cancel, M.expire = reports_loss "cancelled", reports_loss "expired"

--- The hook that tells the payer about a refund. No money is returned for complimentary tickets, and a chargeback is
--- the buyer's own doing. A payment that was recorded by mistake is asked for again.
---@param entry LedgerEntry
function M.refund(tx, order, entry)
    if entry.method == "comp" or entry.chargeback then return end
    if entry.mistake then
        if is_booked_with_address(order) then outbox.enqueue(tx, order, "still_due") end
        return
    end
    -- The holder of passed-on tickets hears that a refund is due, but only the payer hears that it was made.
    local giver = entry.kind == "refund" and payers.giver_of(tx, order, entry.payment) or nil
    if giver or describe.address(order) then changes.add_refund(tx, order, entry, giver) end
end

-- ---- Notices ----

--- The handlers of the built-in commands' notices, for an order that has an address.
---@type table<string, fun(tx: Tx, order: Order, data: table)>
local BUILT_IN = {}

function BUILT_IN.reserved(tx, order)
    holds.keep(tx, order)
    outbox.enqueue(tx, order, "reserved")
end

function BUILT_IN.extended(tx, order)
    if not holds.promise(tx, order) then return BUILT_IN.reserved(tx, order, {}) end
    holds.keep(tx, order)
    changes.report(tx, order, "changed")
end

function BUILT_IN.instructions(tx, order, data)
    if type(data.instructions) ~= "table" or type(data.instructions.iban) ~= "string" then return end
    for _, id in ipairs(data.orders) do
        local part = tx:order(id)
        if part and describe.is_live(part) then holds.keep(tx, part, data.instructions, data.orders) end
    end
    outbox.enqueue(tx, order, "transfer")
end

function BUILT_IN.readdressed(tx, order)
    if order.status == "booked" then
        send_tickets(tx, order, "readdressed")
    elseif holds.promise(tx, order) then
        outbox.enqueue(tx, order, holds.awaits_transfer(tx, order) and "transfer" or "reserved")
    end
end

--- Tickets that are on offer for resale have already left the order, so the hook `cancel` does not run for them.
function BUILT_IN.deposit_refunded(tx, order, data)
    local event = tx:event(data.event)
    if not (event and event.attributes.cancelled == true) then return changes.report(tx, order, "resale_ended") end
    changes.report(tx, order, "called_off", { gone = { { event = event } } })
end

local OLD_SEATS_BYTES_MAX = 1000

function BUILT_IN.hall_changed(tx, order, data)
    if order.status == "booked" or holds.promise(tx, order) then
        local seats = type(data.old_seats) == "table" and table.concat(data.old_seats, ", ") or nil
        if seats and #seats > OLD_SEATS_BYTES_MAX then
            seats = seats:sub(1, OLD_SEATS_BYTES_MAX):match "^.*, " .. "…"
        end
        outbox.enqueue(tx, order, "hall_changed", { event = data.event, old_hall = data.old_hall, old_seats = seats })
    end
end

function BUILT_IN.reissued(tx, order) outbox.enqueue(tx, order, "reissued") end

--- Any command can announce this, just before it gives `order` away. `data.from` is the order that it was split from.
--- Only a buyer who has chosen the recipient is named to that person.
local function passing(tx, order, data, is_by_buyer)
    local giver = payers.keep_giver(tx, order, is_by_buyer)
    changes.leave_with_giver(tx, order, giver)
    if order.status ~= "booked" then return end
    local source = type(data.from) == "string" and data.from ~= order.id and tx:order(data.from)
    changes.report(tx, source or order, "passed",
        { gone = order.seats, left = order.seats, giver = not source and giver or nil })
end

local RESALE = { resale_offered = true, resale_sold = true, resale_ended = true }

--- Returns the ticket that a notice about a resale names, as a list of one place, or nil.
local function resold_places(tx, data)
    local event = type(data.event) == "string" and type(data.label) == "string" and tx:event(data.event)
    return event and { { event = event, label = data.label, count = 1, area = data.standing,
        seat = not data.standing and event:seat(data.label) } } or nil
end

--- The hook `notice`.
---@param tx Tx
---@param order Order
---@param notice Notice
function M.notice(tx, order, notice)
    local name, data = notice.name, notice.data
    if not describe.address(order) then return end
    if name == "passing" then
        passing(tx, order, data, notice.source == "self-service")
    elseif name == "resale_returned" then
        changes.mark_returned(tx, order)
    elseif RESALE[name] then
        changes.report(tx, order, name, { ends_at = math.type(data.ends_at) == "integer" and data.ends_at or nil,
            about = resold_places(tx, data) })
    elseif name == "discount_lost" then
        outbox.enqueue(tx, order, name)
    elseif BUILT_IN[name] and not notice.source then -- A plugin must not be able to put an account into a mail.
        BUILT_IN[name](tx, order, data)
    end
end

-- ---- Sending tickets again ----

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
        local _, is_first = tx:enqueue("cooldown", nil,
            { key = order.id, delay = tx.plugin.settings.resend_every .. "ms" })
        if not is_first then return { queued = false } end
    end
    outbox.enqueue(tx, order, "again")
    return { queued = true }
end

return M
