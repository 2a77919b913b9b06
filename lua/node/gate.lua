--- Makes a built-in command's HTTP request obey the gate, as those of scripts do (src/script/gate.h).
-- luacheck: read globals sleep
local M = {}

local POLL_SECONDS = 0.05

--- Waits until the node knows whether it is a copy. Returns why it must send nothing, or nil.
---@param node table The functions that C provides to built-in commands.
---@return string?
function M.objection(node)
    while node.gate() == "waiting" do sleep(POLL_SECONDS) end
    local gate, is_copy = node.gate()
    if gate == "stopped" then return "this node is stopped, so it sends nothing" end
    return is_copy and "this node is a copy, so it sends nothing" or nil
end

--- Rejects a command whose only purpose is to send something, if this node is a copy.
---@param node table
function M.need_live(node)
    if not select(2, node.gate()) then return end
    require("base.errors").reject("CONFLICT", "this node is a copy, so it sends nothing", "try it on the original")
end

return M
