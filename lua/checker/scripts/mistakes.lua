--- Finds mistakes in a client script or a node script, without running it. They are errors, apart from what a
--- correct script may also contain, which is only a warning.
local expressions = require "checker.expressions"
local internals = require "checker.internals"
local library_loading = require "checker.scripts.library_loading"
local new_flow = require "checker.scripts.flow"
local new_types = require "checker.scripts.inference"
local set_of = require("base.collections").set_of

---@class ScriptSource
---@field name string
---@field text string
---@field kind? "client"|"node" By default, a script that registers something is a node script.
---@field modules? table<string, string> All files that it can require, if they are known.
---@field libraries? table<string, true> Those of them that are somebody else's, and are not checked.

---@class ScriptFinding
---@field text string It starts with "FILE:LINE: ".
---@field is_error boolean
---@field stops_loading? boolean

---@class ScriptCheck
---@field kind string The kind of the expressions that it looks at.
---@field run fun(e: Expression, script: CheckedScript): any, any, boolean? Returns a message if it finds a mistake,
--- whether that is doubtful, and whether it keeps a node script from loading.

---@class CheckedScript: ScriptSource
---@field files { path: string, expressions: FileExpressions }[]
---@field file { path: string, expressions: FileExpressions } The one that is being checked.
---@field is_module boolean Whether that is not the main file.
---@field flow ScriptFlow
---@field types ScriptTypes
---@field commands KnownCommands
---@field command_calls CommandCall[]
---@field registrations table<Expression, true> The calls that define a handler or a command.
---@field position table<Expression, integer> The order within a function.
---@field tested table<string, true> The names of the fields that are used as conditions.
---@field compared table<Expression, true> The origins of the values that are compared.
---@field sets_globals? boolean Whether it sets globals through `_ENV` or `_G`.
---@field defined table<string, table> The jobs and commands of all scripts that are checked together.
---@field globals_of table<table, table<string, true>> The globals that each file reads.
---@field report fun(place: { line: integer, scope: Expression }, text: any, is_doubtful?: any, stops?: boolean)

local checks = {}
for _, list in ipairs { require "checker.scripts.names", require "checker.scripts.values",
    require "checker.scripts.calls", (require "checker.scripts.commands") } do
    for _, check in ipairs(list) do
        checks[check.kind] = checks[check.kind] or {}
        table.insert(checks[check.kind], check.run)
    end
end

local REGISTERS = set_of "on on_job every check"
local ADDS_COMMANDS = set_of "policy plugin scripts"

local function note_registration(script, e)
    local name, flow = not script.flow.globals[e.of.name] and e.of.name, script.flow
    script.registrations[e] = (name == "command" or REGISTERS[name] and e.operands[2] ~= nil) or nil
    if name == "command" and script.kind ~= "client" then
        script.commands.expect(flow:constant(flow:member(e.operands[1], "name")))
        for _, alias in ipairs(flow:items(flow:member(e.operands[1], "aliases"))) do
            script.commands.expect(flow:constant(alias))
        end
    end
end

--- Collects what the checks need to know beyond one expression.
---@return CheckedScript
local function read(source, commands, defined)
    local texts = { [source.name] = source.text:gsub("^#[^\n]*", "") }
    for path, text in pairs(source.modules or {}) do
        if not (source.libraries or {})[path] then texts[path] = texts[path] or text end
    end
    local files = expressions.reachable(texts, source.name)
    local flow = new_flow(files)
    local script = { name = source.name, kind = source.kind, modules = source.modules, files = files, flow = flow,
        types = new_types(flow, commands), commands = commands, command_calls = {}, registrations = {}, position = {},
        tested = {}, compared = {}, libraries = source.libraries, defined = defined, globals_of = {} }
    for n, file in ipairs(files) do
        script.is_module, script.globals_of[file] = n > 1, {}
        for i, e in ipairs(file.expressions) do
            script.position[e] = i
            if e.kind == "global" then script.globals_of[file][e.name] = true end
            if e.name and e.is_tested then script.tested[e.name] = true end
            if e.kind == "call" and e.of.kind == "global" then note_registration(script, e) end
            local owner = e.kind == "assign" and e.of.kind == "field" and e.of.of.name
            script.sets_globals = script.sets_globals or owner == "_ENV" or owner == "_G"
            for _, side in ipairs(e.kind == "compare" and e.operands or {}) do
                script.compared[flow:origin(side)] = true
            end
        end
    end
    script.kind = script.kind or next(script.registrations) and "node" or "client"
    return script
