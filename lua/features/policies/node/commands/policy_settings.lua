--- The command `rehearse-policy-settings`. Unlike `policy rehearse`, it is open to managers, who cannot read the
--- policy.
local node = ...
local adjustable_default = node.require "features.policies.adjustable_default"
local diff = node.require "base.diff"
local rehearsal = node.require "node.rehearsal.start"
local setting_values = node.require "features.policies.setting_values"
local unbundled = node.require "usher.house.unbundled"

local function rehearse(ctx, req)
    local current, message, code, hint = usher.call("usher:policy-settings", {})
    if not current then return nil, message, code, hint end
    local active = unbundled(node.policy_bundle(current.version) or "")
    local base = current.version == 0 and adjustable_default.files() or active
    local files = setting_values.changed(base, current.settings, req)
    local report
    report, message, code, hint = rehearsal.run(node, ctx, req, { bundle = rehearsal.flattened(files),
        active = rehearsal.flattened(active), is_active = not diff.changed_files(active, files)[1] })
    if not report then return nil, message, code, hint end
    report.active = current.version
    return report, { columns = rehearsal.COLUMNS }
end

return command {
    name = "rehearse-policy-settings", kind = "node", group = "policy", access = "operator", staff_role = "manager",
    since = "0.5.0", response = "Rehearsal", audience = "pages",
    summary = "Show what other settings of the policy would have changed",
    example = "rehearse-policy-settings --quick",
    description = "Replays the last 1,000 requests with these settings, as `policy rehearse` does.",
    args = setting_values.ASSIGNMENTS,
    options = { setting_values.UNSET,
        { "quick", "bool", help = "measure no latency first, and try sample purchases" } },
    errors = { BADARG = "A setting is unknown, or its value is invalid.", CONFLICT = "The policy has no settings." },
    run = rehearse,
}
