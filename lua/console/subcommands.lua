--- Finds the subcommands of `usher` among the built-in files, and collects their usage texts.
local host = require "base.host"

local M = {}

--- The entry in `usher --help` for console/command.lua, which runs everything that is not a subcommand.
M.COMMAND = {
    position = 40,
    usage = "usher COMMAND [ARG...] [--at ADDR] [-w FORMAT]   run one command (see usher help)\n",
}

local USAGE_END = [[

ADDR is an address or a comma-separated list. It defaults to $USHER_ADDR, and then to the
nodes of the profile. --config selects a profile other than `default`.
--user NAME logs in. The password comes from $USHER_PASSWORD, from the file named by
$USHER_PASSWORD_FILE, or from a prompt.
rediss://HOST:PORT connects with TLS, and --ca FILE sets the CA certificate to trust.
--NAME=VALUE is the same as --NAME VALUE.
]]

local found
--- Returns the module of each subcommand by its name.
local function modules()
    if found then return found end
    found = {}
    for _, file in ipairs(host.names()) do
        local name = file:match "^console/programs/(.*)" or file:match "^features/[^/]*/programs/(.*)"
        if name then found[name:gsub("_", "-")] = file:gsub("/", ".") end
    end
    return found
end

---@param name string
---@return Program?
function M.find(name)
    local module = modules()[name]
    return module and require(module)
end

---@return { position: integer, usage: string, help?: string|fun() }[]
local function in_order()
    local list = { M.COMMAND }
    for name in pairs(modules()) do list[#list + 1] = M.find(name) end
    table.sort(list, function(a, b) return a.position < b.position end)
    return list
end

--- Returns the text of `usher --help`.
---@param with_help? boolean Also append the longer help texts.
---@return string
function M.usage(with_help)
    local usages, helps = {}, {}
    for i, definition in ipairs(in_order()) do
        usages[i] = definition.usage
        helps[i] = with_help and type(definition.help) == "string" and definition.help or ""
    end
    return table.concat(usages) .. USAGE_END .. table.concat(helps)
end

return M
