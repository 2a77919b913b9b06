--- Makes the relative paths of a profile start at the folder of its file. A path that leads somewhere only from the
--- current folder is a problem, because the node would otherwise start without that data or file.
local types = require "node.config.types"

local M = {}

-- The package's service cannot write to the folder of its profile.
local PACKAGE_FOLDER, PACKAGE_DATA = "/etc/usher", "/var/lib/usher"

--- What C provides (src/script/config.c).
---@class PathHost
---@field file string The configuration file.
---@field locate fun(path: string): string? The full path without links, if it exists.
---@field is_shipped fun(path: string): boolean

--- Returns a path as the current folder needs it. Where that makes no difference, it stays as it is written.
---@param host PathHost
---@param path string
---@param is_written? boolean The node writes there.
---@return string
function M.placed(host, path, is_written)
    local folder = host.locate(host.file:match "^.*/" or ".")
    if is_written and folder and folder == host.locate(PACKAGE_FOLDER) then folder = PACKAGE_DATA end
    if path:find "^/" or not folder or host.locate(folder) == host.locate "." then return path end
    return folder:gsub("/$", "") .. "/" .. path
end

--- Describes a path that leads to `found` from the current folder, but now means `placed`.
---@param found string
---@param placed string
---@return string
function M.misplaced(found, placed)
    return ("means %s, and not %s in the current folder; write the full path of the one that you mean")
        :format(placed, found)
end

--- Returns a true value if the current folder has data of this profile which `placed` would hide.
local function hides_data(host, name, nodes, written, placed)
    local old, new = written .. "/" .. name, placed .. "/" .. name
    if host.locate(old) and not host.locate(new) then return true end
    for _, address in ipairs(nodes) do
        local found = host.locate(old .. "/" .. address)
        if found and found ~= host.locate(new .. "/" .. address) then return true end
    end
end

--- Places each path of a validated profile, and appends to `problems`.
---@param host PathHost
---@param profile_type ConfigType
---@param name string
---@param profile table
---@param problems string[]
function M.place_all(host, profile_type, name, profile, problems)
    local function place(path_type, key, written)
        local placed = M.placed(host, written, path_type.is_written)
        if placed == written or path_type.may_be_shipped and not host.locate(placed)
            and (host.is_shipped(written) or host.is_shipped(written:gsub("/$", "") .. "/policy.lua")) then
            return written
        end
        local is_misplaced = host.locate(written) and not host.locate(placed)
        if key == name .. ".data" then is_misplaced = hides_data(host, name, profile.nodes, written, placed) end
        if is_misplaced then table.insert(problems, key .. ": " .. M.misplaced(host.locate(written) or "", placed)) end
        return placed
    end
    local function visit(value_type, key, value)
        if value_type.is_path and value then return place(value_type, key, value) end
        if type(value) ~= "table" then return value end
        for _, part in ipairs(value_type.keys or {}) do
            value[part[1]] = visit(part[2], key .. "." .. part[1], value[part[1]])
        end
        for _, entry in ipairs(value_type.item and types.sorted_keys(value) or {}) do
            value[entry] = visit(value_type.item, types.path_to(key, entry), value[entry])
        end
        return value
    end
    visit(profile_type, name, profile)
    -- A config.json may be beside the program, where no data belongs.
    if not profile.data and not host.file:find "%.json$" then
        local data = place(types.data_path, name .. ".data", "data")
        profile.data = data ~= "data" and data or nil
    end
end

return M
