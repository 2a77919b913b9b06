--- Tells whether a name in a script's `require` is one of its files, or may be built in.
local declarations = require "checker.scripts.declarations"
local expressions = require "checker.expressions"
local globals = require "node.scripts.globals"
local host = require "base.host"

---@param modules table<string, string>
---@param name string
---@return any
return function(modules, name)
    return expressions.file_of(modules, name) or declarations.module(name) or name:find "^cjson"
        or declarations.globals[name] or globals.OMITTED[name] or host.source((name:gsub("%.", "/")))
end
