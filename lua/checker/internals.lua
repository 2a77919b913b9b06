--- Finds where a user's file requires Usher's internal modules (docs/program/lua.md#what-you-can-rely-on).
local expressions = require "checker.expressions"

local INTERNAL = { base = true, console = true, engine = true, features = true, node = true }

local function pcall_of_require(call)
    local callee, name = call.operands[1], call.operands[2]
    return call.of.name == "pcall" and name and callee.kind == "global" and callee.name == "require"
        and name.kind == "constant" and tostring(name.value)
end

local function is_internal(module, files)
    local path = module:gsub("%.", "/")
    return INTERNAL[module:match "^(%a+)%." or ""] and not files[path .. ".lua"] and not files[path .. "/init.lua"]
end

--- Returns the line of the first such `require`, and one warning about all of them, or nothing if there are none.
---@param kind "policy"|"plugin"|"script"
---@param found Expression[] Those of the file.
---@param files table<string, string> The files of its bundle.
---@return integer? line, string? warning
return function(kind, found, files)
    local modules, seen, line = {}, {}, nil
    for _, e in ipairs(found) do
        local module = e.kind == "call" and (expressions.required(e) or pcall_of_require(e))
        if module and not seen[module] and is_internal(module, files) then
            seen[module], modules[#modules + 1], line = true, module, math.min(line or e.line, e.line)
        end
    end
    if not line then return nil end
    return line, ("%s %s internal to Usher%s"):format(table.concat(modules, ", "), modules[2] and "are" or "is",
        kind == "script" and ", so a script cannot require that: use the commands and the modules usher.*"
            or " and may change: use the modules usher.* and tx, and wrap a command instead of copying it")
end
