--- Guides the operator after a majority of nodes is lost. It runs in the client.
---
--- It inspects every directory, probes the other members, and explains what will be kept and lost. After confirmation,
--- it makes the node of the first directory the only member. The other directories are only read.
---
--- It changes nothing if a directory is in use, if the first is damaged, if another one or a backup has later entries,
--- or if any other member is running, because that node would continue as part of the old cluster.
local connections = require "console.connection.connection"
local host = require "base.host"
local moved_or_copied = require "console.machine.moved_or_copied"
local native = require "console.native"
local program = require "console.program"

local M = {}

local PROBE_MS = 3000

--- Flushes, so that the line precedes any error.
local function say(format, ...)
    program.say(format:format(...))
    io.stdout:flush()
end

local function hex(id) return ("%016x"):format(id) end

local function time_of(node)
    return node.time_ms == 0 and "never" or os.date("!%Y-%m-%dT%H:%M:%SZ", node.time_ms // 1000)
end

---@return Survivor[]
local function inspect(directories)
    local nodes = {}
    native.adopt_owner(directories[1])
    for i, directory in ipairs(directories) do
        local node = program.amending(program.prefixed(directory), native.inspect_survivor, directory)
        say("%s: node %s, last entry %d of term %d, state as of %s", directory, node.address, node.last_index,
            node.last_term, time_of(node))
        nodes[i] = node
    end
    return nodes
end

local function check_first_is_newest(nodes)
    local chosen, newest = nodes[1], nodes[1]
    for i = 2, #nodes do
        local node = nodes[i]
        local both = node.directory .. " and " .. chosen.directory
        if node.cluster_id ~= chosen.cluster_id then
            program.fail("BADARG", both .. " belong to different clusters",
                "specify only directories of the same cluster")
        end
        if node.node_id == chosen.node_id then program.fail("BADARG", both .. " belong to the same node") end
        if native.compare_logs(node.handle, newest.handle) > 0 then newest = node end
    end
    if newest == chosen then return end
    program.fail("CONFLICT", ("%s does not have the newest log: entries %d to %d in %s would be lost")
        :format(chosen.directory, chosen.last_index + 1, newest.last_index, newest.directory),
        ("recover the newest one: usher recover %s %s"):format(newest.directory, chosen.directory))
end

local function id_of(profile, node)
    for i, address in ipairs(profile.nodes) do
        if address == node.address then return i - 1 end
    end
    return "N"
end

--- Compares the survivor with an archive, which `place` names, and from which `restore_options` restore. A former
--- leader can have higher indices that were never committed, so the time counts too.
local function check_archive(profile, node, folder, place, restore_options)
    local restorer <close> = native.restorer(profile.handle)
    restorer:open_archive(folder)
    local newest, cluster = restorer:newest(node.cluster_id), hex(node.cluster_id)
    local restore = ("`usher restore %s --cluster %s --id %s`"):format(restore_options, cluster, id_of(profile, node))
    local point = { index = node.last_index, time_ms = node.time_ms, cluster = node.cluster_id }
    if require("features.backups.history_choice").list(restorer, point)[2] then
        program.fail("CONFLICT", ("%s has several histories, and the survivor has only one of them"):format(place),
            ("move the data directory away, and run %s instead"):format(restore))
    elseif not newest.is_loaded then
        program.fail("CONFLICT", ("%s has no backup of this cluster that can be read"):format(place),
            ("%s with --dry-run says why; to recover without a comparison, leave the option out"):format(restore))
    elseif newest.index > node.last_index or newest.time > node.time_ms then
        program.fail("CONFLICT", ("%s has later changes, up to entry %d (%s), with %d live orders; the survivor has %d")
            :format(place, newest.index, time_of { time_ms = newest.time }, newest.orders_live, node.orders_live),
            ("move the data directory away, and run %s instead"):format(restore))
    end
    say("%s: has nothing later; it ends with entry %d", place, newest.index)
    if newest.incomplete then say("%s: may have later changes that cannot be read: %s", place, newest.incomplete) end
end

local function check_backups(o, profile, node)
    if o.archive then check_archive(profile, node, o.archive, o.archive, "--until end --archive " .. o.archive) end
    if not o.offsite then return end
    local folder, remover = require("console.files").temporary_folder "usher-recover-"
    local _ <close> = remover
    require("features.backups.offsite_download").fetch(o.offsite, folder, true)
    check_archive(profile, node, folder, o.offsite, "--offsite " .. o.offsite)
end

local function fetch_status(o, address)
    local target = { addresses = { address }, user = o.user, password = o.password }
    local connection <close> = connections.open(target, PROBE_MS)
    return (host.json.decode(connection:call { "status" }))
end

--- Tells whether a member counts as running, and why. A node that does not reveal its ID, for example because it needs
--- another password, is assumed to be the member. Wrongly assuming that it is gone could leave two clusters running.
local function probe(o, cluster_id, member)
    if not native.is_listening(member.address) then return false, "is not running" end
    local status, problem = program.try(fetch_status, o, member.address)
    if problem and (problem.code == "UNREACHABLE" or problem.code == "UNKNOWN") then
        return true, "accepts connections but does not respond, so it counts as running"
    end
    local is_identified = type(status) == "table" and status.id and status.cluster
    if is_identified and (status.id ~= hex(member.id) or status.cluster ~= hex(cluster_id)) then
        return false, "responds, but with a different or empty data directory"
    end
    return true, "is running as a member of this cluster"
end

local function check_no_member_running(o, node)
    local own_votes, other_votes, running = 0, 0, nil
    for _, member in ipairs(node.members) do
        local votes = member.is_voter and 1 or 0
        if member.is_self then
            own_votes = votes
        else
            local is_running, why = probe(o, node.cluster_id, member)
            say("%s: %s", member.address, why)
            if is_running then running, other_votes = member.address, other_votes + votes end
        end
    end
    if own_votes + other_votes >= node.quorum then
        program.fail("CONFLICT", ("the majority is not lost: %d other voters of %d are running, and a majority is %d")
            :format(other_votes, node.voters, node.quorum),
            "start this node normally with `usher node --id N`; if it is damaged, use `usher replace-node`")
    elseif running then
        program.fail("CONFLICT", running .. " is still running as a member of the old cluster", "stop it first, and "
            .. "also pass its data directory if it is readable, so that the node with the newest log is recovered")
    end
end

--- If the directories are those of a majority, at least one of them has every acknowledged entry.
local function print_consequences(o, nodes)
    local node, is_given, compared = nodes[1], {}, 0
    for _, given in ipairs(nodes) do is_given[given.node_id] = true end
    for _, member in ipairs(node.members) do
        if member.is_voter and is_given[member.id] then compared = compared + 1 end
    end
    say("\nKept: everything up to entry %d (%s): %d events, %d live and %d ended orders.", node.last_index,
        time_of(node), node.events, node.orders_live, node.orders_ended)
    if compared >= node.quorum then
        say("Lost: nothing that was acknowledged; the logs of %d of %d voters were compared.", compared, node.voters)
    else
        say("Lost: entries from %d on, if any exist on the %d voters whose data was not compared. That means bookings "
            .. "acknowledged after %s.", node.last_index + 1, node.voters - compared, time_of(node))
        if not o.offsite then
            say("An off-site store may have those bookings. If the cluster has one, stop here, and add --offsite URL "
                .. "to compare it.")
        end
    end
    say("Result: %s becomes a single-node cluster with a new cluster ID. The other members can never rejoin it with "
        .. "their old data, so empty their data directories before `usher add-node`.", node.address)
end

local function confirm()
    if not native.is_terminal(io.stdin) then
        program.fail("DENIED", "nothing was changed: there is no terminal to ask for confirmation",
            "review the output above, then add --yes")
    end
    io.stdout:write "Type yes to continue: "
    io.stdout:flush()
    if io.stdin:read "L" ~= "yes\n" then program.fail("DENIED", "canceled; nothing was changed") end
end

--- Recovers the first of the directories in `o.args`.
---@param o Invocation
---@param profile? Profile It is needed for --offsite and --archive.
function M.run(o, profile)
    local nodes = inspect(o.args)
    local node = nodes[1]
    check_first_is_newest(nodes)
    check_no_member_running(o, node)
    check_backups(o, profile, node)
    print_consequences(o, nodes)
    if not o.yes then confirm() end
    local cluster_id = native.make_sole_member(node.directory, node.handle, node.address)
    moved_or_copied.forget_past(node.directory)
    say("Done: node %s is now the only member of cluster %s. Start it and check it with `usher status --at %s`. Then "
        .. "start each other node with an empty data directory and run: usher add-node ADDR --at %s", node.address,
        hex(cluster_id), node.address, node.address)
end

--- Gives a single node a new address. Nothing is lost, so there is nothing to confirm.
---@param o Invocation
---@param directory string
---@param address string
function M.change_address(o, directory, address)
    local node = inspect({ directory })[1]
    if #node.members > 1 then
        program.fail("CONFLICT", ("only a single node can change its address, but the cluster has %d members")
            :format(#node.members), "use `usher change-addresses OLD=NEW`, or `usher replace-node OLD NEW`")
    end
    local is_move = address ~= node.address
    local answer = moved_or_copied.answer(o, directory, is_move and "Was this data moved, or copied?" or nil)
    if is_move then moved_or_copied.record_move(directory, answer, node.last_index) end
    if answer == "copied" then moved_or_copied.mark_as_copy(directory) end
    native.make_sole_member(directory, node.handle, address)
    if not is_move then moved_or_copied.forget_past(directory) end
end

return M
