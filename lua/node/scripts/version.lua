--- The version of Usher that this VM's script, plugin or console session has declared, as in `usher "0.7"`
--- (docs/program/lua.md#declare-the-version).
local behaviours = require "base.behaviours"

local M = {}

local declared ---@type string?
local of_session ---@type { declared: string? }? Set once a script has taken over the VM of a console session.

--- Is called whenever the declared version changes.
---@type fun()?
M.on_change = nil

local function set(version)
    declared = version
    if M.on_change then M.on_change() end
end

---@param version? string One that base/behaviours.lua accepts, or nil for code that declares none.
function M.declare(version) set(version) end

--- A client script shares its VM with the console that runs it, but each declares its own version.
function M.begin_script()
    of_session = of_session or { declared = declared }
    set(nil)
end

function M.resume_session()
    if of_session then set(of_session.declared) end
    of_session = nil
end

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

---@param name string A behaviour of base/behaviours.lua.
---@return boolean
function M.has(name) return behaviours.has(declared, name) end

return M
