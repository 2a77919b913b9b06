--- The command `cluster-time`.
local node = ...
local clock_checks = node.require "features.cluster.node.clock_checks"
local must = node.require("base.errors").must

local POLL_SECONDS, POLLS = 0.05, 200
local TRANSIT_MS = 60000 -- An accepted time must not have passed when it reaches the leader.

---@param is_own_right? boolean Whether this clock has just been declared right. The leader's last report may be older.
local function state(is_own_right)
    must(node.read())
    local status, time = node.status(), now()
    return { time = math.max(is_own_right and time or status.leader_clock_ms, status.time_ms),
        clock = time + status.clock_jump_ms }
end

local function accept()
    local jump_ms = node.status().clock_jump_ms
    must(jump_ms > 0 or node.status().leap_to_ms > 0, "this machine's clock has not jumped ahead; nothing was changed",
        "CONFLICT", "`doctor` names the nodes whose clock has; send the command to one of them with --at")
    must(usher.call("usher:set-cluster-time", { time = now() + math.max(jump_ms, TRANSIT_MS) }))
    for _ = 1, POLLS do
        if node.status().clock_jump_ms == 0 then return end
        sleep(POLL_SECONDS)
    end
    must(nil, "the time was accepted, but this machine's clock has jumped again", "CONFLICT", "check it with `date`")
end

local function set_back()
    local before = state()
    must(before.time - before.clock > clock_checks.TOLERANCE_MS,
        "the cluster's time is not ahead of this machine's clock; nothing was changed", "CONFLICT",
        "correct the clock of every machine first")
    -- The leader's next log entry would undo the change.
    for _, member in ipairs(node.members()) do
        must(not member.leader or math.abs(member.clock_ms or 0) <= clock_checks.ERROR_MS,
            ("the clock of the leader %s differs from this machine's; nothing was changed"):format(member.address),
            "CONFLICT", "correct the clock of every machine first")
    end
    must(usher.call("usher:set-cluster-time", { time = now(), back = true }))
end

return command {
    name = "cluster-time", kind = "node", group = "cluster", access = "admin",
    since = "0.5.0", response = "ClusterTime",
    summary = "Show the cluster's time, or correct it",
    example = "cluster-time",
    description = [[A running node ignores a forward jump of its machine's clock of more than 50 minutes. `accept`
        confirms that the new time is right, also after a start that `doctor` warns about. `set-back` sets the cluster's
        time back to this machine's clock, after a clock was ahead.
        See [Correct a wrong clock](../operate/cluster.md#correct-a-wrong-clock).]],
    args = { { "action", "one_of", choices = { "show", "accept", "set-back" }, default = "show",
        help = "what to do" } },
    errors = { CONFLICT = "There is nothing to correct, or the clocks differ." },
    run = function(_, req)
        if req.action == "accept" then accept() end
        if req.action == "set-back" then set_back() end
        return state(req.action ~= "show")
    end,
}
