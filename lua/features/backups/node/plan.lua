--- Sorts the changes that the old cluster made after the restore point (src/cluster/recovery/later_changes.h), and
--- decides which of them were the mistake. The plan keeps only the offsets of the large items.
---
--- A change belongs to the mistake if it changed a booking or ended a hold that existed at the restore point, and
--- either was made in the mistake's log entries or took tickets from an event that was called off. Money that has gone
--- back cannot be recalled, so an order that was refunded is carried over even then.
local attempt_format = require "features.payments.attempt_format"
local crypto = require "usher.crypto"
local versions = require "features.backups.carry_over.versions"

local M = {}

M.USES = "\1code-uses:" -- Each order's item includes this key of features/codes/code_uses.lua.

local ORDER_ID_BYTES = 13
local CARD_METHOD = "gift-card"
--- Refunds with these methods move no money, and the restore has undone them.
local INTERNAL_METHODS = { comp = true, [CARD_METHOD] = true }

--- The end of the archive.
---@class CarryArchive
---@field index integer
---@field time integer
---@field entries_before integer The length of the ledger at the restore point.
---@field incomplete? string Why later entries could not be read.

--- The offsets of the items that concern one order.
---@class PlannedOrder
---@field id string
---@field at? integer
---@field entries integer[]
---@field keys integer[]
---@field reserved integer[] The codes that stay in use for tickets that are offered for resale.
---@field jobs integer[]
---@field attempts integer[]
---@field deposits? { at: integer, jobs: table<string, true> } When a cancellation first refunded one of its deposits,
--- and the IDs of the jobs that it held.
---@field rank integer Orders that give seats up come first, and the others in the order of their last change.
---@field unit PlannedOrder[] The orders that must change together with this one, including itself.

---@class CarryPlan
---@field line fun(offset: integer): table
---@field archive CarryArchive
---@field orders table<string, PlannedOrder>
---@field units PlannedOrder[][]
---@field called_off table<string, true> The events that were cancelled or removed.
---@field cards table<integer, string> The gift card of each later payment, by ledger entry.
---@field erasures Erasure[]
---@field always integer[] The keys that are never the mistake, such as gift cards that were sold.
---@field used_codes string[]
---@field removed_codes { code: string, at: integer }[]
---@field card_sellers table<string, string> The ID of the order that had bought each gift card at the restore point.
---@field finished_jobs { queue: string, id: string }[]
---@field data table<string, { keys: integer[], jobs: integer[] }> What belongs to no changed order, by subject.

local function decoded(text) return text and json.decode(text) end

local function order_of(plan, id)
    local order = plan.orders[id]
    if not order then
        order = { id = id, entries = {}, keys = {}, reserved = {}, jobs = {}, attempts = {}, rank = 0 }
        order.unit, plan.orders[id] = { order }, order
    end
    return order
end

