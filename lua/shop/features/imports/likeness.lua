--- Compares an imported order with a sale of a later file.
local fold = require("base.codecs").fold
local old_codes = require "features.tickets.old_codes"

---@class ImportLikeness
---@field buyer? boolean Whether the name or the address is the same. It is nil if neither can be compared.
---@field barcode? true They share a barcode.
---@field seat? true They share a numbered seat.

---@param tx Tx
---@param order Order
---@param sale table An ImportedSale, or as much of one as the file has.
---@return ImportLikeness
return function(tx, order, sale)
    local likeness, has_seat, event = {}, {}, nil
    for _, field in ipairs { "name", "email" } do
        local ours, theirs = (order.contact or {})[field], sale[field]
        if ours and type(theirs) == "string" then likeness.buyer = likeness.buyer or fold(ours) == fold(theirs) end
    end
    for _, place in ipairs(order.status == "booked" and order.seats or {}) do
        has_seat[place.label], event = place.seat and true, event or place.event
    end
    for _, ticket in ipairs(type(sale.tickets) == "table" and sale.tickets or {}) do
        likeness.seat = likeness.seat or has_seat[ticket.place]
        local is_open = ticket.barcode and not likeness.barcode
        for _, found in ipairs(is_open and old_codes.find(tx, ticket.barcode, event) or {}) do
            if found.order.id == order.id then likeness.barcode = true end
        end
    end
    return likeness
end
