--- Stores payment attempts. An attempt is one try to pay for one or more orders at a payment provider.
---
--- While an attempt is open, its orders carry the field `payment_lock`, and the engine rejects changes to their seats,
--- price and customer (src/policy/rules/do_effect.c). Their holds last at least as long as the lock, and the lock of
--- a hold outlasts the hold's event only by the time in which a mistyped start can be corrected. An attempt stops
--- locking a booking once that has been paid in full, even if it gets a new debt.
---
--- An attempt is "unmatched" if money has arrived that could neither pay for its orders nor be refunded.
---
--- These keys are used. IDs start with the time of creation, so keys that end in an ID sort by age.
---   \1payment:ID                         the attempt, as attempt_format.lua describes
---   \1payment-order:ORDER:ID             one key for each of its orders
---   \1payment-open:PROVIDER:ID           exists while it is open
---   \1payment-unmatched:ID               exists while it is unmatched and not resolved
---   \1payment-test:ID                    exists if it was paid in test mode (from feature level 4)
---   \1payment-disputed:ID                exists while the buyer disputes it (from feature level 4)
---   \1payment-missing:ID                 exists while M.is_missing is true (from feature level 6)
---   \1payment-ref:PROVIDER:REFERENCE     its ID, for each reference; from level 4 not for one that equals the ID
---   \1payment-unpaid:ID                  exists if it has ended without money (from feature level 4)
---   \1payment-sweep:TIME                 where attempt_expiry.lua continues at that time
--- From level 4, a closed attempt has entries in attempt_index.lua in place of its `-order` and `-ref` keys.
local deadlines = require "features.orders.deadlines"
local format = require "features.online_payments.attempt_format"
local index = require "features.online_payments.attempt_index"
local payment_keys = require "features.online_payments.stored"
local polls = require "features.online_payments.polls"
local event_times = require "engine.event_times"
local productions = require "features.productions.productions"
local retirement_keys = require "features.retirement.stored"

local M = {}

---@class AttemptPart
---@field order string The order's ID.
---@field amount integer What was due for the order when the attempt started.

---@class Attempt
---@field payment string The attempt's ID.
---@field provider string
---@field status "open"|"failed"|"expired"|"paid"|"returned"|"unmatched"
---@field parts AttemptPart[]
---@field amount integer The sum of the parts.
---@field currency? string
---@field started_at integer
---@field expires_at integer
---@field closed_at? integer
---@field reference? string The provider's ID of the checkout.
---@field turn_at? integer The time of its turn at the provider, while that can be given back. No response has it.
---@field paid_orders? table<string, true> The bookings that were paid in full while it was open. No response has it.
---@field data? table What the caller stored with `set-payment`.
---@field received? { amount: integer, currency: string, reference: string }
---@field instalments? Instalment[] The bank transfers that have arrived.
---@field reason? string Why the money did not pay for the orders.
---@field resolved? boolean Whether staff have dealt with an unmatched, disputed or missing payment.

---@class AttemptFilter
---@field order? string
---@field may_be_open? boolean With `order`, the list may leave out closed attempts, which are slower to find.
---@field known? Attempt An attempt as it is stored, which need not be read again.
---@field open_at? string The provider whose open attempts to select.
---@field unmatched? boolean
---@field unpaid? boolean
---@field test? boolean
---@field disputed? boolean
---@field missing? boolean

local ATTEMPT_PREFIX, UNMATCHED_PREFIX = payment_keys.attempt.prefix, payment_keys.unmatched.prefix
local TEST_PREFIX, DISPUTED_PREFIX = payment_keys.test.prefix, payment_keys.disputed.prefix
local UNPAID_PREFIX, SWEEP_PREFIX = payment_keys.unpaid.prefix, payment_keys.sweep.prefix
local MISSING_PREFIX = payment_keys.missing.prefix
local DAY_MS = 86400000
local RETRY_MS = 5 * 60000 -- How long a hold outlasts a failed attempt, so that the buyer can try again.
local CHECKOUT_MS = 3600000 -- How long a hold can last for a payment that starts shortly before its event.
local DIGITS = table.move({ ("0123456789ABCDEFGHJKMNPQRSTVWXYZ"):byte(1, -1) }, 1, 32, 0, {}) -- By value.

