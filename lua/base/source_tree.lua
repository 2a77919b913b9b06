--- Finds the Lua files of a checkout, for the build, the checks and specs that `busted` runs. It is not in the binary.
---
--- Each part of Usher has one root, which has a folder features/: lua/ for the core, and lua/PART/ for a part on top of
--- it. A file's name is its path below its root, without ".lua". Loading this module adds the roots to `package.path`.
--- If $USHER_PART is "core", there is only the core, without the shipped plugins.
local M = {}

local TOP = debug.getinfo(1, "S").source:match "^@(.*)base/source_tree%.lua$"

local function lines_of(command)
    local output <close> = assert(io.popen(("cd '%s.' && %s"):format(TOP, command)))
    local lines = {}
    for line in output:lines() do lines[#lines + 1] = line end
    return lines
end

---@class SourceFile
---@field path string
---@field part string

--- The folder of each part, with a final slash.
---@type table<string, string>
M.roots = { core = TOP }
--- Every file below the roots, by name.
---@type table<string, SourceFile>
M.files = {}

local paths, is_part = lines_of "find * -type f", {}
for _, path in ipairs(paths) do is_part[path:match "^(%w+)/features/" or false] = true end
for _, path in ipairs(paths) do
    local part, rest = path:match "^(%w+)/(.*)"
    if not part or not is_part[part] then part, rest = "core", path end
    if part == "core" and not path:find "^plugins/" or os.getenv "USHER_PART" ~= "core" then
        local name = rest:gsub("%.lua$", "")
        M.roots[part] = TOP .. path:sub(1, -#rest - 1)
        if name:find "/" then
            assert(not M.files[name], name .. " is in two parts; rename one of the files")
            M.files[name] = { path = TOP .. path, part = part }
        end
    end
end
for _, root in pairs(M.roots) do package.path = ("%s;%s?.lua"):format(package.path, root) end

--- Returns the text of a file.
---@param name string
---@return string
function M.read(name)
    local file <close> = assert(io.open(assert(M.files[name], name).path, "rb"))
    return file:read "a"
end

--- Returns the sorted names of the files that match a Lua pattern.
---@param pattern string
---@return string[]
function M.names(pattern)
    local names = {}
    for name in pairs(M.files) do names[#names + 1] = name:find(pattern) and name or nil end
    table.sort(names)
    return names
end

--- Returns the lists of base/feature_files.lua.
---@return table<string, string[]>
function M.feature_files()
    local lists = {}
    local function add(list, item)
        lists[list] = lists[list] or {}
        table.insert(lists[list], item)
    end
    for _, name in ipairs(M.names "^features/") do
        local file = name:match "^features/[^/]+/(.*)"
        if file:find "^[%w_]+$" or file:find "^node/[%w_]+$" then add(file, (name:gsub("/", "."))) end
        if file:find "^node/commands/" then
            for command in M.read(name):gmatch 'command {%s*name = "([%w-]+)"' do add("node_command_names", command) end
        end
    end
    table.sort(lists.node_command_names)
    for _, name in ipairs(M.names "^plugins/[^/]+/plugin$") do add("shipped_plugins", name:match "/(.*)/") end
    return lists
end

--- Returns what base/command_parts.lua describes.
---@return table<string, string>
function M.command_parts()
    local parts = {}
    for name, file in pairs(M.files) do
        local text = (name:find "^features/.*/commands/" or name:find "^scripts/") and M.read(name) or ""
        local place = ("%s/%s"):format(file.part, name:match "^features/([^/]+)" or "")
        for command in text:gmatch '%a {%s*name = "([%w-]+)",' do parts[command] = place end
    end
    return parts
end

--- Returns what stands in for the module `base.compiled_words` (src/languages/catalogues.lua).
---@return table
function M.shipped_words() return dofile(TOP .. "../src/languages/catalogues.lua").on_demand() end

--- Returns the part of each feature.
---@return table<string, string>
function M.feature_parts()
    local parts = {}
    for name, file in pairs(M.files) do parts[name:match "^features/([^/]+)/" or ""] = file.part end
    parts[""] = nil
    return parts
end

return M
