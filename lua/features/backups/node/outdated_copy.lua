--- Finds out whether the off-site store has sales that a copy lacks, and that it would sell again once promoted.
local downloads = require "features.backups.node.downloads"
local offsite_files = require "features.backups.offsite_files"
local offsite_reader = require "features.backups.offsite_reader"
local mandate = require "features.backups.node.mandate"

local END = -1 -- For node.try_restore().

--- Returns the cluster that was restored last, and the one that ran last, which are usually the same. Earlier ones do
--- not count, because a restore may have left their last changes out on purpose.
---@param stored table<string, OffsiteFile>
---@param signs table<string, LifeSign>
---@return table<string, true>
local function last_clusters(stored, signs)
    local has_base, newest, last = {}, nil, nil
    for _, file in ipairs(offsite_reader.choose(stored, {})) do
        if file.is_base then has_base[file.cluster], newest = true, file.cluster end
    end
    for _, sign in pairs(signs) do
        if has_base[sign.cluster] and not (last and last.at > sign.at) then last = sign end
    end
    return newest and { [newest] = true, [last and last.cluster or newest] = true } or {}
end

local function must(value, message) return value or error({ message = message }, 0) end

---@param download Download
local function lacks(node, cluster, download)
    must(node.read())
    if cluster == node.status().cluster then
        local result = downloads.compare(node, cluster, download)
        local shared = result.differing > 0 and result.differing - 1 or node.status().applied
        if result.changed > shared then return true end
    end
    -- Unlike that comparison, this fails for backups whose key the copy lacks.
    local theirs = must(node.try_restore(download.folder, END, nil, tonumber(cluster, 16)))
    return not node.has_sales(theirs.ledger_serial, theirs.ledger_hash, theirs.last_order, theirs.last_order_ms)
end

--- Raises an error if the store's backups cannot be read.
---@param node table The functions that C provides to built-in commands.
---@param s OffsiteState
---@return boolean
return function(node, s)
    for _, rival in ipairs(mandate.judgement().rivals) do
        if rival.is_ahead and not rival.theirs.is_copy then return true end
    end
    local stored = offsite_files.list(s.store)
    for cluster in pairs(last_clusters(stored, s.sighting.signs or {})) do
        local files = offsite_reader.choose(stored, { cluster = cluster, only_newest = true })
        if downloads.with(node, s.store, files, function(download) return lacks(node, cluster, download) end) then
            return true
        end
    end
    return false
end