local function order_prefix(order_id) return payment_keys.of_order.prefix .. order_id .. ":" end
local function open_prefix(provider) return payment_keys.open.prefix .. provider .. ":" end
local function reference_key(provider, reference)
    return ("%s%s:%s"):format(payment_keys.reference.prefix, provider, reference)
end

--- Formats the lowest `5 * count` bits of `n` as `count` base-32 digits, of which there can be 12.
local function base32(n, count)
    local d = DIGITS
    return string.char(d[n >> 55 & 31], d[n >> 50 & 31], d[n >> 45 & 31], d[n >> 40 & 31], d[n >> 35 & 31],
        d[n >> 30 & 31], d[n >> 25 & 31], d[n >> 20 & 31], d[n >> 15 & 31], d[n >> 10 & 31], d[n >> 5 & 31],
        d[n & 31]):sub(-count)
end

--- Returns the part of an attempt's ID that is the same throughout this installation, also after a restore.
local function installation_mark(tx)
    local a, b, c = tx:derive "payment attempts":byte(1, 3)
    return base32(a << 16 | b << 8 | c, 4)
end

--- Returns where the attempt with this ID was started, whether or not it is stored. Older IDs do not say.
---@param id string
---@return "here"|"elsewhere"|"unknown"
function M.origin(tx, id)
    if M.find(tx, id) then return "here" end
    if #id ~= 26 or not id:find "^P[%u%d]+$" then return "unknown" end
    return id:sub(11, 14) == installation_mark(tx) and "here" or "elsewhere"
end

--- Returns whether an attempt that is not stored was started before a day up to which orders were retired.
---@param tx Tx
---@param id string
---@return boolean
function M.is_retired(tx, id)
    local retired = tx:get(retirement_keys.state.key)
    return retired ~= nil and id:find "^P[%u%d]+$" ~= nil and #id > 10 and id:sub(2, 10) < base32(retired.before, 9)
        and not M.find(tx, id)
end

--- Returns an attempt's `data.dispute` if it is valid, and otherwise nil.
---@param attempt Attempt
---@return { amount: integer, since: integer, inquiry?: true }|nil
function M.dispute(attempt)
    local dispute = attempt.received and (attempt.data or {}).dispute
    return type(dispute) == "table" and math.type(dispute.amount) and math.type(dispute.since) and dispute or nil
end

--- Returns whether a buyer may have paid for a checkout that the provider does not know, and nobody has dealt with it.
---@param attempt Attempt
---@return boolean
function M.is_missing(attempt)
    return (attempt.data or {}).missing_at_provider == true and not attempt.received and not attempt.resolved
end

--- Returns the payment attempt with this ID, or nil. Text over 64 bytes cannot be an ID, and is not looked up.
---@param id string
---@return Attempt|nil
function M.find(tx, id) return #id <= 64 and format.unpack(id, tx:get(ATTEMPT_PREFIX .. id)) or nil end

--- Returns the payment attempt that a payment provider knows by this reference, or nil.
---@param provider string
---@param reference string
---@param except? string The ID of an attempt to ignore.
---@return Attempt|nil
function M.find_reference(tx, provider, reference, except)
    local id = tx:get(reference_key(provider, reference))
    if id then return id ~= except and M.find(tx, id) or nil end
    local function with_reference(candidate)
        local attempt = candidate ~= except and M.find(tx, candidate)
        return attempt and attempt.provider == provider
            and (attempt.reference == reference or (attempt.received or {}).reference == reference) and attempt or nil
    end
    local found = with_reference(reference)
    for _, candidate in ipairs(found and {} or index.candidates(tx, reference)) do
        found = found or with_reference(candidate)
    end
    return found
end

