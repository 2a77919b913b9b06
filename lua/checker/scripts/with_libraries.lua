--- Marks the modules that are not in a script's own folder as its `libraries`.
---@param source ScriptSource
---@return ScriptSource source
return function(source)
    source.libraries = {}
    for path in pairs(source.modules or {}) do
        local own <close> = io.open((source.name:match "^.*/" or "") .. path)
        source.libraries[path] = not own or nil
    end
    return source
end
