--- Finds likely mistakes in a policy or a plugin that loads, without running a request. Each check reports only what
--- it is sure of, because a false warning teaches authors to ignore the others.
local argument_kinds = require "base.argument_kinds"
local ask_sandbox = require "checker.sandbox"
local did_you_mean = require "base.did_you_mean"
local expressions = require "checker.expressions"
local host = require "base.host"
local internals = require "checker.internals"
local plugin_methods = require "features.plugins.methods"
local types = require "checker.types"

local text_of = expressions.text

--- The checks for each kind of expression. A check returns a warning, or a false value.
---@type table<string, (fun(e: Expression, facts: table): any)[]>
local checks = { global = {}, field = {}, call = {}, assign = {}, compare = {}, order = {}, sum = {}, concat = {},
    length = {}, ["function"] = {}, ["return"] = {} }

local function check(kind, f) table.insert(checks[kind], f) end

local function constant(e) return e and e.kind == "constant" and e.value end

-- ---- Names ----

--- Returns what the sandbox must be asked about an expression, if anything.
---@return ProbedName?
local function name_to_probe(e, root)
    if e.kind == "global" then return { root = root, path = { e.name } } end
    if e.kind ~= "field" or not e.name then return nil end
    if e.of.kind == "global" then return { root = root, path = { e.of.name, e.name } } end
    return types.of(e.of) == "Tx" and { root = "tx", path = { e.name } } or nil
end

check("global", function(e, facts)
    local probed = facts.probed[e]
    return not facts.added_globals[e.name] and (probed.error or e.is_called and probed.call_error)
end)

-- A library may test whether a function exists, so only a call counts.
check("field", function(e, facts)
    local probed = facts.probed[e]
    if not probed or probed.root == "tx" or not e.is_called then return nil end
    return probed.call_error
        or probed.members and ("there is no %s%s"):format(text_of(e), did_you_mean.hint(e.name, probed.members))
end)

check("assign", function(e)
    return e.of.kind == "global" and ("'%s' is a global, which cannot be assigned: declare it with `local`")
        :format(e.of.name)
end)

check("field", function(e, facts)
    local probed, members = facts.probed[e], types.class "Tx".members
    if not probed or probed.root ~= "tx" or not probed.is_nil then return nil end
    if members[e.name] or plugin_methods.declared[e.name] then
        return facts.kind == "plugin" and probed.error
            or ("tx has no field '%s' in a policy: move this code to a plugin"):format(e.name)
    end
    local near = did_you_mean.nearest(e.name, members)
    return near and ("tx has no field '%s'; did you mean '%s'?"):format(e.name, near) or probed.error
        or ("tx has no field '%s'; a rule finds the request in its second parameter, `ask`"):format(e.name)
end)

--- The classes whose annotations list all their fields. A seat and a place can stand for each other.
local COMPLETE = { Ask = "Ask", ReturnAsk = "Ask", Order = "Order", Event = "Event", Row = "Row", Area = "Area",
    Seat = "Place", Place = "Seat", User = "User", Contact = "Contact", Counts = "Counts" }

check("field", function(e)
    local name = e.name and types.of(e.of)
    if not name or not COMPLETE[name] then return nil end
    local members = types.class(name).members
    return not members[e.name] and not types.class(COMPLETE[name]).members[e.name]
        and ("%s has no field '%s'%s"):format(name:lower():gsub("^return", ""), e.name,
            did_you_mean.hint(e.name, members))
end)

-- A seat stands for a place without an area, but it lacks what belongs to a ticket.
check("field", function(e)
    if not e.name or e.name == "area" or types.of(e.of) ~= "Seat" then return nil end
    return types.class "Place".members[e.name] and not types.class "Seat".members[e.name]
        and ("%s is always nil on a seat: use place.%s, as in seat = function(tx, ask, seat, place)")
            :format(text_of(e) or e.name, e.name)
end)

-- Another wrapper may add fields to a request, so only a name that resembles a declared one counts.
check("field", function(e, facts)
    local req = e.of
    local third = req.kind == "variable" and req.position == 2 and req.scope.operands[3]
    if not (e.name and third and third.name == "proceed") then return nil end
    local near = not facts.request_fields[e.name] and not facts.assigned[e.name]
        and did_you_mean.nearest(e.name, facts.request_fields)
    return near and ("%s has no field '%s'; did you mean '%s'?"):format(req.name, e.name, near)
end)

