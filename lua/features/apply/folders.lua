--- Writes the folder of an installation: `usher apply new`, `pull` and `types`.
local description = require "features.apply.description"
local files = require "console.files"
local host = require "base.host"
local literal = require "console.scratch.literal"
local native = require "console.native"
local parts = require "features.apply.installation_parts"
local program = require "console.program"
local project = require "console.projects.project"

local M = {}

local HEADER = "-- `usher apply` makes a cluster match this file.\n"
local TEMPLATE = [[
---@type Installation
return {
    policy = "policy",
    charts = { studio = "charts/studio.txt" },
    -- plugins = { fees = { source = "plugins/fees", settings = { fee = 150 } } },
    -- profiles = { staging = { plugins = { fees = { settings = { fee = 0 } } } }, production = {} },
}
]]
local ANNOTATIONS = [[
---@meta

---@class (exact) Installation
%s
---@field profiles? table<string, Installation> What differs in each profile.

--- A secret from an environment variable.
---@param name string
---@return table
function env(name) end

--- A secret from a file.
---@param path string
---@return table
function file(path) end

--- Returns a setting to its default.
default = {}
]]

--- Writes the editor's types for the whole folder, and for each plugin in the subfolder `plugins`.
---@param folder string
function M.types(folder)
    if not native.file_kind(folder .. "/" .. description.FILE) then
        program.fail("BADARG", ("there is no %s in %s"):format(description.FILE, folder))
    end
    local fields = {}
    for i, part in ipairs(parts()) do fields[i] = part.annotation end
    project.write_types("installation", folder)
    files.create(folder, ".usher/usher/types/installation.lua", ANNOTATIONS:format(table.concat(fields, "\n")))
    for _, name in ipairs(native.list_folder(folder .. "/plugins")) do
        local path = folder .. "/plugins/" .. name
        if not name:find "^%." and native.file_kind(path .. "plugin.lua") then project.write_types("plugin", path) end
    end
end

--- `fill` writes the other files, and returns the text of installation.lua.
local function create(folder, fill)
    local _, why = native.make_folder(folder)
    if why then program.fail("BADARG", ("cannot create the folder %s: %s"):format(folder, why), "name a new folder") end
    program.amending(function() files.remove(folder) end, function()
        files.create(folder, description.FILE, HEADER .. fill())
        files.create(folder, ".gitignore", ".usher/\n")
        M.types(folder)
    end)
    program.say(("Created %s. Compare it with the cluster with `usher apply %s --dry-run`."):format(folder, folder))
end

---@param folder string
function M.new(folder)
    create(folder, function()
        native.make_folder(folder .. "/policy")
        files.copy_built_in("templates/policy", folder .. "/policy")
        files.create(folder, "charts/studio.txt", "A 1-10\nB 1-12\n")
        return TEMPLATE
    end)
end

---@class ApplyPull
---@field folder string
---@field send fun(words: string[]): string
---@field omitted string[]
local Pull = {}
Pull.__index = Pull

--- Runs a built-in command, and returns its decoded response.
---@param name string
---@param ... string
---@return any
function Pull:ask(name, ...) return host.json.decode(self.send { "usher:" .. name, ... }) end

---@param path string
---@param text string
function Pull:write(path, text) files.create(self.folder, path, text) end

--- Writes a file, and returns the value that becomes `file "PATH"`.
---@param path string
---@param text string
---@return function
function Pull:file(path, text)
    self:write(path, text)
    return function() return ("file %q"):format(path) end
end

--- Tells the user about something that the cluster does not give back.
---@param text string
function Pull:omit(text)
    program.note("Not written: " .. text)
    table.insert(self.omitted, ("-- Not written: %s\n"):format(text))
end

---@param folder string
---@param send fun(words: string[]): string
function M.pull(folder, send)
    create(folder, function()
        local pull, described = setmetatable({ folder = folder, send = send, omitted = {} }, Pull), {}
        for _, part in ipairs(parts()) do
            if part.pull then part.pull(pull, described) end
        end
        return ("%s---@type Installation\nreturn %s\n"):format(table.concat(pull.omitted), literal(described))
    end)
end

return M
