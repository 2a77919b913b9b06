--- The signs of life in the off-site store (docs/internals/cluster.md#copies). Each start of a node that is no copy
--- has its own. All their times are by the store's clock.
-- luacheck: read globals json
local json = json or require("base.host").json -- The client has no such global.
local records = require "features.backups.mandate.record"

local M = {}

local FOLDER = "alive/"

---@class SignWriter
---@field cluster string
---@field node string
---@field address string
---@field machine integer See src/base/machine_id.h.
---@field boot integer

---@class LifeSign: SignWriter
---@field index integer The last entry that the node had applied.
---@field at integer When it was written.
---@field lasts_ms integer For how long it is fresh.
---@field since integer When the cluster wrote its first sign.
---@field stopped? boolean The node wrote it as it stopped.
---@field start string The ID of the last of `starts`. Version 0.7.0 writes neither this nor what follows.
---@field starts NodeStart[] This and the next four are from the node's MandateRecord.
---@field changed integer
---@field declared integer
---@field verdict? Verdict
---@field aside? string
---@field origin? string The same for all restores and clones of one founded cluster.

---@param key string
---@return boolean
function M.is_key(key) return key:find("^" .. FOLDER .. "%x+%-%x+$") ~= nil end

--- Stores limit the versions of an object, so a sign goes on under the next `serial` from time to time.
---@param sign LifeSign
---@param serial integer
---@return string
function M.key(sign, serial) return ("%s%s-%s%s%x"):format(FOLDER, sign.cluster, sign.node, sign.start, serial) end

--- Returns nil for a damaged sign, which its node replaces within seconds if it lives.
---@param text string
---@return LifeSign?
function M.parse(text)
    local ok, sign = pcall(json.decode, text)
    if not ok or type(sign) ~= "table" then return nil end
    if sign.start == nil then sign.start, sign.starts, sign.changed, sign.declared = "", {}, 0, 0 end
    for _, name in ipairs { "cluster", "node", "address", "start" } do
        if type(sign[name]) ~= "string" then return nil end
    end
    for _, name in ipairs { "machine", "boot", "index", "at", "lasts_ms", "since", "changed", "declared" } do
        if math.type(sign[name] or false) ~= "integer" then return nil end
    end
    local is_whole = records.are_starts(sign.starts) and type(sign.aside or "") == "string"
    return is_whole and sign or nil
end

--- Names the writer of a sign.
---@param sign LifeSign
---@return string
function M.writer(sign) return sign.cluster .. sign.node .. sign.start end

--- Returns the newest sign of each writer, by its key.
---@param store GuardedStore|S3Folder
---@return table<string, LifeSign>
function M.read(store)
    local signs, keys = {}, {}
    for key in pairs(store:list(FOLDER)) do
        local sign = M.is_key(key) and M.parse(store:find(key) or "")
        local other = sign and keys[M.writer(sign)]
        if sign and not (other and signs[other].at > sign.at) then
            signs[other or key] = nil
            signs[key], keys[M.writer(sign)] = sign, key
        end
    end
    return signs
end

--- Returns whether a sign may be from a restore or a clone of the reader's cluster, and not from another venue.
---@param sign LifeSign
---@param reader LifeSign
---@return boolean
function M.is_related(sign, reader)
    if sign.cluster == reader.cluster then return true end
    if sign.origin and reader.origin then return sign.origin == reader.origin end
    return M.is_restored(math.max(sign.index, reader.index))
end

--- Returns whether the sign's node may still run. It does not if `reader` has taken its place on the same system.
---@param sign LifeSign
---@param reader? SignWriter
---@param at_ms integer
---@return boolean
function M.is_fresh(sign, reader, at_ms)
    local is_replaced = reader and sign.machine == reader.machine and sign.boot == reader.boot
        and sign.address == reader.address
    return math.abs(at_ms - sign.at) < sign.lasts_ms and not sign.stopped and not is_replaced
end

--- Returns the last sign of the newest cluster that came to life after the reader's cluster had ended, or nil.
--- For version 0.7.0, which recorded no declarations, that shows that a person has resumed its jobs.
---@param signs table<string, LifeSign>
---@param reader SignWriter
---@param at_ms integer
---@return LifeSign?
function M.successor(signs, reader, at_ms)
    local last, successor
    for _, sign in pairs(signs) do
        if sign.cluster == reader.cluster then
            if sign.node ~= reader.node and M.is_fresh(sign, reader, at_ms) then return nil end
            if not last or sign.at > last.at then last = sign end
        end
    end
    if not last then return nil end
    for _, sign in pairs(signs) do
        local is_later = sign.cluster ~= reader.cluster and M.is_restored(sign.index) and sign.since > last.at
        if is_later and not (successor and successor.at > sign.at) then successor = sign end
    end
    return successor
end

--- A restored cluster starts at a high log index, and a founded one at 1 (src/cluster/recovery/first_snapshot.h).
---@param index integer
---@return boolean
function M.is_restored(index) return index >= 1 << 32 end

return M
