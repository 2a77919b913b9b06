--- Downloads files of the off-site store to a node, for as long as a function needs them.
local offsite_reader = require "features.backups.offsite_reader"

local M = {}

---@class Download
---@field name string
---@field folder string Its path.
---@field lost string[] What offsite_reader.read has reported.

--- See src/cluster/recovery/archive_compare.h.
---@alias LogComparison { last: integer, differing: integer, common: integer, changed: integer, is_damaged: boolean }

local count = 0

local function must(what, value, message)
    return value or error({ code = "CONFLICT", message = ("cannot %s: %s"):format(what, message) }, 0)
end

--- The archive may share its disk with the log.
local function check_space(node, files)
    local bytes = 0
    for _, file in ipairs(files) do
        for _, size in pairs(file.parts) do bytes = bytes + size end
    end
    for _, member in ipairs(node.members()) do
        local free = member.self and member.vitals and member.vitals.free_bytes or 0
        must("download from the store", free == 0 or free > 2 * bytes, "the disk is nearly full")
    end
end

--- Calls `use` with the download, and returns its first result.
---@param node table The functions that C provides to built-in commands.
---@param store GuardedStore
---@param files OffsiteFile[]
---@param use fun(download: Download): any
---@return any
function M.with(node, store, files, use)
    check_space(node, files)
    count = count + 1
    local name = tostring(count)
    local ok, result = pcall(function()
        local lost = offsite_reader.read(store, files, function(path, offset, bytes)
            must("download from the store", node.write_download(name .. "/" .. path, offset, bytes))
        end)
        return use { name = name, folder = node.archive().folder .. "/downloads/" .. name, lost = lost }
    end)
    node.drop_download(name)
    if not ok then error(result, 0) end
    return result
end

--- Compares the log entries of a download with those of another, or of this node's archive.
---@param node table
---@param cluster string
---@param theirs Download
---@param ours? Download
---@return LogComparison
function M.compare(node, cluster, theirs, ours)
    return must("compare the store's history",
        node.compare_download(theirs.name, tonumber(cluster, 16), ours and ours.name))
end

--- Deletes what a crash has left. Call it before the first download.
---@param node table
function M.clear(node) node.drop_download "" end

return M
