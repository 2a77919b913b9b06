--- The set-up that plugin_manifest_spec.lua shares with the shop's spec of that name.
local assert = require "luassert"
local files = require "spec.support.files"
local test = require "usher.test"
local json = require("usher.house.core").json

-- Its command replaces members of a plugin's record, so that a spec can store what an older version stored.
local REWRITING_POLICY = [[return policy { price = function() return 4000 end, commands = {
    command { name = "rewrite", summary = "Rewrite a record", args = { { "name", "string" }, { "members", "json" } },
        run = function(tx, req)
            local record = tx:get("\1plugin/" .. req.name)
            for key, value in pairs(json.decode(req.members)) do record[key] = value end
            tx:set("\1plugin/" .. req.name, record)
            tx:plugin_changed(req.name)
            return true
        end } } }]]
-- An error's position starts with the plugin's name only after the installation.
local TWO_FACED = [[local installed = select(2, pcall(function() error "x" end)):find "^p/"
    return installed and plugin { name = "p", %s } or plugin { name = "p", %s }]]

local function has(text, part) assert.truthy(text:find(part, 1, true), ("%q is not in %q"):format(part, text)) end

local function new_house() return test.house { rows = { "A: ........" }, policy = REWRITING_POLICY } end

local function rewrite(house, name, members) assert(house:run { "rewrite", name, json.encode(members) }) end

local function source(body) return ("return plugin { name = 'p', %s }"):format(body) end

local function check(house, plugin_files)
    if type(plugin_files) == "string" then plugin_files = { ["plugin.lua"] = source(plugin_files) } end
    local response, rejection = house:run { "install-plugin", json.encode(plugin_files), "--check" }
    return assert(response, rejection and rejection.message)
end

local function names_by_kind(grants)
    local out = {}
    for _, grant in ipairs(grants) do out[grant.kind] = table.concat(grant.names, ", ") end
    return out
end

local function command(extra) return ("commands = { { name = 'c', summary = 'x', run = next, %s } }"):format(extra) end

local function route(extra) return ("routes = { { 'GET', '/a', run = next, %s } }"):format(extra) end

local function install(house, name)
    local path = "spec/data/plugins/stored-by-0.3.0/" .. name
    house:install(files.read(path .. ".lua"))
    rewrite(house, name, { manifest = json.decode(files.read(path .. ".json")) })
    house:run_timers() -- Loads the plugin into its script VM.
    return files.read(path .. ".lua")
end

return {
    has = has, new_house = new_house, rewrite = rewrite, source = source, check = check, names_by_kind = names_by_kind,
    command = command, route = route, TWO_FACED = TWO_FACED, install = install,
}
