--- Implements `usher plugin pack`.
local codecs = require "base.codecs"
local native = require "console.native"
local program = require "console.program"
local tar = require "base.tar"

local M = {}

local DOCUMENTS = { readme = true, license = true, licence = true, copying = true, notice = true, changelog = true }

--- Adds the specs and the documents below `folder`. Other files stay out, because they may hold passwords.
local function add_extras(contents, folder, prefix)
    for _, name in ipairs(native.list_folder(folder .. "/" .. prefix)) do
        local path = prefix .. name:gsub("/$", "")
        if name:find "^[^.].*/$" then
            if native.read_link(folder .. "/" .. path) == "" then add_extras(contents, folder, path .. "/") end
        elseif name:find "^[^.].*_spec%.lua$" or DOCUMENTS[name:lower():match "^%a*"] then
            local file <close>, why = io.open(folder .. "/" .. path, "rb")
            contents[path] = (file or program.fail("IO", "cannot read " .. why)):read "a"
        end
    end
end

--- Writes a plugin's bundle, specs and documents as an archive with one folder, and returns the archive's path.
---@param folder string
---@param plugin { name: string, version?: string }
---@param path? string The default is NAME-VERSION.tar.gz.
---@return string
function M.write(folder, plugin, path)
    local contents, members = native.files(native.read_plugin(folder)), {}
    add_extras(contents, folder, "")
    for name, text in pairs(contents) do members[plugin.name .. "/" .. name] = text end
    local version = (plugin.version or ""):gsub("[^%w.+-]", "_")
    path = path or ("%s%s%s.tar.gz"):format(plugin.name, version ~= "" and "-" or "", version)
    if not path:find "%.tar%.gz$" and not path:find "%.tgz$" then
        program.fail("BADARG", "the archive's name must end with .tar.gz or .tgz")
    end
    local bytes = codecs.gzip(tar.pack(members))
    require("features.sharing.archive").read(bytes) -- Raises what an installation would.
    local file, why = native.open_output(path, true)
    if not file then
        return program.fail("IO", ("cannot create %s: %s"):format(path, why),
            native.file_kind(path) and "raise the plugin's version, or remove the file" or nil)
    end
    local _, write_error = file:write(bytes)
    local _, close_error = file:close()
    if write_error or close_error then
        os.remove(path)
        program.fail("IO", ("cannot write %s: %s"):format(path, write_error or close_error))
    end
    return path
end

return M
