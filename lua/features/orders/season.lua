--- What this feature brings to a generated season (usher/house/season/parts.lua).
local function order(draw)
    local status = ({ held_order = "held" })[draw.argument.means] or draw:pick { "booked", "booked", "held", "any" }
    local found = draw:order(function(one)
        return (status == "any" or one.status == status) and one.order ~= draw.given.order
    end) or draw:order()
    return found and found.order
end

local function sale(verb, ...)
    local options = { ... }
    return function(draw)
        local words = { verb, draw:value { name = "event", type = "event" }, draw:value "customer" }
        for _ = 1, draw.random:int(1, 3) do
            words[#words + 1] = draw:value { name = "seat", type = "seat", value = "SEAT" }
        end
        words[#words + 1] = draw.random:chance(30) and "--code=" .. (draw:value "code" or "NONE") or nil
        words[#words + 1] = draw:pick(options)
        return words[2] and words, "cashier"
    end
end

local function confirm(draw)
    local hold = draw:order(function(one) return one.status == "held" end)
    return hold and { "confirm", hold.order, draw:pick { "--method=cash", "--method=card", "--unpaid" } }, "cashier"
end

local function place_of(seat) return ("%s:%s%s"):format(seat.event, seat.seat, seat.area and "*1" or "") end

--- Returns the places that an order has had at other events than `event`.
local function former_places(season, id, event)
    local places = {}
    for _, step in ipairs(season.steps) do
        for _, change in ipairs(step.changed) do
            for _, seat in ipairs(change.id == id and (change.before.order or {}).seats or {}) do
                places[#places + 1] = seat.event and seat.event ~= event and place_of(seat) or nil
            end
        end
    end
    return places
end

local function booked_ticket(draw, not_at)
    local found = draw:order(function(one)
        return one.status == "booked" and one.seats[1] and one.seats[1].event ~= not_at
    end)
    return found and found.order, found and draw:pick(found.seats)
end

--- A ticket goes to another event: by a swap, to a free seat, or back to where it has been.
local function exchange(draw)
    local id, seat = booked_ticket(draw)
    if not (seat and seat.event) then return nil end
    local former = draw:pick(former_places(draw.season, id, seat.event))
    if not former and draw.random:chance(40) then
        local other, other_seat = booked_ticket(draw, seat.event)
        return other_seat and { "swap", id, place_of(seat), other, place_of(other_seat) }, "manager"
    end
    local event = draw:value { name = "event", type = "event" }
    local free = event and draw:value { name = "seat", type = "seat", means = "free_seat", value = "SEAT" }
    local target = former or free and (free:find ":" and free or event .. ":" .. free)
    return target and { "move", id, place_of(seat), target }, "manager"
end

---@type SeasonPart
return {
    order = 2, always = true,
    values = {
        order = order,
        customer = function(draw) return draw:pick(draw.season.GUESTS) end,
        email = function(draw) return draw:pick { "ann", "bob", "cy" } .. "@example.org" end,
        answers = function(draw) return ('{"wish":"%s"}'):format(draw:pick { "aisle", "front" }) end,
        party = function(draw) return "1=" .. (draw:value "ticket_type" or "child") end,
    },
    moves = { ["book seats"] = sale("book", "--method=cash", "--method=card", "--unpaid"),
        ["hold seats"] = sale "hold", ["pay for a hold"] = confirm, exchange = exchange },
}
