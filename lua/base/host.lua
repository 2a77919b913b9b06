--- Loads the built-in modules in a Lua state without a sandbox (src/sandbox/lua_host.c).
---
--- Built-in modules have their own `require` and their own cache. A user's spec in the same state can therefore have a
--- module of any name, and neither replaces one of ours nor receives it.
local source, names, json, built_in, syntax_error = ...
-- Saved here, because a spec may replace the globals.
local load, loadfile, open, set_upvalue = load, loadfile, io.open, debug.setupvalue

---@class LuaHost
--- Returns the text of a built-in file. Its name is the path below lua/, without the extension ".lua".
---@field source fun(name: string): string?
---@field names fun(): string[] Returns the sorted names of all built-in files.
---@field json Json
local M = { source = source, names = names, json = json }

--- The modules that are not loaded from a file, by the name of the file.
---@type table<string, any>
M.provided = { ["base/host"] = M }

local loaded = {}
local override_folder, roots
local environment = setmetatable({}, { __index = _G, __newindex = _G })

-- A syntax error in any file that a built-in module compiles gets the advice that a node gives.
rawset(environment, "load", function(text, name, ...)
    local chunk, why = load(text, name, ...)
    if chunk then return chunk end
    local is_file = type(text) == "string" and (name or ""):find "^@"
    return nil, is_file and syntax_error(text, name) or why
end)

local function file_of(module) return (module:gsub("%.", "/")) end

--- Returns the path of the user's file that replaces a built-in file.
local function override_of(name)
    for _, root in ipairs(override_folder and roots or {}) do
        local path = ("%s/%s%s.lua"):format(override_folder, root, name)
        local file <close> = open(path, "rb")
        if file then return path end
    end
end

local function compile(name)
    local path = override_of(name)
    if path then return assert(loadfile(path, "t", environment)) end
    local chunk = built_in(name)
    if chunk then set_upvalue(chunk, 1, environment) end
    return chunk
end

--- Returns a built-in module. If there is none of this name, the standard `require` looks for the module.
---@param module string
---@return any
function M.require(module)
    local name = file_of(module)
    if M.provided[name] then return M.provided[name] end
    if loaded[name] == nil then
        local chunk = compile(name)
        if not chunk then return (require(module)) end
        loaded[name] = chunk() or true -- A module that returns nothing must not run again.
    end
    return loaded[name]
end
rawset(environment, "require", M.require)

--- Prepares the state for a user's specs, which may require the modules `usher.*`. From now on, the files in the folder
--- $USHER_LUA replace the built-in ones.
function M.open_to_specs()
    roots = M.require("base.feature_files").roots()
    override_folder, loaded = os.getenv "USHER_LUA", {}
    table.insert(package.searchers, 2, function(module)
        local name = file_of(module)
        if module:find "^usher%." and source(name) or override_of(name) then return M.require, name end
        return ("no compiled-in file '%s'"):format(name)
    end)
end

return M
