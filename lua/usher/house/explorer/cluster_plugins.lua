--- Reads a cluster's enabled plugins, as `test.house` takes them. A file that is not Lua code is empty.
---@param ask fun(name?: string, file?: string): table Returns the response of `plugins [NAME [--only FILE]]`.
---@return { [1]: table<string, string>, [2]: table, name: string }[]
return function(ask)
    local plugins = {}
    for _, entry in ipairs(ask()) do
        if entry.enabled then
            local details, files, settings = ask(entry.name), {}, {}
            for _, path in ipairs(details.files) do
                files[path] = path:find "%.lua$" and ask(entry.name, path).text or ""
            end
            for _, setting in ipairs(details.settings or {}) do settings[setting.name] = setting.value end
            plugins[#plugins + 1] = { files, settings, name = entry.name }
        end
    end
    return plugins
end
