--- The commands for online payments: start-payment, set-payment, settle, expire-payment, payment, payments and
--- latest-payment.
local attempts = require "features.online_payments.attempts"
local checkout_rules = require "features.online_payments.checkout_rules"
local confirmation = require "features.online_payments.confirmation"
local helpers = require "engine.order_helpers"
local plugins = require "engine.active_plugins"
local polls = require "features.online_payments.polls"
local reject = require("base.errors").reject
local settlement = require "features.online_payments.settlement"
local turns = require "features.online_payments.turns"

local TTL_DEFAULT_MS, TTL_MAX_MS = 30 * 60000, 30 * 86400000
local ORDERS_MAX = 50 -- The maximum number of orders in one payment attempt.
-- The maximum number of payment attempts per order. Each attempt can extend the order's hold, so without a limit a
-- buyer could hold seats forever.
local ATTEMPTS_MAX = 20
local REFERENCE_BYTES_MAX, DATA_BYTES_MAX = 255, 4096
local QUOTED_ID_BYTES_MAX = 64 -- An error message quotes at most this much of an unknown ID.
local PAGE_ROWS = 200
local LATE_TURN_MS = 1000 -- A buyer who asks again this long after the turn is an extra request to the provider.

--- Returns a payment attempt as a response. `already` is true if the request changed nothing.
---
--- A settled attempt of usher.payments no longer has the URL of its checkout, so `data.url` leads to the payment in the
--- shop instead. Version 0.4.0 did not store `_site`, the site's address, and its attempts get only a path.
local function response_of(attempt, already)
    local data = attempt.data or {}
    if attempt.received and not (data.url or data.instructions) and (data._site or plugins.providers[attempt.provider])
    then
        data.url = ("%s/?payment=%s&provider=%s"):format(data._site or "", attempt.payment, attempt.provider)
    end
    data._site, attempt.turn_at, attempt.paid_orders = nil, nil, nil
    attempt.already = already
    return attempt
end

--- Returns the payment attempt with this ID, or rejects the request.
local function find_attempt(tx, id)
    local attempt = attempts.find(tx, id)
    if not attempt then
        reject("NOTFOUND", ("there is no payment attempt '%s'"):format(id:sub(1, QUOTED_ID_BYTES_MAX)))
    end
    return attempt
end

--- Rejects the request if a guest sent it.
local function check_caller(tx)
    if tx.user.guest then reject("NOPERM", "guests cannot manage payment attempts") end
end

--- Rejects the request unless `provider` is a valid name for a payment provider. A name has up to 64 characters. It
--- starts with a lowercase letter, and continues with lowercase letters, digits, "_", "." or "-".
local function check_provider(provider)
    if not provider or #provider > 64 or not provider:find "^%l[%l%d_.-]*$" then
        reject("BADARG", "the provider needs a lowercase name", "give it with --provider, as in --provider stripe")
    end
end

--- Rejects a provider reference that is empty, is too long, or belongs to another attempt at the same provider.
local function check_reference(tx, attempt, reference)
    if #reference == 0 or #reference > REFERENCE_BYTES_MAX then
        reject("BADARG", ("a reference must have 1 to %d bytes"):format(REFERENCE_BYTES_MAX))
    end
    local other = attempts.find_reference(tx, attempt.provider, reference, attempt.payment)
    if other then reject("CONFLICT", ("payment attempt %s already has this reference"):format(other.payment)) end
end

--- Returns the time `ttl_ms` from now, at which a payment attempt will expire. Rejects the request if the duration is
--- not positive, or if the attempt would last more than 30 days from `started_at`.
local function expiry_of(tx, started_at, ttl_ms)
    if ttl_ms <= 0 or tx.now + ttl_ms > started_at + TTL_MAX_MS then
        reject("BADARG", "a payment attempt must last more than 0 seconds and at most 30 days")
    end
    return tx.now + ttl_ms
end

-- ---- Starting ----

