--- What this feature brings to a generated season (usher/house/season/parts.lua).
local json = require("usher.house.core").json

local function add_event(id, price, options, currency)
    return function(draw)
        local attributes = json.encode { title = "Play", price = price, start = draw:date("%Y-%m-%dT19:30Z", 9, 45) }
        return ("add-event %s house --currency %s --attributes '%s' %s")
            :format(id, currency or "EUR", attributes, options)
    end
end

local function has_begun(draw, event)
    local start = type(event.attributes) == "table" and event.attributes.start
    return type(start) == "string" and start < draw:date("%Y-%m-%d", 0, 0)
end

--- Prefers the events that are on sale.
local function event(draw)
    local on_sale = {}
    for _, one in ipairs(draw.season:read "usher:events" or {}) do
        on_sale[#on_sale + 1] = one.status == "open" and not has_begun(draw, one) and one.event or nil
    end
    return not draw.argument.means and draw.random:chance(85) and draw:pick(on_sale) or nil
end

local function own_seat(draw, order)
    local seat = draw:pick(order.seats)
    if not (seat and seat.event) then return nil end
    local label = seat.area and ("%s*%d"):format(seat.seat, draw.random:int(1, seat.count)) or seat.seat
    return seat.event ~= order.seats[1].event and seat.event .. ":" .. label or label
end

local function free_seat(draw, id)
    local store, free = draw.season.house.store, {}
    local plan, number = id and store:plan(id), 0
    if not plan then return nil end
    for _, row in ipairs(plan.rows) do
        for _, seat in ipairs(row.seats) do
            free[#free + 1], number = store:status(plan.number, number) == "free" and seat.label or nil, number + 1
        end
    end
    local area = (not free[1] or draw.random:chance(25)) and draw:pick(plan.areas)
    return area and ("%s*%d"):format(area.name, draw.random:int(1, 3)) or draw:pick(free)
end

--- The first seat after an order is mostly its own. A further one is often free, and may be at another event.
local function seat(draw)
    local means, random, given = draw.argument.means or "seat", draw.random, draw.given
    if means == "blocked_seat" or means == "taken_seat" then return nil end
    local order = draw.latest.order and (draw.season.views[draw.latest.order] or {}).order
    local is_own = order and means ~= "free_seat" and random:chance(given.seat and 40 or 90)
    local id = draw.latest.event or order and order.seats[1] and order.seats[1].event or draw:fact "event"
    local other = not is_own and (not id or random:chance(order and 35 or 8)) and draw:value "event"
    local word = is_own and own_seat(draw, order) or free_seat(draw, other or id)
    local ticket_type = word and random:chance(draw.argument.value:find "=TYPE" and 100 or 12)
        and draw:value "ticket_type"
    return word and (other and id and other .. ":" or "") .. word .. (ticket_type and "=" .. ticket_type or "")
end

local function future(format)
    return function(draw) return draw:date(format, draw.random:pick { -20, 0, 1, 1 }, 20) end
end

---@type SeasonPart
return {
    order = 1, always = true,
    actions = { ["drop-default-prices"] = function(season) return season:drop_default_prices() end },
    setup = { function(draw) return draw.random:chance(25) and "drop-default-prices" or nil end,
        add_event("1", 2500, "--rules taxed"), add_event("2", 4100, "--rules taxed"), add_event("3", 0, ""),
        add_event("yen", 3333, "--rules taxed", "JPY") },
    values = {
        event = event, seat = seat,
        time = future "%Y-%m-%dT%H:00", month = future "%Y-%m",
        day = function(draw) return draw:date("%Y-%m-%d", -3, draw.random:pick { 0, 20 }) end,
        duration = function(draw) return draw:pick { "5m", "30m", "2h", "3d" } end,
        attributes = function(draw)
            return json.encode { title = "Play", price = draw:pick { 1999, 3000 },
                start = draw:date("%Y-%m-%dT%H:00Z", 0, 30) }
        end,
        ruleset = function() return "taxed" end,
        int = function(draw) return draw:pick { 1, 1, 2, 2, 3, 10 } end,
    },
    left_out = { watch = "it never ends" },
}
