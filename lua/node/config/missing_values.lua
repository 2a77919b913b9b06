--- Runs a configuration file so that a missing environment variable or file never becomes a value.
---
--- `env` and `file` return a placeholder for what is missing, because a profile that is not in use must load without
--- it. Whatever the file computes from a placeholder is that placeholder, which validation then reports. Lua cannot
--- make a placeholder fail in a condition, where it counts as true. So the file also runs with `false` in its place,
--- and a profile that comes out differently depends on what is missing.
---
--- Released profiles also compare a placeholder, measure it or look it up, for their optional settings. That gives only
--- a warning, for which the file runs with each such comparison reversed, and with a text for each missing value. So do
--- a check that would have failed without the placeholder, and a variable whose text "false" counts as true.
---
--- This mechanism is frozen: add no kind of run and no warning (docs/internals/profiles.md).
local paths = require "node.config.paths"
local types = require "node.config.types"
local watched_operators = require "node.config.watched_operators"

local M = {}

--- What C provides (src/script/config.c).
---@class ConfigHost: PathHost
---@field text string The file's source.
---@field chunk function The compiled file.
---@field chunk_name string
---@field call fun(globals: table, chunk: function): any Runs the file, with a new limit of instructions.
---@field getenv fun(name: string): string?
---@field read fun(path: string): string?, string?, boolean? The last result says that the file does not exist.
---@field set_boolean_metatable fun(metatable: table?)

--- The result of a run that has treated something missing differently.
---@class ConfigVariant
---@field problem string What to say about a profile that differs.
---@field input? MissingInput It is set if the problem is only a warning.
---@field profiles any Nil if any profile may differ.

--- A variable or file that is missing and has no default.
---@class MissingInput
---@field reader "env"|"file"
---@field name string
---@field problem string
---@field is_compared_with_nil? boolean

--- What a run meets, and a later run can treat differently: a missing value, or a comparison of one.
---@class ConfigChoice
---@field input MissingInput
---@field is_with_nil? boolean

--- What all runs of a file share.
---@class ConfigFile
---@field host ConfigHost
---@field read function
---@field seed integer
---@field chunk function
---@field adapted? ConfigAdaptation
--- A placeholder differs from nil, as it did up to 0.7.0. That holds only in a file that fails otherwise, as with
--- `assert(env "X" ~= nil)` in a profile that is not in use.
---@field is_never_nil? boolean
---@field inputs table<string, MissingInput> By the problem of their placeholders.
---@field choices table<string, ConfigChoice>
---@field switches table<string, string> The variables with a boolean default whose text stands for false.

--- How a run differs from the first.
---@class ConfigChanges
---@field falsified? table<ConfigChoice, true> These values are `false`.
---@field present? table<ConfigChoice, true> These values are a text.
---@field reversed? table<ConfigChoice, true> These comparisons have the other outcome.
---@field switched_off? string This one of the file's `switches` is `false`.

--- The choices of a run, in the order in which it has met them.
---@class ConfigMet
---@field values ConfigChoice[]
---@field comparisons ConfigChoice[]
---@field lookups ConfigChoice[]
---@field has_failed_check? boolean With a value that is `false`, the file has called `error`, or failed an `assert`.

--- Which functions pass a placeholder on. `tonumber` does so only in a file that fails on its nil, because
--- `tonumber(env "PORT") or 6000` must keep working.
---@alias ConfigAdaptation "texts"|"numbers"

local GLOBALS = { "assert", "error", "ipairs", "next", "pairs", "select", "tonumber", "tostring", "type", "string",
    "table", "math" }
--- All names that a configuration file can use without defining them.
M.GLOBALS = { "env", "file", table.unpack(GLOBALS) }
--- Ends the search in a file that asks for ever new names.
local PROBLEMS_MAX = 200
local IN_CONDITION = ", and a condition depends on it; for a condition, write %s(%q, false)"
local SUBJECTS = { env = "the environment variable %s, which is not set", file = "the file %s, which cannot be read" }
local IN_CHECK = "has a check that does not notice %s; for a condition, write %s(%q, false)"
local AS_TRUE = "may depend on the environment variable %s, whose text `%s` counts as true in a condition; "
    .. "unset the variable, or compare its text"
