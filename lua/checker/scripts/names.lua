--- Finds the globals, modules, fields and hooks that a script names and that do not exist.
local declarations = require "checker.scripts.declarations"
local did_you_mean = require "base.did_you_mean"
local expressions = require "checker.expressions"
local globals = require "node.scripts.globals"
local is_module = require "checker.scripts.is_module"
local wording = require "checker.scripts.wording"

local shown = wording.shown

---@type ScriptCheck[]
local checks = {}
local function check(kind, f) checks[#checks + 1] = { kind = kind, run = f } end

local function names_in(script)
    local names = {}
    for _, set in ipairs { script.file.expressions.names, script.flow.globals, declarations.globals } do
        for name in pairs(set) do names[name] = true end
    end
    return names
end

local function remedy(e, script)
    if script.file.expressions.names[e.name] then return "declare that local variable further up, outside its block" end
    if e.is_called and script.commands.find((e.name:gsub("_", "-"))) then return "write usher." .. e.name end
    if declarations.module("usher." .. e.name) and not wording.misspelled(e.name, names_in(script)) then
        return ('start the file with local %s = require "usher.%s"'):format(e.name, e.name)
    end
end

local IN_MODULES = { _G = true, debug = true, package = true, xpcall = true }

--- A module has stand-ins for what the sandbox omits, and portable code tests for such names.
local function is_harmless_in_module(e, script)
    if IN_MODULES[e.name] or script.tested[e.name] then return true end
    for callee in pairs(script.flow.calls) do
        local root = callee.kind == "field" and script.flow:origin(callee.of) or callee
        if root == e then return false end
    end
    return true
end

local function is_from_library(name, script)
    for path in pairs(script.libraries or {}) do
        for _, e in ipairs(script.modules[path]:find(name, 1, true) and expressions.of(script.modules[path]) or {}) do
            local target = e.kind == "assign" and e.of.name == name and e.of
            if target and (target.kind == "global" or expressions.text(target) == "_G." .. name) then return true end
        end
    end
end

check("global", function(e, script)
    if e.name == "arg" and script.kind == "node" then return "a node script has no `arg`" end
    if declarations.globals[e.name] or script.flow.globals[e.name] then return nil end
    local is_standard = globals.OMITTED[e.name]
    if is_standard and (e.is_fallback or script.is_module and is_harmless_in_module(e, script)) then return nil end
    -- A module that asks for the version of Lua may use such a name only where it exists.
    local is_for_other_lua = is_standard and script.is_module and script.globals_of[script.file]._VERSION
    local advice = not is_standard and remedy(e, script)
    return advice and ("there is no global '%s'; %s"):format(e.name, advice)
        or globals.explain(e.name, names_in(script)),
        is_for_other_lua or script.sets_globals or is_from_library(e.name, script)
end)

check("global", function(e, script)
    local assignments = not declarations.globals[e.name] and script.flow.globals[e.name]
    if not assignments then return nil end
    for _, assignment in ipairs(assignments) do
        if assignment.scope ~= e.scope or script.position[assignment] < script.position[e] then return nil end
    end
    return ("the global '%s' is read before it is set: declare it with `local` further up"):format(e.name)
end)

check("assign", function(e, script)
    local name = e.of.kind == "global" and e.of.name
    local near = name and not script.flow.read[name] and wording.misspelled(name, names_in(script))
    return near and ("nothing reads the global '%s'; did you mean '%s'?"):format(name, near), e.value.kind == "function"
end)

local READ_ONLY = { string = true, table = true, math = true, utf8 = true, json = true, usher = true }

check("assign", function(e, script)
    local owner = e.of.kind == "field" and e.of.name and e.of.of.kind == "global" and e.of.of.name
    return READ_ONLY[owner] and not script.is_module and not script.flow.globals[owner]
        and ("`%s` is read-only: use a local function or variable `%s` instead"):format(owner, e.of.name),
        e.scope.scope ~= nil or script.tested[e.of.name]
end)

check("call", function(e, script)
    local name = script.modules and expressions.required(e)
    if not name or is_module(script.modules, name) then return nil end
    return ("there is no module '%s'; %s"):format(name, declarations.module("usher." .. name)
        and ("did you mean 'usher.%s'?"):format(name) or "see `help require`"), e.scope.scope ~= nil
end)

check("call", function(e, script)
    local name = script.types:callee(e) == "on" and script.flow:constant(e.operands[1])
    return name and not declarations.hooks()[name]
        and ("there is no hook '%s'%s"):format(name, did_you_mean.hint(name, declarations.hooks()))
end)

-- The node may be newer than this client.
check("call", function(e, script)
    local declared = script.types:kind(e.of) == "commands" and script.flow:constant(e.operands[1])
    local problem = declared and require("base.release").problem(declared, "script")
    return problem and "usher " .. problem, true
end)

local function no_field(e, fields)
    return ("%s has no field '%s'%s"):format(shown(e.of), e.name,
        next(fields) and did_you_mean.hint(e.name, fields) or "")
end

--- A wrapper can add fields to the response of its command.
local function may_be_extended(script, owner)
    for _, call in ipairs(script.command_calls) do
        local response = call.form ~= "each" and script.types:response(call)
        if response and response.name == owner.name and script.commands.may_be_wrapped(call.name) then return true end
    end
end

--- For each kind of value, the check of a field that is read from it.
local field_checks = {}

function field_checks.object(e, script, owner)
    if owner.fields[e.name] or owner.is_response and declarations.is_common_field(e.name) then return nil end
    local omitted = globals.OMITTED[expressions.text(e)]
    if omitted then return e.is_called and ("there is no %s in the sandbox; %s"):format(shown(e), omitted) end
    local is_misspelled = wording.misspelled(e.name, owner.fields)
    if owner.is_open then return is_misspelled and no_field(e, owner.fields), e.is_tested or e.is_fallback end
    local is_one_of_several = e.is_fallback
        or e.fallback and e.fallback.kind ~= "constant" and e.fallback.kind ~= "table"
    return no_field(e, owner.fields), not is_misspelled and (is_one_of_several
        or script.flow.stored[script.flow:origin(e.of)] or owner.is_response and may_be_extended(script, owner))
end

function field_checks.mixed(e, ...)
    if not e.is_method then return field_checks.object(e, ...) end
end

-- The script may leave out a field on purpose.
function field_checks.table(e, script, owner)
    local flow, source = script.flow, owner.source
    local members = flow.members[source] or {}
    if members[e.name] then return nil end
    if e.is_method and table[e.name] then return ("a table has no methods: write table.%s(...)"):format(e.name) end
    if script.types:kind_of_keys(owner) == "number" and not e.is_tested and flow:origin(e.of) == source then
        return field_checks.list(e)
    end
    if flow.stored[source] then return nil end
    local is_needed = e.is_called and not flow.passed[source] and not script.tested[e.name]
    return (is_needed or wording.misspelled(e.name, members)) and no_field(e, members)
end

function field_checks.list(e)
    return not declarations.is_common_field(e.name) and ("%s is a list, and has no field '%s': use ipairs, [1] or #")
        :format(shown(e.of), e.name), e.is_tested
end

function field_checks.string(e)
    return not string[e.name] and not declarations.is_common_field(e.name)
        and ("%s is a string, and has no %s '%s'"):format(shown(e.of), e.is_method and "method" or "field", e.name),
        e.fallback ~= nil
end

function field_checks.number(e, script)
    return ("%s is a number, and has no field '%s'%s"):format(shown(e.of), e.name,
        script.flow:origin(e.of).kind == "key" and (": write for _, %s in ..."):format(shown(e.of)) or "")
end

field_checks["function"] = function(e)
    return ("%s is a function, and has no field '%s'"):format(shown(e.of), e.name)
end

check("field", function(e, script)
    local owner = e.name and not script.flow.assigned[e.name] and script.types:of(e.of)
    if owner and field_checks[owner.kind] then return field_checks[owner.kind](e, script, owner) end
end)

return checks
