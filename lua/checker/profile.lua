--- Finds the mistakes in a configuration file that Lua accepts, and that silently drop a key.
local expressions = require "checker.expressions"

--- A larger file is not written by hand, and its analysis could exceed the memory limit for loading a profile.
local SOURCE_BYTES_MAX = 128 << 10

---@param source string
---@param globals string[] The names that the file can use without defining them.
---@return { line: integer, text: string }[]
return function(source, globals)
    if #source > SOURCE_BYTES_MAX then return {} end
    local found, defined = expressions.of(source), {}
    local mistakes = expressions.repeated_keys(found)
    for _, name in ipairs(globals) do defined[name] = true end
    for _, e in ipairs(found) do
        if e.kind == "assign" and e.of.kind == "global" then defined[e.of.name] = true end
    end
    for _, e in ipairs(found) do
        if e.kind == "global" and not defined[e.name] then
            local near = require("base.did_you_mean").nearest(e.name, found.names)
            local advice = near and near ~= e.name and ("did you mean '%s'?"):format(near)
                or "put text in quotes, or declare the variable further up"
            table.insert(mistakes, { line = e.line,
                text = ("'%s' is undefined, and so nil; %s"):format(e.name, advice) })
        end
    end
    return mistakes
end