--- Rejects an order for which no payment can be started. `is_counted` is true if it has few enough attempts.
local function check_payable(tx, order, amount, currency, is_counted)
    helpers.need_live(order)
    if order.status == "held" and order.expires_at <= tx.now then
        reject("EXPIRED", ("the hold of order %s has expired"):format(order.id), "hold the seats again")
    elseif order.status == "held" and attempts.finished_event(tx, order) then
        reject("EXPIRED", ("event %s is over"):format(attempts.finished_event(tx, order).id))
    elseif amount <= 0 then
        reject("CONFLICT", ("order %s has no balance"):format(order.id),
            order.status == "held" and "use confirm" or nil)
    elseif not order.currency then
        reject("CONFLICT", ("the event of order %s has no currency"):format(order.id),
            "give it one with `set-event --currency`; after its first order, add a new event instead")
    elseif order.currency ~= currency then
        reject("CONFLICT", "all orders of a payment must have the same currency, which their events set")
    elseif not is_counted and #attempts.list(tx, { order = order.id }) >= ATTEMPTS_MAX then
        reject("LIMIT", ("order %s already has %d payment attempts"):format(order.id, ATTEMPTS_MAX))
    end
end

local function refuse(code, message)
    if code then reject(code, message) end
end

--- Returns the amount for each order if the policy has its own `confirm`. A buyer may have seen only the balances, so a
--- `req.amount` that equals their total is replaced by the new total.
local function quote(tx, req)
    if not confirmation.is_replaced(tx) then return nil end
    local amounts, problem = confirmation.quote(tx, req.orders, req.provider)
    if not amounts then
        if req.checkout or type(problem) ~= "table" or problem.code == "INTERNAL" then error(problem, 0) end
        return nil -- Without --checkout, only `settle` decides whether the holds can be booked.
    end
    local balance, total = 0, 0
    for i, order in ipairs(req.orders) do balance, total = balance + order.balance, total + amounts[i] end
    if req.amount == balance then req.amount = total end
    return amounts
end

local function need_bookable(tx, req)
    refuse(checkout_rules.refusal_of_orders(req.orders, req.customer))
    local holds = checkout_rules.holds(req.orders)
    if holds[1] then confirmation.need_possible(tx, holds, req.provider) end
end

--- Checks the earlier attempts for `start-payment --checkout`. Returns the response's field `checkout`, and the attempt
--- to reuse if there is one.
local function check_checkout(tx, req)
    local earlier = attempts.list(tx, { order = req.orders[1].id })
    local details, reused = checkout_rules.details(req.orders), checkout_rules.reusable(earlier, req, tx.now)
    if not reused then
        refuse(checkout_rules.refusal_of_attempt(earlier, details.starts_at,
            req.slow and tx.now + (req.ttl or TTL_DEFAULT_MS) or nil))
    end
    return details, reused
end

local function with_checkout(response, checkout)
    response.checkout = checkout
    return response
end

--- Returns the response of `start-payment`.
local function started_response(tx, req, attempt, checkout, already)
    if req.rate and not attempt.reference then checkout.wait_ms = math.max(attempt.expires_at - req.ttl - tx.now, 0) end
    return with_checkout(response_of(attempt, already), checkout)
end

--- Gives an attempt the provider's next turn, with which its time to pay begins.
local function take_turn(tx, req, attempt)
    local wait_ms = turns.take(tx, req.provider, req.rate, req.requeue)
        or reject("BUSY", "too many buyers are waiting for the payment provider", "try again in a minute")
    attempt.expires_at = expiry_of(tx, attempt.started_at, req.ttl) + wait_ms
    attempt.turn_at = wait_ms > turns.NEAR_MS and tx.now + wait_ms or nil
end

--- Lets the buyer of an attempt that has no checkout yet go on.
local function continue_waiting(tx, req, attempt)
    local turn = attempt.expires_at - req.ttl
    if req.requeue then
        if req.slower then turns.slow_down(tx, req.provider, turn) end
        take_turn(tx, req, attempt)
        attempts.save(tx, attempt)
        attempts.update_locks(tx, attempt)
    elseif turn < tx.now - LATE_TURN_MS then
        -- A late buyer does not queue again. The turn that is taken here stays empty, and lets the provider catch up.
        turns.take(tx, req.provider, req.rate)
    end
end