-- An argument may have a kind of its own, so only a name that resembles a built-in one and lists no values counts.
check("assign", function(e, facts)
    local means, fields = e.of.name == "means" and constant(e.value), facts.constants[e.of.of]
    if type(means) ~= "string" or not fields or fields.complete ~= nil then return nil end
    local near = not argument_kinds.all()[means] and did_you_mean.nearest(means, argument_kinds.all())
    return near and ("there is no kind of argument '%s'; did you mean '%s'?"):format(means, near)
end)

-- ---- Calls ----

check("call", function(e)
    local callee = e.of
    local owner = callee.kind == "field" and types.of(callee.of)
    local class = owner and types.class(owner)
    local member = class and class.members[callee.name]
    if not owner or not class or not member then return nil end
    local object = text_of(callee.of) or owner:lower()
    if not class.methods[callee.name] then
        return not member:find "^fun" and ("%s.%s is not a function: write it without ( )"):format(object, callee.name)
    end
    return not callee.is_method and not (e.operands[1] and types.of(e.operands[1]) == owner)
        and ("%s.%s is a method: write %s:%s(...)"):format(object, callee.name, object, callee.name)
end)

check("call", function(e)
    local module = e.of.kind == "field" and e.of.name and not e.of.is_method and expressions.required(e.of.of)
    local source = module and module:find "^usher%." and host.source((module:gsub("%.", "/")))
    if not source or not source:find("\nfunction M." .. e.of.name .. "(tx,", 1, true) then return nil end
    local first = e.operands[1]
    return (not first or constant(first) or (types.of(first) or "Tx") ~= "Tx")
        and ("%s takes tx first: write %s(tx, ...)"):format(e.of.name, text_of(e.of) or e.of.name)
end)

check("function", function(f)
    local signature, first = types.signature(f), f.operands[1]
    if not signature or not signature[2] or not first or first.name ~= signature[2].name then return nil end
    return ("the first parameter of `%s` is tx: write function(tx, %s)"):format(f.stored_as.name, first.name)
end)

-- These report a failure only in their results.
check("call", function(e)
    local name = e.is_statement and (text_of(e.of) or ""):gsub("^ctx%.", "")
    local is_service = e.of.kind == "global" and (name == "http" or name == "mail")
    return name and (is_service or name:find "^usher%.[%w_]+$")
        and ("a failure of %s goes unnoticed: use assert(...)"):format(name)
end)

check("call", function(e, facts)
    local callee, needs = e.of, facts.needs
    if not needs then return nil end
    if callee.kind == "global" and (callee.name == "http" or callee.name == "mail") then
        return not needs[callee.name] and ("this is not declared: add %s = true to needs"):format(callee.name)
    end
    local key = callee.kind == "field" and callee.of.kind == "global" and callee.of.name == "usher" and callee.name
    local name = key and key:gsub("_", "-")
    if key == "call" or key == "each" then name = constant(e.operands[1]) end
    return type(name) == "string" and not needs.commands[name]
        and ("the plugin may not call `%s`: add it to needs.commands"):format(name)
end)

check("call", function(e)
    local is_rule = e.of.kind == "global" and e.of.name == "rule"
        or e.of.kind == "field" and expressions.required(e.of.of) == "usher.rules"
    return is_rule and (e.is_statement or e.variable and not e.variable.is_read)
        and ("%s has no effect until it is listed, as in rules = { %s }")
            :format(e.variable and ("'%s'"):format(e.variable.name) or "this", e.variable and e.variable.name or "...")
end)

--- Returns whether a result looks like the rejection that a rule's `check` may return.
local function is_rejection(result) return result and (type(constant(result)) == "string" or result.kind == "table") end

check("return", function(e)
    local f = e.scope
    if not types.signature(f) then return nil end
    local owner = f.stored_as.of.stored_as
    if owner and owner.name == "hooks" then
        local is_false = e.operands[1] and e.operands[1].kind == "constant" and e.operands[1].value == false
        return (is_false or is_rejection(e.operands[2]))
            and "a hook's results are ignored: call deny{} to reject the request"
    end
    return f.stored_as.name == "seat" and is_rejection(e.operands[1])
        and "this result allows the seat: return false, or call deny{} with a message"
end)

check("call", function(e)
    local list = e.of.kind == "global" and e.of.name == "ipairs" and e.operands[1]
    return list and (types.of(list) or ""):find "^table<string,"
        and ("%s has names as keys, so ipairs finds nothing: use pairs"):format(text_of(list) or "this table")
end)

