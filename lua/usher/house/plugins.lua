--- The methods of the test fixture that install plugins.
local core = require "usher.house.core"
local plugin_keys = require "features.plugins.stored"
local script_side = require "usher.house.script_side"
local unbundled = require "usher.house.unbundled"
local words = require "usher.house.words"

local json = core.json

---@class (partial) House
local House = {}
local M = { methods = House }

--- Reads the plugin in the folder `path`, and returns a table that maps file names to contents. Returns nil if the
--- folder has no plugin. A relative path is tried first from the folder of the calling test file.
local function read_folder(path)
    local _, spec_file = words.caller()
    local beside_spec -- The path as seen from the test file's folder. It stays nil for an absolute path.
    if spec_file and path:sub(1, 1) ~= "/" then
        local spec_folder = spec_file:match "^(.*)/[^/]*$" or "."
        beside_spec = spec_folder .. "/" .. path
    end
    for _, folder in ipairs { beside_spec or path, path } do
        local main <close> = io.open(folder .. "/plugin.lua")
        if main then
            local bundle, message, hint = core.plugin_bundle(folder)
            return unbundled(bundle or error(message .. (hint ~= "" and "; " .. hint or ""), 0))
        end
    end
end

--- Converts a plugin's folder, source text or table of files to the JSON bundle that `install-plugin` takes. The name
--- of a shipped plugin is returned unchanged.
local function source_of(plugin)
    local files = plugin
    if type(plugin) == "string" then
        local is_source = plugin:find "plugin%s*[{(]" -- Source text calls plugin{...} or plugin(...).
        files = is_source and { ["plugin.lua"] = plugin } or read_folder(plugin)
        if not files then return plugin end
    end
    local out = {}
    for path, text in pairs(files) do
        -- JSON strings must be valid UTF-8, so any other file is encoded in base64.
        out[path] = utf8.len(text) and text or { base64 = core.codecs.crypto.base64(text) }
    end
    return json.encode(out)
end

--- Runs `install-plugin`, and returns its response. The script side does not run the plugin yet.
---@param house House
---@param plugin string|table
---@param settings? table
---@return table
function M.store(house, plugin, settings)
    local line = { "usher:install-plugin", source_of(plugin), "--yes" }
    for name, value in pairs(settings or {}) do
        line[#line + 1] = "--set"
        line[#line + 1] = name .. "=" .. (type(value) == "table" and json.encode(value) or tostring(value))
    end
    local response, rejection = house:run(line, { user = { name = "test" } })
    if rejection then words.fail(("the plugin was not installed: %s %s"):format(rejection.code, rejection.message)) end
    ---@cast response -nil
    return response
end

--- Installs or upgrades a plugin, and fails the test if that is rejected. Use `change-plugin` for other changes.
---@param plugin string|table The path of a folder, the name of a shipped plugin, the source of plugin.lua, or a table
--- that maps paths to their contents. A relative folder path is tried first from the folder of the test file.
---@param settings? table The values of the plugin's settings.
---@param secrets? table<string, string> The values of the plugin's secrets, which a real node reads from its profile.
---@return table response The response of `install-plugin`.
function House:install(plugin, settings, secrets)
    local response = M.store(self, plugin, settings)
    if not core.script_host then return response end -- The explorer on a node runs only transactions.
    local side = script_side.of(self)
    side.secrets[response.name] = secrets or side.secrets[response.name]
    side:current():configure(response.name, side.secrets[response.name] or {})
    side:ready()
    side:settle()
    return response
end

--- Returns a value that a plugin has stored with `tx:set`, or nil.
---@param name string The plugin's name.
---@param key string The key.
---@return any value The value.
function House:plugin_data(name, key)
    local text = self.store:value(plugin_keys.data.prefix .. ("%s/%s"):format(name, key))
    return text and json.decode(text)
end

--- Returns a plugin's records of one kind, up to 1,000, by ID.
---@param name string The plugin's name.
---@param kind string The kind.
---@return table[] records The records that have not expired.
function House:records(name, kind)
    local page, rejection = self:run({ "usher:plugin-records", name, kind, "--limit", "1000" },
        { user = { name = "test" } })
    if rejection then words.fail(rejection.message) end
    ---@cast page -nil
    return page.records
end

return M
