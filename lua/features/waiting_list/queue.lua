--- Waiting lists. Customers wait for seats at an event, and are offered seats that become free.
---
--- M.serve makes the offers. It runs in the same transaction that frees seats or adds a customer who fits. It also runs
--- once a minute, because a time-based rule may have made more seats available. The first customer whose party fits
--- gets a hold on the best seats and leaves the list. The hold lasts as long as features/waiting_list/offer_time.lua
--- says. If the hold expires, the seats go to the next customer, and the first customer has to join again.
---
--- Customers are served in order of arrival, but those who cannot be served are skipped. A small party may therefore
--- overtake a large one that does not fit. No seats are set aside for the large party. A customer whom a policy rule
--- rejects is skipped too. Serving one customer can change a rule's decision about another, so rejected customers are
--- retried from the front of the list until a whole pass serves no one.
---
--- One transaction serves at most 50 entries, evaluates at most 200, and uses about a quarter of its work limit. A
--- longer list is processed in a "round" of several consecutive transactions. If seats become free during a round, the
--- round continues to the end of the list and then wraps around, so that every entry is tried once more. Only in this
--- case can a customer overtake an earlier customer who could have been served.
---
--- The list is stored in the policy's key-value store. Entry numbers increase, so keys sort in order of arrival.
---   wait:EVENT:NUMBER      one entry
---   waitc:EVENT:CUSTOMER   an index: the key of that customer's entry
---   waitc                  the range of entry numbers that the index covers; other entries are found by scanning
---   wait::EVENT            the cursor of the current round
---   wait                   the next entry number in the data of versions up to 0.5.0
--- The next entry number itself is stored under a key that commands cannot access. If a policy stores its own data
--- under `wait` or `waitc`, that data is left unchanged, and the waiting list works without those keys.
local aside = require "features.removals.aside"
local budget = require "engine.budget"
local helpers = require "engine.order_helpers"
local offer_time = require "features.waiting_list.offer_time"
local order_features = require "engine.order_features"
local party_search = require "engine.party_search"
local plugins = require "engine.active_plugins"
local list_keys = require "features.waiting_list.stored"
local wheelchair_spaces = require "engine.wheelchair_spaces"

local M = {}

local SERVE_MAX, TRIES_MAX, PAGE = 50, 200, 500

local function prefix_of(event) return list_keys.entry.prefix .. event.id .. ":" end
local function round_key(event) return list_keys.entry.prefix .. ":" .. event.id end
local function key_of(event, number) return ("%s%012d"):format(prefix_of(event), number) end
local function index_prefix(event_id) return list_keys.index.prefix .. event_id .. ":" end
local function index_key(event_id, customer) return index_prefix(event_id) .. customer end

-- Returns the waiting-list entry that is stored under `key`, or nil if there is no valid entry. The result also has the
-- field `key`. Its list of ticket types is dropped unless it has exactly one type per requested seat.
local function read_entry(tx, key)
    local wait = tx:get(key)
    if type(wait) == "table" and type(wait.customer) == "string"
        and math.type(wait.count) == "integer" and wait.count >= 1 then
        wait.key = key
        if type(wait.types) ~= "table" or #wait.types ~= wait.count then wait.types = nil end
        return wait
    end
end

