--- Gives client scripts, node scripts and the console their `require`. Unlike a policy's modules, those of a script
--- share its globals, and may run commands while they load.
local module_loader = require "engine.module_loader"
local nil_keys = require "node.scripts.nil_keys"
local stand_ins = require "engine.stand_ins"

local M = {}

--- The text of this VM's script or plugin, by which a job's run notices that it was changed.
---@type string?
M.source = nil

local REMEDIES = { os = "use now(), date() and exit()", io = "use print, append or the module usher.script" }
local TESTS = { "%f[%w_]NAME%s+and%s", "%f[%w_]NAME%s+or%s", "%f[%w_]NAME%s+then%s", "%f[%w_]NAME%s*[~=]=%s*nil",
    "type%s*%(%s*NAME%s*%)" }

local function remedy(library) return REMEDIES[library] or "do without it" end

--- Tells whether a file tests for a global, as in `os and os.time() or now()`. It then has its own way to do without
--- the global, and a placeholder would keep it from taking that way.
local function tests_for(text, name)
    for line in text:gmatch "[^\n]+" do
        local code = line:find(name, 1, true) and line:gsub("%-%-.*", ""):gsub("([\"']).-%1", "") .. " "
        for _, test in ipairs(code and TESTS or {}) do
            if code:find((test:gsub("NAME", name))) then return true end
        end
    end
    return false
end

---@class ScriptModules
---@field files table<string, string> The text of each module, by its path.
---@field script string The script's path.
---@field source? string The script's text.
---@field globals table The script's globals.
---@field chunks table The functions of src/sandbox/chunks.h.
---@field own? table<string, fun(): any> For each further built-in module, the function that loads it.

--- Returns a function that makes the globals of one module.
---@param options ScriptModules
local function environments(options, loaded, require_module)
    local globals, provided = options.globals, options.chunks.globals()
    local placeholders = stand_ins.new(options.chunks.lock, loaded, remedy)
    for name, value in pairs(placeholders) do provided[name] = value end
    provided._G, provided.require = provided, require_module
    setmetatable(provided, { __index = function(_, name) return rawget(globals, name) end, __newindex = globals })
    return function(text)
        local is_hidden = {}
        local function read(_, name)
            local value = rawget(globals, name)
            if value ~= nil and value ~= require_module then return value end
            if name == "require" then
                return function(module)
                    local is_standard = stand_ins.LIBRARIES[module] and not options.files[module .. ".lua"]
                    if is_standard then return placeholders[module] end
                    return require_module(module)
                end
            elseif stand_ins.LIBRARIES[name] or stand_ins.FUNCTIONS[name] then
                if is_hidden[name] == nil then is_hidden[name] = tests_for(text, name) end
                if is_hidden[name] then return nil end
            end
            value = rawget(provided, name)
            if value ~= nil or stand_ins.ABSENT[name] then return value end
            return globals[name]
        end
        return setmetatable({}, { __index = read, __newindex = globals })
    end
end

local require_library -- The runtime's `require`, which loads only built-in libraries.

local function missing(path)
    return ("a script can require only Usher's libraries, and the files beside it or in the libraries of "
        .. "usher.libraries.lua; add %s there, and write its name as a literal string"):format(path)
end

--- Sets the global `require` of a script.
---@param options ScriptModules
---@return function? chunk What to run instead of the compiled `source` (nil_keys.lua).
function M.install(options)
    local loaded, environment_of = {}, nil
    local try_require ---@type function
    require_library = require_library or options.globals.require
    local function require_module(name)
        local ok, result = try_require(name)
        if not ok then error(result, 2) end
        return result
    end
    local function built_in(name, has_file)
        if options.own and options.own[name] then return true, options.own[name]() end
        if name == "usher.script" and not has_file then return true, require "usher.script" end
        if name == "cjson" or name == "cjson.safe" or name:find "^usher%." and not has_file then
            return pcall(require_library, name)
        end
    end
    local function environment(text)
        environment_of = environment_of or environments(options, loaded, require_module)
        return environment_of(text)
    end
    local function noting_nils(text, name, globals)
        local code = nil_keys.rewritten(text)
        return code and options.chunks.compile(code, name, globals)
    end
    local function compile(text, name, globals)
        local chunk = options.chunks.compile(text, name, globals)
        return options.globals[nil_keys.GLOBAL] and noting_nils(text, name, globals) or chunk
    end
    try_require = module_loader.new { files = options.files, prefix = options.script:match "^.*/" or "",
        loaded = loaded, compile = compile, environment = environment, built_in = built_in,
        missing = missing }
    options.globals.require, M.source = require_module, options.source
    return options.source and noting_nils(options.source, options.script, options.globals)
end

local console_files

--- Adds the modules that a console has sent (console/prompt/modules.lua). If one has changed, all load again.
---@param line ConsoleLine
function M.add_to_console(line)
    local needs_loader = not console_files
    console_files = console_files or {}
    for name, encoded in line.text:gmatch " ([^:]+):(%S*)" do
        local text = require("base.codecs").crypto.unbase64(encoded)
        needs_loader = needs_loader or (console_files[name] or text) ~= text
        console_files[name] = text
    end
    if not needs_loader then return end
    M.install { files = console_files, script = "", globals = line.variables, chunks = line.chunks }
end

return M
