--- Finds the clusters that were restored after this one, in the files of an archive or a store. Files do not say from
--- which cluster another was restored, but each restore continues at a higher log index.
local offsite_files = require "features.backups.offsite_files"

local M = {}

--- Returns the clusters that began after this one, newest first.
---@param node table The functions that C provides to built-in commands.
---@param files table<any, OffsiteFile>
---@return ClusterSpan[] later
---@return ClusterSpan? own
function M.later_clusters(node, files)
    local spans, status, later = offsite_files.spans(files), node.status(), {}
    local own = spans[status.cluster]
    for _, span in pairs(own and spans or {}) do
        if span.first_index > math.max(status.applied, own.last_index) and span.first_ms > own.first_ms then
            later[#later + 1] = span
        end
    end
    table.sort(later, function(a, b) return a.first_index > b.first_index end)
    return later, own
end

--- Returns the newest cluster in the node's own archive that has replaced this one, or nil. An operator may give up a
--- restore, and return to the old data. That loses nothing if this cluster went on, or if the orders are the same.
---@param node table
---@param files table<any, OffsiteFile>
---@param is_copy boolean
---@param end_of fun(cluster: string): table? Returns node.try_restore() for the end of a cluster's files.
---@return ClusterSpan?
function M.find(node, files, is_copy, end_of)
    local later, own = M.later_clusters(node, files)
    if not (own and later[1]) then return nil end
    local ours = end_of(own.cluster) or { time = own.first_ms }
    for _, span in ipairs(later) do
        if ours.time < span.first_ms then
            local theirs = not is_copy and end_of(span.cluster)
            if not theirs or theirs.orders_live ~= ours.orders_live or theirs.orders_ended ~= ours.orders_ended then
                return span
            end
        end
    end
    return nil
end

return M
