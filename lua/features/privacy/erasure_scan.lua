--- Searches all stored data for the people and API keys on a list of erasures, and removes them. The list holds only
--- hashes, which keeps e-mail addresses out of the Raft log. The commands `forget --email` and `apply-erasures` use
--- this module. `apply-erasures` repeats earlier erasures after a backup is restored.
---
--- A scan visits the orders, the plugins' data, the policy's data, the jobs and the API keys. It takes many short
--- transactions, each of which returns a cursor for the next. Repeating a part of a scan does no harm. `forget --email`
--- looks up its orders and keys instead (node/commands/erase.lua), and scans only the rest.
local addresses = require "features.privacy.addresses"
local audit = require "features.access.audit"
local budget = require "engine.budget"
local crypto = require "usher.crypto"
local email = require "usher.email"
local erasures = require "features.erasures.erasures"
local kept_rules = require "engine.kept_rules"
local plugin_records = require "features.plugins.records"
local replaced = require "features.plugins.replaced"
local stored_data = require "engine.stored_data"

local M = {}

local PAGE, AGENCY_BUYERS_MIN = 100, 50

---@class (partial) Tx
---@field personal_fields fun(self: Tx, trait?: "shown"|"per_ticket"): string[] Returns the names of the order fields
--- that are declared as personal. `trait` selects those that responses have, or those with a row for each ticket.

---@class ErasureScan
---@field tx Tx
---@field wanted table<string, table<string, number>> For each kind, the time of the erasure by hash.
---@field recorded_after? integer If set, the scan applies the stored erasures after this time instead of `wanted`.
---@field is_erased AddressTest
---@field seen table<string, true> The customers that were found in keys during this step.
---@field counts table
---@field rest? CustomerWork[] If the step may leave work to later ones, the work that it has left.
---@field counted table<string, true> In a dry run, the hashes of the customers whose orders earlier steps have counted.

--- The progress through one customer's orders. It is written to the log, so it has no personal data.
---@class CustomerWork
---@field order string An order that names the customer. It is erased last, so an interrupted erasure finds the rest.
---@field stage "judge"|"all"|"by_address" `judge` decides between the other two.
---@field after? string The last order that the stage has visited.
---@field replacement? string In the stage `all`, the anonymous ID.
---@field first? table<string, string> In `judge`, the first order that has a name, and the first with a phone number.
---@field differs? table<string, boolean> In `judge`, whether the orders have several names, or phone numbers.
---@field without_address? table<string, boolean> In `judge`, whether an order has that detail but no address.
---@field customer? string The hash of the customer's ID.

--- Counts the thing `id`. The steps of a dry run erase nothing and so find it again, which `found` lets the caller see.
local function count(scan, name, id)
    scan.counts[name] = scan.counts[name] + 1
    if scan.counts.found then table.insert(scan.counts.found, name .. " " .. erasures.hash(id)) end
end

--- Returns whether `text`, such as a customer ID or an email address, is on the scan's list of things to erase.
--- `since` is the optional creation time of the data. An erasure that was requested before that time does not apply.
local function is_wanted(scan, kind, text, since)
    if scan.recorded_after then
        local time = math.max(scan.recorded_after + 1, since or 0)
        return erasures.is_applied(scan.tx, { kind = kind, hash = erasures.hash(text), time = time })
    end
    -- `next` avoids computing the hash when there is nothing of this kind to erase.
    local time = next(scan.wanted[kind]) and scan.wanted[kind][erasures.hash(text)]
    if time ~= nil and time >= (since or 0) then return true end
    -- An address is listed in its normal form, or by an older version with only its ASCII letters in lower case.
    local normal = kind == "email" and text:find "[\128-\255]" and email.normal(text) or text
    time = normal ~= text and scan.wanted.email[erasures.hash(normal)]
    return time and time >= (since or 0) or false
end

--- Returns a true value if a customer ID is on the scan's list of things to erase, either as a customer or as an email
--- address. If the timestamp `since` is given, erasures requested before it are ignored, so that data created after an
--- erasure is kept.
local function is_wanted_customer(scan, customer, since)
    return is_wanted(scan, "customer", customer, since)
        or customer:find("@", 1, true) and is_wanted(scan, "email", customer:lower(), since)
end

-- ---- Customers and orders ----------------------------------------------------------------

