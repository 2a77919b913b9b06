--- Finds the policy of a test, and loads it into a policy VM.
local core = require "usher.house.core"
local sorted_keys = require("base.collections").sorted_keys
local words = require "usher.house.words"

local M = {}

local vm_cache = {}

--- Returns a Lua VM that has loaded the policy files in `bundle`, or nil and a message if they do not load. Each VM is
--- cached and reused, as on a real node.
---@return userdata|nil vm
---@return string|nil message
function M.load_vm(bundle, version)
    local key = (bundle or "") .. "\0" .. version
    if not vm_cache[key] then
        local vm = core.vm()
        local ok, message = vm:load(bundle, version)
        if not ok then return nil, message end
        vm_cache[key] = vm
    end
    return vm_cache[key]
end

local function exists(path)
    local file = io.open(path, "r")
    if file then file:close() end
    return file ~= nil
end

--- Packs files, by name, in the format that usher/house/unbundled.lua reads.
local function packed(files)
    local names, parts = sorted_keys(files), {}
    for _, name in ipairs(names) do
        for _, text in ipairs { name, files[name] } do
            local length = #text
            while length > 127 do parts[#parts + 1], length = string.char(length & 127 | 128), length >> 7 end
            parts[#parts + 1] = string.char(length) .. text
        end
    end
    return table.concat(parts)
end

--- Packs the files of a test's policy into a bundle. `policy` is Lua source or a path. A relative path is looked up in
--- the test file's folder first, and then in the working directory. If `policy` is nil, the function uses policy.lua in
--- the test file's folder, and returns nil if that file does not exist.
function M.bundle_of(policy)
    if type(policy) == "table" then return packed(policy) end
    local _, spec = words.caller()
    local folder = spec and spec:match("^(.*)/[^/]*$") or "."
    if policy == nil then
        if not exists(folder .. "/policy.lua") then return nil end
        policy = "policy.lua"
    end
    local path = policy
    if policy:sub(1, 1) ~= "/" and exists(folder .. "/" .. policy) then path = folder .. "/" .. policy end
    local looks_like_source = policy:find "\n" or (policy .. " "):find "%f[%w_]return[%s({\"'[]"
    if looks_like_source and not exists(path) then return core.bundle_of(policy) end
    local bundle, message, hint = core.bundle(path)
    if not bundle then error(message .. (hint ~= "" and "; " .. hint or ""), 0) end
    return bundle
end

local function literal(value)
    if type(value) ~= "table" then return ("%q"):format(value) end
    local parts = {}
    for i, key in ipairs(sorted_keys(value)) do parts[i] = ("[%q] = %s"):format(key, literal(value[key])) end
    return "{ " .. table.concat(parts, ", ") .. " }"
end

--- Returns a bundle in which the policy's settings have these values.
---@param bundle? string
---@param values table<string, any>
---@return string
function M.with_settings(bundle, values)
    if not bundle or type(values) ~= "table" then error("test.house: settings needs a table, and a policy", 0) end
    local files = require "usher.house.unbundled"(bundle)
    files["setting_values.lua"] = "return " .. literal(values)
    return packed(files)
end

return M
