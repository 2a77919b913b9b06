--- Decides when the option `price` of a request is compared with what its order costs.
local M = {}

local deferred = setmetatable({}, { __mode = "k" })

--- Makes `check` wait for the wrappers of a request. Returns the list of checks to call after them.
---@param req table
---@return function[]
function M.defer(req)
    deferred[req] = {}
    return deferred[req]
end

--- Calls `check`, which compares a quoted price with the order's. If it fails and the command has wrappers, it is
--- repeated after them, because the quote includes what they charge.
---@param req table
---@param check fun()
function M.check(req, check)
    if not deferred[req] then return check() end
    if not pcall(check) then table.insert(deferred[req], check) end
end

return M
