--- Returns the commands that help and tab completion offer, which are all but Usher's own steps.
---@param definitions table[]
---@return table[]
return function(definitions)
    local listed = {}
    for _, definition in ipairs(definitions) do
        listed[#listed + 1] = definition.audience ~= "usher" and definition or nil
    end
    return listed
end