--- Implements `start-payment`, which opens a payment attempt for the balances of the given orders.
local function start_payment(tx, req)
    check_caller(tx)
    check_provider(req.provider)
    if #req.orders > ORDERS_MAX then reject("LIMIT", ("one payment can cover at most %d orders"):format(ORDERS_MAX)) end
    if (req.poll or req.rate) and tx.user.name ~= "plugin:" .. req.provider then
        reject("NOPERM", "only the provider's plugin can use --poll and --rate")
    elseif req.rate and not (req.rate > 0 and req.checkout and req.ttl) then
        reject("BADARG", "--rate must be positive, and needs --checkout and --ttl")
    elseif req.requeue and not req.rate or req.slower and not req.requeue then
        reject("BADARG", "--requeue needs --rate, and --slower needs --requeue")
    end
    if req.checkout then
        need_bookable(tx, req)
    elseif req.customer or req.slow then
        reject("BADARG", "--customer and --slow need --checkout")
    end
    local amounts, checkout, reused = quote(tx, req), nil, nil
    if req.checkout then checkout, reused = check_checkout(tx, req) end
    if reused then
        if reused.paid_orders then -- The buyer now uses it for a new debt of the same amount.
            reused.paid_orders = nil
            attempts.save_details(tx, reused)
            attempts.update_locks(tx, reused)
        end
        if req.rate and not reused.reference then continue_waiting(tx, req, reused) end
        return started_response(tx, req, reused, checkout, true)
    end
    local attempt = { provider = req.provider, status = "open", parts = json.list(), amount = 0, started_at = tx.now,
        currency = req.orders[1].currency, expires_at = expiry_of(tx, tx.now, req.ttl or TTL_DEFAULT_MS) }
    local seen = {}
    for i, order in ipairs(req.orders) do
        if seen[order.id] then reject("BADARG", ("order %s is listed twice"):format(order.id)) end
        local amount = amounts and amounts[i] or order.balance
        check_payable(tx, order, amount, attempt.currency, i == 1 and req.checkout)
        if req.require_answers and order.status == "held" then require("engine.answers").require_all(tx,
            order) end
        seen[order.id], attempt.parts[i] = true, { order = order.id, amount = amount }
        attempt.amount = attempt.amount + amount
    end
    if req.amount and req.amount ~= attempt.amount then
        deny { code = "CONFLICT", reason = "amount_changed", values = { due = attempt.amount, given = req.amount },
            message = ("the balance is %d, not %d"):format(attempt.amount, req.amount),
            hint = "show the buyer the new total" }
    end
    if req.rate then take_turn(tx, req, attempt) end
    attempts.add(tx, attempt)
    attempts.update_locks(tx, attempt, nil, true) -- The orders must not change or expire during the payment.
    if req.poll then polls.start(tx, attempt, req.poll) end
    return started_response(tx, req, attempt, checkout)
end

--- Returns the response to a retried `start-payment`: the attempt that it has reused, or else the newest one at this
--- provider for the first order in the request.
local function started_attempt(tx, req)
    local earlier, newest = attempts.list(tx, { order = req.orders[1].id }), nil
    for _, attempt in ipairs(earlier) do
        if attempt.provider == req.provider then newest = attempt end
    end
    if not (newest and req.checkout) then return newest and response_of(newest) end
    return started_response(tx, req, checkout_rules.reusable(earlier, req, tx.now) or newest,
        checkout_rules.details(req.orders))
end

--- Returns whether a dispute is new, has grown or has begun to take money, so that staff must look at it again.
local function is_worse(dispute, before)
    return dispute and (not before or dispute.amount > before.amount or before.inquiry and not dispute.inquiry)
end

--- Merges the JSON object `text` into an attempt's data.
local function merge_data(tx, attempt, text)
    if #text > DATA_BYTES_MAX then reject("BADARG", ("--data can have at most %d bytes"):format(DATA_BYTES_MAX)) end
    local old_dispute, old_instructions = attempts.dispute(attempt), (attempt.data or {}).instructions
    attempt.data = helpers.merge(attempt.data or {}, helpers.object_text(text, "data"))
    if is_worse(attempts.dispute(attempt), old_dispute) then attempt.resolved = nil end
    local instructions = attempt.data.instructions
    local first_order = attempt.status == "open" and instructions and tx:order(attempt.parts[1].order)
    if first_order and json.encode(instructions) ~= json.encode(old_instructions or false) then
        local orders = json.list()
        for i, part in ipairs(attempt.parts) do orders[i] = part.order end
        plugins.announce(tx, first_order, "instructions", { instructions = instructions, orders = orders })
    end
end

