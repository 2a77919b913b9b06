--- Follows a script's own tables and functions through its variables, fields and modules.
local expressions = require "checker.expressions"

---@class ScriptFlow
---@field globals table<string, Expression[]> The assignments to each global.
---@field members table<Expression, table<string, Expression[]>> The values of each field of a table.
---@field updates table<Expression, Expression[]> The assignments to a table's named fields after its constructor.
---@field order table<Expression, integer> Numbers the expressions of each function in the order of its code.
---@field stored table<Expression, Expression[]> The values that a table gets under computed keys.
---@field keys table<Expression, Expression[]> Those keys.
---@field returned table<Expression, Expression[]> The first results of each function.
---@field calls table<Expression, Expression[]> The calls of each function.
---@field passed table<Expression, { call: Expression, position: integer }[]> Where a value is an argument.
---@field assigned table<string, true> The names of the fields that are set in tables of unknown origin.
---@field changed table<string, true> The globals, such as `arg`, that get values under computed keys.
---@field read table<string, true> The names of the fields and globals that are read.
---@field has_operators? boolean Whether it defines a metamethod for arithmetic.
---@field exports table<string, Expression[]> What each file returns.
local Flow = {}
Flow.__index = Flow

local DEPTH_MAX = 20 -- Globals and fields can refer to each other.

local OPERATORS = require("base.collections").set_of "__add __sub __mul __div __idiv __mod __pow __unm"

local function add(lists, key, value)
    lists[key] = lists[key] or {}
    table.insert(lists[key], value)
end

local function only(list) return list and #list == 1 and list[1] or nil end

--- Returns the expression that has produced a value, as far as only one can have.
---@param e Expression
---@param depth? integer
---@return Expression
function Flow:origin(e, depth)
    e, depth = expressions.resolve(e), (depth or 0) + 1
    if depth > DEPTH_MAX then return e end
    local earlier
    if e.kind == "global" then
        earlier = only(self.globals[e.name]) and self.globals[e.name][1].value
    elseif e.kind == "field" and e.name and not self.assigned[e.name] then
        local owner = self:origin(e.of, depth)
        earlier = self.members[owner] and not self.stored[owner] and only(self.members[owner][e.name])
    elseif expressions.required(e) then
        earlier = only(self.exports[expressions.file_of(self.exports, expressions.required(e))])
    end
    return earlier and self:origin(earlier, depth) or e
end

--- Returns the value of an expression, or nil unless it is constant.
---@param e? Expression
---@return any
function Flow:constant(e)
    local origin = e and self:origin(e)
    if origin and origin.kind == "constant" then return origin.value end
    return nil
end

--- Returns the first value that the script gives a field of one of its tables.
---@param e? Expression
---@param name string
---@return Expression?
function Flow:member(e, name)
    local members = e and self.members[self:origin(e)]
    return members and members[name] and members[name][1]
end

--- `members` has all that a table ever gets. Returns whether the table `source` may lack some of that where `value`
--- passes it to a function, because the script also uses it elsewhere, or changes it afterwards or repeatedly.
---@param source Expression
---@param value Expression
---@return boolean
function Flow:may_differ(source, value)
    if source == value then return false end
    local use = only(self.passed[source])
    if not use or self:origin(value) ~= source or self.stored[source] then return true end
    for name, values in pairs(self.members[source] or {}) do
        if values[2] or self.assigned[name] then return true end
    end
    for _, update in ipairs(self.updates[source] or {}) do
        if update.scope ~= use.call.scope or self.order[update] > self.order[use.call] then return true end
    end
    return false
end

--- Returns the values that one of the script's tables has without a name.
---@param e? Expression
---@return Expression[]
function Flow:items(e)
    local origin = e and self:origin(e)
    if not origin or origin.kind ~= "table" then return {} end
    local items, stored = table.move(origin.operands, 1, #origin.operands, 1, {}), self.stored[origin] or {}
    return table.move(stored, 1, #stored, #items + 1, items)
end

--- Returns the values that an expression can have as a default, as an argument, or as an item in a loop.
---@param expression Expression
---@return Expression[]
function Flow:candidates(expression)
    local e, values = self:origin(expression), {}
    if e.kind == "element" and e.of.kind == "call" and e.of.of.name == "ipairs" then
        return self:items(e.of.operands[1])
    end
    for _, call in ipairs(e.kind == "variable" and not e.is_reassigned and e.position and self.calls[e.scope] or {}) do
        values[#values + 1] = call.operands[e.position]
    end
    return e.kind == "either" and e.operands or values
end

local function note_assignment(self, e)
    local target = e.of
    if target.kind == "global" then return add(self.globals, target.name, e) end
    if target.kind ~= "field" then return end
    local owner = self:origin(target.of)
    self.has_operators = self.has_operators or OPERATORS[target.name]
    if not target.name then
        add(self.stored, owner, e.value)
        add(self.keys, owner, target.key)
        if owner.kind == "global" then self.changed[owner.name] = true end
    elseif owner.kind == "table" then
        self.members[owner] = self.members[owner] or {}
        add(self.members[owner], target.name, e.value)
        if target.of ~= owner then add(self.updates, owner, e) end
    else
        self.assigned[target.name] = true
    end
end

local function note_call(self, e)
    local callee = self:origin(e.of)
    add(self.calls, callee, e)
    for i, operand in ipairs(e.operands) do add(self.passed, self:origin(operand), { call = e, position = i }) end
    if expressions.text(callee) == "table.insert" and e.operands[2] then
        add(self.stored, self:origin(e.operands[1]), e.operands[#e.operands])
        add(self.keys, self:origin(e.operands[1]), { kind = "number" })
    end
end

---@param files { path: string, expressions: FileExpressions }[] The main file comes first.
---@return ScriptFlow
return function(files)
    local self = setmetatable({ globals = {}, members = {}, stored = {}, returned = {}, calls = {}, passed = {},
        assigned = {}, changed = {}, keys = {}, read = {}, exports = {}, updates = {}, order = {} }, Flow)
    local calls = {}
    for i = #files, 1, -1 do
        for position, e in ipairs(files[i].expressions) do
            self.order[e] = position
            if e.kind == "assign" then
                note_assignment(self, e)
            elseif e.kind == "call" then
                calls[#calls + 1] = e
            elseif e.kind == "return" and e.operands[1] then
                add(self.returned, e.scope, e.operands[1])
                if not e.scope.scope then add(self.exports, files[i].path, e.operands[1]) end
            elseif e.name then
                self.read[e.name] = true
            end
        end
    end
    for _, call in ipairs(calls) do note_call(self, call) end
    return self
end
