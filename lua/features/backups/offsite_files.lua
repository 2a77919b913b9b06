--- How the archive's files lie in an off-site store (docs/internals/storage-formats.md). Each file is cut into parts,
--- so that no request is large, and so that a growing log file is not sent again as a whole:
---
---   NODE/FILE/PART   NODE is the node's address, FILE the name in its archive, and PART counts from 0
---
--- Stores limit the versions of an object, so a part that has grown many times goes on as PART-EDITION.
---
--- The first part of a full backup (a base) is written last, so a base that has it is complete. A rebuild ignores
--- what is kept aside:
---
---   aside/put-back-TIME-INDEX/NODE/FILE/PART   the archive of a cluster that was put back from an image
---   aside/left-TIME/NODE/FILE/PART             a branch of the log that nobody needs
---   aside/replaced-HASH/KEY                    an object that a repair has replaced
local M = {}

local BASE_PART_BYTES, LOG_PART_BYTES = 1 << 20, 1 << 18

--- How often a node writes one object at most. Scaleway allows 1,000 versions.
M.REWRITES_MAX = 500

--- Returns whether a request has failed because the store has refused it.
---@param failure any
---@return boolean
function M.is_refusal(failure) return type(failure) == "table" and failure.store_code ~= nil end

---@class OffsiteFile
---@field folder string NODE, or aside/LABEL/NODE.
---@field aside? string That LABEL.
---@field name string
---@field cluster string
---@field index integer The last entry of a base, or the first of a log file.
---@field time integer When the file was started, in milliseconds since 1970.
---@field is_base boolean
---@field part_bytes integer The size of every part but the last.
---@field parts table<integer, integer> The size of each part that the store has, by its number.
---@field editions table<integer, integer> The last edition of each part that has several.
---@field bytes? integer The size of the local file.
---@field is_encrypted? boolean Whether the local file is already encrypted.

---@class PutBackCopy
---@field aside string
---@field cluster string
---@field index integer Where the log ended at the start of the node that has noticed it.
---@field bytes integer

---@class ClusterSpan Where a cluster's first and last files begin, and when the first does.
---@field cluster string
---@field first_index integer
---@field last_index integer
---@field first_ms integer

--- Describes a file that has no parts in the store yet. Returns nil unless the name is that of an archive file.
---@param folder string
---@param name string
---@return OffsiteFile?
function M.new(folder, name)
    local cluster, index, time, extension = name:match "^%d+%-(%x+)%-(%d+)%-(%d+)%.(%l+)$"
    if extension ~= "usher" and extension ~= "log" then return nil end
    return { folder = folder, name = name, cluster = cluster, index = tonumber(index), time = tonumber(time),
        is_base = extension == "usher", part_bytes = extension == "usher" and BASE_PART_BYTES or LOG_PART_BYTES,
        aside = folder:match "^aside/([^/]+)/", parts = {}, editions = {} }
end

---@param file OffsiteFile
---@param part integer
---@param edition? integer The default is the last.
---@return string
function M.key(file, part, edition)
    edition = edition or file.editions[part] or 0
    return ("%s/%s/%06d%s"):format(file.folder, file.name, part, edition > 0 and "-" .. edition or "")
end

---@param file OffsiteFile
---@return integer
function M.stored_bytes(file)
    local bytes = 0
    for _, size in pairs(file.parts) do bytes = bytes + size end
    return bytes
end

---@param key string
---@return boolean
function M.is_aside(key) return key:find "^aside/[^/]+/[^/]+/[^/]+/" ~= nil end

--- Returns where a key or a folder is kept aside.
---@param label string
---@param path string
---@return string
function M.aside(label, path) return ("aside/%s/%s"):format(label, (path:gsub("^aside/[^/]+/", ""))) end

---@param since_ms integer
---@param index integer
---@return string
function M.put_back_label(since_ms, index) return ("put-back-%d-%d"):format(since_ms, index) end

--- Returns the span of each cluster by its ID, without what is kept aside.
---@param files table<any, OffsiteFile>
---@return table<string, ClusterSpan>
function M.spans(files)
    local spans = {}
    for _, file in pairs(files) do
        if not file.aside then
            local span = spans[file.cluster] or { cluster = file.cluster, first_index = file.index,
                last_index = file.index, first_ms = file.time }
            spans[file.cluster] = span
            span.first_index, span.first_ms = math.min(span.first_index, file.index), math.min(span.first_ms, file.time)
            span.last_index = math.max(span.last_index, file.index)
        end
    end
    return spans
end

--- Returns the copies whose changes a cluster lacks, and that have set a full backup aside, oldest first. They are its
--- own, and those of earlier clusters that were put back after it had begun.
---@param files table<string, OffsiteFile>
---@param cluster string
---@return PutBackCopy[]
function M.put_back_copies(files, cluster)
    local by_label, has_base, copies, spans = {}, {}, {}, M.spans(files)
    local span = spans[cluster]
    for _, file in pairs(files) do
        local label = file.aside or ""
        local since, digits = label:match "^put%-back%-(%d+)%-(%d+)$"
        local index = math.tointeger(digits)
        if index and (file.cluster == cluster
            or span and (index < span.first_index or not spans[file.cluster]) and tonumber(since) > span.first_ms) then
            local copy = by_label[label] or { aside = label, cluster = file.cluster, index = index, bytes = 0 }
            by_label[label], copy.bytes = copy, copy.bytes + M.stored_bytes(file)
            has_base[copy] = has_base[copy] or file.is_base and file.parts[0] or nil
        end
    end
    for copy in pairs(has_base) do copies[#copies + 1] = copy end
    table.sort(copies, function(a, b) return a.aside < b.aside end)
    return copies
end

---@param address string
---@return string
function M.folder_of(address) return (address:gsub("[^%w.-]", "_")) end

--- Returns the file that an object is a part of, the file's "NODE/FILE", and the part's number and edition. Returns nil
--- for any other object.
---@param key string
---@return OffsiteFile?, string?, integer?, integer?
function M.parse(key)
    local aside = M.is_aside(key) and key:match "^aside/[%w-]+/" or ""
    local plain, edition = key:match "^(.*)%-([1-9]%d?%d?%d?%d?)$"
    local node, name, part = (plain or key):match("^([%w_][%w._-]*)/([^/]+)/(%d%d%d%d%d%d)$", #aside + 1)
    if not node then return nil end
    return M.new(aside .. node, name), aside .. node .. "/" .. name, tonumber(part), tonumber(edition)
end

--- Returns the store's files by "NODE/FILE". Other objects are ignored.
---@param store S3Folder|GuardedStore
---@param start? string Lists only the keys that begin with this.
---@return table<string, OffsiteFile>
function M.list(store, start)
    local files = {}
    for key, bytes in pairs(store:list(start)) do
        local file, path, part, edition = M.parse(key)
        if file and path and part then
            files[path] = files[path] or file
            if (edition or 0) >= (files[path].editions[part] or 0) then
                files[path].parts[part], files[path].editions[part] = bytes, edition
            end
        end
    end
    return files
end

M.HEADER_BYTES = 64

--- Returns whether a backup or a file of the archive is encrypted (src/cluster/recovery/frame_file.c).
---@param header string Its first HEADER_BYTES.
---@return boolean
function M.is_encrypted(header) return header:find "^USHRFRM\0.....[^\0]" ~= nil end

return M
