--- The kinds of arguments that name or describe seating charts.
local kinds = require "base.argument_kinds"

local charts = kinds.sorted("charts", "chart", function(chart) return ("%d seats"):format(chart.seats) end)
local PLAN = "string|table<string, any>[]|table<string, any>"

---@type table<string, ArgumentKind>
return {
    chart = { help = "a chart's ID", values = charts },
    plan = { help = "a seating plan", shape = PLAN, examples = { '[{"row":"A","seats":6},{"row":"B","seats":6}]' } },
    chart_or_plan = { help = "a chart's ID or a seating plan", narrows = "chart", shape = PLAN, values = charts },
    levels = { help = "the names of sections, level by level", shape = "string[][]", examples = { '[["main"]]' } },
}
