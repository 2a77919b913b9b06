-- What a member gets: a discount and early access.
local memberships = require "memberships"

local M = {}

--- Returns the tickets that get the discount, dearest first, and what they cost. The customer's other orders for an
--- event use up its allowance.
local function discounted_tickets(tx, order)
    local places, position, left, seats, cost = {}, {}, {}, {}, 0
    for i, place in ipairs(order.seats) do
        local held, booked = tx:count(place.event, order.customer)
        left[place.event] = (left[place.event] or tx.plugin.settings.tickets - held - booked) + place.count
        places[i], position[place] = place, i
    end
    table.sort(places, function(a, b)
        local difference = a.price * b.count - b.price * a.count
        return difference > 0 or difference == 0 and position[a] < position[b]
    end)
    for _, place in ipairs(places) do
        local count = math.min(left[place.event], place.count)
        if count > 0 then
            seats[#seats + 1] = place.seat or { area = place.area, type = place.type, count = count }
            left[place.event], cost = left[place.event] - count, cost + place.price // place.count * count
        end
    end
    return seats, cost
end

local function qualifies(tx, order)
    return memberships.count_in(tx, order) > 0 or memberships.member_until(tx, order.customer) ~= nil
end

--- Gives the order the discount that is due now. A membership in the order counts, and another discount excludes it.
---@param tx Tx
---@param order Order
function M.update_discount(tx, order)
    if not order.seats[1] then return end
    local settings = tx.plugin.settings
    local prices, gross, has_other_discount, has_own = 0, 0, false, false
    for _, place in ipairs(order.seats) do prices = prices + place.price end
    for _, line in ipairs(tx:bill(order, { summed = true })) do
        if line.kind == "ticket" then gross = gross + line.gross end
        has_own = has_own or line.source == "plugin:members" and line.kind == "discount"
        has_other_discount = has_other_discount or line.source ~= "plugin:members" and line.kind == "discount"
    end
    local seats, cost = discounted_tickets(tx, order)
    -- `gross` includes the taxes that are added to the prices, as the amount of a line does.
    local amount = qualifies(tx, order) and not has_other_discount and cost > 0
        and math.floor(gross * (cost / prices) + 0.5) * memberships.terms(tx).percent // 100 or 0
    if amount > 0 or has_own then
        tx:add_line(order, { text = settings.text, amount = -amount, seats = amount > 0 and seats or nil,
            exact = true, replace = true })
    end
end

--- A hook that leaves the orders of other customers alone, without reading their bills.
---@param tx Tx
---@param order Order
function M.add_discount(tx, order)
    if qualifies(tx, order) then M.update_discount(tx, order) end
end

---@param tx Tx
---@param customer string
---@param opens_at? integer
---@return integer|nil
function M.opens_at(tx, customer, _, opens_at)
    return opens_at and memberships.member_until(tx, customer) and opens_at - tx.plugin.settings.early or nil
end

return M