check("length", function(e)
    local set = e.operands[1]
    return (types.of(set) or ""):find "^table<string,"
        and ("%s has names as keys, so its length is always 0: use next(...)"):format(text_of(set) or "this table")
end)

check("field", function(e)
    return e.name and not string[e.name] and types.of(e.of) == "string"
        and ("%s is always nil, because %s is a string; if that is JSON, use json.decode"):format(
            text_of(e) or e.name, text_of(e.of) or "the value")
end)

-- ---- Values ----

--- Returns how to write the text that identifies an object, or nil if the value is not known to be an object.
local function identifier(value)
    local class = types.class(types.of(value))
    local members = class and class.members or {}
    local key = members.label and "label" or members.id and "id" or members.name and "name"
    return key and ("%s.%s"):format(text_of(value) or "OBJECT", key)
end

--- Returns whether a comparison is right if its function serves `return_fee`. Only a function that is written under
--- its key shows what it is for.
local function may_be_return_verb(value, literal, facts)
    local field = expressions.resolve(value)
    local ask = facts.has_terms and field.name == "verb" and field.of and expressions.resolve(field.of)
    if not (ask and ask.position) or types.signature(ask.scope) then return false end
    return types.class "ReturnAsk".members.verb:find(('"%s"'):format(literal), 1, true) ~= nil
end

local function never_equal(value, other, facts)
    local name, literal = types.of(value), constant(other)
    if not name or not literal or literal == true or may_be_return_verb(value, literal, facts) then return nil end
    local problem = ("%s never equals %q"):format(text_of(value) or "the value", literal)
    if types.class(name) then
        return ("%s, because it is an object: compare %s"):format(problem, identifier(value) or "one of its fields")
    elseif name:find '^".*"$' then
        local choices = {}
        for choice in name:gmatch '"(.-)"' do choices[choice] = true end
        return not choices[literal] and problem .. did_you_mean.hint(literal, choices)
    elseif name == "string" and type(literal) == "number" then
        return ('%s, because it is a string: write "%s"'):format(problem, literal)
    end
    return name == "integer" and type(literal) == "string" and problem .. ", because it is a number: omit the quotes"
end

check("compare", function(e, facts)
    return never_equal(e.operands[1], e.operands[2], facts) or never_equal(e.operands[2], e.operands[1], facts)
end)

-- A price list may have further types, so only a name that resembles a declared one counts.
check("compare", function(e, facts)
    for i, side in ipairs(e.operands) do
        local value, literal = expressions.resolve(side), constant(e.operands[3 - i])
        if value.kind == "field" and value.name == "type" and types.of(value.of) == "Place"
            and type(literal) == "string" and not facts.types[literal] and not literal:find(".", 1, true) then
            local near = did_you_mean.nearest(literal, facts.types)
            return near and ("`types` has no ticket type '%s'; did you mean '%s'?"):format(literal, near)
        end
    end
end)

check("concat", function(e)
    for _, part in ipairs(e.operands) do
        if identifier(part) then return "an object cannot be part of a text: use " .. identifier(part) end
    end
end)

check("order", function(e)
    for _, side in ipairs(e.operands) do
        if (types.of(side) or ""):find "^%w+%[%]$" then
            return ("a list cannot be compared: its length is #%s"):format(text_of(side) or "LIST")
        end
    end
end)

local function is_tx_call(e, method)
    return e.kind == "call" and e.of.is_method and e.of.name == method and types.of(e.of.of) == "Tx"
end

check("sum", function(e)
    return is_tx_call(e.operands[1], "get") and "tx:get returns nil until the key is set: write (tx:get(key) or 0)"
end)

check("call", function(e)
    local key, ask = e.scope.stored_as and e.scope.stored_as.name, e.scope.operands[2]
    return (key == "check" or key == "seat") and ask and types.of(ask) == "Ask" and is_tx_call(e, "set")
        and "a rule cannot change data: call tx:set in a hook"
end)

check("return", function(e)
    local place, price = e.scope.operands[3], e.operands[1]
    if not (price and types.signature(e.scope) and e.scope.stored_as.name == "price") then return nil end
    for _, factor in ipairs(price.kind == "product" and price.operands or {}) do
        if factor.kind == "field" and factor.name == "count" and factor.of == place then
            return ("this is the price of one ticket: omit %s"):format(text_of(factor))
        end
    end
    -- A larger one may be the result of a percentage.
    local amount = constant(price)
    return math.type(amount) == "float" and amount > 0 and amount < 100 and amount % 1 == 0
        and ("a price is in minor units, such as cents: for %.2f, write %d"):format(amount, amount * 100)
end)

