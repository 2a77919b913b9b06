--- Removes the contact details of all customers, in many short transactions. Unlike an erasure, it also empties the
--- records that the law makes a seller keep, and it leaves the venue's own values in place, without their addresses.
local addresses = require "features.privacy.addresses"
local audit = require("features.access.stored").audit
local budget = require "engine.budget"
local code_aliases = require "features.privacy.code_aliases"
local crypto = require "usher.crypto"
local erasures = require "features.erasures.erasures"
local plugin_keys = require "features.plugins.stored"
local plugin_records = require "features.plugins.records"
local stored_data = require "engine.stored_data"

local M = {}

local PAGE = 100

local function is_address(text) return text:find "^[^%s@]+@[^%s@]+%.[^%s@]+$" end

local function scan_orders(tx, after)
    local orders, more = tx:orders { after = after and tx:order(after) and after or nil, limit = PAGE }
    local ids = {}
    for i, order in ipairs(orders) do ids[i] = order.id end
    for _, id in ipairs(ids) do
        local customer = tx:order(id).customer
        local replacement = erasures.anonymous_id(tx)
        tx:forget_kept(customer, replacement) -- Runs the `forget` hooks, which know where the names are.
        tx:forget_order(id, addresses.is_in(customer) and replacement or customer)
        code_aliases.in_order(tx, tx:order(id))
        if budget.is_spent(tx, "step") then return id end
    end
    return more and ids[#ids] or nil
end

---@param store RecordStore
local function visit_record(tx, store, kind, id)
    local record, declared = store:read(kind, id), store.layout.kinds[kind]
    if not record then return end
    if addresses.is_in(id) then return store:write(kind, id, nil) end
    for _, field in ipairs((declared.export or {}).contacts or {}) do record[field] = field == "id" and id or nil end
    record = addresses.remove(record, is_address)
    if declared.personal then return store:erase(kind, record, erasures.anonymous_id(tx)) end
    store:write(kind, id, record)
end

local function visit_key(tx, key)
    local store, kind, id = plugin_records.owner(tx, key)
    if store then return kind and visit_record(tx, store, kind, id) end
    local cleaned, has_address = addresses.remove(tx:get(key), is_address)
    if addresses.is_in(key) then tx:set(key, nil) elseif has_address then tx:set(key, cleaned) end
end

--- Staff type a reason freely, so it may name a customer.
local function drop_reason(tx, key)
    local entry = tx:get(key)
    if not (entry.details and entry.details.reason) then return end
    entry.details.reason = nil
    tx:set(key, entry)
end

local function delete_key(tx, key) tx:set(key, nil) end

local function key_scanner(prefix, visit)
    return function(tx, after)
        for i, key in ipairs(tx:keys(prefix, after and crypto.from_hex(after), PAGE)) do
            visit(tx, key)
            if i == PAGE or budget.is_spent(tx, "step") then return crypto.hex(key) end
        end
    end
end

local function drop_jobs(tx)
    for _, queue in ipairs(tx:job_queues()) do
        for _, state in ipairs { "waiting", "failing", "dead" } do
            if queue[state] > 0 then
                tx:job_change(queue.queue, "drop", state, math.min(queue[state], PAGE))
                return "more"
            end
        end
    end
end

--- Each phase handles a page, and returns where to continue, or nil at its end.
local PHASES = { scan_orders, key_scanner("", visit_key), key_scanner(plugin_keys.data.prefix, visit_key) }
for _, data in ipairs(stored_data.with "erase") do
    if data.erase == "customer" or data.erase == "search" and data.prefix ~= plugin_keys.data.prefix then
        PHASES[#PHASES + 1] = key_scanner(data.prefix, delete_key)
    end
end
for _, data in ipairs(stored_data.with "aliased_by") do
    PHASES[#PHASES + 1] = key_scanner(data.prefix, code_aliases.in_key)
end
PHASES[#PHASES + 1] = key_scanner(audit.prefix, drop_reason)
PHASES[#PHASES + 1] = drop_jobs

--- Runs one step, and returns the cursor of the next, or nil after the last.
---@param tx Tx
---@param cursor string "begin", or "PHASE:POSITION".
---@return string?
function M.step(tx, cursor)
    local digits, position = (cursor == "begin" and "1:" or cursor):match "^(%d+):(%w*)$"
    local phase, after = math.tointeger(digits) or 0, position ~= "" and position or nil
    if not PHASES[phase] then deny { code = "BADARG", message = "the position is malformed" } end
    repeat
        after = PHASES[phase](tx, after)
        if not after then phase = phase + 1 end
    until not PHASES[phase] or budget.is_spent(tx, "step")
    return PHASES[phase] and ("%d:%s"):format(phase, after or "")
end

return M
