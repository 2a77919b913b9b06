-- A hook or a key of a profile is declared in one place. Other places describe it, run it or read it, and this check
-- names those that are missing. docs/internals/contributing.md has the steps.
package.path = "lua/?.lua;" .. package.path
local source_tree = require "base.source_tree"
local annotations = require "base.annotations"
local sorted_keys = require("base.collections").sorted_keys

local problems, count = {}, 0

local function read(path)
    local file <close> = assert(io.open(path))
    return file:read "a"
end

--- Returns the C files that match a pathspec as one text, without comments.
local function c_code(pathspec)
    local texts = {}
    local listing <close> = assert(io.popen("git ls-files --cached --others --exclude-standard " .. pathspec))
    for path in listing:lines() do texts[#texts + 1] = read(path):gsub("/%*.-%*/", "") end
    return table.concat(texts)
end

local function matches(text, pattern, set)
    set = set or {}
    for name in text:gmatch(pattern) do set[name] = true end
    return set
end

local function fields_of(path, class)
    local names = {}
    for _, item in ipairs((annotations.parse(read(path)))) do
        for _, field in ipairs(item.name == class and item.field or {}) do names[field.name:match "[%w_]+"] = true end
    end
    return names
end

--- Reports each of `names` that `place` lacks. `message` is a format for the name.
local function need(names, place, message)
    assert(next(names), "found nothing to check for: " .. message)
    for _, name in ipairs(sorted_keys(names)) do
        count = count + 1
        if not place[name] then problems[#problems + 1] = message:format(name) end
    end
end

local function check_policy_hooks()
    local hook_list = require "engine.hook_list"
    local described = fields_of("lua/usher/types/definitions.lua", "Hooks")
    need(hook_list.SCOPES, described, "lua/usher/types/definitions.lua: describe the hook `%s` in the class Hooks")
    need(described, hook_list.SCOPES, "lua/engine/hook_list.lua: declare the hook `%s`")
    need(hook_list.with_scope("ruleset", "policy"), matches(c_code "'src/policy/*.c'":lower(), "%f[%w_]hook_([%w_]+)"),
        "src/policy/: nothing runs the hook `%s`; call hooks_run() or hooks_push_global()")
    need(hook_list.with_scope "plugin", matches(read "lua/engine/active_plugins.lua", "M%.hooks%.([%w_]+)"),
        "lua/engine/active_plugins.lua: add a function that runs the hook `%s`")
end

local function check_script_hooks()
    local declared = matches(read "src/script/hooks/hooks.c":match "script_hooks%[%] = (%b{})", '"(.-)"')
    local rows = read "lua/node/scripts/script_types.lua":match "| Hook |(.-)\nfunction on%("
    local described = matches(rows, "\n%-%-%- | `(.-)`")
    local fired, code = {}, c_code "'src/script/*.c' 'src/node/*.c'"
    for _, call in ipairs { "scripts_event", "deliver_event", "deliver_json", "tap_wants" } do
        matches(code, call .. '%([^,]*,%s*"(.-)"', fired)
    end
    local for_plugins = matches(read "lua/features/plugins/cluster_hooks.lua":match "HOOKS = (.-})", "([%w_]+) = true")
    local described_for_plugins = fields_of("lua/node/scripts/plugin_types.lua", "ClusterHooks")
    for _, used in ipairs { described, fired, for_plugins } do
        need(used, declared, "src/script/hooks/hooks.c: add the hook `%s` to script_hooks")
    end
    need(declared, described, "lua/node/scripts/script_types.lua: describe the hook `%s` in the table of `on`")
    need(declared, fired, "src/script/hooks/hook_events.c: nothing fires the hook `%s`; call scripts_event()")
    need(declared, matches(read "tests/embed/example.c":match "hooks%[%] = (%b{})", '"(.-)"'),
        "tests/embed/example.c: add the hook `%s` to `hooks`, so that the specs of the C API register it")
    need(for_plugins, described_for_plugins,
        "lua/node/scripts/plugin_types.lua: describe the hook `%s` in the class ClusterHooks")
    need(described_for_plugins, for_plugins, "lua/features/plugins/cluster_hooks.lua: add the hook `%s` to HOOKS")
end

local function inner_keys(key) return (key[2].item or key[2]).keys end

--- Adds keys, and the keys in them, by their paths, such as "users.roles".
local function add_keys(by_path, keys, prefix)
    for _, key in ipairs(keys) do
        by_path[prefix .. key[1]] = key
        add_keys(by_path, inner_keys(key) or {}, prefix .. key[1] .. ".")
    end
    return by_path
end

--- Adds the paths that one array of rows copies. It skips the rows below a key that has no declared keys in it.
local function add_rows(paths, code, array, prefix, keys)
    for row in code:match(array .. "%[%] = (%b{})"):sub(2):gmatch "%b{}" do
        local path, inner = prefix .. (row:match '"(.-)"' or "name"), row:match "([%w_]+_fields)%f[^%w_]"
        if path ~= prefix .. "name" then paths[path] = true end -- An entry of a map has its key as `name`.
        if inner and keys[path] and inner_keys(keys[path]) then add_rows(paths, code, inner, path .. ".", keys) end
    end
    return paths
end

local function check_profile_keys()
    local code = c_code "src/script/config_fields.c"
    local keys = add_keys({}, require "node.config.keys", "")
    local copied = add_rows({}, code, "profile_fields", "", keys)
    local known = matches(read "lua/node/config/profiles.lua", "resolved%.([%w_]+)")
    for path in pairs(keys) do known[path] = true end
    need(copied, known, "lua/node/config/keys.lua: declare the key `%s`, for which config_fields.c has a row")

    local members = {}
    for body in c_code "src/script/config.h src/cluster/settings.h":gmatch "\nstruct [%w_]+ (%b{})" do
        matches(body:sub(2):gsub("%b{}", ""), "([%w_]+)[,;]", members)
    end
    local filled = matches(code:gsub('".-"', "") .. c_code "src/script/config.c", "[%w_]+")
    for name in pairs(members) do filled[name] = filled[name] or filled[name:match "^(.*)_count$"] end
    need(members, filled, "src/script/config_fields.c: add a row that fills the member `%s`")
    local used = matches(c_code "'src/*.c' ':!src/script/config_fields.c'", "[.>]([%a_][%w_]*)")
    need(members, used, "src/script/config_fields.c fills the member `%s`, but no C code reads it")

    local in_lua, is_read = {}, {}
    for _, name in ipairs(source_tree.names "") do
        local is_declaration = name == "node/config/keys" or name:find "^features/[^/]+/config$"
        if not is_declaration then matches(source_tree.read(name), "%.([%a_][%w_]*)", in_lua) end
    end
    for path, key in pairs(keys) do
        is_read[path] = inner_keys(key) or copied[path] or in_lua[key[1]] or in_lua[key.shown_as]
    end
    need(keys, is_read, "src/script/config_fields.c: nothing reads the key `%s`; add a row, or read it in Lua")
end

local function check_rule_files()
    local all, with_rules = {}, {}
    for _, name in ipairs(source_tree.names "^usher/rules/") do
        local file = name:match "[^/]*$"
        if file ~= "common" then all[file], with_rules[file] = true, source_tree.read(name):find "@return Rule " end
    end
    for path, files in pairs { ["lua/usher/rules.lua"] = all, [".ci/docs/lua_api.lua"] = all,
        [".ci/docs/policy_basics.lua"] = with_rules } do
        need(files, matches(read(path):match '{ "limits".-}', '"(.-)"'), path .. ": list the file of rules `%s`")
    end
end

check_rule_files()
check_policy_hooks()
check_script_hooks()
check_profile_keys()
for _, problem in ipairs(problems) do print(problem) end
print(("declarations: %d places"):format(count))
os.exit(#problems == 0)
