--- Lists the changes that only the off-site store has, so that `doctor` can name them when it asks whether they were
--- tests. A timer reads them, because that rebuilds two states in memory.
-- luacheck: read globals sleep
local branches = require "features.backups.node.branches"
local downloads = require "features.backups.node.downloads"
local mandate = require "features.backups.node.mandate"
local offsite_files = require "features.backups.offsite_files"
local offsite_reader = require "features.backups.offsite_reader"
local put_back = require "features.backups.node.put_back"
local rollback = require "features.backups.node.rollback"
local uploader = require "features.backups.node.uploader"

local M = {}

local RETRY_MS, WAIT_MS, POLL_MS = 10000, 3000, 20

---@type { occasion?: string, text?: string, retry_ms?: integer }
local last = {}

--- Returns a text that changes when the list must be read again, or nil if nothing is lacking.
local function occasion_of(node)
    local problem, cause = rollback.problem(node), mandate.judgement().cause
    if problem then return problem.uses_store and ("stopped %d"):format(cause and cause.sign.changed or 0) or nil end
    return put_back.has_undecided(node, false) and "aside" or nil
end

--- Returns the files from the last full backup before the fork on, or else from the first one.
---@param files OffsiteFile[]
---@return CarryPart?
local function part_after(node, offsite, files, fork)
    local first
    for i, file in ipairs(files) do
        if file.is_base and (file.index <= fork or not first) then first = i end
    end
    if not first then return nil end
    local base = files[first]
    return { subject = base.folder, version = base.index, open = function(use)
        downloads.with(node, offsite, table.move(files, first, #files, 1, {}), function(download)
            use { archive = download.folder, cluster = base.cluster, index = math.max(fork, base.index) }
        end)
    end }
end

--- The members of a cluster all have its history, so the longest branch is enough.
---@return CarryPart?
local function later_history(node, offsite)
    local cause = mandate.judgement().cause
    if cause and cause.sign.cluster ~= node.status().cluster then
        local files = offsite_reader.choose(offsite_files.list(offsite), { cluster = cause.sign.cluster })
        return part_after(node, offsite, files, 0)
    end
    local longest
    for _, branch in ipairs(branches.find(node, offsite, {})) do
        if branch.has_changes and not (longest and longest.last >= branch.last) then longest = branch end
    end
    return longest and part_after(node, offsite, longest.files, longest.fork)
end

local function read(node, offsite)
    if rollback.problem(node) then return put_back.describe(node, { later_history(node, offsite) }) end
    return put_back.describe(node, put_back.find(node, node.status().cluster, true))
end

--- Reads the list if that is due. The check `offsite` reports a store that fails.
---@param node table The functions that C provides to built-in commands.
function M.tick(node)
    local state = uploader.state(node)
    local occasion = state and occasion_of(node)
    if not (state and occasion) then
        last = {}
    elseif occasion ~= last.occasion or last.retry_ms and node.status().uptime_ms > last.retry_ms then
        local is_read, text = pcall(read, node, state.store)
        last = { occasion = occasion, text = is_read and text ~= "" and text or nil }
        if not is_read then last.retry_ms = node.status().uptime_ms + RETRY_MS end
    end
end

--- Returns `finding` with the list, if that is known. With `may_wait`, it waits a moment for it.
---@param node table
---@param finding string
---@param may_wait boolean
---@return string
function M.add_to(node, finding, may_wait)
    local occasion = uploader.state(node) and occasion_of(node)
    for _ = 1, occasion and may_wait and WAIT_MS // POLL_MS or 0 do
        if last.occasion ~= occasion then sleep(POLL_MS / 1000) end
    end
    if not (occasion and last.text) then return finding end
    return ("%s; the changes are: %s"):format(finding, last.text)
end

return M