local function link(one, other)
    local into, from = one.unit, other.unit
    for _, order in ipairs(into ~= from and from or {}) do into[#into + 1], order.unit = order, into end
end

local function data_of(plan, subject)
    plan.data[subject] = plan.data[subject] or { keys = {}, jobs = {} }
    return plan.data[subject]
end

-- ---- Keys ---------------------------------------------------------------------------

--- Returns the changed order that a key names, or that its value is or has as the member `order`.
local function named_order(plan, name, item)
    for word in name:gmatch "%w+" do
        if plan.orders[word] then return plan.orders[word] end
    end
    local value = decoded(item.after or item.before)
    return plan.orders[type(value) == "table" and value.order or value]
end

--- Notes a value of the policy or a plugin. A job may yet show to which order it belongs.
local function add_owned_key(plan, item, at, subject, name)
    local value = { at = at, subject = subject, order = named_order(plan, name, item) }
    plan.values[#plan.values + 1], plan.values_by_name[subject .. " " .. name] = value, value
end

local function add_to_order(plan, _, at, id) table.insert(order_of(plan, id:sub(-ORDER_ID_BYTES)).keys, at) end

local function add_to_changed_order(plan, item, at)
    local order = item.after and named_order(plan, "", item)
    if order then table.insert(order.keys, at) end
end

local function add_always(plan, _, at) table.insert(plan.always, at) end

--- Links an order to the others that share the use of a voucher with it.
local function link_purchases(plan, order, before, after)
    for _, uses in pairs { decoded(before), decoded(after) } do
        for _, use in ipairs(uses) do
            if use.purchase then
                plan.purchases[use.purchase] = plan.purchases[use.purchase] or order
                link(plan.purchases[use.purchase], order)
            end
        end
    end
end

--- A pattern for each kind of key that is carried over, and a function of the plan, the item, its offset and the
--- pattern's captures. The other keys are settings, indexes, or counters that follow from the orders.
local KEYS = {
    { "^\1erased/(%l+)/(%x+)$", function(plan, item, _, kind, hash)
        local erasure = decoded(item.after)
        if erasure then table.insert(plan.erasures, { kind = kind, hash = hash, time = erasure.time }) end
    end },
    { "^\1payment:(.+)$", function(plan, item, at, id)
        local parts = (attempt_format.unpack(id, decoded(item.after)) or {}).parts or {}
        for _, part in ipairs(parts) do link(order_of(plan, parts[1].order), order_of(plan, part.order)) end
        if not parts[1] then return end
        table.insert(plan.orders[parts[1].order].attempts, at)
        plan.attempt_orders[id] = plan.orders[parts[1].order]
    end },
    { "^\1code%-payment:(%d+)$", function(plan, item, _, entry)
        plan.cards[math.tointeger(entry)] = item.after and decoded(item.after).code
    end },
    { "^\1code%-payments$", add_always },
    { "^\1code%-history", add_always },
    { "^\1code%-removed:", add_always },
    { "^\1code%-used:([^\1]+)$", function(plan, _, _, code) table.insert(plan.used_codes, code) end },
    { "^\1code:(.*)$", function(plan, item, at, code)
        if not item.after then return table.insert(plan.removed_codes, { code = code, at = at }) end
        local kind = decoded(item.after).kind
        local was_sold = kind == CARD_METHOD or kind == "pass" and not item.before
        table.insert(was_sold and plan.always or data_of(plan, "codes").keys, at)
    end },
    { "^\1code%-reserved:(%w+)\1", function(plan, item, at, id)
        table.insert(order_of(plan, id).reserved, at)
        link_purchases(plan, plan.orders[id], item.before, item.after)
    end },
    { "^\1ticket%-holder:(.+)$", add_to_order },
    { "^\1sold%-cards:(%w+)$", function(plan, item, at, id)
        add_to_order(plan, item, at, id)
        for _, card in ipairs(item.before and decoded(item.before).cards or {}) do plan.card_sellers[card.code] = id end
    end },
    { "^\1item%-event:[^\1]+\1(%w+)$", add_to_order },
    { "^\1kept/%d+ (%w+)$", add_to_order },
    { "^\1deposit/(%w+)\1", add_to_order },
    { "^\1event%-deposit/[^\1]+\1(%w+)\1", add_to_order },
    { "^\1removed%-part/([^\1]+)\1p", function(plan, item, _, event)
        local part = plan.called_off[event] and decoded(item.after)
        if not part then return end
        local order = order_of(plan, part.order)
        order.deposits = order.deposits or { at = part.at, jobs = {} }
        order.deposits.at = math.min(order.deposits.at, part.at)
        for _, job in ipairs(part.jobs or {}) do order.deposits.jobs[job.id] = true end
    end },
    { "^\1guest%-key:", add_always }, -- A guest's link that was revoked stays revoked.
    { "^\1till/", add_always },
    { "^\1import/", add_to_changed_order },
    { "^\1guests/changes ", add_to_changed_order },
    -- This key ends with the number of a ledger entry, which changes together with the order's entries.
    { "^\1plugin%-data/mail/paid/%d+$", function(plan, item, at)
        if item.after then add_to_order(plan, item, at, decoded(item.after).giver) end
    end },
    -- The indexes of a plugin's records follow the records, and their layout follows the plugin that is installed here.
    { "^\1plugin%-data/[^/]+/\2i/", function() end },
    { "^\1plugin%-data/[^/]+/\2layout$", function() end },
    { "^\1plugin%-data/([^/]+)/(.*)$", function(plan, item, at, plugin, name)
        add_owned_key(plan, item, at, "plugin:" .. plugin, name)
    end },
    { "^([^\1].*)$", function(plan, item, at, name) add_owned_key(plan, item, at, "policy", name) end },
}

-- ---- Reading ------------------------------------------------------------------------

--- A reader for each kind of item. The items come in this order.
local readers = {}

function readers.archive(plan, item) plan.archive = item end

function readers.event(plan, item)
    local before, after = decoded(item.before) or {}, decoded(item.after) or {}
    plan.called_off[item.event] = item.removed or after.cancelled and not before.cancelled or nil
end

--- An order that was retired after the restore point stays as it was restored, with its records.
function readers.retired(plan, item)
    plan.retired[item.order or ""] = true
    if not item.order then
        plan.archive.incomplete = "some later sales or refunds have been retired, and are only in their season's file"
    end
end

function readers.order(plan, item, at)
    if plan.retired[item.order] then return end
    local order, status = order_of(plan, item.order), item.after and item.after.status
    order.at, order.rank = at, (status == "held" or status == "booked") and item.index or 0
    link_purchases(plan, order, item.value_before, item.value_after)
end

function readers.entry(plan, item, at)
    local order = order_of(plan, item.order)
    table.insert(order.entries, at)
    if item.other_order then link(order, order_of(plan, item.other_order)) end
end

function readers.key(plan, item, at)
    local key = assert(crypto.from_hex(item.key))
    for word in (not item.after and next(plan.retired) and key .. " " .. item.before or ""):gmatch "%w+" do
        if plan.retired[word] then return end
    end
    for _, kind in ipairs(KEYS) do
        if key:find(kind[1]) then return kind[2](plan, item, at, key:match(kind[1])) end
    end
end

function readers.job(plan, item, at)
    local job = item.after or item.before
    local work = job.queue .. " " .. json.encode { job.key or false, job.data or false }
    if item.after then
        table.insert(plan.new_jobs, { at = at, work = work })
    elseif job.name ~= "refund" then -- A refund job asks the provider first, and records what it finds.
        table.insert(plan.old_jobs, { queue = job.queue, id = job.id, work = work })
    end
end

--- A job that repeats gets a new ID each time. If it existed at the restore point, the restored job stays.
local function sort_jobs(plan)
    local is_old, is_new = {}, {}
    for _, job in ipairs(plan.new_jobs) do is_new[job.work] = true end
    for _, job in ipairs(plan.old_jobs) do
        is_old[job.work] = true
        if not is_new[job.work] then table.insert(plan.finished_jobs, { queue = job.queue, id = job.id }) end
    end
    for _, new in ipairs(plan.new_jobs) do
        local job = plan.line(new.at).after
        local data, owner = type(job.data) == "table" and job.data or {}, job.queue:match "^[^/]+"
        local subject = owner == "policy" and owner or "plugin:" .. owner
        local order = plan.orders[data.order] or plan.attempt_orders[data.payment]
        for _, name in pairs(data) do -- A job belongs to the same order as the values that it names.
            local value = type(name) == "string" and plan.values_by_name[subject .. " " .. name]
            if value then order, value.order = order or value.order, value.order or order end
        end
        if not is_old[new.work] and (order or job.state ~= "dead" and job.name ~= "refund") then
            table.insert((order or data_of(plan, subject)).jobs, new.at)
        end
    end
end

---@param line fun(offset: integer): table, integer Returns the item at an offset, and the offset of the next.
---@return CarryPlan
function M.read(line)
    local plan = { line = line, orders = {}, units = {}, called_off = {}, cards = {}, erasures = {}, always = {},
        used_codes = {}, removed_codes = {}, finished_jobs = {}, data = {}, attempt_orders = {}, purchases = {},
        card_sellers = {}, values = {}, values_by_name = {}, new_jobs = {}, old_jobs = {}, retired = {} }
    local at, item, next_at = 0, line(0)
    while item do
        readers[item.item](plan, item, at)
        at, item, next_at = next_at, line(next_at)
    end
    sort_jobs(plan)
    for _, removed in ipairs(plan.removed_codes) do -- A gift card that was refunded stays void.
        local seller = plan.card_sellers[removed.code]
        table.insert((seller and order_of(plan, seller) or data_of(plan, "codes")).keys, removed.at)
    end
    for _, value in ipairs(plan.values) do
        table.insert((value.order or data_of(plan, value.subject)).keys, value.at)
    end
    -- The rest of this plugin's data is housekeeping, or about waiting lists and start times, which stay as restored.
    plan.data["plugin:mail"] = nil
    for _, order in pairs(plan.orders) do
        if order.unit[1] == order then table.insert(plan.units, order.unit) end
    end
    table.sort(plan.units, function(a, b)
        if a[1].rank ~= b[1].rank then return a[1].rank < b[1].rank end
        return a[1].id < b[1].id
    end)
    return plan
end

-- ---- Groups -------------------------------------------------------------------------

---@param plan CarryPlan
---@param offsets integer[]
---@param member? string Return only this member of each item.
---@return table[]
function M.items(plan, offsets, member)
    local items = json.list()
    for i, at in ipairs(offsets) do items[i] = member and plan.line(at)[member] or plan.line(at) end
    return items
end

--- Returns a text that changes if `value` does, or if it comes from another restore.
---@param source RestoreSource
---@return string
function M.version(source, value)
    return crypto.hex(crypto.sha256(json.encode { source.cluster, source.restored_at, value }):sub(1, 8))
end

---@param planned PlannedOrder
---@return CarryOrder
local function carry_order(plan, source, planned, entries)
    local item = planned.at and plan.line(planned.at) or { order = planned.id }
    if item.before and not item.after then -- It has ended, and has since been deleted.
        item.after = plan.line(planned.at).before
        item.after.status, item.after.expires_at = item.before.status == "held" and "expired" or "cancelled", 0
    end
    item.uses_before, item.uses_after = decoded(item.value_before), decoded(item.value_after)
    item.value_before, item.value_after = nil, nil
    item.keys, item.jobs = M.items(plan, planned.keys), M.items(plan, planned.jobs, "after")
    item.reserved = M.items(plan, planned.reserved)
    item.attempts, item.attempts_before = json.list(), json.list()
    for i, at in ipairs(planned.attempts) do
        local change = plan.line(at)
        local attempt_id = assert(crypto.from_hex(change.key)):match ":(.+)"
        item.attempts[i] = attempt_format.unpack(attempt_id, decoded(change.after))
        item.attempts_before[i] = attempt_format.unpack(attempt_id, decoded(change.before)) or false
    end
    for _, entry in ipairs(M.items(plan, planned.entries)) do
        entry.card = entry.kind == "payment" and plan.cards[entry.entry] or nil
        entries[#entries + 1] = entry
    end
    item.version = M.version(source, { item.after or false, item.attempts, #planned.entries })
    return item
end

--- Returns the orders of a unit with all that belongs to them. Their `choice` is not set yet.
---@param plan CarryPlan
---@param source RestoreSource
---@param unit PlannedOrder[]
---@return CarryGroup
function M.group(plan, source, unit)
    local group = { orders = json.list(), entries = json.list() }
    for i, planned in ipairs(unit) do group.orders[i] = carry_order(plan, source, planned, group.entries) end
    table.sort(group.entries, function(a, b) return a.entry < b.entry end)
    return group
end

-- ---- The mistake --------------------------------------------------------------------

--- Counts the tickets and items that a live order has for `events`.
local function tickets_at(copy, events)
    local count = 0
    for _, list in ipairs(versions.is_live(copy) and { copy.places, copy.items } or {}) do
        for _, one in ipairs(list) do
            if events[one.event] then count = count + one.count end
        end
    end
    return count
end

local function is_mistake(plan, item, mistake)
    local status = item.before and item.before.status
    local is_ended_hold = status == "held" and item.after.booked_at == 0
        and (item.after.status == "cancelled" or item.after.status == "released")
    if not (status == "booked" or is_ended_hold) then return false end
    return item.index and item.index >= mistake.first and item.index <= mistake.last
        or tickets_at(item.after, plan.called_off) < tickets_at(item.before, plan.called_off)
end

--- Returns whether the order has changed only because a cancellation refunded its tickets that were on offer.
---@param planned PlannedOrder
local function lost_only_deposits(plan, planned, item)
    if not (planned.deposits and item.before and versions.same(item.before, item.after)) then return false end
    for _, entry in ipairs(M.items(plan, planned.entries)) do
        if entry.recorded_at < planned.deposits.at then return false end
    end
    return true
end

--- Cancelling an order that was paid outside Usher records a refund by itself, which proves nothing.
local function moves_money(entry, changed_at)
    local is_assumed = entry.method == "elsewhere" and entry.recorded_at == changed_at
    return entry.kind == "refund" and not INTERNAL_METHODS[entry.method] and not is_assumed
        or entry.kind == "payment" and entry.recorded_at > (changed_at or 0)
end

--- Returns "carry", "leave", or "unknown" if only the payment provider knows whether the mistake's refund was made. The
--- second result lists the provider's IDs of the payments in question.
---@param plan CarryPlan
---@param source RestoreSource
---@param unit PlannedOrder[]
---@param group CarryGroup
---@param mistake { first: integer, last: integer }
---@return CarryChoice
---@return string[]?
function M.choose(plan, source, unit, group, mistake)
    local changed_at, in_question = {}, {}
    for i, item in ipairs(group.orders --[[@as table[] ]]) do
        if not (is_mistake(plan, item, mistake) or lost_only_deposits(plan, unit[i], item)) then return "carry" end
        changed_at[item.order] = item.changed_at
        for _, line in ipairs(M.items(plan, unit[i].jobs)) do
            local job = line.after
            if job.name == "refund" then
                -- A refund that is pending at the provider is watched by a new job.
                local is_first = line.index == item.index or unit[i].deposits and unit[i].deposits.jobs[job.id]
                if job.state ~= "waiting" or not is_first then return "carry" end
                if job.due_at <= source.restored_at then table.insert(in_question, job.data.reference) end
            end
        end
    end
    for _, entry in ipairs(group.entries) do
        if moves_money(entry, changed_at[entry.order]) then return "carry" end
    end
    return in_question[1] and "unknown" or "leave", in_question
end

return M
