--- Reads the houses and the requests that a policy's specs and its explore.lua describe. Those files may be a
--- stranger's, so they run only in the sandbox of a policy, against a house that does nothing but take notes.
local collections = require "base.collections"
local core = require "usher.house.core"
local policies = require "usher.house.policies"

local M = {}

--- A house of a spec, and what the spec does in it.
---@class NotedHouse
---@field options HouseOptions|ExploreOptions
---@field steps { line?: string|string[], script?: string, pass?: string, at?: string|integer, user?: table }[]

--- Returns the source of a module whose function runs a user's file with other globals.
local function wrapped(text) return "return function(_ENV, ...) " .. text:gsub("^\u{FEFF}", "") .. "\nend" end

---@return NotedHouse[]?
local function read(name, files)
    local bundle = { ["policy.lua"] = core.source "usher/house/compare/note_taker" }
    for other, text in pairs(files) do
        if other == name or other:find "%.lua$" and not other:find "_spec%.lua$" then
            bundle["theirs/" .. (other == name and "main.lua" or "modules/" .. other)] = wrapped(text)
        end
    end
    local vm = core.vm()
    if not vm:load(policies.bundle_of(bundle), 1) then return nil end
    local ok, text = core.store():run(vm, { "take-notes" }, 0, { access = "admin" })
    return ok and core.json.decode(core.json.decode(text).notes) or nil
end

--- Returns the houses of the specs, what explore.lua returns, and the names of the files that could not be read.
---@param files table<string, string> All Lua files in the policy's folder.
---@return NotedHouse[] houses, ExploreOptions setup, string[] unread
function M.read(files)
    local houses, setup, unread = {}, {}, {}
    for _, name in ipairs(collections.sorted_keys(files)) do
        if name:find "_spec%.lua$" or name == "explore.lua" then
            local noted = read(name, files)
            if not (noted and noted[1]) then
                unread[#unread + 1] = name
            elseif name == "explore.lua" then
                setup = noted[#noted].options --[[@as ExploreOptions]]
            else
                collections.append(houses, noted)
            end
        end
    end
    return houses, setup, unread
end

return M
