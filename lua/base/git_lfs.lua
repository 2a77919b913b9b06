--- Recognizes the pointer that a checkout without Git LFS, or a commit, has in place of a large file.
local M = { HINT = "run `git lfs pull` and name the folder, or keep the file in Git itself" }

---@param bytes string The file, or its first 100 bytes.
---@return boolean
function M.is_pointer(bytes) return bytes:find "^version https://git%-lfs" ~= nil end

return M
