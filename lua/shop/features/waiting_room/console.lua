--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["join place"] = {
            times = "opens until_ms",
            csv = "event customer status until_ms opens ahead index position missed number group slot head token",
            csv_key = "number",
        },
        ["waiting-room set-waiting-room add-waiting-room"] = {
            times = "now opens",
            csv = "event status now opens commitment joined draw called skipped per_minute paused rate active"
                .. " active_max claim_ms window_ms party left held currency currency_exponent prices poll_ms"
                .. " index",
            csv_key = "commitment",
        },
        ["remove-waiting-room"] = { confirm = { "delete the waiting room of WHAT with its queue and its draw" },
            csv = "Event" },
        draw = { csv = "event commitment size groups list seed entries more signed index after",
            csv_key = "commitment" },
        ["verify-draw"] = { reads = true, csv = "verified entries commitment seed number drawn position" },
    },
}
