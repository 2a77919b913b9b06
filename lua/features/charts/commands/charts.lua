--- The commands that manage seating charts. Several events can share one chart.
local chart_keys = require "features.charts.stored"
local conversion = require "features.charts.conversion"
local event_features = require "engine.event_features"
local helpers = require "engine.order_helpers"

--- Returns the description of one chart for a response.
local function summary_of(tx, id)
    local chart = tx:chart(id)
    return { chart = id, seats = chart.seats, rows = chart.rows, areas = chart.areas,
        categories = json.list(chart.categories), front = conversion.front(tx, id) }
end

--- Implements `charts`, which returns one page of chart summaries.
local function charts(tx, req)
    local ids, list = tx:charts(req.after, helpers.LIST_MAX), {}
    for i, id in ipairs(ids) do list[i] = summary_of(tx, id) end
    local last = ids[#ids]
    -- If the page is full, read one more ID to find out whether another page follows.
    local more = #ids == helpers.LIST_MAX and #tx:charts(last, 1) > 0
    return helpers.list(list, more, more and "charts --after " .. last)
end

--- Exports a chart in the requested format.
local function chart(tx, req)
    local stored = tx:chart_plan(req.chart)
    stored.front = conversion.front(tx, req.chart)
    local write = require "features.charts.plan.write"
    if req.form == "csv" then return write.csv(stored) end
    if req.form == "ranges" then
        return write.ranges(stored) or deny { code = "CONFLICT", message = "this chart cannot be written as ranges",
            hint = "use --form csv, which keeps every detail" }
    end
    return write.full(stored)
end

--- Returns the key that stores how a chart's sections are arranged. C code reads this key
--- too.
local function arrangement_key(id) return chart_keys.levels.prefix .. id end

--- Returns how the seat map arranges a chart's sections. The result has the section names, whether the seats have
--- coordinates (judging by the first seat), and any stored `levels`. `levels` is a list of lists, each of which names
--- the sections that are drawn side by side.
local function describe_arrangement(tx, id)
    local sections, seen, rows = json.list {}, {}, tx:chart_plan(id).rows
    for _, row in ipairs(rows) do
        if not seen[row.section] then sections[#sections + 1], seen[row.section] = row.section, true end
    end
    return { chart = id, sections = sections, levels = tx:get(arrangement_key(id)),
        coordinates = rows[1] ~= nil and rows[1].seats[1].x ~= nil }
end

--- Returns whether a decoded JSON value is an array with at least one element.
local function is_filled_list(value) return type(value) == "table" and value[1] ~= nil end

--- Rejects the request unless `levels` is a list of lists that names each of the sections exactly once. It may
--- also name standing areas.
local function check_levels(levels, sections, areas)
    local function reject_levels(message)
        deny { code = "BADARG", message = "levels: " .. message,
            hint = "list each section once, for example " .. json.encode { sections } }
    end
    local placed = {} -- Maps each of the chart's sections and areas to whether `levels` has named it yet.
    for _, area in ipairs(areas) do placed[area.name] = false end
    for _, name in ipairs(sections) do placed[name] = false end
    if not is_filled_list(levels) then reject_levels "a list of levels is expected" end
    for i = 1, #levels do
        if not is_filled_list(levels[i]) then reject_levels(("level %d must be a list of section names"):format(i)) end
        for k = 1, #levels[i] do
            local name = levels[i][k]
            if placed[name] == nil then reject_levels("the chart has no section " .. json.encode(name):sub(1, 80)) end
            if placed[name] then reject_levels(("the section '%s' appears twice"):format(name)) end
            placed[name] = true
        end
    end
    for _, name in ipairs(sections) do
        if not placed[name] then reject_levels(("the section '%s' is missing"):format(name)) end
    end
end

--- Implements `arrange-chart`, which stores or removes the arrangement of a chart's sections.
local function arrange_chart(tx, req)
    local has_levels, has_reset = req.levels ~= nil, req.reset == true
    if has_levels == has_reset then
        deny { code = "BADARG", message = "give either the levels or --reset" }
    end
    local response = describe_arrangement(tx, req.chart)
    response.levels = req.levels and json.decode(req.levels)
    if req.levels and response.coordinates then
        deny { code = "CONFLICT", message = "this chart has coordinates, which decide where its seats are drawn",
            hint = "change the coordinates in the plan, and add it as a new chart" }
    end
    if req.levels then check_levels(response.levels, response.sections, tx:chart_plan(req.chart).areas) end
    tx:set(arrangement_key(req.chart), response.levels)
    return response
end

--- Implements `seat-names`, which returns the section, row and number for each seat in req.labels. It skips labels that
--- the event does not have.
local function seat_names(_, req)
    local list = json.list {}
    for _, label in ipairs(req.labels) do
        local seat = req.event:seat(label)
        if seat then
            list[#list + 1] = require("features.charts.seat_name")(seat)
            list[#list].seat = label
        end
    end
    return list
end

return {
    command {
        name = "add-chart", group = "events", kind = "transaction", access = "operator",
        since = "0.1.0", response = "Chart",
        summary = "Add a seating chart",
        example = [[add-chart studio '[{"row":"A","seats":10},{"row":"B","seats":12}]']],
        description = [[Stores the seating chart of a venue, which any number of events can then use. To check a plan
            without storing it, use `--dry-run` or `usher plan check FILE`. The response lists any warnings about the
            plan in `notes`. Over HTTP and RESP, send a workbook as a base64 `data:` URL.]],
        args = {
            { "id", "string", means = "id", help = "the new chart's ID" },
            { "plan", "json", means = "plan", or_text = true, meta = "PLAN|@FILE",
                help = "the seating plan: .xlsx, .ods, CSV, JSON, or lines such as A 1-24" },
        },
        options = {
            { "full", "bool", help = "include every seat in the response" },
            { "hall", "string", means = "text", meta = "NAME",
                help = "the hall to read from a table that has several" },
            { "sheet", "string", means = "text", meta = "NAME",
                help = "the sheets to read from a workbook, separated by commas" },
            { "columns", "string", means = "text", meta = "ROLES",
                help = "the meaning of a table's columns, such as row=Line,seat=3" },
        },
        errors = { BADARG = "The plan cannot be read.", CONFLICT = "A chart with this ID already exists." },
        run = function(tx, req)
            local parsed, seats = conversion.add(tx, req.id, req.plan, req)
            local response = summary_of(tx, req.id)
            response.notes = #parsed.notes > 0 and json.list(parsed.notes) or nil
            response.readings = req.full and parsed.readings and parsed.readings[1]
                and json.list(parsed.readings) or nil
            response.plan = req.full and tx:raw(seats) or nil
            return response
        end,
        again = function(tx, req) return summary_of(tx, req.id) end,
    },
    command {
        name = "chart", group = "events", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier",
        since = "0.2.0", response = "Plan|string",
        summary = "Export a seating chart",
        example = "chart hall --form csv",
        description = [[Returns a chart in a format that `add-chart` accepts. The formats `csv` and `ranges` are
            returned as a string. The format `ranges` has only sections, rows, seat numbers and aisles.]],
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
            local event = tx:events_by_start { chart = req.chart, limit = 1 }[1]
            if event then
                deny { code = "CONFLICT", message = ("event '%s' uses the chart '%s'"):format(event.id, req.chart),
                    hint = "run remove-event or set-event --chart first" }
            end
            tx:chart_remove(req.chart)
            event_features.each("chart_removed", tx, req.chart)
            conversion.set_front(tx, req.chart, nil)
            if tx:get(arrangement_key(req.chart)) then tx:set(arrangement_key(req.chart), nil) end
            return { chart = req.chart, removed = true }
        end,
    },
    command {
        name = "charts", group = "events", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier",
        since = "0.1.0", response = "Charts",
        summary = "List the seating charts",
        example = "charts",
        description = [[Lists all charts with their numbers of seats, rows and areas.]],
        options = { { "after", "string", means = "cursor", meta = "CHART",
            help = "continue the list after this chart" } },
        run = charts,
    },
    command {
        name = "arrange-chart", group = "events", kind = "transaction", access = "operator",
        since = "0.3.0", response = "Arrangement",
        summary = "Choose where the seat map draws a chart's sections",
        example = [=[arrange-chart hall '[["main"]]']=],
        description = [[Stores how the sections of a chart are arranged: which are side by side, and which are behind
            others. A level may also name standing areas. This arrangement affects only how seat maps are drawn, for all
            events that use the chart.]],
        args = {
            { "chart", "chart", help = "the chart's ID" },
            { "levels", "json", means = "levels", optional = true,
                help = "the levels from the stage backwards, each a list of section names from left to right" },
        },
        options = { { "reset", "bool", help = "let the seat map arrange the sections by their names again" } },
        errors = {
            BADARG = "The levels do not name every section exactly once.",
            NOTFOUND = "The chart does not exist.",
            CONFLICT = "The chart has its own coordinates.",
        },
        run = arrange_chart,
        again = function(tx, req) return describe_arrangement(tx, req.chart) end,
    },
    command {
        name = "arrangement", group = "events", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier",
        since = "0.3.0", response = "Arrangement",
        summary = "Show how a chart's sections are arranged",
        example = "arrangement hall",
        description = [[Lists the sections of a chart, and their arrangement on the seat map as `arrange-chart` has
            stored it.]],
        args = { { "chart", "chart", help = "the chart's ID" } },
        errors = { NOTFOUND = "The chart does not exist." },
        run = function(tx, req) return describe_arrangement(tx, req.chart) end,
    },
    command {
        name = "seat-names", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.3.0", response = "SeatNames", audience = "pages",
        summary = "Show the section, row and number of seats",
        example = "seat-names 1 A1 B7",
        description = [[Returns the section, row and number of each seat, as they are printed on a ticket. Labels that
            are not seats of the event, such as those of general admission areas, are left out.]],
        args = {
            { "event", "event", help = "the event's ID" },
            { "labels", "string", means = "seat", many = true, meta = "SEAT", help = "the labels of the seats" },
        },
        errors = { NOTFOUND = "The event does not exist." },
        guest = { args = { "event", "labels" }, access = "public", priority = "high" },
        run = seat_names,
    },
}
