--- A plugin for lua-language-server, which `usher plugin new` copies into the folder .usher. Usher never runs it.
---
--- Annotations cannot say that a global exists in only some functions of a file. So this finds the functions that run
--- inside transactions, and renames the globals of the other VM in them, which the server then reports as undefined.
-- luacheck: globals OnTransformAst
local guide = require "parser.guide"

local OUTSIDE_ONLY = { usher = true, http = true, mail = true, now = true, time = true, date = true, sleep = true,
    log = true }
local OF_SCRIPTS = { usher = true, arg = true, on = true, every = true, on_job = true, check = true }
local INSIDE_SECTIONS = { hooks = true, rules = true, price = true, exports = true, listens = true, migrations = true,
    questions = true, shop = true, grants = true, checks = true, metrics = true, wrappers = true, counter = true }

--- Returns the name of the global that a call calls, and the fields of the table that it passes.
local function constructor_of(call)
    local spec, fields = call.args and call.args[1], {}
    if call.node.type ~= "getglobal" or not spec or spec.type ~= "table" then return nil, fields end
    for _, field in ipairs(spec) do
        if field.type == "tablefield" then fields[field.field[1]] = field.value end
    end
    return call.node[1], fields
end

--- Handles a part of the syntax tree that runs inside transactions, and the local functions that it uses.
local function mark_inside(part, visited)
    if visited[part] then return end
    visited[part] = true
    guide.eachSource(part, function(node)
        local variable = node.type == "getlocal" and node.node
        if variable and variable.value and variable.value.type == "function" then
            mark_inside(variable.value, visited)
        elseif node.type == "getglobal" and OUTSIDE_ONLY[node[1]] then
            node[1] = node[1] .. " (not available inside a transaction)"
        end
    end)
end

--- Only a script uses these outside a function. Its commands are node commands.
local function is_script(ast)
    return guide.eachSourceType(ast, "getglobal", function(node)
        return OF_SCRIPTS[node[1]] and guide.getParentFunction(node) == ast or nil
    end)
end

--- Returns the kind of a command. One that declares none is a node command if its function takes `ctx`.
local function kind_of(fields)
    if fields.kind then return fields.kind[1] end
    local run = fields.run and fields.run.type == "getlocal" and fields.run.node.value or fields.run
    return run and run.args and run.args[1] and run.args[1][1] == "ctx" and "node" or "transaction"
end

function OnTransformAst(uri, ast)
    if uri:find "/%.usher/" or uri:find "_spec%.lua$" or is_script(ast) then return end
    local inside = {}
    guide.eachSource(ast, function(node)
        if node.type == "function" and node.args and node.args[1] and node.args[1][1] == "tx" then
            inside[#inside + 1] = node
        elseif node.type == "call" then
            local name, fields = constructor_of(node)
            local kind = name == "command" and kind_of(fields)
            if kind == "node" or kind == "transaction" then node.node[1] = kind .. "_command" end
            for key, value in pairs(fields) do
                local is_section = name == "plugin" and INSIDE_SECTIONS[key]
                if is_section or name == "rule" or kind == "transaction" then inside[#inside + 1] = value end
            end
        end
    end)
    local visited = {}
    for _, part in ipairs(inside) do mark_inside(part, visited) end
end
