--- Adds a page to the box office that shows the sales of each event in a period.
local html = require "usher.html"
local money = require "usher.money"

local PAGE = html.template [[
<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Sales</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="../../page/shared/style.css">
<link rel="stylesheet" href="page/report.css">
<main class="stack">
<p><a href="../../staff">Back to the box office</a></p>
<h1>Sales</h1>
<form class="line">
<label>From <input type="date" name="from" value="{{from}}" required></label>
<label>To <input type="date" name="to" value="{{to}}" required></label>
<button class="primary">Show</button>
</form>
{{#problem}}<p class="note bad" role="alert">{{problem}}</p>{{/problem}}
{{^problem}}<table>
<thead><tr><th>Event</th><th>Tickets</th><th>Sales</th></tr></thead>
<tbody>{{#rows}}<tr><td>{{title}}</td><td>{{tickets}}</td><td>{{total}}</td></tr>{{/rows}}
{{^rows}}<tr><td>Nothing was sold in this period.</td></tr>{{/rows}}</tbody>
<tfoot>{{#totals}}<tr><th>Total</th><td>{{tickets}}</td><td>{{total}}</td></tr>{{/totals}}</tfoot>
</table>{{/problem}}
</main>
]]

local DAY_MS = 86400000

--- Returns the rows of the command `sales` as the page shows them, or nil and a message.
local function sales(from, to, by)
    local rows, problem = usher.sales { from = from, to = to, by = by }
    for _, row in ipairs(rows or {}) do
        local event = row.event and usher.event { row.event } -- The ledger outlives a removed event.
        row.title = event and event.attributes.title or row.event
        row.total = money.format(row.total, row.currency)
    end
    return rows, problem
end

--- Serves the sales page for the period in the query, or else for the last `days` days.
local function show(ctx, req)
    local from = req.query.from or date(now() - ctx.settings.days * DAY_MS).date
    local to = req.query.to or date(now() + DAY_MS).date -- This includes today in every time zone.
    local rows, problem = sales(from, to, "event")
    local totals = rows and assert(sales(from, to, "currency"))
    return { status = rows and 200 or 400,
        html = PAGE { from = from, to = to, rows = rows, totals = totals, problem = problem } }
end

return plugin {
    name = "sales-report", version = "1.0", summary = "Shows the sales of each event in the box office",
    settings = { days = { "int", default = 30, min = 0, max = 3660, help = "how many days the report looks back" } },
    needs = { commands = { "usher:sales", "usher:lookup-orders", "event" } }, -- `sales` calls `lookup-orders`.
    routes = { { "GET", "/", access = "operator", run = show } },
    page = { menu = { { "Sales", "/" } } },
}