--- Implements `set-payment --rate`, which takes a turn to ask the provider about an attempt.
local function take_question(tx, req, attempt)
    if tx.user.name ~= "plugin:" .. attempt.provider then
        reject("NOPERM", "only the provider's plugin can use --rate and --within")
    elseif not (req.rate and req.rate > 0 and req.within) or req.reference or req.data or req.ttl or req.resolved then
        reject("BADARG", "--rate must be positive, and needs --within and no other option")
    end
    local wait_ms = turns.take_question(tx, attempt.provider, req.rate, req.within)
    return with_checkout(response_of(attempt), wait_ms and { wait_ms = wait_ms })
end

--- Implements `set-payment`, which updates an attempt's provider reference, data or expiry. With --resolved, it records
--- that an operator has dealt with a dispute, or with a payment that the ledger could not record ("unmatched").
local function set_payment(tx, req)
    check_caller(tx)
    local attempt = find_attempt(tx, req.payment)
    if req.rate or req.within then return take_question(tx, req, attempt) end
    if req.reference and req.reference ~= attempt.reference then
        if attempt.reference then reject("CONFLICT", "the reference cannot be changed", "start another attempt") end
        check_reference(tx, attempt, req.reference)
        attempt.reference, attempt.turn_at = req.reference, nil
        require("features.online_payments.checkout_failures").clear(tx, attempt.provider)
    end
    if req.data then merge_data(tx, attempt, req.data) end
    if req.resolved then
        local is_marked = attempts.dispute(attempt) or (attempt.data or {}).missing_at_provider
        if attempt.status ~= "unmatched" and not is_marked then
            reject("CONFLICT", "only an unmatched, disputed or missing attempt can be resolved")
        end
        attempt.resolved = true
    end
    if req.ttl and attempt.status == "open" then attempt.expires_at = expiry_of(tx, attempt.started_at, req.ttl) end
    attempts.save_details(tx, attempt)
    if req.ttl then attempts.update_locks(tx, attempt) end -- The orders stay locked until the attempt's new expiry.
    return response_of(attempt)
end

-- ---- Ending ----

--- Implements `settle`, which records the money that a payment provider received for a payment attempt. Repeating the
--- command changes nothing.
local function settle(tx, req)
    check_caller(tx)
    local attempt = find_attempt(tx, req.payment)
    local earlier = attempt.received -- The payment that a previous `settle` recorded, or nil.
    local earlier_reference = earlier and earlier.reference
    local received = { amount = req.amount, currency = req.currency:upper(),
        reference = req.reference or earlier_reference or attempt.reference or attempt.payment }
    if earlier then
        local is_repeat = earlier.reference == received.reference and earlier.amount == received.amount
            and earlier.currency == received.currency
        if is_repeat then return response_of(attempt, true) end -- `true` sets `already` in the response.
        reject("CONFLICT", "the attempt was settled with another payment", "record a second payment with pay --overpay")
    elseif received.amount <= 0 or not received.currency:find "^%u%u%u$" then
        reject("BADARG", "the amount must be positive, and the currency a code such as EUR")
    end
    if received.reference ~= attempt.reference then check_reference(tx, attempt, received.reference) end
    settlement.settle(tx, attempt, received)
    return response_of(attempt)
end

--- Implements `expire-payment`, which closes an open attempt as expired, or as failed with --failed. With --discard, it
--- deletes the attempt instead. An attempt that is no longer open is returned unchanged.
local function expire_payment(tx, req)
    check_caller(tx)
    local attempt = find_attempt(tx, req.payment)
    if attempt.status ~= "open" then return response_of(attempt, true) end
    if req.failed or req.discard then
        require("features.online_payments.checkout_failures").add(tx, attempt, req.forbidden, req.reason)
    end
    if attempt.turn_at then turns.give_back(tx, attempt.provider, attempt.turn_at) end
    attempt.turn_at = nil
    if not req.discard then
        attempts.close(tx, attempt, req.failed and "failed" or "expired")
    elseif attempt.reference then
        reject("CONFLICT", "an attempt that has a reference can still be paid, so it is kept", "leave out --discard")
    else
        attempts.discard(tx, attempt)
    end
    return response_of(attempt)
end

-- ---- Reading ----

local function show_payment(tx, req) return response_of(find_attempt(tx, req.payment)) end

