--- The version of Usher that this VM's script, plugin or console session has declared, as in `usher "0.7"`
--- (docs/program/lua.md#declare-the-version).
local M = {}

local declared ---@type integer?
local of_session ---@type { declared: integer? }? Set once a script has taken over the VM of a console session.

local function ordinal(version)
    local major, minor = version:match "^(%d+)%.(%d+)$"
    return tonumber(major) * 1000 + tonumber(minor)
end

--- Is called whenever the declared version changes.
---@type fun()?
M.on_change = nil

local function set(number)
    declared = number
    if M.on_change then M.on_change() end
end

---@param version? string One that base/declared_version.lua accepts, or nil for code that declares none.
function M.declare(version) set(version and ordinal(version)) end

--- A client script shares its VM with the console that runs it, but each declares its own version.
function M.begin_script()
    of_session = of_session or { declared = declared }
    set(nil)
end

function M.resume_session()
    if of_session then set(of_session.declared) end
    of_session = nil
end

---@param version string
---@param least string
---@return boolean
function M.reaches(version, least) return ordinal(version) >= ordinal(least) end

--- Returns the version that a file declares, for what must be decided before it runs.
---@param source string
---@return string?
function M.declared_in(source)
    if not source:find "usher[%s(]*[\"'[]" then return nil end
    local code, is_argument = source:gsub("^#[^\n]*", ""), false
    for from, to, kind in require("base.lua_source").tokens(code) do
        local text = code:sub(from, to)
        local found = is_argument and kind == "string" and text:match "^%D+(%d+%.%d+)%D+$"
        if found then return found end
        is_argument = text == "usher" or is_argument and (text == "(" or kind == "comment")
    end
    return nil
end

---@return boolean
function M.is_declared() return declared ~= nil end

--- Returns false for code that declares an earlier version or none.
---@param version string
---@return boolean
function M.is_at_least(version) return declared ~= nil and declared >= ordinal(version) end

return M
