--- Finds the mistakes in a configuration file that leave it valid, because they only drop a key.
local expressions = require "checker.expressions"
local globals = require "node.scripts.globals"
local set_of = require("base.collections").set_of

---@param source string
---@return { line: integer, text: string }[] warnings
return function(source)
    local found, defined = expressions.of(source), set_of("env file " .. globals.STANDARD)
    local warnings = expressions.repeated_keys(found)
    for _, e in ipairs(found) do
        if e.kind == "assign" and e.of.kind == "global" then defined[e.of.name] = true end
    end
    for _, e in ipairs(found) do
        if e.kind == "global" and not defined[e.name] then
            local near = require("base.did_you_mean").nearest(e.name, found.names)
            local advice = near and near ~= e.name and ("did you mean '%s'?"):format(near)
                or "put text in quotes, or declare the variable further up"
            table.insert(warnings, { line = e.line,
                text = ("'%s' is undefined, and so nil; %s"):format(e.name, advice) })
        end
    end
    return warnings
end
