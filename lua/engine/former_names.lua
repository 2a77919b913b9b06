--- Maps the former paths of renamed Lua files to their current paths.
---
--- The old names must keep working, because stored policies, specs and override folders use them. For example, `require
--- "usher.plan"` loads engine/seating_plan.lua, and the override DIR/usher/plan.lua still replaces that file.
---
--- Add a line here when you move a file. Paths are relative to lua/ and have no extension.
---@type table<string, string>
return {
    ["commands/change"] = "commands/move",
    ["commands/give"] = "commands/release",
    ["commands/take"] = "commands/book",
    ["node/time_zone"] = "engine/time_zone",
    ["usher/assist"] = "console/line_help",
    ["usher/complete"] = "node/line_completion",
    ["usher/config"] = "node/config",
    ["usher/elsewhere"] = "engine/alternatives",
    ["usher/live"] = "console/live_output",
    ["usher/near"] = "engine/did_you_mean",
    ["usher/plan"] = "engine/seating_plan",
    ["usher/policy"] = "engine/policy",
    ["usher/policy_runtime"] = "engine/rule_runner",
    ["usher/render"] = "console/render",
    ["usher/script_runtime"] = "node/script_runtime",
    ["usher/seat_map"] = "console/seat_map",
    ["usher/shared"] = "engine/order_helpers",
    ["usher/waiting"] = "engine/waiting_list",
    ["usher/width"] = "console/text_width",
    ["usher/zone"] = "engine/time_zone",
}
