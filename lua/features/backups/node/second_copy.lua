--- Tells whether this node has the memory to load a second store beside its own.
local M = {}

---@param node table
---@return boolean
function M.fits(node)
    for _, member in ipairs(node.members()) do
        local memory = member.self and member.vitals and member.vitals.memory_bytes or 0
        if memory > 0 and 2.5 * node.counts().bytes > memory then return false end
    end
    return true
end

return M
