--- Replaces the copies of shipped plugins that an earlier release has stored. The leader does this once an upgrade is
--- final, and `usher upgrade check` tries it on a copy of the state. Each plugin is one transaction, because together
--- they would exceed a transaction's limits.

---@class PluginUpdate
---@field name string
---@field revision integer The one that is replaced.
---@field problem? string Why it could not be updated.

--- Returns the outcome for each plugin that was due, or nil if the plugins cannot be listed.
---@param call fun(words: string[]): any, string? Runs a command, and returns its response, or nil and a message.
---@return PluginUpdate[]?
return function(call)
    local outdated, updates = call { "usher:outdated-plugins", "--linearizable" }, {}
    if not outdated then return nil end
    for _, plugin in ipairs(outdated) do
        updates[#updates + 1] = plugin.is_due and { name = plugin.name, revision = plugin.revision } or nil
    end
    -- A plugin may need the new version of another one, so a rejected one is tried again after the others.
    local waiting = updates
    repeat
        local tried = waiting
        waiting = {}
        for _, update in ipairs(tried) do
            local response, message = call { "usher:install-plugin", "usher:" .. update.name, "--yes",
                "--expect=" .. update.revision, "--author=usher" }
            update.problem = not response and message or nil
            waiting[#waiting + 1] = update.problem and update
        end
    until #waiting == 0 or #waiting == #tried
    return updates
end
