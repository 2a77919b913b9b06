--- Reads what a cluster has changed after it was put back from a copy, for `carry-over`. Its nodes have set their files
--- aside in the off-site store.
local downloads = require "features.backups.node.downloads"
local offsite_files = require "features.backups.offsite_files"
local offsite_reader = require "features.backups.offsite_reader"
local uploader = require "features.backups.node.uploader"

local M = {}

--- Returns the last entry that the copy shares with the history that was restored.
---@param copy PutBackCopy
---@param download Download
local function fork_of(node, store, stored, copy, download)
    local own, logs, oldest_base = offsite_reader.choose(stored, copy), {}, nil
    for _, file in ipairs(own) do oldest_base = oldest_base or file.is_base and file.index or nil end
    for _, file in ipairs(offsite_reader.choose(stored, { cluster = copy.cluster })) do
        if not file.is_base then logs[#logs + 1] = file end
    end
    local result = logs[1] and downloads.with(node, store, logs, function(restored)
        return downloads.compare(node, copy.cluster, restored, download)
    end) or { common = 0, differing = 0 }
    if result.common > 0 then return math.max(result.common, oldest_base or 0) end
    -- The store no longer has the entries from the time of the copy.
    return math.max(math.min(copy.index, result.differing > 0 and result.differing - 1 or copy.index), oldest_base or 0)
end

--- Returns the copies whose changes a cluster lacks, oldest first.
---@param node table The functions that C provides to built-in commands.
---@param cluster string
---@return CarryPart[]
function M.find(node, cluster)
    local state = uploader.state(node)
    if not state then
        local message, hint = uploader.trial_problem(node)
        error({ code = "NOTFOUND", message = message or "the later changes are in an off-site store, but none is set",
            hint = hint or "set `offsite` to the store from which the cluster was restored" }, 0)
    end
    local stored, parts = offsite_files.list(state.store), {}
    for i, copy in ipairs(offsite_files.put_back_copies(stored, cluster)) do
        parts[i] = { subject = copy.aside, version = copy.bytes, open = function(use)
            downloads.with(node, state.store, offsite_reader.choose(stored, copy), function(download)
                use { archive = download.folder, cluster = copy.cluster, history = copy.aside,
                    index = fork_of(node, state.store, stored, copy, download) }
            end)
        end }
    end
    return parts
end

return M
