--- What this feature brings to a generated season (usher/house/season/parts.lua).
local function guest_list(draw)
    return draw.owner == "box_office" and draw:pick { "Ann Baker +1", "Bob Cook, 2, bob@example.org\nCy Dale" } or nil
end

local function sell_basket(draw)
    local event = draw:value { name = "event", type = "event" }
    local goods = event and draw:value "goods"
    if not goods then return nil end
    return { "sell", event, draw:value "customer", "--goods=" .. goods, "--method=" .. draw:pick { "cash", "card" },
        draw.random:chance(80) and draw:value { name = "seat", type = "seat", value = "SEAT" } or nil }, "cashier"
end

---@type SeasonPart
return {
    needs = { "extras" },
    values = { contents = guest_list },
    without_fee = { ["add-guests"] = "the venue shortens its guest list" },
    moves = { ["sell a basket"] = sell_basket },
    occasions = { ["the counter sells tickets with goods"] = function(step)
        local order = step.words[1] == "sell" and step.response
        return order and order.seats[1] and (order.items or {})[1]
    end },
}