--- Removes a customer from all waiting lists and waiting-room queues.
local function leave_lists(scan, customer)
    if stored_data.forget(scan.tx, customer) then count(scan, "waiting", customer) end
end

--- Anonymizes one order, and records that in the list of erasures and in the audit trail.
local function forget_order(scan, order)
    local id, replacement = order.id, erasures.anonymous_id(scan.tx)
    scan.tx:forget_order(id, replacement)
    count(scan, "orders", id)
    erasures.record(scan.tx, { kind = "order", hash = erasures.hash(id) })
    audit.record(scan.tx, "customer", "forgotten", replacement)
end

--- Returns the order's decoded metadata if it contains an "@" and so may hold an email address. Otherwise returns nil.
local function metadata_of(order)
    local text = order.metadata
    if not text then return nil end
    local has_at_sign = text:find("@", 1, true) or text:find("\\u0040", 1, true)
    return has_at_sign and json.decode(text) or nil
end

--- Returns the buyer's email address in lower case, or nil.
local function address_of(order, metadata)
    local address = (order.contact or {}).email or type(metadata) == "table" and metadata.email
    return type(address) == "string" and address:lower() or nil
end

--- Returns { name, phone } for an order's buyer, from its contact details or else its metadata. The name is in lower
--- case, and the phone number has only digits. Either may be nil.
local function details_of(order)
    local contact, metadata = order.contact or {}, order.metadata and json.decode(order.metadata)
    metadata = type(metadata) == "table" and metadata or {}
    local name, phone = contact.name or metadata.name, contact.phone or metadata.phone
    return { name = type(name) == "string" and name:lower() or nil,
        phone = type(phone) == "string" and phone:gsub("%D", "") or nil }
end

--- Returns whether every ticket of an order has had its code replaced.
local function has_new_codes(tx, order)
    local tickets = 0
    for _, place in ipairs(order.seats) do tickets = tickets + place.count end
    return ((tx:order_field(order, "ticket_state") or {}).serial or 0) >= 2 * tickets and tickets > 0
end

--- Returns the address and the name that an order has for its present customer, in lower case.
---@param tx Tx
---@param order Order
---@return string? address
---@return string? name
function M.buyer_of(tx, order)
    -- A gift keeps the giver's metadata, and gets new codes.
    local may_be_gift = not (order.contact or {}).email and has_new_codes(tx, order)
    local address = not may_be_gift and address_of(order, metadata_of(order))
    return address and address:find "@" and address or nil, details_of(order).name
end

--- Returns whether a customer ID has so many other buyers that it stays shared whatever the scan erases. Its orders can
--- then be erased one by one, without reading all of them.
local function is_agency(scan, customer)
    local others = 0
    for _, order in ipairs((scan.tx:orders { customer = customer })) do
        local address = address_of(order, metadata_of(order))
        if address and not scan.is_erased(address) then others = others + 1 end
        if others == AGENCY_BUYERS_MIN then return true end
    end
    return false
end

--- Returns whether an order shows that several buyers share its customer ID, as the clients of an agency do:
--- - One of the customer's orders has an email address that is not being erased, or
--- - The orders have different buyer names, and at least one of the named orders lacks an email address.
--- Phone numbers are checked in the same way as names.
---@param work CustomerWork
local function shows_sharing(scan, work, order)
    local address = address_of(order, metadata_of(order))
    if address and not scan.is_erased(address) then return true end
    local first, differs, without_address = work.first or {}, work.differs or {}, work.without_address or {}
    work.first, work.differs, work.without_address = first, differs, without_address
    for field, value in pairs(details_of(order)) do
        local earlier = scan.tx:order(first[field] or order.id) or order
        first[field] = earlier.id
        differs[field] = differs[field] or value ~= details_of(earlier)[field]
        without_address[field] = without_address[field] or not address
        if differs[field] and without_address[field] then return true end
    end
    return false
end

--- The stage `all` anonymizes a customer, as `forget CUSTOMER` does. It erases the orders one by one, because
--- `tx:forget` would write the customer's ID to the log, and that ID may be the email address that is being erased.
local function begin_forgetting(scan, customer)
    local replacement = erasures.anonymous_id(scan.tx)
    leave_lists(scan, customer)
    scan.tx:forget_kept(customer, replacement) -- Lets the policy anonymize the customer in its own data.
    return replacement
