--- Loads the Lua files of a policy or a plugin, in the policy VM or a script VM.
---
--- The files of one policy or plugin are called a bundle. Bundles do not share `require` or loaded modules, and their
--- globals are read-only. In a bundle's main file, reading an unknown global is an error. The other files may be
--- ordinary Lua libraries that test for optional features, so those files also see `_G` and placeholders for the
--- standard functions that the sandbox leaves out.
local did_you_mean = require "base.did_you_mean"
local module_loader = require "engine.module_loader"
local stand_ins = require "engine.stand_ins"

local M = {}

-- The folders of Usher's own modules, which a bundle may require although they can change with any release.
local INTERNAL = { base = true, engine = true, features = true }

--- What to do instead of using a global that the sandbox lacks.
local REMEDIES = {
    os = "the time is tx.now, or now() outside a transaction, and usher.time has dates",
    date = 'use require("usher.time").date',
    time = 'use require("usher.time").ms',
    io = "store data with tx:set, and write messages with print",
    tx = "make it the function's first parameter",
    rules = 'start the file with local rules = require "usher.rules"',
    unpack = "use table.unpack",
}

M.stub_errors = stand_ins.stub_errors

--- Returns the end of the error about an unknown global.
local function remedy(globals, name)
    if REMEDIES[name] then return REMEDIES[name] end
    local is_standard = stand_ins.LIBRARIES[name] or stand_ins.FUNCTIONS[name] or stand_ins.ABSENT[name]
    if is_standard then return "the sandbox omits it, so do without it" end
    local near = type(name) == "string" and did_you_mean.nearest(name, globals)
    return near and ("did you mean '%s'?"):format(near) or "check the spelling, or declare it with `local` further up"
end

local function raise_unknown_global(globals, name)
    -- Level 3 skips this function and the __index handler, so the error points to the line that read the global.
    error(("there is no global '%s'; %s"):format(tostring(name), remedy(globals, name)), 3)
end

local function copy_of(t)
    local out = {}
    for key, value in next, t do out[key] = value end
    return out
end

--- Returns the read-only table of globals for every file of a policy or plugin except its main file. The standard
--- functions that the sandbox omits are present as stubs that raise an error when they are called. `loaded` becomes
--- package.loaded.
local function module_environment(globals, chunks, loaded, try_require)
    local env, lock = copy_of(globals), chunks.lock
    for name, stand_in in pairs(stand_ins.new(lock, loaded, function(library) return remedy(globals, library) end)) do
        env[name] = env[name] or stand_in
    end
    -- The inner function returns (true, module) or (false, error). The wrapper returns the module or raises the error.
    env.require = chunks.raising(function(name)
        if stand_ins.LIBRARIES[name] then return true, env[name] end
        return try_require(name)
    end)
    -- Some libraries add missing functions to `_G`, so each policy or plugin gets a separate, writable `_G` table.
    local writable = copy_of(env)
    env._G, writable._G = writable, writable
    -- If `env` lacks a global, look it up in `writable`. A global that is in neither table raises an error, unless
    -- ABSENT lists its name. Such a global is nil.
    return lock(setmetatable(env, { __index = function(_, name)
        local added = rawget(writable, name)
        if added == nil and not stand_ins.ABSENT[name] then raise_unknown_global(globals, name) end
        return added
    end }))
end

---@class BundleOptions
---@field files table<string, string> The contents of each file, by its path.
---@field chunks table The functions of src/sandbox/chunks.h.
---@field builtin fun(name: string): any Returns a built-in module, or raises an error.
---@field prefix? string The text before each file's path in error messages.
---@field globals? table Globals in addition to those of the VM. The value false hides one.

--- Runs the main file of a bundle and returns its result.
---@param options BundleOptions
---@param main string The path of the main file.
---@return any
function M.run(options, main)
    local files, chunks, prefix = options.files, options.chunks, options.prefix or ""
    local globals = chunks.globals()
    for name, value in pairs(options.globals or {}) do globals[name] = value or nil end -- False removes a global.
    -- `module_env`, the globals of all files except the main file, is created on first use.
    local loaded, module_env, try_require = {}, nil, nil

    local declared = {} -- What the policy declares with usher.settings.
    local function stored_settings()
        return files["setting_values.lua"] == nil and {} or globals.require "setting_values"
    end

    local function built_in(name, has_file)
        if name == "usher.settings" then
            if prefix ~= "" then return false, "usher.settings is for policies; a plugin has the key `settings`" end
            return true, options.builtin(name)(stored_settings, declared)
        end
        -- "usher.*" is always built in. Usher's own modules are, unless the bundle has a file of that name.
        if name:find "^usher%.." or not has_file and INTERNAL[name:match "^(%a+)%."] then
            return pcall(options.builtin, name)
        end
        if not has_file and (name == "cjson" or name == "cjson.safe") then
            return true, options.builtin("base." .. name).new() -- Each bundle gets its own instance and settings.
        end
    end
    local function environment()
        module_env = module_env or module_environment(globals, chunks, loaded, try_require)
        return module_env
    end
    try_require = module_loader.new { files = files, prefix = prefix, loaded = loaded, compile = chunks.compile,
        environment = environment, built_in = built_in,
        missing = function(path) return ("there is no %s in the bundle"):format(path) end }
    globals.require = chunks.raising(try_require)

    -- The main file's globals are read-only, and reading an unknown global raises an error.
    local env = chunks.lock(setmetatable(copy_of(globals), { __index = function(_, name)
        raise_unknown_global(globals, name)
    end }))
    local module_name = main:gsub("%.lua$", "")
    local result = chunks.compile(files[main], prefix .. main, env)(module_name)
    if declared.schema and type(result) == "table" then result.declared_settings = declared end
    return result
end

return M
