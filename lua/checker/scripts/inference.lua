--- Tells the types of a script's expressions. Where the script could produce several kinds of values, it tells none.
local declarations = require "checker.scripts.declarations"
local expressions = require "checker.expressions"
local notation = require "checker.scripts.notation"

local always, union = notation.always, notation.union

---@class ScriptTypes
---@field flow ScriptFlow
---@field commands KnownCommands
---@field known table<Expression, ValueType|false>
---@field depth integer
local Types = {}
Types.__index = Types

local DEPTH_MAX = 150

--- A call of a command, in any of its forms.
---@class CommandCall
---@field form "named"|"call"|"each"|"batch"
---@field name string
---@field definition? table
---@field operands Expression[] The command's arguments.
---@field is_open? boolean Whether more arguments may follow.
---@field is_protected? boolean Whether `pcall` makes the call.

--- Returns the name of the function of Lua or Usher that a call calls, such as "table.sort".
---@param e Expression
---@return string?
function Types:callee(e)
    local f = e.kind == "call" and self:of(e.of)
    return f and f.kind == "function" and f.name or nil
end

---@param e Expression
---@return CommandCall?
function Types:command_call(e)
    if e.kind ~= "call" then return nil end
    local is_protected = self:callee(e) == "pcall" and e.operands[1] ~= nil
    local callee, first = self.flow:origin(is_protected and e.operands[1] or e.of), is_protected and 2 or 1
    local owner = callee.kind == "field" and callee.name and not callee.is_method and self:of(callee.of)
    if not owner or owner.kind ~= "commands" then return nil end
    local form, name = "named", callee.name:gsub("_", "-")
    if name == "call" or name == "each" and not self.commands.find "each" then
        form, name, first = name, self.flow:constant(e.operands[first]), first + 1
    end
    if type(name) ~= "string" then return nil end
    return { form = form, name = name, definition = self.commands.find(name), is_open = e.is_open,
        is_protected = is_protected, operands = table.move(e.operands, first, #e.operands, 1, {}) }
end

--- Only Usher's own commands are tested against the responses that they declare.
---@param call CommandCall
---@return ValueType?
function Types:response(call)
    local definition = call.definition or {}
    local response = definition.since and definition.response and declarations.response(definition.response)
    if response and call.form == "each" and response.fields and response.fields[response.rows] then
        return response.fields[response.rows]()
    end
    local is_wrapped = response and response.kind ~= "object" and self.flow:member(call.operands[1], "dry_run")
    return not is_wrapped and response or nil
end

local EXAMINERS = { type = true, is_list = true, setmetatable = true }

--- A script that asks for the type of a value expects more than one.
local function is_examined(self, e)
    for _, use in ipairs(self.flow.passed[e] or {}) do
        if use.position == 1 and EXAMINERS[use.call.of.name] then return true end
    end
end

local function union_of(self, list, all)
    for _, e in ipairs(list) do all = all and union(all, self:of(e)) end
    return all
end

local function element_of(self, container)
    if not container or not container.source then return container and container.element end
    local all = union_of(self, self.flow:items(container.source), notation.NIL)
    for _, values in pairs(self.flow.members[container.source] or {}) do all = union_of(self, values, all) end
    return all ~= notation.NIL and all or nil
end

local ARGUMENT_TYPES = { string = notation.STRING, int = notation.NUMBER, bool = notation.BOOLEAN }

--- Returns the type of the values that a declaration's `args` and `options` give.
local function declared_arguments(self, declaration)
    local flow, fields = self.flow, {}
    if not declaration or flow:origin(declaration).kind ~= "table" then return nil end
    for _, group in ipairs { "args", "options" } do
        local list = flow:member(declaration, group)
        if list and flow:origin(list).kind ~= "table" then return nil end
        for name in pairs(list and flow.members[flow:origin(list)] or {}) do fields[name:gsub("-", "_")] = always() end
        for _, argument in ipairs(flow:items(list)) do
            local items, default = flow:items(argument), flow:member(argument, "default")
            local name, value = flow:constant(items[1]), ARGUMENT_TYPES[flow:constant(items[2])]
            if type(name) ~= "string" then return nil end
            if flow:member(argument, "many") then value = nil end
            fields[name:gsub("-", "_")] = always(union_of(self, { default }, value))
        end
    end
    return { kind = "object", fields = fields }
end

--- Returns the type of the items of a list or an iterator.
local function item_of(self, e)
    local items = e and self:of(e)
    if items and items.results then return items.results[1] and items.results[1]() end
    return element_of(self, items)
end

local function iterator_over(item) return { kind = "function", is_iterator = true, results = { always(item) } } end

--- The first results that depend on the arguments.
local RESULTS = {
    assert = function(self, call) return call.operands[1] and self:of(call.operands[1]) end,
    require = function(_, call) return declarations.module(expressions.required(call) or "") end,
    ["script.arguments"] = function(self, call) return declared_arguments(self, call.operands[1]) end,
    ["script.units"] = function(self, call) return iterator_over(item_of(self, call.operands[2])) end,
    ["script.rows"] = function(self, call)
        local fields = {}
        for _, list in pairs { call.operands[2], self.flow:member(call.operands[3], "optional") } do
            for _, name in ipairs(self.flow:items(list)) do
                fields[tostring(self.flow:constant(name))] = always(notation.STRING)
            end
        end
        return { kind = "list", element = { kind = "object", fields = fields, is_open = true } }
    end,
}

--- A function that returns its parameter, as `assert` does, has another result in each call.
local function own_result(self, call, returned)
    local values = {}
    for i, value in ipairs(returned) do
        local e = self.flow:origin(value)
        local is_parameter = e.kind == "variable" and not e.is_reassigned and e.scope == self.flow:origin(call.of)
        values[i] = is_parameter and not is_examined(self, e) and call.operands[e.position] or value
    end
    return union_of(self, values, notation.NIL)
end

local function result_of(self, e, position)
    local call = self:command_call(e)
    if call and not call.is_protected then
        if call.form ~= "each" then
            return position == 1 and self:response(call) or ({ nil, declarations.MESSAGE, declarations.CODE })[position]
        end
        return position == 1 and iterator_over(element_of(self, self:response(call)))
    end
    local special, returned = RESULTS[self:callee(e)], self.flow.returned[self.flow:origin(e.of)]
    if special and position == 1 then return special(self, e) end
    if returned then return position == 1 and own_result(self, e, returned) end
    local f = self:of(e.of)
    return f and f.results and f.results[position] and f.results[position]()
end

local function parameter_of(f, position)
    return f and f.parameters and f.parameters[position] and f.parameters[position].type()
end

--- Returns the type of a parameter of a function that the script passes to another.
local function callback_parameter(self, use, position)
    local name, first = self:callee(use.call), use.call.operands[1]
    if name == "on" then return position == 1 and declarations.hooks()[self.flow:constant(first)] or nil end
    if name == "script.units" then return use.position == 3 and item_of(self, use.call.operands[2]) or nil end
    if name == "table.sort" then return element_of(self, self:of(first)) end
    return parameter_of(parameter_of(self:of(use.call.of), use.position), position)
end

local function parameter_type(self, variable)
    local f, position = variable.scope, variable.position
    local all = notation.NIL ---@type ValueType?
    local definition = f.stored_as and f.stored_as.name == "run" and f.stored_as.of
    local use = self.flow.passed[definition] and self.flow.passed[definition][1]
    if use and self:callee(use.call) == "command" then
        return position == 1 and declarations.class "Context" or position == 2 and declared_arguments(self, definition)
    end
    for _, call in ipairs(self.flow.calls[f] or {}) do
        if call.is_open and position > #call.operands then return nil end
        all = union_of(self, { call.operands[position] }, all)
    end
    for _, one in ipairs(self.flow.passed[f] or {}) do all = union(all, callback_parameter(self, one, position)) end
    -- A function may be written for more kinds of plain values than this script gives it.
    return all and (all.fields or all.element or all.source or all.choices) and all
end

--- For each kind of expression, a function that returns its type or a false value.
local infer = {}

for _, kind in ipairs { "sum", "product", "quotient", "number", "length" } do
    infer[kind] = function(self, e) -- A table of the script may have metamethods.
        for _, operand in ipairs(kind ~= "length" and e.operands or {}) do
            if self.flow.has_operators and self:kind(operand) ~= "number" then return nil end
        end
        for _, operand in ipairs(kind ~= "length" and e.operands or {}) do
            if (self:of(operand) or {}).kind == "number" then return notation.NUMBER end
        end
        return (kind == "length" or not (e.operands or {})[2]) and notation.NUMBER
    end
end
infer.concat, infer["nil"], infer["function"] = always(notation.STRING), always(notation.NIL),
    always { kind = "function" }

function infer.negation() return notation.BOOLEAN end
function infer.constant(_, e) return notation[type(e.value):upper()] end
function infer.table(_, e) return { kind = "table", source = e } end
function infer.call(self, e) return result_of(self, e, 1) end
function infer.result(self, e) return result_of(self, e.of, e.position) end

function infer.either(self, e)
    local all = notation.NIL ---@type ValueType?
    for _, operand in ipairs(e.operands) do
        local is_empty = operand.kind == "table" and not operand.operands[1] and not self.flow.members[operand]
        local never_returns = self:callee(operand) == "error" or self:callee(operand) == "exit"
        if not (is_empty and all ~= notation.NIL or never_returns) then all = union(all, self:of(operand)) end
    end
    return all
end

function infer.variable(self, e)
    local first = e.position and parameter_type(self, e) or e.value and self:of(e.value)
    return union_of(self, e.later, first)
end

function infer.global(self, e)
    local declared, assignments = declarations.globals[e.name], self.flow.globals[e.name]
    if not assignments then return declared and not self.flow.changed[e.name] and declared() end
    local all = not declared and notation.NIL or nil
    for _, assignment in ipairs(assignments) do all = union_of(self, { assignment.value }, all) end
    return all
end

function infer.field(self, e)
    local owner = self:of(e.of)
    if not owner or self.flow.assigned[e.name] and owner.kind ~= "commands" then return nil end
    if self.flow.stored[self.flow:origin(e.of)] and (e.name or not owner.source) then return nil end
    if not e.name and owner.kind == "mixed" then return nil end
    if not e.name or owner.kind == "map" then return element_of(self, owner) end
    if owner.kind == "string" then owner = declarations.globals.string() --[[@as ValueType]] end
    local values = (self.flow.members[owner.source] or {})[e.name]
    if values then return union_of(self, values, notation.NIL) end
    return owner.fields and owner.fields[e.name] and owner.fields[e.name]()
end

function infer.key(self, e)
    local name, iterator = self:callee(e.of), self:of(e.of)
    local container = name == "pairs" and e.of.operands[1] and self:of(e.of.operands[1])
    if name == "ipairs" or container and self:kind_of_keys(container) == "number" then return notation.NUMBER end
    return iterator and iterator.results and iterator.results[1] and iterator.results[1]()
end

function infer.element(self, e)
    local name = self:callee(e.of)
    local container = (name == "ipairs" or name == "pairs") and e.of.operands[1] and self:of(e.of.operands[1])
    if not container or not container.source and self.flow.stored[self.flow:origin(e.of.operands[1])] then
        return nil
    end
    return (name == "ipairs" or container.kind ~= "mixed") and element_of(self, container)
end

---@param expression Expression
---@return ValueType?
function Types:of(expression)
    local e = self.flow:origin(expression)
    if self.known[e] == nil and self.depth < DEPTH_MAX then
        self.known[e], self.depth = false, self.depth + 1 -- A value may depend on itself.
        self.known[e] = infer[e.kind] and not is_examined(self, e) and infer[e.kind](self, e) or false
        self.depth = self.depth - 1
    end
    return self.known[e] or nil
end

--- Returns "number" for a list, and "string" for a table that the script fills only by name.
---@param container ValueType
---@return string?
function Types:kind_of_keys(container)
    local source = container.source
    if not source then return container.kind == "list" and "number" or nil end
    for _, use in ipairs(self.flow.passed[source] or {}) do
        if not self:callee(use.call) or use.call.of.name == "move" then return nil end -- It may add keys.
    end
    local first = union(source.operands[1] and notation.NUMBER or notation.NIL,
        self.flow.members[source] and notation.STRING or notation.NIL)
    return not source.stored_as and (union_of(self, self.flow.keys[source] or {}, first) or {}).kind or nil
end

--- Returns the kind of an expression's type, if that is known.
---@param e? Expression
---@return string?
function Types:kind(e) return (e and self:of(e) or {}).kind end

---@param flow ScriptFlow
---@param commands KnownCommands
---@return ScriptTypes
return function(flow, commands)
    return setmetatable({ flow = flow, commands = commands, known = {}, depth = 0 }, Types)
end
