--- Chooses and reads the files of a policy, a plugin or a script's modules (src/policy/engine/bundles/bundle_files.h).
---
--- A single file brings only the modules that it requires, directly or indirectly. Unrelated files in the same folder,
--- such as a config.lua with passwords, must stay out. So does a library. Its files get the names that they would have
--- in the project's folder, so a node needs to know nothing about libraries.
local git_lfs = require "base.git_lfs"
local host = require "base.host"
local shared = require "base.shared_libraries"

local DEPTH_MAX = 8 -- Symbolic links can form cycles.
local ENOENT = 2

--- The request, and the functions that C provides for it.
---@class BundleHost: LibraryDisk
---@field kind "policy"|"plugin"|"script"
---@field path string
---@field script string The text of a script.
---@field files_max integer
---@field bytes_max integer
---@field kind_of fun(path: string): kind: "file"|"folder"|"other"|nil, why: string?, number: integer?
---@field list fun(folder: string): names: table<string, true>?, why: string?
--- Appends a file to the bundle, and returns the bundle's size.
---@field add fun(name: string, text: string): integer
---@field texts table<string, string> The chosen files by name. This module sets it, and the next fields.
---@field count integer
---@field libraries Library[]
---@field uses_library? boolean

--- `<` depends on the locale, but the same files must give the same bundle everywhere.
local function sorted_keys(set)
    local names = {}
    for name in pairs(set) do names[#names + 1] = name end
    table.sort(names, function(a, b)
        local at = 1
        while at <= #a and a:byte(at) == b:byte(at) do at = at + 1 end
        return (a:byte(at) or 0) < (b:byte(at) or 0)
    end)
    return names
end

local function size_hint(job)
    if job.uses_library then return "this includes the modules of its libraries, so require fewer of them" end
    return job.count > 1 and ("put the %s in its own folder"):format(job.kind) or nil
end

--- Reads only as much as is needed to reject a bundle that is too large.
local function read_bytes(job, path)
    local file <close>, problem = io.open(path)
    if not file then return job.fail("cannot read " .. problem) end
    local bytes, why = file:read(job.bytes_max + 1)
    if why then job.fail(("cannot read %s: %s"):format(path, why)) end
    return bytes or ""
end

local function add_file(job, path, name)
    if job.count == job.files_max then
        job.fail(("the %s %s has more than %d files"):format(job.kind, job.path, job.files_max), size_hint(job))
    end
    job.count = job.count + 1
    job.texts[name] = name:find "%.lua$" and job.read_text(path) or read_bytes(job, path)
    if git_lfs.is_pointer(job.texts[name]) then job.fail(path .. " is a pointer of Git LFS", git_lfs.HINT) end
    return job.texts[name]
end

local function holds_library(job, folder)
    for _, library in ipairs(job.libraries) do
        if library.home == job.absolute_path(folder) then return true end
    end
end

--- Adds the Lua files and a plugin's page/ folder. Other files might contain passwords.
local function add_folder(job, prefix, depth)
    local folder = job.path .. "/" .. prefix
    local entries, why = job.list(folder)
    if not entries then job.fail(("cannot read the %s folder %s: %s"):format(job.kind, folder, why)) end
    for _, entry in ipairs(sorted_keys(entries)) do
        local name, is_skipped = prefix .. entry, entry:find "^%." or entry:find "_spec%.lua$" or entry == shared.FILE
        local kind = not is_skipped and job.kind_of(folder .. entry)
        if kind == "folder" and depth < DEPTH_MAX and not holds_library(job, folder .. entry) then
            add_folder(job, name .. "/", depth + 1)
        elseif kind == "file" and (name:find "%.lua$" or job.kind == "plugin" and name:find "^page/") then
            add_file(job, folder .. entry, name)
        end
    end
end

--- Adds the modules that a text requires from the libraries, and with `adds_own` those from the project's `folder`.
--- A library never gets those, nor does `pcall(require, NAME)`, so that no config.lua comes along by accident. A
--- missing module is reported when the code loads, with the line that requires it.
local function add_required(job, text, folder, adds_own)
    for call, _, module in text:gmatch(shared.REQUIRE) do
        local stem = module:gsub("%.", "/")
        local own = job.kind_of(folder .. stem .. ".lua") == "file" and stem .. ".lua" or stem .. "/init.lua"
        local is_own = job.kind_of(folder .. own) == "file" and not holds_library(job, folder .. own:match "^[^/]*")
        local library, name, path = shared.find(job, job.libraries, module)
        if library and is_own then
            job.fail(("the %s and the library %s both have the module '%s'"):format(job.kind, library.name, module),
                "rename or remove " .. folder .. own)
        elseif library and not job.texts[name] then
            job.uses_library = true
            add_required(job, add_file(job, path, name), folder)
        elseif is_own and call == "require" and adds_own and not module:find "^usher%.." and not job.texts[own] then
            add_required(job, add_file(job, folder .. own, own), folder, true)
        end
    end
end

--- Adds the project in the folder `job.path`.
local function add_project(job)
    job.libraries = shared.open(job, job.path)
    add_folder(job, "", 0)
    for _, name in ipairs(job.libraries[1] and sorted_keys(job.texts) or {}) do
        if name:find "%.lua$" then add_required(job, job.texts[name], job.path .. "/") end
    end
end

--- Adds what the text of the single file `job.path` requires.
local function add_neighbours(job, text)
    local folder = job.path:match "^.*/" or "./"
    job.libraries = shared.open(job, folder)
    add_required(job, text, folder, true)
end

--- Adds a built-in example such as "lua/policy/cinema" to the bundle, and tells whether the path names one.
local function add_example(job, pattern)
    local folder = job.path:gsub("/policy%.lua$", ""):gsub("^%./", ""):gsub("^lua/", ""):gsub("/+$", "") .. "/"
    local size
    for _, name in ipairs(folder:find(pattern) and host.names() or {}) do
        if name:sub(1, #folder) == folder and not name:find "_spec$" then
            size = job.add(name:sub(#folder + 1) .. ".lua", host.source(name))
        end
    end
    return size ~= nil
end

local choose = {}

function choose.policy(job)
    local kind, why, number = job.kind_of(job.path)
    if kind == "folder" then
        add_project(job)
        if job.texts["policy.lua"] then return end
        job.fail(("the policy folder %s has no policy.lua"):format(job.path),
            "add a policy.lua that returns policy{ ... }; the other files are its modules")
    elseif kind then
        add_neighbours(job, add_file(job, job.path, "policy.lua"))
    elseif number ~= ENOENT or not add_example(job, "^policy/.") then
        job.fail(("cannot read the policy %s: %s"):format(job.path, why),
            "a policy is a .lua file, or a folder with policy.lua in it")
    end
end

function choose.plugin(job)
    local main = job.path .. "/plugin.lua"
    local kind, why, number = job.kind_of(main)
    if not kind and number == ENOENT and add_example(job, "^hooks/.") then return end
    if not kind then
        job.fail(("cannot read %s: %s"):format(main, why),
            "a plugin is a folder with plugin.lua, or the name of a shipped plugin")
    end
    add_project(job)
    if job.count == 0 then job.fail(main .. " is not a file") end
end

function choose.script(job)
    if shared.may_be_needed(job.script) then add_neighbours(job, job.script) end
end

---@param job BundleHost
return function(job)
    job.texts, job.count = {}, 0
    choose[job.kind](job)
    local size = 0
    for _, name in ipairs(sorted_keys(job.texts)) do size = job.add(name, job.texts[name]) end
    if size > job.bytes_max then
        job.fail(("the %s %s has %d bytes, but the limit is %d"):format(job.kind, job.path, size, job.bytes_max),
            size_hint(job))
    end
end
