--- Lets `policy check` point a wrapper that charges for cancelling to `return_fee`.
local lua_source = require "base.lua_source"

local M = {}

local function keeps_money(source)
    local code = lua_source.without_comments(source)
    for call in code:gmatch ":add_line%s*(%b())" do
        if call:find "refundable%s*=%s*false" then return true end
    end
    for call in code:gmatch ":cancel%s*(%b())" do
        if call:find "%f[%w_]keep%s*=" then return true end
    end
    return false
end

--- Adds that warning to those about a policy's wrappers.
---@param warnings table<string, string> By the command's name.
---@param policy table
---@param files table<string, string>
function M.add(warnings, policy, files)
    local wrappers, is_charging = policy.wrappers or {}, false
    if not (wrappers.cancel or {})[1] then return end
    for path, source in pairs(files) do
        local is_code = path:find "%.lua$" and not path:find "_spec%.lua$"
        if is_code and keeps_money(source) then is_charging = true end
    end
    if not is_charging then return end
    local advice = "a fee in the wrapper of `cancel` misses the other bookings of `cancel --with-others`, the commands "
        .. "of plugins, and a move to a later date: state it in `return_fee` (docs/program/prices.md)"
    warnings.cancel = warnings.cancel and warnings.cancel .. "; " .. advice or advice
end

return M
