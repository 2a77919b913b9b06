--- Collects what one transaction does to an order, so that a single mail reports it. A cancellation, for example, can
--- run the hook `cancel` for each ticket and the hook `refund` for each payment. A record `change` exists until its
--- mail is sent. The key returned/ORDER exists if the order brings back a ticket that was not resold.
local describe = require "describe"
local money = require "usher.money"
local outbox = require "outbox"

local M = {}

local KEEP_MS = 366 * 24 * 3600 * 1000 -- How long a change waits for a job that is dead or was dropped.
local LEFT_EVENTS_MAX = 200
-- A provider returns each payment separately. The mail about a refund waits this long for the rest.
local REFUND_WAIT_MS = 2 * 60 * 1000
-- Each tap on the seat map can change a reservation. The mail waits this long for the next one.
local CHOICE_WAIT_MS = 2 * 60 * 1000
local UNDO_POLL_MS = 30 * 1000 -- How often a mail that waits for an undo looks at its order.

-- If several things happen, the one with the highest rank names the mail.
local RANKS = { refund = 1, changed = 2, resale_ended = 3, resale_sold = 4, passed = 5, cancelled = 6, expired = 6,
    resale_offered = 7, called_off = 8 }

---@class MailChange
---@field id string
---@field order string
---@field topic string Identifies the order and the person to write to.
---@field kind? string Selects the texts, such as "booked". It is nil while there are only refunds that are due.
---@field owner string The result of describe.owner when the job was added.
---@field giver? string The ID of the person to write to, if that person has passed the order on.
---@field gone? MailEvent[] The seats that the order has lost. Their event may be removed before the job runs.
---@field about? MailEvent[] The seats that were resold, or that an exchange has replaced.
---@field left? { id: string, starts_at: integer }[] The events from which the order has lost seats.
---@field held? boolean Whether the order was never booked.
---@field ended? boolean Whether the order has ended.
---@field refunds? table[] The ledger entries of the refunds that became due or were made, as money.refunds needs them.
---@field entry? integer The last entry of a refund that became due.
---@field refunded? integer The refunds that were made. M.complete sets this.
---@field credited? integer Likewise, the refunds that went back to a gift card.
---@field in_cash? boolean Likewise, whether all of a refund that was made was cash.
---@field currency? string
---@field ends_at? integer When a resale offer ends.
---@field due_at? integer The mail is not sent before this time.
---@field expires_at? integer

local function topic_of(order, giver) return giver and giver .. "/" .. order.id or describe.owner(order) end

--- Returns the change of this transaction.
---@return MailChange
local function current(tx, order, giver)
    local topic = topic_of(order, giver)
    local id = ("%s/%012d"):format(topic, tx.index)
    return tx:records "change":get(id) or { id = id, topic = topic, order = order.id,
        owner = describe.owner(order), giver = giver, currency = order.currency }
end

--- Returns the changes whose mail has not been sent, oldest first.
local function unsent(tx, topic) return (tx:records "change":find({ topic = topic }, { limit = 20 })) end

local function save(tx, order, change, kind)
    if kind and not change.kind then outbox.enqueue_change(tx, order, change.id) end
    if kind and RANKS[kind] >= (RANKS[change.kind] or 0) then change.kind = kind end
    local may_wait = change.kind == "refund" or change.kind == "changed" and change.held
    if not may_wait then change.due_at = nil end
    change.expires_at = tx.now + (change.kind and KEEP_MS or 1)
    tx:records "change":put(change.id, change)
end

