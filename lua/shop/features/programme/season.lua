--- What this feature brings to a generated season (usher/house/season/parts.lua).
local function price_list(draw)
    local fee = draw:pick { "", '{"text":"Booking fee","amount":"1.50"}',
        '{"text":"Service","amount":"2","per":"ticket","refundable":false}' }
    if draw.random:chance(50) then
        fee = '{"text":"Web","amount":"1","channel":"online"},{"text":"Desk","amount":"3","channel":"counter"}'
            .. (fee ~= "" and "," .. fee or "")
    end
    return ('{"currency":"EUR","prices":{"default":"%s","best":"60"},"types":[{"type":"child","name":"Child",\z
        "prices":{"default":"15"}},{"type":"early","name":"Early","prices":{"default":"12"},"instead_of":"",\z
        "quota":%d,"to":"%s"}],"fees":[%s],"taxes":[{"text":"VAT","percent":%s,"included":%s}]}')
        :format(draw:pick { "40", "41", "19.99" }, draw:pick { 2, 5 }, draw:date("%Y-%m-%dT%H:00Z", 1, 20), fee,
            draw:pick { "2.6", "7", "8.1", "19" }, draw.random:chance(70))
end

local function set_price_list(draw) return { "set-price-list", "show", price_list(draw) } end

local function add_date(draw) return "add-dates show " .. draw:date("%Y-%m-%dT19:30", 3, 40) end

local function sell_types(draw)
    local order = draw.random:chance(25) and draw:order(function(one)
        return one.status == "booked" and one.seats[1] and one.seats[1].event:find "^show"
    end)
    if order then return { "change-type", order.order, order.seats[1].seat .. "=child", "--reason=mistake" } end
    if draw.random:chance(50) then return nil end
    local date = draw:pick { "show-1", "show-2" }
    return { draw:pick { "hold", "book" }, date, draw:guest(), ("FLOOR*%d=early"):format(draw.random:int(1, 2)),
        draw:pick { "FLOOR*1=child", "FLOOR*2" } }, draw:pick { "cashier", "client" }
end

--- Returns whether a step has left a booking with this in one of its views.
local function books(view, list, field, value)
    return function(step)
        for _, change in ipairs(step.changed) do
            local rows = (change.now.order or {}).status == "booked" and (change.now[view] or {})[list]
            for _, row in ipairs(rows or {}) do
                if row[field] == value and (list ~= "seats" or row.area) then return true end
            end
        end
    end
end

---@type SeasonPart
return {
    order = 10, always = true,
    setup = { set_price_list, "add-production show --title Show --chart house --zone UTC", add_date, add_date,
        "set-production show --status published", 'set-price-list spare {"currency":"EUR","prices":{"default":"9"}}',
        "add-production draft --title Draft --chart house --zone UTC --currency EUR" },
    without_fee = { ["cancel-production"] = "the venue calls the dates off" },
    values = { price_list_definition = price_list },
    moves = { ["keep selling"] = function(draw)
        local dates = draw.season:read("usher:agenda", "--from", draw:date("%Y-%m-%dT%H:00", 1, 1)) or {}
        return draw.random:chance(10) and set_price_list(draw) or #(dates.events or dates) < 3 and add_date(draw) or nil
    end, ["sell types"] = sell_types },
    occasions = {
        ["a standing ticket for a child is booked"] = books("order", "seats", "type", "child"),
        ["an early-bird ticket is booked"] = books("order", "seats", "type", "early"),
        ["a fee is charged online"] = books("bill", "lines", "text", "Web"),
        ["a fee is charged at the counter"] = books("bill", "lines", "text", "Desk"),
    },
    undone_by = { ["cancel-production"] = "uncancel-production" },
}
