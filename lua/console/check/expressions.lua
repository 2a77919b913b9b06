--- Lists what a Lua file reads, assigns, calls and compares, from its compiled code. The compiler has already resolved
--- names, folded constants and dropped comments. A value that depends on a branch is of the kind "other".
local bytecode = require "console.check.bytecode"
local set_of = require("base.collections").set_of

local M = {}

--- A value or an action. The kind determines which fields it has.
---@class Expression
---@field kind string A value is a constant, variable, global, field, call, element, function, table, sum, product,
--- length, concat or other. An action is assign, return, compare (`==`, `~=`) or order (`<` and its like).
---@field line integer
---@field scope Expression The function that contains it. The file's own function has none.
---@field value any Of a constant. For an assignment or a variable, the Expression that it gets.
---@field name string Of a variable or a global, or the key of a field if that is a constant string.
---@field of Expression The table of a field, the callee of a call, the iterator of an element, or what is assigned to.
---@field operands Expression[] The arguments of a call, the parameters of a function, or those of an operator.
---@field is_method boolean? Whether a field follows a colon.
---@field is_called boolean?
---@field is_statement boolean? Whether a call's results are dropped.
---@field is_reassigned boolean? Whether a variable gets another value after its first.
---@field is_read boolean? Whether anything uses a variable.
---@field variable Expression? The variable that is declared with the result of a call.
---@field position integer? Of a parameter.
---@field stored_as Expression? The field of a table that a function or a table is assigned to.

local OTHER, GLOBALS = { kind = "other" }, { kind = "variable", name = "_ENV" }

--- These leave the register A as it is.
local NO_RESULT = set_of [[MMBIN MMBINI MMBINK CLOSE TBC TEST RETURN0 FORLOOP FORPREP TFORCALL TFORLOOP
    SETLIST VARARGPREP EXTRAARG]]