--- The classes that are userdata rather than tables.
local NATIVE = { Order = true, Event = true, Row = true, Area = true, Seat = true, Place = true }

check("call", function(e)
    local value = is_tx_call(e, "set") and e.operands[3]
    return value and NATIVE[types.of(value)] and "an object cannot be stored: store " .. identifier(value)
end)

check("assign", function(e)
    local name = e.of.kind == "field" and types.of(e.of.of)
    return name and NATIVE[name] and ("%s is read-only: use a method of tx, or keep your own data with tx:set")
        :format(text_of(e.of.of) or name:lower())
end)

-- These places accept a bare number as seconds, which readers can take for milliseconds.
local DURATION_KEYS = { every = "seconds", timeout = "seconds" }
local DURATION_FUNCTIONS = { sleep = "seconds", every = "seconds" }
-- These reject it, but only when the line runs.
local NEEDS_UNIT = { ttl = "s", hold = "ms", delay = "ms" }

local function lacks_unit(form, name, unit, value)
    return unit and type(value) == "number" and (form .. ' needs a unit: write "%s%s"'):format(name, value, value, unit)
end

local function without_unit(form, name, unit, value)
    return unit and type(value) == "number" and value ~= 0
        and (form .. ' means %s %s: add a unit, such as "10m"'):format(name, value, value, unit)
end

check("assign", function(e)
    if e.of.kind ~= "field" then return nil end
    local name, value = e.of.name, constant(e.value)
    return without_unit("%s = %s", name, DURATION_KEYS[name], value)
        or value ~= 0 and lacks_unit("%s = %s", name, NEEDS_UNIT[name], value)
end)

check("call", function(e)
    local first = e.operands[e.of.is_method and 2 or 1]
    return without_unit("%s(%s)", e.of.name, DURATION_FUNCTIONS[e.of.name], constant(first))
        or e.of.name == "repeat_after" and lacks_unit("%s(%s)", e.of.name, "ms", constant(first))
end)

check("assign", function(e, facts)
    local priced = facts.unpriced[e.of.name]
    return priced and facts.quotas[e.of.of] and ("the quota is for the ticket type '%s', which has no price%s")
        :format(e.of.name, did_you_mean.hint(e.of.name, priced))
end)

check("assign", function(e, facts)
    local text = e.of.name == "text" and constant(e.value)
    if not (text and facts.charges[text]) then return nil end
    facts.located[text] = true
    return facts.charges[text]
end)

-- Other fees and taxes can really be below 1%.
check("assign", function(e, facts)
    local percent, fields = e.of.name == "percent" and constant(e.value), facts.constants[e.of.of] or {}
    if type(percent) ~= "number" or percent <= 0 or percent >= 1 then return nil end
    return (fields.kind == "voucher" or tostring(fields.text):find "%f[%a]VAT%f[%A]")
        and ("percent = %g means %g%%: for %g%%, write percent = %g")
            :format(percent, percent, percent * 100, percent * 100)
end)

local SECONDS = { s = 1, m = 60, h = 3600, d = 86400 }

--- Returns the seconds of a time such as "-30m", which is relative to the event, or nil.
local function offset(value)
    local number, unit = tostring(value):match "^([+-]%d+)([smhd])$"
    return number and tonumber(number) * SECONDS[unit]
end

check("call", function(e, facts)
    local fields = e.of.name == "window" and e.operands[1] and facts.constants[expressions.resolve(e.operands[1])] or {}
    local from, to = offset(fields.from), offset(fields.to)
    return from and to and to < from and "the window ends before it begins: swap `from` and `to`"
end)

check("assign", function(e, facts) return e.of.name == "name" and facts.commands[constant(e.value)] end)

check("assign", function(e, facts)
    local owner = e.of.kind == "field" and e.of.of.stored_as
    local warning = owner and owner.name == "wrappers" and facts.wrappers[e.of.name]
    if warning then facts.located[warning] = true end
    return warning
end)

-- ---- State ----

