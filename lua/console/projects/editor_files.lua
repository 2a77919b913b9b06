--- Builds the files with which lua-language-server checks a user's policy, plugin or script
--- (docs/program/write-policy.md).
--- They are the annotation files, the sources of the modules that users can require, and the types of the commands.
local lua_types = require "node.api.lua_types"

local M = {}

local SETTINGS = [[
{
    "runtime.version": "Lua 5.4",
    "runtime.special": { "deny": "error" },
    "workspace.library": [".usher", "${3rd}/busted/library", "${3rd}/luassert/library"],
    "workspace.ignoreDir": [".usher"],
    "workspace.checkThirdParty": false
}
]]

--- Returns the contents of .luarc.json.
---@param kind "policy"|"plugin"|"script"|"installation"
---@return string
function M.settings(kind)
    if kind == "policy" or kind == "script" then return SETTINGS end
    return (SETTINGS:gsub('    "workspace.library"', '    "runtime.plugin": ".usher/two_vms.lua",\n%0'))
end

--- The annotation files that declare the globals available to a policy, a script and a plugin.
local GLOBALS = {
    policy = { "usher/types/policy_globals" },
    script = { "node/scripts/script_types" },
    plugin = { "usher/types/policy_globals", "node/scripts/script_types", "node/scripts/plugin_types" },
}
GLOBALS.installation = GLOBALS.plugin -- An editor opens it as one workspace, with its policy, plugins and scripts.

--- Returns the generated annotation files, which only scripts and plugins need.
---@param commands table[] The definitions, as the command `commands` lists them.
---@return table<string, string> files The text of each file by path.
function M.generated(commands)
    return { ["usher/types/commands.lua"] = lua_types.text(commands),
        ["usher/script.lua"] = "---@meta\n---@type ScriptModule\nlocal script\nreturn script\n" }
end

--- Finds the comment blocks in a source file that declare a class or an alias, and stores each in `blocks` under the
--- declared name.
local function add_declarations(blocks, source)
    local lines = {}
    for line in (source .. "\n\n"):gmatch "(.-)\n" do
        if line:find "^%-%-%-" then
            lines[#lines + 1] = line
        elseif lines[1] then
            local block = table.concat(lines, "\n")
            local name = block:match "%-@class (%u%w*)" or block:match "%-@alias (%u%w*)"
            if name then blocks[name] = block end
            lines = {}
        end
    end
end

--- Returns the text of an annotation file with the classes and aliases that `files` refer to, directly or indirectly.
--- `blocks` maps each type's name to its declaration. The declarations that are used are removed from `blocks`.
local function referenced_declarations(files, blocks)
    local found = {}
    local function follow(text)
        for annotation in text:gmatch "%-%-%-@([^\n]*)" do
            for name in annotation:gmatch "%f[%w_.]%u%w*" do -- Every capitalized word may be a type.
                local block = blocks[name]
                if block then
                    blocks[name] = nil -- Visit each declaration only once.
                    found[#found + 1] = block
                    follow(block)
                end
            end
        end
    end
    for _, text in pairs(files) do follow(text) end
    table.sort(found)
    return "---@meta\n\n" .. table.concat(found, "\n\n") .. "\n"
end

local LACKING_IN_PLUGINS = { policy = true, on = true, on_job = true, every = true, check = true, exit = true,
    append = true, show = true, arg = true }

-- editor_plugin.lua replaces `command` with the one of these functions that suits the command's kind.
local COMMAND_KINDS = [[
---@meta
---@param spec CommandSpec
---@return table command
function transaction_command(spec) end

---@class PluginCommandSpec: CommandSpec
---@field run fun(ctx: PluginCommandContext, req: Request): any, ...

---@param spec PluginCommandSpec
---@return table command
function node_command(spec) end

]]

local function remove_what_plugins_lack(files)
    for _, path in ipairs { "usher/types/policy_globals.lua", "usher/types/script_types.lua" } do
        files[path] = (files[path] .. "\n"):gsub(".-\n\n", function(block)
            return LACKING_IN_PLUGINS[block:match "\nfunction ([%w_]+)%(" or block:match "\n([%w_]+) = "] and ""
        end)
    end
end

--- Adds what tells the two VMs of a plugin apart.
local function add_two_vms(files, sources)
    local context = sources["node/scripts/script_types"]:match "(%-%-%-@class Context\n.-)\n%-%- %-%-%-%-"
    files["usher/types/command_kinds.lua"] = COMMAND_KINDS
        .. context:gsub("%f[%w]Context", "PluginCommandContext"):gsub("@class %w+", "%0: PluginContext")
    files["two_vms.lua"] = sources["console/projects/editor_plugin"]
end

--- Returns the annotation files with which the Lua language server checks a policy, a plugin or a script (`kind`). They
--- belong in the hidden folder `.usher` of the user's project.
---@param kind "policy"|"plugin"|"script"|"installation"
---@param sources table<string, string> The built-in files, by their path below lua/ without the extension.
---@param commands table[] The definitions, as the command `commands` lists them.
---@return table<string, string> files The text of each file by path.
function M.files(kind, sources, commands)
    local files = kind == "policy" and {} or M.generated(commands)
    local blocks = {} -- The engine's type declarations by name.
    local policy_globals_file = GLOBALS.policy[1] -- The second loop adds this file if the project needs it.
    for name, text in pairs(sources) do
        if name:find "^engine/" or name:find "^base/[^/]*$" or name:find "^features/[^/]*/[^/]*$" then
            -- Of Usher's own modules, only the type declarations are needed.
            add_declarations(blocks, text)
        elseif name:find "^usher/" and name ~= policy_globals_file and name ~= "usher/script" then
            files[name .. ".lua"] = text
        end
    end
    -- Add the files that declare the globals for this kind of project, under their base names.
    for _, name in ipairs(GLOBALS[kind]) do files["usher/types/" .. name:match "[^/]*$" .. ".lua"] = sources[name] end
    if kind == "plugin" then remove_what_plugins_lack(files) end
    if kind == "plugin" or kind == "installation" then add_two_vms(files, sources) end
    files["usher/types/engine.lua"] = referenced_declarations(files, blocks)
    return files
end

return M
