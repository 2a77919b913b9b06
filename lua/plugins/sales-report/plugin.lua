-- Shows staff the tickets sold for each event in a period, as a page in the menu of the box office.
local html = require "usher.html"
local money = require "usher.money"

-- The template escapes every value, so an event's title or a query cannot add markup to the page.
local render = html.template [[
<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Sales report</title>
<link rel="stylesheet" href="page/report.css">
<main>
<h1>Sales report</h1>
<form>
    <label>From <input type="date" name="from" value="{{from?}}"></label>
    <label>To <input type="date" name="to" value="{{to?}}"></label>
    <button>Show</button>
</form>
<p>An empty date means today. Cancellations count on the day on which they were made.</p>
{{#problem}}<p role="alert">{{problem}}</p>{{/problem}}
{{^problem}}
<table>
    <thead><tr><th>Event</th><th>Tickets</th><th>Total</th></tr></thead>
    <tbody>
        {{#events}}<tr><td>{{title}}</td><td>{{tickets}}</td><td>{{total}}</td></tr>{{/events}}
        {{^events}}<tr><td colspan="3">Nothing was sold in this period.</td></tr>{{/events}}
    </tbody>
    <tfoot>{{#totals}}<tr><th>All events</th><td>{{tickets}}</td><td>{{total}}</td></tr>{{/totals}}</tfoot>
</table>
{{/problem}}
</main>
</html>
]]

---Returns an event's title, or its ID if it has no title or has been removed.
---@param id string? Absent for items that belong to no event.
---@return string
local function title_of(id)
    if not id then return "Without an event" end
    local event = usher.event { id }
    local title = event and event.attributes and event.attributes.title
    return type(title) == "string" and title or id
end

---Converts the response of `sales` to the rows of the template.
---@param groups any The response, which is a list because it is not requested as CSV.
---@return { title: string, tickets: integer, total: string }[]
local function rows_of(groups)
    local rows = {}
    for i, group in ipairs(groups) do
        rows[i] = { title = title_of(group.event), tickets = group.tickets,
            total = money.format(group.total, group.currency) }
    end
    return rows
end

--- Serves the report for the period that the query parameters `from` and `to` give.
---@param req RouteRequest
---@return RouteResponse
local function report(_, req)
    -- A browser sends an empty field as "", which `sales` would reject.
    local from = req.query.from ~= "" and req.query.from or nil
    local to = req.query.to ~= "" and req.query.to or nil
    local events, problem, code = usher.sales { from = from, to = to, by = "event" }
    if code == "BADARG" then return { status = 400, html = render { from = from, to = to, problem = problem } } end
    assert(events, problem)
    local totals = assert(usher.sales { from = from, to = to, by = "currency" })
    return { html = render { from = from, to = to, events = rows_of(events), totals = rows_of(totals) } }
end

return plugin {
    name = "sales-report", version = "1.1", summary = "Shows staff the sales of each event",
    -- The plugin needs permission for `lookup-orders` too, because the command `sales` calls it.
    needs = { commands = { "event", "usher:sales", "usher:lookup-orders" } },
    routes = { { "GET", "/", access = "operator", run = report } },
    page = { menu = { { "Sales report", "/" } } },
}
