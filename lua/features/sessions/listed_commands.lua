--- Returns the commands that help and tab completion offer, which are the commands for people.
---@param definitions table[]
---@return table[]
return function(definitions)
    local listed = {}
    for _, definition in ipairs(definitions) do
        local is_for_people = (definition.audience or "people") == "people"
        listed[#listed + 1] = is_for_people and definition or nil
    end
    return listed
end
