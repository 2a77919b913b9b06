--- Records which personal data was erased and which API keys were revoked, and schedules purges (the removal of erased
--- data from the nodes' files). With this list, the operator can repeat the erasures after a restore, and webhooks can
--- redact their undelivered messages (src/net/webhooks/message_redact.c).
---
---   \1erased/KIND/HASH   { time, index } of the latest erasure of a customer ID, email address, order or API key
---   \1purge              the log index of the latest request for a purge, which src/node/purge.c carries out
---   \1purge-time         the time of that request
---   \1purge-due          the time of the next automatic purge, while one is needed
local crypto = require "usher.crypto"
local stored = require "features.erasures.stored"

local M = {}

local PREFIX, PURGE = stored.erased.prefix, stored.purge.key
local PURGE_TIME, PURGE_DUE = stored.purge_time.key, stored.purge_due.key
-- How long an automatic purge of erased data from the nodes' files is delayed. A purge also discards the log entries
-- that the debugger needs to replay requests. The delay keeps purges rare, because one purge covers all erasures that
-- are made in the meantime.
local PURGE_DELAY_MS = 12 * 3600 * 1000
local DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"

---@class Erasure
---@field kind "customer"|"email"|"order"|"key"
---@field hash string
---@field time? integer When the erasure was first made, or nil for a new one.

--- Returns the hash that stands for `text` in the list of erasures. `text` is a customer ID, a lower-case email
--- address, an order ID or the hash of an API key.
---@param text string
---@return string
function M.hash(text) return crypto.hex(crypto.sha256(text):sub(1, 16)) end

local function key_of(erasure) return PREFIX .. erasure.kind .. "/" .. erasure.hash end

--- Schedules a purge, which removes erased data from the nodes' files, unless one is scheduled already.
---@param tx Tx
function M.schedule_purge(tx)
    if not tx:get(PURGE_DUE) then tx:set(PURGE_DUE, tx.now + PURGE_DELAY_MS) end
end

--- Requests a purge: every node removes from its files all data that was erased up to the current log entry.
---@param tx Tx
function M.request_purge(tx)
    tx:set(PURGE, tx.index)
    tx:set(PURGE_TIME, tx.now)
    if tx:get(PURGE_DUE) then tx:set(PURGE_DUE, nil) end -- A purge that was scheduled for later is no longer needed.
end

--- Requests the scheduled purge of erased data from the nodes' files, if its time has come.
---@param tx Tx
function M.purge_if_due(tx)
    if (tx:get(PURGE_DUE) or math.huge) <= tx.now then M.request_purge(tx) end
end

--- Makes a pending purge due no later than one for an erasure now would be.
---@param tx Tx
function M.limit_purge_delay(tx)
    if (tx:get(PURGE_DUE) or 0) > tx.now + PURGE_DELAY_MS then tx:set(PURGE_DUE, tx.now + PURGE_DELAY_MS) end
end

--- Records that a customer, email address or order was erased, or that an API key was revoked. The record lets the
--- operator repeat the erasure after restoring a backup. This function also schedules the removal of the erased
--- data from the nodes' files, except when an API key was revoked.
---@param tx Tx
---@param erasure Erasure
function M.record(tx, erasure)
    local known = tx:get(key_of(erasure))
    tx:set(key_of(erasure), { time = math.max(erasure.time or tx.now, known and known.time or 0), index = tx.index })
    if erasure.kind ~= "key" then M.schedule_purge(tx) end
end

--- Records that a customer's data was erased, by storing a hash of the customer ID. `tx:forget` calls this function.
---@param tx Tx
---@param customer string
function M.record_customer(tx, customer) M.record(tx, { kind = "customer", hash = M.hash(customer) }) end

--- Returns whether this cluster has already carried out `erasure`, an entry of an exported list of erasures. That is
--- the case if the same data was erased at `erasure.time` or later. Returns false if `erasure` has no time.
---@param tx Tx
---@param erasure Erasure
---@return boolean
function M.is_applied(tx, erasure)
    local known = erasure.time and tx:get(key_of(erasure))
    return known ~= nil and known.time >= erasure.time
end

--- Returns up to `limit` erasures, starting after the cursor `after`, which has the form "KIND/HASH".
---@param tx Tx
---@param after? string
---@param limit integer
---@return Erasure[]
function M.list(tx, after, limit)
    local list = {}
    -- Each batch starts after the last element of `keys`. For the first batch, that element is the key for `after`.
    local keys = { after and PREFIX .. after }
    repeat
        keys = tx:keys(PREFIX, keys[#keys], math.min(1000, limit - #list))
        for _, key in ipairs(keys) do
            local kind, hash = key:match("(%l+)/(%x+)$")
            list[#list + 1] = { kind = kind, hash = hash, time = tx:get(key).time }
        end
    until #keys == 0 or #list == limit
    return list
end

--- Returns a random customer ID for anonymized orders.
---@param tx Tx
---@return string
function M.anonymous_id(tx)
    local name = {}
    for i = 1, 20 do
        local at = tx:random(1, #DIGITS)
        name[i] = DIGITS:sub(at, at)
    end
    return "forgotten-" .. table.concat(name)
end

return M
