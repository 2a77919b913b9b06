--- The command `sales-curves`. `node.totals` adds up the tickets by production and by days before the date, from the
--- summaries of the ledger, so the cost depends on the dates and not on the orders.
local node = ...

local reject = node.require("base.errors").reject
local request = node.require "features.reports.node.request"

local DAY_MS, DAYS, CURRENT_MAX, EARLIER_MAX = 86400000, 120, 48, 4

local function read(command, arguments)
    arguments["local"] = true
    local response, message, code, hint = usher.call("usher:" .. command, arguments)
    if not response then reject(code or "BADARG", tostring(message), hint) end
    return response --[[@as table]]
end

--- Returns the productions to plot, and their IDs as a map.
local function choose()
    local list, by_id = {}, {}
    for _, query in ipairs { { limit = CURRENT_MAX }, { past = true, limit = EARLIER_MAX } } do
        for _, one in ipairs(read("productions", query).productions) do
            if one.first_at and one.status ~= "draft" then
                list[#list + 1] = { production = one.production, title = one.title, ended = query.past or false,
                    next_at = one.next_at, dates = {}, by_day = {} }
                by_id[one.production] = list[#list]
            end
        end
    end
    return list, by_id
end

local function seats_of(event, status) return event.counts[status] + ((event.area_counts or {})[status] or 0) end

--- Gives each production its dates that take place. Returns the day of each by the event's ID, counted from 1970.
local function add_dates(productions)
    local days, today = {}, now() // DAY_MS
    for _, production in ipairs(productions) do -- Its dates fit into one page.
        for _, event in ipairs(read("events", { where = { "production=" .. production.production } })) do
            if event.starts_at and not event.attributes.cancelled then
                local day, sold = (event.starts_at + (event.utc_offset_ms or 0)) // DAY_MS, seats_of(event, "booked")
                days[event.event] = day
                table.insert(production.dates, { days_left = math.max(day - today, 0), sold = sold,
                    capacity = sold + seats_of(event, "free") + seats_of(event, "held") })
            end
        end
    end
    return days
end

--- A point covers only the dates that have come that close. The others made all their sales earlier, so those are
--- subtracted.
local function curve_of(production)
    local curve = { production = production.production, title = production.title, ended = production.ended,
        next_at = production.next_at, tickets = 0, capacity = 0, points = json.list() }
    local reached = {}
    for _, date in ipairs(production.dates) do
        local days = math.min(date.days_left, DAYS)
        reached[days] = reached[days] or { sold = 0, capacity = 0 }
        reached[days].sold, reached[days].capacity = reached[days].sold + date.sold,
            reached[days].capacity + date.capacity
        curve.tickets, curve.capacity = curve.tickets + date.sold, curve.capacity + date.capacity
    end
    local tickets, capacity = 0, curve.capacity
    for days = DAYS, 0, -1 do
        if capacity == 0 then break end
        tickets = tickets + (production.by_day[days] or 0)
        table.insert(curve.points, { days = days, tickets = tickets, capacity = capacity })
        local ending = reached[days] or { sold = 0, capacity = 0 }
        tickets, capacity = tickets - ending.sold, capacity - ending.capacity
    end
    return curve
end

local function sales_curves()
    request.await_ledger()
    local productions, by_id = choose()
    local curves = json.list()
    if not productions[1] then return curves end
    local query = { report = "pace", bounds = { 0, math.maxinteger }, by = { production = true },
        event_days = add_dates(productions), days_max = DAYS }
    for _, row in ipairs((request.totals(node, query))) do
        local production = by_id[row.production]
        if production then production.by_day[row.number] = row.tickets end
    end
    for _, production in ipairs(productions) do
        if production.dates[1] then curves[#curves + 1] = curve_of(production) end
    end
    return curves, { columns = { "production", "title", "ended", "tickets", "capacity" } }
end

return command {
    name = "sales-curves", kind = "node", group = "orders", access = "operator", staff_role = "manager",
    since = "0.5.0", response = "SalesCurve[]", in_dry_run = "run", audience = "pages",
    summary = "Report how full each production was on each day before its dates",
    example = "sales-curves",
    description = [[Lists the next 48 productions and the last 4 that have ended, each with the tickets that were sold
        by 120, 119 and so on down to 0 days before a date. Drafts
            and cancelled dates are left out. A sale counts on its
        day in UTC.]],
    errors = { NOTREADY = request.NOTREADY },
    run = sales_curves,
}
