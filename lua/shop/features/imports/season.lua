--- What this feature brings to a generated season (usher/house/season/parts.lua).
--- A few bookings, so that a later file often changes one that an earlier file has brought.
local function bookings(draw)
    local rows = { "Order,Seat,Price,Barcode,Email,Status" }
    for number = 1, 3 do
        rows[#rows + 1] = draw.random:chance(60) and ("7%d,B%d,25.00,9821337790%d,%s,%s"):format(number, number, number,
            draw:value "email", draw:pick { "valid", "valid", "cancelled" }) or nil
    end
    return { "import", "bookings", table.concat(rows, "\n"), "--set=event=" .. draw:pick { "1", "show-1" }, "--write" }
end

local function gift_cards(draw)
    return { "import", "gift-cards", ("Code,Balance\nOLDCARD%d,62.50"):format(draw.random:int(1, 2)),
        "--set=currency=EUR", "--write" }
end

---@type SeasonPart
return {
    needs = { "tables" },
    left_out = { ["import --save"] = "it also stores the choices of a rejected import, for the next attempt" },
    without_fee = { import = "another system has cancelled the ticket", ["undo-import"] = "it was never sold here" },
    moves = { import = function(draw) return (draw.random:chance(85) and bookings or gift_cards)(draw), "manager" end },
}
