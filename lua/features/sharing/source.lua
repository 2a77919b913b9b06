--- Turns the argument that names a plugin or a policy into a path on this machine. An archive or a Git URL becomes a
--- temporary folder, so everything that works on a folder works on them too.
local archive = require "features.sharing.archive"
local files = require "console.files"
local git = require "features.sharing.git"
local libraries = require "features.sharing.libraries"
local native = require "console.native"
local program = require "console.program"

local M = {}

--- A value for a `<close>` variable, which removes the temporary folder.
---@class Source
---@field kind "plugin"|"policy"|"installation"
---@field path string
---@field name string What to call it in messages.
---@field origin? string The archive or the Git URL, if the files are from one.
---@field commit? string
---@field checkout? string The same folder in the checkout, if the commit is from a repository on this machine.
---@field remover? table
local Source = {}
Source.__index = Source

function Source:__close() local _ <close> = self.remover end

--- Returns the bundle of its files (see `native.files`).
---@return string
function Source:bundle()
    return program.amending(function(problem)
        problem.message = problem.message:gsub(self.path:gsub("%p", "%%%0"), (self.name:gsub("%%", "%%%%")))
    end, function()
        libraries.fetch(self.path)
        return (self.kind == "plugin" and native.read_plugin or native.read_policy)(self.path)
    end)
end

--- Returns its files as the JSON that the cluster's commands take.
---@return string
function Source:json()
    local contents = native.files(self:bundle())
    for path, bytes in pairs(contents) do
        if not utf8.len(bytes) or bytes:find "\0" then
            contents[path] = { base64 = require("base.codecs").crypto.base64(bytes) }
        end
    end
    return require("base.host").json.encode(contents)
end

--- Returns the options with which the cluster records where the files are from.
---@return string[]
function Source:options()
    return program.join(self.origin and { "--origin", self.origin } or {},
        self.commit and { "--commit", self.commit } or {})
end

--- Specs run without a sandbox, so those of somebody else run only on request. Otherwise they could do anything on
--- the admin's machine before the admin has agreed to any permission.
---@return boolean
function Source:may_run_specs()
    if self.origin then program.note "its specs are not run, because they would run without a sandbox" end
    return not self.origin
end

--- Prints where the files are from, and what they replace.
---@param before { origin?: string, commit?: string } The active version.
---@param changes? string[]
function Source:describe(before, changes)
    local function line(label, of)
        if not of.origin then return end
        program.note(archive.printable(label .. of.origin .. (of.commit and ", commit " .. of.commit or "")))
    end
    line("From:   ", self)
    line("Before: ", before)
    for i, change in ipairs(changes or {}) do program.note((i == 1 and "Files:\n" or "") .. "  - " .. change) end
end

local function has_archive_name(word)
    word = word:lower()
    return word:find "%.tar$" or word:find "%.tar%.%w+$" or word:find "%.tgz$" or word:find "%.zip$"
end

--- A policy can be one file, of any name. A Lua file never has these first bytes, or a tar header's NUL.
local function is_archive(path, kind)
    if kind == "plugin" or has_archive_name(path) then return true end
    local file <close> = not path:find "^/dev/" and not path:find "%.lua$" and io.open(path, "rb") or nil
    local start = file and file:read(512) or ""
    return start:find "^\x1f\x8b" or start:find "^PK\3\4" or start:sub(258, 262) == "ustar"
end

--- Tells whether a word that is not the name of a file refers to a Git repository.
---@param word string
---@return boolean
function M.is_url(word) return (word:find "#" or word:find "^[%w+.-]+://" or word:find "^[^/:]+@[^/:]+:") ~= nil end

local function read_archive(path, main)
    local file <close>, why = io.open(path, "rb")
    if not file then return program.fail("BADARG", "cannot read it" .. tostring(why):sub(#path + 1)) end
    return archive.project(file:read(archive.BYTES_MAX + 1) or "", main), native.absolute_path(path) or path
end

local function fetch(word, main, neighbours)
    if not word:find "#" and has_archive_name(word) then
        program.fail("BADARG", "Usher does not download archives", "download it, and name the file")
    end
    return git.project(word, main, neighbours)
end

---@param word string A path, or URL#REVISION[:FOLDER]. Any other word is returned as the path.
---@param kind "plugin"|"policy"|"installation"
---@param neighbours? fun(files: table<string, string>, folder: string): string[] Replaces `libraries.neighbours`.
---@return Source
function M.open(word, kind, neighbours)
    neighbours = neighbours or libraries.neighbours
    local found = native.file_kind(word)
    local read = found == "file" and is_archive(word, kind) and read_archive
        or not found and (M.is_url(word) and fetch or has_archive_name(word) and read_archive)
    local source = setmetatable({ kind = kind, path = word, name = git.without_credentials(word) }, Source)
    if not read then return source end
    program.amending(function(problem)
        problem.message = ("%s: %s"):format(source.name, problem.message)
        Source.__close(source)
    end, function()
        local contents, folder, checkout
        contents, source.origin, source.commit, folder, checkout = read(word, kind .. ".lua", neighbours)
        source.checkout = checkout and (checkout .. "/" .. folder):sub(1, -2)
        if not folder then neighbours(contents, "") end
        source.path, source.remover = files.temporary_folder("usher-" .. kind .. "-")
        for path, text in pairs(contents) do files.create(source.path, path, text) end
        source.path = (source.path .. "/" .. (folder or "")):sub(1, -2)
    end)
    return source
end

return M
