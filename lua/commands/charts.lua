--- The commands that manage seating charts. Several events can share one chart.
local plan = require "engine.seating_plan"
local helpers = require "engine.order_helpers"

--- Returns the description of one chart for a response.
local function summary_of(tx, id)
    local chart = tx:chart(id)
    return { chart = id, seats = chart.seats, rows = chart.rows, areas = chart.areas,
        categories = json.list(chart.categories) }
end

--- Implements `charts`, which returns one page of chart summaries.
local function charts(tx, req)
    local ids, list = tx:charts(req.after, helpers.LIST_MAX), {}
    for i, id in ipairs(ids) do list[i] = summary_of(tx, id) end
    local last = ids[#ids]
    local more = #ids == helpers.LIST_MAX and #tx:charts(last, 1) > 0
    return helpers.list(list, more, more and "charts --after " .. last)
end

--- Returns every seat of a chart, so that a client can show a preview before it adds an event.
local function seats_of(tx, id)
    return require("engine.plan.write").full(tx:chart_plan(id)) -- Loaded on use, because older nodes lack this module.
end

--- Exports a chart in the requested format.
local function chart(tx, req)
    local stored = tx:chart_plan(req.chart)
    local write = require "engine.plan.write" -- Loaded on use, because older nodes lack this module.
    if req.form == "csv" then return write.csv(stored) end
    if req.form == "ranges" then
        return write.ranges(stored) or deny { code = "CONFLICT", message = "this chart cannot be written as ranges",
            hint = "use --form csv, which keeps every detail" }
    end
    return write.full(stored)
end

return {
    command {
        name = "add-chart", group = "events", kind = "transaction", access = "operator",
        since = "0.1.0", response = "Chart",
        summary = "Add a seating chart",
        example = [[add-chart studio '[{"row":"A","seats":10},{"row":"B","seats":12}]']],
        description = [[Stores the seating chart of a venue, which any number of events can then use. To check a plan
            without storing it, use `--dry-run` or `usher plan check FILE`. The response lists the reader's warnings in
            `notes`. Over HTTP and RESP, send a workbook as a base64 `data:` URL.]],
        args = {
            { "id", "string", help = "the new chart's ID" },
            { "plan", "json", or_text = true, meta = "PLAN|@FILE",
                help = "the seating plan: .xlsx, .ods, CSV, JSON, or lines such as A 1-24" },
        },
        options = {
            { "full", "bool", help = "include every seat in the response" },
            { "hall", "string", meta = "NAME", help = "the hall to read from a table that has several" },
            { "sheet", "string", meta = "NAME", help = "the sheets to read from a workbook, separated by commas" },
            { "columns", "string", meta = "ROLES", help = "the meaning of a table's columns, such as row=Line,seat=3" },
        },
        errors = { BADARG = "The plan cannot be read.", CONFLICT = "A chart with this ID already exists." },
        run = function(tx, req)
            local parsed = plan.parse(req.plan, { hall = req.hall, sheet = req.sheet, columns = req.columns })
            tx:chart_put(req.id, parsed)
            local response = summary_of(tx, req.id)
            response.notes = #parsed.notes > 0 and json.list(parsed.notes) or nil
            response.plan = req.full and seats_of(tx, req.id) or nil
            return response
        end,
        again = function(tx, req) return summary_of(tx, req.id) end,
    },
    command {
        name = "chart", group = "events", kind = "transaction", access = "operator", read = "local",
        since = "0.2.0", response = "Plan|string",
        summary = "Export a seating chart",
        example = "chart hall --form csv",
        description = [[Returns a chart in a form that `add-chart` accepts. The forms `csv` and `ranges` are returned as
            a string. The form `ranges` has only sections, rows, seat numbers and aisles.]],
        args = { { "chart", "chart", help = "the chart's ID" } },
        options = {
            { "form", { "json", "csv", "ranges" }, default = "json",
                help = "the format: JSON, CSV, or lines such as A: 1-24" },
        },
        errors = {
            NOTFOUND = "The chart does not exist.",
            CONFLICT = "The chart has areas or unnumbered seats, so it cannot be written as ranges.",
        },
        run = chart,
    },
    command {
        name = "remove-chart", group = "events", kind = "transaction", access = "operator",
        since = "0.2.0", response = "ChartRemoved",
        summary = "Remove a seating chart that no event uses",
        example = "remove-chart studio",
        description = [[Deletes a chart. First remove the events that use it, or give them another chart with
            `set-event`.]],
        args = { { "chart", "chart", help = "the chart's ID" } },
        errors = { NOTFOUND = "The chart does not exist.", CONFLICT = "An event uses the chart." },
        run = function(tx, req)
            for _, event in ipairs(tx:events(nil, helpers.LIST_MAX)) do
                if event.chart == req.chart then
                    deny { code = "CONFLICT", message = ("event '%s' uses the chart '%s'"):format(event.id, req.chart),
                        hint = "run remove-event or set-event --chart first" }
                end
            end
            tx:chart_remove(req.chart)
            return { chart = req.chart, removed = true }
        end,
    },
    command {
        name = "charts", group = "events", kind = "transaction", access = "operator", read = "local",
        since = "0.1.0", response = "Charts",
        summary = "List the seating charts",
        example = "charts",
        description = [[Lists all charts with their numbers of seats, rows and areas.]],
        options = { { "after", "string", meta = "CHART", help = "continue the list after this chart" } },
        run = charts,
    },
}
