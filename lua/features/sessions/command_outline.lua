--- Arranges commands for `help all` and the command reference: by part, and within a part by group.
local feature_files = require "base.feature_files"

--- The core comes first, then the other parts, then the commands that belong to no part.
---@param part? string
---@return integer
local function part_rank(part)
    if part == "core" then return 1 end
    return part and 2 or 3
end

---@class OutlineSection
---@field part? string Absent for the commands of a policy, plugins and scripts.
---@field group string
---@field commands table[]

--- The core comes first, and the commands without a part last.
---@param definitions table[]
---@param groups string[] The order of the groups. Others follow by name.
---@return OutlineSection[] sections
return function(definitions, groups)
    local rank = {}
    for i, group in ipairs(groups) do rank[group] = i end
    local sections, keys = {}, {}
    for _, definition in ipairs(definitions) do
        local part, group = feature_files.part_of_command(definition), definition.group or "other"
        local key = ("%d %s %03d %s"):format(part_rank(part), part or "", rank[group] or #groups + 1, group)
        if not sections[key] then
            sections[key], keys[#keys + 1] = { part = part, group = group, commands = {} }, key
        end
        table.insert(sections[key].commands, definition)
    end
    table.sort(keys)
    local sorted = {}
    for i, key in ipairs(keys) do sorted[i] = sections[key] end
    return sorted
end