--- Adds events to `change.left`. Only an event with a start is in a calendar.
local function add_left(change, events)
    local left, seen = change.left or json.list {}, {}
    for _, event in ipairs(left) do seen[event.id] = true end
    for _, event in ipairs(events) do
        if event.starts_at and not seen[event.id] and #left < LEFT_EVENTS_MAX then
            seen[event.id], left[#left + 1] = true, { id = event.id, starts_at = event.starts_at }
        end
    end
    change.left = left
end

--- Adds to the mail about this transaction's change of `order`.
---@param tx Tx
---@param order Order
---@param kind string A key of RANKS.
---@param details? { gone?: (Place|{ event: Event })[], about?: table[], left?: Place[], giver?: string,
--- ends_at?: integer, is_choosing?: boolean } The mail lists the places `gone` and `about`, and removes the events of
--- `left` from the calendar unless the order still has tickets for them. With `is_choosing`, one later mail reports
--- all of a buyer's changes to a hold.
function M.report(tx, order, kind, details)
    details = details or {}
    local change = current(tx, order, details.giver)
    change.ends_at = details.ends_at or change.ends_at
    if details.is_choosing then
        for _, earlier in ipairs(unsent(tx, change.topic)) do
            if earlier.kind == "changed" and earlier.id ~= change.id then tx:records "change":delete(earlier.id) end
        end
        change.held, change.due_at = true, tx.now + CHOICE_WAIT_MS
    end
    if details.about then change.about = describe.places(details.about, change.about) end
    if details.gone then
        change.gone = describe.places(details.gone, change.gone)
        change.held, change.ended = not order.booked_at or nil, not describe.is_live(order) or nil
        -- An unsent mail about an exchange is dropped once the order has ended, so this one cancels its dates.
        for _, earlier in ipairs(unsent(tx, change.topic)) do add_left(change, earlier.left or {}) end
    end
    local events = {}
    for _, place in ipairs(details.left or {}) do events[#events + 1] = place.event end
    add_left(change, events)
    save(tx, order, change, kind)
end

--- Adds a refund that is due or has been made. One that is only due causes no mail by itself.
---@param tx Tx
---@param order Order
---@param entry LedgerEntry
---@param giver? string The ID of the payer, if the payer has passed the order on.
function M.add_refund(tx, order, entry, giver)
    if entry.kind ~= "refund" and entry.kind ~= "refund_owed" then return end
    local change = current(tx, order, giver)
    local refunds = change.refunds or {}
    refunds[#refunds + 1] = { kind = entry.kind, amount = entry.amount, method = entry.method, payment = entry.payment }
    change.refunds, change.currency = refunds, entry.currency
    if entry.kind == "refund_owed" then
        change.entry = entry.entry
        return save(tx, order, change)
    end
    for _, earlier in ipairs(unsent(tx, change.topic)) do
        if earlier.id ~= change.id and (earlier.due_at or 0) > tx.now then
            for _, one in ipairs(earlier.refunds or {}) do
                one.payment = nil -- It has paid an earlier debt.
                refunds[#refunds + 1] = one.kind == "refund" and one or nil
            end
            tx:records "change":delete(earlier.id)
        end
    end
    change.due_at = order.refund_owed > 0 and tx.user.name:find "^plugin:" and tx.now + REFUND_WAIT_MS or nil
    save(tx, order, change, "refund")
end

local function leaving_id(id) return "leaving/" .. id end

--- Records whether the mail about a change is on its way to the relay, where nothing can withdraw it.
---@param ctx PluginContext
---@param id string
---@param is_leaving boolean
function M.mark_leaving(ctx, id, is_leaving)
    if not is_leaving then return ctx:records "change":delete(leaving_id(id)) end
    ctx:records "change":put(leaving_id(id), { expires_at = now() + KEEP_MS })
end

--- Withdraws the unsent mails which say that the order has ended. Returns whether the buyer is spared the news.
---@param tx Tx
---@param order Order
---@return boolean
function M.withdraw_ending(tx, order)
    local found = false
    for _, change in ipairs(unsent(tx, topic_of(order))) do
        if change.ended then
            tx:records "change":delete(change.id)
            found = not tx:records "change":get(leaving_id(change.id))
        end
    end
    return found
end

--- Addresses the unsent mails about lost tickets to the person who is about to give the order away.
---@param tx Tx
---@param order Order
---@param giver string
function M.leave_with_giver(tx, order, giver)
    for _, change in ipairs(unsent(tx, topic_of(order))) do
        if change.gone then
            change.giver = giver
            tx:records "change":put(change.id, change)
        end
    end
end

--- Returns how long a mail with the order's seats must wait, or nil. While the buyer has not heard of a cancellation,
--- undoing it sends nothing, so such a mail must neither be dropped nor leave without the cancelled seats.
---@param tx Tx
---@param order Order
---@return integer? wait_ms
function M.wait_for_undo(tx, order)
    if tx:is_suspended(order.id) then return UNDO_POLL_MS end
    for _, change in ipairs(order.status == "cancelled" and unsent(tx, topic_of(order)) or {}) do
        if change.ended then return math.max(UNDO_POLL_MS, (tx.now - (change.expires_at - KEEP_MS)) // 4) end
    end
end

--- Makes the mail about a new booking say that its ticket has come back from resale.
---@param tx Tx
---@param order Order
function M.mark_returned(tx, order) tx:set("returned/" .. order.id, { expires_at = tx.now + KEEP_MS }) end

--- Gives a job the amounts of its refunds as they are now. Some may have been waived or made while the mail waited.
---@param job MailJob
local function add_amounts(tx, job, refunds)
    local order, since, cash = job.entry and tx:order(job.order), {}, 0
    for _, entry in ipairs(order and tx:ledger(job.order) or {}) do
        if entry.entry > job.entry then
            if entry.kind == "refund_withdrawn" then refunds[#refunds + 1] = entry end
            if entry.kind == "refund" and not entry.chargeback then since[#since + 1] = entry end
        end
    end
    for _, entry in ipairs(refunds) do
        if entry.kind == "refund" and entry.method == "cash" then cash = cash + entry.amount end
    end
    local function unless_zero(amount) return amount > 0 and amount or nil end
    local sums = money.refunds(refunds)
    local settled = order and math.max(sums.owed - order.refund_owed, 0) or 0
    local refunded = sums.refunded + math.min(settled, money.refunds(since).refunded)
    job.amount = unless_zero(job.kind == "refund" and sums.recorded or sums.due - settled)
    job.credited, job.in_cash = unless_zero(sums.credited), cash == job.amount or nil
    job.refunded, job.refunds = job.kind ~= "refund" and unless_zero(refunded) or nil, nil
end

--- Returns whether the events take place after all, because their cancellation was undone or they were opened again.
---@param events MailEvent[]
local function are_on_again(tx, events)
    for _, one in ipairs(events) do
        local event = tx:event(one.id)
        if not event or event.attributes.cancelled == true then return false end
    end
    return events[1] ~= nil
end

--- Returns a job's data together with its change. The result has no `kind` if that change was sent or withdrawn.
---@param tx Tx
---@param job MailJob
---@return MailJob
function M.complete(tx, job)
    if job.kind == "booked" and tx:get("returned/" .. job.order) then job.kind = "resale_returned" end
    local change = job.change and tx:records "change":get(job.change)
    if not change then return job end
    for name, value in pairs(change) do job[name] = value end
    if job.kind == "called_off" and are_on_again(tx, job.gone or {}) then job.kind = "cancelled" end
    add_amounts(tx, job, change.refunds or {})
    return job
end

return M
