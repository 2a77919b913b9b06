--- Compares a script's calls of functions with their annotations.
local codecs = require "base.codecs"
local did_you_mean = require "base.did_you_mean"
local set_of = require("base.collections").set_of
local sorted_keys = require("base.collections").sorted_keys
local timetables = require "features.jobs.timetable"
local wording = require "checker.scripts.wording"

local KINDS, shown = wording.KINDS, wording.shown

---@type ScriptCheck[]
local checks = {}
local function check(f) checks[#checks + 1] = { kind = "call", run = f } end

check(function(e, script)
    local known = script.types:of(e.of)
    local is_callable = not known or known.kind == "function" or known.kind == "table" or not KINDS[known.kind]
    if is_callable or script.flow:constant(e.of) == false then return nil end
    return ("%s is %s, and not a function%s"):format(shown(e.of), KINDS[known.kind],
        known.fields and "; it has " .. table.concat(sorted_keys(known.fields), ", ") or "")
end)

--- Returns whether a function in a table takes that table first, or nil if that is unknown.
local function takes_owner(script, callee)
    local owner, f, own = script.types:kind(callee.of), script.types:of(callee), script.flow:origin(callee)
    if owner == "commands" then return false end
    if owner == "object" and f and f.kind == "function" then return f.is_method == true end
    return own.kind == "function" and own.operands[1] and own.operands[1].name == "self" or nil
end

local function wrong_separator(e, script)
    local callee, flow = e.of, script.flow
    if callee.kind ~= "field" or not callee.name then return nil end
    local is_method, own = takes_owner(script, callee), flow:origin(callee)
    local is_shifted = not is_method and own.kind == "function" and own.operands[1] and not own.is_open
        and not own.operands[1].name:find "^_"
        and #e.operands == #own.operands + 1
    if callee.is_method and (is_method == false or is_shifted) then
        return ("write %s with a dot, not a colon"):format(shown(callee))
    end
    local first = e.operands[1] and script.types:kind(e.operands[1])
    local is_complete = own.kind == "function" and #e.operands == #own.operands -- `self` is then only a name.
    return is_method and not is_complete and not callee.is_method
        and (not e.operands[1] or first == "string" or first == "number")
        and ("%s is a method: write %s:%s(...)"):format(shown(callee), shown(callee.of), callee.name)
end

local FAMILIES = { string = "plain", number = "plain", object = "table", list = "table", map = "table", table = "table",
    ["function"] = "function" }

local mismatch

local function wrong_field(script, source, wanted, name)
    local members = script.flow.members[source] or {}
    for _, key in ipairs(sorted_keys(members)) do
        local field = wanted.fields[key]
        if not field and not wanted.is_open and (wanted.is_closed or wording.misspelled(key, wanted.fields)) then
            return ("%s has no key '%s'%s"):format(name, key, did_you_mean.hint(key, wanted.fields))
        end
        if field then
            local problem, is_doubtful = mismatch(script, members[key][1], field(), ("`%s`"):format(key))
            if problem then return problem, is_doubtful end
        end
    end
end

--- Describes how a value, which messages call `name`, differs from the type `wanted`, and whether that is
--- doubtful.
function mismatch(script, value, wanted, name)
    local given, literal = script.types:of(value), script.flow:constant(value)
    if not wanted or not given then return nil end
    if FAMILIES[given.kind] and FAMILIES[wanted.kind] and FAMILIES[given.kind] ~= FAMILIES[wanted.kind] then
        return ("%s must be %s, not %s"):format(name, wanted.fields and "a table" or KINDS[wanted.kind],
            KINDS[given.kind])
    elseif wanted.choices and type(literal) == "string" and not wanted.choices[literal] then
        return ("%s cannot be '%s'%s"):format(name, literal, did_you_mean.hint(literal, wanted.choices))
    elseif wanted.kind == "number" and type(literal) == "string" and not tonumber(literal) then
        return ("%s must be a number, not '%s'"):format(name, literal)
    end
    for _, item in ipairs(wanted.kind == "list" and script.flow:items(value) or {}) do
        local problem, is_doubtful = mismatch(script, item, wanted.element, "an item of " .. name)
        if problem then return problem, is_doubtful end
    end
    if wanted.fields and given.source then
        local problem, is_doubtful = wrong_field(script, given.source, wanted, name)
        if problem then return problem, is_doubtful or script.flow:may_differ(given.source, value) end
    end
    for _, key in ipairs(value.kind == "table" and wanted.is_closed and wanted.required or {}) do
        if not script.flow:member(value, key) then return ("%s needs `%s`"):format(name, key) end
    end
end

local function wrong_argument(e, script)
    local f = script.types:of(e.of)
    for i, parameter in ipairs(f and f.parameters or {}) do
        local value = e.operands[f.is_method and i + 1 or i]
        local name = ("`%s` of %s"):format(parameter.name, shown(e.of))
        if not value then return not parameter.is_optional and not e.is_open and name .. " is missing" end
        local called = value.kind == "call" and script.flow:origin(value.of)
        if called and called.kind == "function" and not script.flow.returned[called]
            and (parameter.type() or {}).kind == "function" then
            return ("%s must be a function: write %s without ( )"):format(name, shown(value.of))
        end
        local text = parameter.name == "duration" and script.flow:constant(value)
        if type(text) == "string" and not text:find "%d:%d" and not codecs.duration(text) then
            return ("'%s' is not a duration such as \"30s\", \"15m\" or \"2h\""):format(text)
        end
        local problem, is_doubtful = mismatch(script, value, parameter.type(), name)
        if problem then return problem, is_doubtful end
    end
end

check(function(e, script)
    local problem = wrong_separator(e, script)
    if problem then return problem end
    return wrong_argument(e, script)
end)

check(function(e, script)
    local text = script.types:callee(e) == "string.format" and script.flow:constant(e.operands[1])
    local count = 0
    for letter in tostring(text):gsub("%%%%", ""):gmatch "%%[-+ #%d.]*(.?)" do
        count = count + 1
        local value = e.operands[count + 1]
        if not value then
            return not e.is_open and ("the format needs more values than the %d given"):format(count - 1)
        end
        local kind = script.types:kind(value)
        if letter:find "[dfx]" and FAMILIES[kind] == "table" then
            return ("%%%s needs a number, but %s is %s"):format(letter, shown(value), KINDS[kind])
        end
    end
end)

-- ---- Node scripts ----

check(function(e, script)
    local name, flow = script.types:callee(e), script.flow
    local schedule = name == "on_job" and flow:constant(flow:member(e.operands[3], "schedule"))
    if schedule then return select(2, timetables.read(schedule)), false, true end
    local period = name == "every" and flow:constant(e.operands[1])
    return type(period) == "string" and period:find "%d:%d" and select(2, timetables.read_daily(period)), false, true
end)

--- Returns the job or command that a call at the top level of a main file defines.
local function defined_by(e, script)
    local name = script.kind == "node" and not script.is_module and not e.scope.scope and script.types:callee(e)
    local flow = script.flow
    if name == "on_job" then return flow:constant(e.operands[1]), "the job '%s' already has a handler at %s" end
    return name == "command" and flow:constant(flow:member(e.operands[1], "name")),
        "the command '%s' is already defined by %s"
end

check(function(e, script)
    local name, problem = defined_by(e, script)
    if type(name) ~= "string" then return nil end
    local first = script.defined[problem .. name] or { script = script, line = e.line }
    script.defined[problem .. name] = first
    return first.script ~= script and problem:format(name, first.script.name .. ":" .. first.line), false, true
end)

local WAITS = set_of "sleep http mail append"

check(function(e, script)
    return script.kind == "node" and not e.scope.scope
        and (WAITS[script.types:callee(e)] or script.types:command_call(e))
        and 'a node script cannot run commands or wait while it loads: do that in on("start", function() ... end)',
        false, true
end)

check(function(e, script)
    return script.kind == "client" and script.registrations[e] and script.types:callee(e) ~= "command"
        and ("%s works only in a node script: add the file to the profile's `scripts`"):format(shown(e.of))
end)

check(function(e, script)
    if script.types:callee(e) ~= "command" then return nil end
    return (e.is_statement or e.variable and not e.variable.is_read or not script.flow.exports[script.name])
        and "this command has no effect until the script returns it, as in return command { ... }"
end)

return checks