local PRESENT = "1" -- It is also a number.

--- The path from which `file` has read each text.
---@type table<string, string>
M.path_of = {}

--- The problems of the files that exist only from the current folder.
---@type string[]
M.misplaced = {}

local function first_unset(...)
    for i = 1, select("#", ...) do
        local value = select(i, ...)
        if types.is_unset(value) then return value end
    end
end

local function once(value)
    return function(_, previous) return previous == nil and value or nil end
end

--- Returns a function like `f` that passes a placeholder on. `excuse` is its result if it fails on a `false`.
local function passing_on(f, name, excuse)
    return function(...)
        local unset = first_unset(...)
        for _, item in ipairs(name == "concat" and type((...)) == "table" and (...) or {}) do
            unset = unset or first_unset(item)
        end
        local results = not unset and table.pack(pcall(f, ...)) or {}
        if results[1] then return table.unpack(results, 2, results.n) end
        unset = unset or excuse or error(results[2], 2)
        return name == "gmatch" and once(unset) or unset
    end
end

--- Lets the file's library pass placeholders on. Returns a function that undoes this, because strings and the
--- validation share that library.
---@param adapted ConfigAdaptation
---@param met ConfigMet
local function adapt_library(globals, adapted, excuse, met)
    local originals, concat = {}, table.concat
    for name, f in pairs(string) do originals[name] = f end
    for name, f in pairs(originals) do rawset(string, name, passing_on(f, name, excuse)) end
    rawset(table, "concat", passing_on(concat, "concat", excuse))
    globals.tostring = passing_on(tostring, "tostring", excuse)
    if adapted == "numbers" then
        function globals.tonumber(value, ...)
            return first_unset(value, value == false and excuse) or tonumber(value, ...)
        end
    end
    if excuse then -- The first run has passed the file's own checks, which may be about any profile.
        function globals.assert(...)
            met.has_failed_check = met.has_failed_check or not ...
            return ...
        end
        function globals.error()
            met.has_failed_check = true
            return excuse
        end
    end
    return function()
        for name, f in pairs(originals) do rawset(string, name, f) end
        rawset(table, "concat", concat)
    end
end

--- Returns the file's globals. `lacking(input, problem)` gives the value of something that is missing.
---@param file ConfigFile
---@param changes ConfigChanges
local function new_globals(file, changes, lacking)
    local globals, host, read = {}, file.host, file.read
    for _, name in ipairs(GLOBALS) do globals[name] = _G[name] end
    function globals.env(name, default)
        if types.is_unset(name) then return name end
        if type(name) ~= "string" then error("env needs the name of a variable", 2) end
        local text = host.getenv(name)
        if text and type(default) == "boolean" and types.as_boolean(text) == false then
            file.switches[name] = text
            if changes.switched_off == name then return false end
        end
        local value = text or default
        if value ~= nil then return value end
        local problem = ("the environment variable %s is not set"):format(name)
        return lacking({ reader = "env", name = name, problem = problem }, problem .. "; set it, or give env a default")
    end
    function globals.file(path, default)
        if types.is_unset(path) or path == false then return path end
        if type(path) ~= "string" then error("file needs a path", 2) end
        local text, why, is_absent = read(path)
        if text then return text end
        if is_absent and default ~= nil then return default end
        local problem = ("cannot read %s: %s"):format(path, why)
        return lacking({ reader = "file", name = path, problem = problem }, problem)
    end
    return globals
end

--- Returns a function that reads each file only once, so that all runs see the same text.
local function new_reader(host)
    local known = {}
    local function read(written)
        local path = paths.placed(host, written)
        local found = not host.locate(path) and host.locate(written)
        if found then -- The profile still loads, so that one check can name all its problems.
            table.insert(M.misplaced, ("file %q: %s"):format(written, paths.misplaced(found, path)))
            path = written
        end
        local text, why, is_absent = host.read(path)
        if not text then return nil, why, is_absent end
        if text:find("\0", 1, true) then return nil, "it is not a text file" end
        text = text:gsub("^\u{FEFF}", ""):gsub("[\r\n]+$", "") -- Drop a byte order mark and final line breaks.
        M.path_of[text] = path
        return text
    end
    return function(path)
        known[path] = known[path] or table.pack(read(path))
        return table.unpack(known[path], 1, known[path].n)
    end
