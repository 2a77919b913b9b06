--- The command `doctor`, which checks the whole cluster from this node and gives advice. Scripts can add their own
--- checks with check(name, fn); see docs/program/node-scripts.md.
local node = ...
local feature_files = node.require "base.feature_files"
local health = node.require "base.health"
local member_reports = node.require "features.cluster.node.member_reports"
local sales_checks = node.require "features.cluster.node.sales_checks"
local upkeep = node.require "features.cluster.node.upkeep_checks"

---@class DoctorView What `doctor` knows about the cluster when it runs a module of checks.
---@field node table The functions that C provides to built-in commands.
---@field status table This node's status.
---@field members table[] All members.
---@field fresh table[] The members that have recently reported their status, which is in the field `vitals`.
---@field is_copy? boolean A copy sends nothing, and its data needs no protection.
---@field pings boolean Whether the checks may send requests to other servers.
---@field rows HealthRow[] The results of the earlier checks.
---@field effect_of fun(queue: string): string? What buyers suffer while the jobs of a queue fail.

--- What a feature's node/checks.lua returns.
---@class DoctorChecks
---@field [integer] HealthCheck
---@field order number The place of these checks among those of other features.

---@type DoctorChecks[]
local FEATURES_CHECKS = feature_files.in_order(feature_files.load("node/checks", health.need_checks))

local function of_scripts() return assert(node.checks()) end

local LAST_CHECKS = { upkeep.migration, upkeep.backup, upkeep.archive, upkeep.purge, of_scripts }

--- Returns the reachable members that have reported their status within the last 5 seconds.
local function fresh(members)
    local list = {}
    for _, member in ipairs(members) do
        if member.reachable and member.vitals and member.vitals.age_ms < 5000 then list[#list + 1] = member end
    end
    return list
end

return {
    command {
        name = "doctor", kind = "node", group = "cluster", access = "operator",
        since = "0.1.0", about_node = "reports", response = "Check[]",
        summary = "Check the cluster for problems and suggest fixes",
        example = "doctor",
        description = [[Checks the quorum, the leader, replication lag, disks, memory, clocks, state digests, versions,
            profiles, tzdata, the policy, scripts, webhooks, jobs, overdue purges, the age of the last backup, the
            next start, and whether tickets can be sold. Scripts can add their own checks with `check(name, fn)`.

            `usher doctor` exits with status 1 if a check reports an error, and with 0 if there are only warnings.]],
        options = {
            { "sales", "bool", help = "check only whether tickets can be sold, with one row for each cause" },
            { "no-ping", "bool", help = "use the last responses of other servers, such as a payment provider" },
        },
        run = function(_, req)
            local members = req.sales and node.members() or member_reports.comparable(node)
            local status = node.status()
            local view = { node = node, status = status, members = members, fresh = fresh(members), rows = json.list(),
                pings = not req.no_ping, effect_of = function(queue) return sales_checks.effect_of(node, queue) end }
            view.is_copy = select(2, node.gate())
            local layout = { columns = { "check", "status", "text", "advice" } }
            if req.sales then return json.list((sales_checks.causes(view))), layout end
            if #members == 0 then
                local state = status.waiting ~= "" and status.waiting or status.role
                return json.list {
                    health.row("cluster", "error", state, status.address .. " has not joined a cluster yet") }
            end
            if status.role == "removed" then
                return json.list { health.row("cluster", "error", status.address .. " was removed from the cluster",
                    "stop it, and ask a member instead") }
            end
            for _, checks in ipairs(FEATURES_CHECKS) do health.run(checks, view) end
            health.run(LAST_CHECKS, view)
            return view.rows, layout
        end,
    },
}
