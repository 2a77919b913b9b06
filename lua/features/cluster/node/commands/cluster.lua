--- The commands that report the status of this node and of its cluster.
local node = ...
local write_faults = node.require "features.cluster.node.write_faults"

local INTERNAL_FIELDS = { "members", "in_flight", "profile", "time_ms", "backup_ms",
    "leader_clock_ms", "clock_jump_ms", "leap_from_ms", "leap_to_ms", "limited_address", "limited_ms" }

--- Returns the public fields of node.status(), plus the active policy.
local function status()
    local s = node.status()
    for _, internal in ipairs(INTERNAL_FIELDS) do s[internal] = nil end
    local policy = node.policy()
    s.policy = { version = policy.version, hash = policy.hash }
    -- `waiting` is a text that says what a starting node is waiting for, or why the node is quarantined.
    if s.waiting == "" then s.waiting = nil end
    if s.orders_to_migrate == 0 then s.orders_to_migrate = nil end
    if node.drain() then s.draining = true end
    s.copy = select(2, node.gate()) or nil
    s.archive = node.archive()
    return s
end

--- Formats a numeric version such as 1002003 as "1.2.3".
local function version_text(number)
    return ("%d.%d.%d"):format(number // 1000000, number // 1000 % 1000, number % 1000)
end

--- Returns one row for each member, with the status that the member last reported to this node. The second result
--- selects the columns that the console shows.
local function overview()
    local rows, newest = json.list(), 0
    local members = node.members()
    for _, member in ipairs(members) do
        if member.vitals then newest = math.max(newest, member.vitals.commit) end
    end
    for _, member in ipairs(members) do
        local v = member.vitals -- The member's last status report, or nil if it has sent none.
        rows[#rows + 1] = {
            address = member.address, role = v and v.role or "unknown", leader = member.leader,
            reachable = member.reachable, term = v and v.term, commit = v and v.commit, applied = v and v.applied,
            behind = v and math.max(0, newest - v.applied), version = v and version_text(v.version),
            policy = v and v.policy, write_ms = v and v.write_us / 1000, uptime_s = v and v.uptime_ms // 1000,
            age_ms = v and v.age_ms,
        }
    end
    return rows, { columns = { "address", "role", "reachable", "term", "applied", "behind", "version", "policy",
        "uptime_s", "age_ms" } }
end

return {
    command {
        name = "status", kind = "node", group = "cluster", access = "operator",
        since = "0.1.0", about_node = "reports", response = "Status|MemberStatus[]", in_dry_run = "run",
        summary = "Show the status of this node or of all nodes",
        example = "status --cluster",
        description = [[Shows the role, log position, version and active policy of the node that receives the command.
            The command works even if no majority of the nodes is reachable.]],
        options = {
            { "cluster", "bool", help = "list every member, with the status that it last reported to this node" },
        },
        run = function(_, req)
            if req.cluster then return overview() end
            return status()
        end,
    },
    command {
        name = "nodes", kind = "node", group = "cluster", access = "operator",
        since = "0.1.0", response = "Nodes", in_dry_run = "run",
        summary = "List the members of the cluster",
        example = "nodes",
        description = [[Lists the members as this node sees them, and whether it can reach each one.]],
        options = { { "with-names", "bool", help = "add the names that the prompt shows, as a terminal does" } },
        run = function(_, req)
            local list, names = json.list(), {}
            for i, address in ipairs(req.with_names and node.config().nodes or {}) do
                names[address] = ("node%d"):format(i - 1)
            end
            for _, member in ipairs(node.members()) do
                local match = member.match
                if match == 0 and member.vitals then match = member.vitals.last end
                list[#list + 1] = {
                    address = member.address, id = member.id, role = member.voter and "voter" or "learner",
                    leader = member.leader, reachable = member.reachable, match = match, name = names[member.address],
                }
            end
            return list
        end,
    },
    command {
        name = "leader", kind = "node", group = "cluster", access = "operator",
        since = "0.1.0", response = "Leader", in_dry_run = "run",
        summary = "Show the address of the leader",
        example = "leader",
        description = [[Returns the leader that this node currently knows. Clients do not need this command, because
            every node forwards requests to the leader.]],
        errors = { NOQUORUM = "There is no leader at the moment." },
        run = function()
            local s = node.status()
            if s.leader == "" then
                return nil, "the cluster has no leader at the moment", "NOQUORUM",
                    "an election may be in progress; `nodes` shows which members are reachable"
            end
            return { leader = s.leader, term = s.term }
        end,
    },
    command {
        name = "is-leader", kind = "node", group = "cluster", access = "operator",
        since = "0.1.0", about_node = "reports", response = "boolean", in_dry_run = "run",
        summary = "Show whether this node is the leader",
        example = "is-leader",
        description = [[Returns true if the node that receives the command is the leader, and false otherwise.]],
        run = function() return node.status().role == "leader" end,
    },
    command {
        name = "health", kind = "node", group = "cluster", access = "operator",
        since = "0.1.0", response = "Health", in_dry_run = "run",
        summary = "Check that the cluster accepts writes",
        example = "health",
        description = [[Commits an empty log entry and reports how long that took, which members are reachable, how
            many more may fail, and which one you may stop. It goes by the links and disks of all members. For a more
            thorough check with advice, use `doctor`.]],
        options = { { "timeout", "duration", default = "5", help = "how long to wait for the commit" } },
        errors = { NOQUORUM = "The entry could not be committed in time.",
            CONFLICT = "A clone may sell the same seats, or the cluster has closed its events for that reason.",
            NOSPACE = "The leader's disk is full, or too many disks are full or do not respond." },
        run = function(_, req)
            local entry, message, code, hint = write_faults.probe(node, req.timeout)
            if not entry then return nil, message, code, hint end
            -- The entry fits into the space that a full disk keeps for Raft.
            local disk_problem = node.disk_problem()
            if disk_problem then return nil, disk_problem, "NOSPACE", "`doctor` shows every disk" end
            local problem = node.require("features.backups.node.mandate").contest()
                or node.require("features.backups.node.rollback").problem(node)
            if problem then return nil, problem.message, problem.code, "`doctor` says what to do" end
            local members, is_spare = node.members(entry.index), write_faults.may_stop(node, entry)
            local latency, may_stop, why = {}, json.list(), write_faults.broken_links(members)
            for _, member in ipairs(members) do
                local v, fault = member.vitals, member.fault or write_faults.of_service(member)
                if fault then why[#why + 1] = member.address .. ": " .. fault end
                local draining = member.reachable and v and v.draining
                if member.self then draining = node.drain() end
                if draining then why[#why + 1] = member.address .. ": it is draining" end
                if member.voter and not member.reachable then
                    why[#why + 1] = ("%s: %s"):format(member.address, member.why)
                end
                if is_spare[member.address] then may_stop[#may_stop + 1] = member.address end
                if member.rtt_us > 0 then latency[member.address] = member.rtt_us / 1000 end
            end
            local answer = node.quorum { index = entry.index }
            return {
                status = #why == 0 and "ok" or "degraded", why = why[1] and table.concat(why, "; "),
                leader = node.status().leader,
                voters = answer.voters, reachable = answer.reachable, quorum = answer.quorum, commit_ms = entry.ms,
                failures_left = answer.failures_left, latency_ms = latency, may_stop = may_stop,
            }, { columns = { "status", "why", "leader", "voters", "reachable", "quorum", "failures_left", "may_stop" } }
        end,
    },
}
