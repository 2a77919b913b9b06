--- Gives a script or a console session its table of globals, and explains the globals that do not exist.
local nil_keys = require "node.scripts.nil_keys"

local M = {}

--- The globals of standard Lua that the sandbox has.
M.STANDARD = "assert error getmetatable ipairs math next pairs pcall rawequal rawget rawlen rawset select \z
    setmetatable string table tonumber tostring type utf8 _VERSION"

--- What other Lua programs have and the sandbox omits, and what to do instead.
---@type table<string, string>
M.OMITTED = {
    os = "use now(), date(), time() and exit(), and pass settings as arguments",
    io = "a client script has stdin, stdout, stderr and open in the module usher.script, and a node script has append",
    unpack = "use table.unpack", xpcall = "use pcall", warn = "use log.warn",
    dofile = "use require", loadfile = "use require", _G = "use a table of your own",
    ["math.randomseed"] = "math.random needs no seed",
}
for name in ("bit bit32 collectgarbage coroutine debug getfenv jit load loadstring module newproxy ngx package \z
    setfenv"):gmatch "%S+" do
    M.OMITTED[name] = "do without it"
end

--- Returns the error about an undefined global.
---@param name string
---@param known table<string, any> The names that may have been meant.
---@return string
function M.explain(name, known)
    if M.OMITTED[name] then return ("there is no global '%s' in the sandbox; %s"):format(name, M.OMITTED[name]) end
    local near = require("base.did_you_mean").nearest(name, known)
    return ("there is no global '%s'; %s"):format(name, name == "tx" and "a script calls commands, as in usher.get(key)"
        or near and ("did you mean '%s'?"):format(near) or "check the spelling, or declare it with `local` further up")
end

--- Adds the reason to Lua's own error about a nil value, if the sandbox omits a value of that name.
---@param text string
---@return string
function M.with_reason(text)
    local kind, name = text:match "a nil value %((%a+) '([%w_]+)'%)$"
    local member = kind == "field" and M.OMITTED["math." .. name]
    if member then return ("%s: the sandbox omits it; %s"):format(text, member) end
    return M.OMITTED[name] and kind ~= "field" and kind ~= "method" and text .. ": " .. M.explain(name, {}) or text
end

--- Returns a new table of globals. It is an error to read one that has never been assigned.
---@param shared table The VM's globals, which the script can hide but not change.
---@return table
function M.new(shared)
    local assigned = {}
    local function read(cache, name)
        local value = shared[name]
        if value ~= nil then
            if not name:find "^_" then cache[name] = value end -- The console's `_1` changes.
            return value
        end
        if assigned[name] or type(name) ~= "string" then return nil end
        local known = {}
        for _, names in ipairs { shared, assigned } do
            for key in pairs(names) do known[key] = true end
        end
        error(M.explain(name, known), 2)
    end
    local function write(globals, name, value)
        rawset(globals, name, value)
        assigned[name] = true
    end
    local provided = setmetatable({ [nil_keys.GLOBAL] = nil_keys.note }, { __index = read })
    return setmetatable({}, { __index = provided, __newindex = write, __metatable = false })
end

return M
