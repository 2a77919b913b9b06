--- The modules in the features' folders, so that no code needs a list of the features. `feature_files.stored` has the
--- sorted names of all modules "features.FEATURE.stored". `node_command_names` has the names of the built-in node
--- commands, for the house of a spec, which loads none of them.
---
--- The build compiles the result into the binary (src/base/embed.lua), so the rest runs only in the source tree.
local is_compiled, compiled = pcall(require, "base.compiled_feature_files")
if is_compiled then return compiled end

local folder = debug.getinfo(1, "S").source:match "^@(.*)base/feature_files%.lua$"
local listing <close> = assert(io.popen(("cd '%s.' && ls features/*/*.lua"):format(folder)))

---@type table<string, string[]>
local modules = {}
for path in listing:lines() do
    local feature, name = path:match "^features/([^/]+)/([^/]+)%.lua$"
    modules[name] = modules[name] or {}
    table.insert(modules[name], ("features.%s.%s"):format(feature, name))
end
modules.node_command_names = {}
local commands <close> = assert(io.popen(("cd '%s.' && cat features/*/node/commands/*.lua"):format(folder)))
for name in commands:read "a":gmatch 'command {%s*name = "([%w-]+)"' do
    table.insert(modules.node_command_names, name)
end
for _, names in pairs(modules) do table.sort(names) end
return modules
