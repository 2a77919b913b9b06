--- Runs the commands and Lua statements of a scratch copy with the code that a node uses for them, so that a line means
--- the same in both places. That code gets a host whose commands go to the copy, and which has no other way out.
local console_line = require "node.prompt.console_line"
local copies = require "console.scratch.copy"
local core = require "usher.house"
local did_you_mean = require "base.did_you_mean"
local native = require "console.native"
local program = require "console.program"
local source = require("base.host").source
local tokens_of = require "console.scratch.tokens"

local json = core.json

local M = {}

local INCOMPLETE = 2 -- The status with which a node reports an incomplete statement.
local INTERRUPT_INSTRUCTIONS = 10000
local STANDARD = "assert error getmetatable ipairs math next pairs pcall rawequal rawget rawlen rawset select \z
    setmetatable string table tonumber type utf8 _VERSION"
local FROM_RUNTIME = "usher print show sleep now time date log require"
local OUTSIDE = "append check every exit http mail on on_job"

---@class ScratchStatements
---@field copy ScratchCopy
---@field variables table
---@field globals table
---@field runtime table node/scripts/runtime.lua
---@field adapt function That of the runtime's node/scripts/order_fields.lua.
---@field hooks ConnectionHooks
local Statements = {}
Statements.__index = Statements

---@param self ScratchStatements
local function host_of(self)
    local host, copy = {}, self.copy
    function host.ask(...)
        local ok, result, message, hint = copy:run { ... }
        if ok then return result, (json.decode(result)) end
        return nil, message, result, hint ~= "" and hint or nil
    end
    function host.call(...)
        local text, response, code, hint = host.ask(...)
        if text then return response end
        return nil, response, code, hint
    end
    function host.define(name) return copy:definition(name) end
    function host.emit(kind, text, columns) self.hooks.on_frame(kind, text, columns or "") end
    function host.extended() return true end
    function host.log(_, text) host.emit("out", text .. "\n") end
    function host.now() return copy.now end
    function host.sleep(ms) copy:pass(ms .. "ms") end
    return host
end

--- As in a sandbox, a table has no address. The runtime relies on that to recognize a table without `__tostring`.
local function to_text(value)
    return type(value) == "table" and tostring(value):match "^(table): 0x" or tostring(value)
end

---@param copy ScratchCopy
---@return ScratchStatements
function M.new(copy)
    local globals, loaded = { json = json, tostring = to_text }, { ["base.codecs"] = core.codecs,
        ["base.tzdata"] = core.tzdata }
    for name in STANDARD:gmatch "%S+" do globals[name] = _G[name] end
    local self = setmetatable({ copy = copy, globals = globals, variables = setmetatable({}, { __index = globals }) },
        Statements)
    local environment = setmetatable({}, { __index = globals })
    local function run_module(module, ...)
        local file = module:gsub("%.", "/")
        return assert(load(assert(source(file)), "@" .. file .. ".lua", "t", environment))(...)
    end
    function environment.require(module)
        if loaded[module] == nil then loaded[module] = run_module(module) or true end
        return loaded[module]
    end
    self.runtime = run_module("node.scripts.runtime", host_of(self))
    self.adapt = environment.require "node.scripts.order_fields".adapt
    for name in FROM_RUNTIME:gmatch "%S+" do globals[name] = self.runtime[name] end
    for name in OUTSIDE:gmatch "%S+" do globals[name] = function() copies.refuse(("`%s`"):format(name)) end end
    return self
end

--- Adds the fields that a response has only through its metatable to its decoded JSON.
local function with_aliases(plain, value)
    if type(plain) ~= "table" or type(value) ~= "table" then return plain end
    for key, member in pairs(plain) do with_aliases(member, rawget(value, key)) end
    for _, key in ipairs(getmetatable(value) and not json.is_list(value) and { "id", "label" } or {}) do
        plain[key] = select(2, xpcall(function() return value[key] end, function() end))
    end
    return plain
end

--- Runs a statement that uses `tx`. Variables pass into the policy VM and back as JSON.
---@param self ScratchStatements
local function transact(self, code)
    local given = {}
    for name in pairs(tokens_of.variables(code)) do
        local value = rawget(self.variables, name)
        local is_data, text = pcall(json.encode, value)
        if not is_data then
            program.fail("BADARG", ("`%s` is not plain data, so a transaction cannot use it"):format(name),
                "define a function with `local function`, which adds it to the policy")
        end
        if value ~= nil then given[name] = with_aliases(json.decode(text), value) end
    end
    local response, values = self.copy:transact(code, json.encode(given)), {}
    for _, line in ipairs(response.printed) do self.globals.print(line) end
    for name, value in pairs(response.assigned) do self.variables[name] = self.adapt(value) end
    for i, one in ipairs(response.values) do values[i] = self.adapt(one.value) end
    return table.unpack(values, 1, #response.values)
end

local function stop_if_interrupted()
    -- Stopping inside the copy's own code could leave a step half recorded.
    local is_users = debug.getinfo(2, "S").source == "=console"
    if is_users and native.was_interrupted() then program.fail("CANCELED", "interrupted") end
end

--- Stands in for src/sandbox/chunks.h.
---@param self ScratchStatements
local function chunks_of(self)
    local chunks = { lock = function(t) return t end }
    function chunks.compile(code, name, globals) return assert(load(code, "@" .. name, "t", globals)) end
    function chunks.globals()
        local copy = {}
        for name, value in pairs(self.globals) do copy[name] = value end
        return copy
    end
    return chunks
end

--- Runs a line until it ends or the user presses Ctrl-C. It raises a Problem, which has only a `status` if the line is
--- incomplete.
---@param text string
---@param hooks ConnectionHooks
---@param names table<string, any> The commands to suggest after a typo.
function Statements:run(text, hooks, names)
    if text:find "^%s*=?%s*tx%s*$" then
        program.fail("BADARG", "`tx` exists only during a statement",
            'call a method, such as tx:get "key"; see `help tx`')
    end
    local line = { text = text, request = "", again = false, variables = self.variables, globals = self.globals,
        runtime = self.runtime, chunks = chunks_of(self) }
    function line.compile(code, variables)
        local chunk, problem = load(code, "=console", "t", variables)
        if chunk and tokens_of.variables(code).tx then return function() return transact(self, code) end end
        return chunk, problem
    end
    function line.find_command(name) return self.copy:definition(name) ~= nil, true end
    function line.nearest_command(name) return did_you_mean.nearest(name, names) end
    local incomplete = { status = INCOMPLETE }
    function line.end_incomplete() error(incomplete) end
    self.hooks = hooks
    local thread = coroutine.create(console_line)
    debug.sethook(thread, stop_if_interrupted, "", INTERRUPT_INSTRUCTIONS)
    local ok, problem = coroutine.resume(thread, line)
    if ok then return end
    if problem == incomplete then error(incomplete) end
    if type(problem) == "table" and type(problem.code) == "string" and type(problem.message) == "string" then
        program.fail(problem.code, problem.message, problem.hint and tostring(problem.hint))
    end
    program.fail("BADARG", self.runtime.error_text(problem))
end

return M
