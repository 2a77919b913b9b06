--- The requests that node_growth_spec.lua measures, because they need a running node or change its policy.
return { "alarms", "applied", "checklist", "cluster-time", "cpu-profile 1ms", "deploy-policy $policy", "doctor",
    "doctor --sales", "earlier-state index 5", "feature-level", "health", "is-leader", "leader", "nodes",
    "observed-samples pairs", "plugin-changes club", "ps", "put-back-step",
    "rehearse-policy-settings limit=9 --quick",
    "rehearse-together {}", "reset-observed pairs", "scripts list", "set-policy-settings limit=$serial", "settings",
    "status", "timeline seat 1 A1", "webhooks" }