---@param prototype Prototype
---@param scope Expression
---@param upvalues Expression[]
---@param found Expression[]
local function scan(prototype, scope, upvalues, found)
    local registers, written_at = {}, {}
    local locals, next_local = {}, 1 -- The variables in scope. The nth one is in the register n - 1.
    local jumps_from, closures = {}, {}
    local at, i = 0, prototype.code[1]

    local function new(kind, fields)
        fields.kind, fields.line, fields.scope = kind, fields.line or i.line, scope
        found[#found + 1] = fields
        return fields
    end
    local function literal(value) return { kind = "constant", value = value } end
    local function constant(index) return literal(prototype.constants[index + 1].value) end
    local function get(register)
        if locals[register + 1] then locals[register + 1].is_read = true end
        return locals[register + 1] or registers[register] or OTHER
    end
    local function operand_c() return i.k and constant(i.c) or get(i.c) end
    local function put(value, register)
        register = register or i.a
        if locals[register + 1] then locals[register + 1].is_reassigned = true end
        registers[register], written_at[register] = value, at
    end
    local function field(of, key)
        local name = key.kind == "constant" and type(key.value) == "string" and key.value or nil
        return { kind = of == GLOBALS and name and "global" or "field", of = of, name = name }
    end
    local function read(of, key)
        local value = field(of, key)
        put(new(value.kind, value))
        return value
    end
    local function assign(target, value)
        if value.kind == "function" or value.kind == "table" then value.stored_as = target end
        new("assign", { of = target, value = value })
    end
    local function compare(other) new("compare", { operands = { get(i.a), other } }) end
    local function call()
        local callee, arguments = get(i.a), {}
        -- If B is 0, the last argument is a call or `...`, which has just been evaluated.
        local last = i.b > 0 and i.a + i.b - 1 or prototype.code[at - 1].a
        for register = i.a + 1, last do arguments[#arguments + 1] = get(register) end
        if callee ~= OTHER then callee.is_called = true end
        put(new("call", { of = callee, operands = arguments, is_statement = i.op == "CALL" and i.c == 1 }))
        for register = i.a + 1, i.a + i.c - 2 do put(OTHER, register) end
    end
    local function sum() put(new("sum", { operands = { get(i.b) } })) end
    local function order_of_two() new("order", { operands = { get(i.a), get(i.b) } }) end
    local function order_of_one() new("order", { operands = { get(i.a) } }) end
    local function fill(value, last)
        for register = i.a, last do put(value, register) end
    end

    local run = {
        MOVE = function() put(get(i.b)) end,
        LOADI = function() put(literal(i.signed_bx)) end,
        LOADF = function() put(literal(i.signed_bx + 0.0)) end,
        LOADK = function() put(constant(i.bx)) end,
        LOADFALSE = function() put(literal(false)) end,
        LOADTRUE = function() put(at > 1 and prototype.code[at - 1].op == "LFALSESKIP" and OTHER or literal(true)) end,
        LOADNIL = function() fill(OTHER, i.a + i.b) end,
        VARARG = function() fill(OTHER, math.max(i.a, i.a + i.c - 2)) end,
        GETUPVAL = function() put(upvalues[i.b + 1]) end,
        GETTABUP = function() read(upvalues[i.b + 1], constant(i.c)) end,
        GETTABLE = function() read(get(i.b), get(i.c)) end,
        GETI = function() read(get(i.b), literal(i.c)) end,
        GETFIELD = function() read(get(i.b), constant(i.c)) end,
        SELF = function()
            local object = get(i.b)
            read(object, operand_c()).is_method = true
            put(object, i.a + 1)
        end,
        SETUPVAL = function()
            upvalues[i.b + 1].is_reassigned = true
            assign(upvalues[i.b + 1], get(i.a))
        end,
        SETTABUP = function() assign(field(upvalues[i.a + 1], constant(i.b)), operand_c()) end,
        SETTABLE = function() assign(field(get(i.a), get(i.b)), operand_c()) end,
        SETI = function() assign(field(get(i.a), OTHER), operand_c()) end,
        SETFIELD = function() assign(field(get(i.a), constant(i.b)), operand_c()) end,
        NEWTABLE = function() put { kind = "table", line = i.line } end,
        LEN = function() put(new("length", { operands = { get(i.b) } })) end,
        ADD = sum, ADDI = sum, ADDK = sum, SUB = sum, SUBK = sum,
        MUL = function() put { kind = "product", operands = { get(i.b), get(i.c) } } end,
        MULK = function() put { kind = "product", operands = { get(i.b) } } end,
        CONCAT = function()
            local parts = {}
            for n = 1, i.b do parts[n] = get(i.a + n - 1) end
            put(new("concat", { operands = parts }))
        end,
        LT = order_of_two, LE = order_of_two,
        LTI = order_of_one, LEI = order_of_one, GTI = order_of_one, GEI = order_of_one,
        EQ = function() compare(get(i.b)) end,
        EQK = function() compare(constant(i.b)) end,
        EQI = function() compare(literal(i.signed_b)) end,
        JMP = function() jumps_from[at + 1 + i.jump] = jumps_from[at + 1 + i.jump] or at end,
        CALL = call, TAILCALL = call,
        RETURN1 = function() new("return", { operands = { get(i.a) } }) end,
        RETURN = function()
            local results = {}
            for n = 1, i.b - 1 do results[n] = get(i.a + n - 1) end
            new("return", { operands = results })
        end,
        -- The loop's state takes four registers, and its variables follow.
        TFORPREP = function()
            put(OTHER, i.a + 4)
            put({ kind = "element", of = registers[i.a] or OTHER }, i.a + 5)
        end,
        CLOSURE = function()
            local inner = prototype.functions[i.bx + 1]
            local closure = { prototype = inner, scope = new("function", { line = inner.line, operands = {} }),
                upvalues = {} }
            for n, source in ipairs(inner.upvalues) do
                -- A local function refers to itself before its variable is in scope.
                closure.upvalues[n] = (source.is_local and locals or upvalues)[source.index + 1] or { kind = "other" }
                closure.upvalues[n].is_read = true
            end
            closures[#closures + 1] = closure
            put(closure.scope)
        end,
    }

    local function update_locals()
        while locals[1] and locals[#locals].to <= at do locals[#locals] = nil end
        while prototype.locals[next_local] and prototype.locals[next_local].from <= at do
            local declared = prototype.locals[next_local]
            local variable = { kind = "variable", name = declared.name, to = declared.to, scope = scope,
                value = registers[#locals] }
            if variable.value and variable.value.kind == "call" then
                variable.value.variable = variable.value.variable or variable
            end
            if next_local <= prototype.parameter_count then
                variable.position, scope.operands[next_local] = next_local, variable
            end
            if declared.to > at then locals[#locals + 1] = variable end
            next_local = next_local + 1
        end
    end

    for position, instruction in ipairs(prototype.code) do
        at, i = position, instruction
        for register, written in pairs(jumps_from[at] and written_at or {}) do
            if written > jumps_from[at] then registers[register] = OTHER end
        end
        update_locals()
        if run[i.op] then run[i.op]() elseif not NO_RESULT[i.op] then put(OTHER) end
    end
    for _, closure in ipairs(closures) do scan(closure.prototype, closure.scope, closure.upvalues, found) end
end

--- Returns the globals and fields that a file reads, and its calls, actions, operators and functions. A file that
--- does not compile has none.
---@param source string
---@return Expression[]
function M.of(source)
    local found, prototype = {}, bytecode.compile(source)
    local file = { kind = "function", operands = {} } --[[@as any]]
    if prototype then scan(prototype, file, { GLOBALS }, found) end
    return found
end

--- Returns an expression as it may be written, such as `seat.row`, or nil if it is more than names and dots.
---@param expression Expression
---@return string?
function M.text(expression)
    local names = {} -- The last one is at index 0, and the others are before it.
    for first = 0, math.mininteger, -1 do
        if not expression.name then return nil end
        names[first] = expression.name
        if expression.kind ~= "field" then return table.concat(names, ".", first, 0) end
        expression = expression.of
    end
end

--- Finds the keys that a table's constructor has twice, of which Lua silently keeps the last.
---@param found Expression[] The result of `of`.
---@return { line: integer, text: string }[] warnings In the order of the source.
function M.repeated_keys(found)
    local warnings, lines = {}, {}
    for _, e in ipairs(found) do
        local owner = e.kind == "assign" and e.of.kind == "field" and e.of.name and e.of.of
        if owner and owner.kind == "table" then
            local line = e.value.kind == "table" and e.value.line or e.line
            lines[owner] = lines[owner] or {}
            if lines[owner][e.of.name] then
                warnings[#warnings + 1] = { line = line, text = ("the key '%s' replaces the one in line %d: merge them")
                    :format(e.of.name, lines[owner][e.of.name]) }
            end
            lines[owner][e.of.name] = line
        end
    end
    return warnings
end

--- Follows variables that keep their first value.
---@param expression Expression
---@return Expression
function M.resolve(expression)
    while expression.kind == "variable" and expression.value and not expression.is_reassigned do
        expression = expression.value
    end
    return expression
end

--- Returns the module's name if an expression is the result of `require`.
---@param expression Expression
---@return string?
function M.required(expression)
    local call = M.resolve(expression)
    local name = call.kind == "call" and call.of.kind == "global" and call.of.name == "require" and call.operands[1]
    return name and name.kind == "constant" and tostring(name.value) or nil
end

return M