end

local function end_forgetting(scan, customer, replacement)
    erasures.record_customer(scan.tx, customer)
    audit.record(scan.tx, "customer", "forgotten", replacement)
end

---@param work CustomerWork
local function erase_order(scan, work, order)
    if work.stage == "all" then
        local id = order.id
        scan.tx:forget_order(id, work.replacement)
        return count(scan, "orders", id)
    end
    local address = address_of(order, metadata_of(order))
    if address and is_wanted(scan, "email", address, order.first_held_at) then forget_order(scan, order) end
end

--- Visits the next page of the customer's orders. Returns whether the work is finished.
---@param work CustomerWork
local function advance(scan, work, customer)
    local tx = scan.tx
    if work.stage == "all" then work.replacement = work.replacement or begin_forgetting(scan, customer) end
    local after = work.after
    if after and not tx:order(after) then after = nil end -- Nothing would follow an order that has been deleted.
    local orders, has_more = tx:orders { customer = customer, after = after, limit = PAGE }
    for _, order in ipairs(orders) do
        work.after = order.id
        if work.stage ~= "judge" then
            if order.id ~= work.order then erase_order(scan, work, order) end
        elseif shows_sharing(scan, work, order) then
            work.stage, work.after = "by_address", nil
            return false
        end
    end
    if has_more then return false end
    if work.stage == "judge" then
        work.stage, work.after = "all", nil
        return false
    end
    erase_order(scan, work, tx:order(work.order))
    if work.stage == "all" then end_forgetting(scan, customer, work.replacement) end
    return true
end

--- Works through the orders of a customer. After a full page, it may leave the rest to a later step.
---@param work CustomerWork
local function visit_customer(scan, work)
    local order = scan.tx:order(work.order)
    if not order then return end
    local customer = order.customer
    local hash = erasures.hash(customer)
    if hash ~= (work.customer or hash) then return end -- The order has been given away since the last step.
    work.customer = hash
    while not scan.counted[work.customer] and not advance(scan, work, customer) do
        if scan.rest and work.after and budget.is_spent(scan.tx, "side") then return table.insert(scan.rest, work) end
    end
end

local function forget_customer(scan, customer)
    local order = scan.tx:orders { customer = customer, limit = 1 }[1]
    if order then return visit_customer(scan, { order = order.id, stage = "all" }) end
    end_forgetting(scan, customer, begin_forgetting(scan, customer))
end

--- Removes the email addresses of erased people from an order that belongs to someone else. For example, a buyer may
--- have entered a friend's address in the answers for a ticket.
local function remove_mentions(tx, order, metadata, is_listed)
    local cleaned_metadata, in_metadata = addresses.remove(metadata, is_listed)
    if in_metadata then tx:amend(order, { metadata = json.encode(cleaned_metadata) }) end
    for _, field in ipairs(tx:personal_fields()) do
        local cleaned_value, in_field = addresses.remove(tx:order_field(order, field), is_listed)
        if in_field then
            kept_rules.waive(tx, order.id)
            tx:set_order_field(order, field, cleaned_value)
        end
    end
end

