--- Finds the comparisons, operators and loops of a script that cannot work with the values that they get.
local declarations = require "checker.scripts.declarations"
local did_you_mean = require "base.did_you_mean"
local sorted_keys = require("base.collections").sorted_keys
local wording = require "checker.scripts.wording"

local KINDS, shown = wording.KINDS, wording.shown

---@type ScriptCheck[]
local checks = {}
local function check(kind, f) checks[#checks + 1] = { kind = kind, run = f } end

local OPERATORS = { sum = true, product = true, quotient = true, number = true, concat = true }
local IS_PLAIN = { string = true, number = true }
local REMEDIES = { object = "use one of its fields", map = "use one of its fields", list = "use # or one of its items",
    ["function"] = "call it", boolean = "use it as a condition", string = "use tonumber", number = "use tostring" }

local function never_equal(script, value, other)
    local known, literal = script.types:of(value), script.flow:constant(other)
    local other_kind = script.types:kind(other)
    if other.kind == "table" then return "no value equals a new table: test for an empty one with next(...) == nil" end
    if not known or script.flow:constant(value) ~= nil then return nil end
    if value.kind == "negation" and IS_PLAIN[other_kind] then return "`not a == b` compares `not a`: write a ~= b" end
    local problem = ("%s never equals %s"):format(shown(value), shown(literal and script.flow:origin(other) or other))
    if known.choices and type(literal) == "string" then
        -- A setting at the top of a script may have a value such as "all".
        return not known.choices[literal] and (other.kind == "constant" or wording.misspelled(literal, known.choices))
            and problem .. did_you_mean.hint(literal, known.choices)
    elseif known == declarations.MESSAGE and declarations.CODE.choices[literal] then
        return problem .. ", because it is the message: the code is the third result"
    elseif other.kind == "constant" and type(literal) == "boolean" then
        if IS_PLAIN[known.kind] and value.kind == "field" and (script.types:of(value.of) or {}).is_response then
            return ("%s, because it is %s"):format(problem, KINDS[known.kind])
        end
        return known.is_response and script.flow:origin(value).kind == "call"
            and problem .. ": a command returns its response, or nil"
    end
    return IS_PLAIN[other_kind] and REMEDIES[known.kind] and known.kind ~= other_kind
        and ("%s, because it is %s and not %s"):format(problem, KINDS[known.kind], KINDS[other_kind])
end

check("compare", function(e, script)
    return never_equal(script, e.operands[1], e.operands[2]) or never_equal(script, e.operands[2], e.operands[1])
end)

check("compare", function(e)
    return e.is_statement and 'the condition is always true: repeat the comparison, as in a == "x" or a == "y"'
end)

-- As in ENDED[order.status].
check("field", function(e, script)
    local members = not e.name and script.flow.members[script.flow:origin(e.of)]
    local choices = members and (script.types:of(e.key) or {}).choices
    if not members or not choices then return nil end
    for _, name in ipairs(sorted_keys(members)) do
        local near = not choices[name] and wording.misspelled(name, choices)
        if near and not members[near] then
            return ("%s is never '%s', a key of %s; did you mean '%s'?"):format(shown(e.key), name, shown(e.of), near)
        end
    end
end)

--- Tells whether a variable starts as nil, and gets only values that are computed from itself.
local function lacks_start(e)
    if e.kind ~= "variable" or not e.value or e.value.kind ~= "nil" or e.is_tested then return false end
    local function needs_it(value)
        for _, operand in ipairs(OPERATORS[value.kind] and value.operands or {}) do
            if operand == e or needs_it(operand) then return true end
        end
    end
    for _, value in ipairs(e.later) do
        if not needs_it(value) then return false end
    end
    return e.later[1] ~= nil
end

local function needs_plain_operands(purpose)
    return function(e, script)
        for _, operand in ipairs(e.operands) do
            if lacks_start(operand) then return ("%s is nil: declare it with a first value"):format(shown(operand)) end
            local kind = script.types:kind(operand)
            if REMEDIES[kind] and not IS_PLAIN[kind] and script.flow:constant(operand) == nil then
                return ("%s is %s, which cannot be %s: %s"):format(shown(operand), KINDS[kind], purpose, REMEDIES[kind])
            end
        end
    end
end

check("concat", needs_plain_operands "part of a text")
check("order", needs_plain_operands "compared")
for _, kind in ipairs { "sum", "product", "quotient", "number" } do
    check(kind, needs_plain_operands "part of a calculation")
end

check("sum", function(e)
    for _, operand in ipairs(e.operands) do
        if operand.kind == "constant" and type(operand.value) == "string" and not tonumber(operand.value) then
            return ("%s is not a number; texts are joined with .."):format(shown(operand))
        end
    end
end)

check("order", function(e, script)
    for i, side in ipairs(e.operands) do
        if script.types:kind(side) == "string" and script.types:kind(e.operands[3 - i]) == "number" then
            return ("%s is a string, which cannot be compared with a number: use tonumber, or `time` for a date")
                :format(shown(side))
        end
    end
end)

local function not_a_list(script, e)
    local known = e and script.types:of(e) or {}
    if known.is_iterator then return ("%s is not a list: write for row in %s do"):format(shown(e), shown(e)) end
    if known.source and e.kind == "variable" and script.flow:origin(e) == known.source
        and script.types:kind_of_keys(known) == "string" and script.flow.keys[known.source] then
        return ("%s has names as keys, so it is empty as a list: use pairs"):format(shown(e))
    end
    return (known.kind == "object" or known.kind == "map" or known.kind == "number")
        and ("%s is %s, and not a list"):format(shown(e), KINDS[known.kind])
end

check("length", function(e, script) return not_a_list(script, e.operands[1]) end)

check("call", function(e, script)
    local name, first = script.types:callee(e), e.operands[1]
    if name == "table.concat" and first and ((script.types:of(first) or {}).element or {}).kind == "object" then
        return ("the items of %s are objects, which cannot be part of a text"):format(shown(first))
    end
    return (name == "ipairs" or name == "pairs" and script.types:kind(first) == "function")
        and not_a_list(script, first)
end)

check("field", function(e, script)
    return e.key.kind == "constant" and e.key.value == 0 and script.types:kind(e.of) == "list"
        and script.flow:origin(e.of).name ~= "arg" and ("the first item of %s is [1]"):format(shown(e.of))
end)

check("loop", function(e, script)
    local known = script.types:of(e.of) or {}
    if known.is_iterator then return e.operands[2] and shown(e.of) .. " gives only the row: write for row in ..." end
    return KINDS[known.kind] and (known.element or known.fields or known.source)
        and ("%s is %s: loop over it with ipairs or pairs"):format(shown(e.of), KINDS[known.kind])
end)

return checks
