--- The module `usher.queue` provides a simple queue for clients of the API. Guests of the shop cannot use it, and need
--- a [waiting room](../sell/high-demand.md) instead. Buyers join the queue, a fixed number of them are admitted each
--- minute, and each admitted buyer has a limited time to buy.
---
---     local queue = require("usher.queue").new { opens = "-30d", rate = 200 }
---     return policy { rules = { queue.rule }, commands = queue.commands }
---
--- The command `join EVENT CUSTOMER` adds a customer to the queue. Customers who join before the opening are put in a
--- secret random order, so joining early gives no advantage. Later customers follow in order of arrival.
---
--- The command `place EVENT CUSTOMER` reports how many customers are ahead. Clients should poll it every few seconds,
--- because these calls also advance the queue.
---
--- The rule rejects customers who have not been admitted, and those whose time has run out. A customer whose time has
--- run out can join again at the back of the queue. The rule also applies to `wait`, with no exempt roles, so that the
--- waiting list cannot be used to skip the queue. A customer who joined the waiting list while admitted is still
--- offered seats later.
---
--- At most `rate` customers are admitted in each minute, even after idle minutes. The limit applies to each minute
--- separately, so up to twice `rate` customers can be admitted within a few seconds around the start of a new minute.
--- Removing an event deletes its queue, and `forget` removes a customer from all queues.
local common = require "usher.rules.common"
local policy = require "engine.policy"
local helpers = require "engine.order_helpers"
local rooms = require "features.waiting_room.data"

local M = {}

local AHEAD_MAX, ADMISSIONS_PER_CALL_MAX, MINUTE_MS = 1000, 100, 60000

local function key_prefix(event) return ("queue:%s:"):format(event.id) end
local function customer_key(event, customer) return key_prefix(event) .. "c:" .. customer end
local function line_prefix(event) return key_prefix(event) .. "l:" end
-- Returns the key that stores how many more customers may be admitted in the current minute.
local function quota_key(event) return ("queue:%s"):format(event.id) end

--- Defines one of the queue's commands. The command takes an event and a customer, and any client may run it.
local function queue_command(name, summary, run)
    return command { name = name, group = "orders", kind = "transaction", access = "client",
        summary = summary, example = name .. " 1 ann",
        args = { { "event", "event" }, { "customer", "customer" } }, run = run }
end

-- Returns the start of the current minute and how many more customers may be admitted in it. Minutes are counted from
-- the first admission and not from the queue's opening time, because rescheduling the event changes the opening time.
local function current_minute(tx, event, spec)
    local minute = tx:get(quota_key(event))
    if not (minute and minute.since) then return { since = tx.now, left = spec.rate } end
    local elapsed = tx.now - minute.since
    if elapsed < MINUTE_MS then return minute end
    return { since = tx.now - elapsed % MINUTE_MS, left = spec.rate }
end

-- Admits customers from the front of the queue, at most `spec.rate` per minute. An admitted customer may buy tickets
-- for `spec.window` milliseconds.
local function advance(tx, event, spec)
    if tx.now < spec.opens(event) then return end
    local quota = current_minute(tx, event, spec)
    local keys = tx:keys(line_prefix(event), nil, math.min(quota.left, ADMISSIONS_PER_CALL_MAX))
    for _, key in ipairs(keys) do
        local customer = tx:get(key)
        tx:set(key, nil)
        tx:set(customer_key(event, customer), { until_ms = tx.now + spec.window })
        tx:emit("admitted", { event = event.id, customer = customer })
    end
    if #keys > 0 then
        quota.left = quota.left - #keys
        tx:set(quota_key(event), quota)
    end
end

-- Returns the response that describes a customer's status in the queue:
--   absent    The customer has not joined.
--   joined    The customer has joined, but the queue has not opened yet.
--   waiting   The queue is open. `ahead` counts the customers in front, up to AHEAD_MAX.
--   admitted  The customer may buy until the time `until_ms`.
--   over      The customer was admitted, but their time has run out.
local function status_response(tx, event, customer, spec)
    local entry = tx:get(customer_key(event, customer))
    local out = { event = event.id, customer = customer }
    if not entry then
        out.status = "absent"
    elseif entry.until_ms then
        out.status, out.until_ms = entry.until_ms > tx.now and "admitted" or "over", entry.until_ms
    elseif tx.now < spec.opens(event) then
        out.status, out.opens = "joined", spec.opens(event)
    else
        out.status, out.ahead = "waiting", 0
        for _, key in ipairs(tx:keys(line_prefix(event), nil, AHEAD_MAX)) do
            if key == entry.key then break end
            out.ahead = out.ahead + 1
        end
    end
    return out