--- Adds an order's closed attempts to a list of its other ones.
local function add_closed(tx, attempts, order_id, after)
    for _, id in ipairs(index.candidates(tx, order_id)) do
        local attempt = id > (after or "") and M.find(tx, id)
        for _, part in ipairs(attempt and attempt.parts or {}) do
            if part.order == order_id then attempts[#attempts + 1] = attempt end
        end
    end
    if attempts[2] then table.sort(attempts, function(a, b) return a.payment < b.payment end) end
end

--- Returns up to `limit` payment attempts, oldest first, starting after the attempt with the ID `after`.
---@param filter AttemptFilter
---@param after? string
---@param limit? integer It does not apply to the few attempts of one order.
---@return Attempt[]
function M.list(tx, filter, after, limit)
    local prefix = ATTEMPT_PREFIX
    if filter.order then
        prefix = order_prefix(filter.order)
    elseif filter.open_at then
        prefix = open_prefix(filter.open_at)
    elseif filter.unmatched or filter.unpaid then
        prefix = filter.unpaid and UNPAID_PREFIX or UNMATCHED_PREFIX
    elseif filter.test or filter.disputed then
        prefix = filter.test and TEST_PREFIX or DISPUTED_PREFIX
    elseif filter.missing then
        prefix = MISSING_PREFIX
    end
    local attempts, known = {}, filter.known
    for _, key in ipairs(tx:keys(prefix, after and prefix .. after, limit)) do
        local id = key:sub(#prefix + 1)
        attempts[#attempts + 1] = known and known.payment == id and known or M.find(tx, id)
    end
    if filter.order and not filter.may_be_open then add_closed(tx, attempts, filter.order, after) end
    return attempts
end

--- Most changes of an attempt leave most of its index keys as they are, and those need not be logged.
local function set_index(tx, key, value)
    value = value or nil
    if tx:get(key) ~= value then tx:set(key, value) end
end

--- Lets an attempt be found by `text`: through `key` with this `value`, or through the index.
local function set_lookup(tx, attempt, keep, text, key, value)
    local is_indexed = keep == true and attempt.status ~= "open"
    value = keep and not is_indexed and value or nil
    local stored = tx:get(key)
    if stored ~= value then tx:set(key, value) end
    if not (value and stored) then index.set(tx, text, attempt.payment, is_indexed) end
end

local function store(tx, attempt) tx:set(ATTEMPT_PREFIX .. attempt.payment, format.pack(attempt)) end

local function index_missing(tx, attempt, keep)
    if not keep or (attempt.data or {}).missing_at_provider ~= nil then
        set_index(tx, MISSING_PREFIX .. attempt.payment, keep and M.is_missing(attempt))
    end
end

--- Stores a payment attempt and its index keys if `keep` is true, and deletes them if `keep` is nil.
local function write(tx, attempt, keep)
    local id, is_open = attempt.payment, attempt.status == "open"
    if keep then store(tx, attempt) else tx:set(ATTEMPT_PREFIX .. id, nil) end
    set_index(tx, open_prefix(attempt.provider) .. id, keep and is_open)
    if attempt.status == "unmatched" or not keep then
        set_index(tx, UNMATCHED_PREFIX .. id, keep and not attempt.resolved)
    end
    index_missing(tx, attempt, keep)
    if not (keep and is_open) then
        set_index(tx, UNPAID_PREFIX .. id, keep and not attempt.received and not attempt.instalments)
        if not keep or attempt.received and (attempt.data or {}).test == true then
            set_index(tx, TEST_PREFIX .. id, keep)
        end
        set_index(tx, DISPUTED_PREFIX .. id, keep and M.dispute(attempt) ~= nil)
    end
    for _, part in ipairs(attempt.parts) do
        set_lookup(tx, attempt, keep, part.order, order_prefix(part.order) .. id, 1)
    end
    -- Either reference may be nil. `pairs` skips a nil, whereas `ipairs` would stop there.
    for _, reference in pairs { attempt.reference, (attempt.received or {}).reference } do
        if not (keep and reference == id) then
            set_lookup(tx, attempt, keep, reference, reference_key(attempt.provider, reference), id)
        end
    end
end

---@param attempt Attempt
function M.delete(tx, attempt) write(tx, attempt, nil) end

--- Returns the key of the next run of attempt_expiry.lua, or nil.
---@return string?
function M.sweep_key(tx) return tx:key_at(SWEEP_PREFIX, 1) end

--- Schedules attempt_expiry.lua for tomorrow.
function M.schedule_sweep(tx) tx:set(("%s%015d"):format(SWEEP_PREFIX, tx.now + DAY_MS), { unpaid = true }) end

--- Stores a payment attempt that has changed.
---@param attempt Attempt
function M.save(tx, attempt) write(tx, attempt, true) end

--- Like M.save, for an attempt whose status and orders have not changed. An open one then keeps most of its keys.
---@param attempt Attempt
function M.save_details(tx, attempt)
    if attempt.status ~= "open" then return M.save(tx, attempt) end
    local id, reference = attempt.payment, attempt.reference
    store(tx, attempt)
    index_missing(tx, attempt, true)
    if reference and reference ~= id then set_index(tx, reference_key(attempt.provider, reference), id) end
end

--- Gives a new payment attempt its ID and stores it. It must be open, and have no reference.
---@param attempt Attempt
function M.add(tx, attempt)
    if not M.sweep_key(tx) then M.schedule_sweep(tx) end
    -- The ID is "P", the time, the installation's mark and 60 random bits, so IDs sort by age.
    attempt.payment = "P" .. base32(tx.now, 9) .. installation_mark(tx) .. base32(tx:random(0, (1 << 60) - 1), 12)
    store(tx, attempt)
    tx:set(open_prefix(attempt.provider) .. attempt.payment, true)
    for _, part in ipairs(attempt.parts) do tx:set(order_prefix(part.order) .. attempt.payment, 1) end
end

--- Returns an event of the order that is over, or nil. A hold with such an event cannot be paid any more.
---@param order Order
---@return Event|nil
function M.finished_event(tx, order)
    local now, previous = tx.now, nil
    for _, place in ipairs(order.seats) do
        local event = place.event
        if event ~= previous and productions.is_over(event, now) then return event end
        previous = event
    end
end

--- Returns the time beyond which a payment that began at `started_at` does not keep a hold: the start of the hold's
--- first event, or the end of its later sale. A buyer who comes at the last minute gets CHECKOUT_MS, but only until
--- the event ends.
local function hold_limit(order, started_at)
    local limit, previous = math.maxinteger, nil
    for _, place in ipairs(order.seats) do
        local event = place.event
        local last_sale_at = event ~= previous and event_times.last_sale_at(event)
        if last_sale_at then
            local ends_at = productions.ends_at(event) or limit
            limit = math.min(limit, ends_at, math.max(last_sale_at, started_at + CHECKOUT_MS))
        end
        previous = event
    end
    return limit
end

--- Call it when an order has received money. Open attempts never lock a booking again that it has paid in full.
---@param tx Tx
---@param order Order
function M.note_payment(tx, order)
    if order.status ~= "booked" or order.balance > 0 then return end
    for _, attempt in ipairs(M.list(tx, { order = order.id, may_be_open = true })) do
        if attempt.status == "open" then
            attempt.paid_orders = attempt.paid_orders or {}
            attempt.paid_orders[order.id] = true
            store(tx, attempt)
        end
    end
end

--- Books a hold whose money had arrived before an undo restored it.
---@param tx Tx
---@param order Order
function M.book_paid(tx, order)
    tx:set_order_field(order, "payment_lock", nil) -- The hooks of a booking may change the order.
    tx:confirm(order, { rules = false, unpaid = true })
    M.note_payment(tx, order)
end

--- Locks an order against changes until its last open payment attempt expires. Unlocks the order if no attempt is open,
--- or if it is a booking that no longer needs their payment.
---
--- A hold is extended to last as long as the lock. If the lock ends early, the hold's original expiry time is restored,
--- except that the buyer keeps up to `retry_ms` to try paying again.
---@param order Order
---@param retry_ms? integer How long the buyer has to try again. The default is RETRY_MS.
---@param known? Attempt One of the order's attempts, as it is stored.
function M.update_lock(tx, order, retry_ms, known)
    local lock, locked_until = tx:order_field(order, "payment_lock") or {}, nil
    local is_held = order.status == "held" and order.expires_at > tx.now
    local is_due = is_held or order.status == "booked" and order.balance > 0 -- A paid hold has yet to be booked.
    local grace_until = math.min(lock.expires_at or 0, tx.now + deadlines.GRACE_MS) -- Only for a change of start.
    local open = is_due and M.list(tx, { order = order.id, may_be_open = true, known = known })
    for _, attempt in ipairs(open or {}) do
        if attempt.status == "open" and not (attempt.paid_orders and attempt.paid_orders[order.id]) then
            local limit = is_held and math.max(hold_limit(order, attempt.started_at), grace_until) or math.maxinteger
            local ends_at = math.min(attempt.expires_at, limit)
            if ends_at > (locked_until or tx.now) then locked_until = ends_at end
        end
    end
    -- An order is locked during a payment, and the lock can extend the hold. `own_expiry` is the hold's expiry time
    -- without that extension. If the hold and the lock expire together, read the original time from the lock.
    local own_expiry
    if is_held then own_expiry = order.expires_at == lock.expires_at and lock.hold_expires_at or order.expires_at end
    local new_lock = locked_until and { expires_at = locked_until, hold_expires_at = own_expiry }
    tx:set_order_field(order, "payment_lock", new_lock or nil)
    if own_expiry then
        -- The time for another payment attempt is capped by the hold's current expiry.
        local retry_until = math.min(order.expires_at, tx.now + (retry_ms or RETRY_MS))
        -- Keep the hold until the last open attempt expires, or until `retry_until` if no attempt is open.
        local expires_at = math.max(own_expiry, locked_until or retry_until)
        if expires_at ~= order.expires_at then tx:extend(order, expires_at, { rules = false }) end
    end
end

--- Updates the payment lock of each order in `attempt`. An order is locked while a payment for it is in progress.
---@param attempt Attempt
---@param retry_ms? integer The maximum extra time that a hold gets after unlocking, so that the buyer can retry.
---@param is_saved? boolean Whether `attempt` has just been stored, so that it need not be read again.
function M.update_locks(tx, attempt, retry_ms, is_saved)
    for _, part in ipairs(attempt.parts) do
        local order = tx:order(part.order)
        if order then M.update_lock(tx, order, retry_ms, is_saved and attempt or nil) end
    end
end

--- Like M.update_locks, after money has arrived for `attempt`.
---@param tx Tx
---@param attempt Attempt
function M.follow_money(tx, attempt)
    for _, part in ipairs(attempt.parts) do
        local order = tx:order(part.order)
        if order then
            M.note_payment(tx, order)
            M.update_lock(tx, order)
        end
    end
end

--- Updates the holds that are being paid at an event whose start has changed.
---@param event Event
function M.follow_event(tx, event)
    for order in tx:each_order { event = event, status = "held" } do
        if tx:order_field(order, "payment_lock") then M.update_lock(tx, order) end
    end
end

--- Ends an open payment attempt for which no money has arrived.
---@param attempt Attempt
---@param status "failed"|"expired"
function M.close(tx, attempt, status)
    attempt.status, attempt.closed_at = status, tx.now
    M.save(tx, attempt)
    M.update_locks(tx, attempt)
end

--- Deletes an open payment attempt and unlocks its orders. The orders' holds are not extended. Otherwise a buyer could
--- keep a hold forever by starting and discarding attempts, because deleted attempts are not counted.
---@param attempt Attempt
function M.discard(tx, attempt)
    attempt.status, attempt.closed_at = "failed", tx.now
    M.delete(tx, attempt)
    polls.stop(tx, attempt)
    M.update_locks(tx, attempt, 1) -- Unlock the orders. Their holds get only 1 ms of extra time.
end

return M
