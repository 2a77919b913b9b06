--- Implements `plugin update`, which replaces every outdated copy of a shipped plugin. Each plugin is one transaction,
--- because together they would exceed a transaction's limits. Running the command again continues after a failure.
-- luacheck: read globals usher
local capabilities = require "engine.capabilities"

local M = {}

local function names_of(plugins)
    local names = {}
    for i, plugin in ipairs(plugins) do names[i] = plugin.name end
    return table.concat(names, ", ")
end

--- Installs each of `plugins`, and appends the responses to `updated`. Returns the plugins that were rejected.
local function install_each(plugins, author, updated)
    local rejected = {}
    for _, plugin in ipairs(plugins) do
        local response, message, code = usher.call("usher:install-plugin",
            { "usher:" .. plugin.name, yes = true, expect = plugin.revision, author = author })
        plugin.message, plugin.code = message, code
        table.insert(response and updated or rejected, response or plugin)
    end
    return rejected
end

--- Returns the responses of the installations, or an error.
---@param status { feature_level: integer } The node's status.
---@param req { yes?: boolean, author?: string }
---@return table[]? updated
---@return string? message
---@return string? code
---@return string? hint
function M.run(status, req)
    local waiting, message, code, hint = usher.call("usher:outdated-plugins", { linearizable = true })
    if not waiting then return nil, message, code, hint end
    local lack = not waiting[1] and capabilities.lack(status, "bundles_of_0_9", "updating the shipped plugins")
    if lack then return nil, lack, "CONFLICT", capabilities.HINT end
    if waiting[1] and not req.yes then
        return nil, ("updating %s needs confirmation"):format(names_of(waiting)), "DENIED",
            "`plugin check NAME` shows what each asks for; add --yes to update them"
    end
    -- A plugin may need the new version of another one, so a rejected one is tried again after the others.
    local updated = json.list {}
    repeat
        local count = #updated
        waiting = install_each(waiting, req.author, updated)
    until not waiting[1] or #updated == count
    local first = waiting[1]
    if not first then return updated end
    return nil, ("could not update %s: %s"):format(names_of(waiting), first.message), first.code,
        ("any others are updated; correct this, then run `plugin install usher:%s`"):format(first.name)
end

return M