end

--- Runs the file. Returns whether it has succeeded, its result or error, and what it has met.
---@param file ConfigFile
---@param changes ConfigChanges
---@return boolean, any, ConfigMet
local function run_once(file, changes)
    local met, is_met = { values = {}, comparisons = {}, lookups = {} }, {}
    local function meet(kind, input, other)
        local id = kind .. " " .. input.problem .. " " .. other
        local choice = file.choices[id] or { input = input, is_with_nil = other == "nil" }
        if not is_met[choice] then table.insert(met[kind], choice) end
        file.choices[id], is_met[choice] = choice, true
        return choice
    end
    local function input_of(value) return types.is_unset(value) and file.inputs[value.problem] or nil end

    local is_false_nil = false -- A `false` that stands for a placeholder must compare as that does.
    local globals = new_globals(file, changes, function(found, problem)
        local input = file.inputs[problem] or found
        file.inputs[problem] = input
        local choice = meet("values", input, "")
        if changes.present and changes.present[choice] then return PRESENT end
        if not (changes.falsified and changes.falsified[choice]) then return types.unset(problem) end
        is_false_nil = is_false_nil or input.is_compared_with_nil == true and not file.is_never_nil
        return false
    end)
    local function is_equal(a, b)
        local input, other = input_of(a), b
        if not input then input, other = input_of(b), a end
        if not input then return is_false_nil and not a and not b or nil end
        input.is_compared_with_nil = input.is_compared_with_nil or other == nil
        local choice = meet("comparisons", input, type(other) == "string" and "=" .. other or type(other))
        local outcome = a == b or other == nil and not file.is_never_nil
        if changes.reversed and changes.reversed[choice] then return not outcome end
        return outcome
    end
    globals[watched_operators.GLOBAL] = watched_operators.watcher(is_equal, function(key)
        if input_of(key) then meet("lookups", input_of(key), "") end
    end)

    local excuse = changes.falsified and types.unset "a value is missing"
    local adapted = file.adapted
    local restore = adapted and adapt_library(globals, adapted, excuse, met)
    file.host.set_boolean_metatable(excuse and types.absorbing(function() return excuse end))
    math.randomseed(file.seed)
    local ok, result = pcall(file.host.call, globals, file.chunk)
    if restore then restore() end
    file.host.set_boolean_metatable(nil)
    return ok, result, met
end

--- Runs the file with the fewest adaptations that let it succeed, and leaves those in `file`.
---@param file ConfigFile
---@return any profiles, ConfigMet met
local function run_adapted(file)
    local ok, profiles, met = run_once(file, {})
    if met.values[1] then
        local text = watched_operators.rewritten(file.host.text)
        file.chunk = text and load(text, file.host.chunk_name, "t") or file.chunk
        for attempt = 1, 4 do
            file.adapted, file.is_never_nil = attempt % 2 == 1 and "texts" or "numbers", attempt > 2
            ok, profiles, met = run_once(file, {})
            if ok then break end
        end
    end
    if not ok then error(profiles, 0) end
    return profiles, met
end