end

local function list_command_calls(script)
    for _, file in ipairs(script.files) do
        for _, e in ipairs(file.expressions) do
            local call = script.types:command_call(e)
            script.command_calls[#script.command_calls + 1] = call
            if call and call.operands[1] and ADDS_COMMANDS[call.name] then script.commands.expect(nil) end
        end
    end
end

--- Returns the functions that the main file is seen to call or pass on, directly or not.
local function functions_in_use(script)
    local used, has_grown = {}, true
    local function is_used(f)
        for _, call in ipairs(script.flow.calls[f] or {}) do
            if used[call.scope] then return true end
        end
        for _, use in ipairs(script.flow.passed[f] or {}) do
            if used[use.call.scope] then return true end
        end
    end
    while has_grown do
        has_grown = false
        for n, file in ipairs(script.files) do
            for _, e in ipairs(file.expressions) do
                local f = e.kind == "function" and used[e.scope] and e or e.scope
                if not used[f] and (n == 1 or not f.scope or f == e and is_used(f)) then
                    used[f], has_grown = true, true
                end
            end
        end
    end
    return used
end

local function add_findings(findings, script)
    list_command_calls(script)
    local found, seen, number_of, used = {}, {}, {}, nil
    for n, file in ipairs(script.files) do
        if file.expressions[1] then number_of[file.expressions[1].scope] = n end
    end
    function script.report(place, text, is_doubtful, stops)
        if not text then return end
        local top = place.scope
        while top.scope do top = top.scope end
        local n = number_of[top]
        -- A module may have functions for other programs, or be a copy of a library that knows nothing of Usher.
        used = used or n > 1 and functions_in_use(script)
        local is_unused = n > 1 and not (used or {})[place.scope]
        if is_unused and not script.globals_of[script.files[n]].usher then return end
        local path = n == 1 and script.name or (script.name:match "^.*/" or "") .. script.files[n].path
        text = ("%s:%d: %s"):format(path, place.line, text):gsub("%c", "?")
        if seen[text] then return end
        seen[text] = n << 32 | place.line
        found[#found + 1] = { text = text, is_error = not (is_doubtful or is_unused),
            stops_loading = stops and not place.scope.scope or nil }
    end
    for n, file in ipairs(script.files) do
        script.file, script.is_module = file, n > 1
        for _, e in ipairs(file.expressions) do
            for _, run in ipairs(checks[e.kind] or {}) do script.report(e, run(e, script)) end
        end
        local scope = (file.expressions[1] or {}).scope
        local line, warning = internals("script", file.expressions, script.modules or {})
        script.report({ line = line, scope = scope }, warning, not script.modules)
        for _, repeated in ipairs(expressions.repeated_keys(file.expressions)) do
            script.report({ line = repeated.line, scope = scope }, repeated.text)
        end
    end
    table.sort(found, function(a, b)
        return seen[a.text] < seen[b.text] or seen[a.text] == seen[b.text] and a.text < b.text
    end)
    table.move(found, 1, #found, #findings + 1, findings)
    library_loading(script, findings)
end

local function names_write(script)
    for _, call in ipairs(script.command_calls) do
        if call.definition and not (call.definition.read or call.definition.read_only) then return true end
    end
    for _, file in ipairs(script.files) do
        for _, e in ipairs(file.expressions) do
            if e.kind == "call" and script.types:callee(e) == "script.batch" then return true end
        end
    end
    return false
end

--- A file that does not compile has no findings.
---@param sources ScriptSource[] Node scripts are checked together, because they can call each other's commands.
---@param commands KnownCommands
---@return ScriptFinding[] findings
---@return fun(): boolean may_write Tells whether the first script is seen to call a command that writes.
return function(sources, commands)
    local scripts, findings, defined = {}, {}, {}
    for i, source in ipairs(sources) do scripts[i] = read(source, commands, defined) end
    for _, script in ipairs(scripts) do
        local is_done, why = pcall(add_findings, findings, script)
        if not is_done then
            table.insert(findings, { text = ("%s:1: the check has failed: %s"):format(script.name, why),
                is_error = true })
        end
    end
    return findings, function() return select(2, pcall(names_write, scripts[1])) == true end
end
