--- Compares a script's calls of commands with their definitions, and finds the writes whose failure it would miss.
local codecs = require "base.codecs"
local did_you_mean = require "base.did_you_mean"
local request_words = require "base.request_words"
local set_of = require("base.collections").set_of
local sorted_keys = require("base.collections").sorted_keys
local text_of = require "base.argument_text"
local wording = require "checker.scripts.wording"

local shown = wording.shown

---@type ScriptCheck[]
local checks = {}
local function check(f) checks[#checks + 1] = { kind = "call", run = f } end

-- ---- Values ----

local IDS = set_of "event order chart customer"
local WHOLE_NUMBERS = { int = "a whole number", money = "a whole number of minor units, such as cents" }

local function wrong_literal(argument, literal)
    if argument.choices then
        local choices = {}
        for _, choice in ipairs(argument.choices) do choices[choice:lower()] = true end
        return not choices[tostring(literal):lower()]
            and ("cannot be '%s'%s"):format(literal, did_you_mean.hint(literal, choices))
    elseif argument.type == "bool" and argument.option and (literal == "false" or literal == "no" or literal == 0) then
        return "is on for any value but false and nil"
    elseif argument.type == "money" and math.type(literal) == "float" and literal > 0 and literal < 100 then
        return ("is in minor units, such as cents: for %.2f, write %.0f"):format(literal, literal * 100)
    elseif WHOLE_NUMBERS[argument.type] then
        local is_whole = text_of(literal, argument):find "^[+-]?%d+$"
        return not is_whole and ("must be %s, not %s"):format(WHOLE_NUMBERS[argument.type], literal)
    end
    return argument.type == "duration" and type(literal) == "string" and not codecs.duration(literal)
        and ("must be a duration such as \"15m\" or \"2h\", not '%s'"):format(literal)
end

--- Returns whether a number is computed like `price * 0.1` or `price * percent / 100`.
local function is_percentage(script, e)
    for _, factor in ipairs(e.kind == "product" and e.operands or {}) do
        if (tonumber(script.flow:constant(factor)) or 0) % 1 ~= 0 then return true end
    end
    return e.kind == "quotient" and script.flow:constant(e.operands[2]) == 100
end

--- Returns what an expression identifies, if it is an ID from a response.
local function meaning_of(script, e)
    local owner = e.kind == "field" and script.types:of(e.of)
    if not (owner and owner.is_response) then return nil end
    return IDS[e.name] and e.name or e.name == "id" and owner.fields.order and owner.fields.seats and "order"
end

local function wrong_value(script, argument, value)
    local literal, origin, kind = script.flow:constant(value), script.flow:origin(value), script.types:kind(value)
    local wanted = IDS[argument.means] and argument.means or argument.type
    if literal then -- The script may send one of its settings only if that has another value.
        return wrong_literal(argument, literal), value ~= origin and script.compared[origin]
    elseif kind == "function" or kind == "object" and (IDS[wanted] or WHOLE_NUMBERS[wanted]) then
        return ("cannot be %s, which is %s"):format(shown(value), wording.KINDS[kind])
    elseif WHOLE_NUMBERS[wanted] and (origin.kind == "quotient" or is_percentage(script, origin)) then
        return ("must be %s: round it, as with //"):format(WHOLE_NUMBERS[wanted]), not is_percentage(script, origin)
    elseif origin.kind == "key" and kind == "number" and (wanted == "order" or wanted == "seat") then
        return ("cannot be a position in a list: write for _, %s in ..."):format(shown(value)), wanted == "seat"
    end
    for _, candidate in ipairs(argument.choices and not script.compared[origin] and script.flow:candidates(value)
        or {}) do
        local problem = script.flow:constant(candidate) and wrong_literal(argument, script.flow:constant(candidate))
        if problem then return problem end
    end
    if value.kind == "variable" and origin.kind == "nil" and value.is_hidden then
        return ("is always nil, because a second `local %s` hides this variable"):format(value.name)
    end
    local meaning = meaning_of(script, origin)
    local is_fixed = wanted == "order" or wanted == "money" or wanted == "event" and meaning ~= "chart"
    return meaning and is_fixed and meaning ~= wanted
        and ("cannot be %s, which is the %s's ID"):format(shown(value), meaning)
end

-- ---- Arguments ----

--- Returns all arguments of a command by their keys in Lua, and the list of the positional ones.
local function arguments_of(definition)
    local by_key, positional = {}, {}
    for _, key in ipairs(request_words.COMMON_OPTIONS) do
        by_key[key] = { name = key, option = true, type = key ~= "request" and key ~= "min_index" and "bool" }
    end
    for _, argument in ipairs(definition.args) do
        by_key[argument.name:gsub("-", "_")] = argument
        if not argument.option then positional[#positional + 1] = argument end
    end
    return by_key, positional
end

--- Returns whether a computed word may start with "--".
local function may_be_option(script, value, depth)
    local e = script.flow:origin(value)
    if e.kind == "constant" then return tostring(e.value):find "^%-%-" end
    for _, list in pairs(depth > 0 and { e.operands, e.later, e.later and { e.value } } or {}) do
        for _, part in ipairs(list) do
            if may_be_option(script, part, depth - 1) then return true end
        end
    end
end

--- What a call passes to a command.
---@class GivenArguments
---@field named table<string, Expression[]>
---@field unnamed Expression[]
---@field is_open? boolean Whether there may be more.
---@field shared? Expression Their table, if it may lack some of them at this call.
---@field has_all_names? boolean Whether those can only be unnamed.

--- Reads arguments that are written as on the command line.
---@return GivenArguments
local function from_words(script, call, by_key)
    local given, at = { named = {}, unnamed = {}, is_open = call.is_open }, 1
    while call.operands[at] do
        local word = call.operands[at]
        local name, rest = tostring(script.flow:constant(word)):match "^%-%-([%w_-]+)(=?)"
        if name then
            local key = name:gsub("-", "_")
            local has_value = rest == "" and (by_key[key] or {}).type ~= "bool"
            given.named[key], at = { has_value and call.operands[at + 1] or nil }, at + (has_value and 1 or 0)
        elseif may_be_option(script, word, 2) then
            given.is_open = true
            break
        else
            table.insert(given.unnamed, word)
        end
        at = at + 1
    end
    return given
end

---@return GivenArguments
local function given_by(script, call, by_key)
    local only = call.form ~= "batch" and #call.operands == 1 and call.operands[1]
    local known = only and script.types:of(only)
    if not only or known and known.kind ~= "table" and known.kind ~= "list" and known.kind ~= "map"
        and (known.kind ~= "object" or known.is_response) then
        return from_words(script, call, by_key)
    end
    local source = known and known.source or { operands = {} }
    return { named = script.flow.members[source] or {}, unnamed = source.operands,
        shared = known and known.source and script.flow:may_differ(source, only) and source or nil,
        has_all_names = source == only and not script.flow.stored[source],
        is_open = source ~= only or source.is_open or script.flow.stored[source] ~= nil }
end

--- Returns a key of a table that is an option of the command.
local function option_in(script, value, by_key)
    for _, key in ipairs(sorted_keys(script.flow.members[script.flow:origin(value)] or {})) do
        if by_key[key] and by_key[key].option then return key end
    end
end

--- Returns whether the script also passes a table to a command that takes this key.
local function is_for_other_command(script, source, key)
    for _, call in ipairs(script.command_calls) do
        local has_table = call.operands[1] and (script.types:of(call.operands[1]) or {}).source == source
        if has_table and (call.definition or {}).args and arguments_of(call.definition)[key] then return true end
    end
    return false
end

---@param report_finding fun(text: any, is_doubtful?: any)
local function check_arguments(script, call, report_finding)
    local name, usage = call.name, call.definition.usage:gsub(" %[%-%-.*", "")
    local by_key, positional = arguments_of(call.definition)
    if call.form == "each" then by_key.limit = by_key.limit or { name = "limit", option = true, type = "int" } end
    local given, at = given_by(script, call, by_key), 1
    local function report(text, is_doubtful) report_finding(text, is_doubtful or given.shared) end
    local function check_value(argument, value)
        local problem, is_doubtful = wrong_value(script, argument, value)
        report(problem and ("`%s` of %s %s"):format(argument.name, name, problem), is_doubtful)
    end
    for _, key in ipairs(sorted_keys(given.named)) do
        if by_key[key] then
            for _, value in ipairs(given.named[key]) do check_value(by_key[key], value) end
        elseif not (given.shared and script.flow.updates[given.shared]
            and is_for_other_command(script, given.shared, key)) then
            return report(("%s takes no argument `%s`%s"):format(name, key, did_you_mean.hint(key, by_key)),
                not script.commands.is_complete and not did_you_mean.nearest(key, by_key))
        end
    end
    local last, receiver = given.unnamed[#given.unnamed], positional[math.min(#given.unnamed, #positional)]
    local takes_table = receiver and (receiver.many or #given.unnamed <= #positional)
        and (receiver.type == "json" or receiver.type == "string")
    local option = last and not takes_table and not script.flow:member(last, "seat") and option_in(script, last, by_key)
    if option then return report(("%s takes its arguments and `%s` in one table"):format(name, option)) end
    for _, argument in ipairs(positional) do
        if not given.named[argument.name:gsub("-", "_")] then
            if not given.unnamed[at] and argument.required and not given.is_open then
                return report(("%s needs `%s`; usage: %s"):format(name, argument.name, usage))
            end
            for i = at, argument.many and #given.unnamed or math.min(at, #given.unnamed) do
                check_value(argument, given.unnamed[i])
                at = i + 1
            end
        end
    end
    for _, argument in ipairs(given.is_open and not given.has_all_names and {} or call.definition.args) do
        -- A declaration cannot require an option, so the command says it at the end of the option's help.
        report(argument.option and (argument.help or ""):find "; required$"
            and not given.named[argument.name:gsub("-", "_")] and ("%s needs `%s`"):format(name, argument.name))
    end
    local surplus = given.unnamed[at]
    report(surplus and script.types:kind(surplus) ~= "nil" and not (given.is_open and surplus == last)
        and ("%s has no place for %s; usage: %s"):format(name, shown(surplus), call.definition.usage))
end

local function check_call(script, call, report, is_probe)
    if not call.definition then
        local names, is_complete = script.commands.names(), script.commands.is_complete
        local near = did_you_mean.nearest(call.name, names)
        local advice = near and ("did you mean '%s'?"):format(call.form == "named" and near:gsub("-", "_") or near)
        return report(("there is no %scommand '%s'; %s"):format(is_complete and "" or "built-in ", call.name,
            advice or "`help` lists them"), (is_probe or not is_complete) and not wording.misspelled(call.name, names))
    end
    if call.definition.args then check_arguments(script, call, report) end
end

check(function(e, script)
    local call = script.types:command_call(e)
    if not call then
        local takes_name = (e.of.name == "each" or e.of.name == "call") and e.of.kind == "field"
            and script.types:kind(e.of.of) == "commands" and not script.commands.find "each"
        return takes_name and script.types:kind(e.operands[1]) == "table"
            and ('the name of the command comes first, as in usher.%s("orders", { ... })'):format(e.of.name)
    end
    -- With these forms, a script can find out whether a command exists.
    local is_probe = call.is_protected or call.form == "call" and (e.is_tested or e.results[3])
    check_call(script, call, function(...) script.report(e, ...) end, is_probe)
    local response = call.form == "each" and script.types:response(call)
    return response and response.kind ~= "list" and response.kind ~= "mixed"
        and ("%s does not return a list, which usher.each needs"):format(call.name)
end)

check(function(e, script)
    for _, item in ipairs(script.types:callee(e) == "script.batch" and script.flow:items(e.operands[1]) or {}) do
        local words = script.flow:origin(item)
        local name = words.kind == "table" and script.flow:constant(words.operands[1])
        if type(name) == "string" then
            local place, definition = { line = words.line, scope = words.scope }, script.commands.find(name)
            check_call(script, { form = "batch", name = name, definition = definition,
                is_open = words.is_open or words ~= item,
                    operands = table.move(words.operands, 2, #words.operands, 1, {}),
            }, function(...) script.report(place, ...) end)
            local option = definition and definition.args and option_in(script, words, (arguments_of(definition)))
            script.report(place, option and not script.flow.read[option]
                and ('a batch ignores the key `%s`: write "--%s"'):format(option, (option:gsub("_", "-"))))
        end
    end
end)

-- ---- Results ----

--- A variable whose name starts with `_` says that a result is ignored on purpose.
local function is_ignored(e)
    if e.is_statement then return true end
    local is_deliberate = true
    for _, result in ipairs(e.results) do
        if not result.variable or result.variable.is_read then return false end
        is_deliberate = is_deliberate and result.variable.name:find "^_" ~= nil
    end
    return not is_deliberate
end

local function is_write(call)
    local definition = call and call.form ~= "each" and call.definition
    return definition and definition.kind and not definition.read
        and (definition.kind == "transaction" or definition.about_node ~= "reports" and definition.access ~= "public")
end

local UNNOTICED = "a failure of %s goes unnoticed: use assert(...), or `local _ =` if it does not matter"

check(function(e, script)
    local call, name = script.types:command_call(e), script.types:callee(e)
    if call and call.is_protected then
        return is_write(call) and (e.is_statement or e.is_tested or e.variable and not e.results[2])
            and ("pcall does not notice that %s is rejected: test the command's own result"):format(call.name),
            e.is_statement or e.variable and not e.variable.is_read
    end
    if not is_ignored(e) then return nil end
    if is_write(call) then return UNNOTICED:format(shown(e.of)) end
    if name == "http" or name == "mail" then return UNNOTICED:format(name), true end
    if name == "script.batch" and not e.operands[2] then
        return "the failures of the batch go unnoticed: look at the list that it returns"
    end
    for _, result in ipairs(script.flow.returned[script.flow:origin(e.of)] or {}) do
        if is_write(script.types:command_call(result)) then return UNNOTICED:format(shown(e.of)) end
    end
end)

checks[#checks + 1] = { kind = "assign", run = function(e, script)
    local name = e.of.kind == "global" and e.of.name
    return name and not name:find "^_" and not script.flow.read[name] and is_write(script.types:command_call(e.value))
        and not e.value.results[2] and UNNOTICED:format(shown(e.value.of))
end }

return checks
