--- Reads and sets what single tickets cost under a price for several dates. A named line makes up the difference to
--- their usual price. The lines of other sources, such as a manager's price, come on top.
local line_sources = require "base.line_sources"

local M = {}

--- Returns what the ticket at `position` costs.
---@param terms Terms
---@param position integer
---@param source? string Leaves out the named lines of all other sources.
---@return integer total
---@return string? line The text of the ticket's named line from `source`.
function M.total(terms, position, source)
    local ticket, line = terms.tickets[position], nil
    local total = ticket.price
    for k = 1, #ticket.shares, 2 do
        local charge = terms.charges[ticket.shares[k]] --[[@as table]]
        local is_other = source and charge.named and charge.source ~= source
        if not (charge.included or is_other) then total = total + ticket.shares[k + 1] end
        if charge.named and charge.source == source then line = charge.text end
    end
    return total, line
end

--- Returns whether staff have given the ticket at `position` away.
---@param terms Terms
---@param position integer
---@return boolean
function M.is_free(terms, position)
    local shares = terms.tickets[position].shares
    for k = 1, #shares, 2 do
        if (terms.charges[shares[k]] --[[@as table]]).makes_free then return true end
    end
    return false
end

--- Returns what the ticket costs before a manager's price, and so the most that its usual price can fall.
local function usual_total(terms, position)
    local ticket = terms.tickets[position]
    local total = ticket.price
    for k = 1, #ticket.shares, 2 do
        local charge = terms.charges[ticket.shares[k]]
        if charge.sets_price and line_sources.is_from_staff(charge) then break end
        total = total + (charge.included and 0 or ticket.shares[k + 1])
    end
    return total
end

---@param tx Tx
---@param order Order
---@param source string
---@return PricedTicket[]
function M.list(tx, order, source)
    local terms, list = tx:terms(order), {}
    for _, place in ipairs(order.seats) do
        for _ = 1, place.count do
            local position = #list + 1
            local price, line = M.total(terms, position, source)
            list[position] = { place = place, price = price, line = line, total = (M.total(terms, position)),
                only = { seat = place.seat, area = place.area, type = place.type, ticket = position } }
        end
    end
    return list
end

---@param tx Tx
---@param order Order
---@param line { text: string, source: string, lapses?: boolean, is_usual?: boolean } `is_usual` says that the
--- line comes before a manager's price, as one that lapses does.
---@param prices (integer|false)[] By position.
function M.set(tx, order, line, prices)
    local groups, by_key = {}, {} -- Tickets with equal totals get equal shares of one call.
    local terms, is_usual = tx:terms(order), line.lapses or line.is_usual
    for position, ticket in ipairs(M.list(tx, order, line.source)) do
        local total = is_usual and usual_total(terms, position) or ticket.total
        local amount = math.max((prices[position] or ticket.price) - ticket.price, -total)
        local key = amount .. " " .. total
        if not by_key[key] then
            by_key[key] = { text = line.text, source = line.source, lapses = line.lapses, amount = 0, seats = {} }
            groups[#groups + 1] = amount ~= 0 and by_key[key] or nil
        end
        by_key[key].amount = by_key[key].amount + amount
        table.insert(by_key[key].seats, ticket.only)
    end
    for _, group in ipairs(groups) do tx:add_line(order, group) end
end

return M
