--- Runs a configuration file so that a missing environment variable or file never becomes a value.
---
--- `env` and `file` return a placeholder for what is missing, because a profile that is not in use must load without
--- it. Whatever the file computes from a placeholder is that placeholder, which validation then reports. Lua cannot
--- make a placeholder fail in a condition, where it counts as true. So the file also runs with `false` in its place,
--- and a profile that comes out differently depends on what is missing.
local types = require "node.config.types"

local M = {}

--- What C provides (src/script/config.c).
---@class ConfigHost
---@field call fun(globals: table): any Runs the file with these globals, and with a new limit of instructions.
---@field getenv fun(name: string): string?
---@field read fun(path: string): string?, string?, boolean? The last result says that the file does not exist.
---@field set_boolean_metatable fun(metatable: table?)

--- The result of a run in which some missing values were `false`.
---@class ConfigVariant
---@field problem string Names them.
---@field profiles any

--- Which functions pass a placeholder on. `tonumber` does so only in a file that fails on its nil, because
--- `tonumber(env "PORT") or 6000` states a default.
---@alias ConfigAdaptation "texts"|"numbers"

local GLOBALS = { "assert", "error", "ipairs", "next", "pairs", "select", "tonumber", "tostring", "type", "string",
    "table", "math" }
--- Ends the search in a file that asks for ever new names.
local PROBLEMS_MAX = 200
local IN_CONDITION = ", and a condition depends on it; for a condition, write %s(%q, false)"

--- The path from which `file` has read each text.
---@type table<string, string>
M.path_of = {}

local function first_unset(...)
    for i = 1, select("#", ...) do
        local value = select(i, ...)
        if types.is_unset(value) then return value end
    end
end

local function once(value)
    return function(_, previous) return previous == nil and value or nil end
end

--- Returns a function like `f` that passes a placeholder on. `excuse` is its result if it fails on a `false`.
local function passing_on(f, name, excuse)
    return function(...)
        local unset = first_unset(...)
        for _, item in ipairs(name == "concat" and type((...)) == "table" and (...) or {}) do
            unset = unset or first_unset(item)
        end
        local results = not unset and table.pack(pcall(f, ...)) or {}
        if results[1] then return table.unpack(results, 2, results.n) end
        unset = unset or excuse or error(results[2], 2)
        return name == "gmatch" and once(unset) or unset
    end
end

--- Lets the file's library pass placeholders on. Returns a function that undoes this, because strings and the
--- validation share that library.
---@param adapted ConfigAdaptation
local function adapt_library(globals, adapted, excuse)
    local originals, concat = {}, table.concat
    for name, f in pairs(string) do originals[name] = f end
    for name, f in pairs(originals) do rawset(string, name, passing_on(f, name, excuse)) end
    rawset(table, "concat", passing_on(concat, "concat", excuse))
    globals.tostring = passing_on(tostring, "tostring", excuse)
    if adapted == "numbers" then
        function globals.tonumber(value, ...)
            return first_unset(value, value == false and excuse) or tonumber(value, ...)
        end
    end
    if excuse then -- The first run has passed the file's own checks, which may be about any profile.
        globals.assert, globals.error = function(...) return ... end, function() return excuse end
    end
    return function()
        for name, f in pairs(originals) do rawset(string, name, f) end
        rawset(table, "concat", concat)
    end
end

--- Returns the file's globals. `lacking(problem, call)` gives the value of something that is missing.
local function new_globals(host, read, lacking)
    local globals = {}
    for _, name in ipairs(GLOBALS) do globals[name] = _G[name] end
    function globals.env(name, default)
        if types.is_unset(name) then return name end
        if type(name) ~= "string" then error("env needs the name of a variable", 2) end
        local value = host.getenv(name) or default
        if value ~= nil then return value end
        local problem = ("the environment variable %s is not set"):format(name)
        return lacking(problem .. "; set it, or give env a default", problem .. IN_CONDITION:format("env", name))
    end
    function globals.file(path, default)
        if types.is_unset(path) or path == false then return path end
        if type(path) ~= "string" then error("file needs a path", 2) end
        local text, why, is_absent = read(path)
        if text then return text end
        if is_absent and default ~= nil then return default end
        local problem = ("cannot read %s: %s"):format(path, why)
        return lacking(problem, problem .. IN_CONDITION:format("file", path))
    end
    return globals