--- Returns up to `most` entries of an event's list in order, starting after the key `after`.
---@param event Event
---@return { key: string, customer: string, count: integer, category?: string, codes?: string[], at: integer }[]
function M.list(tx, event, after, most)
    local out = {}
    for _, key in ipairs(tx:keys(prefix_of(event), after, most or 1000)) do
        out[#out + 1] = read_entry(tx, key)
    end
    return out
end

-- An index maps customers to their waiting-list entries. Returns the range of entry numbers that this index covers.
-- The range includes `from` and excludes `to`. It is empty if no valid range is stored.
local function indexed_range(tx)
    local known = tx:get "waitc"
    if type(known) == "table" and math.type(known.from) == "integer" and math.type(known.to) == "integer" then
        return known
    end
    return { from = 0, to = 0 }
end

-- Extends the range of indexed waiting list entries to include entry `number`. If `number` does not directly follow
-- the range, a new range starts at `number`. This happens if an older Usher version has added unindexed entries.
local function extend_indexed_range(tx, number)
    local range, stored = indexed_range(tx), tx:get "waitc"
    -- Usher stores the range under the key "waitc". If a policy has put its own data there, do not overwrite the data.
    if stored == nil or type(stored) == "table" and stored.to == range.to then
        tx:set("waitc", { from = range.to == number and range.from or number, to = number + 1 })
    end
end

local NEXT, NUMBER_MAX = list_keys.next.key, 100000000000

-- Returns the number for the next waiting-list entry, and whether the key "wait" has the copy of the counter that
--- versions up to 0.5.0 write. A policy may keep its own data under that key.
local function next_number(tx, event)
    local private_count, legacy_count = tx:get(NEXT) or 0, tx:get "wait"
    if legacy_count == private_count then return private_count, true end
    if math.type(legacy_count) ~= "integer" or legacy_count < private_count or legacy_count > NUMBER_MAX then
        return private_count, false
    end
    -- The number under "wait" is greater than the private counter. Either an older Usher version advanced it, or it is
    -- a policy's own data. It counts as Usher's if it matches the end of the index or follows an existing entry.
    return legacy_count, indexed_range(tx).to == legacy_count or tx:get(key_of(event, legacy_count - 1)) ~= nil
end

-- Returns the customer's waiting-list entry from the index, or nil. The result is validated, because the index can be
-- stale: older Usher versions remove an entry without updating the index.
local function indexed_entry(tx, event, customer)
    local key, prefix = tx:get(index_key(event.id, customer)), prefix_of(event)
    local is_key_of_event = type(key) == "string" and key:sub(1, #prefix) == prefix
    local entry = is_key_of_event and read_entry(tx, key)
    return entry and entry.customer == customer and entry or nil
end

-- Searches the waiting list's keys between `after` and `stop`, both exclusive, and returns the customer's entry or nil.
local function scan(tx, event, customer, after, stop)
    repeat
        local keys = tx:keys(prefix_of(event), after, PAGE)
        for _, key in ipairs(keys) do
            if stop and key >= stop then return nil end
            local wait = read_entry(tx, key)
            if wait and wait.customer == customer then return wait end
            after = key
        end
    until #keys < PAGE
end

-- Returns the customer's waiting-list entry, or nil. It tries the index by customer first, and then scans the entries
-- that are not indexed. The range `indexed` is needed if `tx` has only the event's keys.
local function find_entry(tx, event, customer, indexed)
    local wait = indexed_entry(tx, event, customer)
    if wait then return wait end
    -- The entries numbered from `indexed.from` to `indexed.to - 1` are indexed. Scan those before and after them.
    indexed = indexed or indexed_range(tx)
    return scan(tx, event, customer, nil, key_of(event, indexed.from))
        or scan(tx, event, customer, indexed.to > 0 and key_of(event, indexed.to - 1) or nil)
end

--- Returns an entry's position in the waiting list, starting at 1.
---@return integer
function M.place(tx, event, wait)
    local prefix = prefix_of(event)
    local function is_ahead(place) return (tx:key_at(prefix, place) or wait.key) < wait.key end
    local low, high = 1, 1
    while is_ahead(high) do low, high = high + 1, 2 * high end
    while low < high do
        local middle = (low + high) // 2
        if is_ahead(middle) then low = middle + 1 else high = middle end
    end
    return low
end

--- Returns the customer's entry at the event and its position, or nil if the customer is not waiting.
function M.find(tx, event, customer)
    local wait = find_entry(tx, event, customer)
    if not wait then return nil end
    return wait, M.place(tx, event, wait)
end

--- Returns a cursor for M.list that skips the first `place` entries of the waiting list. Returns nil if `place` is 0.
function M.key_at(tx, event, place)
    if place == 0 then return nil end
    return tx:key_at(prefix_of(event), place) or prefix_of(event) .. "\xff" -- "\xff" sorts after every entry.
end

--- Adds a customer to the end of an event's waiting list, and returns the new entry.
---@param types? string[] The type of each requested ticket, with "" for none.
---@param contact? Contact The details to store with the customer's offer.
---@return table wait
function M.join(tx, event, customer, count, category, codes, types, contact)
    local number, has_legacy_key = next_number(tx, event)
    tx:set(NEXT, number + 1)
    if has_legacy_key then tx:set("wait", nil) end
    extend_indexed_range(tx, number)
    local wait = { customer = customer, count = count, category = category, codes = codes, at = tx.now,
        types = types, contact = contact }
    local key = key_of(event, number)
    tx:set(key, wait)
    tx:set(index_key(event.id, customer), key)
    wait.key = key
    return wait
end

--- Stores the IP network of the guest who added the waiting-list entry `wait`. Seats that are later offered to the
--- guest then count toward that network's limit (the configuration key `web.guests`).
---@param network string
function M.set_network(tx, wait, network)
    local stored = tx:get(wait.key)
    stored.network = network
    tx:set(wait.key, stored)
end

--- Removes the entry `wait` from its waiting list and from the index by customer.
local function remove(tx, event, wait)
    local customer_key = index_key(event.id, wait.customer)
    if tx:get(customer_key) == wait.key then tx:set(customer_key, nil) end
    tx:set(wait.key, nil)
end

--- Removes the entry of a customer who no longer wants to wait, and tells the plugins.
function M.leave(tx, wait)
    local event = tx:event(wait.key:match "^wait:(.*):")
    remove(tx, event, wait)
    plugins.run_unwait_hooks(tx, event, wait.customer)
end

--- Deletes an event's waiting list. Returns false if entries remain, because a long list needs several transactions.
---@return boolean
function M.clear(tx, event)
    if tx:get(round_key(event)) then tx:set(round_key(event), nil) end
    -- The entries go last, because they are how an unfinished list is found again.
    return helpers.drop_keys(tx, index_prefix(event.id)) and helpers.drop_keys(tx, prefix_of(event))
end

--- Removes a customer from the waiting lists of all events, also of those that can still be restored, for the `forget`
--- command. Returns whether there was anything to remove.
function M.forget(tx, customer)
    local found, indexed = false, indexed_range(tx)
    local function forget_in(keys, event)
        local wait, customer_key = find_entry(keys, event, customer, indexed), index_key(event.id, customer)
        if wait then remove(keys, event, wait) end
        local stale = keys:get(customer_key) -- An older version may have left a stale index key.
        if stale then keys:set(customer_key, nil) end
        found = found or wait ~= nil or stale ~= nil
    end
    for _, key in ipairs(tx:keys_about("wait", customer)) do
        local event = tx:event(key:match "^%a+:([^:]+):" or "")
        local wait = event and read_entry(tx, key)
        if wait and wait.customer == customer or event and key == index_key(event.id, customer) then
            tx:set(key, nil)
            found = true
        end
    end
    for id, keys in aside.each(tx) do forget_in(keys, { id = id }) end
    return found
end

local function metadata_of(wait) return json.encode { waited_since = wait.at } end
local function codes_of(tx, event, wait) return order_features.codes.usable(tx, event, wait) or wait.codes or {} end

-- Returns the possible offers for the waiting list entry `wait`, best first. Each offer is a list of seats or standing
-- tickets. The second result is true if the event has too few free tickets for any offer. The third says why the rules
-- allow none of the free seats.
local function choices_for(tx, event, wait, metadata)
    local settings = tx:settings(event)
    local best = settings.best or {}
    local wheelchairs = wheelchair_spaces.needed(tx, event, wait)
    local seats, reason, rule_failure = party_search.best(tx, { event = event, customer = wait.customer,
        count = wait.count, category = wait.category, hold = settings.wait_ttl .. "ms", score = best.score,
        orphans = best.orphans, types = wait.types, metadata = metadata }, wheelchairs)
    if seats and not wheelchair_spaces.are_unwanted(tx, seats, wait) then
        return { helpers.with_types(seats, wait.types) }
    end
    if wheelchairs > 0 then return {}, false, rule_failure and reason end -- Other parties may still fit.
    local areas = helpers.areas_for(event, wait.category, wait.count, wait.types)
    -- If `orphans` is false, the policy forbids leaving a single free seat. The search can then fail even though enough
    -- seats are free.
    local too_few_free = not seats and #areas == 0 and rule_failure == nil and best.orphans ~= false
    return areas, too_few_free, rule_failure and reason
end

-- Holds seats for the waiting-list entry `wait`, removes the entry, and returns the order. If no hold can be created,
-- returns nil and a flag. The flag is true if too few seats and standing tickets are free. A customer who
-- `is_present` sees the offer at once, and so needs no extra time.
local function offer(tx, event, wait, is_present)
    local metadata = metadata_of(wait)
    local choices, no_room = choices_for(tx, event, wait, metadata)
    local order = helpers.take_first(tx, choices,
        { customer = wait.customer, ttl = tx:settings(event).wait_ttl .. "ms", metadata = metadata })
    if not order then return nil, no_room end
    local deadline = not is_present and offer_time.deadline(tx, event)
    if deadline and deadline > order.expires_at then tx:extend(order, deadline, { rules = false }) end
    if wait.contact then tx:set_contact(order, wait.contact) end
    order_features.follow_offer(tx, event, wait, order)
    remove(tx, event, wait)
    tx:emit("wait", { event = event.id, order = order.id, customer = wait.customer })
    return order
end

-- Returns the rejection that keeps the entry `wait` from the free seats or standing places, or nil. The second result
-- is true if the entry could have some.
local function refusal_of(tx, event, wait)
    local metadata = metadata_of(wait)
    local choices, _, refusal = choices_for(tx, event, wait, metadata)
    for _, seats in ipairs(choices) do
        local allowed, denial = tx:judge { verb = "take", customer = wait.customer, seats = seats, price = true,
            hold = tx:settings(event).wait_ttl .. "ms", metadata = metadata }
        if allowed then return nil, true end
        refusal = type(denial) == "table" and denial.message or refusal
    end
    return refusal
end

--- Returns why the rules pass over a waiting customer although enough places are free, or nil if they do not.
---@return string?
function M.why_passed_over(tx, event, wait)
    tx:with_codes(codes_of(tx, event, wait), math.tointeger(wait.at) or 0)
    local ok, refusal = tx:attempt(refusal_of, tx, event, wait)
    tx:with_codes(nil)
    return ok and refusal or nil
end

--- Returns whether free places suit an entry, with or without its codes. If they do not, adding it changes nothing for
--- the others, so the list need not be served.
---@return boolean
function M.fits(tx, event, wait)
    local function fits_with(codes)
        tx:with_codes(codes, math.tointeger(wait.at) or 0)
        local _, _, is_allowed = tx:attempt(refusal_of, tx, event, wait)
        tx:with_codes(nil)
        return is_allowed == true
    end
    local codes = codes_of(tx, event, wait)
    return fits_with(codes) or #codes > 0 and fits_with {}
end

-- The pattern that recognizes a hold created by the waiting list, from the hold's metadata. A hold whose metadata has
-- been replaced is no longer recognized.
local OFFER_MARK = '^{"waited_since":'

--- Returns the order that the waiting list created for the customer, if it can still be identified. Prefers the newest
--- held order, and then the newest of any status.
---@return Order|nil
function M.served_with(tx, event, customer)
    for _, status in ipairs { "held", false } do -- False stands for any status.
        local orders = tx:orders { customer = customer, event = event, status = status or nil }
        for i = #orders, 1, -1 do
            if (orders[i].metadata or ""):find(OFFER_MARK) then return orders[i] end
        end
    end
end

-- Returns a table that tracks this transaction's work on one event's waiting list. `made` holds the new orders by entry
-- key. `tries` counts the entries that were tried, and `served` counts the entries that got seats.
local function new_work(joined)
    return { made = {}, served = 0, tries = 0, joined = joined,
        too_large = {} } -- For each category, the smallest party size that did not fit.
end

-- Runs `offer` with the customer's codes that are still usable. The policy may have codes of its own, so a rejected
-- offer is tried once more without any code. Returns the results of tx:attempt, which undoes a failed offer.
local function attempt_offer(tx, event, work, wait)
    local function attempt_with(codes)
        tx:with_codes(codes, math.tointeger(wait.at) or 0)
        return tx:attempt(offer, tx, event, wait, wait.key == work.joined)
    end
    local codes = codes_of(tx, event, wait)
    local ok, order, no_room = attempt_with(codes)
    if ok and not order and not no_room and #codes > 0 then return attempt_with {} end
    return ok, order, no_room
end

-- Tries to offer seats to one waiting-list entry. Returns false if the event is sold out, so that no later entry needs
-- to be tried. Otherwise returns true.
local function try_entry(tx, event, round, work, wait)
    local category = wait.category or ""
    -- Skip the entry if a party of the same size or smaller has already failed to fit in this category.
    if wait.count >= (work.too_large[category] or math.huge) then return true end
    local ok, order, no_room = attempt_offer(tx, event, work, wait)
    if ok and no_room then
        work.too_large[category] = wait.count
        -- The event is sold out if the entry wanted just one seat and did not specify a category.
        return wait.count > 1 or category ~= ""
    end
    work.tries = work.tries + 1
    if ok and order then
        work.made[wait.key], work.served = order, work.served + 1
        -- The new hold might change the rules' decisions. Schedule another pass over the list (`again`), up to the last
        -- entry that was rejected (`refused`).
        round.again = round.refused
    else
        -- Remember the rejected entry that is furthest down the list.
        if wait.key > (round.refused or "") then round.refused = wait.key end
    end
    return true
end

-- Returns the saved progress of a round, which is one pass over an event's waiting list. A long list needs several
-- transactions per round. Returns {} if no round is in progress. `continues` is true if the caller only resumes the
-- round, and false if more seats might have become free.
local function load_round(tx, event, continues)
    local round = tx:get(round_key(event))
    if type(round) ~= "table" then return {} end
    if continues then return round end
    -- Try every entry again: start at the saved cursor, wrap around at the end of the list, and stop at that cursor.
    return { after = round.after, stop = round.after }
end

-- Makes one pass over the waiting list, and tries to offer seats to each entry. The pass starts after the entry
-- `round.after`, and normally ends at the end of the list. There are two exceptions:
-- - If `round.upto` is set, the pass ends early, with that entry.
-- - If `round.stop` is set, the pass wraps around to the front of the list, and ends with that entry.
--
-- Returns nil if the pass is complete, true if the event is sold out, and false if the transaction has reached its work
-- limits.
local function run_pass(tx, event, round, work)
    while true do
        local keys = tx:keys(prefix_of(event), round.after, PAGE)
        for _, key in ipairs(keys) do
            local is_back_at_start = round.wrapped and key > round.stop
            local is_past_last_entry = round.upto and key > round.upto
            if is_back_at_start or is_past_last_entry then return nil end -- The pass is complete.
            if work.served >= SERVE_MAX or work.tries >= TRIES_MAX or budget.is_spent(tx, "step") then
                return false
            end
            local wait = read_entry(tx, key)
            if wait and not try_entry(tx, event, round, work, wait) then return true end -- Sold out.
            round.after = key
        end
        if #keys < PAGE then -- This is the end of the list.
            if round.wrapped or not round.stop then return nil end
            round.wrapped, round.after = true, nil -- Continue from the front of the list.
        end
    end
end

-- Scans the waiting list repeatedly, until no rejected entry needs another try. Returns true if the work is finished.
-- Otherwise returns false and the progress, which the caller stores for the next transaction.
local function run_round(tx, event, round, work)
    while true do
        local outcome = run_pass(tx, event, round, work)
        if outcome == true then return true, round end -- The event is sold out, so there is nothing left to offer.
        if outcome == false then return false, round end -- The transaction has reached its work limits.
        -- The pass is complete. `again` is the last entry that needs another try, so the next pass ends there.
        if not round.again then return true end
        round = { upto = round.again, refused = round.refused }
    end
end

--- Offers an event's free seats to the customers on its waiting list. Each offer is a hold. Returns the new holds,
--- indexed by the key of the customer's waiting-list entry.
---@param tx Tx
---@param event Event
---@param continues? boolean True to continue where the last transaction stopped. Otherwise all entries are tried.
---@param joined? string The key of the entry that the current request has added.
---@return table<string, Order>
function M.serve(tx, event, continues, joined)
    if event.attributes.online_sale == "closed" then return {} end -- Offers resume with `open-event`.
    local round, work = load_round(tx, event, continues), new_work(joined)
    local key = round_key(event)
    local is_finished, progress = run_round(tx, event, round, work)
    if not is_finished then
        tx:set(key, progress)
    elseif tx:get(key) ~= nil then
        tx:set(key, nil)
    end
    tx:with_codes(nil) -- The offers ran with each customer's voucher codes. Restore those of the real request.
    return work.made
end

return M
