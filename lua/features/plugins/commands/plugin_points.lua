--- The commands through which `doctor` and /metrics get what plugins add to them.
local disabled = require "features.plugins.disabled"
local failed_hooks = require "features.plugins.failed_hooks"
local quota = require "features.plugins.quota"
local stored = require "features.plugins.stored"

local function monitoring() return require "features.plugins.monitoring" end

local function checks(tx)
    local built_in = { [failed_hooks.JOB] = failed_hooks.check, ["usher.quota"] = quota.check }
    for name, requirement in pairs(require("engine.plugin_extensions").checks) do
        built_in[name] = function(_, plugin)
            local record = tx:get(stored.plugin.prefix .. plugin)
            local text = record and requirement.lack(tx, record.manifest)
            return text and { status = "warn", text = text, advice = requirement.advice }
        end
    end
    return disabled.add_checks(monitoring().checks(tx, built_in), tx)
end

return {
    command {
        name = "plugin-checks", group = "policy", kind = "transaction", access = "operator", read = "local",
        staff_role = "none",
        since = "0.4.0", response = "Check[]", audience = "usher",
        summary = "Run the checks of the plugins",
        example = "plugin-checks",
        description = "Returns the rows that the enabled plugins add to `doctor`, and one for each metric that fails.",
        run = checks,
    },
    command {
        name = "plugin-metrics", group = "policy", kind = "transaction", access = "operator", read = "local",
        staff_role = "none",
        since = "0.4.0", response = "PluginMetrics", audience = "usher",
        summary = "Compute the metrics of the plugins",
        example = "plugin-metrics",
        description = "Returns what the enabled plugins add to `/metrics`.",
        run = function(tx) return { text = monitoring().metrics(tx) } end,
    },
}
