--- The signs of life in the off-site store (docs/internals/cluster.md#copies). Each node of a live cluster rewrites
--- its own, `alive/CLUSTER-NODE`. All their times are by the store's clock.
-- luacheck: read globals json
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
---@field promoted_at? integer When `promote` last ran on this node.

---@param key string
---@return boolean
function M.is_key(key) return key:find("^" .. FOLDER .. "%x+%-%x+$") ~= nil end

---@param writer SignWriter
---@return string
function M.key(writer) return ("%s%s-%s"):format(FOLDER, writer.cluster, writer.node) end

--- Returns nil for a damaged sign, which its node replaces within seconds if it lives.
---@param text string
---@return LifeSign?
function M.parse(text)
    local ok, sign = pcall(json.decode, text)
    if not ok or type(sign) ~= "table" then return nil end
    for _, name in ipairs { "cluster", "node", "address" } do
        if type(sign[name]) ~= "string" then return nil end
    end
    for _, name in ipairs { "machine", "boot", "index", "at", "lasts_ms", "since",
        sign.promoted_at ~= nil and "promoted_at" or nil } do
        if math.type(sign[name]) ~= "integer" then return nil end
    end
    return sign
end

--- Returns the store's signs by key.
---@param store GuardedStore
---@return table<string, LifeSign>
function M.read(store)
    local signs = {}
    for key in pairs(store:list(FOLDER)) do signs[key] = M.is_key(key) and M.parse(store:find(key) or "") or nil end
    return signs
end

--- Returns whether a sign is recent, even if its node has stopped since.
---@param sign LifeSign
---@param at_ms integer
---@return boolean
function M.is_recent(sign, at_ms) return math.abs(at_ms - sign.at) < sign.lasts_ms end

--- Returns whether the sign's node may still run. It does not if `reader` has taken its place on the same system.
---@param sign LifeSign
---@param reader SignWriter
---@param at_ms integer
---@return boolean
function M.is_fresh(sign, reader, at_ms)
    local is_replaced = sign.machine == reader.machine and sign.boot == reader.boot and sign.address == reader.address
    return M.is_recent(sign, at_ms) and not sign.stopped and not is_replaced
end

--- Returns the last sign of the newest cluster that came to life after the reader's cluster had ended, or nil.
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