local function find_by_reference(tx, provider, reference)
    check_provider(provider)
    local attempt = #reference <= REFERENCE_BYTES_MAX and attempts.find_reference(tx, provider, reference)
    if not attempt then reject("NOTFOUND", ("no payment attempt at %s has this reference"):format(provider)) end
    return attempt
end

--- Returns a payment attempt by its ID or, with --provider, by that provider's reference.
local function payment_by_id_or_reference(tx, req)
    if req.origin then
        if req.provider then reject("BADARG", "--origin needs an attempt's ID, so leave out --provider") end
        return { payment = req.payment:sub(1, QUOTED_ID_BYTES_MAX), origin = attempts.origin(tx, req.payment),
            retired = attempts.is_retired(tx, req.payment) or nil }
    end
    local attempt = req.provider and find_by_reference(tx, req.provider, req.payment) or find_attempt(tx, req.payment)
    local checkout = req.checkout and checkout_rules.progress(attempt, function(id) return tx:order(id) end) or nil
    if checkout then checkout.is_busy = turns.is_busy(tx, attempt.provider) or nil end
    return with_checkout(response_of(attempt), checkout)
end

--- Implements `payments`, which lists all payment attempts, or those that one filter selects.
local function list_payments(tx, req)
    local has_order_or_provider = req.order or req.open
    local filter = req.open and " --open " .. req.open or ""
    local filters_count = (req.order and 1 or 0) + (req.open and 1 or 0)
    for _, flag in ipairs { "unmatched", "disputed", "missing", "test" } do
        if req[flag] then filter, filters_count = " --" .. flag, filters_count + 1 end
    end
    if filters_count > 1 then
        reject("BADARG", "give only one of an order, --open, --unmatched, --disputed, --missing and --test")
    end
    if req.open then check_provider(req.open) end
    if not has_order_or_provider and tx.user.access == "client" then
        reject("NOPERM", "only an operator can list all payment attempts", "name an order, or a provider with --open")
    end
    local page = attempts.list(tx, { order = req.order, open_at = req.open, unmatched = req.unmatched,
        disputed = req.disputed, missing = req.missing, test = req.test }, req.after, PAGE_ROWS)
    for _, attempt in ipairs(page) do response_of(attempt) end
    local is_full = #page == PAGE_ROWS
    return helpers.list(page, is_full, is_full and ("payments%s --after %s"):format(filter, page[#page].payment))
end

--- Implements `latest-payment`. It returns the ID, provider and status of the order's newest open payment attempt, or
--- of the newest attempt if none is open.
local function latest_payment(tx, req)
    local latest = {}
    for _, attempt in ipairs(attempts.list(tx, { order = req.order.id })) do
        -- The attempts are listed oldest first. Once an open attempt is found, only another open one can replace it.
        if latest.status ~= "open" or attempt.status == "open" then latest = attempt end
    end
    return { order = req.order.id, payment = latest.payment, provider = latest.provider, status = latest.status }
end

local PAYMENT = { "payment", "string", means = "payment", meta = "PAYMENT", help = "the attempt's ID" }
local NO_ATTEMPT = "The attempt does not exist."

return {
    command {
        name = "start-payment", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "PaymentAttempt",
        summary = "Start an online payment for one or more orders",
        example = "start-payment 7H2K --provider stripe",
        description = [[Creates a payment attempt for the balance of the orders. Call this command before you send the
            buyer to the payment provider, and use the attempt's ID as the idempotency key in your request to the
            provider. Until the attempt is settled or expires, the orders' seats and prices cannot change, and their
            holds do not expire before their event starts.

            An order can have up to 20 attempts, for example after a declined card. If the policy replaces `confirm`,
            the attempt's amount is what that command would charge, and `--amount` can be this or the balance.

            Use `--checkout` when a buyer has asked to pay. The orders must then belong to one customer and have an
            email address, their holds must pass a dry run of `confirm`, and the first order may have had only five
            attempts. If an open attempt has a reference and the same provider, orders and `--amount`, the command
            returns it with `"already": true`.]],
        args = { { "orders", "order", many = true, meta = "ORDER", help = "the held or unpaid orders" } },
        options = {
            { "provider", "string", means = "provider",
                help = "the provider's name, which becomes the method; required" },
            { "ttl", "duration", help = "how long the buyer has to pay, up to 30 days; defaults to 30 minutes" },
            { "amount", "money", help = "the total that the buyer saw; fails if the balance differs" },
            { "require-answers", "bool", help = "fail if a required question of a held order is not answered" },
            { "checkout", "bool", help = "make the checks for a buyer, and return the field `checkout`" },
            { "customer", "customer", selects = true, many = true, empty_is_all = true,
                help = "with --checkout, a customer whose orders may be paid" },
            { "slow", "bool", help = "with --checkout, fail if an event starts before the attempt expires" },
            { "poll", "duration", help = "for the provider's plugin: add its job `poll` with this delay" },
            { "rate", "int", help = "for the provider's plugin: take a turn, of which there are this many a second" },
            { "requeue", "duration", help = "with --rate, give a refused attempt a new turn, at least this far away" },
            { "slower", "bool", help = "with --requeue, halve the rate for some minutes" },
        },
        errors = {
            BADARG = "The provider or the duration is invalid, an order is listed twice, or an answer or an email "
                .. "address is missing.",
            NOTFOUND = "An order does not exist, or belongs to none of the given customers.",
            NOPERM = "`--poll` or `--rate` is given by another user than the provider's plugin.",
            BUSY = "With `--rate`, the next free turn is over ten minutes away.",
            DENIED = "A rule would reject the booking, or an event is too soon for `--slow`.",
            EXPIRED = "A hold has expired, or its event is over.",
            LIMIT = "There are more than 50 orders, or an order has had too many attempts.",
            CONFLICT = "An order has ended or has no balance, the currencies differ, or the balance differs from "
                .. "`--amount`.",
        },
        run = start_payment,
        again = started_attempt,
    },
    command {
        name = "set-payment", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "PaymentAttempt",
        summary = "Store the provider's details with a payment attempt",
        example = "set-payment P3F9 --reference cs_123",
        description = [[Stores the payment provider's own ID for a payment attempt. When a webhook arrives with that ID,
            you can look up the attempt with `payment --provider`. If the provider sets its own time limit for the
            payment, pass that limit as `--ttl`.

            Four fields of `data` have a meaning. `"test": true` marks a payment in test mode. `dispute`, an object
            with `amount` and the time `since`, marks one that the buyer disputes. `instructions` are mailed to
            the buyer. `"missing_at_provider": true` marks a checkout that the provider no longer knows.]],
        args = { PAYMENT },
        options = {
            { "reference", "string", means = "reference",
                help = "the provider's ID of the checkout; it can be set once" },
            { "ttl", "duration", help = "how long from now an open attempt lasts" },
            { "data", "json", means = "object",
                help = "fields to merge into the attempt's `data`; do not store personal data there" },
            { "resolved", "bool", help = "record that an unmatched, disputed or missing payment was dealt with" },
            { "rate", "int", help = "for the provider's plugin: take a turn to ask it, of this many a second" },
            { "within", "duration", help = "with --rate, take none if the earlier turns reach further ahead" },
        },
        errors = {
            BADARG = "The reference, the duration, the data or the rate is invalid.",
            NOPERM = "`--rate` is given by another user than the provider's plugin.",
            NOTFOUND = NO_ATTEMPT,
            CONFLICT = "The attempt already has another reference, another attempt has this one, or `--resolved` is "
                .. "given for an attempt that is not unmatched, disputed or missing.",
        },
        run = set_payment,
        again = show_payment,
    },
    command {
        name = "settle", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "PaymentAttempt",
        summary = "Record that the provider has received a payment",
        example = "settle P3F9 3500 EUR",
        description = [[Records that a payment attempt was paid, and books its orders, either all of them or none. An
            expired hold is booked if its seats are still free and the rules allow it. Pass the amount and currency that
            the provider reports. The response's `status` says what happened:

            - `paid` means that the orders are booked and paid.

            - `returned` means that the orders could not be booked or were already paid, that the event of a hold is
              over, or that the amount was wrong. The ledger records the payment, and that all of it must be refunded.

            - `unmatched` means that the ledger cannot record the payment, because the currency is wrong or an order was
              deleted. Refund such a payment at the provider.

            The command also works after the attempt has failed or expired. Repeating the command changes nothing, and
            returns `"already": true`.]],
        args = {
            PAYMENT,
            { "amount", "money", help = "the amount received, in minor units" },
            { "currency", "string", means = "currency", meta = "CURRENCY",
                help = "the currency received, such as EUR" },
        },
        options = {
            { "reference", "string", means = "reference",
                help = "the provider's ID of the payment; defaults to the attempt's" },
        },
        errors = {
            BADARG = "The amount, the currency or the reference is invalid.",
            NOTFOUND = NO_ATTEMPT,
            CONFLICT = "The attempt was settled with another payment, or another attempt has this reference.",
        },
        run = settle,
        again = show_payment,
    },
    command {
        name = "expire-payment", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "PaymentAttempt",
        summary = "End a payment attempt that was not paid",
        example = "expire-payment P3F9",
        description = [[Ends an open payment attempt, so that its orders can be changed again. The command never cancels
            an order. Each held order gets back the expiry time that it had before the payment attempt. If that time is
            near or has passed, the buyer gets up to five minutes to try again. An attempt that is no longer open is
            returned with `"already": true`.]],
        args = { PAYMENT },
        options = {
            { "failed", "bool", help = "record that the payment was declined or abandoned" },
            { "discard", "bool", help = "delete an attempt that got no checkout, so that it does not count" },
            { "forbidden", "bool", help = "let `doctor` report that the provider's key may not create checkouts" },
            { "reason", "string", means = "text", meta = "TEXT",
                help = "why the provider created no checkout, for `doctor`" },
        },
        errors = { NOTFOUND = NO_ATTEMPT, CONFLICT = "`--discard` is given for an attempt that has a reference." },
        run = expire_payment,
        again = show_payment,
    },
    command {
        name = "payment", group = "orders", kind = "transaction", access = "client", read = "linearizable",
        since = "0.3.0", response = "FoundPayment",
        summary = "Show a payment attempt",
        example = "payment P3F9",
        description = "Returns a payment attempt. It is kept for at least 400 days, or 100 if it has ended unpaid.",
        args = { PAYMENT },
        options = {
            { "provider", "string", selects = true, means = "provider",
                help = "treat the argument as this provider's reference" },
            { "origin", "bool", help = "show only whether this installation issued the ID, even if it is not stored" },
            { "checkout", "bool", help = "add the field `checkout`, with the customer and the end of the holds" },
        },
        errors = { BADARG = "The provider's name is invalid, or it is given with `--origin`.", NOTFOUND = NO_ATTEMPT },
        run = payment_by_id_or_reference,
    },
    command {
        name = "payments", group = "orders", kind = "transaction", access = "client", read = "linearizable",
        since = "0.3.0", response = "PaymentAttempts",
        summary = "List payment attempts",
        example = "payments --open stripe",
        description = [[Lists payment attempts, oldest first. An attempt stays `open` after its expiry time until you
            settle or expire it, so that you can ask the provider about it one last time. Listing all attempts needs
            operator access.]],
        args = { { "order", "string", selects = true, means = "order", optional = true, meta = "ORDER",
            help = "only this order's attempts" } },
        options = {
            { "open", "string", selects = true, means = "provider", meta = "PROVIDER",
                help = "only the open attempts at this provider" },
            { "unmatched", "bool", help = "only the unmatched attempts that are not resolved" },
            { "disputed", "bool", help = "only the payments that a buyer disputes, such as by a chargeback" },
            { "missing", "bool", help = "only the unresolved attempts whose checkout the provider does not know" },
            { "test", "bool", help = "only the payments that were made in test mode" },
            { "after", "string", means = "cursor", meta = "PAYMENT", help = "continue the list after this attempt" },
        },
        errors = {
            BADARG = "The provider's name is invalid, or more than one filter is given.",
            NOPERM = "A client named neither an order nor a provider.",
        },
        run = list_payments,
    },
    command {
        name = "latest-payment", group = "orders", kind = "transaction", access = "client", read = "linearizable",
        since = "0.3.0", response = "LatestPayment", audience = "pages",
        summary = "Show whether an order is being paid",
        example = "latest-payment 7H2K",
        description = [[Returns the order's open payment attempt, or its newest attempt if none is open. The shop uses
            this command to lead a buyer back to a payment that they have started.]],
        args = { { "order", "order", help = "the order's ID" } },
        guest = { args = { "order" }, order = "order" },
        errors = { NOTFOUND = "The order does not exist." },
        run = latest_payment,
    },
}