--- Calls `try` for each choice alone, and then with those before it, because `env "A" or env "B"` changes only if both
--- do. `try` returns the choices that it has met, which are tried too.
---@param first ConfigChoice[]
---@param try fun(choice: ConfigChoice, changed: table<ConfigChoice, true>): ConfigChoice[]
local function explore(first, try)
    local choices, is_listed, is_tried = {}, {}, {}
    local function add(met)
        for _, choice in ipairs(met) do
            if not is_listed[choice] and #choices < PROBLEMS_MAX then
                choices[#choices + 1], is_listed[choice] = choice, true
            end
        end
    end
    add(first)
    for i, choice in ipairs(choices) do
        is_tried[choice] = true
        add(try(choice, { [choice] = true }))
        if i > 1 then add(try(choice, is_tried)) end
    end
end

---@param choice ConfigChoice
---@return ConfigVariant
local function warning_variant(choice, profiles)
    local input = choice.input
    local remedy = choice.is_with_nil and "replace the comparison with the condition %s(%q, false)"
        or 'give it a default, as in %s(%q, "DEFAULT")'
    local problem = ("may depend on %s; provide it, or %s"):format(SUBJECTS[input.reader]:format(input.name),
        remedy:format(input.reader, input.name))
    return { problem = problem, input = input, profiles = profiles }
end

--- Tells whether some profile has the placeholder with this problem. Validation then refuses that profile.
local function is_used(value, problem, seen)
    if types.is_unset(value) then return value.problem == problem end
    if type(value) ~= "table" or seen[value] then return false end
    seen[value] = true
    for _, member in pairs(value) do
        if is_used(member, problem, seen) then return true end
    end
    return false
end

--- Returns the warning for a check that a placeholder has passed, unless a profile needs that placeholder anyway.
---@param file ConfigFile
---@param input MissingInput
---@return ConfigVariant?
local function check_variant(file, input, profiles)
    for problem, other in pairs(file.inputs) do
        if other == input and is_used(profiles, problem, {}) then return nil end
    end
    local subject = SUBJECTS[input.reader]:format(input.name)
    return { problem = IN_CHECK:format(subject, input.reader, input.name), input = input }
end

--- Runs the file, and returns its result and the variants of that.
---@param host ConfigHost
---@return any profiles, ConfigVariant[] variants
function M.run(host)
    ---@type ConfigFile
    local file = { host = host, read = new_reader(host), seed = math.random(0), chunk = host.chunk, inputs = {},
        choices = {}, switches = {} }
    local profiles, first = run_adapted(file)
    local variants, switches, checked = {}, types.sorted_keys(file.switches), {}
    explore(first.values, function(choice, falsified)
        local has_run, result, met = run_once(file, { falsified = falsified })
        local problem = choice.input.problem .. IN_CONDITION:format(choice.input.reader, choice.input.name)
        variants[#variants + 1] = has_run and { problem = problem, profiles = result } or nil
        local is_explained = false
        for other in pairs(falsified) do is_explained = is_explained or checked[other] end
        if met.has_failed_check and not is_explained then
            checked[choice] = true
            variants[#variants + 1] = check_variant(file, choice.input, profiles)
        end
        return met.values
    end)
    explore(first.comparisons, function(choice, reversed)
        local has_run, result, met = run_once(file, { reversed = reversed })
        variants[#variants + 1] = warning_variant(choice, has_run and result or nil)
        return met.comparisons
    end)
    for _, choice in ipairs(first.values) do
        local has_run, result = run_once(file, { present = { [choice] = true } })
        variants[#variants + 1] = has_run and warning_variant(choice, result) or nil
    end
    for _, choice in ipairs(first.lookups) do variants[#variants + 1] = warning_variant(choice, nil) end
    for _, name in ipairs(switches) do
        local has_run, result = run_once(file, { switched_off = name })
        local problem = AS_TRUE:format(name, file.switches[name])
        variants[#variants + 1] = { problem = problem, input = { reader = "env", name = name, problem = problem },
            profiles = has_run and result or nil }
    end
    return profiles, variants
end

--- Returns the path of the first difference between a value and its variant, or nil. Placeholders match anything.
---@param path string
---@param value any
---@param variant any
---@return string?
function M.difference(path, value, variant)
    if types.is_unset(value) or value == variant then return nil end
    if variant == false and types.as_boolean(value) == false then return nil end -- The key converts the text.
    if type(value) ~= "table" or type(variant) ~= "table" then return path end
    for _, side in ipairs { value, variant } do
        for _, key in ipairs(types.sorted_keys(side)) do
            local found = M.difference(types.path_to(path, key), value[key], variant[key])
            if found then return found end
        end
    end
end

return M
