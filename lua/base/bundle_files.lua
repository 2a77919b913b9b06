--- Chooses and reads the files of a policy, a plugin or a script's modules (src/policy/engine/bundles/bundle_files.h).
---
--- A single file brings only the modules that it requires, directly or indirectly. Unrelated files in the same folder,
--- such as a config.lua with passwords, must stay out.
local host = require "base.host"

local DEPTH_MAX = 8 -- Symbolic links can form cycles.
local ENOENT = 2

--- The request, and the functions that C provides for it.
---@class BundleHost
---@field kind "policy"|"plugin"|"script"
---@field path string
---@field script string The text of a script.
---@field files_max integer
---@field bytes_max integer
---@field kind_of fun(path: string): kind: "file"|"folder"|"other"|nil, why: string?, number: integer?
---@field list fun(folder: string): names: table<string, true>?, why: string?
---@field read_text fun(path: string): string
--- Appends a file to the bundle, and returns the bundle's size.
---@field add fun(name: string, text: string): integer
---@field fail fun(message: string, hint?: string)
---@field texts table<string, string> The chosen files by name. This module sets it, and `count`.
---@field count integer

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

local function own_folder_hint(job) return ("put the %s in its own folder"):format(job.kind) end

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
        job.fail(("the %s %s has more than %d files"):format(job.kind, job.path, job.files_max), own_folder_hint(job))
    end
    job.count = job.count + 1
    job.texts[name] = name:find "%.lua$" and job.read_text(path) or read_bytes(job, path)
    return job.texts[name]
end

--- Adds the Lua files and a plugin's page/ folder. Other files might contain passwords.
local function add_folder(job, prefix, depth)
    local folder = job.path .. "/" .. prefix
    local entries, why = job.list(folder)
    if not entries then job.fail(("cannot read the %s folder %s: %s"):format(job.kind, folder, why)) end
    for _, entry in ipairs(sorted_keys(entries)) do
        local name, is_skipped = prefix .. entry, entry:find "^%." or entry:find "_spec%.lua$"
        local kind = not is_skipped and job.kind_of(folder .. entry)
        if kind == "folder" and depth < DEPTH_MAX then
            add_folder(job, name .. "/", depth + 1)
        elseif kind == "file" and (name:find "%.lua$" or job.kind == "plugin" and name:find "^page/") then
            add_file(job, folder .. entry, name)
        end
    end
end

--- A missing module is reported when the code loads, with the line that requires it.
local function add_required(job, text)
    local folder = job.path:match "^.*/" or "./"
    for _, module in text:gmatch [[require[%s(]*(["'])([A-Za-z0-9_.-]+)%1]] do
        local stem = module:gsub("%.", "/")
        local name = job.kind_of(folder .. stem .. ".lua") == "file" and stem .. ".lua" or stem .. "/init.lua"
        if not module:find "^usher%.." and not job.texts[name] and job.kind_of(folder .. name) == "file" then
            add_required(job, add_file(job, folder .. name, name))
        end
    end
end

--- Adds a built-in example such as "lua/policy/cinema" to the bundle, and tells whether the path names one.
local function add_example(job)
    local folder = job.path:gsub("/policy%.lua$", ""):gsub("^%./", ""):gsub("^lua/", ""):gsub("/+$", "") .. "/"
    local size
    for _, name in ipairs(folder:find "^policy/." and host.names() or {}) do
        if name:sub(1, #folder) == folder then size = job.add(name:sub(#folder + 1) .. ".lua", host.source(name)) end
    end
    return size ~= nil
end

local choose = {}

function choose.policy(job)
    local kind, why, number = job.kind_of(job.path)
    if kind == "folder" then
        add_folder(job, "", 0)
        if job.texts["policy.lua"] then return end
        job.fail(("the policy folder %s has no policy.lua"):format(job.path),
            "add a policy.lua that returns policy{ ... }; the other files are its modules")
    elseif kind then
        add_required(job, add_file(job, job.path, "policy.lua"))
    elseif number ~= ENOENT or not add_example(job) then
        job.fail(("cannot read the policy %s: %s"):format(job.path, why),
            "a policy is a .lua file, or a folder with policy.lua in it")
    end
end

function choose.plugin(job)
    local main = job.path .. "/plugin.lua"
    local kind, why = job.kind_of(main)
    if not kind then
        job.fail(("cannot read %s: %s"):format(main, why),
            "a plugin is a folder with plugin.lua, or the name of a shipped plugin")
    end
    add_folder(job, "", 0)
    if job.count == 0 then job.fail(main .. " is not a file") end
end

function choose.script(job) add_required(job, job.script) end

---@param job BundleHost
return function(job)
    job.texts, job.count = {}, 0
    choose[job.kind](job)
    local size = 0
    for _, name in ipairs(sorted_keys(job.texts)) do size = job.add(name, job.texts[name]) end
    if size > job.bytes_max then
        job.fail(("the %s %s has %d bytes, but the limit is %d"):format(job.kind, job.path, size, job.bytes_max),
            job.count > 1 and own_folder_hint(job) or nil)
    end
end