--- Erases personal data from one order. The scan has a list of customers, email addresses and orders to erase, and the
--- is_wanted functions search that list. The first matching case applies:
--- - If the buyer is on the list, all of that buyer's orders are anonymized. Other buyers who share the same
---   customer ID keep their orders, unless that ID itself is on the list.
--- - If the order is on the list, only this order is anonymized.
--- - If the order's data mentions a listed email address, the address is removed or the order is anonymized.
local function visit_order(scan, order)
    local tx, created_at, metadata = scan.tx, order.first_held_at, metadata_of(order)
    local buyer_address = address_of(order, metadata)
    if is_wanted_customer(scan, order.customer, created_at) then return forget_customer(scan, order.customer) end
    if buyer_address and is_wanted(scan, "email", buyer_address, created_at) then
        if is_agency(scan, order.customer) then return forget_order(scan, order) end
        return visit_customer(scan, { order = order.id, stage = "judge" })
    end
    if is_wanted(scan, "order", order.id) then return forget_order(scan, order) end
    local order_data = { metadata or false }
    for _, field in ipairs(tx:personal_fields()) do order_data[#order_data + 1] = tx:order_field(order, field) end
    local function is_listed(text) return is_wanted(scan, "email", text:lower(), created_at) end
    local _, has_listed_address, has_other_addresses = addresses.remove(order_data, is_listed)
    if not has_listed_address then return end
    -- An order that also has an unlisted email address belongs to someone else. Try to remove only the listed addresses
    -- from it. This fails if the order is no longer held or booked. In all other cases, anonymize the whole order.
    if (buyer_address or has_other_addresses) and tx:attempt(remove_mentions, tx, order, metadata, is_listed) then
        return count(scan, "orders", order.id)
    end
    forget_order(scan, order)
end

--- Erases the listed people from one page of orders. Returns the order ID to continue after, or nil at the end.
local function scan_orders(scan, after)
    -- If the order with the ID `after` has been deleted, restart from the first order.
    if after and not scan.tx:order(after) then after = nil end
    local orders, more = scan.tx:orders { after = after, limit = PAGE }
    local ids = {}
    for i, order in ipairs(orders) do ids[i] = order.id end
    for _, id in ipairs(ids) do
        local order = scan.tx:order(id) -- Fetch it again, because erasing an earlier order may have changed it.
        if order then visit_order(scan, order) end
        if order and budget.is_spent(scan.tx, "side") then return id end
    end
    return more and ids[#ids] or nil
end

-- ---- Key-value data ----------------------------------------------------------------------

--- Erases the listed email addresses in a record of a plugin. The record counts as personal data of whoever it names.
---@param store RecordStore
local function visit_record(scan, store, kind, id)
    local record = store:read(kind, id)
    local _, in_id = addresses.remove_from_text(id, scan.is_erased)
    if not record or not select(2, addresses.remove(record, scan.is_erased)) then return end
    -- A guest who only waits for an event has no order, so this record is all that links the guest to the address.
    local guest = store.layout.kinds[kind].personal == true and record.event and tostring(record.customer)
    if guest and guest:find "^guest%-%x+$" then leave_lists(scan, guest) end
    if store.layout.kinds[kind].personal then store:erase(kind, record, erasures.anonymous_id(scan.tx)) end
    store:write(kind, id, not in_id and addresses.remove(store:read(kind, id), scan.is_erased) or nil)
    store:erase_replaced(kind, id)
    count(scan, "values", ("%s/%s/%s"):format(store.name, kind, id))
end

--- Erases the listed customers and email addresses that appear in one key-value entry of the policy or a plugin.
local function visit_key(scan, key)
    local tx = scan.tx
    local store, kind, id = plugin_records.owner(tx, key)
    if store and not kind then return end -- An index follows its records.
    local plugin, replaced_key = replaced.parse(key)
    if plugin and not replaced_key then return end
    local value = tx:get(key)
    -- Look for customer IDs in the value's field `customer` and in each word of the key. This finds customers who have
    -- no orders, which the scan of the orders misses.
    local candidates = { type(value) == "table" and type(value.customer) == "string" and value.customer or nil }
    for word in key:gmatch "[^/: ]+" do candidates[#candidates + 1] = word end
    for _, customer in ipairs(candidates) do
        if not scan.seen[customer] and is_wanted_customer(scan, customer) then
            scan.seen[customer] = true
            forget_customer(scan, customer)
            value = tx:get(key)
        end
    end
    if store then return visit_record(scan, store, kind, id) end
    local _, key_has_address = addresses.remove_from_text(key, scan.is_erased)
    -- Remove the erased addresses. With `true`, a whole string or table is dropped if all of its addresses are erased.
    local cleaned_value, value_has_address = addresses.remove(value, scan.is_erased, true)
    if value == nil or not (key_has_address or value_has_address) then return end
    local data = stored_data.find(key)
    if data and data.erase_found then
        stored_data.own(data, "erasure")[data.name](tx, key)
        return count(scan, "values", key)
    end
    if key_has_address then cleaned_value = nil end -- Delete the whole entry.
    -- What a migration has replaced is deleted whole, because no declaration says which of its fields are personal.
    if plugin and replaced_key then replaced.erase(tx, plugin, replaced_key) else tx:set(key, cleaned_value) end
    count(scan, "values", key)
    -- If the entry was deleted and its key contains a guest ID, remove that guest from the waiting lists too. Plugins
    -- use such keys to store the email addresses of guests on a waiting list.
    local guest = cleaned_value == nil and key:match("guest%-" .. ("%x"):rep(32))
    if guest then leave_lists(scan, guest) end
end

--- Returns a function that calls `visit` for one page of the keys of `declarations`, which are sorted by prefix. That
--- function returns the last visited key in hexadecimal as its cursor, or nil when no keys remain.
local function key_scanner(declarations, visit)
    return function(scan, cursor)
        local after = cursor and crypto.from_hex(cursor)
        for _, data in ipairs(declarations) do
            local prefix = data.prefix
            local reached = after and after:sub(1, #prefix) or ""
            local keys = reached <= prefix and scan.tx:keys(prefix, reached == prefix and after or nil, PAGE) or {}
            for i, key in ipairs(keys) do
                visit(scan, key, data)
                if i == PAGE or budget.is_spent(scan.tx, "side") then return crypto.hex(key) end
            end
        end
    end
end

--- Lets the feature that owns `key` remove what was revoked, such as an API key.
local function visit_own(scan, key, data)
    local function is_revoked(secret) return is_wanted(scan, "key", secret) end
    if stored_data.own(data, "erasure")[data.name](scan.tx, key, is_revoked) then count(scan, "keys", key) end
end

-- ---- Jobs --------------------------------------------------------------------------------

--- Removes the email addresses that are being erased from a job:
--- - If the key contains such an address, the job is deleted.
--- - If the data contains one, the job is replaced by a copy without the address. No copy is made if no data remains,
---   or if the job is dead (no longer retried).
--- - If only the error message contains one, the message is redacted.
local function visit_job(scan, job)
    local tx = scan.tx
    local _, in_key = addresses.remove(job.key, scan.is_erased)
    -- With the argument `true`, a string, list or object is dropped entirely if it mentions only erased addresses.
    local cleaned_data, in_data = addresses.remove(job.data, scan.is_erased, true)
    local cleaned_message, in_message = addresses.remove(job.error, scan.is_erased)
    if in_key or in_data then
        tx:job_change(job.queue, "drop", job.id)
        if cleaned_data ~= nil and not in_key and job.state ~= "dead" then
            tx:job_add(job.queue, cleaned_data, { at = job.due_at, key = job.key, attempts = job.attempts })
        end
    elseif in_message then
        -- Call job_fail to overwrite the job's error message. This does not work for a dead job (one that is no longer
        -- retried), so revive such a job first. The last argument of job_fail marks the job as dead again.
        if job.state == "dead" then tx:job_change(job.queue, "retry", job.id) end
        tx:job_fail(job.queue, job.id, cleaned_message, job.state == "dead")
    end
    if in_key or in_data or in_message then count(scan, "jobs", job.id) end
end

--- Scans one page of jobs, and removes the email addresses that are being erased. Returns a cursor of the form "QUEUE
--- STATE ID" for the next call, or nil at the end. Each queue's waiting jobs are scanned first, then its failing jobs,
--- and then its dead jobs.
local function scan_jobs(scan, after)
    -- Each queue has one list of jobs per state. Describe each nonempty list as { cursor prefix, queue, state }. The
    -- prefix is "QUEUE STATE ", with the state as a number so that the lists sort in the right order.
    local lists = {}
    for _, queue_counts in ipairs(scan.tx:job_queues()) do
        for i, state in ipairs { "waiting", "failing", "dead" } do
            if queue_counts[state] > 0 then
                lists[#lists + 1] = { ("%s %d "):format(queue_counts.queue, i), queue_counts.queue, state }
            end
        end
    end
    table.sort(lists, function(a, b) return a[1] < b[1] end)
    local after_prefix, after_id = (after or ""):match "^(.* )(%w+)$"
    for _, list in ipairs(lists) do
        local prefix, queue_name, state = table.unpack(list)
        local already_scanned = after_prefix and prefix < after_prefix
        local start_after = prefix == after_prefix and after_id or ""
        local jobs = already_scanned and {} or scan.tx:job_list(queue_name, state, start_after, PAGE)
        for i, job in ipairs(jobs) do
            visit_job(scan, scan.tx:job(queue_name, job.id, true)) -- `true` includes the job's data.
            if i == #jobs or budget.is_spent(scan.tx, "side") then return prefix .. job.id end
        end
    end
end

-- ---- Steps -------------------------------------------------------------------------------

--- The phases of the search for data to erase: orders, the plugins' data, the policy's data, jobs, API keys and staff.
--- Each function visits one page after a cursor, and returns the next cursor or nil.
local PHASES = { scan_orders, key_scanner(stored_data.with("erase", "search"), visit_key),
    key_scanner({ { prefix = "" } }, visit_key), scan_jobs }
for _, data in ipairs(stored_data.with("erase", "own")) do PHASES[#PHASES + 1] = key_scanner({ data }, visit_own) end

---@return ErasureScan
local function new_scan(tx)
    local scan = { tx = tx, wanted = { customer = {}, email = {}, order = {}, key = {} }, seen = {},
        counted = {}, counts = { orders = 0, waiting = 0, values = 0, jobs = 0, keys = 0,
            found = tx.dry_run and json.list() or nil } }
    function scan.is_erased(address) return is_wanted(scan, "email", address:lower()) end
    return scan
end

--- Applies the erasures that were made after the time `since` to data that has just come from another cluster.
---@param tx Tx
---@param since integer
---@param written { orders: string[], keys: string[], jobs: table[] } The jobs include their data.
function M.revisit(tx, since, written)
    local scan = new_scan(tx)
    scan.recorded_after = since
    for _, id in ipairs(written.orders) do
        local order = tx:order(id)
        if order then visit_order(scan, order) end
    end
    for _, key in ipairs(written.keys) do visit_key(scan, key) end
    for _, job in ipairs(written.jobs) do visit_job(scan, job) end
end

--- Lets a step leave a part of a customer's orders to later ones. Its result then has `rest`, a list of CustomerWork.
---@class ErasurePace
---@field counted? string[] See ErasureScan.
---@field work? CustomerWork What an earlier step has left.

local function result_of(scan)
    scan.counts.rest = scan.rest and scan.rest[1] and scan.rest or nil
    return scan.counts
end

--- Returns a scan for the erasures in `list` that have not been applied yet, and those erasures.
---@param pace? ErasurePace
local function scan_for(tx, list, pace)
    local scan, pending = new_scan(tx), {}
    scan.rest = pace and json.list()
    for _, hash in ipairs(pace and pace.counted or {}) do scan.counted[hash] = true end
    for _, erasure in ipairs(list) do
        if not erasures.is_applied(tx, erasure) then
            pending[#pending + 1] = erasure
            -- An erasure without a time applies to all data, however recent.
            scan.wanted[erasure.kind][erasure.hash] = erasure.time or math.huge
        end
    end
    return scan, pending
end

--- Removes the people in `list` from one order, or from one key of the policy or a plugin. Returns the counts.
---@param tx Tx
---@param list Erasure[]
---@param order_id? string
---@param key? string
---@param pace? ErasurePace Its `work` is continued.
---@return table result
function M.visit(tx, list, order_id, key, pace)
    local scan, order = scan_for(tx, list, pace), order_id and tx:order(order_id)
    if pace and pace.work then visit_customer(scan, pace.work) end
    if order then visit_order(scan, order) end
    if key and tx:get(key) ~= nil then visit_key(scan, key) end
    return result_of(scan)
end

--- Runs one step of a scan that removes the people and API keys in `list`, and returns the numbers of removed items.
--- Unless the scan is complete, the result also has `after`, the cursor for the next step. The last step saves a record
--- of the completed erasures. If a restored backup brings the data back, that record is used to erase it again.
---@param tx Tx
---@param list Erasure[]
---@param cursor? string
---@param pace? ErasurePace
---@return table result
function M.step(tx, list, cursor, pace)
    local scan, pending = scan_for(tx, list, pace)
    -- The cursor is "PHASE:POSITION". A phase returns the position at which it continues, or nil when it is complete.
    local phase_digit, after = (cursor or ""):match("^([1-" .. #PHASES .. "]):(.*)$")
    local phase = tonumber(phase_digit) or 1
    if after == "" then after = nil end
    while #pending > 0 and PHASES[phase] do
        after = PHASES[phase](scan, after)
        if not after then phase = phase + 1 end
        if PHASES[phase] and budget.is_spent(tx, "side") then
            scan.counts.after = phase .. ":" .. (after or "")
            return result_of(scan)
        end
    end
    for _, erasure in ipairs(pending) do erasures.record(tx, erasure) end
    return result_of(scan)
end

return M
