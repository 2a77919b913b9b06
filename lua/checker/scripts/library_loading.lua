--- Finds the calls of `require` at which a script's library may fail to load. A node gets only the modules that are
--- named in literal strings. Nothing else in a library is checked.
local collections = require "base.collections"
local expressions = require "checker.expressions"
local is_module = require "checker.scripts.is_module"

local function problem_of(script, e)
    local is_at_load = e.kind == "call" and not e.scope.scope
    if not (is_at_load and e.of.kind == "global" and e.of.name == "require") then return nil end
    local name = expressions.required(e)
    if not name then
        return "a module with a computed name is not sent with the script; also require it by a literal name"
    end
    return not is_module(script.modules, name) and ("there is no module '%s'"):format(name) or nil
end

--- Adds warnings, because the call may be in a branch that is not taken.
---@param script CheckedScript
---@param findings ScriptFinding[]
return function(script, findings)
    for _, path in ipairs(collections.sorted_keys(script.libraries or {})) do
        for _, e in ipairs(expressions.of(script.modules[path])) do
            local problem = problem_of(script, e)
            if problem then
                local text = ("%s:%d: the library may not load: %s"):format(path, e.line, problem)
                table.insert(findings, { text = text:gsub("%c", "?"), is_error = false })
            end
        end
    end
end
