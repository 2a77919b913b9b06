--- Helps commands with places that name one ticket, in their field `ticket`. A request names a ticket by its code.
--- src/policy/tx/orders/seats/ticket_choice.h says which tickets a count means.
local admissions = require "engine.admissions"
local deny = require("engine.policy").deny

local M = {}

local SEES_CODES = { operator = true, admin = true }

--- Returns the position of the ticket that a place names, or nil.
---@param order Order
---@param place { ticket?: string|integer }
---@param positions table<string, integer> A cache, which starts empty and is valid until the order changes.
---@return integer?
function M.position(order, place, positions)
    local name = place.ticket
    if type(name) ~= "string" then return name end
    for position, ticket in ipairs(not positions[name] and order.tickets or {}) do positions[ticket.code] = position end
    -- Accepts what ticket_decrypt() does.
    local code = name:upper():gsub("[%s-]", ""):gsub("O", "0"):gsub("[IL]", "1"):gsub(".....", "%0-", 3)
    return positions[code] or deny { code = "NOTFOUND", message = "the order has no such valid ticket" }
end

--- Returns whether a place of the list names a ticket.
---@param places table[]
---@return boolean
function M.any(places)
    for _, place in ipairs(places) do
        if place.ticket then return true end
    end
    return false
end

--- Calls `move`, in which the tickets `from` become `to`, and makes sure that each takes its code along. The new
--- tickets must come after their equals, and in the sequence of `to`.
---@param tx Tx
---@param order Order
---@param from table[] As for tx:cancel. At least one names a ticket.
---@param to table[] Places with `event`, `count`, `type` and a `seat` or an `area`.
---@param move fun()
function M.follow(tx, order, from, to, move)
    tx:put_last(order, from)
    local before, after = order.tickets, {}
    move()
    for _, ticket in ipairs(order.tickets) do after[ticket.code] = ticket end
    for i = before[1] and #to or 0, 1, -1 do
        local place = to[i]
        for _ = 1, place.count do
            local ticket = after[table.remove(before).code] -- A hook may have reissued the codes.
            if ticket and (ticket.event ~= place.event.id or ticket.seat ~= (place.seat or place.area).label
                or ticket.type ~= place.type) then
                deny { code = "CONFLICT", message = "one of these tickets would take the place of another",
                    hint = "change them one after the other" }
            end
        end
    end
end

local function has_standing(places)
    for _, place in ipairs(places) do
        if place.area then return true end
    end
    return false
end

--- Returns the order's tickets, each with a `state` that differs if the ticket has changed.
local function states_of(tx, order, by_price)
    local tickets, terms = order.tickets, by_price and tx:terms(order) ---@type table[], any
    for position, ticket in ipairs(tickets) do
        ticket.state = terms and require("engine.ticket_prices").total(terms, position)
            or ("%s:%s=%s"):format(ticket.event, ticket.seat, ticket.type)
    end
    return tickets
end

--- Returns the positions of the tickets that were scanned, or whose seat was checked in.
local function used_positions(tx, order)
    local check_ins, used, position = admissions.read(tx, order), {}, 0
    local rows = tx:order_field(order, "tickets") or {}
    if not (next(check_ins) or next(rows)) then return used end
    for _, place in ipairs(order.seats) do
        for _ = 1, place.count do
            position = position + 1
            local is_used = (rows[position] or {}).scanned_at or place.seat and check_ins[admissions.key(place)]
            used[position] = is_used and true or nil
        end
    end
    return used
end

--- Wraps the function of a command that changes tickets of `req.order`. If the request has standing tickets of a
--- booking, the response gets the field `taken`. If it changes tickets that were used, it gets `used_tickets`.
---@param run fun(tx: Tx, req: table): any
---@param by_price? boolean Whether the command changes the prices of tickets, and not their places.
---@return fun(tx: Tx, req: table): any, nil, table?
function M.reporting(run, by_price)
    return function(tx, req)
        local order = req.order
        if order.status ~= "booked" then return run(tx, req) end
        local is_standing, is_used = has_standing(req.seats or { req.seat }), used_positions(tx, order)
        if not (is_standing or next(is_used)) then return run(tx, req) end
        local before, now, taken, used = states_of(tx, order, by_price), {}, {}, {}
        local response = run(tx, req)
        for _, ticket in ipairs(states_of(tx, order, by_price)) do now[ticket.code] = ticket.state end
        for position, ticket in ipairs(before) do
            if now[ticket.code] ~= ticket.state then
                local is_shown = SEES_CODES[tx.user.access] or (tx:ticket(ticket.code) or {}).status ~= "booked"
                taken[#taken + 1] = { event = ticket.event, seat = ticket.seat, type = ticket.type, position = position,
                    code = is_shown and ticket.code or nil }
                used[#used + 1] = is_used[position] and taken[#taken]
            end
        end
        local is_reported = is_standing and taken[1] or used[1]
        return response, nil, is_reported and { taken = is_standing and taken or nil, used_tickets = used[1] and used }
    end
end

return M
