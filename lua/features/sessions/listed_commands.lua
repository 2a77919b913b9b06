--- Returns the commands that help and tab completion offer, which are those for people.
---@param definitions table[]
---@return table[]
return function(definitions)
    local listed = {}
    for _, definition in ipairs(definitions) do
        listed[#listed + 1] = (definition.audience or "people") == "people" and definition or nil
    end
    return listed
end
