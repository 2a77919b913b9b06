--- Reads the CPU time of a cluster's nodes from /proc.
local M = {}

--- Returns the user and system CPU time, in seconds, that the running nodes have used.
---@return number own, number kernel
function M.seconds(cluster)
    local own, kernel = 0, 0
    for _, node in ipairs(cluster.nodes) do
        local file = io.open(("/proc/%d/stat"):format(node.process.pid))
        if file then
            local fields = {}
            for word in file:read("a"):gsub("^.*%) ", ""):gmatch("%S+") do fields[#fields + 1] = word end
            own, kernel = own + tonumber(fields[12]) / 100, kernel + tonumber(fields[13]) / 100
            file:close()
        end
    end
    return own, kernel
end

--- Returns the CPU time, in seconds, of node i's event loop thread. More cores cannot reduce this part.
---@return number
function M.loop_seconds(cluster, i)
    local file <close> = assert(io.open(("/proc/%d/schedstat"):format(cluster.nodes[i].process.pid)))
    return file:read("n") / 1e9
end

return M
