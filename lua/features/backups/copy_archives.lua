--- Copies keep their archives in a folder of their own (src/cluster/recovery/archiver.h), in which only they read.
local M = {}

M.FOLDER = "staging-copies"

--- Returns why a live cluster must not read an archive, and what to do, or nil.
---@param path string
---@return string? message, string? hint
function M.objection(path)
    if not ("/" .. path .. "/"):find "/staging%-copies/+[^/]*/*$" then return nil end
    return ("%s has the files of a staging copy, with its tests"):format(path), "name the original's archive"
end

return M
