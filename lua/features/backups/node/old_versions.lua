--- Deletes what a versioned bucket has kept of expired files. It walks through the bucket's versions once an hour, a
--- few requests at a time. The versions of other files stay, because they undo a mistaken deletion.
-- luacheck: read globals now
local offsite_files = require "features.backups.offsite_files"
local signs = require "features.backups.node.signs"

local M = {}

local PAUSE_MS = 3600000

---@class VersionSweep
---@field doomed S3Version[] What is left to delete of the current page.
---@field cursor? table The next page.
---@field is_due? boolean Whether a file has expired since this walk began.
---@field began_ms? integer
---@field keep_ms? integer How long the archive keeps its files.
---@field is_locked? boolean Whether the store has refused to delete an earlier sign of life.
---@field failure? string Why the last walk has ended early.

--- Earlier signs of life are many and useless. A bucket that locks objects gives them up when it gives up backups.
---@param version S3Version
local function is_old_sign(sweep, version)
    return signs.is_key(version.key) and not version.is_latest
        and (not sweep.is_locked or version.seconds and version.seconds * 1000 < now() - sweep.keep_ms)
end

local function advance(sweep, store, is_expired, requests)
    if not sweep.doomed[1] then
        if not sweep.cursor then sweep.began_ms, sweep.is_due, sweep.is_locked = now(), nil, nil end
        local versions
        versions, sweep.cursor = store:versions(sweep.cursor)
        for _, version in ipairs(versions) do
            local file, path = offsite_files.parse(version.key)
            if file and is_expired(file, path) or is_old_sign(sweep, version) then
                table.insert(sweep.doomed, version)
            end
        end
        -- A store may reject a cursor whose version is gone, so the walk skips to the next key, and is repeated.
        -- A sign has many pages of versions, so that version is left to the next walk instead.
        if sweep.cursor and sweep.doomed[1] and sweep.doomed[#sweep.doomed] == versions[#versions] then
            if signs.is_key(versions[#versions].key) then
                table.remove(sweep.doomed)
            else
                sweep.cursor["version-id-marker"], sweep.is_due = nil, true
            end
        end
    end
    for _ = 1, math.min(requests, #sweep.doomed) do
        local version = table.remove(sweep.doomed) -- The oldest goes first, so that none becomes current again.
        if not signs.is_key(version.key) then
            store:expire(version.key, version.version)
        elseif is_old_sign(sweep, version) and not pcall(store.expire, store, version.key, version.version) then
            sweep.is_locked = true
        end
    end
    if not sweep.doomed[1] and not sweep.cursor then sweep.failure = nil end
end

--- Continues the walk, or starts one if that is due. A failure is only recorded, because the backups are not at risk.
---@param sweep VersionSweep
---@param store GuardedStore
---@param is_expired fun(file: OffsiteFile, path: string): boolean
---@param requests integer How many versions it may delete.
function M.step(sweep, store, is_expired, requests)
    local is_resting = sweep.began_ms and math.abs(now() - sweep.began_ms) < PAUSE_MS and not sweep.is_due
    if not store:is_versioned() or is_resting and not sweep.cursor and not sweep.doomed[1] then return end
    local ok, problem = pcall(advance, sweep, store, is_expired, requests)
    if ok then return end
    sweep.doomed, sweep.cursor, sweep.is_due = {}, nil, nil
    sweep.failure = type(problem) == "table" and problem.message or tostring(problem)
end

return M
