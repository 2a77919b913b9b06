-- luacheck: read globals now sleep
local POLL_SECONDS, APPLY_WAIT_MS = 0.01, 5000

--- Returns the rows of `settings`, once this node has applied every acknowledged change. Without a leader, it returns
--- what this node has.
---@param node table The functions that C provides to built-in commands.
return function(node)
    local deadline = node.read() and now() + APPLY_WAIT_MS or 0
    local rows, is_outdated = node.settings()
    while is_outdated and now() < deadline do
        sleep(POLL_SECONDS)
        rows, is_outdated = node.settings()
    end
    return rows
end
