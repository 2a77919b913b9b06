-- Reads the built-in commands from their Lua files, so that generating the manual needs no build. The result has the
-- form that `commands` returns, and spec/shop/functional/manual/command_reference_spec.lua checks that the two are
-- equal.
local tree = require "base.source_tree"

local M = {}

local OPTION_PLACEHOLDERS = { duration = "DURATION", json = "JSON", int = "N" }

local function argument_of(spec, option, is_in_secret)
    local name, kind = spec[1], type(spec[2]) == "table" and "one_of" or spec[2]
    local choices = type(spec[2]) == "table" and spec[2] or spec.choices
    local placeholder = spec.meta or choices and table.concat(choices, "|") or option and OPTION_PLACEHOLDERS[kind]
        or (spec.many and name:gsub("s$", "") or name):upper()
    return { name = name, type = kind, option = option, required = not (option or spec.optional or spec.default),
        many = spec.many or false, value = placeholder, choices = choices,
        default = spec.default and tostring(spec.default), complete = spec.complete and true, help = spec.help,
        means = spec.means, personal = spec.personal, selects = spec.selects,
        empty_is_all = spec.empty_is_all,
        secret = spec.secret or spec.personal or is_in_secret and (not option or name == "after") or nil }
end

local function usage_of(name, arguments)
    local words = { name }
    for _, argument in ipairs(arguments) do
        local dots, word = argument.many and "..." or "", argument.value
        if argument.option then
            word = ("[--%s%s]%s"):format(argument.name, argument.type == "bool" and "" or " " .. word, dots)
        else
            word = (argument.required and "%s%s" or "[%s%s]"):format(word, dots)
        end
        words[#words + 1] = word
    end
    return table.concat(words, " ")
end

local function unwrap(text)
    return (text:gsub("%s+", function(blanks) return blanks:find "\n%s*\n" and "\n\n" or " " end))
end

--- Returns the lowest staff role that may run a command, as command_staff_role() in src/command/permission.c does.
local function staff_role_of(spec)
    if spec.staff_role then return spec.staff_role end
    if spec.audience == "usher" and spec.access ~= "public" then return "none" end
    if spec.access == "operator" and spec.kind == "node" then return "none" end
    return require("features.access.staff").role_for(spec)
end

local function definition_of(spec, part)
    local arguments = {}
    for _, one in ipairs(spec.args or {}) do arguments[#arguments + 1] = argument_of(one, false, spec.secret) end
    for _, one in ipairs(spec.options or {}) do arguments[#arguments + 1] = argument_of(one, true, spec.secret) end
    return { name = spec.name, aliases = spec.aliases or {}, kind = spec.kind, group = spec.group, access = spec.access,
        read = spec.read, summary = spec.summary, usage = usage_of(spec.name, arguments), example = spec.example,
        args = arguments, since = spec.since, description = spec.description and unwrap(spec.description),
        response = spec.response, errors = spec.errors or {}, console_only = spec.console_only,
        audience = spec.audience, about_node = spec.about_node, read_only = spec.in_dry_run == "run" or nil,
        staff_role = staff_role_of(spec), part = part }
end

local globals = setmetatable({}, { __index = _G })

local loaded = { ["base.compiled_feature_files"] = { lists = tree.feature_files(), parts = tree.feature_parts() },
    ["base.host"] = { names = function() return tree.names "" end, json = {} } }

--- Loads a built-in module. One that cannot load without the build is replaced by an empty table.
---@param name string
---@return any
function M.require(name)
    if not loaded[name] then
        loaded[name] = {}
        local path = package.searchpath(name, package.path)
        local ok, module = pcall(path and loadfile(path, "t", globals) or error)
        assert(ok or not (name:find "%.programs%." or name:find "^console%.words%."), module)
        loaded[name] = ok and module or {}
    end
    return loaded[name]
end
globals.require = M.require

--- Returns the definitions of all built-in commands, sorted by name.
---@return table[]
function M.all()
    local list, part = {}, nil
    function globals.command(spec) list[#list + 1] = definition_of(spec, part) end
    local files = tree.names "^features/.*/commands/"
    for _, name in ipairs(files) do
        part = tree.files[name].part
        assert(loadfile(tree.files[name].path, "t", globals))({ require = globals.require })
    end
    table.sort(list, function(a, b) return a.name < b.name end)
    return list
end

return M
