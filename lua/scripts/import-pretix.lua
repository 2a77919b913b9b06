--- Imports a plan from pretix's seating editor as a chart, and optionally adds an event that uses it:
---     usher run lua/scripts/import-pretix.lua CHART @plan.json [EVENT] [--currency EUR]
--- If the chart exists, it is used unchanged, so the script can be run again with another EVENT.
--- docs/concepts/charts.md explains how labels and aisles are derived.
local script = require "usher.script"
script.repeatable()

local request = script.arguments {
    summary = "Imports a plan from pretix's seating editor as a chart.",
    args = {
        { "chart", "string", help = "the chart's ID" },
        { "plan", "string", meta = "@plan.json", help = "the plan" },
        { "event", "string", optional = true, help = "the ID of an event to add" },
    },
    options = { { "currency", "string", help = "that event's currency" } },
}
local chart, text, event, currency = request.chart, request.plan, request.event, request.currency

local plan, why = json.decode(text)
if type(plan) ~= "table" then return nil, "the plan is not JSON: " .. tostring(why), "BADARG" end
if not plan.zones then
    return nil, "this is not a pretix plan: it has no `zones`", "BADARG", "use add-chart for the other forms"
end

local made, message, code, hint = usher.add_chart { chart, text }
if not made and code ~= "CONFLICT" then return nil, message, code, hint end

local seats, names, total = {}, {}, 0
for _, zone in ipairs(plan.zones) do
    for _, row in ipairs(zone.rows or {}) do
        for _, seat in ipairs(row.seats or {}) do
            local category = seat.category or "default"
            if not seats[category] then names[#names + 1] = category end
            seats[category] = (seats[category] or 0) + 1
            total = total + 1
        end
    end
end
table.sort(names)
print(("chart %s %s: %d seats in %d zones"):format(chart, made and "added" or "was there", total, #plan.zones))
for _, name in ipairs(names) do print(("  %-20s %d"):format(name, seats[name])) end
for _, note in ipairs(made and made.notes or {}) do print("warning: " .. note) end

if event then
    local added
    added, message, code, hint = usher.add_event { event, chart, currency = currency,
        attributes = plan.name and { title = plan.name } }
    if not added then return nil, message, code, hint end
    print(("event %s is open; next: usher seats %s --full"):format(event, event))
end
