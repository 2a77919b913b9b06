--- Implements `scripts reload --cluster` and `scripts clear`. The request and the results travel through the log, so
--- the client needs to reach only one node.
local stored = require "features.sessions.stored"

local M = { TICK_MS = 500 }

local WAIT_MS = 20000
local ERROR_BYTES_MAX = 500

---@param current ReloadRound
local function result_of(current, address)
    for _, result in ipairs(current.results) do
        if result.node == address then return result end
    end
end

local function shortened(message)
    local text = message:sub(1, ERROR_BYTES_MAX)
    local is_valid, invalid_at = utf8.len(text)
    return is_valid and text or text:sub(1, invalid_at - 1)
end

local handled_time -- Identifies the last round that this node has seen.
local handled_cleared -- A handler that is behind may lose older entries later, so each index is cleared once.

--- Does on this node what another node has asked for.
---@param node table
function M.tick(node)
    local current = node.stored(stored.reload.key)
    if not current then return end
    if current.cleared and current.cleared ~= handled_cleared then node.clear_lost_commits(current.cleared) end
    handled_cleared = current.cleared
    if current.time == handled_time then return end
    handled_time = current.time
    local address = node.status().address
    if result_of(current, address) or now() > current.time + WAIT_MS then return end
    local done, message = usher.call("usher:scripts", "reload")
    usher.call("usher:reload-step", { address, round = current.round, error = not done and shortened(message) or nil })
end

--- Returns a row for each member that has reloaded, a phrase for each other one, the code of the error if there is
--- one, and whether a result may still come. A later round counts too, because its reloads read the same files.
local function outcome_of(node, round)
    local current, rows, problems, code, is_open = node.stored(stored.reload.key), json.list(), {}, nil, false
    for _, member in ipairs(node.members()) do
        local result = current and current.round >= round and result_of(current, member.address)
        if not result then
            problems[#problems + 1] = member.address .. (member.reachable and " did not respond" or " is unreachable")
            code, is_open = code or "NOTREADY", is_open or member.reachable
        elseif result.error then
            problems[#problems + 1], code = ("on %s, %s"):format(member.address, result.error), "BADARG"
        else
            rows[#rows + 1] = { node = member.address, reloaded = true }
        end
    end
    return rows, problems, code, is_open
end

--- Reloads this node first, so that a mistake in a script stops there, and then the others.
---@param node table
---@param reload_here fun(): true?, string?, string?
---@return table[]? rows, string? message, string? code, string? hint
function M.run(node, reload_here)
    local status = node.status()
    local done, message, code = reload_here()
    if not done then return nil, message, code end
    local begun, why, failure_code = usher.call("usher:reload-step", status.address)
    if not begun then
        return nil, ("%s has reloaded its scripts, but cannot ask the other nodes: %s"):format(status.address, why),
            failure_code, "run `scripts reload` on each of them"
    end
    local deadline = now() + WAIT_MS
    while true do
        local rows, problems, error_code, is_open = outcome_of(node, begun.round)
        if not error_code then return rows end
        if not is_open or now() > deadline then
            return nil, ("%d of %d nodes have reloaded their scripts: %s"):format(#rows, #rows + #problems,
                table.concat(problems, "; ")), error_code,
                "correct that and run the command again; a node that is down loads its scripts when it starts"
        end
        sleep "50ms"
    end
end

--- Lets every node forget the commits that its scripts have lost so far, also a node that is down now.
---@param node table
---@return true? done, string? message, string? code
function M.clear(node)
    local status = node.status()
    local done, message, code = usher.call("usher:reload-step", { status.address, cleared = status.applied })
    if not done then return nil, message, code end
    node.clear_lost_commits(status.applied)
    return true
end

return M
