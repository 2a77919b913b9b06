--- Lets a request name an imported ticket by its barcode. Barcodes may be easy to guess, so only staff can.
local deny = require("engine.policy").deny

local STAFF = { operator = true, admin = true }

local function ticket_code(tx, order, barcode, event_id)
    local old_codes = require "features.tickets.old_codes"
    if tx.user.guest or not STAFF[tx.user.access] or not old_codes.find(tx, barcode) then return nil end
    local tickets, is_searched, code = order.tickets, {}, nil
    for _, place in ipairs(order.seats) do
        local id = place.event.id
        local is_wanted = not is_searched[id] and id == (event_id or id)
        for _, found in ipairs(is_wanted and old_codes.find(tx, barcode, place.event) or {}) do
            if found.order == order and tickets[found.position].event == id then
                if code then
                    deny { code = "BADARG", message = "several tickets of the order have this barcode",
                        hint = "name one by its seat, or by the code that `tickets` shows" }
                end
                code = tickets[found.position].code
            end
        end
        is_searched[id] = true
    end
    return code
end

return { ticket_code = ticket_code }
