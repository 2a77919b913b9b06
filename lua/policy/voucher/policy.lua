-- Vouchers. `voucher SPRING 1000` creates one, and `hold 1 ann A1 --code SPRING` redeems it. A voucher pays for one
-- order and stays with that order when it moves. It becomes valid again if the order ends.
local function mark_used_by(tx, order, by)
    for code in pairs(tx:codes(order)) do
        local voucher = tx:get("voucher:" .. code)
        if voucher then tx:set("voucher:" .. code, { value = voucher.value, order = by }) end
    end
end

local function restore_vouchers(tx, order)
    if order.status ~= "held" and order.status ~= "booked" then mark_used_by(tx, order, nil) end
end

local single_use = rule {
    name = "voucher", code = "CONFLICT", on = { "take", "reseat", "split" },
    check = function(tx, ask)
        for code in pairs(ask.codes) do
            local voucher = tx:get("voucher:" .. code)
            if voucher and ask.verb == "split" then
                return nil, { message = "an order that was paid with a voucher cannot be split" }
            elseif voucher and voucher.order and voucher.order ~= (ask.order and ask.order.id) then
                return nil, { message = ("the voucher %s has already been used"):format(code) }
            end
        end
        return true
    end,
}

return policy {
    name = "voucher",
    rules = { single_use },
    price = require("usher.rules").price_zones { default = 2500 },
    charges = function(tx, ask)
        local list = {}
        for code in pairs(ask.codes) do
            local voucher = tx:get("voucher:" .. code)
            if voucher then list[#list + 1] = { text = "Voucher " .. code, price = -voucher.value } end
        end
        return list
    end,
    hooks = {
        take = function(tx, order) mark_used_by(tx, order, order.id) end,
        reseat = function(tx, order) mark_used_by(tx, order, order.id) end,
        release = restore_vouchers, cancel = restore_vouchers, expire = restore_vouchers,
    },
    commands = { command {
        name = "voucher", group = "orders", summary = "Create a voucher", example = "voucher SPRING 1000",
        access = "operator", args = { { "code", "string" }, { "value", "money" } },
        run = function(tx, req)
            if tx:get("voucher:" .. req.code) then
                deny { code = "CONFLICT", message = "this voucher already exists" }
            end
            tx:set("voucher:" .. req.code, { value = req.value })
            return { voucher = req.code, value = req.value }
        end,
    } },
}
