--- Lists what a Lua file reads, assigns, calls and compares, from its compiled code. The compiler has already resolved
--- names, folded constants and dropped comments. A value that depends on a branch is of the kind "either" if it comes
--- from `and` or `or`, and otherwise of the kind "other".
local bytecode = require "checker.bytecode"
local set_of = require("base.collections").set_of

local M = {}

--- A value or an action. The kind determines which fields it has.
---@class Expression
---@field kind string A value is a constant, variable, global, field, call, result (a call's second or later), key and
--- element (the variables of a loop), function, table, sum, product, quotient, number, length, concat, either,
--- negation, nil or other. An action is assign, return, loop, compare (`==`, `~=`) or order (`<` and its like).
---@field line integer
---@field scope Expression The function that contains it. The file's own function has none.
---@field value any Of a constant. For an assignment or a variable, the Expression that it gets.
---@field name string Of a variable or a global, or the key of a field if that is a constant string.
---@field of Expression The table of a field, the callee of a call, the iterator of an element, or what is assigned to.
---@field operands Expression[] The arguments of a call, the parameters of a function, the unnamed items of a table,
--- or those of an operator.
---@field is_open boolean? Whether the last operand is a call or `...`, and so stands for any number of values.
---@field key Expression Of a field.
---@field results Expression[] Those of a call that are kept, starting with the call itself.
---@field later Expression[] The values that a variable gets after its first.
---@field is_tested boolean? Whether it is a condition.
---@field fallback Expression? What follows it after `or`.
---@field is_fallback boolean?
---@field is_method boolean? Whether a field follows a colon.
---@field is_called boolean?
---@field is_statement boolean? Whether the results of a call or a comparison are dropped.
---@field is_reassigned boolean? Whether a variable gets another value after its first.
---@field is_hidden boolean? Whether a later variable of its function has the same name.
---@field is_read boolean? Whether anything uses a variable.
---@field variable Expression? The variable that is declared with the result of a call.
---@field position integer? Of a parameter or a result.
---@field stored_as Expression? The field of a table that a function or a table is assigned to.

---@class FileExpressions
---@field [integer] Expression
---@field names table<string, true> The names of all local variables.

local OTHER, GLOBALS = { kind = "other" }, { kind = "variable", name = "_ENV", later = {} }

--- These leave the register A as it is.
local NO_RESULT = set_of [[MMBIN MMBINI MMBINK CLOSE TBC RETURN0 FORLOOP TFORCALL TFORLOOP VARARGPREP EXTRAARG]]

local function reassign(variable, value)
    variable.is_reassigned = true
    table.insert(variable.later, value)
end

--- Returns the value of a register where `jumps` arrive. `last` is its value if none of them is taken.
local function merged(jumps, register, last)
    local operands = {}
    for _, jump in ipairs(jumps) do
        if jump.register ~= register then return OTHER end
        operands[#operands + 1] = jump.if_true
    end
    for _, operand in ipairs(operands) do operand.fallback, last.is_fallback = last, true end
    operands[#operands + 1] = last
    return { kind = "either", operands = operands }
end

---@param prototype Prototype
---@param scope Expression
---@param upvalues Expression[]
---@param found FileExpressions
local function scan(prototype, scope, upvalues, found)
    local registers, written_at = {}, {}
    local locals, next_local = {}, 1 -- The variables in scope. The nth one is in the register n - 1.
    local jumps_to, closures = {}, {}
    local last_test = {}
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
        if locals[register + 1] then reassign(locals[register + 1], value) end
        registers[register], written_at[register] = value, at
    end
    local function field(of, key)
        local name = key.kind == "constant" and type(key.value) == "string" and key.value or nil
        return { kind = of == GLOBALS and name and "global" or "field", of = of, name = name, key = key }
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
    local function compare(other) -- The compiler leaves only a jump to the next instruction of `or "constant"`.
        new("compare", { operands = { get(i.a), other }, is_statement = i.k and prototype.code[at + 1].jump == 0 })
    end
    -- If B is 0, the last value is a call or `...`, which has just been evaluated.
    local function append_values(list, first, last)
        for register = first, i.b > 0 and last or prototype.code[at - 1].a do list[#list + 1] = get(register) end
        return list
    end
    local function call()
        local callee = get(i.a)
        if callee ~= OTHER then callee.is_called = true end
        local e = new("call", { of = callee, operands = append_values({}, i.a + 1, i.a + i.b - 1), is_open = i.b == 0,
            is_statement = i.op == "CALL" and i.c == 1 })
        e.results = { e }
        for n = 2, i.op == "CALL" and i.c - 1 or 0 do e.results[n] = { kind = "result", of = e, position = n } end
        for n, result in ipairs(e.results) do put(result, i.a + n - 1) end
    end
    local function arithmetic(kind, second)
        return function() put(new(kind, { operands = { get(i.b), second and second(i.c) } })) end
    end
    local function test(register)
        get(register).is_tested = true
        last_test = { at = at, register = i.a, if_true = i.k and get(register) or nil }
    end
    local function test_and_set()
        test(i.b)
        put(i.op == "NOT" and { kind = "negation" } or OTHER)
    end
    local function order_of_two() new("order", { operands = { get(i.a), get(i.b) } }) end
    local function order_of_one() new("order", { operands = { get(i.a), literal(i.signed_b) } }) end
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
        LOADNIL = function() fill({ kind = "nil" }, i.a + i.b) end,
        VARARG = function()
            scope.is_open = true
            fill(OTHER, math.max(i.a, i.a + i.c - 2))
        end,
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
            reassign(upvalues[i.b + 1], get(i.a))
            assign(upvalues[i.b + 1], get(i.a))
        end,
        SETTABUP = function() assign(field(upvalues[i.a + 1], constant(i.b)), operand_c()) end,
        SETTABLE = function() assign(field(get(i.a), get(i.b)), operand_c()) end,
        SETI = function() assign(field(get(i.a), OTHER), operand_c()) end,
        SETFIELD = function() assign(field(get(i.a), constant(i.b)), operand_c()) end,
        NEWTABLE = function() put { kind = "table", line = i.line, scope = scope, operands = {} } end,
        SETLIST = function()
            local list = get(i.a)
            append_values(list.operands or {}, i.a + 1, i.a + i.b)
            list.is_open = i.b == 0
        end,
        LEN = function() put(new("length", { operands = { get(i.b) } })) end,
        ADD = arithmetic("sum", get), ADDK = arithmetic("sum", constant), ADDI = arithmetic "sum",
        SUB = arithmetic("sum", get), SUBK = arithmetic("sum", constant),
        MUL = arithmetic("product", get), MULK = arithmetic("product", constant),
        DIV = arithmetic("quotient", get), DIVK = arithmetic("quotient", constant),
        IDIV = arithmetic("number", get), IDIVK = arithmetic "number", UNM = arithmetic "number",
        MOD = arithmetic("number", get), MODK = arithmetic "number",
        TEST = function() test(i.a) end,
        TESTSET = test_and_set, NOT = test_and_set,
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
        JMP = function()
            local target = at + 1 + i.jump
            jumps_to[target] = jumps_to[target] or { first = at }
            table.insert(jumps_to[target], last_test.at == at - 1 and last_test or {})
        end,
        CALL = call, TAILCALL = call,
        RETURN1 = function() new("return", { operands = { get(i.a) } }) end,
        RETURN = function() new("return", { operands = append_values({}, i.a, i.a + i.b - 2) }) end,
        FORPREP = function() put({ kind = "number" }, i.a + 3) end,
        -- The loop's state takes four registers, and its variables follow.
        TFORPREP = function()
            local loop = new("loop", { of = registers[i.a] or OTHER, operands = {} })
            for n = 1, prototype.code[at + 1 + i.bx].c do
                loop.operands[n] = { kind = n == 1 and "key" or n == 2 and "element" or "other", of = loop.of }
                put(loop.operands[n], i.a + 3 + n)
            end
        end,
        CLOSURE = function()
            local inner = prototype.functions[i.bx + 1]
            local closure = { prototype = inner, scope = new("function", { line = inner.line, operands = {} }),
                upvalues = {} }
            for n, source in ipairs(inner.upvalues) do
                -- A local function refers to itself before its variable is in scope.
                closure.upvalues[n] = (source.is_local and locals or upvalues)[source.index + 1]
                    or { kind = "other", later = {} }
                closure.upvalues[n].is_read = true
            end
            closures[#closures + 1] = closure
            put(closure.scope)
        end,
    }

    --- Declares the variables that begin here, and whose scope ends by the instruction `last`.
    local function declare_locals(last)
        while prototype.locals[next_local] and prototype.locals[next_local].from <= at do
            local declared = prototype.locals[next_local]
            if declared.to > last then break end
            local variable = { kind = "variable", name = declared.name, to = declared.to, scope = scope,
                value = registers[#locals], later = {} }
            found.names[declared.name] = true
            for _, outer in ipairs(locals) do outer.is_hidden = outer.is_hidden or outer.name == declared.name end
            if variable.value and (variable.value.kind == "call" or variable.value.kind == "result") then
                variable.value.variable = variable.value.variable or variable
            end
            if next_local <= prototype.parameter_count then
                variable.position, scope.operands[next_local] = next_local, variable
            end
            locals[#locals + 1] = variable
            next_local = next_local + 1
        end
    end

    for position, instruction in ipairs(prototype.code) do
        at, i = position, instruction
        declare_locals(at) -- Those of a block's last statement.
        for register, written in pairs(jumps_to[at] and written_at or {}) do
            if written > jumps_to[at].first then
                registers[register] = prototype.code[at - 1].op == "JMP" and OTHER
                    or merged(jumps_to[at], register, registers[register])
            end
        end
        while locals[1] and locals[#locals].to <= at do locals[#locals] = nil end
        declare_locals(math.huge)
        if run[i.op] then run[i.op]() elseif not NO_RESULT[i.op] then put(OTHER) end
    end
    for _, closure in ipairs(closures) do scan(closure.prototype, closure.scope, closure.upvalues, found) end
end

--- Returns the globals and fields that a file reads, and its calls, actions, operators and functions. A file that
--- does not compile has none.
---@param source string
---@return FileExpressions
function M.of(source)
    local found, prototype = { names = {} }, bytecode.compile(source)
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

--- Returns the path of the file that `require` loads for a name, if it is among `files`.
---@param files table<string, any>
---@param module? string
---@return string?
function M.file_of(files, module)
    local name = (module or ""):gsub("%.", "/")
    return files[name .. ".lua"] and name .. ".lua" or files[name .. "/init.lua"] and name .. "/init.lua" or nil
end

--- Returns the main file and the files that it requires, directly or not.
---@param files table<string, string>
---@param main string
---@return { path: string, expressions: FileExpressions }[]
function M.reachable(files, main)
    local list, seen = { { path = main } }, { [main] = true }
    for _, file in ipairs(list) do
        file.expressions = M.of(files[file.path])
        for _, e in ipairs(file.expressions) do
            local path = M.required(e) and M.file_of(files, M.required(e))
            if path and not seen[path] then seen[path], list[#list + 1] = true, { path = path } end
        end
    end
    return list
end

return M
