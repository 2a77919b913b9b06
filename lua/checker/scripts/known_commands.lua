--- Tells the check of a script which commands exist. It asks only for those that the script names.

---@class CommandSource
---@field all fun(): table[]? The definitions. Each of these functions returns nil if it cannot tell.
---@field named? fun(name: string): table[]? The definition of one command, or none.
---@field wrappers? fun(): { command: string }[]?
---@field is_complete boolean Whether it knows the commands of the policy, the plugins and the node scripts.

---@class KnownCommands
---@field find fun(name: string): table? Returns a definition, which is empty if only the command's name is known.
---@field names fun(): table<string, true>
---@field expect fun(name: any) Notes a command that a script adds. Its name is nil if that is not known.
---@field may_be_wrapped fun(name: string): boolean
---@field is_complete boolean

---@param source CommandSource
---@return KnownCommands
return function(source)
    local known, found, all, wrappers = { is_complete = source.is_complete }, {}, nil, nil
    local function by_name()
        if all then return all end
        all = {}
        for _, definition in ipairs(source.all() or {}) do
            all[definition.name] = definition
            for _, alias in ipairs(definition.aliases or {}) do all[alias] = all[alias] or definition end
        end
        return all
    end
    function known.find(name)
        if found[name] == nil and source.named then
            found[name] = (source.named(name) or { {} })[1] or false
        elseif found[name] == nil then
            found[name] = by_name()[name:lower():gsub("^usher:", ""):gsub("_", "-")] or by_name()[name] or false
        end
        return found[name] or nil
    end
    function known.names()
        local names = {}
        for name, definition in pairs(found) do names[name] = definition and true or nil end
        for name in pairs(by_name()) do names[name] = true end
        return names
    end
    function known.expect(name)
        if type(name) == "string" then found[name] = {} else known.is_complete = false end
    end
    function known.may_be_wrapped(name)
        wrappers = wrappers or source.wrappers and source.wrappers() or {}
        for _, wrapper in ipairs(wrappers) do
            if wrapper.command == (known.find(name) --[[@as table]]).name then return true end
        end
        return false
    end
    return known
end
