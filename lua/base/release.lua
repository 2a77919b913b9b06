--- This release of Usher, and the oldest version that code may ask for, as in `usher "0.9"`. No behaviour depends on
--- such a declaration.
local M = {}

--- The same as USHER_VERSION in include/usher/usher.h.
M.VERSION = "0.10.0"

--- Returns a number that sorts versions such as "0.9" and "0.10.0" by their first two parts, or nil for other values.
---@param version any
---@return integer?
function M.ordinal(version)
    if type(version) ~= "string" then return nil end
    local major, minor = version:match "^(%d%d?%d?)%.(%d%d?%d?)%f[%D]"
    return major and math.tointeger(major * 1000 + minor)
end

--- Returns the end of an error message if this release cannot run code that declares `version`, and otherwise nil.
---@param version any
---@param what "policy"|"plugin"|"script"
---@return string?
function M.problem(version, what)
    local own, asked = M.VERSION:match "^%d+%.%d+", M.ordinal(version)
    if not (asked and version:find "^%d+%.%d+$") then
        return ('"%s": write a version such as "%s", or leave it out'):format(tostring(version), own)
    elseif asked > M.ordinal(own) then
        return ('"%s": this is Usher %s, so upgrade it to run this %s'):format(version, M.VERSION, what)
    end
    return nil
end

return M
