--- What this feature brings to a generated season (usher/house/season/parts.lua).
local ANNEX = '{"rows":[{"row":"A","seats":6,"category":"stalls"},{"row":"C","seats":8,"category":"best"},\z
    {"row":"D","seats":6,"category":"stalls"}],"areas":[{"name":"FLOOR","capacity":24}]}'

local function change_hall(draw)
    local order = draw.random:chance(30)
        and draw:order(function(one) return one.status == "booked" and one.seats[1] end)
    return order and { "change-hall", order.seats[1].event, draw:pick { "Screen 1", "Screen 2" } } or nil, "manager"
end

---@type SeasonPart
return {
    order = 11,
    setup = { { "add-chart", "annex", ANNEX }, { "set-hall", "house", "Screen 1" }, { "set-hall", "annex", "Screen 2" },
        function(draw) return "add-dates show --hall=annex " .. draw:date("%Y-%m-%dT19:30", 3, 40) end },
    without_fee = { ["change-hall"] = "the venue moves the buyers" },
    moves = { ["change a hall"] = change_hall },
    occasions = { ["a booking changes its hall"] = function(step)
        return step.words[1] == "change-hall" and step.changed[1]
    end },
}
