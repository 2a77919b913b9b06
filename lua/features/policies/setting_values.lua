--- The values of a policy's settings are one more file of the policy. Changing them therefore makes a new version,
--- which can be rehearsed, compared and rolled back like any other.
local reject = require("base.errors").reject
local schemas = require "features.plugins.settings"

local M = {}

local FILE = "setting_values.lua"
M.FILE = FILE

local APPLIED = "-- `usher apply` has set: "

--- Returns the names of the settings whose values `usher apply` has written. The file says so itself, because a
--- rollback brings back the values of any earlier `apply`.
---@param text? string The text of FILE.
---@return string[]
function M.applied(text)
    local line, names = (text or ""):match("\n" .. APPLIED:gsub("%p", "%%%0") .. "([^\n]*)"), {}
    for name in (line or ""):gmatch "%S+" do names[#names + 1] = name end
    return names
end

--- Returns the line from which `applied` reads these names. It must not be the file's first line.
---@param names string[]
---@return string
function M.applied_line(names) return names[1] and APPLIED .. table.concat(names, " ") .. "\n" or "" end

local function literal(value)
    if type(value) ~= "table" then return math.type(value) == "float" and json.encode(value) or ("%q"):format(value) end
    local parts = {}
    for key, member in pairs(value) do parts[#parts + 1] = ("[%q] = %s"):format(key, literal(member)) end
    table.sort(parts)
    return "{ " .. table.concat(parts, ", ") .. " }"
end

local function with_file(files, text)
    local copy = {}
    for name, content in pairs(files) do copy[name] = content end
    copy[FILE] = text
    return copy
end

local function has_settings(files)
    for _, text in pairs(files) do
        if type(text) == "string" and text:find("usher.settings", 1, true) then return true end
    end
    return false
end

M.has_settings = has_settings

--- Returns the files of a new policy with the values of the last one that had settings, unless it has its own values or
--- declares no settings.
---@param files table<string, string>
---@param earlier fun(): table<string, string>? Iterates over the files of the stored policies, newest first.
---@return table<string, string>
function M.inherit(files, earlier)
    if files[FILE] or not has_settings(files) then return files end
    for other in earlier do
        if other[FILE] then return with_file(files, other[FILE]) end
        if has_settings(other) then break end
    end
    return files
end

--- Tells whether `inherit` has added the values to the files of a bundle.
---@param source string The bundle as JSON, or the text of a policy.lua.
---@param files table<string, string>
---@return boolean
function M.are_inherited(source, files)
    return files[FILE] ~= nil and not (source:find "^%s*{" and json.decode(source)[FILE])
end

--- Returns a warning if values are stored for settings that a policy does not declare, or nil.
---@param declared? { schema: table[], values: table }
---@return string?
function M.unused(declared)
    local unused = {}
    for name, value in pairs(declared and declared.values or {}) do
        if not schemas.find((declared or {}).schema, tostring(name)) then
            unused[#unused + 1] = ("%s = %s"):format(tostring(name), literal(value))
        end
    end
    table.sort(unused)
    return unused[1] and ("the policy no longer declares a setting that has a value (%s); if it has a new name, "
        .. "give it the value with `set-policy-settings`"):format(table.concat(unused, ", "))
end

--- Returns a policy's files with changed settings, or rejects the request.
---@param files table<string, string>
---@param settings table[] The schema, in which a setting that was set has its `value`.
---@param req { assignments?: string[], unset?: string[] }
---@return table<string, string>
function M.changed(files, settings, req)
    if not settings[1] then reject("CONFLICT", "the policy has no settings", "declare them with usher.settings") end
    local values, before, lines, applied = {}, {}, {}, {}
    for _, setting in ipairs(settings) do
        values[setting.name], before[setting.name] = setting.value, setting.value
    end
    for _, name in ipairs(req.unset or {}) do
        local known, problem = schemas.find(settings, name)
        if not known then reject("BADARG", tostring(problem)) end
        values[name] = nil
    end
    for _, assignment in ipairs(req.assignments or {}) do
        local assigned, problem = schemas.assign(settings, assignment, values)
        if not assigned then reject("BADARG", tostring(problem)) end
    end
    for _, setting in ipairs(settings) do
        local value = values[setting.name]
        lines[#lines + 1] = value ~= nil and ("    [%q] = %s,\n"):format(setting.name, literal(value)) or nil
    end
    for _, name in ipairs(M.applied(files[FILE])) do
        if values[name] ~= nil and values[name] == before[name] then applied[#applied + 1] = name end
    end
    return with_file(files, ("-- `set-policy-settings` writes this file.\n%sreturn {\n%s}\n")
        :format(M.applied_line(applied), table.concat(lines)))
end

--- The arguments of the commands that take changed settings.
M.ASSIGNMENTS = { { "assignments", "string", selects = true, means = "policy_assignment", many = true, optional = true,
    meta = "NAME=VALUE",
    help = "the new values" } }
--- The same for copies of released commands. They must load during an upgrade from 0.7, which lacks `selects`.
M.ARGS = { require("base.collections").copy(M.ASSIGNMENTS[1]) }
M.ARGS[1].selects = nil
M.UNSET = { "unset", "string", means = "policy_setting", many = true, meta = "NAME",
    help = "return a setting to its default" }

return M