end

--- Adds a customer to an event's queue, and returns the customer's status. Nothing changes if the customer is already
--- waiting or is currently allowed to buy. Customers who join before the queue opens get a random position.
local function join(tx, req, spec)
    advance(tx, req.event, spec)
    local entry = tx:get(customer_key(req.event, req.customer))
    local has_missed_turn = entry and entry.until_ms and entry.until_ms <= tx.now
    if not entry or has_missed_turn then
        local early = tx.now < spec.opens(req.event)
        local key
        -- Keys sort in queue order. Customers who joined before the opening come first, in random order. The others
        -- follow in order of arrival. The loop repeats if the key already exists.
        repeat
            if early then
                key = line_prefix(req.event) .. ("0:%015d"):format(tx:random(0, 999999999999999))
            else -- The random suffix separates customers who join in the same millisecond.
                key = line_prefix(req.event) .. ("1:%015d:%06d"):format(tx.now, tx:random(0, 999999))
            end
        until not tx:get(key)
        tx:set(key, req.customer)
        tx:set(customer_key(req.event, req.customer), { key = key })
        advance(tx, req.event, spec)
    end
    return status_response(tx, req.event, req.customer, spec)
end

--- Deletes an event's queue, and also the event's waiting room (a separate feature). If the queue is too long to delete
--- in one transaction, the function returns false. Call it again in a new transaction.
---@return boolean done Whether the whole queue has been deleted.
function M.clear(tx, event)
    rooms.remove(tx, event.id)
    if tx:get(quota_key(event)) then tx:set(quota_key(event), nil) end
    return helpers.drop_keys(tx, key_prefix(event))
end

--- Removes a customer from all queues and waiting rooms, for the `forget` command.
---@return boolean found Whether the customer was in any queue.
function M.forget(tx, customer)
    local found = rooms.forget(tx, customer)
    for id in require("engine.event_keys").each_id(tx, "queue:") do
        local event = tx:event(id)
        local entry = event and tx:get(customer_key(event, customer))
        if entry then
            if entry.key then tx:set(entry.key, nil) end -- The position of a customer who is still waiting.
            tx:set(customer_key(event, customer), nil)
            found = true
        end
    end
    return found
end

--- Creates a queue for buyers, and returns the rule and the commands that implement it.
---@param spec { opens: integer|string, rate: integer, window?: integer|string, exempt?: string[] } `opens` is the time
--- when admission starts, such as `"-30d"`. `rate` is the number of customers admitted per minute. `window` is how long
--- an admitted customer may buy, and defaults to `"15m"`.
---@return { rule: Rule, commands: table[] } queue The rule and the commands `join` and `place`, for the policy.
function M.new(spec)
    local given = common.read("queue", spec, { opens = "moment", rate = "count", window = "duration" })
    if not (given.opens and given.rate) then common.misuse(2, "queue: opens and rate are required") end
    given.window = given.window or 15 * 60 * 1000
    return {
        rule = policy.rule {
            name = "queue", exempt = given.exempt, on = { "take", "reseat", "wait" },
            check = function(tx, ask)
                local entry = tx:get(customer_key(ask.event, ask.customer))
                -- An admitted customer may buy until the time `entry.until_ms`. A customer on the waiting list needs
                -- only to have joined that list before then. `ask.waiting` is the time of joining.
                if entry and entry.until_ms and entry.until_ms > (ask.waiting or tx.now) then return true end
                if not entry then
                    return nil, { message = "buyers queue for this event",
                        hint = ("join %s %s"):format(ask.event.id, ask.customer) }
                end
                if entry.until_ms then return nil, { message = "the time for buying is over", hint = "join again" } end
                return nil, { message = "it is not your turn yet",
                    hint = ("place %s %s"):format(ask.event.id, ask.customer) }
            end,
        },
        commands = {
            queue_command("join", "Join the queue for an event's sale", function(tx, req)
                return join(tx, req, given)
            end),
            queue_command("place", "Show a customer's position in the queue", function(tx, req)
                advance(tx, req.event, given)
                return status_response(tx, req.event, req.customer, given)
            end),
        },
    }
end

return M
