--- Simulates a script VM. It loads the real script runtime (lua/node/script_runtime.lua) with its own globals and
--- its own instances of the built-in modules. Unlike a node, it does not limit memory.
local core = require "usher.test.core"
local former_names = require "base.former_names"

local M = {}

--- The standard globals that the sandbox has (src/sandbox/sandbox.c).
local STANDARD = "assert error getmetatable ipairs math next pairs pcall rawequal rawget rawlen rawset select " ..
    "setmetatable string table tonumber tostring type utf8 _VERSION"

local function copy_of(t)
    local out = {}
    for key, value in next, t do out[key] = value end
    return out
end

--- Makes it an error to add a key to a table.
local function lock(t)
    local meta = getmetatable(t) or {}
    function meta.__newindex(_, key) error(("cannot assign to '%s'; declare it with `local`"):format(key), 2) end
    return setmetatable(t, meta)
end

--- Returns Lua versions of the helpers for loading sandboxed code, which a real node implements in C
--- (src/sandbox/chunks.h).
local function new_chunks(globals)
    return {
        lock = lock,
        globals = function() return copy_of(globals) end,
        compile = function(text, name, env)
            local chunk, problem = load(text, "@" .. name, "t", env)
            return chunk or error(problem, 0)
        end,
        -- Wraps `f`, which returns `true, result` or `false, error, add_location`. The wrapper returns the result, or
        -- raises the error. If `add_location` is true, the error message starts with the caller's file and line.
        raising = function(f)
            return function(...)
                local ok, result, add_location = f(...)
                if not ok then error(result, add_location and 2 or 0) end
                return result
            end
        end,
    }
end

---@class TestVm
---@field globals table
---@field chunks table
---@field require function Loads a built-in module in this VM.
---@field runtime table The script runtime.

--- Creates a simulated script VM. `host` has test versions of the functions that C code provides on a real node.
--- These functions are listed in script_runtime.lua.
---@param host table
---@return TestVm
function M.new(host)
    local globals = { json = core.json }
    for name in STANDARD:gmatch "%S+" do globals[name] = _G[name] end
    local chunks, env = new_chunks(globals), setmetatable({}, { __index = globals })
    local loaded = { ["base.codecs"] = core.codecs, ["base.tzdata"] = core.tzdata }
    -- Compiles the built-in module with this name, such as "usher.time", without running it.
    local function compile(module)
        local path = module:gsub("%.", "/")
        return chunks.compile(core.source(path) or error(path .. ".lua: missing", 0), path .. ".lua", env)
    end
    function env.require(module)
        module = (former_names[module:gsub("%.", "/")] or module):gsub("/", ".")
        if loaded[module] == nil then loaded[module] = compile(module)() end
        return loaded[module]
    end
    local new_runtime = compile "node.script_runtime"
    return { globals = globals, chunks = chunks, require = env.require, runtime = new_runtime(host) }
end

return M
