--- The options with which a client says where the files of a plugin or a policy are from. The cluster cannot verify
--- them, unlike the hash, which it computes.

local M = {}

local ORIGIN_BYTES_MAX = 1000

M.OPTION = { "origin", "string", means = "url", meta = "URL",
    help = "the archive or Git URL to record as the origin of the files" }
M.COMMIT_OPTION = { "commit", "string", means = "text", meta = "HASH",
    help = "the Git commit to record with `--origin`" }

--- Rejects the request if these options are invalid.
---@param req { origin?: string, commit?: string }
function M.check(req)
    local origin, commit = req.origin, req.commit
    if origin and (origin == "" or #origin > ORIGIN_BYTES_MAX or origin:find "%c" or not utf8.len(origin)) then
        deny { code = "BADARG", message = ("--origin must be one line of up to %d bytes"):format(ORIGIN_BYTES_MAX) }
    elseif commit and (not origin or #commit ~= 40 and #commit ~= 64 or commit:find "%X") then
        deny { code = "BADARG", message = "--commit must be a full hash, and needs --origin" }
    end
end

return M
