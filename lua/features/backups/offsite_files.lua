--- How the archive's files lie in an off-site store (docs/internals/storage-formats.md). Each file is cut into parts,
--- so that no request is large, and so that a growing log file is not sent again as a whole:
---
---   NODE/FILE/PART   NODE is the node's address, FILE the name in its archive, and PART counts from 0
---
--- The first part of a full backup (a base) is written last, so a base that has it is complete.
local M = {}

local BASE_PART_BYTES, LOG_PART_BYTES = 1 << 20, 1 << 18

---@class OffsiteFile
---@field folder string
---@field name string
---@field cluster string
---@field index integer The last entry of a base, or the first of a log file.
---@field time integer When the file was started, in milliseconds since 1970.
---@field is_base boolean
---@field part_bytes integer The size of every part but the last.
---@field parts table<integer, integer> The size of each part that the store has, by its number.
---@field bytes? integer The size of the local file.
---@field is_encrypted? boolean Whether the local file is already encrypted.
---@field target? string The folder into which it is downloaded.

--- Describes a file that has no parts in the store yet. Returns nil unless the name is that of an archive file.
---@param folder string
---@param name string
---@return OffsiteFile?
function M.new(folder, name)
    local cluster, index, time, extension = name:match "^%d+%-(%x+)%-(%d+)%-(%d+)%.(%l+)$"
    if extension ~= "usher" and extension ~= "log" then return nil end
    return { folder = folder, name = name, cluster = cluster, index = tonumber(index), time = tonumber(time),
        is_base = extension == "usher", part_bytes = extension == "usher" and BASE_PART_BYTES or LOG_PART_BYTES,
        parts = {} }
end

---@param file OffsiteFile
---@param part integer
---@return string
function M.key(file, part) return ("%s/%s/%06d"):format(file.folder, file.name, part) end

---@param address string
---@return string
function M.folder_of(address) return (address:gsub("[^%w.-]", "_")) end

--- Returns the file that an object is a part of, the file's "NODE/FILE", and the part's number. Returns nil for any
--- other object.
---@param key string
---@return OffsiteFile?, string?, integer?
function M.parse(key)
    local path, folder, name, part = key:match "^(([%w_][%w._-]*)/([^/]+))/(%d%d%d%d%d%d)$"
    return path and M.new(folder, name), path, tonumber(part)
end

--- Returns the store's files by "NODE/FILE". Other objects are ignored.
---@param store S3Folder
---@return table<string, OffsiteFile>
function M.list(store)
    local files = {}
    for key, bytes in pairs(store:list()) do
        local file, path, part = M.parse(key)
        if file and path and part then
            files[path] = files[path] or file
            files[path].parts[part] = bytes
        end
    end
    return files
end

return M
