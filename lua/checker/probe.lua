--- A policy whose command `probe` tries names in the real sandbox and on the real `tx` of a policy or a plugin, and
--- returns the errors that a request would get. It runs in a policy VM of its own, for checker/mistakes.lua.
local bundle = require "engine.bundle"
local guest_bounds = require "engine.guest_bounds"
local plugin_mistakes = require "features.plugins.mistakes"
local plugin_tx = require "features.plugins.tx"
local price_warnings = require "features.prices.price_warnings"
local runner = require "features.plugins.runner"
local wrappers = require "engine.wrappers"

local EXPOSING = 'return %s { name = "probe", price = function() return _ENV, require "module" end }'

local function load_policy(tx, files)
    local loaded
    tx:policy_put(files, "", nil, function(candidate) loaded = candidate end)
    return loaded
end

--- Returns the globals of a main file, and those of the other files.
local function environments(tx, kind)
    local files = { [kind .. ".lua"] = EXPOSING:format(kind), ["module.lua"] = "return _ENV" }
    return (kind == "policy" and load_policy(tx, files) or select(2, runner.inspect(files))).price()
end

--- Returns the value at a path of keys, or nil and the error.
local function follow(value, path)
    local done, result = pcall(function()
        for _, key in ipairs(path) do
            if type(value) ~= "table" and type(value) ~= "userdata" then break end
            value = value[key]
        end
        return value
    end)
    if done then return result end
    return nil, (tostring(result):gsub("^[^ ]*:%d+: ", ""))
end

local OF_THE_SHELL = { at = true, config = true, file = true, user = true, ca = true }

local function shell_clash(command)
    for key, option in pairs(command.options or {}) do
        local name = type(key) == "string" and key or option[1]
        if OF_THE_SHELL[name] then
            return ("in the shell, `usher` takes --%s for its own: give this option another name"):format(name)
        end
    end
end

--- Adds a warning for each command that has an option which the shell cannot pass.
local function add_shell_clashes(warnings, commands)
    for _, command in ipairs(commands or {}) do
        if command.name then
            warnings[command.name] = warnings[command.name] or shell_clash(command)
        else
            add_shell_clashes(warnings, command)
        end
    end
end

--- Returns the warnings about wrappers, and those about a policy's replacements, by the command's name.
local function wrapper_warnings(declared, policy, plugin_commands, policy_commands)
    local warnings, of_replacements = wrappers.uncovered(declared, policy_commands)
    for name, text in pairs(wrappers.unknown(declared, policy, plugin_commands)) do warnings[name] = text end
    return warnings, of_replacements
end

local function probe(tx, question)
    local out = { answers = json.list {}, commands = {}, types = {} }
    local files, roots = question.files, { tx = tx }
    for path, text in pairs(question.binary_files) do files[path] = require("usher.crypto").from_base64(text) end
    roots.main, roots.module = environments(tx, question.kind)
    if question.kind == "plugin" then
        local manifest, definition = runner.inspect(files)
        add_shell_clashes(out.commands, definition.commands)
        out.wrappers = wrapper_warnings(definition.wrappers, tx:settings(), definition.commands)
        out.request_fields = wrappers.request_fields(definition.wrappers, tx:settings(), definition.commands)
        out.needs = { http = manifest.needs.http, mail = manifest.needs.mail,
            commands = plugin_mistakes.callable_commands(manifest) }
        roots.tx = plugin_tx.new({ name = manifest.name, manifest = manifest, settings = {} }, definition, runner)
    else
        local candidate = load_policy(tx, files)
        out.charges = price_warnings.unmarked_charges(price_warnings.rulesets_of(candidate))
        out.unpriced = price_warnings.unpriced_quotas(candidate)
        out.wrappers, out.commands = wrapper_warnings(candidate.wrappers, candidate, nil, candidate.commands)
        require("features.return_fees.wrapper_advice").add(out.wrappers, candidate, files)
        out.has_terms = candidate.return_fees ~= nil
        add_shell_clashes(out.commands, candidate.commands)
        for _, open in ipairs(guest_bounds.open_commands(candidate.commands)) do out.commands[open.name] = open.text end
        out.request_fields = wrappers.request_fields(candidate.wrappers, candidate)
        for _, set in ipairs(price_warnings.rulesets_of(candidate)) do
            for _, name in ipairs(set.types or {}) do out.types[tostring(name)] = true end
        end
    end
    for i, name in ipairs(question.names) do
        local value, problem = follow(roots[name.root], name.path)
        local owner, members = #name.path > 1 and follow(roots[name.root], { name.path[1] }), {}
        for key in pairs(value == nil and type(owner) == "table" and owner or {}) do members[key] = true end
        out.answers[i] = { error = problem, is_nil = value == nil, call_error = bundle.stub_errors[value],
            members = next(members) and members }
    end
    return out
end

return policy { commands = { command { name = "probe", args = { { "question", "string" } },
    run = function(tx, req) return probe(tx, json.decode(req.question)) end } } }