--- Warns if `change` stores something in a variable that outlives the request.
local function kept_in_variable(change, target)
    while target.kind == "field" do target = target.of end
    local request = target.kind == "variable" and types.transaction_around(change)
    if not request then return nil end
    local scope = target.scope
    while scope and scope ~= request do scope = scope.scope end
    return not scope and ("'%s' outlives the request, but dry runs and rejected requests change it too, and a restart "
        .. "or a new leader loses it: use tx:get and tx:set"):format(target.name)
end

-- A cache is harmless, so only counters, marks and parts of the request count.
check("assign", function(e)
    return (e.value.kind == "sum" or constant(e.value) or types.of(e.value)) and kept_in_variable(e, e.of)
end)

check("call", function(e)
    return text_of(e.of) == "table.insert" and e.operands[1] and kept_in_variable(e, e.operands[1])
end)

-- ---- Running the checks ----

--- Collects what the checks need to know beyond one expression. Returns nil and the reason if the sandbox fails.
local function facts_about(kind, files, sources)
    local names, by_text, probed, added_globals, quotas = {}, {}, {}, {}, {}
    local constants = {} -- The constant fields of each table.
    local assigned = {} -- The names of the fields that are assigned through a variable.
    for i, file in ipairs(sources) do
        for _, e in ipairs(file.expressions) do
            if e.kind == "assign" and e.of.kind == "field" and e.of.name and e.of.of.kind == "table" then
                constants[e.of.of] = constants[e.of.of] or {}
                constants[e.of.of][e.of.name] = constant(e.value)
            end
            if e.kind == "assign" and e.of.kind == "field" and e.of.name and e.of.of.kind == "variable" then
                assigned[e.of.name] = true
            end
            local name = name_to_probe(e, i == 1 and "main" or "module")
            if name then
                local text = name.root .. " " .. table.concat(name.path, " ")
                if not by_text[text] then by_text[text], names[#names + 1] = name, name end
                probed[e] = by_text[text]
            elseif e.kind == "assign" and e.of.kind == "field" and e.of.name and e.of.of.name == "_G" then
                added_globals[e.of.name] = true
            elseif e.kind == "call" and e.of.name == "quota" and e.operands[1] then
                quotas[expressions.resolve(e.operands[1])] = true
            end
        end
    end
    local facts, problem = ask_sandbox(kind, files, names)
    if not facts then return nil, problem end
    return { kind = kind, probed = probed, added_globals = added_globals, quotas = quotas,
        charges = facts.charges or {}, located = {}, unpriced = facts.unpriced or {}, types = facts.types or {},
        commands = facts.commands or {}, wrappers = facts.wrappers or {}, constants = constants,
        request_fields = facts.request_fields or {}, assigned = assigned, needs = facts.needs,
        has_terms = facts.has_terms }
end

local function add_warnings(warnings, file, facts, files)
    local found, seen = {}, {}
    local function add(line, text)
        text = text and ("%s:%d: %s"):format(file.path, line, text)
        if text and not seen[text] then seen[text], found[#found + 1] = line, text end
    end
    for _, e in ipairs(file.expressions) do
        for _, f in ipairs(checks[e.kind] or {}) do add(e.line, f(e, facts)) end
    end
    add(internals(facts.kind, file.expressions, files))
    for _, repeated in ipairs(expressions.repeated_keys(file.expressions)) do add(repeated.line, repeated.text) end
    table.sort(found, function(a, b) return seen[a] < seen[b] or seen[a] == seen[b] and a < b end)
    table.move(found, 1, #found, #warnings + 1, warnings)
end

--- Returns the warnings about a policy or a plugin that loads. Those about a line start with "FILE:LINE: ".
---@param kind "policy"|"plugin"
---@param files table<string, string>
---@return string[]
return function(kind, files)
    local sources = expressions.reachable(files, files[kind .. ".lua"] and kind .. ".lua" or next(files) or "")
    local facts, problem = facts_about(kind, files, sources)
    if not facts then return { "the code was not searched for mistakes: " .. problem } end
    local warnings = {}
    for _, file in ipairs(sources) do add_warnings(warnings, file, facts, files) end
    local computed = {} -- The warnings about charges and wrappers that the code computes, and so have no line.
    for text, warning in pairs(facts.charges) do
        if not facts.located[text] then computed[#computed + 1] = warning end
    end
    for _, warning in pairs(facts.wrappers) do
        if not facts.located[warning] then computed[#computed + 1] = warning end
    end
    table.sort(computed)
    return table.move(computed, 1, #computed, #warnings + 1, warnings)
end
