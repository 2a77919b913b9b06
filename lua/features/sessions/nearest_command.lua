--- Returns the command, alias or group whose name is most similar to `topic`, or nil if none is close.
local distance = require("base.codecs").distance
local listed = require "features.sessions.listed_commands"

---@param topic string
---@param definitions table[]
---@return string?
return function(topic, definitions)
    local edits_max = math.max(1, #topic // 3)
    local best, best_distance = nil, edits_max + 1
    for _, definition in ipairs(listed(definitions)) do
        for _, name in ipairs { definition.name, definition.group or "", table.unpack(definition.aliases or {}) } do
            local edits = distance(topic:lower(), name)
            if edits < best_distance then best, best_distance = name, edits end
        end
    end
    return best
end
