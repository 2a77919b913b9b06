--- Tells which members can store a write together, and so which ones may stop. Members are entries of node.members().

local M = {}

--- Returns why a reachable member does not count toward a write's majority, or nil.
---@param member table
---@param index? integer A committed entry that it should have stored by now.
---@return string?
function M.of(member, index)
    local vitals = member.vitals or { stored = 0 }
    if vitals.disk_full then return "its disk is full" end
    return member.reachable and (vitals.disk_hangs and "its disk is not responding"
        or vitals.role == "quarantined" and "it is quarantined"
        or member.deaf and "it does not receive this node's messages"
        or index and (vitals.stored or index) < index and "it has not stored the latest entries") or nil
end

--- Returns why a member cannot serve a buyer to the end although it stores writes, or nil.
---@param member table
---@return string?
function M.of_standing(member)
    local vitals = member.reachable and member.vitals or {}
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

local function without(members, is_unwanted)
    local rest = {}
    for _, member in ipairs(members) do rest[#rest + 1] = not is_unwanted(member) and member or nil end
    return rest
end

--- Returns whether `count` of the members all reach each other. Links through one member are not enough, because it
--- wins no election if its log is behind.
local function has_group(members, count)
    if #members < count or count == 0 then return count == 0 end
    local first, rest = members[1], { table.unpack(members, 2) }
    local linked = without(rest, function(member) return is_cut(first, member) end)
    -- A member that lacks at most one link is in some largest group.
    return has_group(linked, count - 1) or #linked < #rest - 1 and has_group(rest, count)
end

local function able_voters(members, index)
    local voters = without(members, function(member) return not member.voter end)
    return without(voters, function(member) return not member.reachable or M.of(member, index) end), #voters // 2 + 1
end

--- Returns how many more voters may fail before writes stop, whichever they are.
---@param members table[]
---@param index? integer
---@return integer
function M.failures_left(members, index)
    local able, quorum = able_voters(members, index)
    for count = #able, quorum + 1, -1 do
        if has_group(able, count) then return count - quorum end
    end
    return 0
end

--- Returns the addresses of the members of which one may stop.
---@param members table[]
---@param index? integer
---@return string[]
function M.may_stop(members, index)
    local addresses, able, quorum = {}, able_voters(members, index)
    for _, stopped in ipairs(members) do
        local rest = without(able, function(member) return member == stopped or M.of_standing(member) end)
        addresses[#addresses + 1] = has_group(rest, quorum) and stopped.address or nil
    end
    return addresses
end

return M
