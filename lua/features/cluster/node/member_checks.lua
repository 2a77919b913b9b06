--- The checks of `doctor` for what the members report about themselves.
local row = require("base.health").row

---@type table<string, HealthCheck>
local M = {}

local OTHER_CLUSTER = "belongs to another cluster" -- As in src/cluster/loop/dispatch.c.
-- The grace periods of findings that are part of a restart, of maintenance, and of an upgrade or a venue's first day.
local RESTART_MINUTES, MAINTENANCE_MINUTES, DAY_MINUTES = 3, 120, 24 * 60

--- Returns the addresses of a list of members, separated by commas.
local function names_of(list)
    local names = {}
    for _, member in ipairs(list) do names[#names + 1] = member.address end
    return table.concat(names, ", ")
end

--- Returns the report row that shows how many more voter failures the cluster can tolerate.
function M.quorum(view)
    local members = view.members
    local voters, reachable, unreachable = 0, 0, {}
    for _, member in ipairs(members) do
        if member.voter then
            voters = voters + 1
            if member.reachable then reachable = reachable + 1 else unreachable[#unreachable + 1] = member end
        end
    end
    local quorum = voters // 2 + 1
    local may_fail = reachable - quorum
    local text = ("%d voters, %d reachable, %d needed"):format(voters, reachable, quorum)
    if unreachable[1] then text = ("%s cannot be reached; %s"):format(names_of(unreachable), text) end
    if may_fail < 0 then
        return row("quorum", "error", text .. ": nothing can be booked",
            "start " .. names_of(unreachable) .. "; if they are lost for good, use `usher recover`, with --offsite if "
                .. "you have a store; if they have moved, see \"Change addresses\" in docs/operate/cluster.md")
    end
    may_fail = view.node.quorum {}.failures_left
    if #unreachable > 0 then
        return row("quorum", may_fail == 0 and "error" or "warn", ("%s: %d more may fail"):format(text, may_fail),
            ("start %s, or use remove-node, or replace-node if its disk was lost"):format(names_of(unreachable)),
            RESTART_MINUTES)
    elseif view.is_copy then
        return row("quorum", "ok", text .. ", which is enough for a copy")
    elseif voters == 1 then
        return row("quorum", "warn", "there is only one voter, so any failure stops the cluster", "add two more nodes",
            DAY_MINUTES)
    elseif voters % 2 == 0 then
        return row("quorum", "warn", ("%s: one voter fewer would tolerate as many failures"):format(text),
            "add or remove one node", DAY_MINUTES)
    end
    return row("quorum", "ok", ("%s: %d may fail"):format(text, may_fail))
end

local function quarantine_row(member)
    if not member.vitals.has_led_alone then
        return row("reach", "error",
            member.address .. " has quarantined itself, and may have sales that the others lack",
            'read the reason in its log, and see "A node was put back from an image" in docs/operate/recover.md')
    end
    return row("reach", "error", member.address .. " was put back from an image, and has quarantined itself; whatever "
        .. "it has sold alone is kept in its data directory, and is not in the cluster",
        'restart it with `usher node --rebuild`, which keeps its files aside; see "A node has led alone" in '
            .. "docs/operate/recover.md")
end

--- Without a leader, no node can be replaced, and a node that has restarted does not know that its cluster is stopped.
local function unreachable_advice(member, has_leader)
    if has_leader then
        return ("check its log and start it; if it was put back from an image, restart it with `usher node --rebuild`; "
            .. "if its disk was lost, run replace-node %s NEW"):format(member.address)
    end
    if member.why:find(OTHER_CLUSTER, 1, true) then
        return "if `usher restore --put-back` has run on its machine, run it on this one too; otherwise check its log"
    end
    return "check its log and start it"
end

--- Returns a row for each member that is unreachable, quarantined, unresponsive, drained or not yet a voter.
function M.reach(view)
    local rows, has_leader = {}, view.status.leader ~= ""
    for _, member in ipairs(view.members) do
        if not member.reachable then
            rows[#rows + 1] = row("reach", "warn", ("%s: %s"):format(member.address, member.why),
                unreachable_advice(member, has_leader))
        end
        if member.reachable and member.vitals and member.vitals.role == "quarantined" then
            rows[#rows + 1] = quarantine_row(member)
        elseif member.deaf then -- The member is connected, but has not responded to several pings.
            local has_sent_recently = (member.heard_ms or math.huge) < 3000 -- It sent something in the last 3 seconds.
            rows[#rows + 1] = row("reach", "warn", member.address .. (has_sent_recently
                and " can send to this node, but does not receive from it"
                or " accepts the connection, but does not respond"),
                "check that its process is running, and check the network in both directions")
        end
        if member.vitals and member.vitals.draining then
            rows[#rows + 1] = row("drain", "warn", member.address .. " is drained, so it will not lead",
                "run `drain off` on it, or restart it", MAINTENANCE_MINUTES)
        end
        if not member.voter then
            rows[#rows + 1] = row("learner", "warn", member.address .. " is not a voter yet",
                "wait for add-node to finish; the leader removes abandoned learners", MAINTENANCE_MINUTES)
        end
    end
    return rows
end

--- Returns the report row about the member that is furthest behind in applying the log.
function M.lag(view)
    local newest, worst, behind = 0, nil, 0
    for _, member in ipairs(view.fresh) do newest = math.max(newest, member.vitals.commit) end
    for _, member in ipairs(view.fresh) do
        local lag = newest - member.vitals.applied
        if lag > behind then worst, behind = member, lag end
    end
    local warn_entries, error_entries = 2000, 100000
    for _, member in ipairs(view.fresh) do
        if member.vitals.is_stuck and not member.vitals.disk_hangs and behind <= error_entries then
            return row("lag", "warn", member.address .. " is behind, and has stored no entry for over 10 seconds",
                "it may be receiving a large snapshot; if it does not catch up, read its log and the leader's, and try "
                    .. "`transfer-leader`", RESTART_MINUTES)
        end
    end
    if worst and behind > warn_entries then
        return row("lag", behind > error_entries and "error" or "warn",
            ("%s is %d entries behind"):format(worst.address, behind),
            "it should catch up automatically; if not, check its disk, its CPU and its log")
    end
    return row("lag", "ok", behind == 0 and "no node is behind" or ("at most %d entries behind"):format(behind))
end

--- Returns the report row about the member with the slowest disk writes.
function M.writes(view)
    local worst
    for _, member in ipairs(view.fresh) do
        if not worst or member.vitals.write_us > worst.vitals.write_us then worst = member end
    end
    if not worst then return row("fsync", "warn", "no node has reported yet", "try again in a second") end
    local ms = worst.vitals.write_us / 1000
    if worst.vitals.disk_hangs then
        return row("fsync", "error", ("%s has been waiting for its disk for %.1f s"):format(worst.address, ms / 1000),
            "check its disk and file descriptors; if it is the leader, it transfers leadership automatically")
    end
    local text = ("slowest: %s, %.1f ms for a synced write"):format(worst.address, ms)
    local warn_ms, error_ms = 20, 200
    if ms > warn_ms then
        return row("fsync", ms > error_ms and "error" or "warn", text,
            "every booking waits for the disks of a majority: move the data directory to a faster disk")
    end
    return row("fsync", "ok", text)
end

--- Returns the report row that says whether each member's replicated state has the same hash as this node's state.
function M.digest(view)
    local equal, wrong = 0, {}
    for _, member in ipairs(view.members) do
        -- `digest_agrees` is 1 if the state hashes are equal, -1 if they differ, and 0 if they were not compared.
        if member.digest_agrees == 1 then equal = equal + 1 end
        if member.digest_agrees == -1 then wrong[#wrong + 1] = member end
    end
    if #wrong > 0 then
        return row("digest", "error", names_of(wrong) .. ": the state differs from another node's at the same index",
            "restart each node of the minority with `usher node --rebuild`; but if the others were put back from an "
                .. 'image, stop all nodes, and see "A node was put back from an image" in docs/operate/recover.md')
    end
    return row("digest", "ok",
        ("%d of %d nodes were compared at the same index and agree"):format(equal, #view.members))
end

--- Returns the report row that says whether all members with a recent status run the same binary.
function M.binary(view)
    local first, other = view.fresh[1], nil
    for _, member in ipairs(view.fresh) do
        if member.vitals.build_hash ~= first.vitals.build_hash then other = member end
    end
    if other then
        return row("binary", "warn", ("%s and %s run different binaries"):format(first.address, other.address),
            "finish the upgrade: install the same version and restart, one node at a time", DAY_MINUTES)
    end
    return row("binary", "ok", "the same binaries everywhere")
end

--- Returns the report row that says whether all members have the same time zone data.
function M.tzdata(view)
    local missing, versions, first, differ = {}, {}, nil, false
    for _, member in ipairs(view.fresh) do
        local version = member.vitals.tzdata
        if version == "none" then
            missing[#missing + 1] = member
        elseif version ~= "" then
            first = first or version
            differ = differ or version ~= first
            versions[#versions + 1] = ("%s has %s"):format(member.address, version)
        end
    end
    if #missing > 0 then
        return row("tzdata", "warn", "tzdata is not installed on " .. names_of(missing),
            "install the tzdata package or set TZDIR: events, rules and timers that use a time zone fail without it")
    elseif differ then
        return row("tzdata", "warn", "the versions differ: " .. table.concat(versions, ", "),
            "update the tzdata package on every node, or local times may shift when the leader changes", DAY_MINUTES)
    end
    return row("tzdata", "ok", ("version %s on %d of %d nodes"):format(first or "unknown", #versions, #view.members))
end

--- Returns the list of members whose status has the given flag set. It also returns two details of the first member in
--- that list: where its policy error occurred (a source location, a plugin's name, or ""), and its policy version.
local function members_reporting(members, flag_name)
    local list = {}
    for _, member in ipairs(members) do
        if member.vitals[flag_name] then list[#list + 1] = member end
    end
    return list, list[1] and list[1].vitals.policy_place or "", list[1] and list[1].vitals.policy
end

--- Returns the command line that displays a policy version, quoted for a message. If `location` has the form
--- FILE:LINE, the command displays only that file.
local function show_command(version, location)
    local file = location:match("^(.+):%d+$")
    return file and ("`policy show %d --only %s`"):format(version, file) or ("`policy show %d`"):format(version)
end

--- Returns an error row if the policy or a plugin failed to load or failed at run time on one of the members in
--- `reporting`. Otherwise returns nil.
local function policy_error(reporting)
    local blocked, location, version = members_reporting(reporting, "policy_unruled")
    if #blocked > 0 then
        local cause = #members_reporting(blocked, "policy_refused") > 0 and ("policy %d does not load"):format(version)
            or "stored code needs a change"
        return row("policy", "error", ("%s: %s%s: it sells nothing while it is the leader"):format(names_of(blocked),
            cause, location ~= "" and (" (%s)"):format(location) or ""),
            "run `usher upgrade check`, which names the lines, and deploy the corrected code")
    end
    local failed
    failed, location, version = members_reporting(reporting, "policy_failed")
    local own_file = #failed > 0 and location and location:match "^built%-in:(.*)"
    if own_file then
        return row("policy", "error", ("%s: Usher's own code failed at %s in the last 5 minutes"):format(
            names_of(failed), own_file), "see that node's log, and report this as a bug")
    elseif #failed > 0 then
        local where = location ~= "" and " at " .. location or ""
        return row("policy", "error", ("%s: policy %d failed%s in the last 5 minutes"):format(names_of(failed), version,
            where), ("find the cause with %s and that node's log, or run `policy rollback`"):format(
            show_command(version, location)))
    end
    for _, case in ipairs { { "plugin_refused", "does not load, so requests that need its hooks or rules fail" },
        { "plugin_failed", "failed inside a transaction in the last 5 minutes" } } do
        local flag, description = case[1], case[2]
        local troubled, name = members_reporting(reporting, flag) -- `name` is the plugin's name.
        if #troubled > 0 then
            return row("policy", "error", ("%s: plugin %s %s"):format(names_of(troubled), name, description),
                ("see that node's log, then run `plugin disable %s`, or `plugin rollback %s` if it worked before an "
                    .. "update"):format(name, name))
        end
    end
end

--- Returns the report row that says whether all members run the same policy without errors.
function M.policy(view)
    local members, reporting = view.members, view.fresh
    local trouble = policy_error(reporting)
    if trouble then return trouble end
    for _, member in ipairs(reporting) do
        local first, other = reporting[1].vitals, member.vitals
        if first.policy ~= other.policy or first.policy_hash ~= other.policy_hash then
            return row("policy", "warn", ("%s has policy %d, %s has %s"):format(reporting[1].address, first.policy,
                member.address, first.policy ~= other.policy and other.policy or "a different one with that number"),
                "a lagging node catches up automatically; `policy list` shows the active version")
        end
    end
    local active, loaded = view.node.policy(), #members_reporting(reporting, "policy_told")
    return row("policy", "ok", ("%s, version %d, loaded on %s%d"):format(
        active.name ~= "" and active.name or "an unnamed policy", active.version,
        loaded == #members and "all " or loaded .. " of ", #members))
end

local DESCRIPTORS_KEPT = 128 -- As in src/base/limits.h.

--- Returns the report row about the member that is closest to its file descriptor limit.
function M.files(view)
    local worst, worst_usage = nil, 0
    for _, member in ipairs(view.fresh) do
        local v = member.vitals
        local usage = v.files_max > 0 and v.files / v.files_max or 0
        if not worst or usage > worst_usage then worst, worst_usage = member, usage end
    end
    if not worst then return row("files", "warn", "no node has reported yet", "try again in a second") end
    local v = worst.vitals
    local text = ("most: %s, about %d of %d descriptors in use"):format(worst.address, v.files, v.files_max)
    local warn_fraction, error_fraction, advice = 0.8, 0.95, "raise the limit (ulimit -n, LimitNOFILE=)"
    if v.files_max > 0 and v.files_max - v.files <= math.min(v.files_max // 4, DESCRIPTORS_KEPT) then
        return row("files", "error", ("%s turns new connections away: about %d of its %d descriptors are in use")
            :format(worst.address, v.files, v.files_max), advice, 1)
    elseif worst_usage > warn_fraction then
        return row("files", worst_usage > error_fraction and "error" or "warn", text, advice)
    end
    return row("files", "ok", text)
end

--- Returns two cluster members that run different scripts, or nothing if all agree.
local function members_with_different_scripts(view)
    local first
    for _, member in ipairs(view.fresh) do
        local has_hash = member.vitals.scripts_hash:find "[^0]" -- A missing hash is all zeros.
        if has_hash then
            first = first or member
            if member.vitals.scripts_hash ~= first.vitals.scripts_hash then return first, member end
        end
    end
end

--- Returns the report row about scripts that fail on this node or differ between members.
function M.scripts(view)
    local first, other = members_with_different_scripts(view)
    local failed, with_errors
    for _, script in ipairs(view.node.scripts()) do
        if script.state == "failed" then failed = failed or script end
        if (script.errors or 0) > 0 then with_errors = with_errors or script end
    end
    if failed then
        return row("scripts", "error", ("%s does not load on this node: %s"):format(failed.script, failed.last_error),
            "fix it, then run `scripts reload`")
    elseif other then
        return row("scripts", "warn", ("%s and %s run different scripts"):format(first.address, other.address),
            "copy the same files to each node, list them in its profile, and run `scripts reload --cluster`",
            MAINTENANCE_MINUTES)
    elseif with_errors then
        return row("scripts", "warn", ("%s has failed %d times on this node, most recently: %s"):format(
            with_errors.script, with_errors.errors, with_errors.last_error or "see the log"),
            "`scripts hooks` shows which handler; `scripts reload` resets the count")
    end
    return row("scripts", "ok", "no script has failed on this node")
end

--- How `doctor` reports each kind of plugin problem. `summary` is shown for a problem on another node, whose details
--- this node does not know.
local PLUGIN_PROBLEMS = {
    { kind = "not_loaded", status = "error", summary = "a plugin failed to load",
        advice = "install a corrected version, or run `usher plugin rollback NAME`" },
    { kind = "lacks_secret", status = "error", summary = "a plugin lacks a secret",
        advice = "set plugins.NAME.secrets in the profile and its environment variable, then restart the node" },
    { kind = "failing", status = "warn", summary = "a route or timer of a plugin has failed",
        advice = "fix the plugin, or run `usher plugin disable NAME`" },
}

--- Returns a report row for each problem with a plugin's routes, timers or secrets. For other nodes, only the kind of
--- problem is known.
function M.plugin_hosts(view)
    local rows, problems = {}, view.node.plugin_problems()
    for _, known in ipairs(PLUGIN_PROBLEMS) do
        for _, problem in ipairs(problems) do
            if problem.kind == known.kind then
                rows[#rows + 1] = row("plugins", known.status, problem.plugin .. ": " .. problem.text, known.advice)
            end
        end
        for _, member in ipairs(view.fresh) do
            if not member.self and member.vitals["plugin_" .. known.kind] then
                rows[#rows + 1] = row("plugins", known.status, ("on %s, %s"):format(member.address, known.summary),
                    "`doctor` on that node shows the details")
            end
        end
    end
    return rows
end

--- Returns the report row that names the leader, or says that there is none.
function M.leader(view)
    local status = view.status
    if status.leader ~= "" then return row("leader", "ok", ("%s in term %d"):format(status.leader, status.term)) end
    local answer = view.node.quorum {}
    if answer.reachable < answer.quorum or not answer.why then
        return row("leader", "error", "there is no leader", "start the nodes that `nodes` shows as unreachable")
    end
    return row("leader", "error", ("there is no leader (%s)"):format(answer.why),
        'correct that; a rebuild needs a leader, so if too few nodes are sound, see "Continue with a survivor" in '
            .. "docs/operate/recover.md")
end

function M.reporter(view) return row("node", "ok", "this report is from " .. view.status.address) end

return M
