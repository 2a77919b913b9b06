--- Finds out what keeps members from storing writes or serving buyers. Members are entries of node.members(). Whether
--- they can commit together is for node.quorum() to say.
-- luacheck: read globals sleep
local member_reports = require "features.cluster.node.member_reports"

local M = {}

--- Commits an empty log entry, and waits until each member has stored it or shows why it cannot. That also finds a
--- disk that hangs while the cluster is idle.
---@param node table
---@param timeout_ms integer
---@return { index: integer, ms: number }? entry With the time that its commit took.
---@return string? message
---@return string? code
---@return string? hint
function M.probe(node, timeout_ms)
    local id = node.change_id()
    local state = node.change(id, "probe", "", "", timeout_ms, false)
    while not state.done do
        sleep(0.02)
        state = node.change(id, "probe", "", "", timeout_ms, false)
    end
    if state.code then return nil, state.text, state.code, state.hint end
    member_reports.await(node, function(member) return member.vitals and member.vitals.waits or member.lags end,
        timeout_ms, state.last)
    return { index = state.last, ms = state.match / 1000 } -- For a probe, `match` holds microseconds.
end

--- Returns why a member cannot serve a buyer to the end although it stores writes, or nil.
---@param member table
---@return string?
function M.of_service(member)
    local vitals = member.reachable and member.vitals or {}
    if vitals.lacks_plugin then return "it cannot run a policy or plugin that others run" end
    return vitals.waits and "its payments wait until the off-site store shows that it is live"
        or vitals.is_unsure and "its mails and refunds wait until the off-site store shows that no clone of it runs"
        or vitals.is_contested and "a clone of it may sell the same seats"
        or vitals.is_replaced and "another cluster has replaced it" or nil
end

local function is_cut(a, b) return a.cannot_reach[b.address] or b.cannot_reach[a.address] end

--- Describes each broken link between two members that both respond to this node.
---@param members table[]
---@return string[]
function M.broken_links(members)
    local responding, texts = {}, {}
    for _, member in ipairs(members) do
        if member.reachable and not member.deaf then
            for _, other in ipairs(responding) do
                texts[#texts + 1] = is_cut(member, other)
                    and ("the link between %s and %s is broken"):format(other.address, member.address) or nil
            end
            responding[#responding + 1] = member
        end
    end
    return texts
end

--- Returns the members that are draining, in the order in which they began.
local function draining_in_turn(members)
    local draining = {}
    for _, member in ipairs(members) do
        if member.reachable and member.vitals and member.vitals.draining then draining[#draining + 1] = member end
    end
    table.sort(draining, function(a, b)
        if a.vitals.drain_turn ~= b.vitals.drain_turn then return a.vitals.drain_turn < b.vitals.drain_turn end
        return a.address < b.address
    end)
    return draining
end

--- Returns the addresses of the members without which the others can write and serve buyers, as a set. A draining
--- member that may stop counts as stopped for all but those that began to drain before it, so two drains never wait
--- for each other.
---@param node table
---@param entry { index: integer } The result of M.probe(), without which a disk may hang unnoticed.
---@return table<string, boolean>
function M.may_stop(node, entry)
    local members, stopped, may_stop = node.members(), {}, {}
    for _, member in ipairs(members) do
        if M.of_service(member) then stopped[member.address] = true end
    end
    local function can_spare(address)
        local without = { [address] = true }
        for other in pairs(stopped) do without[other] = true end
        return node.quorum { stopped = without, index = entry.index }.can_commit
    end
    for _, member in ipairs(draining_in_turn(members)) do
        may_stop[member.address] = can_spare(member.address)
        if may_stop[member.address] then stopped[member.address] = true end
    end
    for _, member in ipairs(members) do
        if may_stop[member.address] == nil then may_stop[member.address] = can_spare(member.address) end
    end
    return may_stop
end

return M