end

--- Returns a function that reads each file only once, so that all runs see the same text.
local function new_reader(host)
    local known = {}
    local function read(path)
        local text, why, is_absent = host.read(path)
        if not text then return nil, why, is_absent end
        if text:find("\0", 1, true) then return nil, "it is not a text file" end
        text = text:gsub("^\u{FEFF}", ""):gsub("[\r\n]+$", "") -- Drop a byte order mark and final line breaks.
        M.path_of[text] = path
        return text
    end
    return function(path)
        known[path] = known[path] or table.pack(read(path))
        return table.unpack(known[path], 1, known[path].n)
    end
end

--- Runs the file. The missing values whose problem `is_false` accepts are `false`. Returns whether it has succeeded,
--- its result or error, and the list of problems that it has met.
---@param adapted? ConfigAdaptation
---@param is_false? fun(problem: string): any
local function run_once(host, read, seed, adapted, is_false)
    local problems, seen = {}, {}
    local globals = new_globals(host, read, function(problem, in_condition)
        if not seen[in_condition] then problems[#problems + 1], seen[in_condition] = in_condition, true end
        return not (is_false and is_false(in_condition)) and types.unset(problem)
    end)
    local excuse = is_false and types.unset "a value is missing"
    local restore = adapted and adapt_library(globals, adapted, excuse)
    host.set_boolean_metatable(excuse and types.absorbing(function() return excuse end))
    math.randomseed(seed)
    local ok, result = pcall(host.call, globals)
    if restore then restore() end
    host.set_boolean_metatable(nil)
    return ok, result, problems
end

--- Runs the file, and returns its result and the variants of that.
---@param host ConfigHost
---@return any profiles, ConfigVariant[] variants
function M.run(host)
    local read, seed, variants = new_reader(host), math.random(0), {}
    local ok, profiles, problems = run_once(host, read, seed)
    local adapted = "texts"
    if problems[1] then ok, profiles, problems = run_once(host, read, seed, adapted) end
    if problems[1] and not ok then
        adapted = "numbers"
        ok, profiles, problems = run_once(host, read, seed, adapted)
    end
    if not ok then error(profiles, 0) end
    local is_listed, is_tried = {}, {}
    for _, problem in ipairs(problems) do is_listed[problem] = true end
    local function add_variant(problem, is_false)
        local has_run, result, met = run_once(host, read, seed, adapted, is_false)
        variants[#variants + 1] = has_run and { problem = problem, profiles = result } or nil
        for _, other in ipairs(met) do
            if not is_listed[other] and #problems < PROBLEMS_MAX then
                problems[#problems + 1], is_listed[other] = other, true
            end
        end
    end
    -- Each is false alone, and then with those before it, because `env "A" or env "B"` changes only if both are.
    for i, problem in ipairs(problems) do
        is_tried[problem] = true
        add_variant(problem, function(met) return met == problem end)
        if i > 1 then add_variant(problem, function(met) return is_tried[met] end) end
    end
    return profiles, variants
end

--- Returns the path of the first difference between a value and its variant, or nil. Placeholders match anything.
---@param path string
---@param value any
---@param variant any
---@return string?
function M.difference(path, value, variant)
    if types.is_unset(value) or value == variant then return nil end
    if type(value) ~= "table" or type(variant) ~= "table" then return path end
    for _, side in ipairs { value, variant } do
        for _, key in ipairs(types.sorted_keys(side)) do
            local found = M.difference(types.path_to(path, key), value[key], variant[key])
            if found then return found end
        end
    end
end

return M
